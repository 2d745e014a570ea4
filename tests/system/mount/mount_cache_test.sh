#!/usr/bin/env bash
# Three mounts, one on each node, answer from their caches. What one of them
# changes the others show as soon as the call returned: under load, while leaders
# die, after a pause longer than any lease, and while a node is cut off.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised remote "there is no cache" "the leader's mount answers" "the cache was in use"

mount_node() { # N: that node alone, whose pages the mount uses
	mkdir -p "$W/m$1"
	"$MOUNT" -f "$W/n$1/run/files.sock" "$W/m$1" \
		2>"$W/mount$1.log" &
	mounts+=("$W/m$1")
	wait_until 20 mountpoint -q "$W/m$1"
}

counts() { # N hits|misses
	python3 -c 'import os, sys
print(os.getxattr(sys.argv[1], "raftfs.cache").decode())' "$W/m$1" |
		sed -n "s/.*$2=\([0-9]*\).*/\1/p"
}

any_leader() { leader_by 1 || leader_by 2 || leader_by 3; }

all_visible() { # seconds what [command...]: run that meanwhile
	local seconds=$1 what=$2 looking
	shift 2
	"$B/tests/system/programs/visible" "$seconds" "$W"/m{1,2,3}/seen \
		>"$W/visible" 2>&1 &
	looking=$!
	[ $# = 0 ] || "$@"
	wait "$looking"
	status=$?
	ok "$what: $(tail -n 1 "$W/visible")" "$status"
	head -n 20 "$W/visible"
}

world 3
start 1 2 3
wait_until 60 serving
mount_node 1 && mount_node 2 && mount_node 3
ok "each node has a mount" $?
mkdir "$W/m1/seen"

# A name that is known is found without a question, on the leader at least.
# No mount makes the file: with commit it would hold it, and need no cache.
echo x | rfs 1 put - /known
leader=1
known_by_heart() {
	leader=$(any_leader) &&
		python3 tests/system/mount/cached_stat.py "$W/m$leader" known "$hits_min"
}
hits_min=3 # the directory, the name and the file
! in_mode attr_timeout lease || hits_min=1 # the kernel keeps the first two
! in_mode remote && wait_until 20 known_by_heart
ok "the leader's mount answers from its cache" $?

# A mapped file is not asked about at each look.
echo old >"$W/m1/mapped"
"$B/tests/system/programs/mapped" "$W/m2/mapped" new >"$W/mapped" 2>&1 &
mapping=$!
wait_until 20 grep -q mapped "$W/mapped"
echo new | dd of="$W/m3/mapped" conv=notrunc status=none
wait "$mapping"
ok "a mapped file shows what another node writes" $?

all_visible 4 "three mounts agree after each change"
hits_before=$(counts "$leader" hits)

busy() {
	load 4
	find "$W"/m{1,2,3} -ls >/dev/null
	prove_load
	ok "nothing acknowledged is lost, on any node" $?
}
all_visible 5 "also beside other writers" busy

kill_leaders() {
	for _ in 1 2 3; do
		sleep 1
		wait_until 5 any_leader && kill_daemon "$(any_leader)" raftd
	done
}
all_visible 6 "also while leaders die" kill_leaders

restart_storaged() {
	for n in 1 2 3; do
		sleep 1
		kill_daemon "$n" storaged
	done
}
all_visible 6 "also while storaged is restarted" restart_storaged

pause_nodes() {
	local old
	for _ in 1 2; do
		sleep 1
		wait_until 5 any_leader
		old=$(any_leader)
		pause "$old"
		sleep 1
		resume "$old"
	done
}
all_visible 7 "also when the leader's node pauses longer than a lease" \
	pause_nodes

cut_off() {
	local old
	sleep 1
	wait_until 5 any_leader
	old=$(any_leader)
	for n in 1 2 3; do [ "$n" = "$old" ] || cut "$n" "$old"; done
	sleep 2
	heal
}
all_visible 6 "also when the leader is cut off" cut_off

hits=$(counts "$leader" hits)
[ "$hits" -gt "$hits_before" ]
ok "the cache was in use all the time ($hits answers)" $?
