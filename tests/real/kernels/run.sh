#!/usr/bin/env bash
# Runs tests of the mount on Debian's kernels in qemu. The guest builds nothing: it runs
# this host's programs. Its console is in $B/kernels/RELEASE/console.
#
#	KERNELS   Debian releases: bullseye has Linux 5.10, bookworm has 6.1, trixie has 6.12
#	TESTS     system tests; "none" leaves only the cases
#	MODES     of the mount, see tests/system/lib/modes.sh
#	CASES     a directory of further scripts, see cases.sh
set -u
cd "$(dirname "$0")/../../.." || exit 2
# shellcheck source=tests/runner/jobs.sh
. tests/runner/jobs.sh
KERNELS=${KERNELS:-bullseye bookworm trixie}
TESTS=${TESTS:-model_test.sh mount_inodes_test.sh names_elsewhere_test.sh subdir_test.sh}
MODES=${MODES:-default lease-commit remote}
CASES=${CASES:+$(realpath "$CASES")}
LIMIT_S=14400
verbose=1

# Without KVM the guest's clock counts instructions, so a slow host causes no timeout.
# Processors would then take turns and spin for each other, so there is one, with preemption.
machine=(-accel tcg -cpu Westmere -icount shift=0)
if [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo; then
	machine=(-accel kvm -cpu host -smp 2)
fi

write_job() {
	export -p | grep -E '^declare -x (PATH|RAFTFS_[A-Z_]+)='
	printf 'export %q\n' "B=$B" "TESTS=$TESTS" "MODES=$MODES" "CASES=$CASES"
	printf 'exec bash %q\n' "$PWD/tests/real/kernels/guest.sh"
}

# Prints what the guest's tests print. The last line is missing if the guest has crashed.
run_guest() { # release
	local dir=$B/kernels/$1
	local options='console=ttyS0 panic=-1 preempt=full mitigations=off tsc=reliable'
	options+=' cryptomgr.notests init_on_alloc=0'
	bash tests/real/kernels/image.sh "$1" "$dir" || return
	rm -rf "$dir"/{disk,files} && mkdir "$dir/files" && write_job >"$dir/files/job" &&
		/usr/sbin/mkfs.ext4 -q -E lazy_journal_init=1 -d "$dir/files" "$dir/disk" 32G \
			>/dev/null || return
	qemu-system-x86_64 "${machine[@]}" -m 3072 -nodefaults -display none -no-reboot \
		-serial "file:$dir/console" -serial stdio \
		-virtfs local,path=/,mount_tag=host,readonly=on,security_model=none,multidevs=remap \
		-drive "file=$dir/disk,format=raw,if=virtio,cache=unsafe" \
		-kernel "$dir/vmlinuz" -initrd "$dir/initrd" -append "$options"
}

if [ "$(uname -m)" != x86_64 ]; then
	echo "off: the guest is x86-64, and runs the programs of this host"
	echo "0 passed, 0 failed, 1 skipped"
elif [ $# = 1 ]; then
	run_guest "$1"
else
	width=$((CORES < 2 ? 1 : 2))
	export KERNELS TESTS MODES CASES
	for release in $KERNELS; do tally "kernel-$release" bash tests/real/kernels/run.sh "$release"; done
	verdict
fi
