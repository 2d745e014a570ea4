#!/usr/bin/env bash
# All machines stand still for longer than a session lasts, and the one with the
# mount comes back last. What the mount holds open outlives that: nobody could
# renew a session meanwhile.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck disable=SC2034 # for lib.sh
extra_conf='storage {
	session_timeout = "10s"
}'

needs_fuse

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mkdir -p "$W/m1"
"$MOUNT" -f "$W/n1/run/files.sock" "$W/m1" &
mount=$!
mounts+=("$W/m1")
wait_until 10 mountpoint -q "$W/m1"
ok "the tree is mounted" $?

# A deleted file lives as long as the session that has it open. The program that
# holds it must not close anything while the mount stands still.
echo kept >"$W/m1/file"
sleep 1000 7<"$W/m1/file" &
holder=$!
wait_until 10 test "/proc/$holder/fd/7" -ef "$W/m1/file"
rm "$W/m1/file"
ok "a deleted file is open" $?
kill -STOP "$mount"
pause 1 && pause 2 && pause 3
sleep 15
resume 1 && resume 2 && resume 3
wait_until 30 serving
ok "there is a leader again after 15 s" $?
# Two looks of the leader, which ends what is overdue.
sleep 2
kill -CONT "$mount"
[ "$(timeout 20 cat "/proc/$holder/fd/7")" = kept ]
ok "the file is still there" $?
kill "$holder"
