# Boots a guest that image.sh has made with init.sh. The guest sees this host's files.
# shellcheck shell=bash

# Without KVM the guest's clock counts instructions, so a slow host causes no timeout.
# Processors would then take turns and spin for each other, so there is one, with preemption.
machine=(-accel tcg -cpu Westmere -icount shift=0)
if [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo; then
	machine=(-accel kvm -cpu host -smp 2)
fi

# Prints what the script prints. Its last line is missing if the guest has crashed.
boot_guest() { # DIR script [options of qemu...]
	local dir=$1
	local options='console=ttyS0 panic=-1 preempt=full mitigations=off tsc=reliable'
	options+=' cryptomgr.notests init_on_alloc=0'
	rm -rf "$dir"/{disk,files} && mkdir "$dir/files" && echo "$2" >"$dir/files/job" &&
		/usr/sbin/mkfs.ext4 -q -E lazy_journal_init=1 -d "$dir/files" "$dir/disk" 32G \
			>/dev/null || return
	qemu-system-x86_64 "${machine[@]}" -m 3072 -nodefaults -display none -no-reboot \
		-serial "file:$dir/console" -serial stdio \
		-virtfs local,path=/,mount_tag=host,readonly=on,security_model=none,multidevs=remap \
		-drive "file=$dir/disk,format=raw,if=virtio,cache=unsafe" \
		-kernel "$dir/vmlinuz" -initrd "$dir/initrd" -append "$options" "${@:3}"
}
