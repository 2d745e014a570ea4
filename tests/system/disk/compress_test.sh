#!/usr/bin/env bash
# On btrfs with "compress", each node stores compressible data in less space, not only the uploader.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

DATA_MIB=24
world 2
for n in 1 2; do
	truncate -s 4G "$W/n$n/image" && mkfs.btrfs -q "$W/n$n/image" >/dev/null || exit 1
	mount -o loop,compress=zstd "$W/n$n/image" "$W/n$n/data" || { skip btrfs "this kernel cannot mount it" && exit; }
	mounts+=("$W/n$n/data")
done
used_mib() { # N
	sync -f "$W/n$1/data"
	btrfs filesystem df --raw "$W/n$1/data" | awk -F = '/^Data/ { print int($NF / 1048576) }'
}
start 1 2
wait_until 60 serving
before=([1]="$(used_mib 1)" "$(used_mib 2)")
seq -f 'line %.0f of a text that compresses well' 1000000 | head -c ${DATA_MIB}M >"$W/text"
rfs 1 put "$W/text" /text && rfs 2 cat /text | cmp - "$W/text"
ok "both nodes have the file" $?
for n in 1 2; do
	grown=$(($(used_mib $n) - before[n]))
	echo "n$n: $grown MiB for $DATA_MIB MiB"
	((grown < DATA_MIB / 2))
	ok "n$n compresses it" $?
done
