#!/usr/bin/env bash
# syncfs(2) commits a mount's changes, and never hangs (M14, M15). sync(2) would commit the mounts
# of other tests, so only the guests of tests/real/kernels/sync.sh call it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
if [ ! -w /dev/loop-control ]; then
	skip "syncfs" "there are no loop devices"
	exit
fi
world 2 1
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf"
start 1
wait_until 60 serving
M=$W/m
mounts=("$M" "$W/reader")
mkdir "${mounts[@]}" && "$BESIDE" "$B/raftfs-mount" "$W/n1/run/files.sock" "$W/reader" || exit

syncing() { timeout -s KILL 200 python3 tests/system/mount/syncing.py "$@"; }
syncfs() { syncing syncfs 7 2>"$W/said"; }
program() { in_node 2 timeout 200 "$B/raftfs-mount" "$@"; }
server() { pgrep -nf "raftfs-mount -f .* $M\$"; }
shown() { findmnt -no "$1" "$M"; }
is_mounted() { grep -qF " $M " /proc/self/mountinfo; }
# Root's group must not matter.
attach() { # options
	"$ON" 2 "$BESIDE" setpriv --regid 4242 --clear-groups "$B/raftfs-mount" -f -o "$1" "$W/far.conf" "$M" 2>"$W/mount.log" &
	disown
	wait_until 20 is_mounted && ls "$M" >/dev/null && disk=/sys/dev/block/$(shown MAJ:MIN | tr -d ' ') &&
		serial=$(cat "$disk/diskseq" 2>/dev/null || true)
}
# All processes of the mount have its log open.
processes() { find /proc/[0-9]*/fd/2 -lname "$W/mount.log" 2>/dev/null | awk -F/ '{ print $3 }'; }
kill_syncer() { processes | grep -Fx "$(pgrep -x raftfs-syncer)" | xargs kill -KILL; }
# Another test may take the device at once.
is_gone() { [ -z "$(processes)" ] && { [ ! -e "$disk/loop" ] || [ "$(cat "$disk/diskseq")" != "$serial" ]; }; }
end_session() {
	rfs 1 sessions | awk -v path="$M" '{ for (i = 2; i <= NF; i++) if ($i == path) print $1 }' |
		xargs -r "$BESIDE" "$B/raftfs" -s "$W/n1/run/files.sock" sessions end --force >/dev/null
}
# The files must be open until the mount is dead. A thread in a notification also needs the abort.
survives() { # name
	local pid
	pid=$(server) && wait_until 10 watcher_of "$pid" >/dev/null && mkdir "$M/$1" &&
		syncing write syncfs "$M/$1" -- sh -c "kill -STOP $pid; kill -KILL $(processes | xargs)
			umount -icf '$M' 2>/dev/null || true" &&
		umount -l "$M" && end_session && syncing check "$W/reader/$1" >"$W/missing" && ! grep . "$W/missing"
}

attach rw && [ "$(shown FSTYPE,SOURCE)" = "fuseblk.raftfs $W/far.conf" ]
ok "root's mount stands on a loop device, and shows its source" $?
survives default && wait_until 10 is_gone
ok "syncfs commits written and mapped data; a killed mount leaves no loop device" $?

attach fast,commit=300,nosuspend && wait_until 10 watcher_of "$(server)" >/dev/null &&
	kill -KILL "$(server)" && ls "$M" >/dev/null && program --upgrade "$M" &&
	wait_until 10 kill_syncer && survives fast
ok "with fast it commits names too, also after a crash, an upgrade and the syncer's death" $?

# --- without the cluster
attach fast,commit=300,nosuspend,hard,timeout=1s,session=10min && mkdir "$M/away" && exec 7<"$M" &&
	wait_until 20 syncfs || exit
kill -STOP "$(server)" && syncfs
ok "without unsent changes, syncfs does not need the mount's process" $?
kill -CONT "$(server)"
fails() { ! syncfs && grep -qx EIO "$W/said"; }
burst "$M/away" && echo unsent >"$M/away/file" && cut 1 2 && fails && fails &&
	grep -q 'a sync has failed' "$W/mount.log"
ok "with unsent changes and no cluster it fails each time, also with hard, and the mount logs that" $?
heal
wait_until 60 syncfs && [ "$(rfs 1 cat /away/file)" = unsent ] && cut 1 2 && syncfs
ok "it commits them when the cluster is back, and then needs no cluster" $?
heal

sleep 300 <>"$M/log" 7<&- &
wait_until 30 test "/proc/$!/fd/0" -ef "$M/log" && kill -STOP "$(server)" && fails
ok "a frozen mount that may have dirty pages makes syncfs fail in time" $?
kill -CONT "$(server)"
kill $!
exec 7<&-
wait_until 20 program -u "$M" 2>/dev/null && wait_until 10 is_gone
ok "an unmount leaves no loop device and no process" $?

has_stopped() { ! mktemp -p "$M" 2>/dev/null && grep -q "has stopped" "$W/mount.log"; }
attach fast,nosuspend && exec 7<"$M" && touch "$M/stops" && syncfs && end_session &&
	wait_until 20 has_stopped && fails && fails
ok "syncfs of a stopped mount fails" $?
program -o remount "$M" 2>/dev/null && wait_until 20 syncfs
ok "and succeeds after a remount" $?
exec 7<&-

# --- ends that must not hang
pid=$(server)
kill -STOP "$pid" && ! program -u "$M" 2>/dev/null && ! is_mounted
ok "the unmount of a frozen mount returns" $?
kill -CONT "$pid"
wait_until 20 is_gone

"$ON" 2 "$BESIDE" unshare --mount --pid --fork --mount-proc --kill-child sh -c "
	findmnt -lno TARGET -t fuse.raftfs,fuseblk.raftfs | tac | xargs -rd '\n' umount -icln
	'$B/raftfs-mount' '$W/far.conf' '$M' && exec 3<>'$M/log' && echo unsent >&3 && exec 3>&-" 2>/dev/null &
wait_until 20 process_ended $! && wait $!
ok "a mount that dies as the last process of its namespaces ends" $?

# --- without loop devices
in_node 2 "$BESIDE" unshare --mount sh -c "
	findmnt -lno TARGET -t fuse.raftfs,fuseblk.raftfs | tac | xargs -rd '\n' umount -icln
	mount --bind /dev/null /dev/loop-control && '$B/raftfs-mount' -o fast,nosuspend '$W/far.conf' '$M' &&
		findmnt -no FSTYPE '$M' && '$B/raftfs-mount' -u '$M'" >"$W/said" 2>&1 &&
	grep -qx fuse.raftfs "$W/said" && grep -q 'sync and syncfs will not wait' "$W/said"
ok "without a loop device the mount works, and fast says what is missing" $?
