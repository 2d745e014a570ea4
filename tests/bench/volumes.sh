#!/usr/bin/env bash
# make bench-volumes: a snapshot and a clone of a volume with FILES files (50,000), on three nodes.
#
# Each directory has four small files and one more name: a hard link, a symbolic link or a
# FIFO. A file in ten has an extended attribute and an ACL. Each copy is compared with its source.
# Names: volumes.cut_ms is the time until a snapshot is answered. volumes.KIND.ms is the time
# until the copy is ready, and volumes.KIND.files_per_entry counts all log entries in that time.
set -euo pipefail
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
FILES=${FILES:-50000}
V=$D/mnt/volumes

driver() { RAFTFS_SOCKET=$D/n1/raftfs.conf "$B/tests/system/programs/volumes" "$@" >&2; }
now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
entries() { rfs status --json | grep -oP '"commit(_index)?": *\K\d+' | sort -n | tail -n 1; }
picture() { # directory
	tar -C "$1" -c --sort=name --xattrs --xattrs-include='*' --pax-option=delete=atime,delete=ctime . | cksum
}

fill() {
	python3 -c '
import os, sys
for n in range(int(sys.argv[1]) // 5):
    os.makedirs(at := f"{n // 100}/{n}")
    for name in "abcd":
        with open(f"{at}/{name}", "w") as file:
            print(at, name, file=file)
    if n % 3 == 0:
        os.link(f"{n // 300}/{n // 3}/b", f"{at}/e")
    elif n % 3 == 1:
        os.symlink("a", f"{at}/e")
    else:
        os.mkfifo(f"{at}/e")' "$FILES"
	sync .
	printf '%s\n' ./*/*[02468]/a | xargs -P 16 -n 100 setfattr -n user.note -v text
	printf '%s\n' ./*/*[02468]/a | xargs -P 16 -n 100 setfacl -m u:7:r
	setfacl -m d:g:8:rx ./*
}

measure() { # name kind
	local before began count
	before=$(entries) began=$(now_ms)
	driver create "$1" "kind=$2" from=source
	echo "figure volumes.$1.ms $(($(now_ms) - began))"
	count=$(($(entries) - before))
	echo "figure volumes.$1.entries $count"
	echo "figure volumes.$1.files_per_entry $((FILES / count))"
}

cluster up --nodes 3
driver create source bytes=0x40000000
mkdir -p "$D/mnt"
"$B/raftfs-mount" -o commit=5,noatime "$D/n1/raftfs.conf" "$D/mnt"
(cd "$V/source/data" && fill)
measure snapshot snapshot
measure clone volume
began=$(now_ms)
driver create cut kind=snapshot from=source wait_s=0
echo "figure volumes.cut_ms $(($(now_ms) - began))"
for id in source clone .snapshots/snapshot; do picture "$V/$id/data" & done | uniq -c >"$D/sums"
grep -q '^ *3 ' "$D/sums" || { echo "a copy differs from its source" >&2 && exit 1; }
