#!/usr/bin/env bash
# A host boots before its cluster. What failed for lack of a mount starts with that mount, and nothing else does.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

M=/srv/data
OPTIONS=_netdev,nofail,timeout=1s # each attempt fails after 1 s
NEEDS="RequiresMountsFor=$M"
UNITS=$W/host4/etc/systemd/system

write_service() { # name, command, lines of the section Unit...
	printf '%s\n' '[Unit]' "${@:3}" '[Service]' Type=oneshot RemainAfterExit=yes "ExecStart=$2" \
		'[Install]' WantedBy=multi-user.target >"$UNITS/$1.service"
}
add_service() { write_service "$@" && on 4 "systemctl --quiet enable '$1'"; } # as write_service
is_active() { on 4 "systemctl --quiet is-active '$1'"; } # unit
is_inactive() { on 4 "systemctl is-active '$1' | grep -x inactive"; } # unit
retries() { journal 4 "-b -u 'raftfs-retry@$1'" | grep -q 'is not mounted'; } # instance
has_settled() { on 4 "! systemctl list-units --no-legend 'raftfs-retry@*' | grep . && systemctl list-jobs | grep 'No jobs'"; }
query() { on 4 "cd /; runuser -u postgres -- psql -Atc \"$1\""; } # SQL

make_pair() {
	world 4
	make_host 1 new && cp -a "$HOSTS/fresh" "$W/host4" &&
		chroot "$W/host4" apt-get install --download-only --no-install-recommends postgresql &&
		offer_packages 4 new && boot_named 4
}
install_both() {
	on 4 'apt install --no-install-recommends postgresql ./raftfs-client_*.deb' &
	on 1 'apt install ./raftfs_*.deb ./raftfs-client_*.deb' && wait $!
}
must "two bare hosts boot" make_pair
must "they install the packages" install_both
run_block '# on n1
	raftfs init --address 192.0.2.1
	raftfs client add build7 /ci --squash none
	# on build7
	raftfs join 192.0.2.1 TOKEN'

printf '%s\n' "n1:/ci $M raftfs $OPTIONS 0 0" "n1:/ci /srv/auto raftfs $OPTIONS,x-systemd.automount 0 0" \
	"n1:/ci /srv/unused raftfs $OPTIONS,noauto 0 0" >"$W/host4/etc/fstab"
printf '%s\r\n' '[Mount]' 'What = n1:/ci' 'Type = raftfs' "Options = $OPTIONS" >"$UNITS/srv-unit.mount"
mkdir "$UNITS/postgresql@.service.d" && printf '%s\n' '[Unit]' "$NEEDS" >"$UNITS/postgresql@.service.d/raftfs.conf"
must "Debian's PostgreSQL keeps its data in the mount" on 4 "systemctl daemon-reload; systemctl start $M; chmod 755 $M
	version=\$(ls /etc/postgresql); pg_dropcluster --stop \$version main
	pg_createcluster --start --datadir $M/pg \$version main -- --no-sync; sync $M"
must "and has a row" query 'create table kept as select 42'

# podman's generator makes such units from quadlets.
mkdir -p "$UNITS-generators" && install /dev/stdin "$UNITS-generators/quadlet" <<EOF
#!/bin/sh
printf '%s\n' '[Unit]' $NEEDS '[Service]' 'ExecStart=sleep 1000' >"\$1/generated.service"
mkdir -p "\$1/multi-user.target.wants" && ln -s ../generated.service "\$1/multi-user.target.wants"
