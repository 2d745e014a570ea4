#!/usr/bin/env bash
# Snapshots and the window on three nodes: through the command and on mounts, for
# root and another user, after crashes, and on a node that replaced another.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
TOP= # only the top of the tree has .raftfs

as_user() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
user_rfs() { (cd "$W" && as_user ./raftfs -s n2/run/files.sock "$@"); }
user_cat() { (cd "$W/m" && as_user cat "$1"); }

says() { # text command...: it fails, and says so
	local text=$1 said
	shift
	! said=$("$@" 2>&1) && [[ $said == *"$text"* ]] && return
	echo "$*: $said"
	return 1
}

field() { tr -d ' \n' | grep -o "\"$1\":[0-9]*" | grep -o '[0-9]*$'; }
keeps() { [ "$(rfs "$1" --json df | field snapshot_bytes)" = "$2" ]; }

describe() { # directory: all that a restore brings back
	(
		cd "$1" || exit
		find . -printf '%p %M %U:%G %n %s %T@ %l\n' | sort
		find . -type f -exec cksum {} + | sort
		find . -print0 | sort -z | xargs -0 getfattr -hd -m -
	)
}
is_as_before() { outwait_kernel && describe "$1" | diff "$W/before" -; }

has_snapshot() { # N
	rm -f "$W/got"
	rfs "$1" get --at one /tree/large "$W/got" &>/dev/null &&
		cmp -s "$W/large" "$W/got"
}

changed_ns() { rfs 1 --json stat "$1" | field ctime_ns; }
as_time() { date -u -d "@${1:0:-9}.${1: -9}" +%FT%T.%NZ; }

extra_conf='raft {
	snapshot_after_entries = 100
}'
world 4 3
start 1 2 3
wait_until 60 serving 1 2 3
ok "a leader is elected" $?
M=$W/m T=$W/m/tree S=$W/m/.raftfs/snapshots
mkdir "$M" "$W/late" && mounts+=("$M" "$W/late")
cp "$B/raftfs" "$W"
"$MOUNT" "$W/n1/run/files.sock" "$M" &&
	chmod 755 "$W" "$M" "$W/n2" "$W/n2/run"
ok "the tree is mounted" $?

head -c 3000000 /dev/urandom >"$W/large"
mkdir -p "$T"/{dir/deep,private,home/fixed}
cp "$W/large" "$T/large"
for name in same text denied dir/deep/file private/file home/fixed/own; do
	echo "old $name" >"$T/$name"
done
ln "$T/text" "$T/dir/twin"
ln -s /tree/text "$T/link"
mkfifo "$T/fifo"
truncate -s 5M "$T/sparse" && echo middle >>"$T/sparse" && truncate -s 9M "$T/sparse"
setfattr -n user.colour -v red "$T/text"
setfacl -m u:65534:- "$T/denied"
chown -R 65534:65534 "$T/home"
chmod 700 "$T/private" && chmod 555 "$T/home/fixed" && chmod 4755 "$T/large"
describe "$T" >"$W/before"

# --- snapshots ---

[ ! -e "$M/.raftfs" ]
ok "without snapshots there is no .raftfs" $?
rfs 2 snapshot create one && [ "$(ls "$S")" = one ] && [ "$(ls -A "$M")" = tree ]
ok "a snapshot shows at once on another node, below a name that is not listed" $?
says exists rfs 1 snapshot create one &&
	says "cannot be a time" rfs 1 snapshot create 2020-01-01 &&
	says "no such snapshot" rfs 1 snapshot remove two &&
	says "no such snapshot" rfs 1 snapshot restore two &&
	says empty rfs 1 snapshot restore one "" &&
	says exists rfs 1 snapshot restore --to /tree one /tree/dir &&
	says "not kept" rfs 1 ls --at -1s &&
	says steps rfs 1 snapshot window 1h --step 1ms
ok "wrong requests are refused with a reason" $?
rm "$T/large"
wait_until 30 keeps 3 3000000
ok "df counts the data of a deleted file for the snapshot" $?

echo new >"$T/text"
rm -r "$T"/{dir,fifo,link,sparse,home/fixed}
mkdir -p "$T/fifo/below" && echo new | tee "$T/dir" >"$T/added"
setfacl -b "$T/denied" && setfacl -d -m u:7:rwx "$T" && chmod 755 "$T/private"
is_as_before "$S/one/tree"
ok "it keeps names, content and attributes while the tree changes" $?
[ "$(rfs 3 cat --at one /tree/link)" = "old text" ]
ok "with --at an absolute link stays in the snapshot" $?
says Read-only touch "$S/one/new" && says Read-only rm "$S/one/tree/text" &&
	says Read-only tee -a "$S/one/tree/text" </dev/null &&
	says Read-only mv "$T/added" "$S/one" && says Read-only mkdir "$S/two" &&
	says read-only rfs 2 ln /.raftfs/snapshots/one/tree/text /stolen &&
	flock -s "$S/one/tree/text" true
ok "it is read-only, and readers can lock" $?

for name in denied private/file; do
	user_rfs cat "/tree/$name" >/dev/null &&
		says "ermission denied" user_rfs cat --at one "/tree/$name" &&
		says "ermission denied" user_cat ".raftfs/snapshots/one/tree/$name" &&
		says "ermission denied" user_rfs snapshot restore --to /tree/home/x \
			one "/tree/$name"
	ok "a user who may read $name only now cannot read it as it was" $?
done
says "not permitted" user_rfs snapshot create mine &&
	says "not permitted" user_rfs snapshot remove one &&
	says "not permitted" user_rfs snapshot window 1h
ok "only root changes what is kept" $?
user_rfs snapshot restore one /tree/home/fixed &&
	[ "$(user_cat tree/home/fixed/own)" = "old home/fixed/own" ]
ok "a user recovers a deleted directory" $?

cp "$S/one/tree/large" "$M/copy" && cmp "$W/large" "$M/copy" && rm "$M/copy"
ok "cp recovers a deleted file" $?
rfs 3 snapshot restore --to /beside one /tree && is_as_before "$M/beside"
ok "restore --to makes an equal tree" $?
says exists rfs 3 snapshot restore --keep one /tree && [ -e "$T/added" ] &&
	[ -e "$T/fifo/below" ] && cmp "$W/large" "$T/large"
ok "restore --keep removes no new name, and reports those in its way" $?
inode=$(stat -c %i "$T/same")
rfs 2 snapshot restore one && is_as_before "$T" && [ "$(ls -A "$M")" = tree ] &&
	[ "$(stat -c %i "$T/same")" = "$inode" ]
ok "restore rolls the whole tree back, and leaves unchanged files alone" $?

"$MOUNT" -o commit=30 "$W/n3/run/files.sock" "$W/late"
mkdir "$W/late/many" && (cd "$W/late/many" && seq 4300 | xargs touch) &&
	[ -d "$W/late/.raftfs" ] && touch "$W/late/many/last" &&
	rfs 1 snapshot create full && [ "$(rfs 2 ls --at full /many | wc -l)" = 4301 ]
ok "a snapshot has what a mount with commit= had not sent yet" $?
(cd "$W/late/many" && seq 4300 | xargs rm && seq 3 | xargs touch) &&
	rfs 1 snapshot create few && [ "$(rfs 2 ls --at few /many | wc -l)" = 4 ] &&
	rfs 1 snapshot remove full few
ok "a listing gets past thousands of names of other times" $?
umount "$W/late"

# --- the window ---

rfs 1 snapshot window 1h --step 100ms && echo first | rfs 1 put - /note
step_ns=100000000
earlier=$(as_time $((($(changed_ns /note) / step_ns + 1) * step_ns)))
wait_until 20 rfs 2 stat --at "$earlier" /note &>/dev/null
echo second | rfs 1 put - /note
[ "$(rfs 3 cat --at "$earlier" /note 2>"$W/said")" = first ] && grep ': exact; ' "$W/said"
ok "the end of a step shows the tree exactly" $?
rfs 3 ls --at "$(as_time "$(changed_ns /note)")" 2>&1 | grep 'lacks the changes of the last'
ok "a time within a step states its error" $?
rfs 1 rm /note
[ "$(cat "$M/.raftfs/at/$earlier/note")" = first ] && [ -d "$M/.raftfs/at/now/tree" ]
ok "the mount shows a deleted file at that time" $?
says "window begins" rfs 1 ls --at -2h && says future rfs 1 ls --at 2199-01-01 &&
	says "No such file" ls "$M/.raftfs/at/noon"
ok "times outside of the window are refused" $?
rm "$T/large"
umount "$M"

# --- failures ---

leader=$(await_leader 1)
crash "$leader"
wait_until 60 has_snapshot $((leader % 3 + 1))
ok "the snapshot survives the leader" $?
for n in 1 2 3; do
	[ "$n" = "$leader" ] || crash "$n"
done
start 1 2 3 4
wait_until 60 has_snapshot "$leader" && wait_until 60 serving 1 2 3
ok "and a crash of all nodes" $?
timeout 240 "$BESIDE" "$B/raftfs" -c "$W/n3/raftfs.conf" members replace n1 n4 \
	--config "$W/n4/raftfs.conf" >"$W/members.log" 2>&1
crash 1
wait_until 60 has_snapshot 4
ok "a node that replaced another has it" $?
rfs 4 snapshot restore "$earlier" /note && [ "$(rfs 2 cat /note)" = first ]
ok "and recovers a file from the window" $?

mapfile -t points < <(rfs 4 snapshot list --undo | awk '{ print $NF }')
[ ${#points[@]} = 2 ]
ok "it has the undo points of the earlier restores" $?
rfs 4 snapshot remove one "${points[@]}" && rfs 4 snapshot window 1s && rfs 4 rm -r /tree &&
	wait_until 90 keeps 2 0
ok "without the snapshot, an idle cluster frees data as the window moves on" $?
