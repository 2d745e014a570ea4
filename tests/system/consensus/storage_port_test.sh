#!/usr/bin/env bash
# The storage port of one node is blocked in both directions while its raftd is
# connected. What others write is read there all the same, and small files are
# written through it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

block() { # N
	in_node "$1" nft -f - <<-EOF
		table inet storage {
			chain input {
				type filter hook input priority 0;
				iifname "eth0" tcp dport 7102 drop
				iifname "eth0" tcp sport 7102 drop
			}
			chain output {
				type filter hook output priority 0;
				oifname "eth0" tcp dport 7102 drop
				oifname "eth0" tcp sport 7102 drop
			}
		}
	EOF
}
leader=$(await_leader 1)
blocked=$((leader % 3 + 1))
other=$((blocked % 3 + 1))
has_no_connection() {
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$other/raftfs.conf" status |
		grep -q "no connection to storaged of n$blocked"
}

# Right after the cut its connections still look alive, later they are gone.
block "$blocked"
for when in "at once" "later"; do
	head -c 3000000 /dev/urandom >"$W/data"
	rfs "$other" put "$W/data" "/data"
	ok "$when: n$other takes a file in, beside n$blocked" $?
	rfs "$blocked" cat /data | cmp - "$W/data"
	ok "$when: n$blocked reads it" $?
	echo "$when" | rfs "$blocked" put - /small
	[ "$(rfs "$other" cat /small)" = "$when" ]
	ok "$when: n$blocked takes a small file in" $?
	wait_until 20 has_no_connection
	ok "$when: n$other has no connection to it" $?
done
in_node "$blocked" nft delete table inet storage
wait_until 30 rfs "$blocked" put "$W/data" /again
ok "the port is open again: n$blocked takes a file in" $?
