#!/usr/bin/env bash
# A witness as status, df, scrub, the metrics and the page's data show it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

get() { in_node "$1" curl -fsS --noproxy '*' -m 60 "http://127.0.0.1:7103/$2"; } # N document
has_series() { get "$1" metrics | grep -x "raftfs_$2"; }                          # N pattern
page_has() { get 1 page.json | jq -e "$1"; }
df_says() { rfs "$1" df | grep "$2"; } # N pattern
is_whole() { status_says 1 '^healthy.* free on n[12]; witness n3: ' && ! grep 'one copy' "$W/status.1"; }
put() { head -c "$2" /dev/urandom | rfs 1 put - "$1" 2>"$W/refused"; } # path size
# Each file is one chunk. The first chunks of a larger refused file would be freed, and give the witness room again.
fill() {
	local i
	for i in {1..128}; do put "/fill$i" 1M || return 0; done
	return 1
}

extra_conf='storage { reserve = 8MiB } raft { segment = 8MiB } metrics { interval = 1s }'
world 3
sed -i 's/^node "n3" {/& role = "witness"/' "$W"/n[123]/raftfs.conf
mounts=("$W/n3/data")
mount -t tmpfs -o size=64m none "$W/n3/data" || exit
start 1 2 3
wait_until 30 serving && put /old 8M && wait_until 30 is_whole &&
	status_of 3 | jq -e '.available_bytes > 64 * 1048576 and .witness_available_bytes < 64 * 1048576' >/dev/null &&
	wait_until 30 status_says 1 '^roles: n1 data, n2 data, n3 witness$' nodes
ok "status shows the roles, and the room of the witness apart from the capacity" $?
wait_until 30 df_says 3 '^witness n3: .* held, room for .* MiB$' &&
	rfs 3 df --json | jq -e '.total_bytes > 64 * 1048576 and .one_copy == null' >/dev/null
ok "so does df, on the witness too" $?
wait_until 30 has_series 3 'member_role{node="n3",role="witness"} 1' &&
	wait_until 30 page_has '.fullest != "n3" and any(.nodes[]; .member_role == "witness")'
ok "and the metrics and the page" $?
rfs 1 scrub >"$W/scrub" 2>&1 && grep -q '^n3 .* - .* witness, no copy$' "$W/scrub" && grep -q '^n2 .* sound$' "$W/scrub"
ok "the scrub does not call the witness sound" $?

stop 2
wait_until 30 serving && wait_until 30 df_says 1 '^old data has only one copy: n2 is away$' &&
	wait_until 30 status_says 3 '; old data has only one copy: n2 is away' &&
	wait_until 30 has_series 1 'storage_one_copy{node="n1"} 1' && wait_until 30 page_has '.one_copy == "n2 is away"' &&
	rfs 1 scrub damaged --copies 1 2>"$W/said" | grep -qx /old && grep -q 'n3 is a witness' "$W/said"
ok "without a data node, all say that old data has one copy" $?
fill && grep -q 'no space left' "$W/refused" && wait_until 30 status_says 1 'n3: the witness is full, and n2 is away' &&
	grep -q 'writers get ENOSPC' "$W/status.1" && grep -q 'members one-copy on' "$W/status.1"
ok "status says why writers get ENOSPC, and what helps" $?
wait_until 30 rfs 1 members one-copy on
expect_fault ONE_COPY ''
start 2
wait_until 60 is_whole
ok "the warning ends when there are two copies again" $?

# n1 does not take this disk, because it has no label.
shows_no_room() { rfs 3 df --json | jq -e '.free_bytes == 0 and .total_bytes != 64 * 1048576'; }
stop 1 2
mkdir "$W/hdd" && echo "chunk_dir = \"$W/hdd\"" >>"$W/n1/raftfs.conf" && start 1 && wait_until 30 shows_no_room
ok "without a data node's disk, df on the witness does not offer its own" $?
