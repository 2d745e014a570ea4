#!/usr/bin/env bash
# make bench-fs: the mount of a three-node cluster on this machine, beside
# GlusterFS (replica 3), MooseFS (goal 3, which does not sync to disk) and bindfs
# (one FUSE layer on the local disk, the floor). All are Debian's and run at the
# same time; each work is done on one after the other, ROUNDS times.
#
# Names: fs.WORK.raftfs is the median of what raftfs did a second (MiB for write,
# first and read, which read it for the first time and again; of "list", whole
# listings of 10,000 files with their attributes).
# fs.WORK.ratio_gluster, ratio_moosefs and ratio_bindfs are medians of the ratio
# within a round; above 1, raftfs is faster.
#
#	ROUNDS=5 EACH=1		rounds, and seconds of each work
#	WORKS="stat create"	these alone
#	PEERS="moosefs bindfs"	beside these alone
#	NODE=leader		mount the leader; a follower by default
#	OPTIONS=attr_timeout=1	mount options of raftfs; with PEERS=default beside
#				raftfs without them
set -eu
cd "$(dirname "$0")/../.."
B=$(realpath "${B:-build}")
if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	echo "bench-fs needs root and /dev/fuse" >&2
	exit 1
fi
# Network, mounts and processes of our own: nothing is left behind, and GlusterFS
# gets an address that is not loopback's.
if [ -z "${FS_ALONE:-}" ]; then
	[ "${PEERS:-}" = default ] ||
		RUNLEVEL=1 sh tests/deps.sh fuse3 glusterfs-server \
			glusterfs-client moosefs-master moosefs-chunkserver \
			moosefs-client bindfs git sqlite3
	export FS_ALONE=1 B
	exec unshare --net --mount --pid --fork --kill-child --mount-proc \
		bash tests/bench/fs.sh
fi
D=$B/bench-fs
ADDRESS=10.77.9.1
ROUNDS=${ROUNDS:-5}
EACH=${EACH:-1}
PEERS=${PEERS:-gluster moosefs bindfs}
WORKS=${WORKS:-stat list open randread create create8 rename unlink mkdir chmod
	sync sqlite write first read untar git_status git_commit rm_r}
load=$B/tests/bench/fsload
# shellcheck source=tests/bench/fs_peers.sh
. tests/bench/fs_peers.sh

finish() {
	local status=$?
	"$B/raftfs" cluster down --dir "$D/cluster" >/dev/null 2>&1
	umount -l "$D"/mnt/* "$D/default" 2>/dev/null || true
	rm -rf "$D"
	exit $status
}
trap finish EXIT

start_raftfs() {
	local leader node
	"$B/raftfs" cluster up --nodes 3 --dir "$D/cluster" >>"$D/setup.log"
	leader=$("$B/raftfs" -d "$D/cluster" leader | grep -o 'n[1-3]' | head -n 1)
	for node in n1 n2 n3; do
		case ${NODE:-follower}:$node in
		"leader:$leader") break ;;
		leader:* | "follower:$leader") ;;
		*) break ;;
		esac
	done
	node_socket=$D/cluster/$node/run/files.sock
	"$B/raftfs-mount" ${OPTIONS:+-o "$OPTIONS"} "$node_socket" \
		"$D/mnt/raftfs"
}

now_us() { echo "${EPOCHREALTIME/./}"; }

# --- works of whole programs; each prints how often a second ---

per_second() { # start_us count
	awk -v us="$(($(now_us) - $1))" -v n="$2" 'BEGIN { printf "%.3f\n", n * 1e6 / us }'
}

work_untar() { # a tree of some 1500 small files
	local start
	rm -rf "$1/tree"
	mkdir "$1/tree"
	start=$(now_us)
	tar -C "$1/tree" -xf "$D/tree.tar"
	per_second "$start" 1
}

work_rm_r() {
	local start
	[ -d "$1/tree" ] || work_untar "$1" >/dev/null
	start=$(now_us)
	rm -r "$1/tree"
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
	per_second "$start" 1
}

work_git_status() {
	local start
	[ -d "$1/repository/.git" ] || work_git_commit "$1" >/dev/null
	in_repository "$1" status --porcelain >/dev/null
	start=$(now_us)
	for _ in 1 2 3; do in_repository "$1" status --porcelain >/dev/null; done
	per_second "$start" 3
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

once() { # work directory
	case $1 in
	untar | rm_r | git_commit | git_status | sqlite) "work_$1" "$2" ;;
	write | first | read) "$load" "$2" "$1" "${MIB:-256}" ;;
	*) "$load" "$2" "$1" "$EACH" ;;
	esac
}

figures() { # work; lines "ROUND SYSTEM VALUE"
	awk -v work="$1" '
		function median(list, n,    i, j, t) {
			for (i = 2; i <= n; i++)
				for (j = i; j > 1 && list[j - 1] > list[j]; j--) {
					t = list[j]; list[j] = list[j - 1]; list[j - 1] = t
				}
			return n % 2 ? list[(n + 1) / 2] : (list[n / 2] + list[n / 2 + 1]) / 2
		}
		{ value[$1, $2] = $3; rounds = $1; if ($2 != "raftfs") peer[$2] }
		END {
			for (r = 1; r <= rounds; r++) ours[r] = value[r, "raftfs"]
			printf "figure fs.%s.raftfs %.4g\n", work, median(ours, rounds)
			for (p in peer) {
				for (r = 1; r <= rounds; r++)
					ratio[r] = value[r, "raftfs"] / value[r, p]
				printf "figure fs.%s.ratio_%s %.3g\n", work, p,
					median(ratio, rounds)
			}
		}'
}

rm -rf "$D"
mkdir -p "$D/mnt/raftfs"
ip link set lo up
ip address add "$ADDRESS/32" dev lo
tar -C /usr/include -cf "$D/tree.tar" linux asm-generic
start_raftfs
for system in $PEERS; do
	mkdir "$D/mnt/$system"
	"start_$system"
done
for system in raftfs $PEERS; do
	"$load" "$D/mnt/$system/bench" prepare
done
for work in $WORKS; do
	for round in $(seq "$ROUNDS"); do
		for system in raftfs $PEERS; do
			echo "$round $system $(once "$work" "$D/mnt/$system/bench")"
		done
	done >"$D/values"
	figures "$work" <"$D/values" | awk -v options="${OPTIONS:-}" \
		-f tests/bench/targets.awk tests/bench/targets.txt -
done
