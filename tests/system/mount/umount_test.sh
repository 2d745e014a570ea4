#!/usr/bin/env bash
# umount(8) returns when everything is committed, or says what is not.
# shellcheck source=tests/system/lib/helpers.sh
. "$(dirname "$0")/../lib/helpers.sh"

extra_conf='supervisor { stop_timeout = "2min" }'
world 2 1
extra_conf+=" client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf"
install_helpers
start 1
wait_until 60 serving
conf=$W/n1/raftfs.conf
M="$P/the mount"
mkdir "$M" "$P/bound"
mounts+=("$M" "$P/bound")

# In the foreground, for its pid.
attach() { # options [command to run it with...]
	"${@:2}" "$MOUNT" -f -o "$1" "$conf" "$M" 2>>"$W/mount.log" &
	pid=$!
	wait_until 30 is_mounted "$M" && ls "$M" >/dev/null
}

# The last file is made after the fault, so it is still unsent.
fill() { # name [fault...]
	local i
	mkdir "$M/$1" && burst "$M/$1" || return 1
	for i in $(seq 49); do echo "$i" >"$M/$1/$i" || return 1; done
	{ "${@:2}" 6<&- && echo 50 >/dev/fd/6/50; } 6<"$M/$1"
}

kill_mount() {
	kill_with_watcher "$pid"
	wait "$pid" || true
} 2>/dev/null

# Others would have to wait for the hold of a dead mount.
start_empty() {
	find "$W/n1/data" -mindepth 1 -delete
	start 1
	wait_until 60 serving
}

# A reader would recall the hold, so the mount's process must be dead by then.
has_all() { # name
	kill_mount
	[ "$(rfs 1 ls "/$1" | wc -l)" = 50 ] && [ "$(rfs 1 cat "/$1/50")" = 50 ]
}

# The node is paused, so the commit cannot be done by chance.
waits() { # name command...
	local waiting early=0
	fill "$1" pause 1 raftd || early=1
	"${@:2}" 2>"$W/errors" &
	waiting=$!
	keeps_for 2 kill -0 "$waiting" || early=1
	resume 1
	wait "$waiting" && [ $early = 0 ]
}

attach commit=300 && waits plain umount "$M" && has_all plain
ok "umount waits for the commit" $?
for flag in -c -l -f; do
	attach commit=300 && waits "flag$flag" umount "$flag" "$M" &&
		! is_mounted "$M" && has_all "flag$flag"
	ok "umount $flag commits" $?
done

ln -s "$M" "$P/link"
attach commit=300 && waits linked umount "$P/link/" && ! is_mounted "$M" && has_all linked
ok "so does umount by a symbolic link" $?

cp "$(command -v stat)" "$P/bin/umount"
attach commit=0 && "$P/bin/umount" -f "$M" >/dev/null && umount "$M"
ok "a program that is only named umount is served like any other" $?

# A FUSE mount whose server never answers.
unmount_other() { # type flag
	mount -i -t "$1" -o fd=5,rootmode=40000,user_id=0,group_id=0 none "$P/bound" &&
		timeout -s KILL 60 umount "$2" "$P/bound" && ! is_mounted "$P/bound"
} 5<>/dev/fuse
unmount_other fuse -l && unmount_other fuse.other -l &&
	unmount_other fuse -c && unmount_other fuse.other -c
ok "other FUSE file systems are unmounted as without the helpers" $?

is_refused() { ! umount "$M"; }
attach commit=300 && exec 5<"$M"
waits busy is_refused && grep -q busy "$W/errors" && is_mounted "$M" &&
	exec 5<&- && has_all busy
ok "a busy mount stays, and commits" $?
umount "$M" 2>"$W/errors" && ! is_mounted "$M" && grep -q "had died" "$W/errors"
ok "a dead mount is removed, with a warning" $?

attach commit=300 && mount --bind "$M" "$P/bound" &&
	waits bound umount "$M" && ls "$P/bound" >/dev/null && has_all bound
ok "a mount that is bound elsewhere commits, and continues there" $?
umount "$P/bound" 2>/dev/null

attach commit=300
unshare --mount --propagation private sleep 600 &
copy=$!
wait_until 10 grep -qx sleep "/proc/$copy/comm" && waits copied umount "$M" && has_all copied &&
	umount -N "$copy" "$M" 2>"$W/errors" && grep -q "had died" "$W/errors"
ok "so does one with a copy in another namespace, which -N removes" $?
kill "$copy"

# Closing any descriptor of the file would commit, so one program does it all.
lazily_while_open() { # name [command to run it with...]
	disown "$pid"
	"${@:2}" python3 - "$M" "$1" "$pid" <<-'P' || return 1
		import os, signal, subprocess, sys
		mount, name, pid = sys.argv[1:]
		go = subprocess.Popen(["sh", "-c", 'read -r _; umount -l "$0"', mount], stdin=subprocess.PIPE)
		fd = os.open(f"{mount}/{name}", os.O_WRONLY | os.O_CREAT)
		os.fchmod(fd, 0o604)
		os.write(fd, b"data")
		go.communicate(b"\n")
		os.kill(int(pid), signal.SIGSTOP)
		with open(f"/proc/{pid}/task/{pid}/children") as watcher:
		    os.kill(int(watcher.read()), signal.SIGKILL)
		os.kill(int(pid), signal.SIGKILL)
		sys.exit(go.returncode)
	P
	[ "$(rfs 1 cat "/$1")" = data ] && rfs 1 stat "/$1" | grep -qE '604|rw----r--'
}
attach rw && lazily_while_open open beside_mount
ok "umount -l commits the data of open files" $?

# The helper must be in the client's network namespace, too.
conf=$W/far.conf attach defaults "$ON" 2 &&
	lazily_while_open far in_node 2
ok "also on a remote client" $?

# From here its socket is as invisible as that of a version without one.
attach commit=300 unshare --net && waits hidden umount "$M" && has_all hidden
ok "without the control socket, the commit goes through the mount" $?

terminate_twice() {
	kill -TERM "$pid"
	while is_mounted "$M"; do sleep 0.05; done
	kill -TERM "$pid"
	until process_ended "$pid"; do sleep 0.05; done
}
attach commit=300 && waits signal terminate_twice && has_all signal
ok "SIGTERM commits, and a second one does not cut that short" $?

# The helper's request comes late, while the mount's process is closing its device.
closes_slowly=(strace -D -o /dev/null -e trace=dup3 -e inject=dup3:delay_exit=1s)
! in_mode asan || closes_slowly=() # the leak checker cannot work in a traced process
attach commit=300,timeout=2s "${closes_slowly[@]}" && fill lost crash 1
! beside_mount strace -f -o /dev/null -e trace=sendto -e inject=sendto:delay_enter=300ms umount "$M" 2>"$W/errors" &&
	! is_mounted "$M" && grep -qE "$M: not everything is committed: the last [0-9]+ changes" "$W/errors"
ok "without a node, umount fails and says what is lost" $?
logged "^<27>.*raftfs-mount\[[0-9]+\]: $M: not everything is committed"
ok "also to syslog" $?
kill_mount

start_empty
attach commit=300,timeout=10min && fill idle && sync "$M/idle" && crash 1
beside_mount timeout 60 umount "$M" && ! is_mounted "$M"
ok "with nothing to commit, umount does not wait for a node" $?
wait_until 10 process_ended "$pid"
ok "nor does the mount's process" $?

# Without the helper, the node waits for its mounts.
start_empty
stop_with_host() {
	stop 1
	kill_mount
	start 1
	wait_until 60 serving
}
attach commit=300 && fill mounted && stop_with_host && has_all mounted
ok "a node that stops lets its mount commit first" $?
umount -i "$M"
attach commit=300 && fill late && kill -STOP "$pid" && umount -icf "$M" &&
	kill -TERM "${supervisor_pid[1]}" &&
	keeps_for 1 child_pid 1 storaged && kill -CONT "$pid" && stop_with_host &&
	has_all late
ok "also one that is unmounted, and slow" $?
! grep -q "have not committed" "$W/n1/log"
ok "it waits no longer than they need" $?

sed -i 's/stop_timeout = "2min"/stop_timeout = "4s"/' "$conf"
stop 1
start 1
wait_until 60 serving
attach commit=300 && fill stuck && kill -STOP "$pid" && stop 1 &&
	grep -q "1 mounts have not committed" "$W/n1/log"
ok "a mount that hangs does not keep the node from stopping" $?
kill_mount
