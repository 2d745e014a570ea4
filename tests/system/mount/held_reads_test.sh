#!/usr/bin/env bash
# -o fast on a client that has joined: its walks pass few read barriers (H16), and its
# removal still ends its reads (J6).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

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

mount_anew() { # more options
	{ ! mountpoint -q "$m" || { sync "$m" && umount "$m"; }; } &&
		in_node 4 "$MOUNT" -o "lease,commit=300,nosuspend${1:-}" "$W/n4/raftfs.conf" "$m"
}
barriers() {
	on 3 status --json | jq '[.. | objects | select(has("reads_by_raftd")) |
		.reads_by_lease + .reads_by_raftd] | add'
}
mount_anew && cp -r "$W/source" "$m/tree" || exit 1

# An election or a long stall ends a delegation, so each count may be repeated.
descends_cheaply() {
	local waits=' (hold directory|inode numbers|setattr)\b' before
	mount_anew && before=$(entries "$waits") && chmod -R g+w "$m/tree" &&
		[ $(($(entries "$waits") - before)) -le 2 ]
}
wait_until 120 descends_cheaply
ok "chmod -R of 41 directories waits for two entries" $?

reads_cheaply() {
	local before passed
	mount_anew && chmod -R g+w "$m/tree" && before=$(barriers) &&
		[ "$(grep -r text "$m/tree" | wc -l)" = 256 ] || return
	passed=$(($(barriers) - before))
	echo "# $passed barriers" >"$W/passed"
	[ "$before" -gt 0 ] && [ $passed -ge 0 ] && [ $passed -lt 128 ]
}
wait_until 120 reads_cheaply
ok "most reads of 256 held files pass no barrier" $?
cat "$W/passed"
kill "$recorder"

holds() { make_leader 1 && mount_anew ,timeout=2 && chmod -R g+w "$m/tree/1" && sync "$m" && cd "$m/tree/1/1" || return; }
(wait_until 120 holds && cut 3 1 && cut 3 2 && on 1 client remove far >/dev/null && ! cat 1 2>/dev/null)
ok "a removed client reads no held file from a node that is cut off" $?
heal
