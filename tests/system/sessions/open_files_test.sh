#!/usr/bin/env bash
# Files that a program has open outlive their last name, though it goes through
# another node, leaders die and daemons are restarted. A mount that was away for
# too long says what it lost. A name that always exists is always found.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

declare -A mount_pid=()
before_end() { kill -CONT "${mount_pid[@]}" 2>/dev/null; }
mount_node() { # N: all nodes are known, N comes first
	local where
	where=$(sockets_from "$1")
	mkdir -p "$W/m$1"
	"$MOUNT" -f "$where" "$W/m$1" 2>"$W/mount$1.log" &
	mount_pid[$1]=$!
	mounts+=("$W/m$1")
	wait_until 20 mountpoint -q "$W/m$1"
}

# How many inodes the cluster keeps, with and without a name.
inodes() {
	local total free
	read -r total free < <(stat -f -c '%c %d' "$W/m2")
	echo $((total - free))
}

has_inodes() { [ "$(inodes)" = "$1" ]; }

# Until every mount has looked whether it has open what was removed so far:
# that goes in order, so a file removed last is gone last.
settled() { # how many of the others nobody has open, and go as well
	local before
	before=$(inodes)
	echo >"$W/m2/last" && sync "$W/m2/last" && rm "$W/m2/last" && sync "$W/m2" &&
		wait_until 60 has_inodes $((before - ${1:-0}))
}

# Programs that hold files of a folder open; each is asked through its fifo.
hold() { # folder
	mkdir -p "$W/m1/$1"
	for name in read mapped written; do
		head -c 4194304 /dev/zero | tr '\0' x >"$W/m1/$1/$name"
	done
	mkfifo "$W/$1.ask"
	"$B/tests/system/programs/holder" "$W/m1/$1" <"$W/$1.ask" >"$W/$1.said" \
		2>"$W/$1.err" &
	holder=$!
	exec 7>"$W/$1.ask"
	wait_until 60 grep -q ready "$W/$1.said"
}

said() { [ "$(wc -l <"$W/$1.said")" -gt "$2" ]; }

asked() { # folder: what it says now
	local before
	before=$(wc -l <"$W/$1.said")
	echo >&7
	wait_until 60 said "$1" "$before" && tail -n 1 "$W/$1.said"
}

# Daemons that were started meanwhile have the fifo open as well.
let_go() {
	echo end >&7
	exec 7>&-
	wait "$holder"
}

still_whole() { # folder what-happened
	answer=$(asked "$1")
	[ "$answer" = ok ]
	ok "open, mapped and written files go on after $2 ($answer)" $?
}

extra_conf='storage {
	session_timeout = "10s"
}'
world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mount_node 1 && mount_node 2
ok "the tree is mounted twice" $?
base=$(inodes)

hold held
ok "a program opens files on one node" $?
head -c 4194304 /dev/urandom >"$W/m2/new" && mv "$W/m2/new" "$W/m2/held/read" &&
	rm "$W/m2/held/written" && rfs 3 rm /held/mapped && settled
ok "other nodes replace and remove them, by mount and by command" $?
still_whole held "their names went"
kill_daemon "$(await_leader 2)" raftd
wait_until 60 serving
still_whole held "the leader died"
kill_daemon 1 storaged
wait_until 60 serving
still_whole held "storaged was killed beside the mount"
stop 1
start 1
wait_until 60 serving && settled
still_whole held "the node of the mount was restarted"
stop 1 2 3
sleep 12
start 1 2 3
wait_until 60 serving && settled
still_whole held "all nodes were down for longer than a session lasts"
let_go
rm -r "$W/m2/held"
wait_until 60 has_inodes "$base"
ok "what was removed goes once nobody has it open" $?

hold lost
sync "$W/m1/lost" # a mount that loses unsent changes stops altogether
kill -STOP "${mount_pid[1]}"
rm "$W/m2/lost/read" && settled 1
ok "a mount that hangs holds up nothing for longer than its session" $?
kill -CONT "${mount_pid[1]}"
answer=$(asked lost)
[ "$answer" = "Stale file handle" ]
ok "a program is told clearly that its file is lost ($answer)" $?
wait_until 30 grep -q "is open here, but had no name" "$W/mount1.log"
ok "and so is the mount's log" $?
let_go
hold again && rm "$W/m2/again/read" && settled
still_whole again "the mount came back"
let_go

mkdir "$W/m1/replaced"
timeout 600 "$B/tests/system/programs/replaced" "$W/m1/replaced" "$W/m2/replaced" 1000 \
	>"$W/replaced.out" 2>&1
status=$?
count_results "$W/replaced.out"
[ "$status" -le 1 ]
ok "names were replaced a thousand times" $?

# Many files open at a time, and one that is larger than any disk here.
mkdir "$W/many"
for i in $(seq 10000); do echo "file $i" >"$W/many/$i"; done
# On a busy host this takes longer than rfs allows.
timeout 600 "$B/raftfs" -s "$W/n1/run/files.sock" put -r "$W/many" "$TOP/many" >/dev/null
ok "10,000 files are stored" $?
python3 - "$W/m1/many" "$W/m2/many" <<-'EOF'
	import os, resource, sys
	here, there = sys.argv[1:]
	resource.setrlimit(resource.RLIMIT_NOFILE, (10100, 10100))
	fds = [os.open(f'{here}/{i}', os.O_RDWR) for i in range(1, 10001)]
	for i, fd in enumerate(fds, 1):
	    assert os.pread(fd, 100, 0) == b'file %d\n' % i
	for i in range(1, 10001, 1000):
	    os.pwrite(fds[i - 1], b'FILE', 0)
	    os.fsync(fds[i - 1])
	    assert open(f'{there}/{i}').read() == f'FILE {i}\n'
	for fd in fds:
	    os.close(fd)
EOF
ok "10,000 files are open at a time" $?
python3 - "$W/m1/large" "$W/m2/large" <<-'EOF'
	import os, sys
	here, there = sys.argv[1:]
	size, part = 64 << 30, os.urandom(1 << 20)
	fd = os.open(here, os.O_CREAT | os.O_RDWR)
	os.ftruncate(fd, size)
	places = [0, size // 2 - 5000, size - len(part)]
	for at in places:
	    os.pwrite(fd, part, at)
	os.close(fd)
	fd = os.open(there, os.O_RDONLY)
	assert os.fstat(fd).st_size == size
	assert os.fstat(fd).st_blocks * 512 < 4 << 20
	for at in places:
	    assert os.pread(fd, len(part), at) == part
	assert os.pread(fd, 4096, size // 4) == bytes(4096)
	os.unlink(there)
EOF
ok "a file of 64 GiB is written and read at both ends" $?
