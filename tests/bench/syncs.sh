#!/usr/bin/env bash
# make bench-syncs: how long a program waits, with one slow sync as the unit. Three nodes
# run on this machine, and each of their syncs takes SYNC_MS longer. A wait includes the
# transfer, so that time must be long beside the transfer of 4 MiB.
#
# Names: syncs.CLIENT.WORK.SIZES is the median of ROUNDS writes, each until it is durable.
# The sizes are drawn at random: "small" up to 64 KiB, "medium" up to 1 MiB, and "large"
# up to 4 MiB. syncs.node.chmod is that for a chmod. syncs.reading.per_second counts the
# syncs of another node's log while a program only calls stat.
#
#	SYNC_MS=200 ROUNDS=5 SEED=1
#	CLIENTS="node node_fast remote remote_fast library"
#	WORKS="fdatasync dsync direct scattered append"	of a mount; by default all on "node"
#	FROM=build					a directory with the programs
#	CONFIG='raft { lease = 2s }'			further lines of raftfs.conf
set -euo pipefail
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
# shellcheck source=tests/bench/fs_remote.sh
. tests/bench/fs_remote.sh
B=${FROM:-$B}
export SYNC_MS=${SYNC_MS:-200} ROUNDS=${ROUNDS:-5} SEED=${SEED:-1} RAFTFS_NOSUSPEND=1

rfs() { "$B/raftfs" -d "$D/cluster" "$@"; }
cluster() { "$B/raftfs" cluster "$@" --dir "$D/cluster" >/dev/null; }
works() { python3 tests/bench/syncs_works.py "$@"; }

# Each work gets new data, or it would wait behind the compaction of the last one's.
refill() { # file
	echo 0 >"$SLOWSYNC_FILE"
	dd if=/dev/zero of="$1" bs=1M count=16 conv=fsync status=none
	echo "$SYNC_MS" >"$SLOWSYNC_FILE"
}

measure() { # client
	local where=$D/cluster/n2/run/files.sock options=rw all=fdatasync file=$D/mnt/$1
	[[ $1 != remote* ]] || where=$D/remote.conf
	[[ $1 != *_fast ]] || options=fast
	[ "$1" != node ] || all="fdatasync dsync direct scattered append chmod"
	echo 0 >"$SLOWSYNC_FILE"
	"$B/raftfs-mount" -o "$options" "$where" "$D/mnt"
	touch "$file"
	[ "$1" != node ] || works reading "$file" "$B/raftfs" "$D/cluster/n3/run"
	if [ "$1" = library ]; then
		refill "$file"
		works library "$file" "$B/libraftfs.so" "$where"
	else
		for work in ${WORKS:-$all}; do
			refill "$file"
			works "$work" "$file"
		done
	fi
	echo 0 >"$SLOWSYNC_FILE"
	: >"$file"
	"$B/raftfs-mount" -u "$D/mnt"
}

mkdir -p "$D"/{mnt,slow}
export SLOWSYNC_FILE=$D/slow/ms
cluster up --nodes 3
for node in n1 n2 n3; do echo "${CONFIG:-}" >>"$D/cluster/$node/raftfs.conf"; done
LD_PRELOAD=$B/slowsync.so admit_client
[[ $(rfs leader) = n1* ]] || rfs leader transfer --force n1 >/dev/null
for client in ${CLIENTS:-node node_fast remote remote_fast library}; do
	measure "$client" | awk -f tests/bench/targets.awk tests/bench/targets.txt -
done
