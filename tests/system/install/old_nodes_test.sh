#!/usr/bin/env bash
# A cluster of an earlier version is upgraded node by node while clients write: the
# nodes of both versions work together, a node can go back until the last one is
# upgraded, and new features begin after it. A mount of the earlier version stays.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

EARLIER=4508195 # the last one without quotas
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
build_earlier

extra_conf='supervisor { bpf = false }' # the earlier build has no probes
world 3
for n in 1 2 3; do programs[$n]=$earlier/build; done
start 1 2 3
wait_until 60 serving
ok "a cluster of the earlier version serves" $?
if [ -c /dev/fuse ]; then
	mkdir "$W/m"
	mounts+=("$W/m")
	"$earlier/build/raftfs-mount" "$(sockets_from 1)" "$W/m"
	ok "so does its mount" $?
else
	skip "the mount of the earlier version" "no /dev/fuse"
fi
head -c 1M /dev/urandom | rfs 1 put - /cut 2>/dev/null
[ ! -c /dev/fuse ] || truncate -s 100 "$W/m/cut"
load 1

use() { # N program-directory
	stop "$1"
	programs[$1]=$2
	start "$1"
	wait_until 30 rfs "$1" -t 5 ls /
}
says() { rfs "$1" status | grep -qF "$2"; } # N text
for n in 1 2; do
	use "$n" "$B"
	ok "n$n is upgraded" $?
done
wait_until 30 says 1 "earlier on n3"
ok "status tells which node has which version" $?
in_top() { rfs "$1" top -n 1 -i 100ms | grep "^$2" >/dev/null; } # N row
wait_until 30 in_top 1 'n3 ' && wait_until 30 in_top 3 'n3  *storaged'
ok "top shows a node of the earlier version, and works there" $?
rfs 1 quota set user=1000 bytes=1GiB >"$W/quota" 2>&1
grep -q "earlier release" "$W/quota" || { cat "$W/quota"; false; }
ok "a new feature waits for the last node" $?
rfs 1 snapshot create one 2>&1 | grep -q "earlier release" &&
	rfs 3 snapshot list 2>&1 | grep -q "release without" && rfs 3 df
ok "so do snapshots, and df works without them" $?
refuses_name() { rfs 1 members update n1 --address n1.test 2>&1 | grep -q "n3 runs a release before 0.6.0"; }
make_leader 1 && wait_until 30 refuses_name
ok "a host name waits for it too" $?
use 2 "$earlier/build"
ok "a node can go back to the earlier version" $?
for n in 2 3; do
	use "$n" "$B"
	ok "n$n is upgraded" $?
done
one_version() { ! says 1 "upgrade:" && says 1 ", version "; }
wait_until 30 one_version
ok "all nodes run one version" $?
wait_until 30 rfs 1 quota set user=1000 bytes=1GiB
ok "the new feature can be used" $?

# Nobody has met n3 since it started, but the log shows that n3 knows the feature.
stop 3
use 2 "$B"
wait_until 30 rfs 2 quota set user=1001 bytes=1GiB
ok "also after a restart while a node is away" $?
start 3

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
