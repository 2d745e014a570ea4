#!/usr/bin/env bash
# The systemd units are hardened and valid, and the generators follow raftfs.conf and
# fstab. tests/real/hosts runs them under systemd.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"

mkdir "$W/units"
for unit in contrib/systemd/*.{service,socket,target}; do
	sed "s|/usr/sbin|$B|; s|@PREFIX@/bin|$B|; s|@PREFIX@/libexec/raftfs|$TOP/contrib/systemd|" "$unit" \
		>"$W/units/${unit##*/}"
done
systemd-analyze security --offline=true --threshold=28 "$W/units/raftfs.service" >"$W/err"
ok "the exposure is at most 2.8" $?
tail -n 1 "$W/err"
systemd-analyze verify --man=no "$W"/units/* >"$W/err" 2>&1 && ! grep -E 'raftfs.*\.(service|socket|target)' "$W/err"
ok "systemd knows every setting" $?

# --- raftfs.conf
conf=$W/raftfs.conf
generate() { # configuration
	sed "s|@PREFIX@/bin|$B|" contrib/systemd/raftfs-generator | RAFTFS_CONF=$1 sh -s "$W/generated"
}
generated() { grep -qxF "$1" "$W/generated/raftfs.service.d/10-config.conf"; } # line
configure() { # more lines
	cat >"$conf" <<-EOF
		self = "n1"
		cluster { id = "service" }
		node "n1" {
			id = 1
			address = "127.0.0.1"
			raft_port = 7101
			storage_port = 7102
			time_port = 7103
			$key
		}
		$1
	EOF
}
key=$(raftfs keygen "$W/node.key" | grep 'key *=')
configure 'raft {'
generate "$conf" && [ ! -e "$W/generated" ]
ok "a bad configuration leaves the unit as it is" $?
configure 'chunk_dir = "/srv/big-disk/raftfs"'
generate "$conf" && generated 'ReadWritePaths="-/srv/big-disk/raftfs"' &&
	generated 'Wants=srv-big\x2ddisk.mount' && generated 'After=srv-big\x2ddisk.mount' &&
	generated 'RequiresMountsFor="/var/lib/raftfs"'
ok "the unit waits for the mount of chunk_dir, and does not need it" $?
ln -s /srv/hdd/a "$W/disk" && configure "chunk_dir = \"$W/disk/../b\"" && generate "$conf" &&
	generated After=srv-hdd.mount && generated After=srv-hdd-b.mount
ok "also behind a symbolic link and two dots" $?
configure 'data_dir = "/usr/local/data"'
generate "$conf" && generated User=root &&
	generated 'ReadWritePaths="-/usr/local/data" "-/run/raftfs"'
ok "a node without supervisor.user runs as root, with its own directories" $?
configure 'data_dir = "/tank/5% more" supervisor { user = nobody }'
generate "$conf" && generated User=nobody && generated 'RequiresMountsFor="/tank/5%% more"'
ok "the unit follows another user, and waits for another disk" $?

configure ''
generate "$conf" && generated 'DeviceAllow=/dev/vmclock0 r' && ! generated PrivateDevices=no &&
	configure 'time_sync { reference = "ntp" refclocks = "phc:/dev/ptp0,error=1us" }' &&
	generate "$conf" && generated PrivateDevices=no && generated 'DeviceAllow=char-ptp r'
ok "the node sees PTP clocks only if it has one as a reference" $?

masked() { # more lines, enabled units...: prints the units that get masked
	local unit
	rm -rf "$W/time" && mkdir -p "$W"/time/{normal,early,etc/some.target.wants}
	for unit in "${@:2}"; do ln -s "../$unit.service" "$W/time/etc/some.target.wants"; done
	configure "$1"
	sed "s|@PREFIX@/bin|$B|" contrib/systemd/raftfs-time-generator |
		RAFTFS_CONF=$conf RAFTFS_UNITS=$W/time/etc sh -s "$W/time/normal" "$W/time/early" || echo failed
	find "$W/time/early" -lname /dev/null -printf '%f\n' | sed 's/.service$//' | LC_ALL=C sort | xargs
}
steers='time_sync { discipline_system_clock = true }'
[ "$(masked '' raftfs systemd-time-wait-sync)" = raftfs-time ] && [ "$(masked 'raft {' raftfs)" = raftfs-time ]
ok "timedatectl finds raftfs only where it keeps the host's clock" $?
[ "$(masked "$steers" raftfs)" = systemd-timesyncd ] && [ "$(masked "$steers" raftfs-follower)" = systemd-timesyncd ]
ok "a node or a follower that steers masks systemd-timesyncd" $?
[ -z "$(masked "$steers" systemd-time-wait-sync)" ]
ok "the option alone leaves the host its time daemon" $?
[ "$(masked "$steers" raftfs systemd-time-wait-sync)" = 'systemd-time-wait-sync systemd-timesyncd' ] &&
	grep -qx 'Wants=raftfs-time-set.service raftfs-time-wait.service' "$W"/time/normal/sysinit.target.d/*.conf
ok "a boot that waited for systemd-timesyncd waits for raftfs" $?

# --- fstab, whose last line has no newline
ln -s place "$W/link"
CR=$'\r'
printf %s "/dev/sda1 /other ext4 nofail 0 0
  #conf /comment raftfs _netdev 0 0
conf /a/ raftfs defaults,_netdev,nofail 0 0
conf	/b\\040c	fuse.raftfs	nofail
conf /d fuse.raftfs-mount _netdev
conf /t\\011b raftfs _netdev
conf /back\\134slash raftfs _netdev
conf /noted raftfs nofail # a remark
conf /dos raftfs nofail 0 0$CR
conf /unread raftfs nofail$CR
conf $W/link raftfs _netdev
conf /auto raftfs _netdev,x-systemd.automount
conf /early raftfs defaults 0 0
raftfs-mount#conf /e fuse _netdev 0 0" >"$W/fstab"
mkdir "$W/own"
printf '%s\n' '[Mount]' What=conf Type=raftfs Options=_netdev >"$W/own/unit.mount"
printf '%s\n' '[Mount]' Type=nfs Options=_netdev >"$W/own/other.mount"
printf '%s\r\n' '[Mount]' What=conf ' Type = raftfs' "Options = \\" '  fast,nofail' >"$W/own/loose.mount"
printf '%s\n' '[Mount]' What=conf Type=raftfs Options=_netdev Type=nfs >"$W/own/changed.mount"
printf '%s\n' '[Mount]' What=conf Options=_netdev >"$W/own/extended.mount"
mkdir "$W/own/extended.mount.d" && printf '%s\n' '[Mount]' Type=raftfs >"$W/own/extended.mount.d/type.conf"
RAFTFS_UNITS=$W/own SYSTEMD_FSTAB=$W/fstab sh contrib/systemd/raftfs-fstab-generator "$W/mounts"
drop_in() { echo "$W/mounts/$(systemd-escape --path --suffix=mount "$1").d/10-raftfs.conf"; } # path
for place in /a '/b c' /d /e $'/t\tb' '/back\slash' /noted /dos /unit /loose /extended "$(realpath "$W/place")"; do
	grep -qx 'After=network-online.target raftfs-mounts-pre.target' "$(drop_in "$place")" &&
		! grep -F raftfs.service "$(drop_in "$place")" &&
		grep -qx Before=raftfs-mounts.service "$(drop_in "$place")"
	ok "the mount on $place stops between other services and the node, and does not wait for the node" $?
done
grep -qxF 'Wants=raftfs-retry@b\x20c.service' "$(drop_in '/b c')" &&
	grep -qx Wants=raftfs-retry@unit.service "$(drop_in /unit)" &&
	! grep Wants=raftfs-retry "$(drop_in /auto)" && ! grep retry "$(drop_in /early)"
ok "a mount is repeated, unless it is an automount or precedes all services" $?
grep -qx OnFailure=raftfs-retry@auto.service "$(drop_in /auto)" &&
	grep -qx Environment=RAFTFS_ON_DEMAND=1 "$W/mounts/raftfs-retry@auto.service.d/10-raftfs.conf"
ok "an automount is repeated on demand" $?
grep -qx StartLimitIntervalSec=0 "$(drop_in /unit)" && ! grep StartLimit "$(drop_in /auto)" "$(drop_in /early)"
ok "only a mount that is repeated has no limit on its starts" $?
grep -qx Wants=raftfs-mounts.service "$(drop_in /early)" && ! grep -q After= "$(drop_in /early)"
ok "a mount that precedes all services gets no ordering cycle" $?
grep -qx Wants=raftfs-mounts.service "$(drop_in /unread)" && ! grep -q After= "$(drop_in /unread)"
ok "nor does one whose last option systemd misses because of a carriage return" $?
[ -d "$W/mounts" ] && [ ! -e "$(drop_in /changed)" ] && [ -z "$(find "$W/mounts" -name '*.mount')" ] &&
	[ ! -e "$(drop_in /other)" ] && [ ! -e "$(drop_in /comment)" ]
ok "other lines are left alone" $?
