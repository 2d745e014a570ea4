#!/usr/bin/env bash
# A host boots and shuts down with a node that is sound, slow, or unable to start.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh
# shellcheck source=tests/real/hosts/writers.sh
. tests/real/hosts/writers.sh

ROOT=$W/host1
UNITS=$ROOT/etc/systemd/system

make_trio() {
	world 3
	make_host 1 new && make_host 2 new && make_host 3 new
}
must "three bare hosts boot" make_trio
run_block '# on each node
	apt install ./raftfs_*.deb ./raftfs-client_*.deb
	# on n1
	raftfs init --address 192.0.2.1
	# on n2
	raftfs join 192.0.2.1 TOKEN
	raftfs invite
	# on n3
	raftfs join 192.0.2.1 TOKEN
	raftfs status'
on 2 'echo data | raftfs put - /file'

# n1 is the founder, so its raftfs.conf names no other node.
{
	block Mount 1
	echo '/etc/raftfs/raftfs.conf /srv raftfs nofail,x-systemd.before=guests.service 0 0'
} >"$ROOT/etc/fstab"
block Mount 2 | sed 's|/mnt|/opt|' >"$UNITS/own.service"
printf '%s\n' '[Unit]' After=remote-fs.target RequiresMountsFor=/mnt '[Service]' Type=oneshot RemainAfterExit=yes \
	'ExecStart=grep -h data /mnt/file /srv/file' '[Install]' WantedBy=multi-user.target >"$UNITS/guests.service"
on 1 'systemctl --quiet enable own guests'

has_storage() { on 1 'systemctl --quiet is-active guests; grep -q data /opt/file'; }
node_is() { [ "$(on 1 'systemctl show --value -p ActiveState raftfs')" = "$1" ]; } # state
power_on() { start_host 1 && wait_until 15 has_storage; }

# Prints the number of the line of the last shutdown's journal in which a text appears first.
line_of() { grep -nm 1 -- "$1" "$W/journal" | grep -o '^[0-9]*'; } # text
precedes() { [ "$(line_of "$1")" -lt "$(line_of "$2")" ]; } # text text

# This service keeps /srv busy until after raftfs-mounts.service, as a loop device would.
start_holder() {
	on 1 'systemd-run --quiet --unit=holder -p RequiresMountsFor=/srv -p Before=raftfs-mounts.service \
		-p WorkingDirectory=/srv -p "ExecStop=/bin/sleep 1" sleep 1d'
}

check_shutdown() { # round
	local began=$EPOCHREALTIME
	start_holder && start_writers 1 "$1" && shut_down 1 poweroff && all_is_kept 1 "$1" 2 ''
	ok "$1 node: a shutdown during writes with -o fast loses nothing" $?
	journalctl --no-pager --quiet --directory="$ROOT/var/log/journal" --since="@$began" >"$W/journal"
	precedes 'Stopped.*writer-silent' 'mnt.mount: Deactivated' &&
		precedes 'mnt.mount: Deactivated' "${2:-Stopping raftfs.service}" &&
		precedes 'Unmounted srv.mount' "${2:-Stopping raftfs.service}" &&
		! grep 'ordering cycle' "$W/journal"
	ok "$1 node: programs stop first, then mounts, and then the node" $?
}

# --- sound
must "the host is switched off" shut_down 1 poweroff
must "sound node: the mounts come" power_on
wait_until 15 on 1 'systemctl is-system-running' && ! journal 1 -b | grep -E 'ordering cycle|Failed to mount'
ok "sound node: the boot ends, and no unit has failed" $?
check_shutdown sound

# --- slow: storaged does not begin until the test allows it
STORAGED=$ROOT/usr/sbin/raftfs-storaged
mv "$STORAGED" "$ROOT/usr/lib"
printf '%s\n' '#!/bin/sh' 'until [ -e /run/go ]; do sleep 0.2; done' 'exec /usr/lib/raftfs-storaged "$@"' >"$STORAGED"
chmod 755 "$STORAGED"
power_on && node_is activating
ok "slow node: the mounts and their users do not wait for it" $?
# systemd logs no "Stopping" for a unit that has not started.
check_shutdown starting 'raftfs.service: Deactivated'

must "slow node: the mounts come again" power_on
wait_until 15 is_booted 1 && on 1 'systemctl status raftfs' | grep -q 'Status:.*storaged starting'
ok "slow node: the boot ends, and the node goes on starting" $?
on 1 'raftfs -t 2min put /etc/hostname /waited & sleep 3; touch /run/go; wait $!'
ok "slow node: a command waits for it" $?

# Only a mount that has the shared pages of its own node answers from its cache.
cache_hits() {
	python3 -c 'import os, sys; print(os.getxattr(sys.argv[1], "raftfs.cache").decode())' \
		"/proc/$(init_pid 1)/root/srv" | sed -n 's/.*hits=\([0-9]*\).*/\1/p'
}
uses_cache() {
	local before
	before=$(cache_hits) && on 1 'seq 100 | xargs -I {} stat /srv/file' && (($(cache_hits) >= before + 100))
}
are_home() { [ "$(journal 1 -b -t raftfs-mount | grep -c "using this host's node again")" -ge 3 ]; }
wait_until 15 are_home && wait_until 5 uses_cache
ok "slow node: the mounts move to it when it is well, and use its pages" $?

# --- unable to start, with a line that waits for the node, and one that can use no other
must "the host is switched off" shut_down 1 poweroff
mv "$ROOT/usr/lib/raftfs-storaged" "$STORAGED"
cp "$ROOT/etc/fstab" "$W/fstab"
printf '%s\n' 'n1:/ /media raftfs _netdev,x-systemd.requires=raftfs.service' \
	'/run/raftfs/files.sock /home raftfs _netdev,timeout=2s' >>"$ROOT/etc/fstab"
VOTE=$ROOT/var/lib/raftfs/raftd/hardstate
cp "$VOTE" "$W/vote"
head -c 8192 /dev/zero >"$VOTE"
must "damaged node: the mounts come" power_on
wait_until 15 is_booted 1 && on 1 'systemctl --quiet is-active multi-user.target; grep -q data /media/file' &&
	on 1 'systemctl status raftfs' | grep -q 'Status:.*raftd held'
ok "damaged node: the boot ends, also with a mount that is ordered after the node" $?
check_shutdown damaged
cp "$W/vote" "$VOTE"
cp "$W/fstab" "$ROOT/etc/fstab"

# --- without its disk, for which the node's unit waits without a limit
mv "$ROOT/var/lib/raftfs" "$ROOT/var/lib/disk"
printf '%s\n' '[Unit]' Requires=disk.service After=disk.service '[Mount]' What=/var/lib/disk Options=bind \
	Where=/var/lib/raftfs '[Unit]' DefaultDependencies=no >"$UNITS/var-lib-raftfs.mount"
printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes \
	"ExecStart=/bin/sh -c 'until [ -e /run/go ]; do sleep 0.2; done'" >"$UNITS/disk.service"
power_on && node_is inactive
ok "node without its disk: the mounts find the other nodes" $?
on 1 'touch /run/go' && wait_until 15 are_home && wait_until 5 uses_cache && wait_until 15 is_healthy 1
ok "with the disk, the node starts, and the mounts move to it" $?
