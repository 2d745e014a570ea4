#!/usr/bin/env bash
# The commands of Proxmox's directory storage. Each runs on another host than the one before,
# and also on a local disk, whose images must have the same content.
# shellcheck source=tests/real/guests/hosts.sh
. "$(dirname "$0")/hosts.sh"

host=1
mkdir "$W/local"

both() { # command...
	host=$((host % 3 + 1))
	env -C "$W/local" "$@" >/dev/null && env -C "$W/m$host" "$@" >/dev/null
}

img() { both qemu-img "$@"; }

write() { # image byte
	both qemu-io -f "${1#*.}" -t none -i io_uring -d unmap -c "write -P $2 ${2}00k 3M" \
		-c "write -z -u ${2}M 256k" -c "write -P $2 1${2}M 512" "$1"
}

is_right() { # image
	local image=$W/m$((host % 3 + 1))/$1
	qemu-img compare -q "$W/local/$1" "$image" && { [[ $1 = *.raw ]] || qemu-img check -q "$image"; }
}

blocks() { stat -c %b "$W/m1/$1"; } # image
overlay() { img create -F qcow2 -b "$1" -f qcow2 "$2" -o extended_l2=on,cluster_size=128k,preallocation=metadata; }

for image in {off,metadata,falloc,full}.qcow2 {off,falloc,full}.raw; do
	mode=${image%.*} format=${image#*.}
	img create -o "preallocation=$mode" -f "$format" "$image" 16M && write "$image" 1 &&
		img resize "--preallocation=$mode" -f "$format" "$image" 24M && write "$image" 8 &&
		img info --output=json "$image" && is_right "$image"
	ok "create and resize $format with preallocation=$mode" $?
done

img snapshot -c one metadata.qcow2 && write metadata.qcow2 2 && is_right metadata.qcow2 &&
	img create -o preallocation=metadata -f qcow2 copy.qcow2 24M &&
	img convert -n -l snapshot.name=one -f qcow2 -O qcow2 metadata.qcow2 copy.qcow2 && is_right copy.qcow2
ok "a snapshot, and a full clone of it" $?
img snapshot -a one metadata.qcow2 && img snapshot -d one metadata.qcow2 && is_right metadata.qcow2
ok "roll back, and delete the snapshot" $?
img create -f raw copy.raw 24M && img convert -n -f qcow2 -O raw copy.qcow2 copy.raw && is_right copy.raw
ok "move a disk to another format" $?

both mv metadata.qcow2 base.qcow2 && both chmod 444 base.qcow2 && overlay base.qcow2 linked.qcow2 &&
	write linked.qcow2 3 && is_right linked.qcow2
ok "a template with a linked clone" $?
overlay copy.qcow2 middle.qcow2 && write middle.qcow2 4 && overlay middle.qcow2 top.qcow2 && write top.qcow2 5 &&
	img rebase -b copy.qcow2 -F qcow2 -f qcow2 top.qcow2 && img commit top.qcow2 && is_right copy.qcow2
ok "delete snapshots of a volume chain" $?

before=$(blocks off.qcow2)
both qemu-io -d unmap -c 'discard 0 24M' off.qcow2 && is_right off.qcow2 && (($(blocks off.qcow2) < before / 4))
ok "a discard makes holes" $?

stop 2 3
in_node 1 timeout 60 "$B/raftfs-mount" -u "$W/m1" && unset 'mount_pid[1]'
ok "at shutdown, the last host unmounts without a majority" $?

# The wait outlasts the default of "timeout".
is_waiting() { ! process_ended "${mount_pid[1]}" && ! is_mounted 1; }
kill_mounts
stop 1
start 1
begin_mount 1
keeps_for 35 is_waiting && start 2 && wait_until 60 is_mounted 1 && cmp "$W"/{local,m1}/copy.raw
ok "at boot, the first host's mount waits for a majority" $?
