#!/usr/bin/env bash
# Rule K13 without a real suspend (tests/real/hosts/suspend.sh has one): the sleep hook, hosts
# that lack it, and the watcher of a mount that dies. Also what operators see of leases.
# The mounts and the hook run in the network namespace of node 1, so the hook reaches no
# mount of another test.
# shellcheck source=tests/system/lib/helpers.sh
. "$(dirname "$0")/../lib/helpers.sh"

ulimit -c 0
M=$W/m
pid=

mount_lease() { # [command...]
	mkdir -p "$M"
	(exec "$ON" 1 "$@" "$B/raftfs-mount" -f -o lease \
		"$W/n1/run/files.sock" "$M") 2>"$W/mount.log" &
	pid=$!
	wait_until 20 grep -q " $M " "/proc/$pid/mountinfo"
}
mounts+=("$M")

guards() { python3 tests/system/mount/lease_guards.py "$@"; }
hook() { in_node 1 "$B/raftfs-mount" --sleep "$1"; }
order() { in_node 1 python3 tests/system/mount/lease_guards.py order "$1"; }
lends() { guards lends "$M/f"; }
asks() { guards asks "$M/f"; }
counts() { guards counts "$M"; }
logged() { wait_until 10 grep -q "$1" "$W/mount.log"; }

migrate() { python3 tests/system/clock/devices.py migrate "$W/vmclock"; }

extra_conf="time_sync { vmclock = \"$W/vmclock\" }"
world 1
migrate
start 1
wait_until 60 serving
echo data | rfs 1 put - /f
printf '%020d' 0 >"$W/suspended"
mount_lease env LD_PRELOAD="$B/suspend.so" SUSPENDED_FILE="$W/suspended"

# A lent name expires, so a slow host may count it too late.
lends_one() { lends && counts | grep -q ' leased_blocks=1 lent_names=1$'; }
wait_until 30 lends_one
ok "the kernel answers by itself, and raftfs.cache counts block and name" $?

# --- the hook
hook pre && asks && hook pre && asks
ok "after \"pre\" each look reaches the mount" $?
hook post && lends
ok "one \"post\" ends the pause" $?
hook sideways 2>/dev/null
[ $? = 2 ] && lends
ok "another word is refused" $?
order "pause 1 300000000000" && lends
ok "a \"pre\" that arrives after its \"post\" is ignored" $?

# systemd freezes the mounts of users before it runs the hook.
kill -STOP "$pid"
hook pre && { timeout -s KILL 0.2 stat "$M/f"; [ $? = 137 ]; } >/dev/null 2>&1
ok "the hook returns when the timeouts of a frozen mount are over" $?
hook post
kill -CONT "$pid"
lends
ok "that mount lends again" $?

# The shim moves the clocks, and "post" wakes the mount in place of the kernel.
kill -STOP "$pid"
sleep 0.01
printf '%020d' 1000000 1<>"$W/suspended"
hook post
kill -CONT "$pid"
logged 'the host was suspended' && lends
ok "the mount notices a suspend without \"pre\"" $?

dropped_twice() { [ "$(grep -c 'the kernel has dropped them' "$W/mount.log")" -ge 2 ]; }
lends && migrate && wait_until 10 dropped_twice && wait_until 10 lends
ok "it notices a migration without being woken" $?

order "pause $((1 << 62)) 200000000" && logged 'has not reported a resume' && lends
ok "a pause ends without a \"post\"" $?

# --- a broken lease
breaks() {
	lends && kill -STOP "$pid"
	echo new | rfs 1 put - /f
	kill -CONT "$pid"
	rfs 1 metrics | grep -q '^raftfs_storage_leases_broken_total.* [1-9]'
}
wait_until 10 breaks &&
	grep -qE 'breaking the lease of session [0-9]+ \(uid 0, opened at node 1\)' "$W/n1/log"
ok "the leader counts a broken lease, and logs whose it was" $?

# --- the watcher
child=$(watcher_of "$pid") && [ "$(pgrep -f "raftfs-mount .* $M\$")" = "$pid" ]
ok "the watcher does not look like the mount" $?
for signal in TERM HUP INT USR1; do kill -"$signal" "$child"; done
lends && ! process_ended "$child"
ok "signals of others do not end it or the connection" $?
umount -i "$M" && wait "$pid" && [ ! -e "/proc/$child" ]
ok "it ends with an unmount" $?
! grep 'writing device' "$W/mount.log"
ok "the drops after an unmount log no error" $?

for signal in KILL ABRT; do
	mount_lease && lends && child=$(watcher_of "$pid")
	guards dies "$pid" "$signal" "$M" && grep -qx raftfs-mount "/proc/$child/comm"
	ok "after SIG$signal the watcher serves, although /dev/fuse stays open" $?
	wait "$pid"
	[ "$(kill -l $?)" = "$signal" ]
	ok "the mount's exit status names that signal" $?
	umount -i "$M" && wait_until 10 process_ended "$child"
	ok "the restarted process ends with an unmount" $?
done 2>/dev/null

# --- hosts that can suspend
cat >"$W/host" <<'END'
#!/bin/sh -e
# host PATHS COMMAND...: a host that can suspend, and has only these parts of systemd.
mount -t tmpfs none /sys/power
echo freeze mem >/sys/power/state
mount -t tmpfs none /run
mount -t tmpfs none /usr/lib/systemd
for path in $1; do install -D /bin/true "$path"; done
shift
exec env -u RAFTFS_NOSUSPEND "$@"
END
chmod +x "$W/host"

# The process 1 of that host mounts, looks and ends; its mount ends with it.
on_host() { # lends|asks options paths [command around the mount]
	# shellcheck disable=SC2016 # for the inner shell
	in_node 1 unshare --mount --pid --fork --kill-child --mount-proc "$W/host" "$3" sh -ec '
		$1 "$2/raftfs-mount" -o "$3" "$4/n1/run/files.sock" "$4/m"
		python3 tests/system/mount/lease_guards.py "$5" "$4/m/f"' \
		sh "${4:-}" "$B" "$2" "$W" "$1" 2>"$W/mount.log"
}

if [ ! -d /sys/power ] || [ ! -d /usr/lib/systemd ]; then
	skip "hosts that can suspend" "there is no /sys/power or /usr/lib/systemd to cover"
	exit
fi
booted=/run/systemd/system
installed=/usr/lib/systemd/system-sleep/raftfs
on_host asks lease "$installed" && logged 'can suspend and no systemd'
ok "without systemd the kernel gets nothing, and the mount says why" $?
on_host asks lease "$booted" && logged "$installed is not installed"
ok "so it is without the hook" $?
on_host asks lease "$booted $installed /run/systemd/container" && logged 'of a container'
ok "so it is in a container" $?
on_host asks lease "$booted $installed" "unshare --net" && logged 'network namespace'
ok "so it is where the hook does not reach" $?
on_host lends lease "$booted $installed" && [ ! -s "$W/mount.log" ]
ok "with the hook the mount lends" $?
on_host lends lease,nosuspend "" && [ ! -s "$W/mount.log" ]
ok "so it does with -o nosuspend" $?
