#!/usr/bin/env bash
# flock(2) and fcntl(2) on the mounts of three nodes: one program at a time holds a
# lock, wherever it runs; locks end with their process, mount or session.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised attr_timeout "the kernel keeps the name of a journal that is gone" \
	"SQLite reports no error" "and the file is whole"
extra_conf='storage { session_timeout = "20s" }'
world 3
start 1 2 3
wait_until 60 serving
for n in 1 2 3; do
	mkdir -p "$W/m$n"
	mounts+=("$W/m$n")
	"$MOUNT" "$W/n$n/run/files.sock" "$W/m$n"
done
python=tests/system/sessions/lockers.py

# --- one counter, three writers
echo 0 >"$W/m1/counter"
for kind in flock fcntl; do
	before=$(cat "$W/m1/counter")
	pids=()
	for n in 1 2 3; do
		python3 "$python" count "$kind" "$W/m$n/counter" 60 &
		pids+=($!)
	done
	status=0
	for pid in "${pids[@]}"; do wait "$pid" || status=1; done
	after=$(cat "$W/m2/counter")
	[ $status -eq 0 ] && [ $((after - before)) -eq 180 ]
	ok "a counter under $kind from three nodes loses no update ($((after - before)) of 180)" $?
done

# --- what fcntl(2) promises, between two mounts
python3 "$python" rules "$W/m1/rules" "$W/m2/rules" >"$W/rules"
ok "the rules came to their end" $?
count_results "$W/rules"

# --- SQLite, written from three nodes
python3 "$python" sqlite "$W"/m{1,2,3}/rows.db >"$W/sqlite"
ok "SQLite came to its end" $?
count_results "$W/sqlite"

# --- ends
hold() { # node file; prints "held"
	exec python3 "$python" hold "$W/m$1/$2"
}
taken() { python3 "$python" try "$W/m$1/$2"; }
is_kept_out() { # node file
	taken "$@"
	[ $? = 3 ]
}
hold 1 one >"$W/held" &
holder=$!
wait_until 30 grep -q held "$W/held"
is_kept_out 2 one
ok "a lock of node 1 keeps node 2 out" $?
kill -9 "$holder"
wait_until 30 taken 2 one
ok "it ends with its process" $?

hold 3 two >"$W/held3" &
holder=$!
wait_until 30 grep -q held "$W/held3"
leader=$(await_leader 1)
kill_daemon "$leader" raftd
wait_until 60 serving
is_kept_out 1 two
ok "a lock outlives the leader" $?
stop 1 2 3
start 1 2 3
wait_until 60 serving
is_kept_out 1 two
ok "and a restart of all nodes" $?
crash 3
wait_until 120 taken 1 two
ok "and ends with its host, after session_timeout" $?
kill -9 "$holder" 2>/dev/null

# --- one instance of a command in the cluster
rfs 1 lock /jobs sh -c "echo first; until [ -e '$W/tried' ]; do sleep 0.1; done
	sleep 0.5; echo last" >"$W/first" &
job=$!
wait_until 30 grep -q first "$W/first"
rfs 2 lock -n /jobs true 2>"$W/errors"
[ $? -eq 1 ] && grep -q "/jobs" "$W/errors"
ok "raftfs lock -n does not start a second instance" $?
touch "$W/tried"
rfs 2 lock /jobs -- grep -q last "$W/first" && wait "$job"
ok "raftfs lock waits for the first" $?

# --- the cluster is gone
umount "$W/m1"
"$MOUNT" -o timeout=2s "$W/n1/run/files.sock" "$W/m1"
for file in a b c d; do flock "$W/m1/$file" true; done
crash 1
crash 2
sleep 6 # the mount returns idle tables of locks after 5 s
umount "$W/m1"
has_ended() { ! pgrep -f "raftfs-mount .* $W/m1\$" >/dev/null; }
wait_until 30 has_ended
ok "a mount that had locks ends without the cluster" $?
