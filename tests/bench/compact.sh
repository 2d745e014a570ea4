#!/usr/bin/env bash
# make bench-compact: space and the cost of reads, AFTER seconds after the last
# change. Each work has a cluster of its own.
#
# Names: compact.WORK.space is chunks and packs on the fullest node, by du, over
# the bytes that the files have; .space_at_once is that without the wait.
# compact.WORK.read is the processor time of mount and storaged for reading the
# files, over that for fresh ones with the same content and holes; .read_dense: for
# fresh ones without holes. Each is the median of ROUNDS pairs of reads, past the
# kernel's cache of the mount.
set -euo pipefail
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
AFTER=${AFTER:-60}
ROUNDS=${ROUNDS:-7}
MIB=${MIB:-64}
WORKS=${WORKS:-cut punch overwrite touch}

files() { python3 tests/bench/compact_files.py "$@"; }

space() { # live bytes
	local node
	for node in n1 n2 n3; do
		du -scB1 "$D/$node"/data/storaged/{chunks,packs} | tail -n 1
	done | sort -n | awk -v live="$1" 'END { printf "%.2f\n", $1 / live }'
}

reads() {
	local pids twin
	pids="$(pgrep -x raftfs-mount) $(pgrep -P \
		"$(pgrep -f '^raftfs-supervisor .*/n1/')" raftfs-storaged)"
	for twin in fresh dense; do
		[ $twin = fresh ] || [ "$work" = punch ] || continue
		files $twin "$D/mnt/work" "$D/mnt/$twin"
		# shellcheck disable=SC2086 # a list of pids
		echo "figure compact.$work.read_$twin" \
			"$(files read "$D/mnt/work" "$D/mnt/$twin" "$ROUNDS" $pids)"
		rm -r "${D:?}/mnt/$twin"
	done | sed 's/_fresh//'
}

for work in $WORKS; do
	cluster up --nodes 3 --no-window
	mkdir "$D/mnt"
	"$B/raftfs-mount" "$D/n1/run/files.sock" "$D/mnt"
	live=$(files "$work" "$D/mnt/work" "$MIB")
	echo "figure compact.$work.space_at_once $(space "$live")"
	sleep "$AFTER"
	echo "figure compact.$work.space $(space "$live")"
	reads
	remove_cluster
done
