#!/bin/busybox sh
# The first process of a guest whose root is its SCSI disk. The kernel's command line has
# the arguments of rounds.c.
# shellcheck shell=sh
set -e
/bin/busybox --install -s /bin
mkdir -p /dev /guest
mount -t devtmpfs dev /dev
while read -r module; do insmod "$module"; done </modules/order
until [ -b /dev/sda ]; do sleep 0.1; done
mount -t ext4 -o discard /dev/sda /guest
exec switch_root /guest /rounds "$@" >/dev/ttyS1 2>&1
