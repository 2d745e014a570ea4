#!/usr/bin/env bash
# raftfs locks and raftfs sessions: what they show, to whom (F48), and fences (F47).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 3
extra_conf="storage { session_timeout = 10min }
client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/pub squash = none }"
for n in 1 2 3; do node_conf $n >"$W/n$n/raftfs.conf"; done
node_conf 1 | sed "s/^self.*/self = far/; s|/n1/node.key|/far.key|" >"$W/far.conf"
start 1 2 3
wait_until 60 serving
mounts=("$W/a" "$W/b" "$W/c")
mkdir "${mounts[@]}" && rfs 1 mkdir /pub /own && rfs 1 mkdir -m 700 /secret && rfs 1 chmod 777 /pub || exit
in_node 2 "$B/raftfs-mount" -o allow_other,inotify,timeout=90 "$W/n2/raftfs.conf" "$W/a" &&
	in_node 1 "$BESIDE" "$B/raftfs-mount" "$W/far.conf" "$W/b" &&
	in_node 3 "$B/raftfs-mount" -o exclusive,subdir=/own,commit=60 "$W/n3/run/files.sock" "$W/c" || exit

as_nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
user() { "${as_nobody[@]}" "$B/raftfs" -s "$W/n1/run/files.sock" "$@"; }
far() { in_node 1 "$B/raftfs" -c "$W/far.conf" "$@"; }
root() { rfs 1 "$@"; }
has() { for pattern; do grep -qE -- "$pattern" "$W/said" || return; done; }
says() { # "asker arguments" pattern...
	$1 2>&1 | tr -s ' ' >"$W/said"
	has "${@:2}"
}
shows() { wait_until 60 says "$@" || ! cat "$W/said"; }
session_of() { root sessions --all | awk -v m="$W/$1" 'index($0, m " ") { print $1 }'; }
pid_of() { pgrep -nf "raftfs-mount .* $W/$1\$"; }
holders=()
before_end() { kill -KILL "${holders[@]}" 2>/dev/null; }
hold() { # how file [runner...]; $! is the process
	"${@:3}" /usr/bin/python3 -Sc 'import fcntl, os, signal, struct, sys
how, fd = sys.argv[1], os.open(sys.argv[2], os.O_RDWR | os.O_CREAT, 0o666)
if how == "flock":
    fcntl.flock(fd, fcntl.LOCK_EX)
elif how == "posix":
    fcntl.lockf(fd, fcntl.LOCK_SH, 10, 5)
elif how == "ofd":
    fcntl.fcntl(fd, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 100, 0, 0))
elif how == "write":
    os.write(fd, b"old")
    os.mkdir(sys.argv[2] + ".dir")
print(os.getpid(), flush=True)
signal.pause()' "$1" "$W/$2" >>"$W/holding" &
	holders+=($!)
	disown
}
holds() { wait_until 60 grep -qx "$1" "$W/holding"; } # pid
age='[0-9]+ (s|min)'

has_three() { [ "$(root sessions | grep -c " $W/")" = 3 ]; }
version=$("$B/raftfs" --version)
shows "root sessions list" "n2 raftfs-mount.$(pid_of a). root ${version#* } live $age ago $W/a rw,timeout=90000ms,inotify" \
	"far@host0 .* $W/b rw" "n3 .* $W/c rw,commit=60,subdir=/own,exclusive" &&
	wait_until 60 has_three && shows "root status" '\b3 clients' &&
	[ "$(rfs 2 top -n 1 -i 200ms | grep -c '^n2 *raftfs-mount')" -le 1 ]
ok "each mount is one session, with host, mount point, options and version, and one client" $?

hold flock a/pub/job "${as_nobody[@]}" && job=$! && holds "$job" && hold flock a/pub/job && waiter=$!
hold posix a/secret/db && posix=$! && holds "$posix" && hold ofd a/secret/db && ofd=$! && holds "$ofd"
hold flock b/remote && remote=$! && holds "$remote"
hold open a/pub/log && reader=$! && holds "$reader" && root rm /pub/log
"$BESIDE" "$B/raftfs" -s "$W/n3/run/files.sock" lock /pub/cli sleep 600 2>"$W/cli.errors" &
cli=$!
holders+=("$cli")
everything=("n2 python3.$job. nobody holds $age exclusive flock /pub/job$"
	"n2 python3.$waiter. root waits $age exclusive flock /pub/job$"
	"n2 python3.$posix. root holds $age shared fcntl 5-14 /secret/db$"
	"n2 python3.$ofd. root holds $age exclusive fcntl 100-end /secret/db$"
	"far@.* python3.$remote. root holds $age exclusive flock /pub/remote$"
	"n2 python3.$reader. root holds $age open, 0 ?B /pub/log .deleted.$"
	"n3 raftfs.$cli. root holds $age exclusive flock /pub/cli$"
	"n3 raftfs-mount.$(pid_of c). root holds $age exclusive mount /own$")
record_log 1
shows "root locks" "${everything[@]}" && [ "$(entries return-locks)" = 0 ]
ok "each kind of holder and a waiter are named, and the mounts keep their delegations" $?

root mv /secret/db /db && shows "root locks" "$ofd.* /db$" && root mv /db /secret/db &&
	shows "root locks /secret" /secret/db && ! has /pub &&
	touch "$W/b/log" && shows "root locks --json /pub/log" "\"pid\": ?$reader" && ! has /job
ok "paths follow a rename, and select a directory or a replaced file" $?

shows "user locks" "${everything[0]}" "n2 - - waits .* /pub/job" && ! has "secret|fcntl|/log|root|\[$waiter" &&
	shows "user sessions" SESSION && ! has "$W" && shows "user locks /secret/db" denied &&
	shows "user sessions end --force $(session_of a)" 'only root'
ok "a user sees no other process, no mount and no hidden path, and ends no session" $?
shows "user locks" far@ && root mv /pub/remote /secret && shows "user locks" "${everything[0]}" && ! has far@ &&
	root mv /secret/remote /pub
ok "nor other holders of a file that was moved out of its sight" $?
shows "far locks" "python3.$remote. .* /remote$" "n2 - - holds .* /job$" && ! has "pub|fcntl|/own|nobody" &&
	shows "far sessions" "$W/b" && ! has "$W/[ac]" && shows "far sessions end --force $(session_of a)" 'on a node'
ok "a remote client sees only its directory and its own processes" $?

shows "root lock -n /pub/job true" "taken on n2 by python3, pid $job, user nobody, for $age"
ok "raftfs lock -n names the holder" $?

hold open a/daemon && holds $! && daemon=$(
	exec 7>"$W/a/daemon"
	flock 7
	sleep 600 >/dev/null 2>&1 &
	echo $!
) && holders+=("$daemon") && shows "root locks /daemon" "sleep.$daemon. root holds"
ok "an inherited lock is shown with its heir, and not with a reader of the file" $?
mkdir "$W/a/pub/gone" && hold open a/pub/gone/stray && holds $! && root rm -r /pub/gone &&
	shows "root locks /pub" "stray .deleted." && shows "root locks /pub/gone/stray" "stray .deleted."
ok "a deleted file is found without its directory" $?
shows "root locks /no/such" "stray .deleted." "may have been elsewhere" && shows "root locks" stray && ! has elsewhere
ok "a warning says that it may not belong to the path" $?
hold open a/pub/shared && first=$! && holds "$first" && hold open a/pub/shared && second=$! && holds "$second" &&
	rm "$W/a/pub/shared" && shows "root locks /pub/shared" "shared .deleted." && has "python3.$first." "python3.$second."
ok "the first answer about a deleted file has all its holders" $?

in_node 2 "$B/raftfs-mount" --upgrade "$W/a" && make_leader 2 && crash 2 && wait_until 60 serving 1 3 &&
	shows "rfs 3 locks" "${everything[@]}"
ok "all of it survives an upgrade of the mount, and the death of its node, the leader" $?

shows "root sessions" "raftfs.$cli" && session=$(awk "/raftfs.$cli/ { print \$1 }" "$W/said") &&
	says "root sessions end $session" 'alive.*--force' && root sessions end --force "$session" &&
	wait_until 60 grep -q 'lock is lost' "$W/cli.errors" && root lock -w 60s /pub/cli true
ok "a live session is ended only by --force, which also ends its job" $?

hold flock b/late && late=$! && holds "$late" && hold write b/data && holds $! && kill -STOP "$(pid_of b)"
burst "$W/c" && hold write c/data && holds $! && kill -STOP "$(pid_of c)"
hold flock a/pub/late && heir=$!
shows "root locks /pub/late" "python3.$late. root holds\? " "n2 python3.$heir. root waits" 'does not answer'
ok "a frozen holder is named, and so is the process that waits for it" $?
root sessions end "$(session_of b)" && holds "$heir" && root sessions end --force "$(session_of c)" &&
	says "root sessions end --json $(session_of b)" '^\{"result": ?"fenced"' && shows "root sessions --all" "fenced .* $W/b"
ok "the end of its session frees its lock" $?
tree() { root ls -l /pub /own; }
wait_until 60 tree && before=$(tree)
kill -CONT "$(pid_of b)" "$(pid_of c)"
for m in b c; do
	timeout 60 sync "$W/$m/data" 2>/dev/null
	says "timeout 60 dd if=/dev/zero of=$W/$m/new count=1 conv=fsync" 'Input/output error' || before=$m
done
[ "$(tree)" = "$before" ] && shows "root sessions" "$W/a" && ! has "$W/[bc]"
ok "fenced mounts that come back get no session, and none of their writes land" $?
before_end
for m in b c; do timeout 60 "$B/raftfs-mount" -u "$W/$m"; done 2>/dev/null
wait_until 60 eval "! mountpoint $W/b || fusermount3 -u $W/b" &&
	in_node 1 "$BESIDE" "$B/raftfs-mount" "$W/far.conf" "$W/b" && touch "$W/b/new"
ok "the host can mount again" $?
