#!/usr/bin/env bash
# Process 1 of a test's host, in new namespaces: see lib.sh.
#
#   host-init.sh TEST_DIRECTORY N
set -eu
W=$1 home=$1/h$2

hostname "h$2"
# The copies here would keep the mounts of other tests from ending.
findmnt -lno TARGET -t fuse.raftfs,fuseblk.raftfs,nsfs | tac | xargs -rd '\n' umount -icln || true

# A new mount of a hierarchy has this namespace's cgroup as its root.
hierarchies=$(findmnt -rno TARGET,FSTYPE,FS-OPTIONS -t cgroup,cgroup2 | grep ^/sys/fs/cgroup)
umount -ln /sys
mount -nt sysfs -o ro sysfs /sys
[[ $hierarchies = '/sys/fs/cgroup '* ]] || mount -nt tmpfs -o mode=755 cgroups /sys/fs/cgroup
while read -r target type options; do
	mkdir -p "$target"
	if [ "$type" = cgroup ]; then
		mount -nt cgroup -o "${options/,release_agent=*,/,}" cgroup "$target"
	else
		mount -nt cgroup2 cgroup2 "$target"
	fi
done <<<"$hierarchies"
# A cgroup of version 2 gives controllers to its children only if it has no process.
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
	mkdir -p /sys/fs/cgroup/init
	while read -r pid; do
		echo "$pid" >/sys/fs/cgroup/init/cgroup.procs
	done </sys/fs/cgroup/cgroup.procs
fi

# The kernel's settings are read-only, except those of the network namespace. A kubelet
# insists on some values, and finds them in private files.
mount -n --bind /proc/sys /proc/sys
mount -n --bind /proc/sys/net /proc/sys/net
mount -no remount,bind,ro /proc/sys
mkdir -p "$home"/{sysctl,etc,etc.work,var/{lib,log,cache,tmp,home}}
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
	kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
	name=${setting%=*}
	echo "${setting#*=}" >"$home/sysctl/${name##*/}"
	mount -n --bind "$home/sysctl/${name##*/}" "/proc/sys/$name"
done

mount -n --bind "$W" "$W"
mount -n --rbind /tmp /tmp
mount -nt overlay -o "lowerdir=/etc,upperdir=$home/etc,workdir=$home/etc.work" etc /etc
ln -sfn /run "$home/var/run"
mount -n --bind "$home/var" /var
mount -nt tmpfs -o mode=755 run /run
mount -nt tmpfs shm /dev/shm
mount -nt tmpfs -o mode=755 mnt /mnt
mount -no remount,bind,ro /
rm -f /etc/resolv.conf /etc/machine-id
: >/etc/resolv.conf
printf '%032x\n' "$2" >/etc/machine-id
printf '127.0.0.1 localhost\n10.77.7.%s h%s\n' "$2" "$2" >/etc/hosts
mkdir -p /run/raftfs /run/lock /etc/raftfs
[ ! -d "$W/n$2/run" ] || mount -n --bind "$W/n$2/run" /run/raftfs
mount -n --make-rshared /

touch "$home/up"
# The shell collects each orphan that ends.
while :; do
	sleep infinity &
	wait
done
