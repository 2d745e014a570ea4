#!/usr/bin/env bash
# Three nodes and a follower lose their reference, and get it back. The hosts'
# clocks are the reference, and a shim says whether something keeps them.
if [ -z "${OWN_NETWORK:-}" ] && unshare -n true 2>/dev/null; then
	OWN_NETWORK=1 exec unshare -n bash "$0"
fi
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
if [ -z "${OWN_NETWORK:-}" ]; then
	skip "the loss of the reference" "no network namespace; it needs root"
	exit
fi
# shellcheck source=tests/system/clock/tiers.sh
. tests/system/clock/tiers.sh
ip link set lo up
before_end() { end_hosts; }

kernel_says() { echo "$1" >"$W/kernel.new" && mv "$W/kernel.new" "$W/kernel"; }
all_show() { # a jq condition
	local name
	for name in n1 n2 n3 leaf; do [ "$(of $name "$1")" = true ] || return 1; done
}
HAS_UTC='.quality == "SYNCED" and .utc_quality == "SYNCED" and .utc_bound_ns > 0 and .epoch > 4e18'
FELL_BACK='.quality == "HOLDOVER" and .utc_quality == "UNSYNCED" and .utc_bound_ns == -1 and .epoch < 1000
	and .bound_ns == null and .timeline_bound_ns > 0'
leap_indicator() { python3 tests/system/clock/ntp.py query 127.0.0.1 | cut -d' ' -f1; }
serves_last_utc() {
	python3 tests/system/clock/ntp.py query 127.0.0.1 |
		awk '{ good = $1 == 0 && $2 >= 10 && $2 < 15 && $4 > 0.002 && $4 < 0.1 } END { exit !good }'
}
reads_by_lease() { on "$1" status --json | grep -o '"reads_by_lease": *[0-9]*' | tr -d '\n'; }
# A lease may end before a second process has started.
reads_without_a_quorum() {
	local before
	before=$(reads_by_lease n2)
	on n2 cat /a /a /a /a /a /a /a /a && [ "$(reads_by_lease n2)" != "$before" ]
}
says_utc_is_unknown() {
	{ on n1 status nodes --json || true; } |
		jq -ne '[input.nodes[] | select(.clock == "HOLDOVER" and .utc == "UNSYNCED" and .bound_ns == null)] | length == 3' &&
		[[ $(on n1 status) == *"UTC unknown"* ]]
}
has_fault() { on n1 status --json | jq -r ".faults[] | select(.code == \"$1\") | .fault" | grep -q "$2"; }
expect_fault() { # code, text
	await has_fault "$@"
	ok "the status has $1: $2" $?
}

kernel_says 2000
sections="$(for n in 1 2 3; do node_section "n$n" $n 127.0.0.1 "71${n}0"; done) $(client_section leaf)"
common='reference = "system" void_after = 2s sync_interval = 250ms timeout = 250ms'
time_sync="$common serve_ntp = 123" host n1 n1 a "$sections"
for n in 2 3; do time_sync=$common host "n$n" "n$n" a "$sections"; done
time_sync='void_after = 2s sync_interval = 250ms timeout = 250ms' host leaf leaf a "$sections"
for n in 1 2 3; do
	run_host "n$n" node $((n * 30 - 60)) env "KERNELTIME_FILE=$W/kernel" \
		"LD_PRELOAD=$B/kerneltime.so:$B/skew.so" "$B/raftfs-supervisor"
done
run_alone leaf leaf 40
await all_show "$HAS_UTC" && [ "$(leap_indicator)" = 0 ]
ok "all hosts show UTC" $?
names_the_epoch() { on n1 clock | grep -E '^n1 +SYNCED +UTC ' && on n1 clock tree | grep -E ' leaf .* UTC '; }
await names_the_epoch
ok "the tables call that epoch UTC" $?
disruptions=$(of n1 .disruptions)

kernel_says -1
await all_show "$FELL_BACK"
ok "without the reference they keep a bound, in another epoch" $?
shows_no_bound() { # name
	{ on "$1" metrics; on "$1" clock; on "$1" clock tree; } >"$W/shown"
	grep -q '^raftfs_clock_bound_seconds.* +Inf$' "$W/shown" &&
		grep -Eq "^$1 +HOLDOVER +[0-9]+ +[^ ]+ [^ ]+ +-  - " "$W/shown" &&
		grep -Eq "^ *$1 .* HOLDOVER +[0-9]+ +- " "$W/shown"
}
await shows_no_bound n1 && await shows_no_bound leaf
ok "but metrics and tables show no bound, because it is not to UTC" $?
await serves_last_utc
ok "NTP clients get the last UTC, at a worse stratum" $?
expect_fault UTC_LOST 'n1: no bound to UTC: system: '
expect_fault UTC_LOST 'n3: no bound to UTC'
await says_utc_is_unknown
ok "the status shows each node's page, and that UTC is unknown" $?
await on n1 put "$W/kernel" /a && await reads_without_a_quorum
ok "leases go on" $?

kernel_says 2000
await all_show "$HAS_UTC"
ok "UTC comes back with the reference" $?
[ "$(of n1 .disruptions)" -ge $((disruptions + 2)) ]
ok "readers see both changes as disruptions" $?
