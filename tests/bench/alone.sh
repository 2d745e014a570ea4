# Sourced by a benchmark that runs a cluster in $D: starts it again with network,
# mounts and processes of its own, so that nothing is left behind. Needs root.
# shellcheck shell=bash
name=$(basename "$0" .sh)
cd "$(dirname "$0")/../.." || exit
B=$(realpath "${B:-build}")
if [ -z "${BENCH_ALONE:-}" ]; then
	export BENCH_ALONE=1 B
	exec unshare --net --mount --pid --fork --kill-child --mount-proc \
		bash "tests/bench/$name.sh"
fi
D=$B/bench-$name

rfs() { "$B/raftfs" -d "$D" "$@"; }
cluster() { "$B/raftfs" cluster "$@" --dir "$D" >/dev/null; }

remove_cluster() {
	umount -l "$D/mnt" 2>/dev/null || true
	cluster down 2>/dev/null || true
	rm -rf "$D"
}

trap remove_cluster EXIT
ip link set lo up
rm -rf "$D"
