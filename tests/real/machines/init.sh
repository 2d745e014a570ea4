#!/bin/busybox sh
# The first process of a guest: it loads the drivers, and starts the init of its disk.
# shellcheck shell=sh
set -e
/bin/busybox --install -s /bin
mkdir -p /dev /guest
mount -t devtmpfs dev /dev
while read -r module; do insmod "$module"; done </modules/order
until [ -b /dev/vda ]; do sleep 0.1; done
mount -t ext4 /dev/vda /guest
mount --move /dev /guest/dev
exec switch_root /guest /sbin/init
