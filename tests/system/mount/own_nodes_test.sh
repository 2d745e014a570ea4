#!/usr/bin/env bash
# Clients stay with their cluster while any of its nodes answers, and stop after a rescue (M10).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/held.sh
. tests/system/lib/held.sh

needs_fuse
world 5 3
extra_conf="client far { $(cat "$W/n5/key.line") allow = rw:/ squash = none }"
for n in 1 2 3 4; do node_conf "$n" >"$W/n$n/raftfs.conf"; done
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/|/n5/|' >"$W/far.conf"
start 1 2 3
wait_until 60 serving && make_leader 1
names=(guest listed far survivor)
mounts=("${names[@]/#/$W/}")
mkdir "${mounts[@]}" || exit

program() { in_node "$1" timeout 60 "$BESIDE" "$B/raftfs-mount" "${@:2}"; } # host argument...
is_mounted() { grep -qF " $W/$1 " /proc/self/mountinfo; }
attach() { # name host source
	make_logs 1 "/$1" || return
	"$ON" "$2" "$BESIDE" "$B/raftfs-mount" -f "$3" "$W/$1" 2>"$W/$1.log" &
	wait_until 20 is_mounted "$1" && hold "$1" mount "$W/$1/$1"
}
members() { timeout 120 "$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" members "$@"; }
has_stopped() { grep -q 'has stopped.*another cluster answers' "$W/$1.log"; }
awaits_stop() { wait_until 30 has_stopped "$1"; }

attach guest 1 "$W/n1/raftfs.conf" && attach listed 1 "$(sockets_from 1)" && attach far 5 "$W/far.conf" &&
	attach survivor 2 "$W/n2/raftfs.conf" && hold handle "$B/libraftfs.so" "$(sockets_from 1)" /far/log1 || exit

# Host 1 founds a cluster of its own, with its old address, key and socket.
stop 1 && rm -r "$W/n1/data" && mkdir "$W/n1/data" && FOUNDERS=1 node_conf 1 >"$W/n1/raftfs.conf" && start 1 &&
	wait_until 60 serving 1 && make_theses 1 && wait_until 60 serving 2 3
ok "one of three nodes is of another cluster now" $?
for name in "${names[@]}" handle; do
	goes_on_with "$name"
	ok "$name goes on through the others" $?
done
program 1 "$W/n1/raftfs.conf" "$W/guest" 2>"$W/said"
[ $? = 1 ] && grep -q 'from another cluster, which still answers' "$W/said" && goes_on_with guest
ok "a mount command does not replace such a mount" $?
theses_are_sound 1 && [ "$(rfs 2 cat /guest/log1 | grep -c APPENDED)" = 2 ]
ok "all changes are in their own cluster" $?

start 4 && members replace n1 n4 --config "$W/n4/raftfs.conf" >"$W/said" 2>&1 &&
	for_each goes_on_with listed far survivor handle
ok "a replaced node stops nobody" $?

crash 3
crash 4
wait_until 60 members rescue --give-up n3,n4 && wait_until 60 serving 2 && make_theses 2
ok "n2 is rescued" $?
for_each awaits_stop "${names[@]}" && for_each gets_eio "${names[@]}" && gets handle OTHER_CLUSTER && theses_are_sound 2
ok "all clients stop" $?
program 2 "$W/n2/raftfs.conf" "$W/survivor" 2>/dev/null && grep -q APPENDED "$W/survivor/survivor/log1"
ok "a new mount has the rescued files" $?
program 2 -u "$W/survivor"
