#!/usr/bin/env bash
# All machines stand still for longer than a session lasts, and the one with the
# mount comes back last. What the mount holds open outlives that: nobody could
# renew a session meanwhile.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mkdir -p "$W/m1"
mkfifo "$W/silence"
# A short session_timeout would also shorten the leader's grace, which is 7.5 s for this session (F32).
"$MOUNT" -f -o session=10s "$W/n1/run/files.sock" "$W/m1" &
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
read -ra nodes <<<"$(for_each node_pids 1 2 3 | xargs)"
kill -STOP "$mount" "${nodes[@]}" || exit
# The mount must return during the grace, and starting a program can take seconds on a busy host.
# So the read that detects a leader begins during the outage, and builtins do the rest.
rfs 1 -t 55 ls / >/dev/null &
reader=$!
sleep 15
kill -CONT "${nodes[@]}"
wait "$reader"
has_read=$?
# Two looks of the leader, which ends what is overdue.
read -rt 2 <>"$W/silence"
kill -CONT "$mount"
((has_read == 0)) && wait_until 30 serving
ok "there is a leader again after 15 s" $?
[ "$(timeout 20 cat "/proc/$holder/fd/7")" = kept ]
ok "the file is still there" $?
kill "$holder"
