#!/usr/bin/env bash
# A stopped mount: its programs, the status, and the ways to replace it (F38).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

needs_fuse
world 2 1
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf"
start 1
wait_until 60 serving
node=$W/n1/run/files.sock
mounts=("$W/"{a,b,c,d,e,other})
mkdir "${mounts[@]}" || exit

program() { in_node 2 timeout 60 "$B/raftfs-mount" "$@"; }
is_mounted() { grep -qF " $W/$1 " /proc/self/mountinfo; }
pid_of() { pgrep -nf "raftfs-mount .* $W/$1\$"; }
attach() { # name source options
	"$ON" 2 "$BESIDE" "$B/raftfs-mount" -f -o "$3" "$2" "$W/$1" 2>"$W/$1.log" &
	wait_until 20 is_mounted "$1" && mkdir -p "$W/$1/$1" && touch "$W/$1/$1/other" && sync "$W/$1/$1"
}
session_of() { rfs 1 sessions | awk -v path="$W/$1" '{ for (i = 2; i <= NF; i++) if ($i == path) print $1 }'; }
fails() { ! timeout 20 stat "$W/$1" >/dev/null 2>"$W/said" && grep -q Input/output "$W/said"; }
halt() { rfs 1 sessions end --force "$(session_of "$1")" >/dev/null && wait_until 10 fails "$1"; }
is_shown() { status_says 1 "the mount $W/$1 of $2 has stopped: .*sessions end"; }
is_cleared() { rfs 1 status >"$W/status.1" && ! grep -q _STOPPED "$W/status.1"; }
use() { # name command...
	local holder
	flock --no-fork "$W/other/$1/other" sh -c "touch '$W/$1.held'; exec sleep 300" &
	holder=$!
	wait_until 20 test -e "$W/$1.held" &&
		timeout 200 python3 tests/system/mount/stopped_mount.py "$W/$1/$1" "${@:2}" >"$W/results"
	count_results "$W/results"
	kill $holder && wait $holder
}

attach other "$node" rw && attach a "$W/far.conf" fast,nosuspend,hard && attach b "$node" attr_timeout=600 &&
	attach c "$W/far.conf" hard && attach d "$node" rw && attach e "$node" rw || exit

use a "$B/raftfs" -c "$W/n1/raftfs.conf" sessions end --force "$(session_of a)"
expect_fault MOUNT_STOPPED n1 1
is_shown a 'client far on host host0' && grep -q "run: mount -o remount $W/a$" "$W/status.1" && ! rfs 1 status >/dev/null
ok "the status is not healthy, and names host, mount point, reason and command" $?
in_node 2 "$B/raftfs" -c "$W/far.conf" status >"$W/said"
[ $? = 1 ] && [ "$(grep -c MOUNT_STOPPED "$W/said")" = 1 ] && grep -q "run: mount -o remount $W/a$" "$W/said"
ok "so does the status on the remote client" $?
[ "$(grep -c 'has stopped.*sessions end' "$W/a.log")" = 1 ]
ok "the log says why, once" $?
program "$W/none.conf" "$W/a" 2>/dev/null
[ $? = 4 ] && is_mounted a && fails a
ok "a mount that fails leaves it in place" $?

exec 7<"$W/c/c/other"
halt c && kill -KILL "$(pid_of c)" && fails c && program --upgrade "$W/c" && fails c &&
	wait_until 10 is_shown c 'client far on host host0'
ok "the stop and its report outlast a crash and an upgrade" $?

# The mounts would wait 30 s for a node, or for ever.
cut 1 2
began=$SECONDS
program -u "$W/a" 2>"$W/said" && grep -q 'had stopped.*are lost' "$W/said" && program -u "$W/c" 2>/dev/null &&
	! is_mounted a && ! is_mounted c && ((SECONDS - began < 10))
ok "without the cluster and with an open file, an unmount succeeds at once, and tells of the loss" $?
heal
wait_until 20 is_cleared && ! (cat <&7) 2>"$W/said" && grep -q Input/output "$W/said"
ok "that ends the fault, and the open file goes on failing" $?
{ exec 7<&-; } 2>/dev/null
attach a "$W/far.conf" fast,nosuspend && grep -q data "$W/a/a/mapped" &&
	in_node 2 "$B/raftfs" -c "$W/far.conf" status >/dev/null
ok "a new mount works there" $?

halt a && program -o nosuspend "$W/far.conf" "$W/a" 2>"$W/said" && grep -q 'replacing.*has stopped.*sessions end' "$W/said" &&
	[ "$(grep -cF " $W/a " /proc/self/mountinfo)" = 1 ] && grep -q data "$W/a/a/mapped" && wait_until 10 is_cleared
ok "a mount on top of a stopped one replaces it" $?

halt d && halt e && wait_until 10 is_shown d 'user 0 on host host1' && wait_until 10 is_shown e 'user 0 on host host1'
ok "mounts on a node are shown too" $?
timeout 20 umount -i "$W/d" && timeout 20 fusermount3 -u "$W/e" && wait_until 10 is_cleared
ok "umount without the helper and fusermount3 remove them" $?

# The place for unsent files is on a mount that stands still, as a busy disk would.
# The path to the delegated directory needs the cluster, so the writer enters it before the cut.
program -u "$W/a" && record_log 1 &&
	RAFTFS_UNSENT_DIR=$W/other/unsent attach a "$W/far.conf" fast,nosuspend,commit=300 && delegate "$W/a/a" &&
	(cd "$W/a/a" && cut 2 1 && echo unsent >unsent) && kill -STOP "$(pid_of other)" &&
	rfs 1 sessions end --force "$(session_of a)" >/dev/null && heal &&
	wait_until 30 status_says 1 'unsent files are being saved' && is_shown a 'client far on host host0'
ok "the status shows a stop while the mount still saves" $?
kill -CONT "$(pid_of other)" && wait_until 60 status_says 1 "unsent files are saved in $W/other/unsent/"
ok "it names the directory afterwards" $?
program -u "$W/a" 2>/dev/null
wait_until 10 is_cleared

# This stop leaves the mount its session, which would last a minute.
use b "$ON" 2 "$B/raftfs-mount" --volume stop "$W/b"
has_no_session() { [ -z "$(session_of b)" ]; }
wait_until 3 has_no_session && is_cleared && ! grep 'has stopped' "$W/b.log"
ok "a stopped mount ends its session, and the release of a volume is no fault" $?
for name in b other; do program -u "$W/$name"; done
wait_until 10 eval "! pid_of other"
