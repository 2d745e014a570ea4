#!/usr/bin/env bash
# A directory of `raftfs cluster` that was copied or moved is a cluster of its
# own: nothing that is done with the copy reaches the original, running or not.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
PORT=$((19000 + $$ % 60 * 30))
# The daemons are not dumpable, so only root can see which ports they hold.
holder='another process'
[ "$(id -u)" != 0 ] || holder='raftfs-raftd, pid [0-9]'

raftfs() { timeout 240 "$B/raftfs" "$@"; }
up() { raftfs cluster up --nodes 3 --dir "$W/$1" --base-port $PORT >"$W/err" 2>&1; }
down() { raftfs cluster down --dir "$W/$1" >"$W/err" 2>&1; }
has() { [ "$(raftfs -d "$W/$1" cat "$2" 2>"$W/err")" = "$3" ]; } # dir path text

up old && echo 1 | raftfs -d "$W/old" put - /before
ok "a cluster of three nodes holds a file" $?
down old
cp -a "$W/old" "$W/copy"
up copy
ok "its copy starts" $?
has copy /before 1
ok "with the file in it" $?
echo 2 | raftfs -d "$W/copy" put - /after
down copy

up old
ok "the original starts again" $?
has old /before 1 && finds_no_file raftfs -d "$W/old" cat /after
ok "and knows nothing of what was written to the copy" $?

up copy
[ $? = 1 ]
ok "while it runs the copy does not start" $?
grep -q "n2: port $((PORT + 11)) of 127.0.0.1 (raft_port) is in use by $holder" \
	"$W/err"
ok "and says of each node which port is taken, and by what" $?
! raftfs cluster restart n2 --dir "$W/copy" >"$W/err" 2>&1 && grep -q "n2: port $((PORT + 11)) .* in use" "$W/err"
ok "restart says so too" $?
cp -a "$W/old" "$W/unused"
for command in 'leave --force' rekey; do
	# shellcheck disable=SC2086 # several words
	! raftfs -c "$W/unused/n1/raftfs.conf" $command >"$W/err" 2>&1 && grep -q 'was copied or moved' "$W/err" &&
		cmp "$W"/{old,unused}/n1/node.key && [ -d "$W/old/n1/data/raftd" ]
	ok "$command refuses a copy that still names the original's files" $?
done
down copy
has old /before 1
ok "stopping the copy does not stop the original" $?
fails_as 4 'cannot connect to .*/copy/' raftfs -d "$W/copy" -t 2s cat /before
ok "and a client of the copy is not answered by it" $?

# Moved with a path that somebody had set, and while it runs.
sed -i 's/^raft {.*//; $a raft { segment = 9MiB }' "$W/old/n2/raftfs.conf"
mv "$W/old" "$W/new"
has new /before 1
ok "moved while it runs it is found at the new place" $?
down new
up new && has new /before 1
ok "and starts there" $?
grep -q 'segment = 9MiB' "$W/new/n2/raftfs.conf" &&
	! grep -r "$W/old" "$W"/new/n?/raftfs.conf
ok "its configurations name the new place, and keep what people wrote" $?
! [ -e "$W/old" ]
ok "nothing is made at the old one" $?
