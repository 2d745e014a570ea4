#!/usr/bin/env bash
# docs/DEPLOY.md from installation to purge, with the restarts and reboots between.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh
# shellcheck source=tests/real/hosts/writers.sh
. tests/real/hosts/writers.sh
# shellcheck source=tests/real/hosts/unit.sh
. tests/real/hosts/unit.sh

must "four bare hosts boot" make_hosts new
follow 'Quick start'
[ "$(on 2 'raftfs members' | grep -c ' voter')" = 3 ] && on 1 'grep -q hello /mnt/ci/greeting'
ok "three voters and a fourth host that mounts, and no file was edited" $?
grep -q 'mount -t raftfs -o fast n1,n2,n3:/ /mnt' "$W/said3" &&
	grep -q 'mount -t raftfs -o fast n1,n2,n3:/ci /mnt' "$W/said4" &&
	[ "$(cat "$W"/said[12] | grep -c '^  raftfs join 192\.0\.2\.')" = 3 ]
ok "each command has printed the next one" $?
follow Mount Clients
page=BACKUPS.md follow 'Back up'

# --- users
ann='setpriv --reuid ann --regid ann --init-groups'
on 3 'useradd -m ann' && ! on 3 "$ann raftfs status" >/dev/null 2>&1 &&
	on 3 'usermod -aG raftfs ann' && wait_until 15 on 3 "$ann raftfs status"
ok "the status is for members of the group raftfs" $?
on 3 "cp /etc/fstab fstab
	echo /etc/raftfs/raftfs.conf /home/ann raftfs \
		_netdev,nofail,relatime,ro,user,x-systemd.automount >/etc/fstab
	$ann sh -ec 'cd /; mount /home/ann; grep -q hello /home/ann/ci/greeting
		grep -q \"fuse[blk]*.raftfs ro,\" /proc/mounts; umount /home/ann'
	mv fstab /etc/fstab"
ok "a user mounts and unmounts what fstab allows" $?
on 4 'umount /mnt; mount -a 2>/dev/null; mount -a; grep -q hello /mnt/greeting' &&
	[ "$(on 4 'grep -c -e fuse.raftfs -e fuseblk.raftfs /proc/mounts')" = 1 ]
ok "the fourth host mounts by fstab, and only once" $?

# --- the node restarts below its mounts; reset-failed clears the limit of five starts in 10 s
for place in /mnt /home /srv /opt; do
	[ $place = /mnt ] || on 1 "mount -t raftfs /etc/raftfs/raftfs.conf $place"
	must "the node restarts while it is mounted on $place" \
		on 1 "systemctl reset-failed raftfs; timeout 25 systemctl restart raftfs
			echo $place >$place/after-restart"
	[ $place = /mnt ] || on 1 "umount $place"
done
on 1 'mount --bind /run/raftfs /srv'
on 1 'systemctl stop raftfs; timeout 25 systemctl start raftfs; grep -q opt /mnt/after-restart'
ok "the mount outlives a stop of the node" $?
on 1 'raftfs -s /srv/files.sock stat /after-restart && umount /srv' >/dev/null
ok "a bind of the sockets' directory does too, as containers need" $?
check_unit 2

# --- boot and shutdown
restart_host 2 && is_mounted 2 && on 2 'grep -q hello /mnt/ci/greeting'
ok "a node starts and mounts at boot" $?
reboot_during_writes 2 plain "the fstab line of DEPLOY.md"
reboot_during_writes 1 hand "a mount made in a login session"
on 4 'systemctl enable --now raftfs-follower; raftfs clock wait --timeout 30s
	systemctl reload raftfs-follower; raftfs clock tree | grep -q leaf' >"$W/follower" 2>&1
ok "the remote client follows the clock" $?
restart_host 4 && is_mounted 4
ok "a remote client mounts at boot" $?
wait_until 30 on 4 'raftfs clock wait --timeout 2s'
ok "and follows the clock again" $?
reboot_during_writes 4 remote "a remote client" /ci

on 3 "sed -i 's/fast,/commit=5,nodiratime,acl,user_xattr,/' /etc/fstab" &&
	restart_host 3 && is_mounted 3
ok "a mount with commit=5 and generic options starts at boot" $?
reboot_during_writes 3 held "a mount with commit=5"
# shellcheck disable=SC2016 # for the host's shell
on 3 'mkdir /mnt/off; for i in $(seq 100); do echo $i >/mnt/off/$i; done; sync' &&
	shut_down 3 poweroff && [ "$(on 1 'cat /mnt/off/* | sort -u | wc -l')" = 100 ]
ok "100 files written with commit=5 survive sync and poweroff" $?
must "the host boots again" boot 3
on 3 'mount -o remount,ro /mnt; ! touch /mnt/ro 2>/dev/null || exit 1
	mount -o remount,rw /mnt; touch /mnt/rw'
ok "the mount of fstab can be remounted" $?
# shellcheck disable=SC2016 # for the host's shell
on 3 'mount -t raftfs -o commit=300,timeout=2s /run/raftfs/files.sock /srv
	mkdir /srv/lost; for i in $(seq 50); do echo $i >/srv/lost/$i; done
	storaged=$(pgrep -x raftfs-storaged); cd /srv/lost; kill -STOP $storaged; echo unsent >51; cd /
	umount /srv || failed=1; kill -CONT $storaged; [ "$failed" ]' 2>"$W/said" &&
	grep -q 'not everything is committed' "$W/said" &&
	wait_until 5 on 3 'journalctl -t raftfs-mount | grep "/srv: the mount ends, and not everything"'
ok "umount reports what it could not commit, also in the journal" $?
on 3 'grep -qx unsent /var/lib/raftfs-unsent/*/files/lost/51 && rm -r /var/lib/raftfs-unsent/*'
ok "and the mount has saved that file on the local disk" $?

cp "$W/own.service" "$W/host2/etc/systemd/system/mnt-raftfs.service"
on 2 ': >/etc/fstab; systemctl --quiet enable mnt-raftfs' && restart_host 2 &&
	wait_until 10 is_mounted 2
ok "the unit of DEPLOY.md mounts at boot" $?
reboot_during_writes 2 own "that unit"

# --- away again
on 3 'raftfs client remove build7' >/dev/null && ! on 4 'raftfs ls /' 2>/dev/null
ok "the client is removed, without a reload" $?
daemons_run() { on "$1" 'pgrep -u raftfs' >/dev/null; } # N
has_state() { on "$1" 'test -s /etc/raftfs/node.key; test -d /var/lib/raftfs/raftd'; } # N
on 3 'umount /mnt; : >/etc/fstab'
daemons_run 3 && follow_block 'Native packages' 2 && ! daemons_run 3 && has_state 3
ok "a removal stops the node, and keeps its key and data" $?
on 3 'apt install ./raftfs_*.deb; systemctl start raftfs' >"$W/again" 2>&1 && wait_until 15 is_healthy 3
ok "the node returns after a new installation" $?
on 3 'apt purge raftfs' >"$W/purge" 2>&1 && ! daemons_run 3 && has_state 3 &&
	grep -q 'raftfs: kept /var/lib/raftfs' "$W/purge"
ok "a purge stops the node, and says that it keeps key and data" $?
on 3 'apt install ./raftfs_*.deb; mv /etc/raftfs/raftfs.conf.removed /etc/raftfs/raftfs.conf
	systemctl enable --now raftfs' >"$W/again" 2>&1 && wait_until 15 is_healthy 3
ok "they bring the node back" $?
follow_block 'Native packages' 3
on 3 'apt purge raftfs-client' >>"$W/purge" 2>&1 && ! daemons_run 3 &&
	! on 3 'find /etc /usr /var -xdev -name "*raftfs*"' | grep .
ok "a confirmed purge leaves nothing" $?
on 2 'systemctl disable --now mnt-raftfs
	echo y | DEBIAN_FRONTEND=teletype script -qec "dpkg --purge raftfs" /dev/null' >"$W/purge" 2>&1 &&
	grep -q 'Delete the files' "$W/purge" && ! has_state 2
ok "at a terminal, the purge asks" $?
