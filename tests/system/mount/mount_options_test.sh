#!/usr/bin/env bash
# The options of mount(8), remounting, syslog, and mounts of a user without root.
# shellcheck source=tests/system/lib/helpers.sh
. "$(dirname "$0")/../lib/helpers.sh"

world 1
install_helpers
start 1
wait_until 60 serving
conf=$W/n1/raftfs.conf
M=$P/m
mkdir "$M"
mounts+=("$M")

shows() { # option, of the only mount at $M
	[ "$(grep -c " $M " /proc/self/mountinfo)" = 1 ] &&
		grep " $M " /proc/self/mountinfo | grep -qE "[ ,]$1([ ,]|$)"
}

refuses() { # message command...
	! "${@:2}" 2>"$W/errors" && grep -q "$1" "$W/errors"
}

# --- options
by() { # way options
	case $1 in
	raftfs-mount) "$MOUNT" -o "$2" "$conf" "$M" ;;
	*) mount -t "$1" -o "$2" "$conf" "$M" ;;
	esac
}
ignored=defaults,auto,noauto,nofail,_netdev,nouser,acl,user_xattr,lazytime,nolazytime
ignored+=,norelatime,iversion,noiversion,mand,nomand,silent,loud,comment=a,x-a.b,X-c
for way in raftfs-mount raftfs fuse.raftfs; do
	by $way "$ignored,rw,async,atime,diratime,nostrictatime,relatime,dev,exec,suid" &&
		shows rw && shows relatime && ! shows nosuid && fusermount3 -u "$M"
	ok "$way takes the generic options" $?
	by $way user,users,owner,group,ro,sync,dirsync,noatime,nodiratime,nosymfollow,nodev,noexec,nosuid
	missing=
	for option in ro sync dirsync noatime nodiratime nosymfollow nodev noexec nosuid; do
		shows $option || missing+=" $option"
	done
	fusermount3 -u "$M" && [ -z "$missing" ]
	ok "$way hands flags to the kernel${missing:+, but not$missing}" $?
done
refuses "cannot be turned off" by raftfs noacl && refuses nonsense by raftfs nonsense &&
	refuses "unknown option.*attr_writeback" by raftfs attr_writeback && ! is_mounted "$M"
ok "options that cannot be followed are refused" $?

refuses "timeout=0: .*hard" by raftfs timeout=0 &&
	refuses max_read=4096 by raftfs max_read=4096 && ! is_mounted "$M" &&
	by raftfs hard,timeout=0,cache=64 2>"$W/errors" && grep -q 'only 64 bytes' "$W/errors" &&
	dd if="$SELF" of="$M/patient" conv=fsync status=none && umount "$M"
ok "values with which a mount would fail are refused" $?

"$B/raftfs-mount" -o timeout=50ms "$W/absent.sock" "$M" 2>"$W/errors"
[ $? = 4 ] && grep -q 'timeout=50ms: calls will fail' "$W/errors"
ok "a short timeout is taken, with a warning" $?

# --- a second mount
again() { "$B/raftfs-mount" "$conf" "$M"; }
differs() { refuses 'already mounted, .*unmount it first' "$B/raftfs-mount" "$1" "$conf" "$M"; }
again 2>/dev/null &
again 2>/dev/null && wait $! && shows rw
ok "two commands at once make one mount" $?
again 2>"$W/errors" && grep -q 'already mounted$' "$W/errors" && shows rw
ok "the same mount again succeeds, and does nothing" $?
mkdir "$M/inner" && for_each differs -oro -ofast -oexclusive -osubdir=/inner -ofsname=other -f &&
	shows rw && umount "$M" && ! is_mounted "$M"
ok "another one is refused, and one umount frees the directory" $?
inner() { "$B/raftfs-mount" -osubdir=/inner "$conf" "$M"; }
inner && inner 2>/dev/null && TOP='' rfs 1 mv /inner /former && TOP='' rfs 1 mkdir /inner && differs -osubdir=/inner &&
	umount "$M"
ok "a new directory at the same path is another mount" $?
echo "$W/n1/run/files.sock,$W/none.sock $M raftfs noatime,fast,_netdev 0 0" >"$W/fstab"
mount -aT "$W/fstab" && mount -aT "$W/fstab" 2>/dev/null && shows noatime
ok "mount -a can be repeated with a source that the kernel shows differently" $?
umount "$M"
"$B/raftfs-mount" -o "config=$conf" n1:/inner "$M" && "$B/raftfs-mount" -o "config=$conf" n1:/inner "$M" 2>/dev/null &&
	shows rw && umount "$M" && mount -t tmpfs below "$M" && again && rmdir "$M/inner" && umount "$M" && umount "$M"
ok "so can a mount of HOST:/DIR, and other file systems can still be covered" $?

# A remount accepts only the settings that the mount has.
has_settings() { "$B/raftfs-mount" -o "remount,$1" "$conf" "$M"; }
"$B/raftfs-mount" -o fast "$conf" "$M" && has_settings lease,commit=5 && has_settings fast && umount "$M"
ok "fast is lease,commit=5" $?
"$B/raftfs-mount" -o commit=1,fast,nolease "$conf" "$M" && has_settings nolease,commit=1 &&
	refuses "commit=5 cannot be set" has_settings fast && umount "$M"
ok "other options win over fast, in any order" $?

# --- remounting
"$MOUNT" -f -o commit=300,fsname=name "$conf" "$M" &
pid=$!
wait_until 30 is_mounted "$M"
mkdir "$M/d" && burst "$M/d" && for i in $(seq 20); do echo "$i" >"$M/d/$i"; done
exec 5>>"$M/d/1"
refuses "open for writing" mount -o remount,ro "$M" && shows rw
ok "remount,ro is refused while a file is open for writing" $?
exec 5>&-
for i in $(seq 21 40); do echo "$i" >"$M/d/$i"; done
mount -o remount,ro "$M" && kill -STOP "$pid" && [ "$(rfs 1 ls /d | wc -l)" = 40 ]
ok "remount,ro commits" $?
kill -CONT "$pid"
shows ro && refuses Read-only touch "$M/no"
ok "and the one mount is read-only" $?
mount -o remount,rw,noexec "$M" && touch "$M/yes" && shows noexec && shows nosuid &&
	mount -o remount,exec "$M" && ! shows noexec
ok "remount changes the flags that are named, and keeps the others" $?
not_promised attr_timeout "the option is on already" "remount refuses attr_timeout"
for option in commit=5 timeout=1s cache=1MiB attr_timeout=1 inotify window dirsync max_read=4096; do
	refuses "${option%=*}.* cannot be set while mounted" mount -o "remount,$option" "$M"
	ok "remount refuses $option" $?
done
mount -o remount,bind,ro "$M" && shows ro && mount -o remount,bind,rw "$M"
ok "remount,bind works" $?
umount "$M"
refuses "not a mount of raftfs" "$MOUNT" -o remount "$conf" "$M" && ! is_mounted "$M"
ok "remount does not mount" $?

echo "$conf $M raftfs _netdev,nofail,noatime,timeout=20s,cache=1MiB,subdir=${TOP:-/},x-systemd.a 0 0" >"$W/fstab"
was_read() { [ "$(stat -c %X "$M/d/$1")" != 1000 ]; }
mount -T "$W/fstab" "$M" && touch -a -d @1000 "$M"/d/{2,3} &&
	mount -T "$W/fstab" -o remount,nodev "$M" && shows nodev && shows noatime
ok "remount by fstab accepts the options that stay" $?
cat "$M/d/2" >/dev/null && mount -o remount,strictatime "$M" && ! shows noatime &&
	cat "$M/d/3" >/dev/null && wait_until 10 was_read 3 && ! was_read 2
ok "access times follow a remount" $?
before=$(stat -c %x "$M/d/3")
was_read_again() { [ "$(stat -c %x "$M/d/3")" != "$before" ]; }
cat "$M/d/3" >/dev/null && wait_until 2 was_read_again
ok "a read from the kernel's pages sets the access time too" $?
umount "$M"

# --- a user's own cluster, as in README.md
home=$P/home
mkdir "$home" && chown 65534:65534 "$home"
mounts+=("$home/mnt")
# A network namespace gives it ports of its own.
user() { # command line
	in_node 1 setpriv --reuid=65534 --regid=65534 --clear-groups \
		env -C "$home" PATH="$P/bin:$PATH" sh -ec "$1"
}
trap 'user "raftfs cluster down --dir run" >/dev/null 2>&1; failed=1; clean_up' EXIT
user 'raftfs cluster up --nodes 1 --dir run --base-port 7300 >/dev/null
	mkdir mnt; raftfs-mount -o commit=300,nodiratime run mnt
	mkdir mnt/d; seq -f mnt/d/x%g 70 | xargs touch; echo one >mnt/d/1; echo two >mnt/d/2'
ok "a user writes to the mount of their own cluster" $?
# The files in /proc of a process that forbids core dumps belong to root.
forbids_dumps() {
	local pid
	pid=$(pgrep -u 65534 -nf 'raftfs-mount -o commit=300,nodiratime run mnt') &&
		[ "$(stat -c %u "/proc/$pid/status" "/proc/$(watcher_of "$pid")/status" | xargs)" = "0 0" ]
}
wait_until 10 forbids_dumps && user 'raftfs-mount --upgrade mnt' && wait_until 10 forbids_dumps
ok "it and its watcher forbid core dumps, and the user can still upgrade it" $?
refuses "only root" user 'raftfs-mount -o remount,ro run mnt' && user 'touch mnt/d/3'
ok "but cannot remount" $?
user 'umount mnt; raftfs -d run cat /d/2' | grep -qx two && ! is_mounted "$home/mnt"
ok "and unmounts" $?
refuses nosymfollow user 'raftfs-mount -o nosymfollow run mnt' && ! is_mounted "$home/mnt"
ok "nosymfollow, which a user cannot set, is not dropped silently" $?
user 'raftfs-mount run mnt' && in_node 1 umount "$home/mnt" && ! is_mounted "$home/mnt"
ok "root unmounts a user's mount" $?
echo "$home/run $home/mnt raftfs noauto,user,commit=300 0 0" >"$P/fstab"
mount --bind "$P/fstab" /etc/fstab &&
	user 'mount mnt; echo 4 >mnt/d/4; echo 5 >mnt/d/5; umount mnt' && ! is_mounted "$home/mnt"
ok "a user mounts and unmounts by fstab" $?
user 'raftfs cluster down --dir run' >/dev/null
trap clean_up EXIT
[ "$(rfs 1 stat / --json | grep -o '"uid": *[0-9]*' | tr -dc 0-9)" = 0 ]
ok "the top directory of other clusters stays root's" $?

# --- syslog
timeout 120 strace -f -o /dev/null -P /dev/fuse -e inject=readv:error=EIO \
	"$B/raftfs-mount" "$conf" "$M"
logged "^<27>.* raftfs-mount\[[0-9]+\]: $M: fuse: reading device"
ok "libfuse's errors go to syslog" $?
mount -t raftfs -o commit=300,timeout=1s "$conf" "$M" && mkdir "$M/lost" &&
	burst "$M/lost" && { crash 1 && touch /dev/fd/6/4; } 6<"$M/lost" && ! stat -f "$M" 2>/dev/null
logged "^<28>.* raftfs-mount\[[0-9]+\]: $M: statfs"
ok "a mount in the background warns by syslog" $?
fusermount3 -u "$M"
logged "^<27>.* raftfs-mount\[[0-9]+\]: $M: .* the last [0-9]+ changes .* may be lost"
ok "and reports lost data there as an error" $?
