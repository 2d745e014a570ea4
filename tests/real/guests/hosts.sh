# Three hosts that are nodes, each with the mount of the recipe in PROXMOX.md at $W/mN.
# With HAS_WITNESS set, host 3 is a witness, and mounts nothing.
# shellcheck shell=bash
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../../system/lib/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

needs_fuse
PATH+=:/usr/sbin
read -r TREE _ _ OPTIONS _ < <(manual_block PROXMOX.md 'Add the storage' 1 | grep -v '^#') || exit 2
declare -A mount_pid=()

# mount(8) keeps the options of systemd to itself.
begin_mount() { # N
	mkdir -p "$W/m$1"
	"$ON" "$1" "$B/raftfs-mount" -f \
		-o "config=$W/n$1/raftfs.conf,${OPTIONS%%,x-systemd*}" "$TREE" "$W/m$1" 2>>"$W/mount$1.log" &
	mount_pid[$1]=$!
	disown
}

is_mounted() { grep -qF " $W/m$1 " /proc/self/mountinfo; } # N

kill_mount() { # N
	kill_with_watcher "${mount_pid[$1]}"
	unset "mount_pid[$1]"
	umount -icl "$W/m$1"
}

kill_mounts() {
	local n
	for n in "${!mount_pid[@]}"; do kill_mount "$n"; done
}

before_end() { kill_mounts; }

world 3
servers=(1 2 3)
if [ -n "${HAS_WITNESS:-}" ]; then
	servers=(1 2)
	sed -i '/^node "n3" {/a role = "witness"' "$W"/n[123]/raftfs.conf
fi
start 1 2 3
wait_until 60 serving && rfs 1 mkdir "${TREE#*:}" && for_each begin_mount "${servers[@]}" &&
	wait_until 20 for_each is_mounted "${servers[@]}" || exit 2
