#!/usr/bin/env bash
# make bench-lan: raftfs, MooseFS and CephFS on hosts with limited links and slow syncs.
# Each host is a network namespace. The systems take turns, with three copies. raftfs has
# -o fast, and the others their defaults. lan_works.py has the works, and targets.txt the targets.
#
#	row		Mbit/s	ms for a sync	works
#	wire		100	0		streams, random writes, three readers, flushes
#	five		100	0		streams, with five nodes and without peers
#	fast		1000	4		programs that walk a tree
#	cpu		any	0		a large file
#	sizes		any	4		folders with files of about one size
#	sizes_cpu	any	0		the same
#	sizes_link	100	4		the same, only written, and without peers
#	shared		1000	4		two hosts in one database or directory, SQLite's WAL,
#						appends, old trees, and requests for a snapshot
#	distant		1000	4		git status, grep -r and ls -l on a client with a round
#						trip of 20 ms; without the peer "default"
#
# lan_sharing.py has the works of the last two rows.
#
# The next rows run only on request, and have no other systems; lan_roles.py has their works.
# Host 3 is a witness with 20 ms for a sync, except in pgbench and chunk_dir.
#
#	witness		1000	4		streams, trees and pgbench, with 10 Mbit/s for the witness;
#						the peer "equal" has three equal nodes
#	witness_wire	100	0		the streams of wire, with 10 Mbit/s for the witness
#	witness_size	any	0		the disk and memory of a witness with 10 Mbit/s
#	witness_back	any	0		the costs of a data node's return in a large tree,
#						divided by those in the peer "small"
#	pgbench		1000	4		pgbench on three equal nodes
#	chunk_dir	200	20, only there	small syncs beside a stream; the peer "one_disk"
#						has no chunk_dir
#
# Names are lan.ROW.PLACE.WORK.SYSTEM; above 1, a ratio means that raftfs is faster, except
# for counts of round trips. The peer "default" is raftfs without options, in the rows with -o fast.
#
#	ROWS="wire fast" ROUNDS=3 PEERS="default moosefs cephfs"
#	MBIT=40 SYNC_MS=10	in place of the row's; choose links that the processors can fill
#	PLACES="node client"	where the programs walk their trees and copy their folders
#	SIZES="400 3000"	KiB of the folders' files; each is drawn within 30 %
#	NAMES="80000 100000"	the sizes of the directories that the row distant lists; 5000 by default
#	FROM=DIRECTORY		the programs of another build
#	AGAINST=DIRECTORY	another build as the only peer, "other"; each turn has a new cluster
#	WINDOW=1		raftfs has the default window, and the only peer, "no_window", has none;
#				each turn has a new cluster. The row pgbench is made for this
#	TREE=/usr/include/linux	the files of the rows fast and witness
#	WITNESS_MBIT=0		in place of the 10; 0 is no limit
#	FILES=1000000 FILE_BYTES=1024 DATA_MB=10000	for witness_size; large files add the rest
#	TREE_FILES="10000 200000"			for witness_back
set -eu
shopt -s inherit_errexit
cd "$(dirname "$0")/../.."
B=$(realpath "${B:-build}")
D=$B/bench-lan
FROM=${FROM:-$B}
ROWS=${ROWS:-wire five fast cpu sizes sizes_cpu sizes_link shared distant}
PEERS=${PEERS-default moosefs cephfs}
AGAINST=${AGAINST:-}
WINDOW=${WINDOW:-}
[ -z "$AGAINST$WINDOW" ] || PEERS=
declare -A table=( # nodes, Mbit/s, ms for a sync, mount options, Mbit/s of a witness
	[wire]="3 100 0 fast"
	[five]="5 100 0 fast"
	[fast]="3 1000 4 fast"
	[cpu]="3 0 0 fast"
	[sizes]="3 0 4 fast"
	[sizes_cpu]="3 0 0 fast"
	[sizes_link]="3 100 4 fast"
	[shared]="3 1000 4 fast"
	[distant]="3 1000 4 fast"
	[witness]="3 1000 4 fast 10"
	[witness_wire]="3 100 0 fast 10"
	[witness_size]="3 0 0 defaults 10"
	[witness_back]="3 0 0 defaults 0"
	[pgbench]="3 1000 4 fast"
	[chunk_dir]="3 200 20 defaults"
)
declare -A references=([witness]=equal [chunk_dir]=one_disk)
ROLE_ROW='witness[a-z_]*|pgbench|chunk_dir'
[[ ! $ROWS =~ ^(($ROLE_ROW) *)+$ ]] || PEERS=
WITNESS=3
WITNESS_SYNC_MS=20
# Host 1 leads. The hosts from 6 on are only clients.
HOSTS=(1 2 3 4 5 6 7 8)
MOUNTING=(2 3 6 7 8)
FAR=9
FAR_ONE_WAY_MS=10
[[ " $ROWS " != *" distant "* ]] || HOSTS+=("$FAR")
export RAFTFS_NOSUSPEND=1 # no sleep hook reaches these namespaces
# shellcheck source=tests/bench/fs_peers.sh
. tests/bench/fs_peers.sh

refuse() {
	echo "bench-lan: $1" >&2
	exit 2
}

if [ -z "${LAN_ALONE:-}" ]; then
	[[ $UID = 0 && -c /dev/fuse ]] || refuse "needs root and /dev/fuse"
	for row in $ROWS; do
		[ -n "${table[$row]:-}" ] || refuse "there is no row \"$row\"; the rows are: ${!table[*]}"
		[[ -z $AGAINST || ! $row =~ witness|chunk_dir ]] || refuse "the row $row cannot run with AGAINST"
		[[ -z $WINDOW || -z $AGAINST && ! $row =~ witness|chunk_dir ]] ||
			refuse "WINDOW cannot run with AGAINST, or in the row $row"
	done
	for peer in $PEERS; do
		[[ $peer =~ ^(default|moosefs|cephfs)$ ]] || refuse "the peers are default, moosefs and cephfs"
	done
	[[ -z $AGAINST || -x $AGAINST/raftfs-mount ]] || refuse "AGAINST=$AGAINST has no built raftfs-mount"
	# shellcheck disable=SC2046 # a list of names
	RUNLEVEL=1 sh tests/runner/deps.sh fuse3 git iproute2 python3 rsync $(packages_of "$PEERS") \
		$([[ ! " $ROWS " =~ \ (witness|pgbench)\  ]] || echo postgresql)
	rm -rf "$D"
	trap 'rm -rf "$D"' EXIT
	LAN_ALONE=1 B=$B unshare --net --mount --pid --fork --kill-child --mount-proc bash tests/bench/lan.sh
	exit
fi

# --- the hosts

address_of() { echo "10.77.11.$1"; }
on() { nsenter --net="$D/host$1" "${@:2}"; }
as_server() { on "$1" env "SLOWSYNC_FILE=$D/disk/ms" "LD_PRELOAD=$B/slowsync.so" "${@:2}"; }

# The program counts the round trips in $D/trips.
make_long_link() { # host
	"$B/tests/system/programs/delay" "port$1" "$FAR_ONE_WAY_MS" eth0 "$D/trips" >"$D/delay" &
	try_until 10 grep -q ready "$D/delay"
	ip link set "port$1" master switch
	ip link set eth0 netns "$D/host$1"
}

make_hosts() {
	local host
	ip link add switch up type bridge
	for host in "${HOSTS[@]}"; do
		touch "$D/host$host"
		unshare --net="$D/host$host" ip link set lo up
		if [ "$host" = "$FAR" ]; then
			make_long_link "$host"
		else
			ip link add "port$host" up master switch type veth peer name eth0 netns "$D/host$host"
		fi
		on "$host" ip address add "$(address_of "$host")/24" dev eth0
		on "$host" ip link set eth0 up
	done
}

# In both directions, with a queue of 20 ms.
limit_links() { # Mbit/s or 0, hosts...
	local host queue=(tbf rate "$1mbit" burst 128k latency 20ms)
	[ "$1" != 0 ] || queue=(noqueue)
	for host in "${@:2}"; do
		tc qdisc replace dev "port$host" root "${queue[@]}"
		on "$host" tc qdisc replace dev eth0 root "${queue[@]}"
	done
}

# --- raftfs

new_key() { "$FROM/raftfs" keygen "$D/raftfs/$1.key" | grep 'key *='; }
rfs() { "$FROM/raftfs" -c "$D/raftfs/h1/raftfs.conf" "$@"; }
is_witness() { [[ $layout = witness* && $1 = "$WITNESS" ]]; } # host

has_scrubbed() {
	local status
	status=$(rfs --json scrub status) && [[ $status = *'"has_ended":true'* && $status != *'"running":true'* ]]
}

describe_cluster() { # nodes
	local host
	echo 'cluster { id = bench }'
	for host in "${HOSTS[@]}"; do
		if ((host <= $1)); then
			echo "node h$host { id = $host address = $(address_of "$host") $(new_key "$host")"
			! is_witness "$host" || echo 'role = witness'
			echo '}'
		else
			echo "client h$host { allow = rw:/ squash = none $(new_key "$host") }"
		fi
	done
}

# Prints a script, so that a work can start the node again.
describe_start() { # host, its directory
	local disk=("SLOWSYNC_FILE=$D/disk/ms")
	! is_witness "$1" || disk=("SLOWSYNC_FILE=$D/disk/witness_ms")
	[[ ! $layout =~ chunk_dir|one_disk ]] || disk+=("SLOWSYNC_BELOW=$2/chunks")
	printf '%q ' nsenter --net="$D/host$1" env "${disk[@]}" "LD_PRELOAD=$B/slowsync.so" \
		setsid -f "$FROM/raftfs-supervisor" -c "$2/raftfs.conf"
	printf '</dev/null >>%q 2>&1\n' "$2/log"
}

start_raftfs() { # nodes
	local host cluster home
	mkdir "$D/raftfs"
	cluster=$(describe_cluster "$1")
	for host in "${HOSTS[@]}"; do
		home=$D/raftfs/h$host
		mkdir "$home"
		printf '%s\n' "self = h$host" "key_file = \"$D/raftfs/$host.key\"" "$cluster" >"$home/raftfs.conf"
		((host <= $1)) || continue
		mkdir -p "$home"/{data,run}
		printf '%s\n' "data_dir = \"$home/data\"" "run_dir = \"$home/run\"" >>"$home/raftfs.conf"
		if [ "$layout" = chunk_dir ]; then
			mkdir "$home/chunks"
			touch "$home/chunks/accept-disk"
			echo "chunk_dir = \"$home/chunks\"" >>"$home/raftfs.conf"
		fi
		describe_start "$host" "$home" >"$home/start"
		bash "$home/start"
	done
	try_until 60 rfs status
	try_until 60 rfs leader transfer --force h1
	try_until 60 has_scrubbed
	[[ -z $WINDOW || $layout = no_window ]] || try_until 60 rfs snapshot window default
}

mount_raftfs() { on "$1" "$FROM/raftfs-mount" -o "$options" "$D/raftfs/h$1/raftfs.conf" "$2"; }
mount_default() { options=defaults mount_raftfs "$@"; }

stop_raftfs() {
	local place pid supervisors
	findmnt -lno TARGET -t fuse.raftfs,fuseblk.raftfs | while read -r place; do
		on "${place##*.}" "$FROM/raftfs-mount" -u "$place"
	done
	mapfile -t supervisors < <(awk '{ print $1 }' "$D"/raftfs/h*/run/supervisor.pid)
	kill "${supervisors[@]}"
	for pid in "${supervisors[@]}"; do try_until 60 test ! -e "/proc/$pid"; done
	rm -rf "$D/raftfs"
}

# --- the rows

mount_everywhere() { # system
	local host
	for host in "${MOUNTING[@]}"; do
		mkdir -p "$D/mnt/$1.$host"
		"mount_$1" "$host" "$D/mnt/$1.$host"
	done
}

# Prints a script with the arguments SYSTEM HOST DIRECTORY, so that a work can make a new mount.
describe_mount() {
	declare -p D FROM options
	declare -f on address_of try_until has_three_copies mount_{raftfs,moosefs,cephfs}
	# shellcheck disable=SC2016 # for the script
	echo '"mount_$1" "${@:2}"'
}

# Prints the lines of the works. It uses the variables of run_row.
measure() { # rounds, row, options of lan_works.py...
	limit_links "$mbit" "${HOSTS[@]}"
	! is_witness "$WITNESS" || limit_links "$witness_mbit" "$WITNESS"
	start_raftfs "$nodes"
	mount_everywhere raftfs
	describe_mount >"$D/mount"
	[[ $peers != *default* && $2 != witness && $2 != pgbench ]] || mount_everywhere default
	# shellcheck disable=SC2086 # lists
	python3 -B "tests/bench/$works.py" "$2" "$D" "${@:3}" --mbit "$mbit" --rounds "$1" --raftfs "$FROM/raftfs" \
		--tree "${TREE:-/usr/include/linux}" --places ${PLACES:-node client} --systems raftfs $peers \
		--sizes ${SIZES:-16 100 400 3000 20000}
	stop_raftfs
}

# Each turn has a new cluster, of another build or layout. They also take turns in going first.
measure_both() { # as measure
	local round system order=(raftfs "$reference")
	local -A builds=([other]=$AGAINST) layouts=([raftfs]=$layout)
	for ((round = 1; round <= $1; round++)); do
		for system in "${order[@]}"; do
			FROM=${builds[$system]:-$FROM} layout=${layouts[$system]:-$system} measure 1 "${@:2}" >"$D/turn"
			sed "s/ 1 raftfs / $round $system /" "$D/turn"
		done
		order=("${order[1]}" "${order[0]}")
	done
}

run_row() { # row, options of lan_works.py...
	local nodes mbit sync_ms options witness_mbit peers=$PEERS works=lan_works layout=$1
	local reference=${references[$1]:-${AGAINST:+other}${WINDOW:+no_window}} MOUNTING=("${MOUNTING[@]}")
	read -r nodes mbit sync_ms options witness_mbit <<<"${table[$1]}"
	[[ ! $1 =~ $ROLE_ROW ]] || works=lan_roles peers='' MOUNTING=(1 2 6)
	[ "${witness_mbit:-0}" = 0 ] || witness_mbit=${WITNESS_MBIT:-$witness_mbit}
	[ "$mbit" = 0 ] || mbit=${MBIT:-$mbit}
	[[ ! $1 =~ shared|distant ]] || works=lan_sharing
	[[ $options != defaults && $1 != distant ]] || peers=${peers/default/}
	[[ $nodes = 3 && $1 != sizes_link ]] || peers=
	echo "row $1: $nodes nodes, $mbit Mbit/s, ${SYNC_MS:-$sync_ms} ms more for a sync," \
		"-o $options${witness_mbit:+; the witness has $witness_mbit Mbit/s and $WITNESS_SYNC_MS ms}"
	echo "${SYNC_MS:-$sync_ms}" >"$D/disk/ms"
	"measure${reference:+_both}" "${ROUNDS:-3}" "$@" >"$D/values"
	sort -s -k 1,1 "$D/values" | awk -f tests/bench/figures.awk |
		awk -f tests/bench/targets.awk tests/bench/targets.txt -
}

# The disk's counter includes all programs, so only the nodes and one writer run.
count_flushes() { # place, its host
	local PEERS='' MOUNTING=("$2")
	run_row wire --flushes "$1"
}

# The copies here would keep other mounts from ending.
umount -acil -t fuse.raftfs,fuseblk.raftfs
mkdir -p "$D/disk"
echo "$WITNESS_SYNC_MS" >"$D/disk/witness_ms"
trap 'tail -n 5 "$D/setup.log" >&2' ERR
make_hosts
if [[ " $ROWS " = *" wire "* && -z $WINDOW ]]; then
	count_flushes node 2
	count_flushes client 6
fi
for peer in ${PEERS/default/}; do
	"start_$peer"
	mount_everywhere "$peer"
done
for row in $ROWS; do run_row "$row"; done
