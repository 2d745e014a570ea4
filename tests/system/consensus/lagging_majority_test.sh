#!/usr/bin/env bash
# The leader dies while the third node is far behind on a thin link. The next leader stays, reads go on, and
# writers wait beyond their time limit and their sessions (U-11).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/thin.sh
. tests/system/lib/thin.sh

needs_fuse
extra_conf='storage { session_timeout = 12s }'
world 3
start 1 2 3
mkdir "$W/m" "$W/src" && mounts+=("$W/m")
head -c 30000000 /dev/urandom | split -b 60000 - "$W/src/"
wait_until 60 serving && make_leader 1 && in_node 2 "$MOUNT" "$W/n2/raftfs.conf" "$W/m" &&
	mkdir "$W/m/dir" && echo old | rfs 1 put - /old && exec {held}>"$W/m/dir/locked" && flock "$held" || exit 1
sessions() { rfs 2 sessions | awk -v at="$W/m" 'index($0, at) { print $1 }'; }
session=$(sessions)

thin 3 3mbit && rfs 1 put -r "$W/src" /src >/dev/null && wait_until 30 rfs 2 ls /src
ok "a slow third node holds up no writer" $?
crash 1
wait_until 60 leads 2
term=$(number 2 term)

echo new | dd of="$W/m/dir/new" conv=fsync status=none &
on_mount=$!
echo new | in_node 2 "$B/raftfs" -c "$W/n2/raftfs.conf" put - /dir/put &
by_command=$!
! rfs 2 -t 2 mkdir /dir/limited 2>"$W/said" && ! grep 'no quorum' "$W/said"
ok "a chosen time limit holds, and the quorum is not blamed" $?
only_writers_wait() {
	[ "$(rfs 2 cat /old)" = old ] && cmp "$W/m/src/aa" "$W/src/aa" && kill -0 $on_mount $by_command
}
keeps_for 33 only_writers_wait
ok "reads go on, and writers outlast the default limit" $?
[ "$(number 2 term)" = "$term" ]
ok "the leader has stayed" $?

widen 3
wait $on_mount && wait $by_command && [ "$(rfs 3 cat /dir/new)$(rfs 3 cat /dir/put)" = newnew ]
ok "the writers get no error" $?
is_locked() { ! rfs 2 lock -n /dir/locked true; }
keeps_for 2 is_locked && [ -n "$session" ] && [ "$(sessions)" = "$session" ]
ok "the mount has kept its session and its lock" $?
exec {held}>&-
