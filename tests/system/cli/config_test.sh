#!/usr/bin/env bash
# "raftfs-supervisor -t" finds what a start would find, and "raftfs config diff"
# what two nodes do not agree on.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((17000 + $$ % 60 * 30))
conf=$W/c/n1/raftfs.conf
# The daemons are not dumpable, so only root can see which ports they hold.
holder='another process'
[ "$(id -u)" != 0 ] || holder='raftfs-raftd'

check() { raftfs-supervisor -t -c "$1" >"$W/out" 2>"$W/err"; }

! check contrib/raftfs.conf && grep -q 'node "n1".key: this is the key of the sample' "$W/err"
ok "a key of the sample file is named" $?

raftfs cluster up --nodes 1 --dir "$W/c" --base-port $PORT >"$W/out" 2>"$W/err"
check "$conf" && grep -q ': ok$' "$W/out"
ok "a node that runs finds no fault in its own ports" $?
mkdir "$W/other"
sed "s|^run_dir.*|run_dir = \"$W/other\"|" "$conf" >"$W/other.conf"
! check "$W/other.conf" && grep -q "port $((PORT + 1)) .*raft_port.* in use by $holder" "$W/err"
ok "another one is told which port is taken, and by what" $?
raftfs cluster down --dir "$W/c" >"$W/out"
check "$W/other.conf"
ok "and finds it free later" $?
chmod 644 "$W/c/n1/node.key"
! check "$conf" && grep -q "key file $W/c/n1/node.key" "$W/err"
ok "a key file that others can read is named" $?

raftfs config diff "$conf" "$W/other.conf" >"$W/out" &&
	[ "$(wc -l <"$W/out")" = 1 ] && grep -q "^run_dir  *\"$W/c/n1/run\" " "$W/out"
ok "nodes may differ in their directories" $?
echo 'storage { chunk = 512KiB }' >>"$W/other.conf"
! raftfs config diff "$conf" "$W/other.conf" >"$W/out" &&
	grep -q '^storage.chunk  *1MiB  *512KiB  *must be the same' "$W/out"
ok "but not in what all must agree on" $?

raftfs config show contrib/raftfs.conf >"$W/out" &&
	grep -q 'sync_interval = 60000000000ns$' "$W/out" && grep -q 'chunk = 1048576$' "$W/out"
ok "a script is shown nanoseconds and bytes" $?
raftfs config show -u contrib/raftfs.conf >"$W/out" &&
	grep -q 'sync_interval = 60s$' "$W/out" && grep -q 'drift_threshold = 0.1$' "$W/out"
ok "and convenient units if it asks for them" $?
