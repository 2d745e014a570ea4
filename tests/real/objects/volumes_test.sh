#!/usr/bin/env bash
# Volumes for containers are found while the store is away and their records are evicted.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

vol() { RAFTFS_SOCKET=$W/n1/run/files.sock "$B/tests/system/programs/volumes" "$@" >>"$W/driver.log" 2>&1; }

world 1
objects_conf='cache = 0' use_store 1
start 1
start_store
# Like a volume of release 0.10, "old" has its record only as a file.
wait_until 60 serving && turn_on 1 && vol create new && rfs 1 mkdir -p /volumes/old/{claims,data} &&
	rfs 1 cat /volumes/new/record | rfs 1 put - /volumes/old/record && wait_until 60 is_cold 1 &&
	store_away && fails_as 3 'object store' rfs 1 -t 4 cat /volumes/{new,old}/record
ok "the records cannot be read" $?
vol find new && vol create copy kind=snapshot from=new && vol delete new
ok "a volume is found, copied and deleted" $?
vol locate old
ok "one of an earlier release is found for a mount" $?
