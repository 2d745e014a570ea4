#!/usr/bin/env bash
# A cluster that is too old for a rolling upgrade is upgraded with all nodes stopped. Its programs
# and this release's refuse each other. EARLIER names the commit, which must have remote clients.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
wanted=${EARLIER:-}
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/held.sh
. tests/system/lib/held.sh

needs_fuse
EARLIER=${wanted:-$TOO_OLD}
build_earlier
W+=-$EARLIER

earlier_world
start 1 2 3
lists() { old_rfs "$1" ls /; } # N
says() { grep -q "$1" <<<"$(rfs 1 status)"; } # pattern
old_mount() { "$earlier/build/raftfs-mount" "$W/n$1/run/files.sock" "$W/$2"; } # N name
mkdir "$W"/{m,logs,lost,forgotten} && mounts+=("$W"/{m,lost,forgotten})
for number in {1..8}; do echo "log $number" >"$W/logs/log$number"; done
wait_until 60 for_each lists 1 2 3 && old_mount 1 m && cp -r "$W/logs" "$W/m" &&
	head -c 1M /dev/urandom | old_rfs 1 put - /cut 2>/dev/null && truncate -s 100 "$W/m/cut" && umount "$W/m"
ok "a cluster of $EARLIER stores files" $?

# --- this release beside the old nodes
nodes_first='node runs a release before 0.25.0; upgrade the nodes first'
fails_as 1 "$nodes_first" rfs 1 ls / && fails_as 1 "$nodes_first" rfs 1 mkdir /new &&
	fails_as 1 "$nodes_first" far_rfs "$B" mkdir /new && omits new lists 1
ok "a new command refuses these nodes, also from another host" $?
fails_as '[1-9][0-9]?' "$nodes_first" "$B/raftfs-mount" "$W/n1/run/files.sock" "$W/m" && ! mountpoint -q "$W/m"
ok "so does a new mount" $?
token=$(in_node 1 "$earlier/build/raftfs" -c "$W/n1/raftfs.conf" client add new / 2>&1 |
	grep -oE 'client1\.[-_A-Za-z0-9]+') && mkdir "$W/new" &&
	fails_as 1 "$nodes_first" in_node 2 "$B/raftfs" -c "$W/new/raftfs.conf" join 10.77.7.1 "$token" &&
	[ -z "$(ls -A "$W/new")" ]
ok "a new host does not join them" $?
stop 1
refuses_start 1
ok "a new node does not start beside them" $?
start 1
wait_until 30 lists 1
ok "the earlier release starts again" $?

# --- two mounts are forgotten. The first one meets another cluster, whose files have its inode numbers (M10).
old_mount 1 lost && hold lost mount "$W/lost/logs" && users=($!) && goes_on_with lost &&
	old_mount 2 forgotten && hold forgotten mount "$W/forgotten/logs" && users+=($!) && goes_on_with forgotten
ok "programs have files open on its mounts" $?
stop 1 2 3
programs[1]=$B programs[2]=$B
mkdir "$W/aside" && mv "$W/n1/"{data,raftfs.conf} "$W/aside" && mkdir "$W/n1/data" &&
	FOUNDERS=1 node_conf 1 >"$W/n1/raftfs.conf" && start 1 && wait_until 60 serving 1 && make_theses 1 &&
	gets_eio lost && theses_are_sound 1
ok "an old mount changes nothing in another cluster" $?
stop 1 && rm -r "$W/n1/data" && mv "$W/aside"/* "$W/n1"

# --- the upgrade
start 1 2
wait_until 60 serving 1 2 && rfs 1 quota set user=1000 bytes=1GiB && rfs 2 lock /turn true &&
	rfs 1 snapshot window default && says 'cluster version 31'
ok "after a stop of all nodes, a majority has all features" $?
too_old='this program is of a release before 0.25.0'
gets_eio forgotten && grep -q "is refused: $too_old" "$W"/n[12]/log
ok "the forgotten mount is refused, and its node says why" $?
if grep -rq --include=mountctl.h MOUNTCTL_REVIVE "$earlier/client"; then
	# The mount stops as a whole at its next renewal.
	wait_until 60 fails_as 1 'too old.*unmount and mount again' "$B/raftfs-mount" -o remount "$W/forgotten"
	ok "a remount does not claim to repair it" $?
fi
kill "${users[@]}" && wait "${users[@]}"
umount "$W/lost" "$W/forgotten"
ok "such mounts can be unmounted" $?
fails_as 1 "$too_old" old_rfs 1 mkdir /old && fails_as 1 "$too_old" far_rfs "$earlier/build" mkdir /old &&
	finds_no_file rfs 1 stat /old
ok "an old command is told to upgrade, also on another host" $?
start 3
wait_until 30 says 'n3 runs a release before 0.25.0'
ok "a forgotten node is refused" $?
stop 2 && start 2 && wait_until 60 serving 2
ok "it prevents no restart" $?
load 1
stop 3
programs[3]=$B
start 3
wait_until 60 serving && wait_until 60 rfs 3 status
ok "after its upgrade the cluster is healthy" $?

is_compacted() { ! find "$W"/n?/data/storaged/chunks -size +1000k | grep .; }
rfs 1 snapshot window off && "$B/raftfs-mount" "$W/n3/run/files.sock" "$W/m" && [ "$(wc -c <"$W/m/cut")" = 100 ] &&
	grep -q '^log 8' "$W/m/logs/log8" && wait_until 60 is_compacted
ok "a new mount has the files, and the space of the one that was cut comes back" $?
prove_load
ok "nothing acknowledged is lost, on any node" $?
