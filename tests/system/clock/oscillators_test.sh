#!/usr/bin/env bash
# All three oscillators are off, two of them by almost 10 %. Each node leads once, reads
# stay fresh, and every node uses leases (I19).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

extra_conf='raft { lease = "1s" }'
world 3
ppm=('' 99000 -99000 480)
for n in 1 2 3; do
	prefix[n]="env LD_PRELOAD=$B/skew.so SKEW_RAW_PPM=${ppm[n]}"
done
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

uses_lease() { # node, its count before
	rfs "$1" cat /turn && rfs "$1" cat /turn && [ "$(reads_by_lease "$1")" -gt "$2" ]
}
write_turn() { echo "$1" | rfs "$1" put - /turn; }
for leader in 1 2 3; do
	wait_until 60 rfs $leader leader transfer n$leader && wait_until 60 write_turn $leader
	ok "n$leader leads and writes" $?
	for n in 1 2 3; do
		[ "$(rfs $n cat /turn)" = $leader ] && wait_until 60 uses_lease $n "$(reads_by_lease $n)"
		ok "n$n reads that, and uses a lease" $?
	done
done
