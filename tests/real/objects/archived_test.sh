#!/usr/bin/env bash
# An archived object is reported with its files until it can be read again.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=3000000
RELAY_PORT=8334

fails_with() { [[ $(rfs 1 -t "$1" cat /file 2>&1 >/dev/null) == *"$2"*InvalidObjectState* ]]; }
is_reported() { [[ $(rfs 1 status) == *InvalidObjectState*/file* ]]; }
advises() { [[ $(rfs 1 status) == *"$1"* ]]; }

objects_conf='cache = 0'
world 1
ENDPOINT=${ENDPOINT%:*}:$RELAY_PORT use_store 1
start 1
start_store
nsenter --net="/run/netns/$NS-hub" python3 tests/real/objects/refusing.py "10.77.7.$STORE" \
	$RELAY_PORT "${ENDPOINT##*:}" "$W/flag" 2>"$W/relay.log" &
wait_until 60 serving 1 && turn_on 1 && put_file 1 /file $BYTES && wait_until 60 is_cold 1
ok "a file is only in the store" $?

touch "$W/flag.archived"
fails_with 6s "cannot be transferred"
ok "a reader that gives up gets the store's answer" $?
fails_with 50s "I/O failed"
ok "a reader that waits gets an I/O error with it" $?
wait_until 30 is_reported && [ "$(objects 1 damaged)" = /file ]
ok "status and the list name the file" $?
wait_until 30 advises "get the objects back" && ! advises "next:   restore or remove"
ok "status advises no removal before the store was tried" $?

rm "$W/flag.archived"
wait_until 20 holds 1 /file $BYTES && wait_until 90 objects_is 1 damaged_objects 0
ok "the report ends when the object is restored" $?
