#!/usr/bin/env bash
# The store takes data more slowly than mounts in each mode write it. The writers
# wait for longer than their time limit, and get no error.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
needs_fuse

MOUNTS=(default commit lease)
ROUNDS=8
LARGE=3000000
SMALL=20000
LIMIT=timeout=8s

# Lists the files that were synced in $W/MODE.written, and the errors in $W/MODE.errors.
write_file() { # mode name bytes
	content "$2" "$3" |
		dd of="$W/$1/$2" bs=1M iflag=fullblock conv=fsync status=none 2>>"$W/$1.errors" &&
		echo "$2 $3" >>"$W/$1.written"
}
write_rounds() { # mode
	local round i
	for round in $(seq $ROUNDS); do
		write_file "$1" "$1-$round" $LARGE
		for i in 1 2 3 4 5; do write_file "$1" "$1-$round-$i" $SMALL; done
	done
}
has_written() { # mode
	local name bytes
	while read -r name bytes; do holds 2 "/$name" "$bytes" || return 1; done <"$W/$1.written"
}
is_slowing() { objects_is 1 slows_writers true; }

extra_conf='raft { segment = 8MiB }
storage { reserve = 8MiB map = 1GiB }'
world 3
for n in 1 2 3; do small_disk $n 64m; done
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1 && mount_tree "$W/n1/run/files.sock" "$W/default" $LIMIT &&
	mount_tree "$W/n2/run/files.sock" "$W/commit" commit=5,$LIMIT &&
	mount_tree "$W/n3/run/files.sock" "$W/lease" lease,$LIMIT && slow_store 2
ok "three mounts use a cluster with a slow store" $?

for mode in "${MOUNTS[@]}"; do
	write_rounds "$mode" &
	writers+=($!)
done
wait_until 30 is_slowing
ok "the writers are slowed" $?
wait "${writers[@]}"
! grep . "$W"/*.errors
ok "they get no error" $?

store_back
wait_until 60 all_uploaded 1 && for_each has_written "${MOUNTS[@]}"
ok "each file that was synced is whole" $?
