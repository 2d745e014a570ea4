#!/usr/bin/env bash
# The writing node computes a wrong hash. The copies correct it without a reader or
# an operator, and the data passes a scrub afterwards.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

corrections() { echo $(($(number 1 hashes_corrected) + $(number 2 hashes_corrected) + $(number 3 hashes_corrected))); }
has_more_than() { [ "$(corrections)" -gt "$1" ]; }
reads() { rfs "$1" cat "/$bytes" | cmp -s - "$W/file"; }

world 3
mkdir "$W/shim"
prefix[1]="env LD_PRELOAD=$B/mishash.so MISHASH_FILE=$W/shim/mishash"
start 1 2 3
wait_until 60 serving && wait_until 20 rfs 1 scrub
ok "the nodes serve" $?

for bytes in 700000 2000; do
	before=$(corrections)
	{ printf mishash && head -c $bytes /dev/urandom; } >"$W/file"
	touch "$W/shim/mishash" && rfs 1 put "$W/file" "/$bytes" && wait_until 20 has_more_than "$before"
	ok "the hash of $bytes bytes is corrected" $?
	wait_until 20 rfs 2 scrub && for_each reads 1 2 3
	ok "every node has a sound copy" $?
done
