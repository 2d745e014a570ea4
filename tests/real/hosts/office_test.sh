#!/usr/bin/env bash
# The manual's recipes for encrypted disks and for home directories, with fscrypt, login, su and sshd.
# shellcheck disable=SC2016 # for the shell of the host
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

# Follows a block as a person who types the password. The workstation is the fourth host.
recipe() { # page heading number
	local text file
	text=$(manual_block "$@") || must "$1 has block $3 of \"$2\"" false
	text=$(sed -E 's/desk1/build7/; s/^(fscrypt (encrypt|unlock)|passwd) /yes Secret-42 | &/' <<<"$text")
	if [[ $text == '# /etc/'* ]]; then
		read -r _ file _ <<<"$text"
		echo "$text" >>"$W/host4$file"
	else
		run_block "$text"
	fi
}
says() { # N pattern commands: they fail
	! on "$1" "$3" >"$W/out" 2>&1 && grep -q "$2" "$W/out" || ! cat "$W/out"
}

# Each mount is of a new copy of the image, so that the kernel has no key for it, as after a boot.
attach_disk() { # N
	local dir=$W/host$1/srv/disk
	if mountpoint -q "$dir"; then
		sync -f "$dir" && umount -l "$dir" && cp "$W/disk$1" "$W/copy" && mv "$W/copy" "$W/disk$1"
	else
		mounts+=("$dir")
		mkdir -p "$dir" && mkfs.ext4 -q "$W/disk$1" 2G && tune2fs -O encrypt "$W/disk$1"
	fi && mount -o loop "$W/disk$1" "$dir"
}
make_office_host() { # N
	cp -a "$HOSTS/fresh" "$W/host$1" && offer_packages "$1" new && { [ "$1" = 4 ] || attach_disk "$1"; } &&
		boot_named "$1" && on "$1" "$(native_installation "$1")"
}
eval "stop_hosts() $(declare -f before_end | tail -n +2)"
before_end() { umount -l "$W"/host?/srv/disk; stop_hosts; }

if [ ! -e /sys/fs/ext4/features/encryption ]; then
	skip "$TEST" "the kernel lacks fscrypt"
	exit 0
fi
world 4
must "four hosts install the packages" for_each make_office_host 1 2 3 4

# --- encrypted disks
recipe SECURITY.md 'Encrypted disks' 1
must "the cluster is healthy" wait_until 15 is_healthy 1
must "n1 mounts, and writes" on 1 'echo "n1,n2,n3:/ /mnt raftfs fast,_netdev,nofail 0 0" >/etc/fstab
	systemctl daemon-reload; systemctl start /mnt
	echo the-small-secret >/mnt/a-secret-name; yes the-large-secret | head -c 3M >/mnt/large; sync /mnt
	for word in the-small-secret the-large-secret a-secret-name; do grep -rq $word /srv/disk/raftfs; done'
shut_down 1 poweroff && attach_disk 1 && ! grep -qaE 'the-(small|large)-secret|a-secret-name' "$W/disk1"
ok "the disk has neither contents nor names in the clear" $?

refuses_start() { journal 1 -u raftfs -b | grep -q 'encrypted and locked.*fscrypt unlock'; }
boot 1 && wait_until 15 refuses_start && ! on 1 'systemctl -q is-active raftfs'
ok "after a boot the node does not start, and names the unlock" $?
says 1 'next: .*fscrypt unlock' 'raftfs status' && ! grep 'does not have the log' "$W/out" &&
	says 1 'encrypted and locked' "$(on 2 'raftfs invite' | grep -o 'raftfs join.*') --replace" &&
	on 2 'raftfs members' | grep -q n1
ok "the locked disk is not taken for a lost one" $?
wait_until 15 on 1 'grep -q secret /mnt/a-secret-name'
ok "the host's mount works through the other nodes" $?
recipe SECURITY.md 'Encrypted disks' 2
wait_until 15 is_healthy 1 >/dev/null
ok "after the unlock the cluster is healthy" $?

must "n3 gets an encrypted disk for large data" on 3 "mkdir /srv/disk/large
	echo Secret-42 | fscrypt encrypt --quiet --source=custom_passphrase --name=large /srv/disk/large
	$(on 1 'raftfs invite' | grep -o 'raftfs join.*') --replace --force --chunk-dir /srv/disk/large"
shut_down 3 poweroff && attach_disk 3 && boot 3 &&
	on 3 'echo Secret-42 | fscrypt unlock --quiet /srv/disk/raftfs; systemctl reset-failed; systemctl restart raftfs' &&
	wait_until 15 says 1 'n3: chunk_dir .* is encrypted and locked' 'raftfs status' && grep -q 'fscrypt unlock' "$W/out"
ok "the status names the unlock of that disk" $?
on 3 'echo Secret-42 | fscrypt unlock --quiet /srv/disk/large; systemctl restart raftfs' &&
	wait_until 15 is_healthy 1 >/dev/null
ok "and that advice works" $?

# --- home directories
must "the workstation has sshd, and a local user" on 4 'apt install --no-install-recommends openssh-server
	echo "! test -t 0 || { pwd; exit; }" >/etc/profile.d/leave.sh # what a user would type after login(1)
	useradd -m admin; ssh-keygen -q -N "" -f key; cp key.pub /etc/ssh/keys
	echo "AuthorizedKeysFile /etc/ssh/keys" >/etc/ssh/sshd_config.d/keys.conf; systemctl restart ssh'
must "a stray home lies below its mount point" on 4 'install -d -o 2001 /homes/ann'
for block in 1 2 3 4; do recipe TASKS.md 'Home directories' $block; done

# Each way prints the user's working directory.
by_su() { on 4 "su - $1 -c pwd"; } # user
by_ssh() { on 4 "ssh -i key -o StrictHostKeyChecking=no -o BatchMode=yes $1@127.0.0.1 pwd"; }
by_login() { on 4 "script -qec 'setsid -wc login -f $1' /dev/null" | tr -d '\r'; }
logs_in() { # user home
	local way
	for way in su ssh login; do
		"by_$way" "$1" >"$W/out" 2>&1
		grep -qx "$2" "$W/out" || { echo "$way:" && cat "$W/out" && return 1; }
	done
}
is_kept_out() { # user
	local way
	for way in su ssh login; do
		"by_$way" "$1" >"$W/out" 2>&1
		grep -q 'Your home directory is not available' "$W/out" && ! grep -qE '^/[a-z/]*$' "$W/out" && continue
		echo "$way:" && cat "$W/out"
		return 1
	done
}
as_ann() { on 4 "su - ann -c '$1'"; } # commands

logs_in ann /homes/ann && as_ann 'test -f .profile && echo draft >notes' && on 1 'grep -q draft /mnt/homes/ann/notes'
ok "a user logs in, and has her home" $?
on 1 'raftfs quota list | grep -q "20.0 GiB.*/homes/ann"; raftfs quota set /homes/ann bytes=1MiB' >/dev/null &&
	as_ann 'df -h . | grep -q " 1.0M "' &&
	says 4 'quota exceeded' "su - ann -c 'while dd if=/dev/urandom of=large bs=1M count=1 oflag=append \\
		conv=notrunc,fsync; do :; done; false'" && as_ann 'rm large'
ok "df shows her quota, and it binds her" $?
says 4 denied 'cat /homes/ann/notes' && says 4 denied 'mv /homes/ann /homes/other' &&
	says 4 denied "su admin -c 'ls /homes/ann'"
ok "neither root nor another user of the workstation gets into the home" $?
on 4 'useradd --uid 2002 --base-dir /homes --shell /bin/bash bob' && is_kept_out bob
ok "a user without a home cannot log in" $?

stop_node() { on "$1" 'systemctl stop raftfs'; } # N
start_node() { on "$1" 'systemctl --no-block start raftfs'; } # N
stop_node 3 && wait_until 10 logs_in ann /homes/ann
ok "she logs in while one node is down" $?
stop_node 2 && wait_until 10 says 1 . 'raftfs -t 1s ls /' && is_kept_out ann && logs_in admin /home/admin
ok "without a majority she is kept out, and a local user is not" $?
on 4 'umount -f /homes || umount -l /homes' 2>/dev/null
restart_host 4 || wait_until 15 on 4 'systemctl -q is-active ssh' 2>/dev/null
is_kept_out ann && logs_in admin /home/admin
ok "the same holds after a boot during the outage" $?
for_each start_node 2 3 && wait_until 30 on 4 'mountpoint -q /homes' && wait_until 10 logs_in ann /homes/ann &&
	as_ann 'grep -q draft notes'
ok "she logs in again when the cluster is back" $?
