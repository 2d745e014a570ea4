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
EOF
add_service 'a\x2db' true "$NEEDS"
add_service indirect true 'Requires=generated.service' 'After=generated.service'
add_service wishful "test -d $M/pg" Wants=srv-data.mount After=srv-data.mount
add_service conditional true After=srv-data.mount "ConditionPathIsMountPoint=$M"
add_service by-automount true RequiresMountsFor=/srv/auto
add_service by-unit true RequiresMountsFor=/srv/unit
# systemd lists them in any order, so a wrong start would put some before their predecessor.
add_service step1 "sh -c 'sleep 1; touch /run/step1'" "$NEEDS"
for n in 2 3 4 5; do add_service step$n "mv /run/step$((n - 1)) /run/step$n" "$NEEDS" "After=step$((n - 1)).service"; done
write_service timed true "$NEEDS"
printf '%s\n' '[Timer]' OnActiveSec=0 AccuracySec=1ms '[Install]' WantedBy=timers.target >"$UNITS/timed.timer"
write_service nightly true "$NEEDS"
printf '%s\n' '[Timer]' OnActiveSec=1d '[Install]' WantedBy=timers.target >"$UNITS/nightly.timer"
write_service by-hand true "$NEEDS"
add_service withdrawn true "$NEEDS"
add_service stopped true "$NEEDS" After=by-hand.service
on 4 'systemctl --quiet enable timed.timer nightly.timer'

must "the client is switched off" shut_down 4 poweroff
must "the node is switched off" shut_down 1 poweroff
must "the client boots alone" boot 4
must "its mounts fail" wait_until 10 for_each retries srv-data srv-auto srv-unit
on 4 '! systemctl start by-hand 2>/dev/null && ! systemctl start /srv/unused 2>/dev/null &&
	systemctl --quiet disable --now withdrawn' && is_inactive generated >/dev/null
ok "nothing runs without its mount" $?

must "the node boots" boot 1
comes() { # unit what
	wait_until 10 is_active "$1"
	ok "$2" $?
}
wait_until 10 query 'select * from kept' 2>/dev/null && [ "$(query 'select * from kept')" = 42 ]
ok "PostgreSQL starts with the mount" $?
comes generated "so does a generated unit"
comes indirect "a unit that requires such a unit"
comes 'a\x2db' "a unit with an escape in its name"
comes wishful "a unit that ran and failed"
comes conditional "a unit that a condition has skipped"
comes timed "the run that a timer has lost"
comes by-automount "a unit that needs an automount"
comes by-unit "a unit that needs a mount unit with spaces and CRLF"
comes step5 "and the units keep their order"
wait_until 10 has_settled >/dev/null && for_each is_inactive nightly by-hand withdrawn >/dev/null &&
	! is_active srv-unused.mount
ok "what no unit has asked for stays stopped" $?

# --- a restart of the mount during an outage, and another one by an impatient administrator
must "a service is stopped on purpose" on 4 'systemctl stop stopped postgresql'
on 1 'systemctl stop raftfs' && ! on 4 "systemctl restart $M" 2>/dev/null && is_inactive generated >/dev/null
ok "a restart without the cluster fails, and leaves the services stopped" $?
on 4 "systemctl stop $M" && on 1 'systemctl start raftfs' && wait_until 10 on 4 "systemctl start $M" 2>/dev/null
comes generated "they return with a mount by hand"
wait_until 10 has_settled >/dev/null && is_inactive stopped >/dev/null && ! query 'select 1' 2>/dev/null
ok "but not those that were stopped on purpose" $?
