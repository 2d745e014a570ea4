#!/usr/bin/env bash
# Proxmox's containers on two servers with a witness: an ext4 image on a loop device, and a bind mount.
# shellcheck disable=SC2034 # for hosts.sh
HAS_WITNESS=1
# shellcheck source=tests/real/guests/hosts.sh
. "$(dirname "$0")/hosts.sh"

[ -e /dev/loop-control ] || { skip "$TEST" "no loop devices" && exit; }
IMAGE=vm-101-disk-0.raw
mkdir "$W"/{root1,root2,bound1,bound2}
mounts+=("$W"/{root1,root2,bound1,bound2})
head -c 8M /dev/urandom >"$W/sample"

# Each result is the starting point of the next one.
step() { # what status
	ok "$@"
	[ "$2" = 0 ] || exit 1
}

start_container() { mount -o loop "$W/m$1/$IMAGE" "$W/root$1"; } # N
content() { echo "$1" && cat "$W/sample"; } # name
save() { content "$2" | dd of="$W/root$1/$2" bs=1M conv=fsync status=none; } # N name
has_saved() { # N name...
	local name
	for name in "${@:2}"; do content "$name" | cmp - "$W/root$1/$name" || return; done
}

# The root of an unprivileged container.
inside() { env -C "$W/bound$1" setpriv --reuid=100000 --regid=100000 --clear-groups "${@:2}"; } # N command...
bind_shared() { mount --bind "$W/m$1/shared" "$W/bound$1"; } # N

manual_block PROXMOX.md Containers 1 | sed "s|/mnt/raftfs|$W/m1|" | bash -e && for_each bind_shared 1 2 &&
	inside 1 sh -c 'echo one >file' && inside 2 sh -c 'echo two >>file' && [ "$(inside 1 cat file | xargs)" = 'one two' ] &&
	inside 1 flock file sh -c "! flock -n '$W/m2/shared/file' true" && umount "$W"/bound[12]
step "unprivileged containers on both servers share a directory, and its locks" $?

qemu-img create -q -f raw "$W/m1/$IMAGE" 256M && mkfs.ext4 -q -O mmp -E root_owner=100000:100000 "$W/m1/$IMAGE" &&
	start_container 1 && save 1 first
step "a container's image works on a loop device" $?
! start_container 2 2>"$W/refused" && save 1 second
step "the other server cannot mount it meanwhile" $?
umount "$W/root1" && start_container 2 && has_saved 2 first second && save 2 third
step "it migrates by a restart" $?

# The mount dies first, so that nothing unsynced reaches the cluster.
make_leader 2 && kill_mount 2 && crash 2 && umount "$W/root2" && began=$SECONDS && start_container 1 &&
	has_saved 1 first second third
step "after its server's death, it starts on the other in $((SECONDS - ${began:-0})) s, with all that it had synced" $?
save 1 fourth && umount "$W/root1" && rfs 1 members | grep -q '^n3 .* witness '
step "it writes while the witness stands in" $?

# This is the first call of Proxmox's status daemon on a storage.
is_leaderless() { ! leader_by 1; }
stop 3
wait_until 20 is_leaderless
perl -MCwd -e 'exit !defined Cwd::realpath($ARGV[0])' "$W/m1" &
asker=$!
is_asking() { ! process_ended $asker; }
keeps_for 10 is_asking && start 3 && wait_until 60 process_ended $asker && wait $asker
step "realpath on the mount point waits for a majority" $?

is_healthy() { status_of 2 | jq -e '.faults == []'; }
start 2 && begin_mount 2 && wait_until 60 is_mounted 2 && wait_until 60 is_healthy && kill_mount 1 && crash 1 &&
	start_container 2 && has_saved 2 first second third fourth && umount "$W/root2" && e2fsck -fn "$W/m2/$IMAGE" >"$W/fsck" 2>&1
ok "the server returns and catches up; it alone then has a sound image" $?
