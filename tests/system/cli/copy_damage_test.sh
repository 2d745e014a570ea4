#!/usr/bin/env bash
# The copy of a tree goes on after a file without a sound copy, and fails at the end.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh
needs_fuse

world 1
start 1
wait_until 60 serving
r() { rfs 1 "$@"; }
names_it() { ! "$@" 2>"$W/err" && grep -q '/m\b' "$W/err"; }
has_the_rest() { [ "$("${@:2}" "$1"/{a,z} | xargs)" = 'first last' ]; } # directory cat...
r mkdir /tree && echo first | r put - /tree/a && head -c 3M /dev/urandom | r put - /tree/m &&
	echo last | r put - /tree/z
read -r chunk offset _ < <(chunk_slots "$W/n1" | tail -n 1)
dd if=/dev/zero of="$chunk" bs=4k seek=$((offset / 4096 + 16)) count=1 conv=notrunc status=none

names_it r get -r /tree "$W/got" && has_the_rest "$W/got" cat && [ ! -e "$W/got/m" ]
ok "get -r copies the rest, names the file, and fails" $?
r cp -r /tree /shared && has_the_rest /shared r cat && names_it r cat /shared/m >/dev/null
ok "raftfs cp -r reads no data, so the copy shares the damage" $?
mount_tree "$W/n1/run/files.sock" "$W/mnt" && names_it cp -r "$W/mnt/tree" "$W/copied" &&
	has_the_rest "$W/copied" cat
ok "cp -r from a mount copies the rest, names the file, and fails" $?
