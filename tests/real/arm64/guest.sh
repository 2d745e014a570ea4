#!/usr/bin/env bash
# The job of machine.sh. /share has the packages, test programs and a cluster of the host.
#
#	W=DIR guest.sh PAGE-BYTES FORM...
# shellcheck source=tests/real/arm64/lib.sh
. /share/lib.sh
CLUSTER=$W/of-host

ok() { # what, status
	if [ "$2" = 0 ]; then echo "ok: $1"; else echo "not ok: $1" && tail -n 30 "$W/err" | sed 's/^/    /'; fi
}

install_tar() { tar -xf /share/raftfs-*.tar.gz && sh raftfs-*/install; }
install_deb() { dpkg --install /share/raftfs_*.deb; }
install_rpm() { rpm --upgrade --replacepkgs --nodeps /share/raftfs-*.rpm; } # its database is empty
remove_tar() { raftfs-uninstall; }
remove_deb() { dpkg --purge raftfs; }
remove_rpm() { rpm --erase raftfs; }

count_confined() { raftfs "$@" status --json | grep -o 'system calls: [0-9]*; files: landlock' | wc -l; }
oldest_mount() { pgrep --oldest --full "^[^ ]*raftfs-mount .*$1"; } # mount point

start_node() {
	raftfs init --address 127.0.0.1
	eventually is_healthy
	[ "$(count_confined)" = 3 ]
	eventually grep bpf-map "/proc/$(pgrep -f '^[^ ]*raftfs-timesyncd')/maps"
}

reinstall() { # form
	local pid
	mount -t raftfs /etc/raftfs/raftfs.conf /mnt
	exec 3>/mnt/file
	echo before >&3
	"install_$1" 3>&-
	echo after >&3
	exec 3>&-
	[ "$(raftfs cat /file)" = $'before\nafter' ]
	for pid in "$(oldest_mount /mnt)" "$(pgrep raftfs-raftd)"; do [ -e "$(readlink "/proc/$pid/exe")" ]; done
	umount /mnt
	raftfs backup - >/dev/null
	! journalctl -u raftfs | grep -E 'sandbox refused| died: '
}

remove() { # form
	"remove_$1"
	rm -r /etc/raftfs /var/lib/raftfs
	[ ! -e /usr/lib/raftfs ] && [ ! -e /usr/bin/raftfs ] && ! pgrep -a -u raftfs
}

# The kernel of a Raspberry Pi 4 gives a process 512 GiB, and the program lies at two thirds.
fit_small_address_space() {
	local pid kib
	for pid in $(pgrep '^raftfs-'); do
		read -r _ kib _ < <(grep VmPeak "/proc/$pid/status")
		[ "$kib" -lt $((256 << 20)) ]
	done
}

mount_twice() { # options
	mkdir -p here there
	raftfs-mount -o "$1" "$CLUSTER/n1/run/files.sock" "$W/here"
	raftfs-mount -o "$1" "$CLUSTER/n2/run/files.sock" "$W/there"
	diff -r "$CLUSTER/tree" here/tree
	mkdir "here/$1"
}

follow_mapping() { # directory
	printf '%-70000s' old >"here/$1/mapped"
	/share/mapped "there/$1/mapped" new | {
		read -r _
		printf new | dd of="here/$1/mapped" conv=notrunc,fsync
		cat
	}
	[ "${PIPESTATUS[0]}" = 0 ]
}

outlive_mount() { # directory
	local large=$CLUSTER/tree/large writer
	rm -f enough expected
	until [ -e enough ]; do cat "$large"; cat "$large" >>expected; done >"here/$1/stream" &
	writer=$!
	trap 'touch enough' EXIT
	until [ -s expected ]; do kill -0 $writer; sleep 0.01; done
	kill -KILL "$(oldest_mount "$W/here")"
	touch enough
	wait $writer
	cmp expected "there/$1/stream"

	exec 3>"here/$1/stream"
	cat "$large" >&3
	cp "$(command -v raftfs-mount)" .
	./raftfs-mount --upgrade "$W/here"
	[ "/proc/$(oldest_mount "$W/here")/exe" -ef raftfs-mount ]
	rm raftfs-mount
	cat "$large" >&3
	exec 3>&-
	cat "$large" "$large" | cmp - "there/$1/stream"
}

check_mounts() { # options
	step "$1: two mounts" mount_twice "$1"
	step "$1: holes, mappings, O_DIRECT and locks" /share/content "$W"/{here,there}/"$1"
	step "$1: appends stay whole" /share/written "$W"/{here,there}/"$1" segments
	step "$1: a mapping follows the other mount" follow_mapping "$1"
	step "$1: a writer outlives a crash and an upgrade of its mount" outlive_mount "$1"
	step "$1: all processes fit into an address space of 39 bits" fit_small_address_space
	step "$1: unmount" umount here there
}

# With pages of 16 KiB, each of these files has both copies of a record in one page.
survive_bad_sectors() {
	local data=$W/sick/n1/data
	mkdir sick
	mkfs.ext4 -q -b 4096 image 400M
	/share/sickdisk "$W/image" mount "$W/sick" noinit_itable
	raftfs cluster up --nodes 1 --dir sick
	echo kept | raftfs -d sick put - /file
	raftfs cluster down --dir sick
	/share/sickdisk image spoil "$data/raftd/hardstate" 0
	/share/sickdisk image spoil "$data"/raftd/wal/*1.wal 4096
	raftfs cluster up --nodes 1 --dir sick
	[ "$(raftfs -d sick cat /file)" = kept ]
	grep 'copy 0 at offset 0 is bad' sick/n1/log
	stop_cluster sick
}

check_programs() {
	step "a cluster of the host continues here" import_cluster "$CLUSTER" /share/of-host.tar
	step "its daemons are confined" test "$(count_confined -d "$CLUSTER")" = 9
	check_mounts nolease
	check_mounts fast
	step "no daemon died, or was refused a call" stop_cluster "$CLUSTER"
	step "a bad sector spares the rest of its page" survive_bad_sectors
	step "a new cluster goes to the host" export_cluster "$W/of-guest" /share/of-guest.tar
}

mkdir -p "$W" && mount --bind /run/disk "$W" && cd "$W" || exit
step "Linux $(uname -r) has pages of $1 bytes" test "$(getconf PAGESIZE)" = "$1"
for form in "${@:2}"; do
	step "$form: installation" "install_$form"
	[ "$form" != "$2" ] || check_programs
	step "$form: init starts a confined node with its probes" start_node
	step "$form: a second installation upgrades the node and a mount in use" reinstall "$form"
	step "$form: removal" remove "$form"
done
touch /share/finished
