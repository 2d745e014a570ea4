#!/usr/bin/env bash
# Rule K2: the first `ls -lR` on a remote mount with a lease needs few requests and log entries.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/far.sh
. tests/system/lib/attempts.sh

needs_fuse
world 1
far_admit
start 1
wait_until 60 serving
near=$W/near far=$W/far
mount_tree "$(sockets_from 1)" "$near" commit=5
mkdir -p "$near"/tree/{1..8}/{1..4} "$far"
touch "$near"/tree/{1..8}/{1..4}/{1..15}
sync "$near/tree"
mounts+=("$far")
record_log 1
recorder=$!

mount_anew() { { ! mountpoint -q "$far" || umount "$far"; } && (far_mount 1 -o lease,nosuspend "$far"); }
list() { (cd "$1" && ls -lnR --full-time tree); }
misses() { python3 tests/system/mount/lease_guards.py counts "$far" | sed -E 's/.*misses=([0-9]+).*/\1/'; }

walk() {
	mount_anew || return
	asks=$(entries ' lease, ')
	list "$far" >"$W/listed" || return
	asks=$(($(entries ' lease, ') - asks))
	echo "# $(misses) misses, $asks entries"
}
was_cheap() { [ "$(misses)" -lt 480 ] && [ "$asks" -lt 20 ]; }
each_attempt 3 walk was_cheap
ok "480 files in 41 directories cost less than a miss for a file, and an entry for two directories" $?
list "$near" | cmp - "$W/listed"
ok "the listing is right" $?
in_node 1 ss -Hti state established 'sport = :7102' >"$W/sockets" && [ -s "$W/sockets" ] && ! grep -w bbr "$W/sockets"
ok "the node does not use BBR for a near client" $?

mount_anew && ls "$far/tree" "$far/tree/1" >/dev/null &&
	rm "$near/tree/8/4/1" && echo more >"$near/tree/7/3/2" && mkdir "$near/tree/6/new" && sync "$near/tree" &&
	list "$far" >"$W/listed" && list "$near" | cmp - "$W/listed"
ok "directories that were read ahead show later changes" $?
kill "$recorder"
