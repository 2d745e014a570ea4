#!/usr/bin/env bash
# A founder that starts with an empty data directory, as when its disk is not
# mounted, never votes again: no order of starts loses an acknowledged file. Every
# node says so, and names what helps.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

says() { # N text: in its status
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" status | grep -q "$2"
}
unmount_disk() { mv "$W/n$1/data" "$W/n$1/disk" && mkdir "$W/n$1/data"; }
mount_disk() { rm -rf "$W/n$1/data" && mv "$W/n$1/disk" "$W/n$1/data"; }
holds() { # N path
	rfs "$1" -t 5 cat "$2" | cmp -s - "$SELF"
}

world 3

# The first start needs all founders: nobody could tell a new one from one that
# lost its log.
start 1 2
expect_fault FOUNDER_MISSING ''
wait_until 30 says 1 "waits for n3"
ok "a founder says which one it waits for" $?
! leader_by 2 >/dev/null
ok "and nobody leads before" $?
start 3
wait_until 60 serving
ok "with all founders the cluster begins" $?

# n1 lags behind, n3 loses its disk: together they are a majority without the file.
stop 1
wait_until 30 serving 2 3
rfs 2 put "$SELF" /precious
ok "two nodes acknowledge a file without the first" $?
stop 2 3
unmount_disk 3
start 1 3
expect_fault LOG_MISSING n3
wait_until 30 says 3 "n3 was a voter and has lost its log: mount its disk"
ok "the node without its disk says so, and what to do" $?
wait_until 10 says 1 "n3 was a voter and has lost its log: mount its disk"
ok "the node beside it says the same" $?
! leader_by 1 >/dev/null
ok "the two elect nobody" $?

start 2
wait_until 60 serving 1 2
holds 1 /precious
ok "the file is there once its other holder is" $?
wait_until 10 says 2 "degraded: 2 of 3 nodes" &&
	wait_until 10 says 1 "degraded: 2 of 3 nodes"
ok "no node counts the one that is shut out" $?
wait_until 10 says 2 "n3 was a voter and has lost its log: mount its disk"
ok "every node says why" $?
expect_fault LOG_MISSING n3

stop 3
mount_disk 3
start 3
wait_until 60 holds 3 /precious && wait_until 30 says 1 "healthy: 3 of 3 nodes"
ok "with its disk mounted it takes part again" $?

# Only nodes without a log meet: they wait for the one that may have it.
stop 1 2 3
unmount_disk 2
unmount_disk 3
start 2 3
wait_until 30 says 2 "waits for n1" &&
	wait_until 10 says 3 "mount its disk"
ok "two empty nodes begin no new cluster" $?
start 1
wait_until 30 says 2 "has lost its log" && wait_until 30 says 3 "has lost its log"
ok "and are shut out when they meet the third" $?
stop 2 3
mount_disk 2
mount_disk 3
start 2 3
wait_until 60 serving && holds 2 /precious
ok "mounted again, all is as before" $?

# All disks are missing, and a new cluster begins on the empty directories. The
# disk that is mounted first does not mix with it.
stop 1 2 3
unmount_disk 1
unmount_disk 2
unmount_disk 3
start 1 2 3
wait_until 60 serving
rfs 1 put "$SELF" /new
ok "three empty nodes are a new cluster" $?
stop 3
mount_disk 3
start 3
wait_until 30 says 3 "holds the log of another cluster"
ok "a disk of the old one is refused by name" $?
holds 2 /new
ok "and changes nothing in the new one" $?
