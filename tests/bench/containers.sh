#!/usr/bin/env bash
# make bench-containers: fio in a pod's volume, beside fio on a mount of the pod's host.
#
# containers.WORK is the pod's rate over the host's: the median of ROUNDS pairs, whose
# order alternates. Writes are timed until they are synced. The volume has a quota and the
# driver's options; the host's mount has neither. Both read the same file.
#
#	ROUNDS=15 WORKS="write read fsync create"
# shellcheck source=tests/real/containers/kubernetes.sh
. "$(dirname "$0")/../real/containers/kubernetes.sh"
ROUNDS=${ROUNDS:-15}

declare -A FIO_OPTIONS=(
	[write]='--filename=big --rw=write --bs=1M --size=128M --end_fsync=1 --fallocate=none'
	[read]='--filename=big --rw=read --bs=1M --size=128M --loops=4 --invalidate=1'
	[fsync]='--filename=small --rw=randwrite --bs=4k --size=4M --fsync=1 --unlink=1'
	[create]='--ioengine=filecreate --nrfiles=500 --filesize=4k --openfiles=1 --create_on_open=1 --unlink=1'
)

rate() { # pod|host work
	local fio=(on_host 1 fio --directory=/mnt/tree)
	[ "$2" != read ] || fio[-1]+=/fio
	[ "$1" = host ] || fio=(kube exec fio -- fio --directory=/data)
	# shellcheck disable=SC2086 # a list of options
	"${fio[@]}" --name="$2" --output-format=json ${FIO_OPTIONS[$2]} |
		jq -en 'input | .jobs[0] | select(.error == 0) | .read.iops + .write.iops'
}

measure() { # work
	local round host pod
	for ((round = 0; round < ROUNDS; round++)); do
		if ((round % 2)); then
			host=$(rate host "$1") && pod=$(rate pod "$1")
		else
			pod=$(rate pod "$1") && host=$(rate host "$1")
		fi || return
		echo "$pod $host"
	done >"$W/$1.rates"
	awk '{ print $1 / $2 }' "$W/$1.rates" | sort -n | awk -v work="$1" '{ v[NR] = $1 } END {
		printf "pairs of %s: %.2f to %.2f\n", work, v[1], v[NR]
		printf "figure containers.%s %.2f\n", work, v[int((NR + 1) / 2)] }' |
		awk -f tests/bench/targets.awk tests/bench/targets.txt -
}

set_up() {
	busybox_image fio && start_kubernetes 1 && make_leader 1 &&
		kube apply -f contrib/kubernetes/driver.yaml && static_volume fio &&
		rfs 1 quota set /fio bytes=10GiB && claim fio ReadWriteMany &&
		pod fio 1 fio 'sleep 1000000' && is_ready fio &&
		on_host 1 mkdir /mnt/tree && on_host 1 raftfs-mount /etc/raftfs/raftfs.conf /mnt/tree
}

needs fio
cluster 3
succeeds "a pod and its host have mounts" set_up || exit 1
for work in ${WORKS:-write read fsync create}; do
	measure "$work"
	ok "fio runs the work $work" $?
done
