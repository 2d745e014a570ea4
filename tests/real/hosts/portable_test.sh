#!/usr/bin/env bash
# The portable deb upgrades the native packages, on a node and on a client.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh
# shellcheck source=tests/real/hosts/writers.sh
. tests/real/hosts/writers.sh

must "four bare hosts boot" make_hosts new
follow 'Quick start'
must "the client follows the clock" on 4 'systemctl enable --now raftfs-follower'
for n in 1 4; do
	cp "$HOSTS"/portable.deb "$W/host$n/root"
	must "${names[n]}: services write" start_writers $n "from-$n"
	must "${names[n]}: the upgrade" on $n 'apt install ./portable.deb; apt purge raftfs-client
		systemctl stop "writer-*"'
done
wait_until 15 is_healthy 1 && all_is_kept 1 from-1 2 "" && all_is_kept 4 from-4 2 /ci
ok "no write is lost" $?
# shellcheck disable=SC2016 # for the host's shell
must "node and mount use the private libraries" on 1 'for name in raftd mount; do
	grep /usr/lib/raftfs/ /proc/$(pgrep -nx raftfs-$name)/maps; done'
must "the client's units stay enabled, and run" wait_until 5 on 4 'systemctl is-enabled raftfs-follower
	systemctl is-enabled raftfs-docker.socket; systemctl is-active raftfs-follower'
must "a purge keeps the node's configuration" on 1 'umount /mnt; apt purge raftfs; grep n1 /etc/raftfs/raftfs.conf'
