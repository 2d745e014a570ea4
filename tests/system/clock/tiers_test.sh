#!/usr/bin/env bash
# Followers of the clock: three nodes, two relays below them, a relay below those,
# and leaves that share a key. All raw clocks differ; every page is held against the
# leader's. Then followers of a mesh, and of a node that follows NTP.
if [ -z "${OWN_NETWORK:-}" ] && unshare -n true 2>/dev/null; then
	OWN_NETWORK=1 exec unshare -n bash "$0"
fi
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
if [ -z "${OWN_NETWORK:-}" ]; then
	skip "followers of the clock" "no network namespace; it needs root"
	exit
fi
# shellcheck source=tests/system/clock/tiers.sh
. tests/system/clock/tiers.sh
ip link set lo up
checker=
before_end() {
	[ -z "$checker" ] || kill "$checker"
	end_hosts
}

follows() { # host, its sources in order
	of "$1" ".quality == \"SYNCED\" and ([.peers[] | select(.truechimer) | .name] | join(\" \")) == \"$2\""
}
says() { grep -q "$2" "$W/$1/log"; }
start_checker() {
	"$B/tests/system/programs/pages" "$W/pages" >"$W/figures" 2>"$W/err" &
	checker=$!
}
end_checker() {
	local pid=$checker
	checker=
	kill "$pid" && wait "$pid"
}

nodes=$(for n in 1 2 3; do node_section "n$n" $n 127.0.0.1 "71${n}0"; done)
upper=$(client_section r1 127.0.0.1 7201; client_section r2 127.0.0.1 7202)
lower=$(client_section r3 127.0.0.1 7203; client_section leaves)
for n in 1 2 3; do
	host "n$n" "n$n" a "$nodes $upper $(client_section direct)"
	run_host "n$n" node $((n * 60 - 120)) "$B/raftfs-supervisor"
done
host direct direct a "$nodes $(client_section direct)"
NOTIFY_SOCKET=$W/notify run_alone direct leaf 85
# The nodes do not know r3, so it has to go through the other relays.
for r in 1 2 3; do
	host "r$r" "r$r" "s$r" "$nodes $upper $lower"
	run_alone "r$r" relay $((r * 50 - 110))
done
for l in 1 2; do
	time_sync="min_peers = $((l == 1 ? 1 : 3))" host "l$l" leaves s3 "$nodes $upper $lower"
	run_alone "l$l" leaf $((l * 170 - 255))
done
start_checker

on direct clock wait --timeout "${PATIENCE:-120}s" 2>"$W/err" && await follows direct "n1 n2 n3"
ok "a host with a client key follows the nodes" $?
on direct clock tracking >"$W/err" && grep -q 'bound .*growing' "$W/err"
ok "raftfs clock works there" $?
! on direct ls / >"$W/err" 2>&1 && grep -q 'time, but no files' "$W/err"
ok 'allow = "none" gives no files' $?
await follows r3 "r1 r2" && await of r3 '.tier == 3' && await says r3 'node n1: .*no client section'
ok "a relay that the nodes refuse says so, and follows other relays" $?
await follows l1 r3 && await of l1 '.tier == 4'
ok "a leaf prefers the relay of its site" $?
await follows l2 "r1 r2 r3" && await of n1 '.followers == 3'
ok "leaves ask relays, and not the nodes" $?
on r1 metrics >"$W/err" && grep -q '^raftfs_clock_followers{node="r1"} [1-9]' "$W/err" &&
	grep -q '^raftfs_clock_bound_seconds{node="r1"}' "$W/err"
ok "raftfs metrics works on a follower" $?
of l1 '.confined' >"$W/err"
timeout "${PATIENCE:-120}" python3 -c 'import socket, sys
notes = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
notes.bind(sys.argv[1])
while b"WATCHDOG=1" not in notes.recv(999):
    pass' "$W/notify" && grep -q 'system calls\|off' "$W/err" && ! grep -q 'sandbox refused' "$W"/*/log
ok "followers run in a sandbox, which lets notes to systemd pass" $?

tree_is_whole() { on r1 clock tree >"$W/err" && grep -q '^nodes: 3, relays: 3, leaves: 3; 9 of 9' "$W/err"; }
await tree_is_whole && grep -q '^ \{6,8\}leaves  *leaf  *4 s3 ' "$W/err"
ok "raftfs clock tree shows every host below its source" $?
{ on n2 clock tree --json || true; } | jq -ne '[input.hosts[] | select(.role == "node")] | length == 3' >"$W/err"
ok "also on a node, and as JSON" $?

# A leaf that starts while the relays work. Its group marks its packets.
nft 'table ip leaf { chain out { type filter hook output priority 0;
	meta skgid 4242 udp dport { 7112, 7122, 7132 } counter
	meta skgid 4242 udp dport { 7201, 7202, 7203 } counter; }; }'
host counted leaves s3 "$nodes $upper $lower"
setpriv --regid 4242 --clear-groups "$B/raftfs-timesyncd" --foreground \
	-c "$W/counted/raftfs.conf" 2>"$W/counted/log" &
host_pid[counted]=$!
await follows counted "r1 r2 r3" && nft list table ip leaf >"$W/err" &&
	grep -q '7132 } counter packets 0 ' "$W/err" && grep -q '7203 } counter packets [1-9]' "$W/err"
ok "a new leaf sends the nodes no packet" $?
end_host counted

in_new_epoch() { of l1 ".quality == \"SYNCED\" and .epoch > $1"; }
lead() { on n1 leader transfer --force "$1" && [ "$(on n1 leader | head -n 1)" = "$1" ]; }
epoch=$(await of l1 .epoch && of l1 .epoch)
next=n1
[ "$(on n1 leader | head -n 1)" != n1 ] || next=n2
await lead $next && await in_new_epoch "$epoch"
ok "a new leader's epoch reaches the fourth tier" $?

end_host r3 KILL
await of l1 '.quality == "SYNCED" and .tier == 3'
ok "a leaf fails over when its relay dies" $?

host r1 r1 s1 "$nodes $upper"
kill -HUP "${host_pid[r1]}"
await follows l2 r2 && await says l2 'relay r1: .*no client section' && await follows r1 "n1 n2 n3"
ok "a reload that removes a client shuts it out" $?
echo 'nonsense' >>"$W/r1/raftfs.conf"
kill -HUP "${host_pid[r1]}"
await says r1 'reload refused' && kill -0 "${host_pid[r1]}"
ok "a wrong file is refused at a reload" $?

end_checker && grep -q '^leaf.bound_mean_us' "$W/figures"
ok "every interval of every host contained the leader's time" $?

timeout 60 "$B/raftfs-timesyncd" --foreground --config "$W/l1/raftfs.conf" 2>"$W/err"
[ $? -eq 1 ] && await of l1 '.quality == "SYNCED"'
ok "a second follower in one run_dir is refused" $?
end_hosts

# A mesh, and a cluster of one with an NTP server.
python3 tests/system/clock/ntp.py serve 127.0.0.1 7123 0 &
host_pid[server]=$!
rm "$W/pages"
mesh=$(for n in 1 2 3; do node_section "m$n" $n 127.0.0.1 "73${n}0"; done
	client_section leaves; client_section serving)
utc="$(node_section u 1 127.0.0.1 7340) $(client_section leaves)"
ntp='reference = "ntp" servers = "127.0.0.1:7123"'
for n in 1 2 3; do time_sync='min_peers = 2' host "m$n" "m$n" a "$mesh"; done
time_sync=$ntp host u u a "$utc"
time_sync=$ntp host of-utc leaves a "$utc"
host of-mesh leaves a "$mesh"
time_sync='serve_ntp = 123' host serving serving a "$mesh"
host misled leaves a "${utc/$(key_line u)/$(key_line m1)}"
host lost leaves a "${utc/7342/7399}"
for n in 1 2 3; do run_alone "m$n" node $((n * 40 - 70)); done
run_alone u node -20
run_alone of-mesh leaf -70
run_alone serving leaf 0
run_alone of-utc leaf 90
run_alone misled leaf 0
run_alone lost leaf 1
start_checker
await follows of-mesh "m1 m2 m3"
ok "a follower of a standalone mesh" $?
has_stratum() { python3 tests/system/clock/ntp.py query 127.0.0.1 | grep -q "^0 $1 "; }
await has_stratum 11
ok "a follower serves NTP one stratum below the carrier" $?
await follows of-utc u && of of-utc '.epoch > 1e18' >/dev/null
ok "a follower of a node with reference ntp" $?
await says misled 'node u: .*its key in this host.s configuration is wrong' &&
	of misled '.quality == "UNSYNCED"' >/dev/null
ok "a wrong key for a node gives no time, and a reason" $?
epoch=$(of of-mesh .epoch)
end_host m1 KILL
await of of-mesh ".quality == \"SYNCED\" and .epoch > $epoch"
ok "the follower gets the epoch of the mesh's next carrier" $?
end_checker
ok "their intervals held" $?
end_host m2 KILL
end_host m3 KILL
await has_stratum 15
ok "without sources it serves the last stratum" $?
await says lost 'no time from u: has never answered.*cluster id'
ok "so does a node that is silent" $?
