# SPDX-License-Identifier: GPL-2.0-or-later
#
# Makefile - the whole build: one file, no recursion into folders. `make help` lists the targets.
#
#   SAN=1     ASan and UBSan, into build-san/ instead of build/
#   CC=NAME   GCC 16 or clang 22, or later; a change of compiler or flags rebuilds what it touches
#   B=DIR     build into DIR
#   V=1       show the commands
#
# A library is the .c files of its folders:         $(call library,NAME,FOLDERS,LIBRARIES,PACKAGES)
# A program is the .c files of its folders:         $(call program,NAME,FOLDERS,LIBRARIES,PACKAGES)
# LIBRARIES are names of libraries of this file, PACKAGES those of pkg-config (-lNAME for one that
# pkg-config does not know); both are inherited by whoever uses the library. Sources are found by
# wildcard: a new .c file needs no edit here.

VERSION := 0.1.0
# Of this version; it stands in the manuals that agents print.
DATE := 2026-11-21
SDK_SONAME := libholdfast-agent.so.0
SDK_REAL := libholdfast-agent.so.$(VERSION)
WATCHDOG_SONAME := libholdfast-watchdog.so.0
WATCHDOG_REAL := libholdfast-watchdog.so.$(VERSION)

PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
SBINDIR ?= $(PREFIX)/sbin
LIBDIR ?= $(PREFIX)/lib
LIBEXECDIR ?= $(PREFIX)/libexec
INCLUDEDIR ?= $(PREFIX)/include
DATADIR ?= $(PREFIX)/share
UNITDIR ?= $(PREFIX)/lib/systemd/system

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.SUFFIXES:
MAKEFLAGS += --no-builtin-rules

# ---- compiler and flags --------------------------------------------------------------------------

ifeq ($(origin CC),default)
CC := gcc
endif
PKG_CONFIG ?= pkg-config
Q := $(if $(V),,@)
# Tells of a step of the build. Before the demo each is a dot.
STEP := $(if $(filter run-demo,$(MAKECMDGOALS)),printf .%.0s,echo)

# Which build: plain, sanitized, or for libFuzzer (used by `make fuzz` alone).
VARIANT := $(if $(filter 1,$(FUZZ_BUILD)),fuzz,$(if $(filter 1,$(SAN)),san,plain))
B := $(if $(filter plain,$(VARIANT)),build,build-$(VARIANT))

# The result of a command, run once and only when something needs it: on a machine without compiler
# or pkg-config, `make check` must first get as far as installing them.
once = $(if $(filter undefined,$(origin $(1))),$(eval $(1) := $(shell $(2))))$($(1))

pkg_check = $(if $(findstring MISSING,$(1)),$(error pkg-config does not know "$(2)"; run "make deps"),$(1))
pkg_cflags = $(foreach p,$(filter-out -l%,$(1)),$(call pkg_check,$(call once,PKG_CFLAGS_$p,$(PKG_CONFIG) --cflags $p || echo MISSING),$p))
pkg_libs = $(filter -l%,$(1)) $(foreach p,$(filter-out -l%,$(1)),$(call pkg_check,$(call once,PKG_LIBS_$p,$(PKG_CONFIG) --libs $p || echo MISSING),$p))

# A flag that not every compiler or machine has.
cc_has = $(call once,CC_HAS$(subst =,_,$(1)),echo 'int x;' | $(CC) -Werror $(1) -x c -c -o /dev/null - 2>&1 >/dev/null | grep -q . || echo $(1))

# Since GCC 15 "= { 0 }" clears only the first member of a union, and no padding. Such values are compared, and sent.
# clang clears all by itself.
LANGUAGE = -std=gnu23 $(call cc_has,-fzero-init-padding-bits=all)
WARNINGS := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wvla -Werror
HARDENING = -fstack-protector-strong $(call cc_has,-fstack-clash-protection) $(call cc_has,-fcf-protection)

comma := ,
ifeq ($(VARIANT),plain)
CFLAGS ?= -O2 -g
VARIANT_CFLAGS = -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 $(HARDENING) -ffile-prefix-map=$(CURDIR)=.
VARIANT_LDFLAGS :=
NO_UNDEFINED := -Wl,-z,defs
# A unit test runs for less time than the optimiser would spend on it. Simulators and models do not.
BRIEF_TESTS := $(filter-out %_sim.c %_model.c,$(wildcard tests/*/test_*.c))
$(BRIEF_TESTS:%.c=$(B)/obj/%.o): private VARIANT_CFLAGS += -O0 -U_FORTIFY_SOURCE -Wno-format-truncation
else
CFLAGS ?= -O1 -g1
SANITIZERS := $(if $(filter fuzz,$(VARIANT)),fuzzer-no-link$(comma),)address,undefined
VARIANT_CFLAGS = -fsanitize=$(SANITIZERS) -fno-sanitize-recover=all -fno-omit-frame-pointer
VARIANT_LDFLAGS = -fsanitize=$(SANITIZERS)
# The sanitizers' own symbols come from the program, not from a shared library.
NO_UNDEFINED :=
# Code that waits gains nothing from the optimiser, which takes more than half of this build.
# Warnings need it, and are left to the plain build.
WAITING := cli host tests/cli tests/host tests/failover tests/watchdog
$(foreach f,$(WAITING),$(B)/obj/$f/%.o) $(B)/obj/%_io.o: private VARIANT_CFLAGS += -O0 -w
endif

ALL_CPPFLAGS = -D_GNU_SOURCE -DHOLDFAST_VERSION='"$(VERSION)"' -DHOLDFAST_DATE='"$(DATE)"' -I. $(CPPFLAGS)
ALL_CFLAGS = $(LANGUAGE) $(CFLAGS) $(WARNINGS) $(VARIANT_CFLAGS)
ALL_LDFLAGS = $(VARIANT_LDFLAGS) -Wl,-z,relro,-z,now -Wl,--as-needed $(LDFLAGS)

# ---- rules for libraries and programs ------------------------------------------------------------

# A main lies beside the files of its library, and is no part of that.
MAINS := lockd/daemon/lockd.c tests/sim/test_sim.c
objects_of = $(patsubst %.c,$(B)/obj/%.o,$(filter-out $(MAINS),$(wildcard $(1:%=%/*.c))))
folder_packages = $(foreach f,$(1),$(eval FOLDER_PACKAGES_$f := $(2)))
# A library, and the libraries and packages that it needs in turn.
with_libraries = $(sort $(foreach l,$(1),$l $(call with_libraries,$(LIBRARIES_$l))))
with_packages = $(sort $(foreach l,$(call with_libraries,$(1)),$(PACKAGES_$l)))
archives_of = $(patsubst %,$(B)/lib/lib%.a,$(call with_libraries,$(1)))

# What `make picture` draws.
PARTS :=

define library
PARTS += library|$(1)|$(2)|$(3);
ALL_LIBRARIES += $(1)
LIBRARIES_$(1) := $(3)
PACKAGES_$(1) := $(4)
$(call folder_packages,$(2),$(4))
OBJECTS += $(call objects_of,$(2))
$(B)/lib/lib$(1).a: $(call objects_of,$(2)) $(B)/.sources
endef

# Words of a program's link line beside its own folder: a library by name, an object by its
# source file, a package as pkg:NAME.
link_inputs = $(patsubst %.c,$(B)/obj/%.o,$(filter %.c,$(1))) $(call archives_of,$(filter-out %.c pkg:%,$(1)))
link_packages = $(sort $(patsubst pkg:%,%,$(filter pkg:%,$(1))) $(call with_packages,$(filter-out %.c pkg:%,$(1))))
# The SDK comes before base, of which it holds a part under the same public names.
link = $(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) -pie -o $@ $(filter %.o,$^) $(filter $(SDK_STATIC),$^) \
	-Wl,--start-group $(filter-out $(SDK_STATIC),$(filter %.a,$^)) -Wl,--end-group \
	$(call pkg_libs,$(1))

# A folder that is still empty makes no program.
define program
ifneq ($(call objects_of,$(2)),)
PARTS += program|$(1)|$(2)|$(3);
ALL_PROGRAMS += $(1)
$(call folder_packages,$(2),$(4))
OBJECTS += $(call objects_of,$(2))
$(B)/bin/$(1): $(call objects_of,$(2)) $(call archives_of,$(3)) $(B)/.sources
	@mkdir -p $$(@D)
	@$(STEP) "  LD    $$@"
	$(Q)$$(call link,$(sort $(4) $(call with_packages,$(3))))
endif
endef

# ---- what there is to build ----------------------------------------------------------------------

$(eval $(call library,base,base,,))
$(eval $(call library,host,host,base,mount libuv))
$(eval $(call library,rpc,host/rpc,host base,jansson libuv))
$(eval $(call library,net,host/net,host base,libmnl))
$(eval $(call library,stream,host/stream,base,libuv libsodium))
$(eval $(call library,disk,host/disk,host base,libuv -lsgutils2))
$(eval $(call library,sdk,fence-agents/sdk,host base,jansson))
$(eval $(call library,fencer,fence-agents/fencer,host base,jansson libuv libxml-2.0))
$(eval $(call library,kit,fence-agents/kit,fencer snmpdev host base,jansson libuv libxml-2.0))
$(eval $(call library,meatware,fence-agents/meatware/requests,host base,))
$(eval $(call library,snmpdev,fence-agents/snmp,host base,))
$(eval $(call library,reservations,reservations,disk host base,libuv -lsgutils2))
$(eval $(call library,diskhb,diskhb,disk host base,libuv libsodium))
$(eval $(call library,quorum,quorum,diskhb disk host base,libuv))
$(eval $(call library,lockd,lockd/daemon lockd/guard lockd/locks,reservations quorum diskhb disk watch rpc host base,jansson libuv))
$(eval $(call library,lockdclient,lockd/client,rpc host base,jansson))
$(eval $(call library,cluster,cluster,quorum lockdclient host base,jansson libuv))
$(eval $(call library,clusterclient,cluster/client,rpc host base,jansson libsodium))
$(eval $(call library,failover,failover,base,))
$(eval $(call library,keeperclient,failover/client,failover clusterclient net host base,jansson libuv))
$(eval $(call library,watch,watchdog/client,,))

# The SDK as the outside sees it (see below): one archive that needs no other.
PACKAGES_holdfast-agent := jansson

# The process of an iSCSI session. Whatever has disks starts it, so it is there before they are.
$(eval $(call program,holdfast-iscsi,host/disk/iscsi,host base,libiscsi))
$(B)/lib/libdisk.a: | $(B)/bin/holdfast-iscsi

CLUSTERD_FOLDERS := $(patsubst %,cluster/%,daemon channels stores remote events addresses)
$(eval $(call program,clusterd,$(CLUSTERD_FOLDERS),cluster clusterclient fencer lockdclient diskhb watch net stream rpc host base,jansson libuv libsodium))
$(eval $(call program,holdfast-power,cluster/power,fencer host base,libuv))
$(eval $(call program,holdfast-etcd,quorum/etcd,quorum host base,jansson libcurl libsodium))
$(eval $(call program,holdfast-users,host/rpc/users,host base,libuv))
$(B)/bin/clusterd: | $(B)/bin/holdfast-users $(B)/bin/holdfast-power $(B)/bin/holdfast-etcd

$(eval $(call program,holdfast-keeper,failover/keeper,keeperclient failover clusterclient lockdclient host base,jansson libuv blkid mount libsystemd))

$(eval $(call program,packaged,failover/daemon,keeperclient failover clusterclient watch rpc host base,jansson libuv libsodium))

# What scripts for Serviceguard and agents for Pacemaker look for. The keeper puts it on their PATH.
COMPAT := $(B)/libexec/holdfast/compat
COMPAT_FILES := $(patsubst %,$(COMPAT)/%,cmcluster.conf customer-call.sh customer-script sm-notify scripts/mscripts/utils.sh)
CRM_LINKS := $(patsubst %,$(COMPAT)/%,crm_attribute crm_master crm_node attrd_updater)
$(eval $(call program,holdfast-crm,failover/crm,clusterclient host base,jansson))
$(B)/bin/holdfast-keeper: | $(COMPAT_FILES) $(CRM_LINKS)

$(COMPAT)/holdfast-crm: $(B)/bin/holdfast-crm
	$(Q)install -D $< $@

$(CRM_LINKS): | $(COMPAT)/holdfast-crm
	$(Q)ln -sf holdfast-crm $@

$(COMPAT_FILES): $(COMPAT)/%: failover/compat/%
	$(Q)install -D -m $(if $(suffix $@),644,755) $< $@

CLI_FOLDERS := cli $(patsubst %,cli/%,common arbiter cluster cm package quorum status explain fence disk key lock pr watchdog agent device)

$(eval $(call program,arbiterd,quorum/server,quorum stream rpc watch host base,jansson libuv libsodium))
$(eval $(call program,fence_ipmi,fence-agents/ipmi,holdfast-agent base,OpenIPMI OpenIPMIposix OpenIPMIutils))
$(eval $(call program,fence_lun,fence-agents/lun,holdfast-agent reservations lockdclient disk host base,jansson))
$(eval $(call program,fence_meatware,fence-agents/meatware,holdfast-agent meatware host base,))
$(eval $(call program,fence_pdu,fence-agents/pdu,holdfast-agent snmpdev host base,netsnmp))
$(eval $(call program,fence_pill,fence-agents/pill,holdfast-agent lockdclient host base,))
$(eval $(call program,fence_testing,fence-agents/testing,holdfast-agent host base,))
$(eval $(call program,holdfast,$(CLI_FOLDERS),kit fencer snmpdev meatware watch keeperclient lockdclient clusterclient stream lockd diskhb disk host base,jansson libuv blkid libxml-2.0))

FENCE_AGENTS := $(filter fence_%,$(ALL_PROGRAMS))

# Other names of an agent, each with its own metadata and manual.
PDU_LINKS := fence_ups fence_blade fence_switch
AGENT_LINKS := $(if $(filter fence_pdu,$(FENCE_AGENTS)),$(PDU_LINKS))
DEVICES := $(wildcard fence-agents/devices/*.conf)

$(AGENT_LINKS:%=$(B)/bin/%): $(B)/bin/fence_pdu
	$(Q)ln -sf $(<F) $@

# The commands of Serviceguard are other names of holdfast, and are there before it is.
CM_LINKS := $(basename $(notdir $(wildcard cli/cm/cm*.c)))

$(B)/bin/holdfast: | $(B)/.links

$(B)/.links: $(B)/.sources
	@mkdir -p $(B)/bin
	$(Q)$(foreach l,$(CM_LINKS),ln -sf holdfast $(B)/bin/$l &&) touch $@

# These folders also go into the shared libraries.
$(B)/obj/base/%.o $(B)/obj/host/%.o $(B)/obj/fence-agents/sdk/%.o $(B)/obj/watchdog/client/%.o: \
	private PIC := -fPIC

# ---- the public libraries ------------------------------------------------------------------------
#
# libholdfast-agent is the SDK and what it uses of base and host, linked into one object whose
# only global names are those of the version script, so that it clashes with no name of an agent's
# author and can change inside. libholdfast-watchdog is the client of watchdogd, made in the same
# way, of libc alone.

SDK_MAP := fence-agents/sdk/holdfast-agent.map
SDK_OBJECT := $(B)/obj/holdfast-agent.o
SDK_STATIC := $(B)/lib/libholdfast-agent.a
SDK_SHARED := $(B)/lib/$(SDK_SONAME)

WATCHDOG_MAP := watchdog/client/holdfast-watchdog.map
WATCHDOG_OBJECT := $(B)/obj/holdfast-watchdog.o
WATCHDOG_STATIC := $(B)/lib/libholdfast-watchdog.a
WATCHDOG_SHARED := $(B)/lib/$(WATCHDOG_SONAME)

$(SDK_OBJECT): $(call objects_of,fence-agents/sdk) $(call archives_of,host base) $(SDK_MAP) $(B)/.sources
$(WATCHDOG_OBJECT): $(call archives_of,watch) $(WATCHDOG_MAP) $(B)/.sources

$(SDK_OBJECT) $(WATCHDOG_OBJECT):
	@$(STEP) "  LD    $@"
	$(Q)sed -n 's/^[[:space:]]*\([a-z_0-9]*\);$$/\1/p' $(filter %.map,$^) >$@.names
	$(Q)ld -r -o $@.all $$(sed 's/^/-u /' $@.names) $(filter %.o,$^) --start-group $(filter %.a,$^) --end-group
	$(Q)objcopy --keep-global-symbols=$@.names $@.all $@
	$(Q)rm -f $@.all

$(SDK_STATIC): $(SDK_OBJECT)
$(WATCHDOG_STATIC): $(WATCHDOG_OBJECT)

$(SDK_SHARED): $(SDK_OBJECT) $(SDK_MAP)
	@$(STEP) "  LD    $@"
	$(Q)$(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(NO_UNDEFINED) -shared -Wl,-soname,$(SDK_SONAME) \
		-Wl,--version-script=$(SDK_MAP) -o $@ $(SDK_OBJECT) $(call pkg_libs,jansson)

$(WATCHDOG_SHARED): $(WATCHDOG_OBJECT) $(WATCHDOG_MAP)
	@$(STEP) "  LD    $@"
	$(Q)$(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(NO_UNDEFINED) -shared -Wl,-soname,$(WATCHDOG_SONAME) \
		-Wl,--version-script=$(WATCHDOG_MAP) -o $@ $(WATCHDOG_OBJECT)

# ---- watchdogd -----------------------------------------------------------------------------------
#
# Linked statically: its memory is locked, so that what a shared libc never uses would be resident
# as well, and it depends on no file once it runs. The sanitizers have no static form. The same
# objects linked dynamically, tests/watchdogd, take a fake of the devices by LD_PRELOAD.

WATCHDOGD_LIBRARIES := watch base
WATCHDOGD_INPUTS := $(call objects_of,watchdog) $(call archives_of,$(WATCHDOGD_LIBRARIES))
PARTS += program|watchdogd|watchdog|$(WATCHDOGD_LIBRARIES);
OBJECTS += $(call objects_of,watchdog)

$(B)/bin/watchdogd $(B)/tests/watchdogd: $(WATCHDOGD_INPUTS) $(B)/.sources
	@mkdir -p $(@D)
	@$(STEP) "  LD    $@"
	$(Q)$(CC) $(ALL_CFLAGS) $(ALL_LDFLAGS) $(WATCHDOGD_FORM) -o $@ $(filter %.o %.a,$^)

$(B)/bin/watchdogd: private WATCHDOGD_FORM := $(if $(filter plain,$(VARIANT)),-static-pie,-pie)
$(B)/tests/watchdogd: private WATCHDOGD_FORM := -pie

# ---- lockd ---------------------------------------------------------------------------------------

LOCKD_LIBRARIES := lockd
OBJECTS += $(B)/obj/lockd/daemon/lockd.o
PARTS += program|lockd|lockd/daemon|$(LOCKD_LIBRARIES);

$(B)/bin/lockd: $(B)/obj/lockd/daemon/lockd.o $(call archives_of,$(LOCKD_LIBRARIES)) $(B)/.sources
	@mkdir -p $(@D)
	@$(STEP) "  LD    $@"
	$(Q)$(call link,$(call with_packages,$(LOCKD_LIBRARIES)))

# ---- objects and archives ------------------------------------------------------------------------

# Helpers lie beside unit tests, and the demo builds some where cmocka is not installed.
source_packages = $(FOLDER_PACKAGES_$(patsubst %/,%,$(dir $<))) $(if $(filter test_%,$(notdir $<)),cmocka)
compile = $(CC) $(ALL_CPPFLAGS) $(call pkg_cflags,$(source_packages)) \
	$(ALL_CFLAGS) $(or $(PIC),-fPIE) -MMD -MP -c -o $@ $<

$(B)/obj/%.o: %.c $(B)/.flags
	@mkdir -p $(@D)
	@$(STEP) "  CC    $@"
	$(Q)$(compile)

$(B)/lib/%.a:
	@mkdir -p $(@D)
	@$(STEP) "  AR    $@"
	$(Q)rm -f $@
	$(Q)ar rcD $@ $(filter %.o,$^)
	$(Q)ranlib -D $@

# Two stamps, rewritten only when their content changes: the compiler with its flags, on which
# every object hangs, and the list of sources, so that a file that goes away leaves its archive.
$(B)/.flags: FORCE
	@printf '#if __GNUC__ < 16 && __clang_major__ < 22\n#error\n#endif\n' | $(CC) -E - >/dev/null 2>&1 || { \
		echo 'make: $(CC) is missing or too old: Holdfast needs GCC 16 or clang 22. Name one, as in "make CC=gcc-16";' \
			'Debian 12 has the package clang-22' >&2; exit 1; }
	@mkdir -p $(@D)
	@{ $(CC) --version; echo '$(subst ','\'',$(ALL_CPPFLAGS) $(ALL_CFLAGS) $(ALL_LDFLAGS))'; } >$@.$$$$; \
	if cmp -s $@.$$$$ $@; then rm -f $@.$$$$; else mv $@.$$$$ $@; fi

$(B)/.sources: FORCE
	@mkdir -p $(@D)
	@printf '%s\n' $(sort $(OBJECTS)) >$@.$$$$; \
	if cmp -s $@.$$$$ $@; then rm -f $@.$$$$; else mv $@.$$$$ $@; fi

FORCE:

# ---- manual pages --------------------------------------------------------------------------------
#
# An agent's manual is made by the agent itself, from its option table.

AGENT_PAGES := $(patsubst %,$(B)/man/%.8,$(FENCE_AGENTS) $(AGENT_LINKS))
WRITTEN_PAGES := $(wildcard docs/man/*.[1-8])

$(B)/man/%.8: $(B)/bin/%
	@mkdir -p $(@D)
	@$(STEP) "  MAN   $@"
	$(Q)$< -o manpage </dev/null >$@

run-manuals: run-all
	@docs/write_synopses.py $(B)/bin docs/man

# ---- tests ---------------------------------------------------------------------------------------
#
# A test program says in its first comment what it links: "LINK: base sdk pkg:jansson
# host/clock.c"; without that line it links base. What tests share is the library sim.

LINKS := $(shell awk 'FNR > 20 { nextfile } sub("^[ /*]*LINK: *", "") { for (i = 1; i <= NF; i++) print FILENAME "=" $$i }' \
	/dev/null $(wildcard tests/*/*.c tests/*/*/*.c))
linked_by = $(or $(patsubst $(1)=%,%,$(filter $(1)=%,$(LINKS))),base)

define test_program
TEST_PROGRAMS += $(B)/tests/$(notdir $(1:.c=))
OBJECTS += $(patsubst %.c,$(B)/obj/%.o,$(1) $(filter %.c,$(2)))
$(B)/tests/$(notdir $(1:.c=)): $(patsubst %.c,$(B)/obj/%.o,$(1)) $(call link_inputs,$(2))
	@mkdir -p $$(@D)
	@$(STEP) "  LD    $$@"
	$(Q)$$(call link,$(3) $(call link_packages,$(2)))
endef

UNIT_SOURCES := $(wildcard tests/*/test_*.c)
# Device simulators and the like, for the bats suites.
HELPER_SOURCES := $(filter-out $(UNIT_SOURCES),$(wildcard tests/fence-agents/*.c tests/watchdog/*.c \
	tests/cluster/*.c tests/failover/*.c tests/lab/programs/*.c tests/bench/programs/*.c))
$(call folder_packages,$(sort $(patsubst %/,%,$(dir $(UNIT_SOURCES)))),jansson libuv)
$(eval $(call library,sim,tests/sim,base,cmocka jansson libuv))

$(foreach t,$(UNIT_SOURCES),$(eval $(call test_program,$t,$(call linked_by,$t) tests/sim/only.c,cmocka)))
$(foreach t,$(HELPER_SOURCES),$(eval $(call test_program,$t,$(call linked_by,$t),)))

# The adapter by which suites fake watchdog devices under $(B)/tests/watchdogd; never sanitized,
# because it comes before the sanitizers' own libraries.
WATCHDOG_FAKE := $(B)/tests/fake_watchdog.so
TEST_PROGRAMS += $(B)/tests/watchdogd $(WATCHDOG_FAKE) $(addprefix $(B)/tests/,faulty_sync.so held_write.so held_address.so)

$(WATCHDOG_FAKE): tests/watchdog/preload/fake_watchdog.c $(B)/.flags
$(B)/tests/faulty_sync.so: tests/cluster/preload/faulty_sync.c $(B)/.flags
$(B)/tests/adapter_sg.so: tests/cluster/preload/adapter_sg.c tests/cluster/preload/adapter.h $(B)/.flags
$(B)/tests/adapter: | $(B)/tests/adapter_sg.so
$(B)/tests/held_write.so: tests/host/preload/held_write.c $(B)/.flags
$(B)/tests/held_address.so: tests/cluster/preload/held_address.c $(B)/.flags
$(B)/tests/test_disk_iscsi: | $(B)/tests/held_write.so
$(WATCHDOG_FAKE) $(addprefix $(B)/tests/,faulty_sync.so adapter_sg.so held_write.so held_address.so):
	@mkdir -p $(@D)
	@$(STEP) "  LD    $@"
	$(Q)$(CC) $(LANGUAGE) -O1 -g $(WARNINGS) -I. -D_GNU_SOURCE -fPIC -shared -o $@ $<

UNIT_TESTS := $(patsubst %.c,$(B)/tests/%,$(notdir $(UNIT_SOURCES)))
# `make check`: the test of each safety rule, each driver, the failure matrix, a move and a takeover.
# In both lists those that wait longest come first, so that none is left alone at the end.
SUITES := $(patsubst %,tests/%.bats,cluster/daemon watchdog/locks lockd/guard failover/units \
	watchdog/watchdogd lockd/groups failover/matrix failover/drivers failover/defaults watchdog/lockd \
	lockd/lockd lockd/claim lockd/free failover/keeper failover/examples stored/stored stored/upgrade \
	cli/status cli/package)
# `make check-full`: all other suites.
LONG_SUITES := $(patsubst %,tests/%.bats,cluster/commands cluster/locks failover/systemd cluster/returns \
	failover/disks failover/revoke failover/disk_names failover/late_writes failover/by_hand \
	failover/detach failover/dependants lockd/devices fence-agents/pdu cluster/deaths cli/guide)
FULL_SUITES := $(LONG_SUITES) $(filter-out $(SUITES) $(LONG_SUITES), \
	$(wildcard $(patsubst %,tests/%/*.bats,cluster failover watchdog lockd fence-agents cli stored model)))
# With sanitizers: daemons, and who reads what others send. The rest runs the same code, or none in C.
SAN_SUITES := $(patsubst %,tests/%.bats,lockd/lockd lockd/named lockd/claim watchdog/watchdogd \
	fence-agents/ipmi fence-agents/pdu_faults fence-agents/sdk)
ifneq ($(VARIANT),plain)
SUITES := $(SAN_SUITES)
FULL_SUITES :=
# The plain build plays all seeds of the simulators.
export RUNS ?= 25%
endif
# The sanitizers add symbols of their own: layers are checked in the plain build.
LAYERING := $(if $(filter plain,$(VARIANT)),tests/lint/layering tests/lint/layering.bats tests/mutants/mutants.bats)

# The targets below install what they need before anything is compiled, hence a second make.
JOBS = $(if $(findstring -j,$(MAKEFLAGS)),,-j$(shell nproc))
PREPARED := all test-programs install deb deb-check demo shell cluster-shell one quick check check-full mutants sim lint format manuals fuzz drill lock-drill bench lab compile_commands.json

# Two of them would build the same files at once.
ifneq ($(filter $(PREPARED),$(MAKECMDGOALS)),)
.NOTPARALLEL:
endif

.PHONY: $(PREPARED) $(PREPARED:%=run-%) suite-programs fuzz-programs deps uninstall stage picture clean help FORCE

$(PREPARED):
	@tests/deps.sh $(DEPS)
	+@$(MAKE) --no-print-directory $(JOBS) run-$@

# Sections of packages.txt.
DEPS := build demo test lint
all install: DEPS := build
demo shell cluster-shell: DEPS := build demo
test-programs one quick check check-full mutants sim drill lock-drill compile_commands.json: DEPS := build demo test
deb: DEPS := build deb
deb-check: DEPS := build deb deb-check
format: DEPS := lint
bench lab: DEPS := build demo test lab

deps:
	@tests/deps.sh $(DEPS)

run-all: $(patsubst %,$(B)/bin/%,$(ALL_PROGRAMS) $(AGENT_LINKS)) $(SDK_STATIC) $(SDK_SHARED) \
	$(WATCHDOG_STATIC) $(WATCHDOG_SHARED) $(B)/bin/watchdogd $(B)/bin/lockd $(AGENT_PAGES)

DEMO_HELPERS := $(patsubst %,$(B)/tests/%,snmp_device adapter daemon_ask watchdogd fake_watchdog.so)

run-demo: $(patsubst %,$(B)/bin/%,holdfast lockd clusterd packaged holdfast-keeper fence_ipmi fence_pdu fence_meatware) \
	$(DEMO_HELPERS)
	@echo
	@HOLDFAST_BIN=$(abspath $(B)/bin) HOLDFAST_BUILD=$(abspath $(B)) tests/demo/demo.sh

run-shell: run-all $(B)/tests/snmp_device
	@HOLDFAST_BIN=$(abspath $(B)/bin) HOLDFAST_BUILD=$(abspath $(B)) tests/demo/shell.sh

run-cluster-shell: run-all $(DEMO_HELPERS)
	@HOLDFAST_BIN=$(abspath $(B)/bin) HOLDFAST_BUILD=$(abspath $(B)) tests/demo/cluster_shell.sh

# All that tests run, built and not run.
run-test-programs: run-all $(TEST_PROGRAMS)

# The same for suites alone.
suite-programs: run-all $(filter-out $(UNIT_TESTS),$(TEST_PROGRAMS)) $(B)/tests/test_plan_core

# T=NAME [ONLY=PART]. It runs make, hence the +, by which make -n would run it too.
run-one:
	+@$(if $(findstring n,$(firstword -$(MAKEFLAGS))),: )MAKE='$(MAKE)' tests/one $(B) '$(T)' '$(ONLY)'

run-quick: run-test-programs
	@CC='$(CC)' TEST_CHANGED=1 tests/run $(B) $(UNIT_TESTS) $(SUITES) $(FULL_SUITES)

run-check: run-test-programs
	@CC='$(CC)' tests/run $(B) $(SUITES) $(UNIT_TESTS) $(LAYERING)

run-check-full: run-test-programs
	@CC='$(CC)' tests/run $(B) $(FULL_SUITES)

# RUNS seeds from FROM on, or one SEED with its trace; NODES fixes the size of the cluster.
run-sim: $(B)/tests/test_cluster_sim
	@RUNS=$(or $(RUNS),2000) KEEP=$(B) TEST_ONLY=no_seed $<

# M='PART...' chooses mutants by name, FIRST=N the first N of each list.
run-mutants: run-test-programs
	@tests/mutants/run $(B) $(if $(FIRST),--first $(FIRST)) $(M)

# N faults, and SEED to repeat a run.
run-drill: run-all $(patsubst %,$(B)/tests/%,adapter daemon_ask watchdogd fake_watchdog.so)
	@HOLDFAST_BUILD=$(abspath $(B)) tests/drill/failover.sh $(or $(N),50) $(SEED)

run-lock-drill: run-all
	@HOLDFAST_BIN=$(abspath $(B)/bin) tests/drill/postgres.py $(or $(N),200) $(SEED)

run-bench: run-test-programs
	@HOLDFAST_BIN=$(abspath $(B)/bin) tests/bench/run

# LAB='PATTERN...' chooses cases, see tests/lab/run.
run-lab: run-test-programs
	@HOLDFAST_BUILD=$(abspath $(B)) tests/lab/run $(LAB)

run-lint:
	@CC='$(CC)' LINT_FLAGS='-std=gnu23 $(filter-out -Werror,$(WARNINGS)) $(subst ','\'',$(ALL_CPPFLAGS)) $(call pkg_cflags,$(sort $(foreach l,$(ALL_LIBRARIES),$(PACKAGES_$l))))' \
		tests/lint/run $(B)

# ---- fuzzing -------------------------------------------------------------------------------------
#
# Everything once more, by clang, into build-fuzz/. A fuzz program names what it links in the
# same way as a test: "LINK: base fencer".

FUZZ_SECONDS ?= 20
FUZZ_SOURCES := $(wildcard tests/fuzz/fuzz_*.c)
FUZZ_PROGRAMS := $(FUZZ_SOURCES:tests/fuzz/%.c=build-fuzz/fuzz/%)

ifeq ($(VARIANT),fuzz)
define fuzz_program
OBJECTS += $(patsubst %.c,$(B)/obj/%.o,$(1) $(filter %.c,$(2)))
$(B)/fuzz/$(notdir $(1:.c=)): $(patsubst %.c,$(B)/obj/%.o,$(1)) $(call link_inputs,$(2))
	@mkdir -p $$(@D)
	@$(STEP) "  LD    $$@"
	$(Q)$$(call link,$(call link_packages,$(2))) -fsanitize=fuzzer
endef
FOLDER_PACKAGES_tests/fuzz := jansson libuv
$(foreach t,$(FUZZ_SOURCES),$(eval $(call fuzz_program,$t,$(call linked_by,$t))))
endif

fuzz-programs:
	+@$(MAKE) --no-print-directory FUZZ_BUILD=1 SAN= CC=clang-22 B=build-fuzz $(FUZZ_PROGRAMS)

run-fuzz: fuzz-programs
	@FUZZ_SECONDS=$(FUZZ_SECONDS) tests/fuzz/run build-fuzz $(FUZZ_PROGRAMS)

# ---- install -------------------------------------------------------------------------------------

PC_FILE := $(B)/holdfast-agent.pc
WATCHDOG_PC_FILE := $(B)/holdfast-watchdog.pc
UNIT_FILE := $(B)/watchdogd.service
LOCKD_UNIT_FILE := $(B)/lockd.service
FENCE_TEST_UNITS := $(B)/holdfast-fence-test.service $(B)/holdfast-fence-test.timer
MANUALS := $(AGENT_PAGES) $(WRITTEN_PAGES)
INSTALL := install -D

$(PC_FILE): fence-agents/sdk/holdfast-agent.pc.in FORCE
$(WATCHDOG_PC_FILE): watchdog/client/holdfast-watchdog.pc.in FORCE

$(UNIT_FILE): watchdog/watchdogd.service.in FORCE
$(LOCKD_UNIT_FILE): lockd/daemon/lockd.service.in FORCE
$(FENCE_TEST_UNITS): $(B)/%: cli/fence/%.in FORCE

NODE_UNITS := $(B)/clusterd.service $(B)/packaged.service $(B)/holdfast-handover.service $(B)/holdfast-pre.target \
	$(B)/holdfast-revive@.service $(B)/run-holdfast.mount
$(B)/run-holdfast.mount: watchdog/run-holdfast.mount.in FORCE
$(B)/holdfast-revive@.service: lockd/daemon/holdfast-revive@.service.in FORCE
$(B)/packaged.service: failover/daemon/packaged.service.in FORCE
$(B)/holdfast-handover.service: failover/daemon/holdfast-handover.service.in FORCE
$(B)/clusterd.service: cluster/daemon/clusterd.service.in FORCE
$(B)/holdfast-pre.target: lockd/daemon/holdfast-pre.target.in FORCE

$(B)/arbiterd.service: quorum/server/arbiterd.service.in FORCE

GENERATED := $(B)/arbiterd.service $(NODE_UNITS) $(PC_FILE) $(WATCHDOG_PC_FILE) $(UNIT_FILE) $(LOCKD_UNIT_FILE) $(FENCE_TEST_UNITS)
$(GENERATED):
	@mkdir -p $(@D)
	@sed -e 's|@PREFIX@|$(PREFIX)|' -e 's|@LIBDIR@|$(LIBDIR)|' -e 's|@INCLUDEDIR@|$(INCLUDEDIR)|' \
		-e 's|@BINDIR@|$(BINDIR)|' -e 's|@SBINDIR@|$(SBINDIR)|' -e 's|@LIBEXECDIR@|$(LIBEXECDIR)|' \
		-e 's|@VERSION@|$(VERSION)|' $< >$@

# Everything goes into an empty folder first; cli/install.sh puts it in place and keeps a record of it.
STAGE := $(abspath $(B))/stage
RECORD := $(DATADIR)/holdfast/installed

run-install: stage
	@cli/install.sh install '$(DESTDIR)' '$(RECORD)' $(STAGE)
	@rm -rf $(STAGE)
	@echo 'Installed under $(DESTDIR)$(PREFIX). Next: holdfast watchdog query, then holdfast cluster create --help' >&2

uninstall:
	@cli/install.sh uninstall '$(DESTDIR)' '$(RECORD)'

stage: run-all $(GENERATED)
	@rm -rf $(STAGE)
	$(Q)$(INSTALL) -t $(STAGE)$(SBINDIR) $(FENCE_AGENTS:%=$(B)/bin/%) $(B)/bin/watchdogd $(B)/bin/lockd $(B)/bin/clusterd
	$(Q)$(foreach l,$(AGENT_LINKS),ln -s fence_pdu $(STAGE)$(SBINDIR)/$l &&) :
	$(Q)$(INSTALL) -t $(STAGE)$(BINDIR) $(B)/bin/holdfast
	$(Q)$(foreach l,$(CM_LINKS),ln -s holdfast $(STAGE)$(BINDIR)/$l &&) :
	$(Q)$(INSTALL) -t $(STAGE)$(LIBEXECDIR)/holdfast $(B)/bin/holdfast-iscsi $(B)/bin/holdfast-users $(B)/bin/holdfast-power $(B)/bin/holdfast-etcd
	$(Q)$(INSTALL) -t $(STAGE)$(LIBEXECDIR)/holdfast $(B)/bin/holdfast-keeper failover/daemon/handover.sh lockd/daemon/revive.sh
	$(Q)cp -RP --preserve=mode $(COMPAT) $(STAGE)$(LIBEXECDIR)/holdfast
	$(Q)sed -i '/^SGSBIN=/s|/usr/bin|$(BINDIR)|' $(STAGE)$(LIBEXECDIR)/holdfast/compat/cmcluster.conf
	$(Q)$(INSTALL) -t $(STAGE)$(SBINDIR) $(B)/bin/arbiterd $(B)/bin/packaged
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(UNITDIR) $(filter %.service %.timer %.target %.mount,$(GENERATED))
	$(Q)$(foreach s,libpod machine session,$(INSTALL) -m 644 failover/daemon/scope.conf $(STAGE)$(UNITDIR)/$s-.scope.d/holdfast.conf &&) :
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(DATADIR)/holdfast/devices $(DEVICES)
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(LIBDIR) $(SDK_STATIC) $(WATCHDOG_STATIC)
	$(Q)$(INSTALL) -m 644 $(SDK_SHARED) $(STAGE)$(LIBDIR)/$(SDK_REAL)
	$(Q)ln -s $(SDK_REAL) $(STAGE)$(LIBDIR)/$(SDK_SONAME)
	$(Q)ln -s $(SDK_SONAME) $(STAGE)$(LIBDIR)/libholdfast-agent.so
	$(Q)$(INSTALL) -m 644 $(WATCHDOG_SHARED) $(STAGE)$(LIBDIR)/$(WATCHDOG_REAL)
	$(Q)ln -s $(WATCHDOG_REAL) $(STAGE)$(LIBDIR)/$(WATCHDOG_SONAME)
	$(Q)ln -s $(WATCHDOG_SONAME) $(STAGE)$(LIBDIR)/libholdfast-watchdog.so
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(LIBDIR)/pkgconfig $(PC_FILE) $(WATCHDOG_PC_FILE)
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(INCLUDEDIR)/holdfast fence-agents/sdk/agent.h watchdog/client/watchdog.h
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(INCLUDEDIR)/holdfast/base base/rc.h base/power.h
	$(Q)$(foreach s,$(sort $(suffix $(MANUALS))),$(INSTALL) -m 644 -t $(STAGE)$(DATADIR)/man/man$(s:.%=%) $(filter %$s,$(MANUALS)) &&) :
	$(Q)$(INSTALL) -m 644 cli/common/completion.bash $(STAGE)$(DATADIR)/bash-completion/completions/holdfast
	$(Q)$(INSTALL) -m 644 cli/common/completion.zsh $(STAGE)$(DATADIR)/zsh/site-functions/_holdfast
	$(Q)$(INSTALL) -m 644 cli/common/completion.fish $(STAGE)$(DATADIR)/fish/vendor_completions.d/holdfast.fish
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(DATADIR)/doc/holdfast LICENSES/*.txt README.md
	$(Q)$(foreach f,$(wildcard docs/*.md docs/*/*.md docs/*/*.svg),$(INSTALL) -m 644 $f $(STAGE)$(DATADIR)/doc/holdfast/$f &&) :
	$(Q)$(INSTALL) -m 644 -t $(STAGE)$(DATADIR)/doc/holdfast/examples docs/examples/*.conf examples/*.conf
	$(Q)for file in examples/README.md examples/*/*; do \
		$(INSTALL) -m $$([ -x $$file ] && echo 755 || echo 644) $$file $(STAGE)$(DATADIR)/holdfast/$$file || exit; done
	$(Q)docs/relink_pages.sh $(STAGE)$(DATADIR)

# The packages are made of what is built, beside a copy of debian/: the source tree stays clean.
DEB := $(abspath $(B))/deb
run-deb: run-all
	@rm -rf $(DEB) && mkdir -p $(DEB)/source && cp -r debian $(DEB)/source
	+@$(MAKE) -s -f debian/rules files TO=$(DEB)/files
	@cd $(DEB)/source && MAKEFLAGS= HOLDFAST_FILES=$(DEB)/files DEB_BUILD_OPTIONS=$${DEB_BUILD_OPTIONS-noautodbgsym} \
		dpkg-buildpackage --build=binary --no-sign --no-check-builddeps >../log 2>&1 || { cat ../log; false; }
	@rm -rf $(DEB)/source && ls $(B)/deb/*.deb

run-deb-check: run-deb
	@tests/deb/run $(DEB)

run-format:
	find . -path './build*' -prune -o -name '*.[ch]' -print | xargs clang-format-22 -i

# For editors (clangd): every compilation, as make would run it where nothing is built.
run-compile_commands.json:
	@$(MAKE) --no-print-directory -n B=$(B)/none run-test-programs | \
		sed -nE -e '/ -c -o [^ ]+ [^ ]+\.c$$/!d' -e 's/[\"]/\\&/g' \
			-e 's|(.*) -c -o [^ ]+ ([^ ]+)$$|{"directory":"$(CURDIR)","file":"\2","command":"\1 -c \2"}|p' | \
		sed -e '1s/^/[/' -e '$$!s/$$/,/' -e '$$s/$$/]/' >$(@:run-%=%)

# The picture of docs/internals/design.md.
PICTURE := docs/internals/parts.svg
picture:
	@echo '$(PARTS)' | docs/draw_parts.py >$(PICTURE)

clean:
	rm -rf build build-san build-fuzz compile_commands.json

help:
	@echo 'Try it, with nothing installed and no hardware:'
	@echo '  make demo                   a database on two simulated machines survives a death and a split'
	@echo '  make shell                  a shell with the programs, their manuals, and those machines'
	@echo '  make cluster-shell          a shell beside the cluster of the demo, to run commands on it and to break it'
	@echo 'Use it:'
	@echo '  make install                to PREFIX ($(PREFIX)), under DESTDIR'
	@echo '  make deb                    Debian packages, into build/deb'
	@echo '  make uninstall              takes away what install put there'
	@echo 'Change it:'
	@echo '  make                        programs into build/bin, libraries into build/lib, manuals into build/man'
	@echo '  make one T=NAME [ONLY=PART] one unit test, suite or lab case, or those of its tests that PART is in'
	@echo '  make quick                  the tests for which something has changed since they passed'
	@echo '  make format                 clang-format on every C file'
	@echo '  make compile_commands.json  for editors'
	@echo '  make manuals                the options of each command, from its rows into docs/man'
	@echo '  make picture                the parts and what they use, for docs/internals/design.md'
	@echo 'Before it goes in (.ci/run does all of it):'
	@echo '  make check                  unit tests, layering, and the suites of the safety rules and drivers'
	@echo '  make check-full             all other suites'
	@echo '  make check SAN=1            unit tests and some suites under ASan and UBSan, in build-san'
	@echo '  make sim [RUNS=N] [SEED=N]  simulated clusters through ten faulty minutes each (docs/internals/simulator.md)'
	@echo '  make mutants [M=NAME]       harmful changes to the code, each of which a named test must catch'
	@echo '  make lint                   clang-format, clang-tidy, cppcheck, shellcheck'
	@echo '  make lab                    cases on real kernels in qemu (docs/internals/lab.md); LAB=PATTERN chooses some'
	@echo '  make deb-check              the packages in a bare Debian: install, upgrade, remove, purge; lintian'
	@echo '  make drill                  PostgreSQL in a package, through N (50) random failures: is any row lost?'
	@echo '  make lock-drill             PostgreSQL under lockd alone, through N (200) kills, stops and cuts'
	@echo '  make fuzz                   every fuzz program for FUZZ_SECONDS ($(FUZZ_SECONDS)) seconds'
	@echo 'Measure it:'
	@echo '  make bench                  beside the agents and daemons of the distribution'
	@echo 'Else:'
	@echo '  make deps                   the packages for all of these but lab and bench'
	@echo '  make clean                  removes build, build-san, build-fuzz'
	@echo 'As root each installs the Debian packages that it needs; otherwise it prints the command that does.'
	@echo 'CC=clang-22, SAN=1, V=1 (show commands), CFLAGS, LDFLAGS work with all of them.'

-include $(sort $(OBJECTS:.o=.d))
