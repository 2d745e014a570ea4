#!/usr/bin/env bash
# Options of commands that no longer story needs: each has its effect.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

needs_fuse
empty_world 4
for n in 1 2; do ip -n "$NS-n$n" addr add "10.77.7.10$n/24" dev eth0; done
listens() { in_node "$1" ss -Hltn | grep -q " $2 "; } # N address:port
is_true() { jq -ne "input | $1" >/dev/null; }         # filter

# --- the options of a new node
as_node 1 init --address 10.77.7.101 --data-dir "$W/n1/disk" &&
	listens 1 10.77.7.101:7101 && [ -s "$W/n1/disk/raftd/hardstate" ]
ok "init takes --address and --data-dir" $?
as_node 2 join --address 10.77.7.102 --port 7300 --data-dir "$W/n2/disk" 10.77.7.101 \
	"$(token_in "$W/said1")" && listens 2 10.77.7.102:7300 && listens 2 10.77.7.102:7301 &&
	[ -s "$W/n2/disk/raftd/hardstate" ]
ok "join takes --address, --port and --data-dir" $?
as_node 3 join 10.77.7.101 "$(token_in "$W/said2")" || exit 1
on 1 status raft --json | is_true '.nodes[0].raft | .term >= 1 and (.peers | length) == 2'
ok "status raft --json has the term and the peers" $?

# --- clients
on 1 client add -q owned /owned --anon-uid 7 --anon-gid 8 >/dev/null &&
	on 1 stat /owned | grep -q 'owner 7:8'
ok "--anon-gid is the group of the client's directory" $?
on 1 client add -q watch --time-only >/dev/null &&
	on 1 client list --json | is_true '.[] | select(.name == "watch") | .rights.allow == "none"'
ok "--time-only gives no files" $?
on 4 join 10.77.7.101 "$(on 1 client add -q slash //ci//jobs/)" >"$W/said4" &&
	grep -q ':/ci/jobs /mnt' "$W/said4"
ok "extra slashes in a client's directory are dropped" $?
echo text | on 1 put - /file && refuses 'token is valid' on 1 client add x /file
ok "client add fails if the directory cannot be made" $?
cp "$B/raftfs" "$W/raftfs" && chmod 755 "$W" "$W/n1" "$W/n1/run"
as_user() { # group args...
	setpriv --reuid 54321 --regid 54321 --groups "$1" "$W/raftfs" -s "$W/n1/run/files.sock" "${@:2}"
}
operators=$(stat -c %g "$W/n1/run/files.sock")
as_user "$operators" client add -q grouped /by/group >/dev/null &&
	on 1 stat /by | grep -q 'owner 0:0' && on 1 stat /by/group | grep -q 'owner 65534:65534' &&
	refuses 'denied' as_user "$operators" mkdir /plain &&
	refuses 'denied' as_user 54322 client add -q other /other
ok "the daemons' group makes a client's directory, and no other" $?

# --- files and quotas
truncate -s 8M "$W/sparse" && echo end >>"$W/sparse" && on 1 put "$W/sparse" /sparse 2>/dev/null &&
	[ "$(on 1 du --apparent-size /sparse)" = $'8193\t/sparse' ]
ok "du --apparent-size counts the length" $?
limits_are() { on 1 quota list /ci --json | is_true ".[0] | [.bytes_max, .files_max] == [$1, $2]"; }
on 1 quota set /ci bytes=1KiB && on 2 quota set /ci files=9 bytes=keep 2>"$W/err" &&
	[ ! -s "$W/err" ] && limits_are 1024 9 && on 3 quota set /ci bytes=2KiB files=keep &&
	limits_are 2048 9 && refuses 'keep needs' on 1 quota set /ci bytes=keep
ok "quota set keeps a limit when told so" $?
on 1 quota set /ci files=8 2>"$W/err" && grep -q 'bytes=2048 is removed' "$W/err" && limits_are 0 8
ok "otherwise it says that the limit is removed" $?
on 1 quota set user=7 files=5 && on 1 quota set user=7 bytes=1KiB files=keep &&
	on 1 quota set /ci/jobs files=5 && on 1 quota set /by/group files=5 &&
	on 1 quota list --json | is_true '[.[].path | values] == ["/ci", "/ci/jobs", "/by/group"] and
		any(.uid == 7 and .files_max == 5 and .bytes_max == 1024)'
ok "quota list names directories and users" $?

# --- raftfs-bench
sockets=$W/n1/run/files.sock
timeout 100 "$B/raftfs-bench" raft sread --endpoints "$sockets" --clients 4 --connections 2 \
	--seconds 1 | is_true '.connections == 2 and .clients == 4 and .ops > 0'
ok "raftfs-bench shares --connections between its clients" $?
printf 'go\ngo\n' | timeout 100 "$B/raftfs-bench" failover --endpoints "$sockets" --rounds 2 \
	--timeout 60s >"$W/rounds" && [ "$(grep -c ready "$W/rounds")" = 2 ]
ok "it fails over for --rounds" $?
barriers() {
	on 1 status --json | jq '[.nodes[] | select(.name == "n1") | .. |
		(.reads_by_lease?, .reads_by_quorum?) | numbers] | add'
}
proofs_with() { # staleness
	local before
	before=$(barriers)
	timeout 100 "$B/raftfs-bench" raft sread --endpoints "$sockets" --clients 1 \
		--stale "$1" --seconds 1 >/dev/null && echo $(($(barriers) - before))
}
needs_fewer() { [ "$(proofs_with 1ms)" -gt $((5 * $(proofs_with 60s))) ]; }
wait_until 5 needs_fewer
ok "with --stale its reads need fewer proofs that the node is current" $?

# --- commands that do not wait
has_passed() { on 1 scrub status --json | is_true '[.. | .last_bytes? | numbers] | max >= 8000000'; }
head -c 8M /dev/urandom | on 1 put - /data 2>/dev/null && ! has_passed &&
	on 1 scrub --no-wait >/dev/null && wait_until 10 has_passed
ok "scrub --no-wait begins a pass" $?
refuses 'not done in time' on 1 scrub --timeout 1ms
ok "scrub --timeout gives up waiting" $?
refuses 'not done in time' on 1 members remove --timeout 1ms n3
ok "members --timeout gives up waiting" $?
is_removed() { on 1 members >"$W/members" && ! grep -q '^n3 ' "$W/members"; }
make_leader 1 && on 1 members remove --no-wait n3 >"$W/out" && grep -q "log entry" "$W/out" &&
	wait_until 20 is_removed
ok "members remove --no-wait leaves the change to the cluster" $?
! grep ' died: ' "$W"/n[123]/log
ok "no daemon has died" $?
