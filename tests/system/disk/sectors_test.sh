#!/usr/bin/env bash
# Every file of a node gets unreadable sectors and wrong bits, on a real ext4. All
# daemons start and repair what they need. docs/internals/FORMATS.md lists each file.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh
# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh

extra_conf='raft {
	snapshot_after_entries = 50
	segment = 8MiB
	scrub_interval = 1s
}
storage {
	reserve = 8MiB
}'
world 3
[ ! -x "$B/raftfs-grpc" ] || echo 'grpc { port = 7447 }' >>"$W/n1/raftfs.conf"
sick_disk 1 300M || exit 2
data=$W/n1/data
state=$data/storaged/state.mdb
mkdir "$W/src"
for i in $(seq 60); do head -c 3000 /dev/urandom >"$W/src/f$i"; done
head -c 300000 /dev/urandom >"$W/src/large"
start 1 2 3
wait_until 60 serving && rfs 1 put -r "$W/src" /tree >/dev/null &&
	wait_until 20 compgen -G "$data/storaged/snapshots/*.snap"
ok "a tree goes in" $?

note_files() { find "$data" -ignore_readdir_race ! -type d -printf '%P\n' >>"$W/files"; }
# grpc may have started after the others.
certificate() { [ ! -x "$B/raftfs-grpc" ] || cat "$W/n1/run/grpc.pem"; }
wait_until 20 certificate && certificate >"$W/certificate"

flip() { # file, offset
	local byte
	byte=$(od -An -tu1 -j "$2" -N1 "$1")
	printf '%b' "\\0$(printf %o $((byte ^ 1)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}
spoil() { disk 1 spoil "$1" "$2"; } # file, offset

# The state and copy.pem stay sound: they repair other files.
# A segment of the log is mostly empty, so only its first pages count.
# A bundle has sectors only in its slots.
damage_all() { # flip or spoil, percent of the length
	local file offset bytes
	note_files
	while read -r file offset bytes; do
		[[ $file != *.wal ]] || bytes=16384
		"$1" "$file" $((offset + bytes * $2 / 100 - $2 / 100)) 2>/dev/null
	done < <(
		find "$data" -type f -size +0 ! -name state.mdb ! -name copy.pem ! -path '*/chunks/*' -printf '%p 0 %s\n'
		chunk_slots "$data/storaged/chunks"
	)
}

is_well() {
	rm -rf "$W/got"
	echo "$SECONDS" | rfs 1 -t 5 put - /probe && rfs 1 scrub && status_says 1 ^healthy &&
		rfs 1 get -r /tree "$W/got" && diff -r "$W/src" "$W/got" &&
		certificate | cmp - "$W/certificate"
}
is_readable() { ! disk 1 is-bad "$1"; }
has_no_bad_sector() {
	for_each is_readable "$state" "$data"/raftd/{hardstate,snapshot.meta} \
		"$data"/storaged/snapshots/* "$data"/storaged/chunks/*/*/*.chunk
}
recovers() { # what
	wait_until 10 is_well && wait_until 10 has_no_bad_sector
	ok "$1" $?
	[ "$failed" = 0 ] || { cat "$W/status.1" && exit 1; }
}
halt() { # stop or crash
	"$1" 1
	cat "$W/n1/log" >>"$W/earlier.log"
	: >"$W/n1/log"
	rm -f "$W/n1/run/grpc.pem"
}
logged() { grep -qE "$1" "$W/n1/log"; }

for round in 'flip 0' 'flip 50' 'spoil 0' 'spoil 100'; do
	read -r how percent <<<"$round"
	halt stop
	damage_all "$how" "$percent"
	start 1
	recovers "the node recovers from: $how each file at $percent % of its length"
	! logged ' died: '
	ok "each daemon started at its first attempt" $?
done
logged 'checkpoint is damaged, but .* is sound'
ok "the state stood in for the checkpoint" $?
status_says 1 'disk errors .*: [1-9][0-9]* unreadable blocks, .*[1-9][0-9]* damaged chunk'
ok "status counts the bad blocks" $?

damage_all spoil 40
recovers "a running node recovers from a bad sector in each file"

# A start maps a large state without a scan.
halt stop
pages=$(($(stat -c %s "$state") / 4096))
truncate -s 20M "$state"
for ((page = 2; page < pages; page++)); do spoil "$state" $((page * 4096)); done
start 1
recovers "storaged recovers from bad sectors under its mapping"
logged 'SIGBUS|Bus error|signal 7'
ok "it met them by SIGBUS" $?

halt crash
spoil "$state" 0 && spoil "$(find "$data/storaged" -name '*.snap' | sort | tail -n 1)" 0
start 1
recovers "peers replace state and checkpoint"
logged 'keeping it as state.mdb.old' && wait_until 10 test ! -e "$state.old"
ok "the old state stayed until then" $?

stop 2 3
rm -r "$W/n2/data/storaged"
for base in "$data"/storaged/snapshots/*.snap; do spoil "$base" 8192; done
start 2
is_back() { echo "$SECONDS" | rfs 1 -t 2 put - /probe && rfs 2 -t 2 stat /tree/large; }
wait_until 10 is_back
ok "a peer gets a new base in place of one with a bad sector" $?

note_files
# shellcheck disable=SC2016 # backquotes of Markdown
mapfile -t kinds < <(awk -F'|' '/^#/ { wanted = $0 == "## Files of a node" } wanted && /^\| `/ { print $2 }' \
	docs/internals/FORMATS.md | grep -o '`[^`]*`' | tr -d '`')
is_listed() { # file
	local kind
	for kind in "${kinds[@]}"; do
		# shellcheck disable=SC2053 # a pattern
		[[ $1 != $kind ]] || return 0
	done
	echo "# docs/internals/FORMATS.md lacks $1"
	return 1
}
mapfile -t files < <(sort -u "$W/files")
for_each is_listed "${files[@]}"
ok "the table has each kind of file" $?
! grep 'the sandbox refused' "$W/earlier.log"
ok "the sandboxes allow the repairs" $?
