#!/usr/bin/env bash
# raftfs-mount -o commit=SECONDS: programs go on before the cluster knows what they
# did. Other nodes see it all the same, a crash leaves a prefix of it, and what an
# fsync confirmed stays.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

declare -A mount_pid=()
mount_node() { # N OPTIONS
	mkdir -p "$W/m$1"
	"$MOUNT" -f -o "$2" "$W/n$1/run/files.sock" "$W/m$1" \
		2>>"$W/mount$1.log" &
	mount_pid[$1]=$!
	mounts+=("$W/m$1")
	wait_until 20 mountpoint -q "$W/m$1"
}

ordered() { "$B/tests/system/programs/ordered" "$@"; }

world 3
start 1 2 3
wait_until 60 serving
record_log 3
mount_node 1 commit=1 && mount_node 2 commit=5 && mount_node 3 commit=0
ok "nodes 1 and 2 have a mount with -o commit" $?
mkdir "$W/m1/seen" "$W/m1/"{killed,stopped,led,left}

# --- only bursts hold directories (H19)
mkdir "$W/m3/"{desk,old-work,new-work} && echo old >"$W/m3/desk/text"
before=$(entries 'hold directory')
(cd "$W/m2/desk" && echo new >text.new && chmod 600 text.new && mv text text~ && mv text.new text &&
	touch lock && echo line >>log && rm lock) && [ "$(entries 'hold directory')" = "$before" ]
ok "a save, a lock file and a log line take no delegation" $?
ends() { entries 'under hold .*, which ends'; }
ends_during_work() { burst "$W/m2/new-work" && [ "$(ends)" -gt "$before" ]; }
before=$(ends)
burst "$W/m2/old-work" && wait_until 20 ends_during_work
ok "a delegation ends while the mount is busy in another directory" $?

# --- files that existed before the hold
mkdir "$W/m3/"{modes,old} "$W/old"
touch "$W/m3/modes/"{1..300}
before=$(entries 'by session')
chmod 600 "$W/m2/modes/"{1..300}
[ "$(find "$W/m3/modes" -perm 600 | wc -l)" = 300 ]
ok "another node sees each chmod" $?
[ "$(entries 'of changes under hold')" -gt 0 ]
ok "they were made under a hold" $?
[ $(($(entries 'by session') - before)) -lt 300 ]
ok "many changes went into one entry of the log" $?
python3 tests/system/mount/old_files.py "$W/m1/old" "$W/m3/old" "$W/old"
ok "old files change as on a local disk" $?
rm -r "$W/m3/old"

mkdir "$W/keeping" "$W/m3/links"
"$MOUNT" -o commit=5,attr_timeout=60 "$W/n1/run/files.sock" "$W/keeping"
mounts+=("$W/keeping")
echo data >"$W/m3/links/old"
ln "$W/m3/links/"{old,second}
burst "$W/keeping/links"
ln "$W/keeping/links/"{old,third}
[ "$(cat "$W/keeping/links/third")" = data ]
ok "an old file keeps its size when it gets another name" $?
umount "$W/keeping"

PYTHONPATH=${BURST%/*} python3 -B - "$W"/m{2,3}/modes <<-'EOF'
	import os, sys, time
	from burst import burst
	fd = os.open(sys.argv[1], os.O_PATH)
	for mode in 0o700, 0o710, 0o750:
	    time.sleep(0.5)  # no hold is taken soon after a recall
	    burst(sys.argv[1])
	    os.fstat(fd)
	    os.chmod(sys.argv[2], mode)
	    assert os.fstat(fd).st_mode & 0o777 == mode
EOF
ok "the kernel keeps no attributes of a directory after its hold" $?

"$B/tests/system/programs/visible" 2 "$W"/m{1,2,3}/seen >"$W/visible" 2>&1
status=$?
ok "three mounts agree after each change: $(tail -n 1 "$W/visible")" $status
head -n 20 "$W/visible"

# --- a new leader is no crash
ordered run "$W/m1/led" 2000 >"$W/led" &
running=$!
kill_daemon "$(await_leader 2)" raftd
wait "$running"
ordered check "$W/m3/led" 2000
ok "nothing is lost when the leader dies" $?

# --- a backup
mkdir "$W/m2/saved" && burst "$W/m2/saved"
touch "$W/m2/saved/"{one,two,three}
rfs 3 backup - 2>"$W/backup" | tar -t | grep -q saved/three
ok "a backup contains what was done before it" $?

# --- an end in good order
ordered run "$W/m2/left" 500 >"$W/left"
touch "$W/m2/left/last"
umount "$W/m2"
wait "${mount_pid[2]}"
test -e "$W/m3/left/last" && ordered check "$W/m3/left" 500
ok "what was not sent is sent when the mount ends" $?
mount_node 2 commit=30,session=10s

# --- a crash of one mount; another one stands still for too long
make_leader 3 && delegate "$W/m2/stopped" && exec {dir}<"$W/m2/stopped" &&
	cut 2 1 && cut 2 3 && touch "/dev/fd/$dir/"f{0..4}
ok "a mount is cut off with unsent changes" $?
kill -STOP "${mount_pid[2]}"
ordered run "$W/m1/killed" 1000000 >"$W/killed" &
running=$!
wait_until 20 grep -q synced "$W/killed"
sleep 0.3
kill_with_watcher "${mount_pid[1]}"
wait "$running"
ls "$W/m3/stopped" >"$W/listing" &
listing=$!
synced=$(sed -n 's/^synced //p' "$W/killed" | tail -n 1)
wait_until 30 test -d "$W/m3/killed/d0"
ordered check "$W/m3/killed" "$synced" >"$W/prefix"
status=$?
ok "a crash leaves a prefix: $(cat "$W/prefix") (synced $synced)" $status
wait "$listing"
ok "a mount that stands still keeps nobody waiting for ever" $?
touch "$W/m3/stopped/f4"
heal
kill -CONT "${mount_pid[2]}"
is_eio() { ! "$@" 2>"$W/error" && grep -q 'Input/output error' "$W/error"; }
wait_until 30 is_eio sync "/dev/fd/$dir" && is_eio touch "$W/m2/again" && [ ! -e "$W/m3/stopped/f0" ]
ok "it stops when another has changed its directory, and its changes do not arrive" $?
exec {dir}<&-
umount "$W/m2"
mount_node 2 commit=5 && touch "$W/m2/stopped/again" && test -e "$W/m3/stopped/again"
ok "a new mount goes on" $?
