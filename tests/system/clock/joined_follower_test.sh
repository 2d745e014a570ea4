#!/usr/bin/env bash
# A node serves time to a client of the cluster's state, until that is removed.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

# A new process has no session and no time yet.
follow() {
	[ -z "${supervisor_pid[2]:-}" ] || stop 2
	rm -f "$W/n2/log"
	(exec "$ON" 2 "$B/raftfs-timesyncd" --foreground \
		--config "$W/n2/raftfs.conf") >"$W/n2/log" 2>&1 &
	supervisor_pid[2]=$!
}
gets_time() { follow && wait_until 30 grep -q 'clock SYNCED' "$W/n2/log"; }
logs() { [ "$(grep -c "$1" "$W/n1/log")" -ge "$2" ]; } # pattern count

empty_world 2
as_node 1 init && on 2 join 10.77.7.1 "$(on 1 client add -q web /web)" >/dev/null || exit 1
gets_time
ok "a client that has joined gets the time" $?
"$B/raftfs-supervisor" --reload "${supervisor_pid[1]}" &&
	wait_until 10 logs 'timesyncd.*configuration reloaded' 1 && gets_time
ok "also after a reload" $?
kill_daemon 1 timesyncd
wait_until 30 logs 'serving cluster time' 2 && gets_time
ok "and after a restart of timesyncd" $?
kill_daemon 1 storaged
wait_until 30 on 1 client remove web && wait_until 30 grep -q 'refuses this host' "$W/n2/log"
ok "a removal ends that, also through a new storaged" $?
