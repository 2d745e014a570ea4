#!/usr/bin/env bash
# make bench-idle: three nodes and a mount of n1, which nobody uses.
#
# Names: idle.NODE.percent is the share of one core that all processes of the node
# take, over EACH seconds; the mount has the name "mount". idle.failover_ms is the
# median time of a raftfs mkdir on a follower that starts when the resting
# leader's processes are stopped.
set -euo pipefail
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
EACH=${EACH:-30}

pids_of() { # node
	local supervisor
	if [ "$1" = mount ]; then
		pgrep -x raftfs-mount
		return
	fi
	supervisor=$(pgrep -f "^raftfs-supervisor .*/$1/")
	echo "$supervisor"
	pgrep -P "$supervisor"
}

used_ns() { # node
	local pid
	for pid in $(pids_of "$1"); do cat "/proc/$pid"/task/*/schedstat; done |
		awk '{ sum += $1 } END { printf "%.0f\n", sum }'
}

leader() { rfs leader | grep -o 'n[1-3]' | head -n 1; }

failover_ms() { # name
	local old other start
	old=$(leader)
	other=$([ "$old" = n1 ] && echo n2 || echo n1)
	sleep 4
	pids_of "$old" | xargs kill -STOP
	start=${EPOCHREALTIME/./}
	"$B/raftfs" -c "$D/$other/raftfs.conf" mkdir "/$1"
	echo $(((${EPOCHREALTIME/./} - start) / 1000))
	pids_of "$old" | xargs kill -CONT
	sleep 1
}

cluster up --nodes 3
mkdir "$D/mnt"
"$B/raftfs-mount" "$D/n1/run/files.sock" "$D/mnt"
echo used >"$D/mnt/file"
sleep 20 # clocks exchange more packets at first
declare -A before
for node in n1 n2 n3 mount; do before[$node]=$(used_ns $node); done
sleep "$EACH"
for node in n1 n2 n3 mount; do
	echo $node $(($(used_ns $node) - before[$node]))
done | awk -v s="$EACH" '{ printf "figure idle.%s.percent %.2f\n", $1, $2 / s / 1e7 }'
echo "# $(leader) leads"
for round in 1 2 3 4 5 6 7; do failover_ms $round; done | sort -n |
	sed -n '4s/^/figure idle.failover_ms /p'
