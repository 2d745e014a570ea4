#!/usr/bin/env bash
# A sync of a follower's log fails. After the restart the record reads well, but
# only the page cache has it. The follower acknowledges it, loses its power, and is
# then the only one to know of it: the file must be there.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
for n in 1 2 3; do
	prefix[$n]="env LD_PRELOAD=$B/failsync.so FAILSYNC_FILE=$W/n$n/fail"
done
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
leader=$(await_leader 1)
follower=$((leader % 3 + 1))
away=$((follower % 3 + 1))
stop $away

head -c 20000 /dev/urandom >"$W/precious"
touch "$W/n$follower/fail"
put() { rfs "$leader" put "$W/precious" /precious; }
wait_until 60 put
ok "a file is acknowledged by the leader and n$follower" $?
! [ -e "$W/n$follower/fail" ]
ok "whose sync failed meanwhile" $?

crash "$leader"
crash $follower
if [ -s "$W/n$follower/fail.lost" ]; then
	read -r segment offset bytes <"$W/n$follower/fail.lost"
	head -c "$bytes" /dev/zero | dd of="$segment" bs=64k conv=notrunc \
		oflag=seek_bytes seek="$offset" status=none
fi
start $follower $away
holds() { rfs $follower -t 5 cat /precious | cmp - "$W/precious"; }
wait_until 40 holds
ok "after a power cut n$follower and n$away have the file" $?
