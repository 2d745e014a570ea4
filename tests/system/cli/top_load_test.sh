#!/usr/bin/env bash
# raftfs top on n1 names the users, programs and paths behind the load of n2.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 2
extra_conf="client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/secret }"
for n in 1 2; do node_conf $n >"$W/n$n/raftfs.conf"; done
sed 's/^self.*/self = far/; s|/n1/node.key|/far.key|' "$W/n1/raftfs.conf" >"$W/far.conf"
start 1 2
wait_until 60 serving || exit 1
host=n2
! in_mode remote || host=mode
here=$W/mnt/secret
mount_tree "$W/n2/run/files.sock" "$W/mnt" allow_other && mkdir -m 777 "$here" "$here/sub" &&
	mkdir "$W/far" && in_node 1 "$BESIDE" "$B/raftfs-mount" -o fast,allow_other,subdir=/sub "$W/far.conf" "$W/far" &&
	mounts+=("$W/far") && head -c 1M /dev/urandom | rfs 1 put - /secret/large || exit 1

as_user=(setpriv --reuid 4711 --regid 0 --clear-groups)
top=(timeout 900 "$B/raftfs" -c "$W/n1/raftfs.conf" top -i 300ms)
has_row() { # file condition
	tail -n 20 "$W/$1" | jq -enR \
		"[inputs | fromjson? | .load[]] | any($2)"
}
try() { "${@:3}" && sleep 0.4 && has_row "$1" "$2"; } # file condition command...
shows() { # what condition command...
	wait_until 20 try top "${@:2}" || ! tail -n 3 "$W/top" | jq -c .load
	ok "$1" $?
}
row() { echo "[.user, .program, .host, .path] == [\"$1\", \"$2\", \"$3\", \"$TOP/secret/$4\"]"; }

# These two files are open before anybody watches.
exec 3>"$here/early"
(exec -a scribe "$B/tests/system/programs/writer" "$W/n2/run/files.sock" "$TOP/secret/log" \
	write 900 "$W/acked") >/dev/null &
writer=$!
wait_until 20 has_data 2 /secret/log
"${top[@]}" --json >"$W/top" &
watchers=($!)
shows "a program with libraftfs" "$(row root scribe n2 log) and .write_bytes_per_sec > 0" true
rfs 2 mv /secret/log /secret/sub/moved
shows "its file after a rename" "$(row root scribe n2 sub/moved)" true
prints() { "${top[@]}" -n 1 "${@:2}" | grep -E "$1"; } # pattern options...
wait_until 20 prints "^root +scribe +n2 .* $TOP/secret/sub/moved$" &&
	wait_until 20 prints '^root +scribe( +[0-9.]+[kKM]?){5}$' --by user,program
ok "as text, and summed by user and program" $?
finish $writer

shows "a command" "$(row 4711 raftfs n2 large) and .read_bytes_per_sec > 0" \
	"${as_user[@]}" "$B/raftfs" -s "$W/n2/run/files.sock" cat "$TOP/secret/large"
shows "a command on a remote client" "$(row root raftfs far large)" \
	in_node 1 timeout 60 "$B/raftfs" -c "$W/far.conf" cat /large
shows "a write to a file that stays open" "$(row root head $host early)" sh -c 'head -c 9 /dev/zero >&3'
exec 3>&-
# shellcheck disable=SC2016 # for that shell
write() { "${as_user[@]}" sh -c 'exec head -c 5000 /dev/zero >"$0"' "$1"; } # path
shows "a short process, and not the shell that opened its file" \
	"$(row 4711 head $host short) and .write_bytes_per_sec > 0" write "$here/short"
shows "reads that the mount answers itself" "$(row 4711 dd $host large) and .read_bytes_per_sec > 0" \
	"${as_user[@]}" dd if="$here/large" bs=64k iflag=direct
shows "writes to mapped pages" "$(row 4711 python3 $host short) and .write_bytes_per_sec > 0" \
	"${as_user[@]}" /usr/bin/python3 -c 'import mmap, os, sys
pages = mmap.mmap(os.open(sys.argv[1], os.O_RDWR), 0); pages[0] = 1; pages.flush()' "$here/short"
make_and_remove() { mkdir "$1" && touch "$1"/f{1..100} && rm -r "$1"; } # directory
shows "a remote mount with -o fast, in a directory that is gone" \
	"$(row root touch far sub/gone) and .writes_per_sec > 0" make_and_remove "$W/far/gone"
! grep '"program":"raftfs-mount"' "$W/top"
ok "no load is that of a mount" $?
if ! in_mode remote; then
	pid=$(rfs 2 --json sessions | jq --arg at "$W/mnt" '.[] | select(.mount_point == $at).pid')
	"$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" top -i 300ms -n 1 --json |
		jq -e "[.clients[] | select(.name == \"raftfs-mount\").pid] == [$pid]" >/dev/null
	ok "a mount in the background is listed with its present pid" $?
fi

chmod g+rx "$W/n1/run"
"${as_user[@]}" "${top[@]}" --json >"$W/own" &
watchers+=($!)
all_write() { echo x | tee "$here/of-root" && write "$W/far/short" && write "$here/short" &&
	"${as_user[@]}" "$B/raftfs" -s "$W/n2/run/files.sock" ls "$TOP/secret"; }
wait_until 20 try own '.program == "raftfs"' all_write && try own true all_write >/dev/null
has_row own '.user != "4711" or .host != "n2" or .path != null' >/dev/null
[ $? = 1 ] && grep -q '"program":"raftfs"' "$W/own"
ok "another user sees only own programs, and no paths" $?
jq -enR '[inputs | fromjson? | .clients[] | select(.user != "4711" and .user != "(remote)")] |
	all(.name == null and .pid == null)' "$W/own" >/dev/null
ok "nor the processes of other clients" $?
{ rfs 2 metrics; status_of 1; status_of 2; } >"$W/public"
grep -q raftfs_ "$W/public" && ! grep -E '/secret/|scribe|"head"' "$W/public"
ok "status and metrics have none of it" $?
rfs 1 top --by colour 2>/dev/null
ok "top --by colour is wrong usage" $(($? != 2))
for pid in "${watchers[@]}"; do finish "$pid" || true; done
