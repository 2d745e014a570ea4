#!/usr/bin/env bash
# Tests the recipe for disk images, raftfs-guests(7), with qemu. The guest has the kernel
# of Debian 12, and no network card.
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
LIMIT_S=3600
verbose=1
width=1

if [ "$(uname -m)" != x86_64 ]; then
	echo "off: the guest is x86-64, and runs a program of this host"
	echo "0 passed, 0 failed, 1 skipped"
	exit 0
fi
bash tests/real/kernels/image.sh bookworm "$B/guests" tests/real/guests/init.sh \
	virtio_pci virtio_scsi sd_mod crc32c_generic ext4 || exit 2
# An emulated processor would take seconds to unpack the kernel at each boot.
xz_at=$(LC_ALL=C grep -abo $'\xfd7zXZ' "$B/guests/vmlinuz" | awk -F: 'NR == 1 { print $1 + 1 }')
tail -c "+$xz_at" "$B/guests/vmlinuz" | xz -d --single-stream >"$B/guests/vmlinux" || exit 2
tally guests-images bash tests/real/guests/images_test.sh
tally guests-containers bash tests/real/guests/containers_test.sh
tally guests-guest bash tests/real/guests/guest_test.sh
verdict
