#!/usr/bin/env bash
# make bench-thin: the share of a link's rate that transfers keep.
#
# LINKS lists Mbit/s, or MBIT/LOSS with the percentage of packets lost each way. A
# transfer has the size that the link carries in LINK_SECONDS. thin.WORK.LINK is its
# useful bytes a second over the link's rate, from its start to the last byte on disk:
#
#	tcp             one plain stream
#	repair          a node starts, and fetches the chunks that it has missed
#	join            a new node gets a checkpoint and chunks, until it votes
#	upload          a node's client writes, until both peers have the data
#	remote-write, remote-read   a remote mount
#	store-write, store-read     a single node with an object store
#
# thin.useful.WORK.LINK is the same bytes over all that the link has carried.
# thin.mkdir_ms.LINK is the median time of `raftfs mkdir` at that node during the upload.
# WORKS is a regular expression that selects some of the names.
if [ $# = 0 ]; then
	for link in ${LINKS:-5 10 100 5/2 10/2 100/2}; do bash "$0" "$link" || exit; done
	exit
fi
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/../real/objects/files.sh"
# shellcheck source=tests/system/lib/thin.sh
. tests/system/lib/thin.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh
LINK=$1
IFS=/ read -r MBIT LOSS <<<"$LINK"
MIB=$((MBIT * ${LINK_SECONDS:-30} / 8))
W+=-${LINK/\//-}

must() { "$@" >/dev/null || { ok "$*" 1 && exit 1; }; }

# A filter sees a large segment as one packet, so the hosts send none.
lose_packets() { # N
	local n
	for n in $(seq "$NODES"); do in_node "$n" ip link set eth0 gso_max_segs 1; done
	in_hub ip link set br0 gso_max_segs 1
	lossy "$1" "$LOSS"
	for n in $(seq "$NODES"); do
		in_node "$n" nft "add rule inet cut loss ip saddr 10.77.7.$1 numgen random mod 100 < $LOSS drop"
	done
	in_hub nft "add table inet loss; add chain inet loss input { type filter hook input priority 0; };
		add rule inet loss input ip saddr 10.77.7.$1 numgen random mod 100 < $LOSS drop"
}

measure() { # work host mib command...
	[[ $1 =~ ${WORKS:-.} ]] || { must "${@:4}" && return; }
	must thin "$2" "${MBIT}mbit"
	[ -z "$LOSS" ] || must lose_packets "$2"
	local began=$EPOCHREALTIME
	must "${@:4}"
	awk "BEGIN { printf \"figure thin.$1.$LINK %.2f\n\", $3 * 8.388608 / ($EPOCHREALTIME - $began) / $MBIT }"
	awk "BEGIN { printf \"figure thin.useful.$1.$LINK %.2f\n\", $3 * 1048576 / $(carried_bytes "$2") }"
	widen "$2" && heal && in_hub nft flush ruleset
}

listen() {
	in_node 5 python3 -c '
import socket
peer = socket.create_server(("10.77.7.5", 7000)).accept()[0]
while peer.recv(1 << 20): pass'
}
listens() { in_node 5 ss -ltn | grep -q :7000; }
stream() { in_node 1 bash -c "head -c ${MIB}M /dev/zero >/dev/tcp/10.77.7.5/7000" && wait "$listener"; }

repair() { start 3 && wait_until 30 keeps_mib 3 "$MIB"; }

# Each random attribute adds 32 KiB to the checkpoint.
add_metadata() { # mib
	python3 - "$W/m" "$1" <<-'EOF'
		import os, sys
		for i in range(int(sys.argv[2]) * 32):
		    os.mkdir(f'{sys.argv[1]}/d{i}')
		    os.setxattr(f'{sys.argv[1]}/d{i}', 'user.a', os.urandom(32500))
	EOF
}

members() { "$B/raftfs" -c "$W/n1/raftfs.conf" members "$@"; }
votes() { members | grep -q 'n4 .*voter'; }
join_fourth() {
	start 4
	members add n4 --config "$W/n4/raftfs.conf" 2>&1
	wait_until 30 keeps_mib 4 "$MIB" && wait_until 10 votes
}

time_commands() {
	local i began
	for i in 1 2 3 4 5; do
		sleep 1
		began=${EPOCHREALTIME/[.,]/}
		rfs 3 mkdir "/beside$i" && echo $(((${EPOCHREALTIME/[.,]/} - began) / 1000))
	done
}

upload_both() {
	time_commands >"$W/commands" &
	put_file 3 /upload "${MIB}M" && wait_until 30 keeps_mib 1 $((2 * MIB)) &&
		wait_until 30 keeps_mib 2 $((2 * MIB))
}

write_remote() { content remote "${MIB}M" | dd of="$W/m/remote" bs=1M iflag=fullblock conv=fsync status=none; }
write_store() { put_file 6 /cold "${MIB}M" && wait_until 30 all_uploaded 6; }

extra_conf='raft { snapshot_after_entries = 100 segment = 8MiB }'
world 6 3
far_admit
listen &
listener=$!
must wait_until 10 listens
measure tcp 5 "$MIB" stream

start 1 2 3
must wait_until 20 serving
must make_leader 1
stop 3
must put_file 1 /missed "${MIB}M"
measure repair 3 "$MIB" repair

mkdir "$W/m" && mounts+=("$W/m")
far_mount 5 -f "$W/m" 2>"$W/mount.log" &
must wait_until 20 mountpoint -q "$W/m"
metadata_mib=$((MIB < 32 ? MIB : 32))
must add_metadata "$metadata_mib"
measure join 4 $((MIB + metadata_mib)) join_fourth
must wait_until 10 members remove n4
stop 4

measure upload 3 "$MIB" upload_both
echo "figure thin.mkdir_ms.$LINK $(sort -n "$W/commands" | sed -n 3p)"
measure remote-write 5 "$MIB" write_remote
measure remote-read 5 "$MIB" is_file "$W/m/missed" "${MIB}M"
umount "$W/m"
stop 1 2 3

start_store
own_cluster 6
objects_conf='cache = 0'
use_store 6
start 6
must wait_until 20 serving
must turn_on 6
measure store-write 6 "$MIB" write_store
must wait_until 30 is_cold 6
measure store-read 6 "$MIB" holds 6 /cold "${MIB}M"
stop 6
rm -rf "$W"/n?/data
