#!/usr/bin/env bash
# -o exclusive: one mount owns a directory, and a take-over stops the old one (F39).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 1
client() { echo "client $1 { $("$B/raftfs" keygen "$W/$1.key" | grep 'key *=') $2 }"; } # name rights
extra_conf="$(client far 'allow = rw:/ squash = none') $(client reader 'allow = ro:/') $(client guest 'allow = rw:/')"
node_conf 1 >"$W/n1/raftfs.conf"
for name in far reader guest; do
	node_conf 1 | sed "s/^self.*/self = $name/; s|/n1/node.key|/$name.key|" >"$W/$name.conf"
done
start 1
wait_until 60 serving
node=$W/n1/run/files.sock
mounts=("$W/a" "$W/b" "$W/c" "$W/d")
mkdir "${mounts[@]}" && rfs 1 mkdir /one && rfs 1 mkdir /two || exit

own() { # mount-point directory[,options] source [argument]
	in_node 1 "$BESIDE" "$B/raftfs-mount" "${@:4}" -o "exclusive,hard,session=6s,subdir=$2" "$3" "$W/$1"
}
leave() { in_node 1 "$B/raftfs-mount" -u "$W/$1"; }
refuses() { # message command...
	! "${@:2}" 2>"$W/errors" && grep -q "$1" "$W/errors" || ! cat "$W/errors"
}
is_mounted() { grep -qF " $1 " /proc/self/mountinfo; }
pid_of() { pgrep -nf "raftfs-mount .*exclusive.* $W/$1\$"; }
fails() { refuses 'Input/output error' timeout 20 "$@"; }

refuses 'only to read' own a /one "$W/reader.conf" && refuses 'permission denied' own a /one "$W/guest.conf"
ok "a client that cannot change a directory cannot own it" $?

own a /one,lease,nosuspend,commit=5 "$W/far.conf" -f 2>"$W/a.log" &
own c /two "$node" && wait_until 20 is_mounted "$W/a" || exit
kill -KILL "$(pid_of c)" && touch "$W/c/file" && in_node 1 "$B/raftfs-mount" --upgrade "$W/c" &&
	refuses "host $(uname -n) owns" own d /two "$W/far.conf" && ! is_mounted "$W/d"
ok "a second owner is refused by name, also after a crash and an upgrade of the first" $?

# Both owners fall silent with unsent data. The one that is not replaced does so first.
hold() { # mount-point: writes, stops the mount, and syncs once it continues
	python3 -c 'import os, signal, sys, time
fd = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
os.fsync(fd)
os.write(fd, b"old")
os.kill(int(sys.argv[2]), signal.SIGSTOP)
time.sleep(1)
os.write(fd, b"er")
os.fsync(fd)' "$W/$1/file" "$(pid_of "$1")" 2>"$W/$1.errors"
}
is_stopped() { grep -q '^State:.T' "/proc/$(pid_of "$1")/status"; }
confirmations() { rfs 1 log --since -1h | grep -c 'own .*confirmed'; }
sleep 300 <>"$W/a/file" &
reader=$!
wait_until 20 test -e "$W/a/file"
hold c &
spared=$!
wait_until 20 is_stopped c
hold a &
fenced=$!
wait_until 20 is_stopped a && own b /one "$node" && echo new >"$W/b/file" && leave b
ok "a new owner waits out the session of a silent one" $?
before=$(confirmations)
kill -CONT "$(pid_of a)" "$(pid_of c)"
fails cat "$W/a/file" && ! wait $fenced && grep -q Input/output "$W/a.errors" && fails mkdir "$W/a/dir" &&
	[ "$(rfs 1 cat /one/file)" = new ] && wait_until 10 grep -q 'has stopped.*has taken over' "$W/a.log"
ok "the old one neither reads nor writes, also after the new one has left, and its log says why" $?
is_named() { grep -q /a/file <<<"$(rfs 1 status)"; }
wait_until 5 is_named
ok "the status names the file whose data is lost" $?
kill $reader
wait $spared && [ "$(rfs 1 cat /two/file)" = older ] && (($(confirmations) > before))
ok "without a take-over, an owner goes on in a new session" $?
kill -KILL "$(pid_of a)" && fails touch "$W/a/late"
ok "a crash does not end the stop" $?
leave a
! is_mounted "$W/a" && own a /one "$W/far.conf" && grep -qx new "$W/a/file" && leave a && leave c
ok "a stopped mount can be unmounted and replaced" $?
