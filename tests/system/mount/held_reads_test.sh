#!/usr/bin/env bash
# -o fast on a client that has joined: its walks pass few read barriers (H16), and its
# removal still ends its reads (J6).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
. tests/system/lib/attempts.sh

needs_fuse
empty_world 4
m=$W/m
mkdir -p "$m" "$W"/source/{1..8}/{1..4}
mounts+=("$m")
echo text | tee "$W"/source/{1..8}/{1..4}/{1..8} >/dev/null
as_node 1 init && as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" &&
	as_node 3 join 10.77.7.1 "$(token_in "$W/said2")" &&
	on 4 join 10.77.7.3 "$(on 1 client add -q far /far --squash none)" >/dev/null || exit 1
cut 4 1 && cut 4 2
record_log 1
recorder=$!

unmount() { ! mountpoint -q "$m" || { sync "$m" && umount "$m" && wait "$mounter"; }; }
mount_anew() { # more options
	unmount || return
	"$ON" 4 "$MOUNT" -f -o "lease,commit=300,nosuspend${1:-}" \
		"$W/n4/raftfs.conf" "$m" 2>>"$W/mount.log" &
	mounter=$!
	wait_until 20 mountpoint -q "$m"
}
barriers() {
	on 3 status --json | jq '[.. | objects | select(has("reads_by_raftd")) |
		.reads_by_lease + .reads_by_raftd] | add'
}
mount_anew && cp -r "$W/source" "$m/tree" || exit 1

descend() {
	local waits=' (hold directory|inode numbers)\b' before changed
	mount_anew || return
	before=$(entries "$waits") changed=$(entries ' setattr\b')
	chmod -R g+w "$m/tree" || return
	waited=$(($(entries "$waits") - before))
	alone=$(($(entries ' setattr\b') - changed))
	echo "# $alone changes before the burst, then $waited entries"
}
has_waited_little() { ((alone < 64 && waited <= 2)); }
each_attempt 3 descend has_waited_little
ok "chmod -R of 41 directories waits for the start of its burst, and two entries" $?

read_held() {
	local before
	mount_anew && chmod -R g+w "$m/tree" && before=$(barriers) && ((before > 0)) &&
		[ "$(grep -r text "$m/tree" | wc -l)" = 256 ] || return
	barriers_passed=$(($(barriers) - before))
	echo "# $barriers_passed barriers"
}
has_passed_few() { ((barriers_passed >= 0 && barriers_passed < 128)); }
each_attempt 3 read_held has_passed_few
ok "most reads of 256 held files pass no barrier" $?
kill "$recorder"

holds() { make_leader 1 && mount_anew ,timeout=2 && burst "$m/tree/1/1" && chmod -R g+w "$m/tree/1" && sync "$m"; }
wait_until 120 holds &&
	(cd "$m/tree/1/1" && cut 3 1 && cut 3 2 && on 1 client remove far >/dev/null &&
		fails_as 1 'timed out|No route to host|Connection reset|Permission denied' cat 1)
ok "a removed client reads no held file from a node that is cut off" $?
heal
