#!/usr/bin/env bash
# Concurrent programs on three mounts get the results of a local disk: see model.py.
#
#	RAFTFS_SEED=7 RAFTFS_STEPS=20000 bash tests/system/run.sh model_test.sh
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised attr_timeout "the first mount shows changes late" "random steps" "followers" "O_CREAT"
seed=${RAFTFS_SEED:-1}
steps=${RAFTFS_STEPS:-1500}

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mount_node() { mount_tree "$(sockets_from "$1")" "$W/m$1"; }
for_each mount_node 1 2 3 && mkdir "$W/local" "$W/m1/model"
ok "the tree is mounted three times" $?
[ "$failed" = 0 ] || exit

ulimit -n hard # the model keeps each local inode open
timeout -k 5 $((200 + steps / 10)) python3 tests/system/mount/model.py "$seed" "$steps" \
	"$W/steps" "$W/local" "$W"/m{1,2,3}/model >"$W/model.out" 2>&1
status=$?
if [ "$status" != 0 ]; then
	echo "RAFTFS_SEED=$seed RAFTFS_STEPS=$steps MOUNT_MODE=$MOUNT_MODE; all steps: $W/steps"
	grep -q '^ok: random steps' "$W/model.out" || tail -n 50 "$W/steps"
fi
count_results "$W/model.out"
[ "$status" -le 1 ] && [ "$(grep -cE '^(not )?ok:' "$W/model.out")" = 3 ]
ok "the model came to its end" $?
