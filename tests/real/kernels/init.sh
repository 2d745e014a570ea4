#!/bin/busybox sh
# The first process of the guest. Its root is that of the host, read-only, under an overlay
# on the scratch disk. It runs the script "job" of that disk, and powers off. If the disk has
# the file "boot", it starts the init of that root instead. If the job names a unit in
# /run/next-unit, systemd starts that unit after the job.
# shellcheck shell=sh
set -e
/bin/busybox --install -s /bin
mkdir -p /dev /host /disk /guest
mount -t devtmpfs dev /dev
while read -r module; do insmod "$module"; done </modules/order
mount -t 9p -o ro,trans=virtio,version=9p2000.L,cache=loose,msize=512000 host /host
mount -t ext4 /dev/vda /disk
mkdir /disk/upper /disk/work
mount -t overlay -o lowerdir=/host,upperdir=/disk/upper,workdir=/disk/work root /guest

cd /guest
mount -t proc proc proc
mount -t sysfs sys sys
mount -t bpf bpf sys/fs/bpf
mount -t cgroup2 cgroup sys/fs/cgroup
mount -t tmpfs -o mode=755 run run
mount --move /dev dev
mkdir dev/shm dev/pts run/disk
mount -t tmpfs shm dev/shm
mount -t devpts pts dev/pts
mount --move /disk run/disk
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
chmod 666 dev/fuse
cp /bin/busybox run
ip link set lo up
# Not chroot: the kernel refuses user namespaces there.
[ ! -e run/disk/boot ] || exec switch_root . /sbin/init
# shellcheck disable=SC2016 # for bash
exec switch_root . /bin/bash -c \
	'bash /run/disk/job 2>&1 | cat >/dev/ttyS1
	[ ! -e /run/next-unit ] || exec /lib/systemd/systemd --unit="$(cat /run/next-unit)"
	sync; /run/busybox poweroff -f'
