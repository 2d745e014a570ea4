#!/usr/bin/env bash
# Damage in the store is found by probes, by eviction and by the scrub, and the
# copies on the disks repair it.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=2000000

garble() { # list
	local name
	while read -r name; do
		s3_get "$name" | tr a b >"$W/changed" && s3_put "$name" "$W/changed" || return 1
	done <"$1"
}
is_replaced() {
	objects_is 1 damaged_objects 0 && data_objects | grep -vxFf "$W/known" >"$W/new" &&
		cat "$W/new" >>"$W/known"
}
note_objects() { data_objects >"$W/known"; }
set_option() { # name value
	local n
	for n in 1 2 3; do
		sed -i "s/\b$1 = [^ ]*/$1 = $2/" "$W/n$n/raftfs.conf"
		kill -HUP "${supervisor_pid[$n]}"
	done
}
pass_of() { objects_field "$1" "scrub.$2"; } # N field
has_found_damage() { [ "$(pass_of 1 last_bad)" = 1 ] || [ "$(pass_of 1 bad)" = 1 ]; }
is_idle() { objects_is "$1" scrub.running false && objects_is "$1" scrub.number "$2"; } # N number
all_idle() { local n && n=$(pass_of 1 number) && is_idle 1 "$n" && is_idle 2 "$n" && is_idle 3 "$n"; }

objects_conf='cache = 1GiB scrub_interval = 60d scrub_rate = 4MiB'
world 3
use_store 1 2 3
start 1 2 3
start_store
wait_until 60 serving && turn_on 1
ok "a cluster has a store" $?

s3_curl "?versioning=" -X PUT -H 'Content-Type: application/xml' -d \
	'<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>' &&
	objects 1 check | grep '^warning the bucket is versioned'
ok "the check warns of a versioned bucket" $?
s3_curl "?versioning=" -X PUT -H 'Content-Type: application/xml' -d \
	'<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>'

upload 1 /vanished $BYTES >"$W/list" && note_objects && s3_delete "$(head -n 1 "$W/list")" &&
	wait_until 30 is_replaced
ok "a probe finds a missing object that nobody reads, and it is repaired" $?

upload 1 /scrubbed $BYTES >"$W/list" && note_objects && head -n 1 "$W/list" >"$W/one" &&
	garble "$W/one" && set_option scrub_interval 6s && wait_until 40 has_found_damage &&
	wait_until 30 is_replaced
ok "a pass finds wrong bytes, and they are repaired" $?

# The store has more than 2 MB. A late pass reads at 16 times this rate, and still takes 15 s.
is_slow() { local n && n=$(pass_of 1 number) && keeps_for 5 is_in_pass "$n"; }
is_in_pass() { objects_is 1 scrub.running true && objects_is 1 scrub.number "$1"; } # number
set_option scrub_rate 8KiB && wait_until 10 is_slow && set_option scrub_rate 4MiB
ok "scrub_rate slows a pass down" $?

set_option scrub_interval 60d && sleep 2 && wait_until 30 all_idle &&
	upload 1 /hurried $BYTES >"$W/list" && note_objects && garble "$W/list" &&
	number=$(pass_of 1 number) && { rfs 2 scrub >/dev/null || :; } &&
	[ "$(pass_of 1 number)" -gt "$number" ] && wait_until 30 is_replaced
ok "raftfs scrub verifies the store too" $?

sleep 2 && wait_until 30 all_idle && number=$(pass_of 1 number) &&
	stop 1 2 3 && start 1 2 3 && wait_until 60 serving && wait_until 20 for_each reaches_store 1 2 3 &&
	sleep 2 && is_idle 1 "$number" && all_idle && objects 1 | grep '^scrub .* ago'
ok "the last pass is known on all nodes, also after a restart" $?

upload 1 /evicted $BYTES >"$W/list" && note_objects && garble "$W/list" && set_option cache 0 &&
	wait_until 30 is_replaced && wait_until 30 for_each is_cold 1 2 3
ok "wrong bytes are found and repaired before the copies are evicted" $?
holds 1 /vanished $BYTES && holds 2 /scrubbed $BYTES && holds 3 /evicted $BYTES
ok "all files are read from the store" $?
