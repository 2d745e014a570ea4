#!/usr/bin/env bash
# A node is put back to an earlier image of its disk. Alone it catches up. With a
# second node behind, a write is lost: all nodes then show one tree, and say so.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

put() { echo "$3" | rfs "$1" put - "$2"; }       # N path text
reads() { [ "$(rfs "$1" -t 2 cat "$2")" = "$3" ]; } # N path text
put_back() { rm -rf "$W/n2/data" && cp -a "$W/image" "$W/n2/data"; }

world 3
start 1 2 3
wait_until 60 serving && wait_until 20 put 1 /file old && stop 2 &&
	cp -a "$W/n2/data" "$W/image" && start 2 && wait_until 60 serving && make_leader 1
ok "an image of n2 is taken" $?

wait_until 20 put 1 /second 2 && wait_until 20 reads 2 /second 2
ok "n2 has a later write" $?
stop 2
put_back
start 2
wait_until 30 reads 2 /second 2
ok "n2 catches up from the image" $?
expect_fault NODE_WENT_BACK n2
wait_until 30 all_say ^healthy
ok "that is only a notice" $?

stop 3
wait_until 20 put 1 /file new
ok "n1 and n2 commit a write without n3" $?
crash 2
stop 1 # cleanly: its state is the evidence that the write was committed
put_back
start 2 3
wait_until 30 put 3 /later 3
ok "n2 and n3 go on without it" $?
start 1
for n in 1 2 3; do
	wait_until 40 reads "$n" /later 3 && reads "$n" /file old
	ok "n$n shows the leader's tree" $?
done
expect_fault WRITES_LOST n1
rfs 1 mute --for 1h WRITES_LOST >/dev/null && wait_until 30 all_say ^healthy
ok "the cluster is healthy once the fault is muted" $?

# The same, while n1 runs on and knows that the write was committed.
stop 2 && rm -rf "$W/image" && cp -a "$W/n2/data" "$W/image" && start 2 &&
	wait_until 60 serving && make_leader 1 && stop 3 && wait_until 20 put 1 /file newer &&
	cut 1 2 && cut 1 3 && crash 2 && put_back && start 2 3 && wait_until 30 put 3 /later 4
ok "n2 and n3 forget a write while n1 is cut off" $?
: >"$W/n1/log"
heal
wait_until 40 reads 1 /later 4 && reads 1 /file old && grep -aq 'log: given up' "$W/n1/log"
ok "n1 gives up its log, and takes the leader's" $?
