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
	in_node 2 "$MOUNT" -o "config=$W/n2/raftfs.conf,hard,commit=5" n1:/ "$W/m" && mkdir "$W/m/dir" || exit 1

set_rate() { in_node 2 tc qdisc replace dev eth0 root tbf rate "$1" burst 64kb limit 200kb; }
copy() { cat "$W/source" >"$W/m/dir/$1"; }
is_whole() { on 1 cat "/dir/$1" | cmp - "$W/source"; }

# The copy ends ahead of the link.
burst "$W/m/dir" && set_rate 100mbit && for_each copy {1..20} && set_rate 2mbit || exit 1
on 1 -t 100s mkdir /dir/other &
neighbour=$!
unsent_bytes=$(for _ in {1..16}; do in_node 2 ss -tin && sleep 1; done | grep -oP 'notsent:\K\d+' | sort -n | tail -n 1)
((unsent_bytes > 0 && unsent_bytes < 700000))
ok "a renewal waits behind little data in the socket" $?
set_rate 1gbit
wait $neighbour && sync "$W/m" && for_each is_whole {1..20}
ok "the other host waits, and all closed files arrive" $?
