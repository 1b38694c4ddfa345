/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lvm_io.h - the commands of LVM that the keeper runs. Caller: volumes_io.c.
 *
 * LVM reads every disk of the machine, so it hangs with any of them (S8) and stumbles over copies
 * (S12). Therefore each command gets a *scope*: the devices that it may read.
 */
#ifndef HOLDFAST_LVM_IO_H
#define HOLDFAST_LVM_IO_H

#include <jansson.h>

#include "base/err.h"

constexpr size_t LVM_ID_BYTES = 160;

/* If it is empty or overflows, LVM reads the devices that its own settings allow. */
struct lvm_scope {
	char option[16384];
};

/* `scope` is a struct lvm_scope. */
void lvm_scope_add(const char *node, void *scope);

/* Every device, whatever LVM's devices file says. */
extern const struct lvm_scope lvm_scope_unlimited;

/* A row for each physical volume of the groups with this name, with the members vg_uuid,
 * vg_systemid, vg_autoactivation ("0" or "1") and pv_name. Returns a new array, which may be empty.
 * `is_certain` becomes false if LVM has reported an error. */
json_t *lvm_group_report(const char *group, const struct lvm_scope *scope, bool *is_certain);

/* A member of such a row; "" if it is missing. */
const char *lvm_field(const json_t *rows, size_t row, const char *name);

/* RC_CONFIG: this node has none. */
[[nodiscard]] int lvm_system_id(const char *group, char id[LVM_ID_BYTES], struct err *err);

/* Give a group that has the system ID `owner` the system ID `id`. */
[[nodiscard]] int lvm_group_take(const char *group, const char *owner, const char *id,
				 const struct lvm_scope *scope, struct err *err);

[[nodiscard]] int lvm_autoactivation_disable(const char *group, const struct lvm_scope *scope,
					     struct err *err);

/* It waits while another command of LVM has the group's lock. */
[[nodiscard]] int lvm_group_activate(const char *group, bool is_active,
				     const struct lvm_scope *scope, struct err *err);

/* True while a command of LVM changes the group, or waits for the admin's answer to do so. */
bool lvm_group_is_locked(const char *group);

#endif
