#!/usr/bin/env bash
# The majority needs a node whose link is full, and one entry takes longer than a writer's time limit. Its parts count
# as progress (U-11), the connections last (E16a), and status knows of the quorum.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/thin.sh
. tests/system/lib/thin.sh

needs_fuse
world 3
start 1 2 3
mkdir "$W/m" && mounts+=("$W/m")
head -c 3000000 /dev/urandom >"$W/large"
wait_until 60 serving && make_leader 2 && in_node 2 "$MOUNT" -o fast "$W/n2/raftfs.conf" "$W/m" &&
	mkdir "$W/m/dir" && sync "$W/m" && thin 3 256kbit || exit 1
crash 1

python3 - "$W/m/dir" <<'PY' &
import os, sys
os.chdir(sys.argv[1])
for i in range(100):
    open(f'f{i}', 'w').close()
    os.setxattr(f'f{i}', 'user.a', os.urandom(30000))
os.fsync(os.open('.', os.O_RDONLY))
PY
on_mount=$!
in_node 2 "$B/raftfs" -c "$W/n2/raftfs.conf" put "$W/large" /large &
by_command=$!
only_writers_wait() {
	rfs 2 status >"$W/said"
	! grep -wE 'NO_QUORUM|LINK_DOWN' "$W/said" && kill -0 $on_mount && kill -0 $by_command
}
# TCP needs some round trips to see the queue.
is_full() { (($(carried_bytes 3) > 200000)); }
wait_until 30 is_full
keeps_for 55 only_writers_wait || ! cat "$W/said"
ok "writers wait, and status sees the quorum and the link" $?

widen 3
wait $on_mount && wait $by_command && rfs 3 cat /large | cmp - "$W/large" && rfs 3 stat /dir/f99 >/dev/null
ok "the writers get no error" $?

kill -STOP "$(child_pid 3 raftd)"
has_no_quorum() { { rfs 2 status || :; } | grep -q NO_QUORUM; }
wait_until 15 has_no_quorum
ok "a raftd that hangs is still noticed" $?
kill -CONT "$(child_pid 3 raftd)"
