#!/bin/busybox sh
# The first process of the machine that run.sh boots. Any failure ends it.
# shellcheck shell=dash
set -eux
/bin/busybox --install -s /bin
export PATH=/bin
mkdir -p /proc /sys /dev /tmp /var/tmp /mnt /etc
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
mount -t tmpfs -o size=8G tmp /tmp
ip link set lo up
[ ! -e /fuse.ko ] || insmod /fuse.ko
cd /tmp
trap 'tail -n 30 c/n1/log; poweroff -f' EXIT

raftfs cluster up --nodes 3 --dir c
head -c 3000000 /dev/urandom >large
raftfs -d c put large /large
[ "$(raftfs -d c status --json | grep -o 'system calls: [0-9]*; files: landlock' | wc -l)" = 9 ]
raftfs -d c backup backup.tar
raftfs cluster down --dir c
raftfs cluster up --nodes 3 --dir c
raftfs-mount c /mnt
cmp large /mnt/large
rm /mnt/large
umount /mnt
raftfs cluster down --dir c
if grep -E 'not permitted|sandbox refused' c/n*/log; then exit 1; fi
echo "guest: all is well"
