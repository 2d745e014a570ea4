#!/usr/bin/env bash
# make bench-fs: the mount of a three-node cluster on this machine, beside its peers.
# Each work is done on one system after the other, ROUNDS times.
#
#	gluster, moosefs	Debian's, with three copies; MooseFS does not sync to disk
#	cephfs			likewise, by ceph-fuse; it syncs as raftfs does
#	bindfs			one FUSE layer on the local disk
#	dd			three dd conv=fsync at the same time
#	default, nolease	raftfs without options, or with nolease in place of lease
#	earlier			a second cluster, of the programs in the directory FROM; not remote
#
# Names: fs.WORK.SYSTEM is the median of what that system did a second (MiB for write,
# first and read, which read it for the first time and again; of "list", whole listings
# of 10,000 files with their attributes). fs.WORK.ratio_SYSTEM is the median of the ratio
# within a round; above 1, raftfs is faster. The rows remote, commit and nolease put
# their name after "fs". targets.txt has the targets.
#
#	ROUNDS=5 EACH=1		rounds, and seconds of each work
#	ROWS="warm remote"	these rows of the table below; all by default
#	WORKS="stat create"	these works, in place of those of the rows
#	PEERS="moosefs bindfs"	beside these, likewise
#	OPTIONS=attr_timeout=1	mount options of raftfs, in place of the row's
#	NODE=leader		mount the leader; a follower by default
#	RTT_MS=1 MIB=256	round trip of the remote mount; size of the large file
#
# WORKS, PEERS or OPTIONS without ROWS select the row "plain".
set -eu
shopt -s inherit_errexit
cd "$(dirname "$0")/../.."
B=$(realpath "${B:-build}")
# shellcheck source=tests/bench/fs_peers.sh
. tests/bench/fs_peers.sh

LOOKS="stat list git_status open"
CHANGES="chmod rename unlink mkdir"
TREES="create create8 untar git_commit rm_r"
DATA="randread sync sqlite first read"
PROGRAMS="bulk mke2fs link qcow2 random sync8 pg_init pg_clients"
OTHERS="gluster moosefs cephfs bindfs"
declare -A table=( # options | works | peers
	[warm]="fast|$LOOKS|$OTHERS"
	[remote]="fast|$LOOKS|moosefs bindfs"
	[commit]="fast|$CHANGES $TREES|moosefs cephfs bindfs"
	[durable]="lease|$CHANGES|$OTHERS"
	[nolease]="nolease|$LOOKS|$OTHERS"
	[write]="fast|write|dd $OTHERS"
	[shared]="lease|shared|nolease"
	[programs]="fast|$PROGRAMS|default moosefs cephfs"
	[rest]="lease|$TREES $DATA|$OTHERS"
	[plain]="lease|$LOOKS $CHANGES $TREES write $DATA|$OTHERS"
)
[ -z "${WORKS:-}${PEERS:-}${OPTIONS+set}" ] || ROWS=${ROWS:-plain}
ROWS=${ROWS:-warm remote commit durable nolease write shared programs rest}

read_row() { # row; sets options, works and peers
	if [ -z "${table[$1]:-}" ]; then
		echo "bench-fs: there is no row \"$1\"; the rows are: ${!table[*]}" >&2
		exit 2
	fi
	IFS='|' read -r options works peers <<<"${table[$1]}"
	options=${OPTIONS-$options}
	works=${WORKS:-$works}
	peers=${PEERS:-$peers}
}

install_packages() {
	local packages=(fuse3 git sqlite3 nftables)
	for row in $ROWS; do
		read_row "$row"
		# shellcheck disable=SC2207 # a list of names
		packages+=($(packages_of "$peers"))
		[ "$row" != programs ] || packages+=(e2fsprogs fio postgresql qemu-utils)
	done
	RUNLEVEL=1 sh tests/runner/deps.sh "${packages[@]}"
}

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	echo "bench-fs needs root and /dev/fuse" >&2
	exit 1
fi
# Network, mounts and processes of our own: nothing is left behind, and GlusterFS
# gets an address that is not loopback's.
if [ -z "${FS_ALONE:-}" ]; then
	install_packages
	export FS_ALONE=1 B
	exec unshare --net --mount --pid --fork --kill-child --mount-proc \
		bash tests/bench/fs.sh
fi
D=$B/bench-fs
ADDRESS=10.77.9.1
ROUNDS=${ROUNDS:-5}
EACH=${EACH:-1}
RTT_MS=${RTT_MS:-1}
MIB=${MIB:-256}
export RAFTFS_NOSUSPEND=1 # no sleep hook reaches these namespaces
# shellcheck source=tests/bench/fs_remote.sh
. tests/bench/fs_remote.sh
# shellcheck source=tests/bench/fs_works.sh
. tests/bench/fs_works.sh
# shellcheck source=tests/bench/fs_programs.sh
. tests/bench/fs_programs.sh

# All hosts are this one.
on() { "${@:2}"; }
as_server() { on "$@"; }
address_of() { echo "$ADDRESS"; }

finish() {
	local status=$?
	rm -rf /tmp/raftfs-bench-$$-*
	umount -icl "$D"/{mnt,second,whole}/* "$D/remote.net" 2>/dev/null || true
	"$B/raftfs" cluster down --dir "$D/cluster" >/dev/null 2>&1
	[ ! -d "$D/earlier" ] || "$FROM/raftfs" cluster down --dir "$D/earlier" >/dev/null 2>&1
	rm -rf "$D"
	exit $status
}
trap finish EXIT

# Sets the sockets of the first and the second mount.
start_cluster() {
	local leader nodes
	"$B/raftfs" cluster up --nodes 3 --dir "$D/cluster" >>"$D/setup.log"
	[[ $ROWS != *remote* ]] || admit_client
	leader=$("$B/raftfs" -d "$D/cluster" leader | grep -o 'n[1-3]' | head -n 1)
	mapfile -t nodes < <(printf '%s\n' n1 n2 n3 | grep -v "$leader")
	[ "${NODE:-follower}" != leader ] || nodes[0]=$leader
	first_socket=$D/cluster/${nodes[0]}/run/files.sock
	second_socket=$D/cluster/${nodes[1]}/run/files.sock
}

# Sets the socket of its mounts, on a node of the same role.
start_earlier() {
	local node
	"${FROM:?the peer "earlier" needs it}/raftfs" cluster up --nodes 3 --dir "$D/earlier" \
		--base-port 9100 >>"$D/setup.log"
	node=$("$FROM/raftfs" -d "$D/earlier" leader | grep -o 'n[1-3]' | head -n 1)
	[ "${NODE:-follower}" = leader ] || node=n$((${node#n} % 3 + 1))
	earlier_socket=$D/earlier/$node/run/files.sock
}

# Each variant of raftfs has a directory of its own in the tree, bound to $D/PLACE/SYSTEM.
mount_raftfs() { # mnt|second system options
	local whole=$D/whole/$1-$2 where=$first_socket enter=() programs=$B
	[ "$1" = mnt ] || where=$second_socket
	[ "$row" != remote ] || where=$D/remote.conf enter=(in_remote)
	[ "$2" != earlier ] || where=$earlier_socket programs=$FROM
	mkdir -p "$whole" "$D/$1/$2"
	"${enter[@]}" "$programs/raftfs-mount" ${3:+-o "$3"} "$where" "$whole"
	mkdir -p "$whole/$2"
	mount --bind "$whole/$2" "$D/$1/$2"
	mounted+=("$1/$2")
}

unmount_raftfs() {
	local place
	for place in "${mounted[@]}"; do
		umount -ic "$D/$place"
		"$B/raftfs-mount" -u "$D/whole/${place/\//-}"
	done
	mounted=()
}

# shellcheck disable=SC2086 # works is a list
prepare() { # system
	case $1 in
	dd) ;;
	raftfs | default | nolease | earlier)
		row=plain mount_raftfs mnt "$1" commit=5 # to save time
		"$load" "$D/mnt/$1/bench" prepare $works
		unmount_raftfs
		;;
	*)
		if [ ! -d "$D/mnt/$1" ]; then
			mkdir "$D/mnt/$1"
			"start_$1"
			"mount_$1" 1 "$D/mnt/$1"
		fi
		"$load" "$D/mnt/$1/bench" prepare $works
		;;
	esac
}

mount_variant() { # system
	local own
	case $1 in
	raftfs | earlier) own=$options ;;
	default) own= ;;
	nolease) own=$(sed -E 's/(^|,)(no)?lease//; s/^,?/nolease,/; s/,$//' <<<"$options") ;;
	*) return 0 ;;
	esac
	mount_raftfs mnt "$1" "$own"
	[[ $works != *shared* ]] || mount_raftfs second "$1" "$own"
}

run_row() {
	local name=fs system work round value
	[[ ! $row =~ remote|commit|nolease ]] || name+=.$row
	if [ "$row" = remote ]; then
		make_slow_link
		print_rtt
	fi
	for system in raftfs $peers; do prepare "$system"; done
	for system in raftfs $peers; do mount_variant "$system"; done
	for work in $works; do
		for round in $(seq "$ROUNDS"); do
			for system in raftfs $peers; do
				value=$(once "$work" "$system")
				echo "$name.$work $round $system $value"
			done
		done >"$D/values"
		awk -f tests/bench/figures.awk "$D/values" |
			awk -f tests/bench/targets.awk tests/bench/targets.txt -
	done
	stop_postgres
	unmount_raftfs
}

rm -rf "$D"
mkdir -p "$D/mnt"
ip link set lo up
ip address add "$ADDRESS/32" dev lo
tar -C /usr/include -cf "$D/tree.tar" linux asm-generic
start_cluster
[[ ${PEERS:-} != *earlier* ]] || start_earlier
mounted=()
for row in $ROWS; do
	read_row "$row"
	echo "row $row: -o ${options:-defaults}"
	run_row
done
