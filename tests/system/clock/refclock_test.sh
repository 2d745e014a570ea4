#!/usr/bin/env bash
# Reference clocks in the sandbox, and the ClockBound segment. n1 has a PTP clock
# of each kind (a shim) and runs without root, n2 gets samples and pulses on
# sockets, and the devices of n3 are of no use. UTC is 2.25 s ahead of the wall
# clock.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

sh tests/runner/deps.sh tzdata || exit 1
AHEAD_NS=2250000000
TAI_S=$(awk '/^[0-9]/ { last = $2 } END { print last }' \
	/usr/share/zoneinfo/leap-seconds.list)
DEVICES=(python3 tests/system/clock/devices.py)

# The option has room for 255 bytes, and the tree may be deep.
D=$(mktemp -d /tmp/refclock.XXXXXX)
chown nobody "$D"
before_end() { rm -r "$D"; }

configure() { # N refclocks [more of the file]
	extra_conf="time_sync {
	reference = \"ntp\"
	refclocks = \"$2\"
	clockbound = \"$D/bound$1/shm0\"
	vmclock = \"$D/vmclock$1\"
	target_bound = 200us
}
${3:-}"
	node_conf "$1" >"$W/n$1/raftfs.conf"
}
set_phc() { printf '%-40s\n' "$2 $3" 1<>"$D/$1"; } # name method nanoseconds
source_is() { # N name pattern: of its line
	rfs "$1" clock sources | grep -F "$D/$2" >"$W/source" &&
		grep -q -- "$3" "$W/source"
}
counts() { source_is "$1" "$2" '^[+*]'; }
has_utc() { # N
	rfs "$1" clock | grep -Eq "^n$1 +SYNCED .* \+2\.25 s"
}
segment_is() { in_node "$1" "${DEVICES[@]}" bound "$D/bound$1/shm0" 2.25 "$2" >"$W/segment"; }
refuses() { # refclocks, the reason
	configure 1 "$1"
	! "$B/raftfs" config check "$W/n1/raftfs.conf" 2>"$W/refusal" &&
		grep -q "$2" "$W/refusal"
}

world 3
refuses phc:/dev/ptp0 'state its largest error' &&
	refuses phc:/dev/ptp0,error=300ms max_rtt
ok "a clock without an error, or with too large a one, is refused" $?

set_phc a precise $AHEAD_NS
set_phc b extended $((AHEAD_NS + TAI_S * 1000000000))
set_phc c plain $((AHEAD_NS + 500000000))
: >"$D/file"
"${DEVICES[@]}" migrate "$D/vmclock1"
"${DEVICES[@]}" migrate "$D/vmclock2"
configure 1 "phc:$D/a,error=50us phc:$D/b,error=50us,tai phc:$D/c,error=50us,offset=-500ms" \
	'supervisor { user = nobody bpf = false }'
configure 2 "sock:$D/time,error=20ms sock:$D/pulse,error=50us"
configure 3 "phc:$D/missing,error=1us phc:$D/file,error=1us sock:$D/silent,error=1ms"
chown -R nobody "$W/n1"
prefix[1]="env LD_PRELOAD=$B/phc.so"
"${DEVICES[@]}" send "$D/time" 2.26 &
senders=($!)
"${DEVICES[@]}" send "$D/pulse" 2.25 pulse &
senders+=($!)
start 1 2 3

for name in a b c; do
	wait_until 10 counts 1 $name
	ok "the PTP clock $name counts" $?
done
wait_until 10 has_utc 1
ok "n1 has UTC from them, also from the one on TAI" $?
wait_until 10 counts 2 pulse && wait_until 10 has_utc 2
ok "n2 takes the second from samples that are 10 ms off, and the rest from pulses" $?
[ "$(stat -c %a "$D/time")" = 660 ]
ok "other users cannot send samples" $?

wait_until 10 segment_is 1 synchronized
ok "the ClockBound segment covers a wall clock that is 2.25 s off" $?
"${DEVICES[@]}" migrate "$D/vmclock2"
wait_until 10 grep -q 'clock DISRUPTED' "$W/n2/log" && wait_until 10 segment_is 2 synchronized
ok "after a migration n2 is DISRUPTED, and then has a bound again" $?

wait_until 10 source_is 3 missing 'No such file' &&
	wait_until 10 source_is 3 file 'no PTP hardware clock' &&
	wait_until 10 source_is 3 silent 'no sample for 5 s'
ok "a missing device, a wrong one and a silent socket are named" $?
expect_fault CLOCK_DEVICE n3 3
status_says 3 "time_sync.vmclock: $D/vmclock3: No such file"
ok "so is a VMClock device that is configured and missing" $?

set_phc a precise $((AHEAD_NS + 300000000))
wait_until 10 status_says 1 "time_sync.refclocks: $D/a: " && wait_until 10 has_utc 1
ok "a clock that lies is outvoted and named" $?
set_phc a gone 0
wait_until 10 source_is 1 a 'No such device'
ok "so is one that vanishes" $?
set_phc a precise $AHEAD_NS
wait_until 10 counts 1 a
ok "it counts again when it is back" $?

stop 1
segment_is 1 unknown
ok "a node that stops leaves no bound in the segment" $?
kill "${senders[@]}"
