/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * story.h - the words in which test_keeper_*.c tell a keeper's core what happens.
 */
#ifndef HOLDFAST_TESTS_KEEPER_STORY_H
#define HOLDFAST_TESTS_KEEPER_STORY_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "failover/keeper/keeper_core.h"

#define DISK "fs_name /dev/x\nfs_directory /x\n"
#define ADDRESS "ip_address 192.0.2.1\n"
#define SERVICE "service_name s\nservice_cmd /s\n"
#define SCRIPT "external_script /e\n"
/* Without this line a resource has only the restarts that its story sets. */
#define USUAL_RESTARTS "# with the default restarts\n"
#define AGENT "agent_name a\nagent_type ocf:p:a\n"

/* An event, and what the core does about it. */
#define THEN(event, deeds) assert_string_equal(event, deeds)

extern struct package package;
extern struct keeper_core core;
extern struct keep_order order;
extern struct keep_out out;
extern mono_t now;
extern bool has_processes; /* item 1 */
extern bool is_frozen;

/* A new core for the package. */
void core_make(int is_guarded);

/* A package of these lines is to run, and has asked for its lock. */
void begin(const char *lines, int is_guarded, unsigned proven);

/* The same, until all of it runs. */
void running(const char *lines, int is_guarded);

/* Events. Each returns the actions, and the state if that has changed. */
const char *step(struct keep_event event);
const char *tell(enum copy_state wanted, unsigned proven);
const char *ends(unsigned item, enum keep_outcome outcome);
const char *after(int64_t ms);
const char *keeper_restart(void); /* a new core loads what the old one has saved */
const char *maintain(int is_on);
const char *wish(unsigned item, int is_to_run);

#define DONE(item) ends(item, OUTCOME_DONE)
#define FAILS(item) ends(item, OUTCOME_FAILED)
#define DIES(which) step((struct keep_event){ .kind = KEEP_DIED, .item = (which) })
#define LOCK(state) step((struct keep_event){ .kind = KEEP_LOCK, .lock = (state) })

#endif
