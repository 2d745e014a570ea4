#!/usr/bin/env bash
# make bench-races: provokes the races that Linux leaves to a FUSE mount, with -o lease
# and with -o nolease, and prints "race NAME OPTION: STALE stale of N". It needs two
# processors, and takes the second one away from all other work for seconds.
#
#	late-lookup	a caller is 1.6 s late inside the kernel, during a recall
#	late-stopped	it is 1 s late, and the mount is stopped
#	late-unlink	it is 1 s late in its own unlink
#	aimed		two fstat are aimed at one moment
#	stat, read	looks overlap while another mount changes the file
#	write		a write is seen here before it is seen elsewhere
#
# racelate.c and racepair.c have the details.
#
#	RACES="aimed read" OPTIONS=lease	these alone
#	ROUNDS=3 EACH=20			of the late ones; seconds of each other
set -eu
shopt -s inherit_errexit
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
RACES=${RACES:-late-lookup late-stopped late-unlink aimed stat read write}
OPTIONS=${OPTIONS:-lease nolease}
ROUNDS=${ROUNDS:-3}
EACH=${EACH:-20}
export RAFTFS_NOSUSPEND=1 # no sleep hook reaches these namespaces
declare -A pid=()

mount_on() { # node here|there option
	mkdir -p "$D/mnt/$2"
	taskset -c 0 "$B/raftfs-mount" -f -o "$3" "$D/$1/run/files.sock" "$D/mnt/$2" \
		2>>"$D/$2.log" &
	pid[$2]=$!
	until mountpoint -q "$D/mnt/$2"; do
		kill -0 $! || { cat "$D/$2.log" >&2 && exit 1; }
		sleep 0.05
	done
}

# Prints "STALE N".
once() { # race option
	local common
	mount_on n1 here "$2"
	mount_on n2 there "$([ "$1" = late-unlink ] && echo lease || echo nolease)"
	common=$(mktemp -d "$D/mnt/there/XXXXXX")
	common=("$D/mnt/here/${common##*/}" "$common" "$2" "$D/n3/run/files.sock")
	case $1 in
	late-lookup) "$B/tests/bench/racelate" lookup "${common[@]}" "${pid[here]}" 1600 ;;
	late-stopped) "$B/tests/bench/racelate" stopped "${common[@]}" "${pid[here]}" 1000 ;;
	late-unlink) "$B/tests/bench/racelate" unlink "${common[@]}" "${pid[there]}" 1000 ;;
	*) "$B/tests/bench/racepair" "$1" "${common[@]}" "$EACH" ;;
	esac
	umount -ic "$D/mnt/here" "$D/mnt/there"
	wait "${pid[@]}"
}

# The nodes must commit while the second processor is taken away, and a disk may need it.
mkdir -p "$D"
mount -t tmpfs none "$D"
D=$D/cluster
taskset -c 0 "$B/raftfs" cluster up --nodes 3 --dir "$D" >/dev/null
mkdir "$D/mnt"
mount -t tmpfs none "$D/mnt" # so that its unmount at the end takes both mounts along
echo "Linux $(uname -r)"
for race in $RACES; do
	for option in $OPTIONS; do
		rounds=1
		[[ $race != late-* ]] || rounds=$ROUNDS
		for _ in $(seq "$rounds"); do once "$race" "$option"; done >"$D/values"
		awk -v name="$race $option" '{ stale += $1; all += $2 }
			END { print "race " name ":", stale, "stale of", all }' "$D/values"
	done
done
