#!/usr/bin/env bash
# Devices, sockets and a resolv.conf that appear after the sandbox has closed, on a node
# and on single hosts; and the file by which timedatectl switches the steering off.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh

sh tests/runner/deps.sh dnsmasq-base || exit 1
DEVICES=(python3 tests/system/clock/devices.py)
# The path of a socket is short, and the tree may be deep.
D=$(mktemp -d /tmp/late.XXXXXX)
before_end() { rm -r "$D"; }

devices() { # N
	echo "refclocks = \"phc:$D/dev/ptp,error=1ms sock:$D/dev/sock$1,error=1ms\"" \
		"vmclock = \"$D/dev/vmclock\""
}
plug_phc() { echo "$1 0" >"$D/new" && mv "$D/new" "$D/dev/ptp"; } # method
misses_both() { [ "$(clock_of "$1" sources | grep -c 'No such file')" = 2 ]; }
follows_both() { follows "$1" dev/ptp && follows "$1" dev/sock; }
maps_vmclock() { ls "$W/mnt" && grep -q "$D/dev/vmclock" "/proc/$1/maps"; } # pid
disruptions() { grep -c 'clock DISRUPTED' "$W/n$1/log"; }
is_disrupted_again() { [ "$(disruptions "$1")" -gt "${before[$1]}" ]; }
stepped() { [ "$(grep -c "stepped this host's clock" "$W/n4/log")" = "$1" ]; } # times

world 1
extra_conf="time_sync { reference = \"ntp\" $(devices 1) }"
node_conf 1 >"$W/n1/raftfs.conf"
prefix[1]="env LD_PRELOAD=$B/phc.so ASAN_OPTIONS=verify_asan_link_order=0"
prefix[2]=${prefix[1]}
start 1
start_single 2 "$(devices 2)"

cat >"$W/early-boot" <<-'EOF'
	mount -t tmpfs run /run && mount -t tmpfs etc /etc &&
		ln -s ../run/manager/resolv.conf /etc/resolv.conf && exec "$@"
EOF
prefix[3]="unshare --mount sh $W/early-boot"
start_single 3 'servers = "time.test"'
"$ON" 1 dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts \
	--bind-interfaces --listen-address=127.0.0.53 --local=/test/ \
	--host-record=time.test,127.0.1.1 2>"$W/dnsmasq.log" &
serve_time 127.0.1.1 1000

touch "$W/off"
prefix[4]="setpriv --bounding-set -sys_time --inh-caps -sys_time env LD_PRELOAD=$B/kerneltime.so
	ASAN_OPTIONS=verify_asan_link_order=0 KERNELTIME_CLOCK=$W/clock KERNELTIME_START_S=500
	RAFTFS_TIME_OFF=$W/off"
start_single 4 'servers = "127.0.1.1" discipline_system_clock = true'

wait_until 10 serving 1 && mount_tree "$W/n1/raftfs.conf" "$W/mnt" &&
	wait_until 10 for_each misses_both 1 2 && wait_until 10 grep -q 'cannot resolve' "$W/n3/log"
ok "all start without their files" $?
nsenter -t "${supervisor_pid[3]}" --mount sh -c \
	'mkdir /run/manager && echo nameserver 127.0.0.53 >/run/manager/resolv.conf'
mkdir "$D/dev"
plug_phc precise
"${DEVICES[@]}" migrate "$D/dev/vmclock"
"${DEVICES[@]}" send "$D/dev/sock1" 0 &
"${DEVICES[@]}" send "$D/dev/sock2" 0 &

wait_until 10 is_synced 4 && shows 4 tracking 'switched off' && keeps_for 2 stepped 0
ok "a clock whose steering is switched off stays as it is" $?
rm "$W/off"
wait_until 10 stepped 1 && touch "$W/off" && wait_until 10 shows 4 tracking 'switched off'
ok "the switch works in both directions without a restart" $?

wait_until 15 for_each follows_both 1 2
ok "a PTP clock and the directory of a socket may appear late" $?
echo 'gone 0     ' 1<>"$D/dev/ptp"
wait_until 10 shows 2 sources 'No such device' && plug_phc plain &&
	wait_until 15 for_each follows_both 1 2
ok "a device may be replaced" $?
wait_until 15 is_synced 3
ok "the target of resolv.conf may appear late" $?

mapfile -t pids < <(
	pgrep -P "${supervisor_pid[1]}" -f 'raftfs-(raftd|storaged|timesyncd)'
	pgrep -f "raftfs-mount .*$W/mnt"
)
[ ${#pids[@]} = 4 ] && wait_until 15 for_each maps_vmclock "${pids[@]}" "${supervisor_pid[2]}" &&
	[ -e "$W/n1/run/vmclock" ] && [ -e "$W/n2/run/vmclock" ] && wait_until 10 for_each is_synced 1 2
ok "daemons and mounts take a late VMClock device" $?
before=([1]="$(disruptions 1)" [2]="$(disruptions 2)")
"${DEVICES[@]}" migrate "$D/dev/vmclock"
wait_until 10 for_each is_disrupted_again 1 2
ok "it reports a migration" $?
! grep -h 'sandbox refused' "$W"/n?/log
ok "the sandbox refused nothing" $?
