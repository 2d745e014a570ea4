#!/usr/bin/env bash
# Rules F43 and F44: each host sends each byte once, and a write goes around a node that fails.
# Rule F46: a remote writer leaves a leader whose log is busy.
# On a busy host a node may count as slow for a while, so the counts get several attempts.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/far.sh
. tests/system/lib/thin.sh

MIB=$((1 << 20))
world 4 3
far_admit
start 1 2 3
head -c 6M /dev/urandom >"$W/data"
wait_until 60 serving && wait_until 60 rfs 1 put "$W/data" /first
ok "the cluster has a file" $?
for n in 1 2 3 4; do thin $n 60mbit || exit 2; done

far() { in_node 4 "$B/raftfs" -c "$W/far.conf" "$@"; }
sent() { ip -n "$NS-n$1" -s -j link show eth0 | jq '.[0].stats64.tx.bytes'; }
before=()
begin_count() { for n in 1 2 3 4; do before[n]=$(sent $n); done; }
sent_since() { # N...
	local n sum=0
	for n; do sum=$((sum + $(sent "$n") - before[n])); done
	echo $sum
}
have_sent() { [ "$(sent_since "${@:2}")" -ge "$1" ]; } # bytes N...

# With direct copies, one node would send 12 MiB.
sends_once() { # client...
	begin_count
	"$@" put "$W/data" /counted && wait_until 20 have_sent $((12 * MIB)) 1 2 3 || return
	for n in 1 2 3; do ! have_sent $((8 * MIB)) $n || return; done
}
wait_until 60 sends_once rfs 1
ok "no node sends a local write twice" $?
wait_until 60 sends_once far
ok "no node sends a remote write twice" $?

entry_node() { in_node 4 ss -HOtni state established | awk '/bytes_acked:[0-9][0-9][0-9][0-9][0-9][0-9]/ { print $4 }'; }
feed_until_moved() {
	for _ in {1..32}; do
		head -c 1M /dev/urandom
		entry_node >>"$W/entries"
		! has_moved || break
	done
}
has_moved() { [ "$(sort -u "$W/entries" | wc -l)" -ge 2 ]; }
moves_to_follower() {
	local pid status
	rm -f "$W/entries" "$W/enough"
	until [ -e "$W/enough" ]; do
		head -c 8k "$W/data" | rfs 3 put - /small || break
		sleep 0.1
	done &
	pid=$!
	feed_until_moved | tee "$W/fed" | far -t 120 put - /moved
	status=$?
	touch "$W/enough"
	wait $pid
	[ $status = 0 ] && has_moved
}
wait_until 120 moves_to_follower && rfs 1 -t 120 cat /moved | cmp - "$W/fed"
ok "a remote write goes on through another node while the log is busy" $?

# The client dies within its only request.
passes_on_early() {
	local pid
	begin_count
	"$ON" 4 "$B/raftfs" -c "$W/far.conf" put "$W/one" /cut &
	pid=$!
	wait_until 20 have_sent $((MIB * 3 / 4)) 1 2 3
	kill -9 $pid
	wait $pid
	! have_sent $MIB 4
} 2>/dev/null
head -c 1M "$W/data" >"$W/one"
thin 4 2mbit || exit 2
wait_until 60 passes_on_early
ok "the nodes pass a request on while it arrives" $?

# n2 is in the middle of n1's cascade.
survives() { # name fault...
	local pid
	begin_count
	rfs 1 -t 120 put "$W/data" "/$1" &
	pid=$!
	wait_until 60 have_sent $((2 * MIB)) 1
	"${@:2}"
	wait $pid && rfs 3 -t 120 cat "/$1" | cmp - "$W/data"
}
make_leader 1
survives paused pause 2 storaged
ok "a write goes around a paused node" $?
resume 2
wait_until 60 sends_once rfs 1
ok "that node returns into the cascade" $?
survives killed crash 2
ok "a write goes around a dead node" $?
start 2
has_both() { { rfs 2 cat /paused && rfs 2 cat /killed; } | cmp - <(cat "$W/data" "$W/data"); }
for_each widen 1 2 3
wait_until 60 has_both
ok "that node reads both files after its return" $?
