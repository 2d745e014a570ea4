#!/usr/bin/env bash
# -o subdir: a directory of the tree is the mount's root. The mode "subdir" of
# modes.sh runs the other tests of the mount on such a root.
# shellcheck source=tests/system/lib/helpers.sh
. "$(dirname "$0")/../lib/helpers.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

world 1
install_helpers
key=$("$B/raftfs" keygen "$W/far.key" | grep 'key *=')
extra_conf="client far { $key allow = rw:/top squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/far.key|' >"$W/far.conf"
start 1
wait_until 60 serving
node=$W/n1/run/files.sock
ALL=$P/all
M=$P/m
mkdir "$ALL" "$M"
mounts+=("$ALL" "$M")
"$B/raftfs-mount" "$node" "$ALL" && mkdir -p "$ALL/top/dir" "$ALL/shut/in"

attach() { in_node 1 "$B/raftfs-mount" -o "$1" "${2:-$node}" "$M"; } # options [where]
detach() { in_node 1 umount "$M"; }
refuses() { # status message command...
	"${@:3}" 2>"$W/errors"
	[ $? = "$1" ] && grep -q "$2" "$W/errors" || ! cat "$W/errors"
}
inode() { stat -c %i "$1"; }

# --- the path
touch "$ALL/file"
ln -s /top "$ALL/absolute" && ln -s ../top/dir "$ALL/top/relative" && ln -s loop "$ALL/loop"
refuses 1 "/missing: .*[Nn]o such" attach subdir=/missing &&
	refuses 1 "/file: .*[Nn]ot a directory" attach subdir=/file &&
	refuses 1 "/loop: .*links" attach subdir=/loop &&
	refuses 2 "needs a path" attach subdir= && ! is_mounted "$M"
ok "a path that leads to no directory is refused" $?
leads_to() { # directory path [where]
	attach "subdir=$2" "${3:-}" && [ "$(inode "$M")" = "$(inode "$ALL/$1")" ] && detach
}
leads_to top/dir /absolute/relative/ && leads_to top /../top/dir/.. && leads_to . /
ok "the path may have links and dots, and the root keeps its inode number" $?
leads_to top/dir /../dir "$W/far.conf" && refuses 1 /shut attach subdir=/../shut "$W/far.conf"
ok "on a remote client the path stays in the client's directory" $?

# --- the root, in each mode. $D is the same directory through the whole tree.
changes_names() {
	mkdir "$M/d" && echo 1 >"$M/d/a" && mv "$M/d/a" "$M/b" && ln "$M/b" "$M/c" &&
		echo 2 >"$M/d/e" && python3 -c 'import os, sys; os.rename(*sys.argv[1:])' "$M"/{d/e,e} &&
		[ "$(cat "$D"/{b,c,e} | xargs)" = "1 1 2" ] && [ "$(cd "$M" && echo *)" = "b c d e" ]
}
# The looks before each change let the kernel keep what it may.
look() { for _ in 1 2 3 4 5; do stat "$M" "$M/b" "$M/new" &>/dev/null; sleep 0.02; done; }
sees_others() {
	look && chmod 751 "$D" && [ "$(stat -c %a "$M")" = 751 ] &&
		look && mv "$D/b" "$D/new" && [ -e "$M/new" ] && [ ! -e "$M/b" ]
}
follows_rename() { mv "$D" "$D.moved" && mkdir "$D" && touch "$M/later" && [ -e "$D.moved/later" ]; }
is_removed() { [ "$(stat -c %h "$M")" = 0 ] && [ -z "$(ls -A "$M")" ] && fails_as 1 'No such file|Stale' touch "$M/no"; }
for mode in nolease lease commit=5 remote,nolease remote,lease,commit=5; do
	D=$ALL/top/$mode
	mkdir "$D"
	case $mode in
	remote*) attach "subdir=/${mode//,/\\,},${mode#remote,}" "$W/far.conf" ;;
	*) attach "subdir=/top/$mode,$mode" ;;
	esac
	changes_names
	ok "$mode: changes in the root arrive in the directory" $?
	sees_others
	ok "$mode: changes of others in the root show at once" $?
	follows_rename
	ok "$mode: the mount follows its directory to a new name" $?
	rm -r "$D.moved" && wait_until 5 is_removed && detach && ! is_mounted "$M"
	ok "$mode: a removed root is empty, and can be unmounted" $?
done

# --- other features
D=$ALL/top/dir
rfs 1 quota set /top bytes=64MiB >/dev/null && attach subdir=/top/dir,inotify
has_quota() { [ "$(df -BM --output=size "$M" | tail -n 1 | xargs)" = 64M ]; }
wait_until 10 has_quota
ok "df shows the quota of a directory above" $?
getfattr -n raftfs.cache "$M" 2>/dev/null | grep -q hits=
ok "the root has the counts of the cache" $?
PYTHONPATH=tests/system/sessions python3 -B - "$M" "$D" <<'EOF'
import os, sys
from notified import events_until, watch
here, there = sys.argv[1:]
fd = watch(here, ["."])
os.mkdir(f"{there}/../outside")
os.mkdir(f"{there}/new")
assert events_until(fd, there, "last") == [(1, "create", "new", True)]
EOF
ok "inotify reports the changes of others in the root" $?
in_node 1 mount -o remount,noexec,subdir=/top/dir "$M" &&
	! in_node 1 mount -o remount,subdir=/top "$M" 2>"$W/errors" &&
	grep -q "subdir=/top cannot be set" "$W/errors"
ok "a remount cannot change the directory" $?
wait_until 10 detach

rfs 1 snapshot create before >/dev/null && rmdir "$D"/{new,last} &&
	attach subdir=/.raftfs/snapshots/before/top/dir,lease && [ "$(cd "$M" && echo *)" = "last new" ] &&
	refuses 1 Read-only touch "$M/no" && detach
ok "a directory of a snapshot can be mounted" $?

# --- file handles. Those of the whole tree have the same numbers.
handles() { python3 tests/system/mount/file_handles.py "$@"; }
opens() { handles save "$ALL" "$1" | handles find "$M" -; } # path
mkdir -p "$D/a/b" "$D/leaves/c" && attach subdir=/top/dir,attr_timeout=600 &&
	[ "$(opens top/dir/a/b)" = "$M/a/b" ]
ok "the handle of a directory finds its path in the mount" $?
is_stale() { [ "$(opens "$1")" = stale ]; }
mv "$D/leaves" "$ALL/left" && for_each is_stale top top/outside shut/in left/c left/c &&
	[ "$(inode "$M")" = "$(inode "$D")" ]
ok "the handle of a directory outside is stale, and leaves the root as it is" $?
is_stale top/dir
ok "so is the handle that the root has on other mounts" $?
detach

# --- a user's mount
as_user() { setpriv --reuid=65534 --regid=65534 --clear-groups "$@"; }
chown 65534 "$M" "$ALL/shut/in" && chmod 700 "$ALL/shut"
refuses 1 "/shut/in: .*[Pp]ermission" as_user "$P/bin/raftfs-mount" -o subdir=/shut/in "$node" "$M"
ok "a user needs the permission to search the path" $?
chmod 711 "$ALL/shut" && as_user "$P/bin/raftfs-mount" -o subdir=/shut/in,inotify "$node" "$M" &&
	chmod 700 "$ALL/shut" && as_user touch "$M/mine" && [ -e "$ALL/shut/in/mine" ] &&
	wait_until 10 as_user fusermount3 -u "$M"
ok "but only to mount" $?

# Without the short limit for the root, umount(8) would wait for an hour.
attach subdir=/top,timeout=1h && crash 1 &&
	in_node 1 timeout $((10 * SLACK)) umount "$M" && ! is_mounted "$M"
ok "umount does not wait for a node that is down" $?
