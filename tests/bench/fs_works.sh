# The works of `make bench-fs`. To be sourced by fs.sh.
# shellcheck shell=bash disable=SC2154 # B, D, EACH and MIB are the caller's
load=$B/tests/bench/fsload

now_us() { echo "${EPOCHREALTIME/./}"; }

# --- works of whole programs; each prints how often a second ---
# The sync of a directory waits for the changes that a mount with commit= has kept.

per_second() { # start_us count
	awk -v us="$(($(now_us) - $1))" -v n="$2" 'BEGIN { printf "%.3f\n", n * 1e6 / us }'
}

work_untar() { # a tree of small files
	local start
	rm -rf "$1/tree"
	mkdir "$1/tree"
	start=$(now_us)
	tar -C "$1/tree" -xf "$D/tree.tar"
	sync "$1"
	per_second "$start" 1
}

work_rm_r() {
	local start
	[ -d "$1/tree" ] || work_untar "$1" >/dev/null
	start=$(now_us)
	rm -r "$1/tree"
	sync "$1"
	per_second "$start" 1
}

in_repository() { git -C "$1/repository" -c user.name=bench -c user.email=bench@localhost "${@:2}"; }

work_git_commit() {
	local start
	rm -rf "$1/repository"
	mkdir "$1/repository"
	tar -C "$1/repository" -xf "$D/tree.tar"
	in_repository "$1" init -q
	start=$(now_us)
	in_repository "$1" add .
	in_repository "$1" commit -q -m bench
	sync "$1"
	per_second "$start" 1
}

work_git_status() {
	local start count
	[ -d "$1/repository/.git" ] || work_git_commit "$1" >/dev/null
	for _ in 1 2 3; do in_repository "$1" status --porcelain >/dev/null; done # warms
	start=$(now_us)
	for ((count = 0; count < 3 || ${EPOCHREALTIME/./} - start < 500000; count++)); do
		in_repository "$1" status --porcelain >/dev/null
	done
	per_second "$start" "$count"
}

work_sqlite() { # transactions of one row, each synced
	local start
	rm -f "$1/rows.db"
	sqlite3 "$1/rows.db" 'create table rows (text)'
	start=$(now_us)
	for _ in $(seq 30); do
		echo "insert into rows values ('some text of a row');"
	done | sqlite3 "$1/rows.db"
	per_second "$start" 30
}

# Both mounts of a system at the same time; the sum of their rates.
work_shared() {
	local second=${1/\/mnt\//\/second\/}
	[ -d "$second" ] || second=$1
	{
		"$load" "$second" shared "$EACH" &
		"$load" "$1" shared "$EACH" && wait $!
	} | awk '{ sum += $1 } END { if (NR != 2) exit 1; print sum }'
}

# The disk's part of "write": three copies at the same time.
three_dd() {
	local start copy writers=()
	start=$(now_us)
	for copy in 1 2 3; do
		dd if=/dev/zero of="$D/dd$copy" bs=1M count="$MIB" conv=fsync status=none &
		writers+=($!)
	done
	for copy in "${writers[@]}"; do wait "$copy"; done
	per_second "$start" "$MIB"
	rm "$D"/dd[123]
}

once() { # work system
	local directory=$D/mnt/$2/bench
	case $2:$1 in
	dd:*) three_dd ;;
	*:untar | *:rm_r | *:git_* | *:sqlite | *:shared) "work_$1" "$directory" ;;
	*:bulk | *:mke2fs | *:link | *:qcow2 | *:random | *:sync8 | *:pg_*)
		"program_$1" "$directory"
		;;
	*:write) "$load" "$directory" write "$MIB" ;;
	*:first | *:read)
		[ -e "$directory/large" ] || "$load" "$directory" write "$MIB" >/dev/null
		"$load" "$directory" "$1" "$MIB"
		;;
	*) "$load" "$directory" "$1" "$EACH" ;;
	esac
	# Changes that raftfs has yet to commit would slow the next system down.
	[[ $2 != @(raftfs|earlier) ]] || sync "$directory"
}
