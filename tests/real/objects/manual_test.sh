#!/usr/bin/env bash
# The files and commands of OBJECTS.md, with this test's server and keys filled in.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

BUCKET=files PREFIX=raftfs # as on the page
BYTES=2000000

has_uploaded() { all_uploaded 1 && data_objects | grep -q .; }

world 3
start 1 2 3
start_store
wait_until 60 serving && put_file 1 /file $BYTES
ok "a cluster without a store holds a file" $?

install -m 600 /dev/null "$W/credentials"
manual_block OBJECTS.md 'Set up' 1 |
	sed "s/= KEY/= $ACCESS_KEY/; s/= SECRET/= $SECRET_KEY/" >"$W/credentials"
for n in 1 2 3; do
	manual_block OBJECTS.md 'Set up' 2 |
		sed "s|https://s3.example.org\"|$ENDPOINT\" credentials = \"$W/credentials\"|" \
			>>"$W/n$n/raftfs.conf"
done
kill -HUP "${supervisor_pid[@]}"

mapfile -t lines < <(manual_block OBJECTS.md 'Set up' 3 | sed 's/ *#.*//')
for line in "${lines[@]}"; do
	# The reload may still be under way.
	wait_until 10 in_node 1 timeout 120 sh -c "$B/raftfs -c $W/n1/raftfs.conf ${line#raftfs }"
	ok "$line" $?
	[ "$line" = 'raftfs objects on' ] || continue
	wait_until 20 has_uploaded
	ok "the file is uploaded" $?
done
[ ${#lines[@]} -gt 0 ] && objects_is 1 mode off && kill_store && holds 2 /file $BYTES
ok "afterwards the file is read without the store" $?
