#!/usr/bin/env bash
# Backups against a model of the tree: see backup_model.py and backup_model_tree.py.
# RAFTFS_SEED is the first seed, RAFTFS_SEEDS their number, and RAFTFS_STEPS the length of each.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((24600 + $$ % 19 * 5))

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	skip "backup_model_test" "needs root and /dev/fuse"
	exit
fi

before_end() {
	umount -l "$W/run/m" 2>/dev/null
	for cluster in "$W"/run/[ab]; do raftfs cluster down --dir "$cluster" >/dev/null 2>&1; done
	umount -l "$W/run" 2>/dev/null
}

first=${RAFTFS_SEED:-1}
for seed in $(seq "$first" $((first + ${RAFTFS_SEEDS:-2} - 1))); do
	mkdir -p "$W/run" && mount -t tmpfs run "$W/run" && mkdir "$W/run/m" "$W/run/disk" &&
		(cd "$W/run" && python3 -B "$TOP/tests/system/cli/backup_model.py" "$seed" "${RAFTFS_STEPS:-80}" $PORT \
			"$B/wallclock.so") >"$W/log" 2>&1
	status=$?
	if [ $status = 0 ]; then tail -n 1 "$W/log"; else sed 's/^/# /' "$W/log"; fi
	ok "seed $seed: restores and expiry agree with the model" $status
	before_end
done
