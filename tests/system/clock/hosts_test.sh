#!/usr/bin/env bash
# The hosts of the system tests differ as lib/hosts.sh says, and no shown figure
# depends on their uptimes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh

FIGURES=tests/system/clock/host_figures.py
SERVER_AHEAD_S=5

identity() { "$@" python3 $FIGURES identity; } # command that leads to a host...
has_spaces_of() { # N pid
	local kind
	for kind in uts ${MACHINE_UP_S:+time}; do
		[ "$(stat -Lc %i "/proc/$2/ns/$kind")" = "$(stat -c %i "$HOST_FILES/$1.$kind")" ] || return
	done
}
runs_on() { has_spaces_of "$1" "$(child_pid "$1" timesyncd)"; } # N
is_mounted_by() { has_spaces_of "$1" "$(pgrep -nf "raftfs-mount .* $2\$")"; } # N directory
cli() { timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}"; } # N arguments...
has_offsets() { # N view, peer=seconds...: the true offsets, or "-"
	local words
	read -ra words <<<"$2"
	cli "$1" "${words[@]}" | python3 $FIGURES offsets "$2" "${@:3}"
}
expect_offsets() { # what, N, peer=seconds...
	local view
	for view in clock 'clock sources' 'clock --json' metrics; do
		wait_until 10 has_offsets "$2" "$view" "${@:3}" || has_offsets "$2" "$view" "${@:3}"
		ok "$view: $1" $?
	done
}

world 4 3
far_admit
for n in 1 2 3 4; do identity in_node $n; done >"$W/identities"
identity "$ON" --same-network 0 >>"$W/identities"
cat "$W/identities"
[ "$(awk '{ print $1 }' "$W/identities" | xargs)" = 'host1 host2 host3 host4 host0' ]
ok "each host has its own name" $?
if [ -e /etc/machine-id ]; then
	[ "$(awk '{ print $2 }' "$W/identities" | grep -xE '[0-9a-f]{32}' | sort -u | wc -l)" = 5 ]
	ok "and its own machine id" $?
else
	skip "machine ids of the hosts" "this machine has no /etc/machine-id"
fi
if has_time_namespaces; then
	python3 $FIGURES uptimes "$W/identities" "$(uptime_s 1)" "$(uptime_s 2)" "$(uptime_s 3)" \
		"$(uptime_s 4)" "$(uptime_s 0)"
	ok "and its own uptime, from seconds to over a year" $?
else
	skip "uptimes of the hosts, in all system tests" "the kernel has no time namespaces"
fi

start 1 2 3
wait_until 60 serving && for_each runs_on 1 2 3 && has_spaces_of 1 self
ok "each node runs on its host, and the test on the first" $?
[ "$("$BESIDE" sh -c 'uname -n' "$W/n3/run/clock.page")" = host3 ]
ok "a reader of a clock page runs on the host of its node" $?

expect_offsets "nodes that agree have no offset" 2 n1=0 n3=0
wait_until 10 has_offsets 2 'clock history --json' n1=0 n3=0
ok "nor have they in the history" $?
for n in 1 2 3; do
	for view in 'status --json' 'clock --json' 'clock history --json' 'top -n 1 -i 100ms --json' metrics; do
		read -ra words <<<"$view"
		cli $n "${words[@]}" | python3 $FIGURES durations || echo "in $view of n$n"
	done
done >"$W/long" 2>&1
! grep '' "$W/long"
ok "no duration in status, clock, top or the metrics is longer than the test" $?

if [ -c /dev/fuse ]; then
	mount_tree "$(sockets_from 2)" "$W/near" && is_mounted_by "$(mount_host 2 | tr -d host)" "$W/near"
	ok "a mount runs on the host of its node" $?
	mkdir "$W/far" && mounts+=("$W/far") && in_node 2 "$MOUNT" "$W/far.conf" "$W/far" &&
		is_mounted_by 0 "$W/far"
	ok "a remote mount runs on another" $?
	umount "$W/near" "$W/far"
else
	skip "hosts of mounts" "no /dev/fuse"
fi

stop 3
expect_offsets "a silent node has no offset to show" 2 n1=0 n3=-
stop 1 2

# The third server is silent, so this host never has a bound.
serve_time 127.0.0.11 $SERVER_AHEAD_S 1123
serve_time 127.0.0.12 -$SERVER_AHEAD_S 1123
start_alone() { start_single 4 'servers = "127.0.0.11:1123 127.0.0.12:1123 127.0.0.13:1123" min_peers = 3'; }
# Some seconds after its start, the host goes on with a time of its own.
is_seen_before_holdover() {
	stop 4 && rm -r "$W/n4" && start_alone && wait_until 10 shows 4 sources 127.0.0.11 &&
		{ cli 4 clock >"$W/shown"; grep -E '^\S+ +UNSYNCED' "$W/shown"; }
}
start_alone
expect_offsets "without a bound, offsets count from the wall clock" 4 \
	127.0.0.11=$SERVER_AHEAD_S 127.0.0.12=-$SERVER_AHEAD_S 127.0.0.13=-
wait_until 10 is_seen_before_holdover && grep -E '^\S+ +UNSYNCED +(UTC|-) +- +-  - ' "$W/shown"
ok "and the host has no distance to its wall clock, and no bound" $?
for view in 'clock --json' metrics; do
	read -ra words <<<"$view"
	cli 4 "${words[@]}" | python3 $FIGURES durations
	ok "$view: nor does it show its uptime as a duration" $?
done
