#!/usr/bin/env bash
# A node has further file systems below data_dir. It is full when any of them is.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

extra_conf='raft { segment = 8MiB } storage { reserve = 8MiB map = 1GiB }'
world 1
dirs=(storaged storaged/chunks raftd)
for dir in "${dirs[@]}"; do
	mkdir "$W/n1/data/$dir" && mount -t tmpfs -o size=48m,mode=700 raftfs-test "$W/n1/data/$dir" || exit 1
	mounts+=("$W/n1/data/$dir")
done
start 1
wait_until 60 serving
ok "the node serves" $?

for dir in "${dirs[@]}"; do
	head -c 48M /dev/zero 2>/dev/null >"$W/n1/data/$dir/other"
	wait_until 10 all_say "file system of data_dir/$dir\$" &&
		rfs 1 put "$SELF" /file 2>&1 | grep -qi 'no space'
	ok "with $dir full, the status names it, and data is refused" $?
	rm "$W/n1/data/$dir/other"
	wait_until 10 rfs 1 put "$SELF" /file
	ok "with room there, data is accepted" $?
done
