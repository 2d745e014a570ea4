#!/usr/bin/env bash
# Runs the commands of PROXMOX.md that make a disk, and a node on real LVM-thin and OpenZFS, in qemu.
# The first run builds the modules of ZFS. The guest's console is in $B/pools/console.
#
#	TESTS='thin_test.sh zfs_test.sh'	scripts beside this one
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
# shellcheck source=tests/real/kernels/boot.sh
. tests/real/kernels/boot.sh
TESTS=${TESTS:-tests/real/pools/thin_test.sh tests/real/pools/zfs_test.sh}
LIMIT_S=3600
verbose=1
dir=$(realpath -m "$B/pools")

# The programs of LVM and ZFS go into the guest's overlay.
write_job() { # test
	printf 'export %q\n' "PATH=$PATH:/usr/sbin" "B=$B" HOME=/root LC_ALL=C.UTF-8 OWN_HOSTS=1
	printf 'cd %q\n' "$PWD"
	echo 'stty -F /dev/ttyS1 -opost'
	printf 'tar -C %q -c --exclude=share . | tar -C / -x --keep-directory-symlink\n' "$dir/tools"
	printf 'exec bash %q\n' "tests/real/pools/$1"
}

# The guest gets a sparse disk with a large and a small partition.
run_guest() { # test
	rm -f "$dir/pool" && truncate -s 302G "$dir/pool" &&
		printf ',300GiB\n,512MiB\n' | /usr/sbin/sfdisk -q "$dir/pool" &&
		boot_guest "$dir" "$(write_job "$1")" -drive "file=$dir/pool,format=raw,if=virtio,cache=unsafe,discard=unmap"
	rm -f "$dir"/{pool,disk}
}

if [ "$(uname -m)" != x86_64 ] || [ ! -e /etc/debian_version ]; then
	echo "off: the guest is Debian on x86-64, and runs the programs of this host"
	echo "0 passed, 0 failed, 1 skipped"
elif [ $# = 1 ]; then
	run_guest "$1"
else
	bash tests/real/pools/build.sh "$dir" || exit 2
	for test in $TESTS; do
		test=${test##*/}
		tally "pools-${test%_test.sh}" bash tests/real/pools/run.sh "$test"
	done
	verdict
fi
