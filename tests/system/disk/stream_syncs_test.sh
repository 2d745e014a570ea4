#!/usr/bin/env bash
# A stream costs a node few syncs (D19), through a mount and by `raftfs put`. A synced
# write costs only the sync of the log.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh
needs_fuse
not_promised commit "the first MiB travels in the log" "a file that is only closed"

MIB=64
world 3
far_admit
for n in 1 2 3; do
	mkdir "$W/calls$n"
	# Without SHA instructions, a node hashes several chunks at once.
	prefix[$n]="env LD_PRELOAD=$B/calls.so CALLS_DIR=$W/calls$n OPENSSL_ia32cap=:~0x20000000"
done
start 1 2 3
wait_until 60 serving && mount_tree "$W/n2/run/files.sock" "$W/mnt"
ok "three nodes serve a mount" $?
head -c $((MIB * 1048576 + 100000)) /dev/urandom >"$W/data"

chunk_files() { find "$W/n2/data/storaged/chunks" -name '*.chunk' -printf '%p %i\n' | sort; }

# A node's first synced write depends on no measurement (log_limit.h).
chunks_of_write() { # name conversion
	chunk_files >"$W/before"
	dd if="$W/data" of="$W/mnt/$1" bs=200k count=1 conv="$2" status=none &&
		rfs 3 cat "/$1" | cmp -n 200k - "$W/data" && chunk_files | comm -13 "$W/before" - | wc -l
}
has_risen() { [[ $(rfs 2 status) == *'cluster version 33'* ]]; }
wait_until 30 has_risen && [ "$(chunks_of_write synced fdatasync)" = 0 ]
ok "a synced write needs no chunk file" $?
[ "$(chunks_of_write closed notrunc)" -gt 0 ]
ok "a file that is only closed does not pass through the log" $?

syncs() { # N: of all its daemons
	local file
	for file in "$W/calls$1"/*; do head -z -n 1 "$file"; done | grep -ac ' sync'
}

# The middle node counts, because one may lag and fetch its chunks singly. A slow
# host closes groups by their age, so each second allows some more syncs.
needs_few_syncs() { # command...
	local n before=() count began=$SECONDS
	for n in 1 2 3; do before[n]=$(syncs "$n"); done
	"$@" || return
	count=$(for n in 1 2 3; do echo $(($(syncs "$n") - before[n])); done | sort -n | sed -n 2p)
	echo "# $count syncs for $MIB MiB"
	((count > 0 && count <= MIB / 4 + 8 * (SECONDS - began)))
}
at_best() { "$@" || "$@" || "$@"; } # an election costs syncs too

at_best needs_few_syncs dd if="$W/data" of="$W/mnt/near" bs=100k conv=fsync status=none
ok "a mount's stream needs few syncs" $?
at_best needs_few_syncs in_node 1 "$B/raftfs" -c "$W/far.conf" -t 60 put "$W/data" /far
ok "so does a remote put" $?

# Each new file in chunks/ costs two syncs. The end of a directory of chunks divides
# a bundle, and so does each pause of half a second on a slow host.
fills_one_bundle() {
	local count began_us=${EPOCHREALTIME/./}
	chunk_files >"$W/before"
	head -c $((33 * 1048576 + 100000)) "$W/data" |
		dd of="$W/mnt/whole$began_us" bs=64k conv=fsync status=none || return
	count=$(chunk_files | comm -13 "$W/before" - | awk '!seen[$NF]++' | wc -l)
	echo "# $count new files of chunks"
	((count > 0 && count <= 1 + (${EPOCHREALTIME/./} - began_us) / 500000))
}
at_best fills_one_bundle
ok "a stream's first window and its short end are in its bundle" $?
cmp "$W/data" "$W/mnt/far"
ok "a mount reads from bundles" $?

crash 2
has_stream() { rfs 3 cat /near | cmp - "$W/data"; }
wait_until 60 has_stream
ok "the other nodes have the stream" $?
