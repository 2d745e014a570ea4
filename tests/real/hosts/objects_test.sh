#!/usr/bin/env bash
# docs/OBJECTS.md under systemd, with this release's libcurl: set-up over TLS, a
# reboot, and the recovery on an empty host.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh
# shellcheck source=tests/real/objects/lib.sh
. tests/real/objects/lib.sh

HTTPS=https://10.77.7.$STORE:8443

give_secrets() { # N
	ip -n "$NS-n$1" route add 10.77.7.0/24 dev eth0 &&
		cp "$W/store/tls.crt" "$W/host$1/etc/store.crt" && on "$1" "
		apt install ./raftfs_*.deb ./raftfs-client_*.deb
		cd /etc/raftfs; umask 077
		echo $(<"$W/key") >objects.key
		echo aws_access_key_id = $ACCESS_KEY >objects.credentials
		echo aws_secret_access_key = $SECRET_KEY >>objects.credentials"
}

WRITE='seq 3000000 >/mnt/numbers; sync /mnt/numbers'
VERIFY='mount -t raftfs /etc/raftfs/raftfs.conf /mnt; seq 3000000 | cmp - /mnt/numbers'
counts_file() { # N counter
	on "$1" 'raftfs objects --json' | jq -en "input | .nodes[0].objects.$2 > 2e7" >/dev/null
}

world 2
for n in 1 2; do must "a bare host boots" make_host $n new; done
start_store
ip -n "$NS-hub" route add 192.0.2.0/24 dev br0
openssl rand -hex 32 >"$W/key"
must "the packages are installed, and root writes the secrets" for_each give_secrets 1 2
must "a node runs" on 1 "raftfs init; mount -t raftfs /etc/raftfs/raftfs.conf /mnt; $WRITE"

cat >>"$W/host1/etc/raftfs/raftfs.conf" <<EOF
objects {
	endpoint = "$HTTPS"
	bucket = "$BUCKET"
	prefix = "$PREFIX"
	ca = "/etc/store.crt"
	encryption_key = "/etc/raftfs/objects.key"
	cache = 0
}
EOF
must "the check passes" on 1 'systemctl reload raftfs; raftfs objects check'
must "the store is turned on without a restart" wait_until 10 on 1 'raftfs objects on --wait'
must "the data leaves the disk" wait_until 20 counts_file 1 evicted_bytes
restart_host 1 && wait_until 15 is_healthy 1 && on 1 "$VERIFY" && counts_file 1 downloaded_bytes
ok "after a reboot the file is read from the store" $?
! journal 1 | grep -E "sandbox refused|$SECRET_KEY"
ok "the journal has no secret, and the sandboxes have refused nothing" $?

must "a checkpoint is stored" on 1 'raftfs objects checkpoint'
must "the first host is gone" shut_down 1 poweroff
must "an empty host recovers the cluster" on 2 "raftfs objects recover --endpoint $HTTPS \
	--bucket $BUCKET --prefix $PREFIX --ca /etc/store.crt \
	--encryption-key /etc/raftfs/objects.key"
on 2 "$VERIFY" && counts_file 2 downloaded_bytes
ok "it has the file" $?
