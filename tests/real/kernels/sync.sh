#!/usr/bin/env bash
# sync(2), syncfs(2), suspend and shutdown on the kernel of a Debian release (M14, M15). The mounts
# run in a guest, and the node runs outside, so it outlasts the guest's power cut. run.sh has made
# the image. Each BOOT is a function of sync_guest.sh.
#
#	bash tests/real/kernels/sync.sh RELEASE BOOT...
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../../system/lib/lib.sh"
# shellcheck source=tests/real/kernels/boot.sh
. tests/real/kernels/boot.sh

needs_fuse
W+=-$1
world 2 1
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf"
start 1
wait_until 60 serving && mount_tree "$W/n1/run/files.sock" "$W/reader" &&
	mkdir "$W/guest" && ln -s "$B/kernels/$1/"{vmlinuz,initrd} "$W/guest" || exit

qemu-system-x86_64() { in_node 2 timeout --foreground 1200 qemu-system-x86_64 "$@"; }

missing() { python3 tests/system/mount/syncing.py check "$W/reader/$1"; }
has_all() { missing "$1" >"$W/missing" && ! grep . "$W/missing"; }

run_boot() { # name
	boot_guest "$W/guest" "$(printf 'exec bash %q %q %q %q' "$PWD/tests/real/kernels/sync_guest.sh" "$B" "$W" "$1")" \
		-nic user,model=virtio-net-pci </dev/null | stdbuf -oL tr -d '\r' >"$W/$1.log"
	ok "$(head -n 1 "$W/$1.log"): the boot \"$1\" ends" "${PIPESTATUS[0]}"
	cp "$W/guest/console" "$W/$1.console"
	grep -E '^(ok|not ok):' "$W/$1.log" >"$W/results"
	count_results "$W/results"
	rfs 1 sessions | awk '/guest-/ { print $1 }' | while read -r id; do rfs 1 sessions end --force "$id"; done >/dev/null
}

for boot in "${@:2}"; do
	run_boot "$boot"
	case $boot in
	cut)
		[ -e "$W/reader/none-fast/mapped" ] && [ -n "$(missing none-fast)" ] && [ -n "$(missing none-default)" ]
		ok "control: without a call, changes are lost" $?
		for name in {syncfs,sync}-{fast,default}; do
			has_all "$name"
			ok "${name%-*} commits all changes of a ${name#*-} mount" $?
		done
		;;
	systemd)
		grep -q 'reboot: Power down' "$W/$boot.console" && has_all shutdown
		ok "a shutdown ends, also with a mount that has no cluster, and commits the other one" $?
		grep -q "PM: suspend exit" "$W/$boot.console" && has_all suspend
		ok "a suspend commits" $?
		;;
	esac
done
