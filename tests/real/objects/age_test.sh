#!/usr/bin/env bash
# The bucket's checkpoint ages on every node, also while the log is idle.
# shellcheck source=tests/real/objects/lib.sh
. "$(dirname "$0")/lib.sh"

is_aged() { [ "$(objects_field "$1" checkpoint_age_ns)" -ge "$2" ]; } # N ns
has_checkpoint() { is_aged "$1" 0; } # N

objects_conf='checkpoint_interval = 1h'
world 3
use_store 1 2 3
for n in 1 2 3; do start "$n"; done
start_store
turn_on 1 && wait_until 40 for_each has_checkpoint 1 2 3
ok "all nodes know of a checkpoint" $?

for n in 1 2 3; do
	wait_until 20 is_aged "$n" 8000000000
	ok "its age grows on n$n" $?
done
