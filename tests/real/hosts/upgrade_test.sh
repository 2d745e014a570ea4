#!/usr/bin/env bash
# Hosts that were set up with the release $EARLIER are upgraded while they serve.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh
# shellcheck source=tests/real/hosts/writers.sh
. tests/real/hosts/writers.sh
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh

need_earlier_commit
must "the part \"earlier\" has left its packages" ls "$HOSTS/earlier-$EARLIER"

is_healthy() { on "$1" 'raftfs status'; } # N

must "four bare hosts boot" make_hosts "earlier-$EARLIER"
run_block "$(block 'Quick start' 1 | head -n 2)"
follow 'Configure by hand'
echo /etc/raftfs/raftfs.conf /mnt raftfs defaults,_netdev,nofail 0 0 >"$W/host2/etc/fstab"
must "n2 mounts at boot" restart_host 2
wait_until 10 is_mounted 2 && on 2 'cp -a /usr/share/perl5 /mnt/tree' && start_writers 2 upgrade
ok "it stores a tree, and services write to it" $?

for n in 1 2 3; do offer_packages $n new; done
follow Upgrade
version=$(sed -n '1s/.*(\(.*\)-.*/\1/p' debian/changelog)
for n in 1 2 3; do
	# shellcheck disable=SC2016 # for the host's shell
	on $n 'for pid in $(pgrep -u raftfs); do readlink /proc/$pid/exe; done' >"$W/programs" &&
		grep -q raftfs-raftd "$W/programs" && ! grep deleted "$W/programs" &&
		on $n 'raftfs-supervisor -V' | grep -qF "$version"
	ok "n$n runs the new programs" $?
done
wait_until 15 is_healthy 1
ok "the cluster is healthy" $?

# The mount still runs the old program, by the fstab line of the old installation.
restart_host 2 && wait_until 15 is_healthy 1 && all_is_kept 2 upgrade 1 ""
ok "the upgrade and the reboot after it lose no write" $?
is_mounted 2 && on 2 'diff -r /usr/share/perl5 /mnt/tree'
ok "the tree is the same" $?
reboot_during_writes 2 new "the same fstab line with the new mount"

# The fourth host goes by its name, which Debian gives to 127.0.1.1 there.
echo 192.0.2.4 build7 | tee -a "$W"/host{1,2,3}/etc/hosts >/dev/null
echo 127.0.1.1 build7 >>"$W/host4/etc/hosts"
offer_packages 4 new
run_block '# on n3
	raftfs invite
	# on build7
	apt install ./raftfs_*.deb ./raftfs-client_*.deb
	raftfs join --address build7 192.0.2.3 TOKEN
	raftfs status'
on 4 'raftfs stat /tree; raftfs members' | grep -q 'voter.* build7:7101'
ok "a host joins the upgraded cluster by a token, under its name" $?
