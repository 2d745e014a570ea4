#!/usr/bin/env bash
# A cluster that is too old for a rolling upgrade is upgraded with all nodes stopped. Its
# mount and its command go on. EARLIER names the commit.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

EARLIER=${EARLIER:-4508195} # the last one without quotas
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
build_earlier
W+=-$EARLIER

extra_conf='supervisor { bpf = false }' # the earlier build has no probes
world 3
for n in 1 2 3; do programs[$n]=$earlier/build; done
start 1 2 3
old_rfs() { "$earlier/build/raftfs" -s "$W/n$1/run/files.sock" "${@:2}"; } # N argument...
lists() { old_rfs "$1" ls /; } # N
wait_until 60 for_each lists 1 2 3
ok "a cluster of the earlier version serves" $?
if [ -c /dev/fuse ]; then
	mkdir "$W/m"
	mounts+=("$W/m")
	"$earlier/build/raftfs-mount" "$(sockets_from 1)" "$W/m"
	ok "so does its mount" $?
else
	skip "the mount of the earlier version" "no /dev/fuse"
fi
head -c 1M /dev/urandom | old_rfs 1 put - /cut 2>/dev/null
[ ! -c /dev/fuse ] || truncate -s 100 "$W/m/cut"

stop 1
refuses_start 1
ok "this release does not start beside them" $?
start 1
wait_until 30 lists 1
ok "the earlier release starts again" $?

says() { grep -qF "$1" <<<"$(rfs 1 status)"; } # text
stop 1 2 3
programs[1]=$B programs[2]=$B
start 1 2
wait_until 60 serving 1 2 && rfs 1 quota set user=1000 bytes=1GiB && rfs 2 lock /turn true
ok "after a stop of all nodes, a majority has quotas and locks" $?
start 3
wait_until 30 says 'n3 runs a release before 0.15.1'
ok "a forgotten node is refused" $?
stop 2 && start 2 && wait_until 60 serving 2
ok "it prevents no restart" $?
load 1
stop 3
programs[3]=$B
start 3
wait_until 60 serving && wait_until 30 says 'cluster version 31' && for_each lists 1 2 3
ok "after its upgrade the cluster has the newest version, and the earlier command works" $?

if [ -c /dev/fuse ]; then
	echo "through it all" >"$W/m/note" && [ "$(rfs 2 cat /note)" = "through it all" ]
	ok "the mount of the earlier version goes on" $?
	is_compacted() { ! find "$W"/n?/data/storaged/chunks -size +1000k | grep .; }
	wait_until 60 is_compacted && [ "$(wc -c <"$W/m/cut")" = 100 ]
	ok "the space of a file that it cut comes back" $?
	umount "$W/m"
fi
prove_load
ok "nothing acknowledged is lost, on any node" $?
