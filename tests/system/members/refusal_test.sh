#!/usr/bin/env bash
# A node with another key, or with another idea of the cluster, is refused, and
# says why; the others do not notice but for a log line.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

world 3
# A cluster begins with all its founders; then n3 comes with a key nobody listed.
start 1 2 3
wait_until 60 serving
stop 3
mv "$W/n3/node.key" "$W/n3/listed.key"
"$B/raftfs" keygen "$W/n3/node.key" | grep 'key *=' >"$W/stranger.line"
start 3
wait_until 60 serving 1 2
ok "two nodes go on without the third" $?
rfs 1 put "$SELF" /file
ok "and hold files" $?
wait_until 10 grep -q 'n3.*key' "$W/n1/log" "$W/n2/log" "$W/n3/log"
fails_as 4 'cannot connect' rfs 3 -t 5 cat /file
ok "the stranger serves nothing" $?
grep -q 'n3.*key' "$W/n1/log" "$W/n2/log" "$W/n3/log"
ok "the log says it is about n3's key" $?

# Now its own files list that key, so it starts, and the others must refuse it.
stop 3
mv "$W/n3/data" "$W/n3/listed.data" && mkdir "$W/n3/data" &&
	sed -i.listed "s|$(<"$W/n3/key.line")|$(<"$W/stranger.line")|" "$W/n3/raftfs.conf" || exit 2
start 3
wait_until 20 test -S "$W/n3/run/files.sock" && wait_until 20 grep -q 'n3: TLS failed' "$W"/n[12]/log &&
	lacks_quorum rfs 3 -t 5 cat /file
ok "a stranger that believes in its key serves nothing either" $?

stop 3
rm -r "$W/n3/data" && mv "$W/n3/listed.data" "$W/n3/data" && mv "$W/n3/raftfs.conf"{.listed,} || exit 2
mv -f "$W/n3/listed.key" "$W/n3/node.key"
cp "$W/n3/raftfs.conf" "$W/n3/right.conf"
printf 'time_sync {\n\tmax_rate_ppm = 50\n}\n' >>"$W/n3/raftfs.conf"
: >"$W/n3/log"
start 3
expect_fault LINK_REFUSED 'n.'
wait_until 10 grep -qi 'config' "$W/n3/log"
lacks_quorum rfs 3 -t 5 cat /file
ok "a node whose configuration differs where all must agree is refused" $?
grep -qi 'config' "$W/n3/log"
ok "and told so" $?

stop 3
mv -f "$W/n3/right.conf" "$W/n3/raftfs.conf"
start 3
same() { rfs 3 cat /file | cmp - "$SELF"; }
wait_until 20 same
ok "with the right key and file it joins" $?

chmod 644 "$W/n3/node.key"
stop 3
"$B/raftfs-supervisor" -c "$W/n3/raftfs.conf" >"$W/open.log" 2>&1 &
opened=$!
wait_until 5 grep -q "$W/n3/node.key" "$W/open.log"
kill -TERM "$opened" 2>/dev/null
wait "$opened" 2>/dev/null
grep -q "$W/n3/node.key" "$W/open.log"
ok "a key file others can read is refused by name" $?

sed 's/raft_port = 7101/raft_port = 710x1/' "$W/n2/raftfs.conf" >"$W/bad.conf"
! "$B/raftfs-supervisor" -t -c "$W/bad.conf" >"$W/bad.log" 2>&1
ok "a bad file is refused" $?
grep -qE 'bad.conf:[0-9]+: .*raft_port' "$W/bad.log"
ok "with file, line and option" $?
