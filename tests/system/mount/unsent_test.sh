#!/usr/bin/env bash
# A stop loses no bytes: the mount saves its unsent files, and a script copies them back (P8).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

needs_fuse
before_end() { umount -l "$W/small" 2>/dev/null; }
world 2 1
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf"
start 1
wait_until 60 serving
record_log 1
m=$W/m node=$W/node work=$PWD/tests/system/mount/unsent.py
mkdir "$m" "$W/small" "$W/outside" && mounts+=("$m") && mount_tree "$W/n1/run/files.sock" "$node" commit=0 || exit

program() { in_node 2 timeout 100 "$B/raftfs-mount" "$@"; }
attach() { # options
	"$ON" 2 "$BESIDE" "$B/raftfs-mount" -f -o "$1" "$W/far.conf" "$m" 2>"$W/log" &
	wait_until 20 grep -qF " $m " /proc/self/mountinfo
}
mount_pid() { pgrep -nf "^[^ ]*raftfs-mount -f .* $m\$"; }
stands_still() { grep -q 'State:.T' "/proc/$1/status"; }
# The session of an earlier mount stays if that mount could not close it.
session() { rfs 1 sessions | awk -v path="$m" '{ for (i = 2; i <= NF; i++) if ($i == path) last = $1 } END { print last }'; }
fence() { rfs 1 sessions end --force "$(session)" >/dev/null && heal; }
find_saved() { saved=$(sed -n 's/.*unsent files are saved in \([^;]*\).*/\1/p' "$W/log" | tail -n 1) && [ -n "$saved" ]; }
is_new_saved() { find_saved && [ "$saved" != "$1" ]; }
picture() { python3 -B "$work" picture "$1"; }
same() { diff <(picture "$1") <(picture "$2"); }
# The command of the manual.
restore() { sh "$saved/restore.sh" "$1"; }

# --- mv brings a tree, and other changes follow
attach fast,nosuspend,commit=300
python3 -B "$work" tree "$W/local" "$W/outside" && cp -a "$W/local" "$W/model" && mkdir -p "$m/top/d" && cd "$m/top/d" &&
	head -c 300000 /dev/urandom >old && cp old "$W/old" && echo 1 >gone && echo 2 >moved && echo 3 >mode &&
	chown 7:8 old && chmod 640 old && delegate . && chmod 644 mode && chmod 640 old && sync . || exit
overwrite() { echo middle | dd of="$1" bs=1 seek=1000 conv=notrunc status=none; }
cut 2 1
mv "$W/local" tree && rm gone && mv moved 'new name' && chmod 600 mode && echo x >temp && rm temp && echo y >temp && mv temp final &&
	overwrite old && overwrite "$W/old"
ok "a cut-off mount takes the changes" $?
cd "$OLDPWD" && fence && wait_until 60 find_saved
ok "the log names the directory" $?
[ ! -e "$W/local" ] && [ ! -e "$node/top/d/tree" ] && same "$W/model" "$saved/files/top/d/tree"
ok "the tree is there, with owners, modes, times, links and extended attributes" $?
[ "$(stat -c %a "$saved")" = 700 ] && [ -z "$(ls -A "$W/outside")" ] && [ ! -e "$saved/INCOMPLETE" ]
ok "the directory is private, and no saved symbolic link was followed" $?
cmp "$W/old" "$saved/files/top/d/old" && [ "$(stat -c %u:%g:%a "$saved/files/top/d/old")" = 7:8:640 ] &&
	[ "$(cat "$saved/files/top/d/final")" = y ] && [ ! -e "$saved/files/top/d/temp" ]
ok "an old file is completed from the cluster, and a renamed one has its last name" $?
[ "$(grep -v '^#\|^linked' "$saved/removed-and-renamed.txt")" = "removed './top/d/gone'
renamed './top/d/moved' to './top/d/new name'
removed './top/d/temp' (new)
renamed './top/d/temp' to './top/d/final' (new)" ]
ok "removals and renames are listed" $?
wait_until 10 status_says 1 "saved in $saved .*run: mount -o remount $m\$" &&
	{ in_node 2 "$B/raftfs" -c "$W/far.conf" status || true; } | grep -q "saved in $saved "
ok "the status names the directory, on a node and on the client" $?
kill -KILL "$(mount_pid)" && wait_until 20 eval "[ \$(grep -c 'saved in $saved' '$W/log') -ge 2 ]" &&
	[ "$(ls "$RAFTFS_UNSENT_DIR")" = "${saved##*/}" ]
ok "a later process names the same directory" $?
program -o remount "$m" 2>"$W/said" && grep -qF "saved in $saved" "$W/said" &&
	restore "$m" && same "$W/model" "$node/top/d/tree" &&
	cmp "$W/old" "$node/top/d/old" && [ "$(stat -c %a "$node/top/d/mode")" = 600 ] && [ -e "$node/top/d/gone" ]
ok "after a remount, the script brings the files back, and removes none" $?
if command -v shellcheck >/dev/null; then
	shellcheck "$saved/restore.sh"
	ok "the script passes shellcheck" $?
fi
# A root without capabilities stands for a squashed one: it cannot give files away, or ignore modes.
cp -a "$saved" "$W/copy" && chown -hR 0:0 "$W/copy" && mkdir "$W/squashed" &&
	! setpriv --bounding-set -all --inh-caps -all sh "$W/copy/restore.sh" "$W/squashed" >"$W/said" 2>&1 &&
	grep -q 'closed is not restored.*run this script on a node' "$W/said" && [ ! -e "$W/squashed/top/d/tree/a/closed" ] &&
	cmp "$W/model/sparse" "$W/squashed/top/d/tree/sparse"
ok "a squashed root restores its own files, and makes nothing that shuts an owner out" $?

# --- a crash before the stop; the write cache, a mapping, and a file that another host has changed
first=$saved
mkdir "$m/e" && head -c 3000000 /dev/urandom | tee "$m/e/"{large,shared} >"$W/large" && head -c 8192 /dev/zero >"$m/e/mapped" &&
	echo one >"$m/e/journal" && sync "$m/e" || exit
pid=$(mount_pid)
python3 -B "$work" hold "$m/e" "$W/large" "$pid" &
holder=$!
wait_until 20 stands_still "$pid" && cut 2 1 && kill -KILL "$pid" &&
	rfs 1 sessions end --force "$(session)" >/dev/null && echo two >>"$node/e/journal" &&
	printf other | dd of="$node/e/shared" conv=notrunc status=none && heal && wait_until 60 is_new_saved "$first"
ok "a second stop saves into another directory, also after a crash" $?
kill $holder && wait $holder
# The next process fetches the dirty page. If that comes before the stop, the file can be completed.
cmp "$W/large" "$saved/files/e/large" && grep -q dirty "$saved"/{files,partial}/e/mapped 2>/dev/null
ok "cached writes and the dirty pages of a mapping are saved" $?
[ -f "$saved/partial/e/shared" ] && [ ! -e "$saved/files/e/shared" ]
ok "a file that another host has changed does not count as whole" $?
program -o remount "$m" 2>/dev/null && ! restore "$m" 2>"$W/said" && cmp -i 5 "$W/large" "$node/e/shared" && cmp "$W/large" "$node/e/large" &&
	grep -q dirty "$node/e/mapped" && [ "$(head -c 5 "$node/e/shared")" = other ] && [ "$(xargs <"$node/e/journal")" = "one two three" ]
ok "the script adds the unsent bytes to such files" $?
grep -q "shared may lose another client's change" "$W/said" && grep -q "journal may have another client's change" "$W/said" &&
	! grep -q large "$W/said" &&
	[ -f "$saved/replaced/e/shared" ] && [ -z "$(find "$node" -name '*~' -o -name '.restore*')" ]
ok "it names the files that both have changed, and keeps a replaced version outside the tree" $?
rm "$node/e/shared" && echo new >"$node/e/shared" && ! restore "$node" 2>"$W/said" && grep -q 'shared belongs to inode' "$W/said" &&
	[ "$(cat "$node/e/shared")" = new ] && [ "$(xargs <"$node/e/journal")" = "one two three" ]
ok "a second run patches no other file of that name, and appends nothing twice" $?

# --- random changes with hard links, and directories that a colleague makes or moves
first=$saved
mkdir "$m/r" "$W/r" "$m/s" && python3 -B "$work" old "$m/r" && python3 -B "$work" old "$W/r" && mkdir -m 700 "$m/s/"{moved,emptied,reused} &&
	chown 7:8 "$m/s/"{moved,emptied} && setfacl -m u:9:rx "$m/s/emptied" && chmod 755 "$m/s/reused" &&
	setfacl -m u:9:- "$m/s/reused" && sync "$m/r" && delegate "$m" "$m/s" "$m/s/"{moved,emptied,reused} "$m/r" || exit
# A first change brings each file into the delegation, so later ones need no node.
chmod 640 "$m/r/"* && sync "$m/r" && cut 2 1 || exit
python3 -B "$work" shuffle "$m/r" "$W/r" "${SEED:-1}" >"$W/changes" && mkdir -m 777 "$m/s/open" && mkdir -m 2700 "$m/s/private" &&
	echo mine | tee "$m/s/"{open,private,moved,emptied,reused}/f >/dev/null && fence && wait_until 60 is_new_saved "$first" &&
	python3 -B "$work" check "$W/r" "$saved/files/r" only && [ -z "$(find "$saved" -name 'inode-*')" ]
ok "each written file that has a name is saved under a real one, and no other file is" $?
grep '^re' "$saved/removed-and-renamed.txt" | sed "s,'./r/,,g; s/'//g; s/ to / /; s/ (new)//" | diff - "$W/changes"
ok "the list has every removal and rename" $?
mkdir -m 750 "$node/s/open" && mkdir "$node/s/private" && echo theirs >"$node/s/open/f" && mv "$node/s/moved" "$node/s/away" &&
	rm -r "$node/s/"{emptied,reused} && mkdir -m 755 "$node/s/"{emptied,reused} && touch "$node/s/reused/theirs" &&
	program -o remount "$m" 2>/dev/null && ! restore "$m" >"$W/said" 2>&1 && python3 -B "$work" check "$W/r" "$node/r"
ok "the script brings each one back" $?
[ "$(stat -c %a "$node/s/open")" = 750 ] && grep -qx 'replaced ./s/open/f' "$W/said" && grep -q theirs "$saved/replaced/s/open/f" &&
	[ ! -e "$node/s/private/f" ] && grep -q 'private/f is not restored' "$W/said" &&
	[ "$(stat -c %u:%g:%a "$node/s/moved")" = 7:8:700 ] && [ -f "$node/s/moved/f" ]
ok "it changes no directory of others, and exposes no private file" $?
[ "$(stat -c %u:%g:%a "$node/s/emptied")" = 7:8:750 ] && getfacl -np "$node/s/emptied" | grep -qx user:9:r-x &&
	[ -f "$node/s/emptied/f" ] && [ ! -e "$node/s/reused/f" ] && grep -q 'reused/f is not restored: users could reach' "$W/said"
ok "an empty directory that was made again gets its owner and ACL, and one without its ACL gets no file" $?
! "$B/raftfs-mount" --reach put ./f 0:0:755:/0:0:644:x 2>"$W/said" && grep -q 'is for restore.sh' "$W/said"
ok "the script's check refuses permissions that it cannot read" $?

# --- default ACLs, and a colleague who changes the same files
first=$saved
team() { mkdir "$1" && setfacl -m u:77:rwx,d:u:77:rwx,d:o::--- "$1"; }
inherit() {
	env -C "$1" -u PWD sh -c 'echo s >f && mkdir d own bare && echo s >d/f && ln -s f link && echo s >less && chmod 640 less &&
		setfacl -d -m u:78:r,g::--- own && echo s >own/f && mkdir own/d && setfacl -b bare && echo s >bare/f'
}
rights() { (cd "$1" && find . ! -type l ! -name '.?*' | sort | xargs getfacl -n); }
same_rights() { diff <(rights "$W/team") <(rights "$1"); }
team "$W/team" && inherit "$W/team" && mkdir "$m/c" && cd "$m/c" && team team &&
	seq 10 | tee saved copied log mode calm{,-saved} >/dev/null && sync . && delegate . team && chmod 644 saved copied log mode calm* && sync . &&
	cut 2 1 || exit
inherit team && for file in saved calm-saved; do echo mine >new && mv new "$file"; done && chmod 600 mode &&
	echo mine | tee -a copied log calm >/dev/null && cd "$OLDPWD" && rfs 1 sessions end --force "$(session)" >/dev/null &&
	echo theirs | tee -a "$node/c/"{saved,log} >/dev/null && seq 101 120 >"$W/older" && touch -d '-1 hour' "$W/older" &&
	cp -p "$W/older" "$node/c/copied" && chmod 660 "$node/c/mode" && heal && wait_until 60 is_new_saved "$first" &&
	same_rights "$saved/files/c/team"
ok "saved files and directories have the modes and ACLs that they have inherited" $?
program -o remount "$m" 2>/dev/null && ! restore "$m" 2>"$W/said" >/dev/null && same_rights "$node/c/team"
ok "the script restores them" $?
[ "$(awk '/another client/ { print $2 } !/another client/' "$W/said" | sort | xargs)" = "./c/copied ./c/log ./c/mode ./c/saved" ] &&
	grep -q theirs "$saved/replaced/c/saved" && cmp "$W/older" "$saved/replaced/c/copied"
ok "it names exactly the files that the colleague has changed, whatever their mtime" $?

# --- names that a terminal or setfattr would interpret
program -u "$m"
attach fast,nosuspend,commit=300
first=$saved
odd=$'\303\244\033[31m\302\233\nx'
mkdir "$m/o" && cd "$m/o" && delegate . && echo old | tee "$odd" "gone$odd" marked >/dev/null && setfattr -n 'user.old\134102' marked &&
	sync . && cut 2 1 || exit
echo mine >new && mv new "$odd" && rm "gone$odd" && setfattr -n "user.new\\134101'" -v 1 marked &&
	setfattr -x 'user.old\134102' marked || exit
cd "$OLDPWD" && fence && wait_until 60 is_new_saved "$first" &&
	echo theirs >"$node/o/$odd" && program -o remount "$m" 2>/dev/null && ! restore "$m" >"$W/said" 2>&1 &&
	grep -qxF $'replaced ./o/\303\244''\033[31m\302\233\012x' "$W/said" && [ "$(cat "$node/o/$odd")" = mine ] &&
	grep -q '^removed.*gone.*x.$' "$saved/removed-and-renamed.txt" &&
	! LC_ALL=C grep $'[\033\233]' "$W/said" "$saved/removed-and-renamed.txt"
ok "the script and the list show control characters as escapes" $?
[ "$(python3 -c 'import os, sys; print(*os.listxattr(sys.argv[1]))' "$node/o/marked")" = "user.new\\101'" ]
ok "the name of an attribute keeps its backslashes" $?
program -u "$m"

# --- a full local disk
mount -t tmpfs -o size=1M,mode=700 small "$W/small" && head -c 900K /dev/zero >"$W/small/ballast" || exit
RAFTFS_UNSENT_DIR=$W/small attach fast,nosuspend,commit=300
head -c 200000 /dev/urandom >"$W/data" && mkdir "$m/f" && cd "$m/f" && delegate . && cut 2 1 && cp "$W/data" big && echo small >small
cd "$OLDPWD" && fence && wait_until 30 grep -q 'has stopped.*NOT all saved.*local disk is full' "$W/log" &&
	wait_until 10 status_says 1 'local disk is full'
ok "the log and the status say that the local disk is full" $?
saved=$(echo "$W/small/"2*)
[ -e "$saved/INCOMPLETE" ] && [ ! -e "$saved/files/f/big" ] && grep -q small "$saved/files/f/small" &&
	! program -o remount "$m" 2>"$W/said" && grep -q 'disk is full' "$W/said"
ok "the files that fit are saved, no half file is, and a remount is refused" $?
rm "$W/small/ballast" && wait_until 20 find_saved && cmp "$W/data" "$saved/files/f/big" && [ ! -e "$saved/INCOMPLETE" ] &&
	program -u "$m" 2>"$W/said" && grep -qF "saved in $saved" "$W/said"
ok "with free space the mount saves the rest, and the unmount names the directory" $?

# --- the default mode ends without a node
attach timeout=2s
pid=$(mount_pid)
python3 -B "$work" late "$m/late" "$pid" "$W/closing" &
wait_until 20 test -e "$W/closing" && cut 2 1
kill -CONT "$pid" && wait $!
! program -u "$m" 2>"$W/said" && find_saved && grep -qF "saved in $saved" "$W/said" && [ -f "$saved/partial/late" ] &&
	heal && restore "$node" && [ "$(xargs <"$node/late")" = "one two" ]
ok "an unmount during an outage saves cached writes too" $?
wait_until 30 eval "! mount_pid"

# --- without a node, the default ACL of an older directory is not known
attach fast,nosuspend,commit=300,timeout=2s
cd "$m/c/team" && delegate . && cut 2 1 && echo s >blind && cd "$OLDPWD" && ! program -u "$m" 2>/dev/null && find_saved && fence &&
	! restore "$node" 2>"$W/said" && grep -q 'blind is private' "$W/said" &&
	[ "$(stat -c %a "$node/c/team/blind")" = 600 ]
ok "a file with an unknown ACL stays private, and the script names it" $?
wait_until 30 eval "! mount_pid"
