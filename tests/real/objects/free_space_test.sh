#!/usr/bin/env bash
# df with an object store and a witness: without a limit while the store takes data, and the room of the disks without it.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh
# shellcheck source=tests/system/lib/space.sh
. tests/system/lib/space.sh
needs_fuse

extra_conf='raft { segment = 8MiB } storage { reserve = 16MiB map = 1GiB }'
world 3
far_admit
sed -i '/^node "n3" {/a role = "witness"' "$W"/n[123]/raftfs.conf
sized_disk "$W/n1/data" 100 && sized_disk "$W/n2/data" 100 && sized_disk "$W/n3/data" 70 || exit 1
start_store
use_store 1 2 3
start 1 2 3
is_unlimited() { figures_agree '' && ((shown_mib == 1 << 30)); }
wait_until 60 serving && turn_on 1 && mount_all 1 3 && wait_until 20 is_unlimited
ok "all show 1 PiB as free" $?

stop 2
wait_until 60 serving && wait_until 20 is_unlimited && slow_store 8 && put_file 1 /large 80000000 && wait_until 60 all_uploaded 1
ok "also in an outage, in which more than the witness's disk is written faster than the store takes it" $?
store_back
start 2
wait_until 60 serving && store_away && wait_until 60 for_each misses_store 1 2 3 && df_is_true 3 '' && ((promised_mib < 100))
ok "without the store, the disks count" $?
store_back
wait_until 90 is_unlimited && put_file 3 /again 5000000
ok "the figure returns with the store" $?
