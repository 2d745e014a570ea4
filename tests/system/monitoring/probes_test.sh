#!/usr/bin/env bash
# The eBPF probes count what the daemons do, and nothing breaks without them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

pins=/sys/fs/bpf/raftfs-v1
bpftool=$(sh bpf/find-bpftool.sh)

extra_conf='time_sync { sync_interval = 250ms timeout = 250ms }'
world 3
sed -i "s/system-test/probes.$$/" "$W"/n?/raftfs.conf
# The loader of n1 waits until all links are up.
mkdir "$W/late"
cp "$B"/raftfs-{supervisor,timesyncd,raftd,storaged,monitor} "$W/late"
mkfifo "$W/late/go"
cat >"$W/late/raftfs-bpf" <<-EOF
	#!/bin/sh
	[ ! -p "$W/late/go" ] || { read -r _ <"$W/late/go"; /bin/rm "$W/late/go"; }
	exec "$B/raftfs-bpf" "\$@"
EOF
chmod +x "$W/late/raftfs-bpf"
programs[1]=$W/late
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
rfs 1 put "$SELF" /file
ok "a file goes in" $?

wait_until 20 "$B/raftfs" -c "$W/n1/raftfs.conf" status
grep -q 'probes are off' "$W/n1/log" || echo | timeout 60 tee "$W/late/go" >/dev/null

loader_is_done() { [ -L "$W/n1/run/probes" ] || grep -q 'probes are off' "$W/n1/log"; }
wait_until 20 loader_is_done
if grep -q 'probes are off\|probe .* is off' "$W/n1/log"; then
	echo "off here: $(grep -m 1 'probes\? .*off' "$W/n1/log")"
	exit
fi

pins_of() { readlink "$W/n$1/run/probes"; } # node
counts() { # node, map, field: the sum over all rows
	"$bpftool" -j map dump pinned "$(pins_of "$1")/$2" | python3 -c "
import json, sys
print(sum(row['formatted']['value']['$3'] for row in json.load(sys.stdin)))"
}
positive() { [ "$(counts "$@")" -gt 0 ]; }
for n in 1 2 3; do
	wait_until 20 positive "$n" rtt_sync replies
	ok "n$n: exchanges with peers are counted" $?
	wait_until 20 positive "$n" rtt_sync served
	ok "n$n: and those it served" $?
	wait_until 20 positive "$n" rtt_tcp count
	ok "n$n: and round trips of its connections" $?
done
all_links_count() { [ "$(rfs 1 probes | grep -cE '^  (raftd|storaged) to n[23]: count')" = 4 ]; }
wait_until 20 all_links_count
ok "links that are older than the probes are measured, of raftd and storaged" $?
"$B/raftfs-bpf" -c "$W/n1/raftfs.conf" -g "$(readlink "$(pins_of 1)/cgroup")" &&
	wait_until 20 all_links_count
ok "also after the probes were loaded again" $?
rows=$("$bpftool" -j map dump pinned "$(pins_of 1)/rtt_sync" | python3 -c "
import json, sys
print(' '.join(sorted(r['formatted']['key']['peer']
	for r in json.load(sys.stdin))))")
[ "$rows" = "n2 n3" ]
ok "rows carry the peers' names" $?

# raftd asks the kernel for the least round trip of a link. The probe has seen the same.
agree() {
	status_of 1 >"$W/status" &&
		"$bpftool" -j map dump pinned "$(pins_of 1)/rtt_tcp" >"$W/rows" &&
		python3 - "$W/status" "$W/rows" <<-'EOF'
			import json, sys

			node = json.load(open(sys.argv[1]))
			node = node["nodes"][0] if "nodes" in node else node
			least = {p["name"]: p["tcp_rtt_ns"]
			         for p in node["raft"]["peers"] if p["node"] != 1}
			rows = {r["formatted"]["key"]["peer"]: r["formatted"]["value"]
			        for r in json.load(open(sys.argv[2]))
			        if "RAFTD" in str(r["formatted"]["key"]["daemon"])}
			assert len(least) == 2 and set(least) <= set(rows), (least, rows)
			for name, ns in least.items():
			    assert 0 < ns == 1000 * rows[name]["last_us"], (name, ns)
		EOF
}
wait_until 60 agree
ok "raftd and the probe agree about its links" $?
[ "$(counts 1 rtt_tcp_smoothed max_us)" -gt "$(counts 1 rtt_tcp min_us)" ] &&
	[ "$(rfs 1 probes | grep -c ' to n[23], smoothed: count')" = 4 ]
ok "the smoothed round trips have their own map and name" $?

dump() { "$bpftool" map dump pinned "$(pins_of "$1")/$2"; } # node map
[ "$(dump 1 path_rtt | grep -c least_us)" = 4 ]
ok "path_rtt has only the rows in use" $?

# Runs a block of the manual on n3, and prints the rows of the maps that it dumps.
rows_by_manual() { # number of the block
	local commands
	commands=$(manual_block TIME.md Probes "$1") || return
	commands=${commands//\/run\/raftfs/$W/n3/run}
	commands=${commands//raftfs probes/raftfs -c $W/n3/raftfs.conf probes}
	PATH=$B:$PATH:/usr/sbin timeout 60 bash -ec "$commands" >"$W/manual$1" &&
		sed -n '/^\[/,$p' "$W/manual$1" | jq '.[]'
}
manual_shows_round_trips() {
	rows_by_manual 1 | jq -se '
		[.[] | select(.value.rtt_min_ns > 0).key.peer] as $sync |
		[.[] | select(.key.daemon and .value.count > 0).key.peer] as $tcp |
		[$sync, $tcp] | all(unique == ["n1", "n2"])'
}
wait_until 20 manual_shows_round_trips
ok "the manual's commands show both round trips to each peer" $?

# A stopped timesyncd answers late; that is no time on the wire.
exceeds() { [ "$(counts "${@:2}")" -gt "$1" ]; } # number node map field
# Repeated until requests have met the pauses. timesyncd uses no kernel stamp that is over
# a second old, so each pause is shorter.
delay_in_peer() {
	wire=$(counts 1 rtt_sync rtt_sum_ns)
	kept=$(counts 2 rtt_sync residence_sum_ns)
	for _ in 1 2 3 4; do
		pause 2 timesyncd
		sleep 0.5
		resume 2
		sleep 0.3
	done
	wait_until 5 exceeds $(($(counts 1 rtt_sync replies) + 8)) 1 rtt_sync replies
	wire=$(($(counts 1 rtt_sync rtt_sum_ns) - wire))
	kept=$(($(counts 2 rtt_sync residence_sum_ns) - kept))
	echo "# on the wire $wire ns, in the peer $kept ns" >"$W/wire"
	[ "$kept" -gt 1000000000 ]
}
wait_until 20 delay_in_peer && [ $((wire * 100)) -lt "$kept" ]
ok "rtt_sync leaves out the time in the peer's daemon" $?
cat "$W/wire"

# A node of another cluster has a cgroup of the same name, as in a second service.
own=$(readlink "$(pins_of 1)/cgroup")
other=${own%/raftfs/*}/$NS/${own##*/}
mkdir -p "$other"/{timesyncd,raftd,storaged}
sed "s/probes\.$$/other$$/" "$W/n1/raftfs.conf" >"$W/other.conf"
"$B/raftfs-bpf" -c "$W/other.conf" -g "$other" &&
	[ "$(readlink "$pins/@other$$/n1/cgroup")" = "$other" ] &&
	[ "$(readlink "$pins/@probes:$$/n1/cgroup")" = "$own" ]
ok "nodes of one name in two clusters have their own pins" $?
"$B/raftfs-bpf" -g "$other" -u && [ ! -e "$pins/@other$$" ] && positive 1 rtt_sync replies
ok "and unloading one leaves the other" $?
rmdir "$other"/*/ "$other" "${other%/*}"

rfs 1 probes | grep 'are off: raftfs probes on' && [ ! -e "$(pins_of 1)/sync_cost" ]
ok "the costly probes are off at first" $?
rfs 1 probes sideways 2>/dev/null
ok "an unknown word is a usage error" $(($? != 2))
if [ ! -e /sys/kernel/btf/vmlinux ] || [ ! -d /sys/bus/event_source/devices/uprobe ]; then
	echo "off here: the kernel lacks BTF or uprobes"
	exit
fi

shown() { # node, Python expression: print its value; fail if it is false
	rfs "$1" probes --json | python3 -c 'import json, sys
node = json.load(sys.stdin)["nodes"][0]
phases = {name: row for name, row in node["histograms"].items()
          if row["probe"] == "raft_phases"}
value = eval("(" + sys.argv[1] + ")", dict(node, phases=phases))
print(value)
sys.exit(not value)' "$2"
}
holds() { shown "$@" >/dev/null; }
writes_until() { make_leader 1 && rfs 1 put "$SELF" /file && holds 1 "$1"; }
map_ids() { # node
	for map in sync_cost raft_phases; do
		"$bpftool" map show pinned "$(pins_of "$1")/$map" | grep -o '^[0-9]\+'
	done | paste -sd '|'
}
unused() { # map ids
	"$bpftool" prog show >"$W/programs" && ! grep -qE "map_ids.*[ ,]($1)(,|$)" "$W/programs"
}

rfs 1 probes on && ids=$(map_ids 1) && rfs 1 probes on --json | jq -se '.[0].nodes[0].on' &&
	[ "$(map_ids 1)" = "$ids" ] &&
	! unused "$ids"
ok "probes on attaches them, once" $?
wait_until 30 writes_until 'list(phases) == ["append", "sync", "replicate", "commit", "apply"]'
ok "all five phases of a write are measured" $?
wait_until 10 holds 1 'all(sum(b["count"] for b in p["buckets"]) == p["count"] and
	p["buckets"][0]["from_ns"] <= p["min_ns"] < p["buckets"][0].get("under_ns", 2**64)
	for p in phases.values())'
ok "each sample is in its bucket" $?
wait_until 20 holds 1 'all(sync_cost[daemon][field] for daemon in ("timesyncd", "raftd")
	for field in ("cpu_ns", "wakeups", "sent_packets", "received_bytes")) and
	sync_cost["timesyncd"]["sent_bytes"] == 284 * sync_cost["timesyncd"]["sent_packets"]'
ok "CPU time, wake-ups, packets and bytes are counted for each daemon" $?
wait_until 20 holds 1 'len(probe_cost) == 5 and probe_cost["raft_phases"]["trap_ns"] and
	all(cost["run_ns"] for cost in probe_cost.values())'
ok "and so is the cost of each probe" $?
rfs 1 probes show >"$W/drawn" && grep -A 1 '^  commit: count' "$W/drawn" | grep -q 's .* #'
ok "probes show draws them" $?
dump 1 raft_phases >"$W/dump" && grep -q '"name": "commit"' "$W/dump" &&
	grep -q under_500us "$W/dump" && [ "$(wc -l <"$W/dump")" -lt 200 ]
ok "bpftool shows names and units" $?

manual_shows_cost() {
	rows_by_manual 2 | jq -se 'any(.[]; .key.name == "timesyncd" and
		.value.cpu_ns > 0 and .value.sent_packets > 0)' && holds 3 'not on'
}
wait_until 5 manual_shows_cost
ok "the manual's commands show the cost of the clock, and end the tracing" $?

counted='phases, sync_cost["raftd"]["cpu_ns"], sync_cost["storaged"]["cpu_ns"]'
others_do_not_count() {
	local before
	pause 1 raftd && pause 1 storaged && before=$(shown 1 "$counted") &&
		rfs 2 put "$SELF" /elsewhere && [ "$(shown 1 "$counted")" = "$before" ]
}
make_leader 2 && wait_until 30 others_do_not_count
ok "other nodes of the host are not counted" $?

commits=$(shown 1 'phases["commit"]["count"]')
applies=$(shown 1 'phases["apply"]["count"]')
cpu_ns=$(shown 1 'sync_cost["raftd"]["cpu_ns"]')
kill_daemon 1 raftd
kill_daemon 1 storaged
wait_until 30 writes_until "phases['commit']['count'] > $commits and
	phases['apply']['count'] > $applies and sync_cost['raftd']['cpu_ns'] > $cpu_ns"
ok "restarted daemons are counted" $?

rfs 1 probes off && wait_until 20 unused "$ids" && holds 1 'not on and phases'
ok "probes off detaches them and keeps the counts" $?
rfs 1 probes on && ids=$(map_ids 1) && stop 1 && wait_until 20 unused "$ids" &&
	[ ! -L "$pins/@probes:$$/n1" ]
ok "a node that stops leaves nothing attached" $?
rfs 2 probes on && ids=$(map_ids 2) && crash 2 && wait_until 20 unused "$ids"
ok "nor do they outlive a node that is killed" $?
stop 3
