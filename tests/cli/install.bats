#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# install.bats - what `make install` puts where, and that an agent of somebody else compiles and
# runs against it, knowing nothing of this source tree.

setup_file() {
	export root=$BATS_FILE_TMPDIR/root prefix=$BATS_FILE_TMPDIR/root/usr/local
	make_in_tree install
}

# make, told the same as the make that runs the tests (SAN=1, CC=...).
make_in_tree() {
	# One at a time: installations share a staging folder in the build.
	MAKEFLAGS=${HOLDFAST_MAKEFLAGS:-} flock "$HOLDFAST_BUILD" make -s -C "$BATS_TEST_DIRNAME/../.." DESTDIR="$root" \
		PREFIX=/usr/local "$@" >"$BATS_FILE_TMPDIR/make.log" 2>&1 || {
		cat "$BATS_FILE_TMPDIR/make.log"
		return 1
	}
}

setup() {
	cd "$BATS_TEST_TMPDIR"
	export PKG_CONFIG_PATH=$prefix/lib/pkgconfig PKG_CONFIG_SYSROOT_DIR=$root
	sanitize=
	[[ $HOLDFAST_BIN != */build-san/bin ]] || sanitize=-fsanitize=address,undefined
	cat >fence_acme.c <<-'SOURCE'
	#include <holdfast/agent.h>

	static int acme_open(struct fence_ctx *ctx)
	{
		(void)ctx;
		return 0;
	}

	static int acme_get(struct fence_ctx *ctx, const char *plug, enum power_state *state)
	{
		(void)ctx;
		(void)plug;
		*state = POWER_ON;
		return rc_is_curable(RC_AUTH);
	}

	static int acme_set(struct fence_ctx *ctx, const char *plug, enum power_state state)
	{
		return fence_fail(ctx, RC_UNSUPPORTED, NULL, "cannot turn %s to %s", plug,
				  power_word(state));
	}

	static void acme_close(struct fence_ctx *ctx)
	{
		(void)ctx;
	}

	static const struct fence_option acme_options[] = {
		FENCE_STD("ip", .flags = FENCE_OPT_REQUIRED),
		{ .name = "flavour", .type = FENCE_OPT_STRING, .def = "plain", .desc = "Taste" },
		{ 0 },
	};

	static const struct fence_agent acme = {
		.abi = FENCE_AGENT_ABI,
		.name = "fence_acme",
		.device_class = FENCE_CLASS_PDU,
		.shortdesc = "Fence agent for the Acme strip",
		.longdesc = "Switches the Acme strip.",
		.vendor_url = "https://acme.example",
		.options = acme_options,
		.open = acme_open,
		.power_get = acme_get,
		.power_set = acme_set,
		.close = acme_close,
	};

	/* A name that the library uses inside must stay free for the agent. */
	int err_set(void);
	int err_set(void)
	{
		return 1;
	}

	int main(int argc, char **argv)
	{
		return fence_agent_main(&acme, argc, argv);
	}
	SOURCE
}

# Compile the agent with the libraries given.
compile() {
	# shellcheck disable=SC2046,SC2086 # lists of words
	${CC:-gcc} $sanitize -Wall -Wextra -Werror -o fence_acme fence_acme.c \
		$(pkg-config --cflags holdfast-agent) "$@"
}

check_agent() {
	run ./fence_acme -o metadata
	echo "$output"
	[ "$status" -eq 0 ]
	[[ $output == *'<resource-agent name="fence_acme"'* ]]
	[[ $output == *'flavour'* ]]
	run ./fence_acme -o status --ip=192.0.2.1
	[ "$status" -eq 0 ]
}

@test "every file is where it belongs" {
	for file in sbin/fence_ipmi sbin/fence_testing sbin/lockd bin/holdfast \
		bin/cmviewcl share/man/man8/cmviewcl.8 \
		libexec/holdfast/holdfast-iscsi \
		sbin/clusterd lib/systemd/system/{clusterd.service,holdfast-handover.service,holdfast-pre.target,run-holdfast.mount,holdfast-revive@.service,{libpod,machine,session}-.scope.d/holdfast.conf} \
		lib/libholdfast-agent.a lib/libholdfast-agent.so lib/libholdfast-agent.so.0 \
		lib/pkgconfig/holdfast-agent.pc \
		lib/libholdfast-watchdog.a lib/libholdfast-watchdog.so \
		lib/libholdfast-watchdog.so.0 lib/pkgconfig/holdfast-watchdog.pc \
		include/holdfast/watchdog.h share/man/man8/watchdogd.8 share/man/man8/lockd.8 \
		share/man/man8/holdfast-watchdog.8 share/man/man3/libholdfast-watchdog.3 \
		include/holdfast/agent.h include/holdfast/base/rc.h include/holdfast/base/power.h \
		share/man/man8/fence_ipmi.8 share/man/man8/fence_testing.8 \
		share/man/man8/holdfast.8 share/bash-completion/completions/holdfast \
		share/zsh/site-functions/_holdfast share/fish/vendor_completions.d/holdfast.fish \
		share/doc/holdfast/{GPL-2.0-or-later.txt,README.md,docs/guide/limits.md,docs/internals/parts.svg}; do
		[ -s "$prefix/$file" ] || { echo "not there: $file"; false; }
	done
	while IFS=: read -r file link; do
		[ -e "${file%/*}/$link" ] || { echo "dead link in $file: $link"; false; }
	done < <(grep -roP --include='*.md' '\]\(\K[^):#]+(?=[)#])' "$prefix/share")
	# Nothing outside the prefix.
	[ "$(find "$root" -type f -not -path "$prefix/*" | wc -l)" -eq 0 ]
}

@test "the installed programs run" {
	"$prefix/sbin/fence_testing" -o metadata </dev/null | xmllint --noout -
	"$prefix/bin/holdfast" --version
	# It finds the program that talks to iSCSI targets, and that there is none.
	run "$prefix/bin/holdfast" pr keys iscsi://127.0.0.1:1/iqn.2026-11.test:none/1
	echo "$output"
	[[ $output == *refused* ]]
}

@test "the daily test of all fence devices runs what its unit says" {
	local unit=$prefix/lib/systemd/system/holdfast-fence-test.service command
	grep -qx 'OnCalendar=daily' "${unit%service}timer"
	command=$(sed -n 's/^ExecStart=//p' "$unit")
	printf 'FENCE_HISTORY %s/history\nFENCE_DEVICE strip\nFENCE_AGENT fence_testing\n' "$PWD" >conf
	printf 'FENCE_OPTION state_file %s/plugs\nNODE_NAME node1\nFENCE_LEVEL 1 strip:1\n' "$PWD" >>conf
	chmod 600 conf
	# shellcheck disable=SC2086 # a list of words
	HOLDFAST_CONF=$PWD/conf run $root$command
	echo "$output"
	[ "$status" -eq 0 ]
	[[ $output == *"node1 can be fenced"* ]]
}

# unit_holds NAME EXPOSURE: systemd finds no fault in it, and rates what it may do at no more than so many tenths
unit_holds() {
	sed "s,^ExecStart=[^ ]*,ExecStart=$HOLDFAST_BIN/$1," "$prefix/lib/systemd/system/$1.service" >"$1.service"
	systemd-analyze verify --man=no "$PWD/$1.service" 2>&1 | tee faults
	if grep -F "$1.service" faults; then return 1; fi
	systemd-analyze security --no-pager --offline=true --threshold="$2" "$PWD/$1.service"
}

@test "the daemons' units leave them few rights" {
	systemd-analyze --version || skip "there is no systemd-analyze"
	unit_holds clusterd 40
	unit_holds lockd 40
	unit_holds watchdogd 25
}

@test "no installed file names the source tree or the staging folder" {
	run grep -rlF --include='*.pc' --include='*.h' --include='*.[1-8]' -e "$root" \
		-e "$(cd "$BATS_TEST_DIRNAME/../.." && pwd)" "$prefix"
	echo "$output"
	[ "$status" -eq 1 ]
}

@test "manual pages hold" {
	for page in "$prefix"/share/man/man*/*; do
		run mandoc -T lint -W error "$page"
		echo "$output"
		[ "$status" -eq 0 ]
	done
}

@test "bash completion loads" {
	run bash -euc "source '$prefix/share/bash-completion/completions/holdfast' && complete -p holdfast"
	echo "$output"
	[ "$status" -eq 0 ]
}

@test "an agent compiles against the shared library" {
	# shellcheck disable=SC2046 # a list of words
	compile $(pkg-config --libs holdfast-agent)
	readelf -d fence_acme | grep -q 'NEEDED.*libholdfast-agent\.so\.0'
	LD_LIBRARY_PATH=$prefix/lib check_agent
}

@test "an agent compiles against the static library, and then needs no other file of ours" {
	local libs
	libs=$(pkg-config --libs --static holdfast-agent)
	# shellcheck disable=SC2086 # a list of words
	compile ${libs/-lholdfast-agent/-l:libholdfast-agent.a}
	run readelf -d fence_acme
	[[ $output != *libholdfast* ]]
	check_agent
}

# A Debian root of its own, in which the package fence-agents has the files given.
debian_root() {
	root=$BATS_TEST_TMPDIR/root
	mkdir -p "$root/var/lib/dpkg/info"
	printf '%s\n' 'Package: fence-agents' 'Status: install ok installed' 'Architecture: all' \
		'Maintainer: somebody' 'Version: 1' 'Description: agents' >"$root/var/lib/dpkg/status"
	printf '%s\n' /. "$@" >"$root/var/lib/dpkg/info/fence-agents.list"
}

# Every file below the root, without the package database.
files() {
	find "$root" -path "$root/var" -prune -o -not -type d -printf '/%P\n' | sort
}

installer() {
	run "$BATS_TEST_DIRNAME/../../cli/install.sh" "$1" "$root" /usr/share/holdfast/installed "${@:2}"
	echo "$output"
}

@test "uninstall takes everything away" {
	root=$BATS_TEST_TMPDIR/root
	make_in_tree install
	[ -e "$root/usr/local/bin/holdfast" ]
	make_in_tree uninstall
	run find "$root" -mindepth 1
	echo "$output"
	[ -z "$output" ]
}

@test "no file of the distribution's fence-agents has a name of ours" {
	local file
	for file in "$prefix"/sbin/*; do
		run dpkg-query --search "/usr/sbin/${file##*/}"
		echo "$output"
		[ "$status" -ne 0 ]
	done
}

@test "install stops before it overwrites a file of somebody else, and says whose it is" {
	debian_root /usr/sbin/fence_pdu /lib/systemd/system/lockd.service
	mkdir -p "$root/usr/sbin" "$root/usr/bin" "$root/usr/lib/systemd/system"
	for file in sbin/fence_pdu lib/systemd/system/lockd.service bin/holdfast; do
		echo theirs >"$root/usr/$file"
	done
	files >before
	run make_in_tree install PREFIX=/usr
	echo "$output"
	[ "$status" -ne 0 ]
	[[ $output == *"$root/usr/sbin/fence_pdu belongs to the package fence-agents"* ]]
	[[ $output == *"$root/usr/lib/systemd/system/lockd.service belongs to the package fence-agents"* ]]
	[[ $output == *"$root/usr/bin/holdfast is there, and make install did not put it there"* ]]
	files | diff before -
	[ "$(cat "$root"/usr/sbin/fence_pdu "$root"/usr/bin/holdfast | sort -u)" = theirs ]
}

@test "an installation replaces an older one and nothing else; uninstall leaves what is not of the record" {
	debian_root /usr/sbin/agent_b
	mkdir -p old/usr/sbin new/usr/sbin new/usr/lib "$root/usr/sbin"
	touch old/usr/sbin/agent_{a,gone} new/usr/sbin/agent_{a,b,c}
	echo new >new/usr/sbin/agent_a
	ln -s agent_a new/usr/sbin/agent_link
	touch new/usr/lib/library
	touch "$root/usr/sbin/stranger"

	installer install "$PWD/old"
	[ "$status" -eq 0 ]
	installer install "$PWD/new"
	[ "$status" -eq 0 ]
	[ "$(<"$root/usr/sbin/agent_link")" = new ]
	[ ! -e "$root/usr/sbin/agent_gone" ]

	# agent_b has come with a package since then, as dpkg lets it.
	installer uninstall
	[ "$status" -eq 0 ]
	[[ $output == *"/usr/sbin/agent_b stays: it belongs to the package fence-agents"* ]]
	[ "$(files | xargs)" = "/usr/sbin/agent_b /usr/sbin/stranger" ]
	[ ! -e "$root/usr/lib" ]
	installer uninstall
	[ "$status" -eq 1 ]
	[[ $output == *"nothing is installed under this PREFIX="* ]]
}

@test "fence agents are tested in the sandbox in which clusterd runs them" {
	sandbox() { grep -E '^(Protect|Private|Restrict|NoNew|Capability|Lock|SystemCall)' "$BATS_TEST_DIRNAME/../../$1.service.in"; }
	diff <(sandbox cluster/daemon/clusterd) <(sandbox cli/fence/holdfast-fence-test | grep -vx CapabilityBoundingSet=CAP_SYS_RAWIO)
}

@test "the Debian package refuses to upgrade a node on which the first release runs packages" {
	local bin=$BATS_TEST_TMPDIR/bin
	preinst() { PATH=$bin:$PATH DPKG_ROOT='' sh "$BATS_TEST_DIRNAME/../../debian/holdfast.preinst" upgrade; }
	fake() { printf '%s\n' '#!/bin/sh' "$2" | install -D /dev/stdin "$bin/$1"; }
	fake pidof true
	fake dpkg-query 'echo /lib/systemd/system/packaged.service'
	run -1 preinst
	[[ $output == *'run cmhaltnode -f'* ]]
	fake pidof false
	preinst
	fake pidof true
	fake dpkg-query 'echo /lib/systemd/system/run-holdfast.mount'
	preinst
}
