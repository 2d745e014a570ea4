#!/usr/bin/env bash
# One of two data nodes is away, and the other cannot read many files. A backup
# and a copy take all others, and wait only once (E9g, E9j).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

world 3
sed -i '/^node "n3" {/a role = "witness"' "$W"/n[123]/raftfs.conf
start 1 2 3
r() { timeout 120 "$BESIDE" "$B/raftfs" -c "$W/n1/raftfs.conf" -t 3s "$@" 2>"$W/err"; }
witness_has_none() { rfs 3 status --json | jq -e '.nodes[] | select(.name == "n3") | .storage.chunk_bytes == 0' >/dev/null; }
has_sound_files() { cmp "$W/src/a" "$1/a" && cmp "$W/src/z" "$1/z" && [ -z "$(find "$1" -name 'bad*')" ]; }
names() { [ "$(grep -c "$1" "$W/err")" = "$2" ]; } # pattern count
# Only a read that has not waited ends as an I/O error.
few_have_waited() { [ "$(grep -c 'bad.*storage I/O failed' "$W/err")" -gt 250 ]; }

mkdir "$W/src" "$W/plain"
for name in a z; do head -c 2M /dev/urandom >"$W/src/$name"; done
for i in {1..300}; do echo "decays $i" >"$W/src/bad$i"; done
{ head -c 2M /dev/urandom && echo decays; } >"$W/src/bad-large"
wait_until 60 serving && rfs 1 put -r "$W/src" /src 2>/dev/null && wait_until 30 witness_has_none && stop 2 &&
	wait_until 60 serving || exit 1
grep -raob decays "$W"/n1/data/storaged/{packs,chunks} | while IFS=: read -r file at _; do
	printf X | dd of="$file" bs=1 seek="$at" conv=notrunc status=none
done

r backup "$W/plain.tar"
[ $? = 1 ] && names 'src/bad.*not saved: .*n2 .*does not answer' 301 && tar -xf "$W/plain.tar" -C "$W/plain" &&
	has_sound_files "$W/plain/tree/src"
ok "a backup saves the rest, names each file and the silent node, and exits with 1" $?
! r get -r /src "$W/got" && has_sound_files "$W/got" && names 'src/bad' 301 && few_have_waited
ok "get -r copies the rest, and does not wait for each file" $?
r scrub damaged >"$W/list" && [ "$(grep -c '^/src/bad.*: cannot be read now$' "$W/list")" = 301 ] &&
	[ "$(wc -l <"$W/list")" = 301 ] && grep -q 'may have a sound copy' "$W/err" &&
	r scrub damaged --json | jq -se 'length == 301 and all(has("unreachable") and (has("path") | not))' >/dev/null
ok "scrub damaged names them, but not as lost" $?

start 2
is_mended() { rm -f "$W/next.tar" && r backup --since "$W/plain.tar" "$W/next.tar"; }
wait_until 60 serving && rfs 1 mkdir /later && wait_until 30 is_mended && [ "$(tar -tf "$W/next.tar" | grep -c src/bad)" = 301 ] &&
	omits . r scrub damaged
ok "with the node back, the next increment has them" $?

# --- data that the node has never fetched
stop 1
wait_until 60 serving && rfs 2 put "$W/src/a" /unfetched 2>/dev/null && stop 2 3 &&
	find "$W/n3/data" -name '*.chunk' -delete && start 1 3 && wait_until 60 serving || exit 1
r backup --compact "$W/compact.tar"
[ $? = 1 ] && names 'not saved' 1 && names 'unfetched: not saved' 1 &&
	! r backup export "$W/compact.tar" "$W/export.tar" && tar -xOf "$W/export.tar" tree/src/z | cmp - "$W/src/z"
ok "a node that lacks data saves the rest" $?
