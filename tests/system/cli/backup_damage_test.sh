#!/usr/bin/env bash
# A file without a sound copy is left out of a backup and named; all others are
# saved, and a later incremental backup saves the file when it is readable.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh

world 1
start 1
wait_until 60 serving
r() { "$B/raftfs" -c "$W/n1/raftfs.conf" "$@"; }
names_it() { ! "$@" 2>"$W/err" && grep -q 'large: .*not \(saved\|restored\)' "$W/err"; }
head -c 3M /dev/urandom >"$W/large"
r put "$W/large" /large && r ln /large /link && echo sound | r put - /z
read -r chunk offset _ < <(chunk_slots "$W/n1" | tail -n 1)
cp "$chunk" "$W/chunk"
damage() { dd if=/dev/zero of="$chunk" bs=4k seek=$((offset / 4096 + 16)) count=1 conv=notrunc status=none; }
damage

names_it r backup "$W/full.tar" && [ "$(tar -xOf "$W/full.tar" tree/z)" = sound ] &&
	! tar -tf "$W/full.tar" | grep -E 'large|link'
ok "a backup saves the rest, names the file, and fails" $?
names_it r backup verify "$W/full.tar" && ! grep damaged "$W/err"
ok "verify names it" $?
mkdir "$W/out"
names_it r backup - >"$W/stream.tar" && tar -xf "$W/stream.tar" -C "$W/out" &&
	[ ! -e "$W/out/tree/large" ] && [ -s "$W/out/tree/z" ]
ok "tar extracts no wrong content from a stream" $?

cp "$W/chunk" "$chunk"
r mkdir /later
r backup --since "$W/full.tar" "$W/next.tar" 2>/dev/null &&
	r restore --into /both "$W/"{full,next}.tar 2>/dev/null &&
	r cat /both/link | cmp - "$W/large"
ok "the next incremental backup saves it" $?
names_it r restore --into /first "$W/full.tar" && [ "$(r cat /first/z)" = sound ]
ok "restore names it, and restores the rest" $?

r rm -r /both /first 2>/dev/null && r backup --compact "$W/compact" 2>/dev/null
damage
r chmod 600 /large && r backup --since "$W/compact" "$W/more" 2>/dev/null &&
	r backup export "$W/more" - 2>/dev/null | tar -x -C "$W/out" &&
	cmp "$W/out/tree/large" "$W/large"
ok "a compact increment does not read the data that its chain has" $?
names_it r backup --compact "$W/lacking" && cp "$W/chunk" "$chunk" &&
	r backup --since "$W/lacking" "$W/mended" 2>/dev/null &&
	r restore --into /mended "$W/"{lacking,mended} 2>/dev/null &&
	r cat /mended/link | cmp - "$W/large"
ok "a compact backup names an unreadable file, and the next one saves it" $?
