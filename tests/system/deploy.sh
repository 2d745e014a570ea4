# Follows docs/DEPLOY.md on four hosts, for package_test.sh.
# shellcheck shell=bash
#
# A host is a copy of a root with its own network, mounts and processes. The
# first line of a block says where it is run, or which file it is.

names=('' n1 n2 n3 build7)

block() { # number
	sed '/^## Operate/,$d' docs/DEPLOY.md |
		awk -v n="$1" '/^```/ { fences++; next } fences == 2 * n - 1'
}

# Hosts cannot reach Debian, so this line runs in the root before it is copied.
install_line() { grep -x "apt install \./$1_.*" docs/DEPLOY.md; } # first package

make_host() { # N root [--link]
	local host=$W/host$1
	cp -a "${@:3}" "$2" "$host"
	rm -r "${host:?}/etc"
	cp -a "$2/etc" "$host/etc"
	install tests/system/systemctl.sh "$host/usr/local/bin/systemctl"
	ip -n "$NS-n$1" addr add "192.0.2.$1/24" dev eth0
	# shellcheck disable=SC2016 # for the inner shell
	nsenter --net="/run/netns/$NS-n$1" unshare --mount --propagation private \
		--pid --fork --kill-child sh -euc '
		mount --bind "$0" "$0"
		mount -t tmpfs -o mode=755 dev "$0/dev"
		cp -a /dev/null /dev/urandom "$0/dev"
		mknod -m 666 "$0/dev/fuse" c 10 229
		mount -t proc proc "$0/proc"
		exec chroot "$0" sh -c "touch /run/booted; exec sleep infinity"' "$host" &
	# shellcheck disable=SC2034 # lib.sh ends it, and so all its processes
	supervisor_pid[$1]=$!
	ln -s "$host/var/log/raftfs.log" "$W/n$1/log"
	wait_until 10 test -e "$host/run/booted"
}

on() { # N shell-commands
	local init
	read -r _ init < <(node_pids "$1")
	nsenter -t "$init" --mount --net --pid --root --wd env -i \
		PATH=/usr/local/bin:/usr/sbin:/usr/bin sh -ec "$2" </dev/null
}

# Like a person with an editor, fill in the keys and `self`.
write_conf() {
	local n key
	for n in 1 2 3 4; do
		key=$(grep -soE '[A-Za-z0-9+/]{43}=' "$W/said$n") &&
			sed -i "s|KEY-OF-${names[n]}|$key|" "$W/raftfs.conf"
	done
	for n in 1 2 3 4; do
		sed "s/^self = .*/self = \"${names[n]}\"/" "$W/raftfs.conf" \
			>"$W/host$n/etc/raftfs/raftfs.conf"
	done
}

run_block() { # text N...
	local n line
	for n in "${@:2}"; do
		while read -r line; do
			case $line in
			'#'* | 'apt install'*) continue ;;
			'raftfs status') wait_until 30 on "$n" "$line" ;;
			*) on "$n" "$line" >>"$W/said$n" ;;
			esac
			ok "${names[n]}: $line" $?
		done <<<"$1"
	done
}

follow_deploy() {
	local i text
	for ((i = 1; ; i++)); do
		text=$(block $i)
		case $text in
		'') return ;;
		'# on each node'*) run_block "$text" 1 2 3 ;;
		'# on n1'*) run_block "$text" 1 ;;
		'# on build7'*) run_block "$text" 4 ;;
		'# /etc/raftfs/raftfs.conf'*) echo "$text" >>"$W/raftfs.conf" && write_conf ;;
		'# /etc/fstab'*) echo "$text" | tee "$W"/host{2,4}/etc/fstab >/dev/null ;;
		esac
	done
}

use_deployment() {
	local ann='setpriv --reuid ann --regid ann --init-groups'
	wait_until 30 on 3 'raftfs status | grep "^healthy"' &&
		on 2 'mount -a; grep -q hello /mnt/ci/greeting'
	ok "the cluster is healthy, and n2 reads what the fourth host wrote" $?
	on 4 'umount /mnt; mount -a; mount -a; grep -q hello /mnt/greeting' &&
		[ "$(on 4 'grep -c fuse.raftfs /proc/mounts')" = 1 ]
	ok "the fourth host mounts by fstab, and only once" $?
	on 3 'useradd -m ann' && ! on 3 "$ann raftfs status" >/dev/null 2>&1 &&
		on 3 'usermod -aG raftfs ann' && wait_until 30 on 3 "$ann raftfs status"
	ok "the status is for members of the group raftfs" $?
	on 3 "echo /etc/raftfs/raftfs.conf /home/ann raftfs \
		_netdev,nofail,relatime,ro,user,x-systemd.automount >/etc/fstab
		$ann sh -ec 'mount /home/ann; grep -q hello /home/ann/ci/greeting
			grep -q \"fuse.raftfs ro,\" /proc/mounts; umount /home/ann'"
	ok "a user mounts and unmounts what fstab allows" $?
	on 1 'logrotate -f /etc/logrotate.d/raftfs; test -s /var/log/raftfs.log.1
		systemctl reload raftfs' && wait_until 10 grep -q reload "$W/n1/log"
	ok "the log is rotated, and goes on" $?
}
