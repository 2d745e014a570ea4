#!/usr/bin/env bash
# A bucket that refuses every upload still frees the objects of removed files,
# and keeps a checkpoint from which the other files can be recovered. Uploads
# that are not confirmed do not fill a bucket. The default window gives way to a
# full bucket, but not to a refused key.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

BYTES=2000000
RELAY_PORT=8334

manifests() { s3_list | grep /manifest; }
has_manifests() { [ "$(manifests | wc -l)" -eq "$1" ]; }
has_one_manifest_after() { [[ $(manifests | tail -n 1) > $1 ]]; }
next_checkpoint() { wait_until 20 has_one_manifest_after "$(manifests | tail -n 1)"; }
is_refused() { objects 1 on 2>&1 | grep -q QuotaExceeded; }
says_partial() { [[ $(rfs 1 status) == *"may lack files"* ]]; }
recovered() { on 2 cat "$1" | cmp -s - <(content "$1" $BYTES); }

objects_conf='cache = 0
checkpoint_interval = 1s'
world 2 1
rm -rf "$W"/n2/*
ENDPOINT=${ENDPOINT%:*}:$RELAY_PORT use_store 1
start 1
start_store
nsenter --net="/run/netns/$NS-hub" python3 tests/real/objects/refusing.py "10.77.7.$STORE" \
	$RELAY_PORT "${ENDPOINT##*:}" "$W/full" 2>"$W/relay.log" &
touch "$W/full"
wait_until 60 serving 1 && wait_until 20 is_refused && ! objects 1 on 2>/dev/null && ! objects_is 1 mode on
ok "a store that fails the check is not turned on" $?
mv "$W/full" "$W/full.small"
! objects 1 check >"$W/check" && grep -q '^FAILED  put the largest object: HTTP 413' "$W/check"
ok "the check finds a limit of the size" $?
rm "$W/full.small"
turn_on 1 && upload 1 /kept $BYTES >"$W/kept" &&
	upload 1 /removed $BYTES >"$W/removed" && next_checkpoint && next_checkpoint
ok "a checkpoint has two files" $?

touch "$W/full"
put_file 1 /waiting $BYTES && rfs 1 rm /removed && wait_until 60 are_gone "$W/removed"
ok "the full bucket loses the objects of a removed file" $?
are_kept "$W/kept" && has_manifests 1 && ! all_uploaded 1
ok "it keeps the other file, and one checkpoint" $?
wait_until 20 says_partial
ok "status says what that checkpoint lacks" $?

on 2 objects recover --name n2 --endpoint "${ENDPOINT%:*}:$RELAY_PORT" --bucket "$BUCKET" \
	--prefix "$PREFIX" --credentials "$W/credentials" >"$W/recovery.log" 2>&1
adopt 2
wait_until 20 recovered /kept
ok "the other file can be recovered from it" $?
crash 2

rm "$W/full"
wait_until 30 is_cold 1 && holds 1 /waiting $BYTES &&
	wait_until 30 has_manifests 3 && ! says_partial
ok "with room, uploads and checkpoints go on" $?

failed_puts() { grep -o "PUT [^ ]*/$1/.* not confirmed" "$W/n1/log"; } # folder
was_repeated() { [ "$(failed_puts "$1" | wc -l)" -ge 5 ]; }
has_one_name() { [ "$(failed_puts "$1" | sort -u | wc -l)" -eq 1 ]; }
touch "$W/full.unconfirmed"
put_file 1 /unconfirmed 500000 && wait_until 40 for_each was_repeated data checkpoints &&
	for_each has_one_name data checkpoints && keeps_for 12 misses_store 1
ok "unconfirmed data and checkpoints keep their names, and the fault stays" $?
rm "$W/full.unconfirmed"
wait_until 60 is_cold 1 && holds 1 /unconfirmed 500000 && objects 1 checkpoint >/dev/null
ok "both go on when the store confirms them" $?

use_key() { # access secret
	stop 1
	printf 'aws_access_key_id = %s\naws_secret_access_key = %s\n' "$@" >"$W/credentials"
	start 1
	wait_until 30 serving 1
}
fails_with() { [[ $(objects_field 1 fault) == *"$1"* ]]; }
has_past() { rfs 1 stat --at "$past" /past; }
lacks_past() { ! has_past; }
says_shortened() { [[ $(rfs 1 status) == *"shortened "*bucket* ]]; }
keeps_window() { has_past && ! says_shortened; }
# SeaweedFS answers InternalError at its quota, so the relay stands in for it.
fill_bucket() {
	local quota='{"quota": 1, "size": 1, "quotatype": "hard"}'
	[ "$SERVER" = minio ] || { touch "$W/full" && return; }
	in_hub curl -sSf --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 --user "$ACCESS_KEY:$SECRET_KEY" \
		-H "x-amz-content-sha256: $(printf %s "$quota" | sha256sum | head -c 64)" -X PUT -d "$quota" \
		"$ENDPOINT/minio/admin/v3/set-bucket-quota?bucket=$BUCKET"
}
rfs 1 snapshot window default >/dev/null && upload 1 /past $BYTES >/dev/null && sleep 2 &&
	past=$(date -u +%FT%TZ) && sleep 2 && rfs 1 rm /past &&
	use_key "$ACCESS_KEY" wrong-secret && put_file 1 /new $BYTES &&
	wait_until 20 fails_with SignatureDoesNotMatch && keeps_for 5 keeps_window
ok "a wrong key costs the default window nothing" $?
if [ "$SERVER" = seaweedfs ]; then
	use_key read-only-key "$SECRET_KEY" && wait_until 20 fails_with AccessDenied && keeps_for 5 keeps_window
	ok "nor does a read-only key" $?
fi
fill_bucket && use_key "$ACCESS_KEY" "$SECRET_KEY" && wait_until 20 fails_with QuotaExceeded &&
	wait_until 30 says_shortened && wait_until 20 lacks_past
ok "a full bucket makes the window shorter" $?
