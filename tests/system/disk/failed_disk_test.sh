#!/usr/bin/env bash
# The device below a data_dir dies. advice_test.sh has other ways to fail, and the repair.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh

has_one_cause() { # N
	status_says "$1" "fault:  n3: the disk of $W/n3/data ($device) has failed" &&
		[ "$(grep -c '^  next: .*join --replace' "$W/status.$1")" = 1 ] &&
		sed -n 2p "$W/status.$1" | grep -q 'the disk of'
}

extra_conf='supervisor { restarts = 2 }'
world 3
sick_disk 3 400M && device=$(findmnt -no SOURCE "$W/n3/data") && start 1 2 3 && wait_until 60 all_say ^healthy || exit 1

disk 3 die
wait_until 20 rfs 1 put "$SELF" /file
expect_fault DISK_FAILED n3
wait_until 20 for_each has_one_cause 1 2 3
ok "every node names directory and device first, with the replacement" $?

hold_storaged() { status_says 3 'storaged is held' || { kill_if_running 3 storaged && false; }; }
wait_until 20 status_says 3 'raftd is held' && wait_until 20 hold_storaged &&
	wait_until 20 has_fault 1 NODE_DOWN n3 && wait_until 20 for_each has_one_cause 1 2 3 &&
	grep -q '^  cause:  DISK_FAILED of n3$' "$W/status.1"
ok "also when none of its daemons has a link, and the consequences name it" $?

stop 3
timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n3/raftfs.conf" status 2>&1 | grep -F "cannot connect: n3: the disk of $W/n3/data ($device)"
ok "without a supervisor, the host itself still names the disk" $?
wait_until 20 eval '! has_fault 1 DISK_FAILED n3' && has_fault 1 NODE_DOWN n3
ok "and the others forget the notice" $?
