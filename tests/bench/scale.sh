#!/usr/bin/env bash
# make bench-scale: the costs of the same jobs in a small and a large tree, with
# their targets (scale_costs.py). It needs a loop device and 18 GiB of disk space.
#
#	SIZES='100000 1000000'	files of 1 KiB
#	ROUNDS=5		for the median of a writer's longest wait
#
# With one of the following, it instead runs one node with very many files, many
# open files, and one very large file. These defaults need 75 GiB of disk space.
#
#	FILES=10000000	empty files in one directory, made by 256 clients
#	LOG_MAX=0	raft.log_bytes_max for them; 0 is the default
#	GIB=64		size of the file that is written and read through a mount
#
# 0 leaves a part out. Names: scale.Nm.* is measured while the Nth million of
# files is made. *_mib is memory without mapped files, which the kernel can drop.
# scale.creates.ratio_1m compares the last three millions with the first: at the
# default size, they have about the average share of a checkpoint.
set -euo pipefail
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
if [ -z "${FILES:-}${LOG_MAX:-}${GIB:-}" ]; then
	trap 'umount -lq "$D/n3/data" || true; remove_cluster' EXIT
	read -ra sizes <<<"${SIZES:-100000 1000000}"
	python3 -B tests/bench/scale_costs.py "$B" "$D" "${ROUNDS:-5}" "${sizes[@]}"
	exit
fi
FILES=${FILES:-10000000}
GIB=${GIB:-64}
socket=$D/n1/run/files.sock

figure() {
	echo "figure scale.$1 $2" |
		awk -f tests/bench/targets.awk tests/bench/targets.txt -
}
now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }
bytes_of() { du -scB1 "$@" | tail -n 1 | cut -f 1; }

load() { # op clients connections seconds field
	"$B/tests/bench/stackload" "$socket" "$1" "$2" "$3" "$4" 0 |
		sed -E "s/.*\"$5\":([0-9]+).*/\1/"
}

memory() { # prefix program...
	local program
	for program in "${@:2}"; do
		figure "$1.${program}_mib" "$(awk '/^RssAnon/ { print int($2 / 1024) }' \
			"/proc/$(pgrep -nx "raftfs-$program")/status")"
	done
}

timed() { # name command...
	local start
	start=$(now_ms)
	"${@:2}" >/dev/null
	figure "$1_ms" $(($(now_ms) - start))
}

ratio_1m() { # rate of each million...
	printf '%s\n' "${@:2}" | tail -n 3 |
		awk -v first="$1" '{ time += first / $1 } END { printf "%.2f", NR / time }'
}

# As after a power cut: from the last checkpoint and the log.
rebuild() {
	rm "$D/n1/data/storaged/state.mdb"
	cluster up --nodes 1 || true # it may give up waiting
	for _ in $(seq 600); do
		! rfs stat / 2>/dev/null || return 0
		sleep 1
	done
	return 1
}

many_files() {
	local files=0 million=0 made before start rates=()
	cluster up --nodes 1 --no-window
	cluster down
	echo "raft { log_bytes_max = ${LOG_MAX:-0} }" >>"$D/n1/raftfs.conf"
	cluster up --nodes 1
	while [ $files -lt "$FILES" ]; do
		before=$files
		start=$(now_ms)
		million=$((million + 1))
		while [ $files -lt $((million * 1000000)) ]; do
			made=$(load create 256 32 2 ops)
			files=$((files + made))
		done
		rates+=($(((files - before) * 1000 / ($(now_ms) - start))))
		figure "${million}m.creates_s" "${rates[-1]}"
		figure "${million}m.read_us" "$(load lread 1 1 0.3 p50_us)"
		figure "${million}m.write_us" "$(load put 1 1 0.3 p50_us)"
		memory "${million}m" raftd storaged
	done
	[ $million = 1 ] || figure creates.ratio_1m "$(ratio_1m "${rates[@]}")"
	figure files $files
	timed ls rfs ls /
	cluster down
	figure file.state_bytes $(($(bytes_of "$D/n1/data/storaged/state.mdb") / files))
	figure file.disk_bytes $(($(bytes_of "$D/n1/data") / files))
	timed restart cluster up --nodes 1
	cluster down
	timed rebuild rebuild
	timed new_node cluster add n2
	remove_cluster
}

open_files() {
	local i fd
	ulimit -n 10100
	for i in $(seq 10000); do exec {fd}>"$D/mnt/$i"; done
	echo last >&"$fd"
	memory open mount storaged
}

large_file() {
	local work
	cluster up --nodes 1
	mkdir "$D/mnt"
	"$B/raftfs-mount" "$socket" "$D/mnt"
	(open_files)
	for work in write first; do
		figure "large.${work}_mib_s" \
			"$("$B/tests/bench/fsload" "$D/mnt" $work $((GIB * 1024)))"
	done
	memory large mount raftd storaged
}

[ "$FILES" = 0 ] || many_files
[ "$GIB" = 0 ] || large_file
