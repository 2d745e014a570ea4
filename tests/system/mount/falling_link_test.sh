#!/usr/bin/env bash
# A client's link becomes thin during a copy, and another host wants its directory (H18).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

needs_fuse
empty_world 2
mkdir "$W/m" && mounts+=("$W/m")
head -c 3000000 /dev/urandom >"$W/source"
as_node 1 init && on 2 join 10.77.7.1 "$(on 1 client add -q far / --squash none)" >/dev/null &&
	in_node 2 "$MOUNT" -o "config=$W/n2/raftfs.conf,hard,fast" n1:/ "$W/m" && mkdir "$W/m/dir" || exit 1

set_rate() { in_node 2 tc qdisc replace dev eth0 root tbf rate "$1" burst "${2:-64kb}" limit 200kb; }
copy() { cat "$W/source" >"$W/m/dir/$1"; }
is_whole() { on 1 cat "/dir/$1" | cmp - "$W/source"; }
is_uploading() { in_node 2 ss -tin | grep -qP 'notsent:\d{6}'; }

# The first files teach the mount the fast rate, so the others run far ahead of the thin link. A delegation may end
# after 5 s, and that empties the queue. So the link falls right after another burst, before those files are written.
burst "$W/m/dir" && set_rate 100mbit && for_each copy {1..10} && burst "$W/m/dir" && set_rate 2mbit || exit 1
for_each copy {11..20} &
copier=$!
wait_until 30 is_uploading || exit 1
on 1 -t 100s mkdir /dir/other &
neighbour=$!
unsent_bytes=$(for _ in {1..16}; do in_node 2 ss -tin && sleep 1; done | grep -oP 'notsent:\K\d+' | sort -n | tail -n 1)
((unsent_bytes > 0 && unsent_bytes < 700000))
ok "a renewal waits behind little data in the socket" $?
set_rate 1gbit
wait $neighbour && wait $copier && sync "$W/m" && for_each is_whole {1..20}
ok "the other host waits, and all closed files arrive" $?

# The answer to a roll call waits behind the data too (F52).
session=$(on 1 sessions | awk '/ far/ { print $1; exit }')
calls_it_slow() {
	on 1 -t 100s "$@" >"$W/said" 2>&1 && grep -q "session $session .*still sends" "$W/said" &&
		! grep -q 'sessions end' "$W/said"
}
is_refused() { on 1 sessions end "$session" 2>&1 | grep -q 'is alive'; }
mkdir "$W/m/dir/late" && burst "$W/m/dir/late" && set_rate 200kbit 4kb || exit 1
for_each copy late/{1..3} &
copier=$!
wait_until 30 is_uploading && calls_it_slow snapshot create early && wait_until 30 calls_it_slow locks
ok "a snapshot and locks say that the client is slow, and do not advise its end" $?
# A regular renewal may fall into one of the tries.
is_refused && is_refused && is_refused
ok "sessions end refuses while its bytes arrive" $?
set_rate 1gbit
wait $copier && sync "$W/m" && for_each is_whole late/{1..3}
ok "these files arrive too" $?
