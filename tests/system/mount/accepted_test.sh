#!/usr/bin/env bash
# A quota refuses nothing that write(2) has accepted. Between write and write-back, one quota
# is lowered, one is filled and one is set, links are cut, sessions end and a mount crashes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

needs_fuse
NAMES=(local local-fast remote remote-fast)
program() { python3 tests/system/mount/accepted.py "$@"; }
is_counted() { omits '"counting": *true' rfs 1 --json quota list; }

world 2 1
chmod 755 "$W"
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }" node_conf 1 >"$W/n1/raftfs.conf"
sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' "$W/n1/raftfs.conf" >"$W/n2/raftfs.conf"
start 1
wait_until 60 serving
mount_tree "$(sockets_from 1)" "$W/other" commit=0 && mkdir "$W/other/"{lowered,new} &&
	(cd "$W/other/lowered" && mkdir "${NAMES[@]}" && cd ../new && mkdir -m 777 "${NAMES[@]}") &&
	rfs 1 quota set /lowered bytes=1GiB && rfs 1 quota set user=1001 bytes=160MiB &&
	wait_until 30 is_counted
ok "a directory and a user have quotas" $?

declare -A mounter writer
for name in "${NAMES[@]}"; do
	options=session=6s where=$W/n1/run/files.sock node=1
	[[ $name != *fast ]] || options+=,fast
	[[ $name != remote* ]] || where=$W/n2/raftfs.conf node=2
	mkdir "$W/$name" && mounts+=("$W/$name")
	"$ON" "$node" "$MOUNT" -f -o "$options" "$where" "$W/$name" 2>"$W/$name.log" &
	mounter[$name]=$!
	wait_until 30 mountpoint -q "$W/$name"
done
for name in "${NAMES[@]}"; do
	wait_until 240 test -e "$W/go" | program write "$W/$name" "$name" "${mounter[$name]}" >"$W/$name.out" &
	writer[$name]=$!
	wait_until 30 grep -q written "$W/$name.out"
	ok "$name: write has accepted the data" $?
done

cut 2 1
kill -CONT "${mounter[remote]}" "${mounter[remote-fast]}"
program fill "$W/other/filler" && rfs 1 quota set /lowered bytes=1 &&
	rfs 1 quota set /new bytes=1 files=1
ok "meanwhile the quotas lose all room" $?
kill -KILL "${mounter[local]}"
kill -CONT "${mounter[local-fast]}"
heal
touch "$W/go"

for name in "${NAMES[@]}"; do
	wait "${writer[$name]}"
	ok "$name: fsync succeeds, and the next write fails" $?
	program check "$W/other" "$name"
	ok "$name: the cluster has all the data" $?
	program refuse "$W/$name/lowered/$name/sparse"
	ok "$name: nobody reads the bytes of a refused write" $?
done
for name in "${NAMES[@]}"; do
	program map "$W/$name/lowered/$name/mapped" &&
		cmp "$W/other/lowered/$name/"{mapped,large}
	ok "$name: mapped pages may overdraw the quota too" $?
done
for name in "${NAMES[@]}"; do umount "$W/$name"; done
