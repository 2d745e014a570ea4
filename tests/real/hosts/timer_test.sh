#!/usr/bin/env bash
# The timers for backups and snapshots under systemd, without an edited file.
# shellcheck disable=SC2016 # for the shell of the host
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

TIMERS='raftfs-backup.timer raftfs-snapshot.timer'
holds() { on 1 "$1" >/dev/null 2>&1; } # commands

world 1
must "a bare host boots" make_host 1 new
must "a node runs" on 1 'apt install ./raftfs_*.deb ./raftfs-client_*.deb
	raftfs init; echo precious >file; raftfs put file /file'
holds "for timer in $TIMERS; do systemctl is-active \$timer; done"
ok "the timers start with the node" $?

must "two commands turn the schedules on" on 1 'mkdir /backup; mount -t tmpfs disk /backup
	raftfs backup schedule /backup; raftfs snapshot schedule hourly=24 daily=7 weekly=4'
must "the timers fire after a restart of the node" on 1 'systemctl restart raftfs'
wait_until 10 holds 'raftfs status | grep "^healthy.*last backup"
	raftfs backup verify /backup/000001-*-full.tar; tar -xOf /backup/000001-* tree/file | grep precious'
ok "the timer makes a backup, and the status shows it" $?
wait_until 10 holds 'for kind in hourly daily weekly; do raftfs snapshot | grep $kind-; done'
ok "the timer makes the snapshots" $?

holds 'while [ "$(systemctl is-active raftfs-backup)" = activating ]; do sleep 0.1; done
	raftfs backup schedule /backup; umount /backup' &&
	! holds 'systemctl start raftfs-backup' &&
	holds 'raftfs status | grep BACKUP_FAILING; [ -z "$(ls -A /backup)" ]'
ok "without its disk the service fails, the status says so, and nothing is written" $?

holds "systemctl stop raftfs; ! systemctl is-active $TIMERS"
ok "the timers stop with the node" $?
