#!/usr/bin/env bash
# The leader's oscillator is 10 % fast, and the next one's 5 % slow. File times follow
# the wall clocks, and then a reference. They rise all the while.
if [ -z "${OWN_NETWORK:-}" ] && unshare -n true 2>/dev/null; then
	OWN_NETWORK=1 exec unshare -n bash "$0"
fi
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
if [ -z "${OWN_NETWORK:-}" ]; then
	skip "leaders with odd oscillators" "no network namespace; it needs root"
	exit
fi
# shellcheck source=tests/system/clock/tiers.sh
. tests/system/clock/tiers.sh
ip link set lo up
before_end() { end_hosts; }

MARGIN_NS=20000000
last_ns=0 fell=0
now_ns() { echo $((${EPOCHREALTIME/[.,]/} * 1000)); }
# The file gets the time last_ns, between from_ns and to_ns of the wall clock.
write_file() {
	local ns
	from_ns=$(now_ns)
	echo x | on n3 put - /f || return 1
	to_ns=$(now_ns)
	ns=$(on n3 stat --json /f | grep -oP '"ctime_ns": *\K[0-9]+') || return 1
	((ns > last_ns)) || fell=1
	last_ns=$ns
}
is_on_time() { write_file && ((last_ns > from_ns - MARGIN_NS && last_ns < to_ns + MARGIN_NS)); }
stays_on_time() { for _ in 1 2 3 4; do sleep 0.7 && is_on_time || return 1; done; }

echo 2000 >"$W/kernel"
ppm=([1]=100000 [2]=-50000 [3]=0)
sections=$(for n in 1 2 3; do node_section "n$n" $n 127.0.0.1 "71${n}0"; done)
start_nodes() { # options of time_sync
	for n in 1 2 3; do
		time_sync=$1 host "n$n" "n$n" a "$sections"
		run_host "n$n" node 0 env "KERNELTIME_FILE=$W/kernel" "SKEW_RAW_PPM=${ppm[n]}" \
			"LD_PRELOAD=$B/kerneltime.so:$B/skew.so" "$B/raftfs-supervisor"
	done
}
for reference in cluster system; do
	start_nodes "reference = \"$reference\""
	for n in 1 2; do
		await on n3 leader transfer "n$n" && await stays_on_time
		ok "reference $reference: file times are right under a leader at ${ppm[n]} ppm" $?
	done
	end_hosts
done
ok "no file time went back" $fell

# One reading of file time has an unknown offset, so two of them bound its rate.
# Slow writes need a longer span to rule out the bare oscillator's 5 %.
keeps_rate() {
	write_file || return 1
	local first_ns=$last_ns early_ns=$from_ns late_ns=$to_ns least_ns=0 most_ns=0
	while ((most_ns - least_ns >= least_ns / 25)); do
		sleep 4 && write_file || return 1
		least_ns=$((from_ns - late_ns - MARGIN_NS)) most_ns=$((to_ns - early_ns + MARGIN_NS))
		((last_ns - first_ns > least_ns && last_ns - first_ns < most_ns)) || return 1
	done
}
ppm=([1]=50000 [2]=50000 [3]=50000)
for n in 1 2 3; do printf 'raftfs-drift 1\n0 -47619048\n' >"$W/n$n/data/timesyncd/rate"; done
start_nodes 'reference = "ntp" servers = "127.0.0.1:9"'
await write_file && await keeps_rate
ok "after a start without servers, file time has the learnt rate" $?
