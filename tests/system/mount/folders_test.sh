#!/usr/bin/env bash
# With -o commit, the data of many large files travels as one stream (H17, H18).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh
needs_fuse

FILES=24
world 3
far_admit
start 1 2 3
has_risen() { [[ $(rfs 2 status) == *'cluster version 33'* ]]; }
mkdir "$W/"{source,near,far}
for ((i = 0; i < FILES; i++)); do
	head -c $((i % 8 ? 100000 + i * 17001 : 2200000 + i)) /dev/urandom >"$W/source/$i"
done
wait_until 60 serving && wait_until 30 has_risen && mount_tree "$W/n3/run/files.sock" "$W/other"
mounts+=("$W/near" "$W/far")
where=$W/n2/raftfs.conf
! in_mode remote || where=$(sockets_from 2) # that client knows only the named nodes
"$ON" 2 "$MOUNT" -f -o commit=5,timeout=60 "$where" "$W/near" 2>"$W/near.log" &
serving_pid=$!
wait_until 20 mountpoint -q "$W/near" &&
	in_node 1 "$MOUNT" -o commit=5,timeout=60 "$W/far.conf" "$W/far"
ok "a node and a remote client have a mount with -o commit" $?

# The look from another node recalls the delegation.
is_whole() { diff -r "$W/source" "$W/other/$1"; }
copy() { cp -a "$W/source" "$W/$1/$2"; } # mount name
put() { rfs 2 put -r "$W/source" "/$1" 2>/dev/null; }

# Only a bundle with chunks of mixed lengths is so long.
bundled_count() { find "$W"/n?/data/storaged/chunks -name '*.chunk' -size +295M | wc -l; }
round=0
shares_bundles() { # command, without the folder's name
	local before
	before=$(bundled_count)
	"$@" "shared$((++round))" && is_whole "shared$round" || has_differed=1
	(($(bundled_count) > before))
}
has_differed=0
for command in "copy near" "copy far" put; do
	# shellcheck disable=SC2086 # words
	wait_until 60 shares_bundles $command
	ok "$command: the files share bundles" $?
done
ok "another node reads every copy" $has_differed

mkdir "$W/near/tar" && tar -C "$W/source" -c . | tar -C "$W/near/tar" -x &&
	diff -r "$W/source" "$W/near/tar" && is_whole tar
ok "writes across windows are read back at once" $?

mkdir "$W/other/quota" && rfs 1 quota set /quota bytes=8MiB &&
	wait_until 30 eval "! copy near quota/\$((++round)) 2>'$W/error'" &&
	grep -q 'quota exceeded' "$W/error" && sync "$W/near"
ok "a quota refuses the program, and no accepted data" $?

rfs 1 mkdir /small && rfs 1 quota set /small bytes=1MiB && ! rfs 2 put -r "$W/source" /small/put 2>"$W/error" &&
	grep -Eq 'files?, (0\.[0-9]|1\.0) MiB|put: 0 files in' "$W/error"
ok "put -r does not count refused data" $?

copy near upgraded && in_node 2 "$(readlink /proc/$serving_pid/exe)" --upgrade "$W/near" >/dev/null &&
	is_whole upgraded
ok "an upgrade of the mount keeps the files" $?

copy near crashed && kill -KILL "$serving_pid" && sync "$W/near/crashed" && is_whole crashed
ok "so does a crash of its process" $?

copy near moved && crash 2 && sync "$W/near/moved" && is_whole moved
ok "and a crash of its node" $?
