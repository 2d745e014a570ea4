#!/usr/bin/env bash
# Three nodes do not steer their hosts' clocks. These clocks neither undo a date that
# the administrator has set, nor take files back after a boot.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/dated.sh
. tests/system/clock/dated.sh

DAY=86400
restart() { start 1 2 3 && wait_until 60 serving; }
is_released() { on_host 1 log && grep -q "follow the hosts' clocks again" "$W/said"; }

begin_dated 9000
on_host 1 clock set -1h && grep -q "clock stays as it is" "$W/said" && keeps_for 2 dates_files 2 5400 &&
	clocks_are 9000
ok "files go back an hour, and the hosts' clocks stay" $?
make_leader 2 && make_leader 3 && keeps_for 2 dates_files 1 5400
ok "the date outlives elections" $?
stop 1 2 3
restart && keeps_for 2 dates_files 1 5400
ok "and a restart of all nodes" $?

kernel 3 step -600
keeps_for 2 dates_files 1 5400
ok "one clock that is set later does not replace it" $?
kernel 1 step -600
wait_until 20 dates_files 1 8400
ok "two do" $?
on_host 2 clock set +1h && on_host 1 clock set now && dates_files 1 8400 && wait_until 20 is_released
ok "now is this host's clock, and the clocks that show it count again" $?

ns_of_new_file() { echo x | rfs 1 put - /f && rfs 1 stat --json /f | grep -oP '"mtime_ns": *\K[0-9]+'; }
rises() { local was=$last_ns && last_ns=$(ns_of_new_file) && ((last_ns > was)); }
last_ns=$(ns_of_new_file)
power_cut $((-90 * DAY))
restart && keeps_for 4 rises
ok "clocks that boot 90 days early date no file before an older one" $?

as_member() { # of the daemons' group
	cp "$B/raftfs" "$W/raftfs" && chmod -R go+rX "$W/raftfs" "$W/n1/run" && chmod go+x "$W" "$W/n1" &&
		"$BESIDE" setpriv --reuid 54321 --regid "$(stat -c %g "$W/n1/run/files.sock")" --clear-groups \
			"$W/raftfs" -s "$W/n1/run/files.sock" "$@" >"$W/said" 2>&1 </dev/null
}
! as_member clock set +1h && grep -q "only root" "$W/said"
ok "another user of the control socket is refused" $?

stop 1 2 3
serve_time 10.77.7.1 20000
extra_conf='time_sync { reference = "ntp" servers = "10.77.7.1" }'
for n in 1 2 3; do node_conf $n >"$W/n$n/raftfs.conf"; done
restart && wait_until 30 dates_files 1 20000 && refuses 1 "has UTC" 1 -20s
ok "with UTC the command refuses" $?
