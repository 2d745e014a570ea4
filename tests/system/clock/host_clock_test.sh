#!/usr/bin/env bash
# discipline_system_clock on a single host, a node and a follower, which all start far
# off. Each has a simulated clock (kerneltime.so), and none has CAP_SYS_TIME.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh
# shellcheck source=tests/system/clock/simulated.sh
. tests/system/clock/simulated.sh

UTC_S=1000
start_s=([1]=$((UTC_S + 10)) [2]=$((UTC_S - 3600)) [3]=$((UTC_S + 86400)))
STEERS='reference = "ntp" servers = "10.77.7.2" discipline_system_clock = true'

start_alone() { # N
	# shellcheck disable=SC2046 # several words
	"$ON" "$1" $(simulated "$1") "$B/raftfs-timesyncd" --foreground \
		--config "$W/n$1/raftfs.conf" >>"$W/n$1/log" 2>&1 &
	supervisor_pid[$1]=$!
}
clock() { "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" clock "${@:2}" 2>&1; } # N arguments...
says() { clock "$1" tracking | grep -q "$2"; }
is_untouched() { is_at "$1" "${start_s[$1]}" '^64 0$'; } # 64 is STA_UNSYNC
is_right() { is_at "$1" $UTC_S "^0 $tai\$"; }
steps() { grep -c "stepped this host's clock .* to UTC" "$W/n$1/log"; }
stepped_once() { [ "$(steps "$1")" = 1 ]; }
stepped() { [ "$(steps "$1")" = "$2" ]; } # N times
mark_vm() { # marker
	python3 -c 'import struct, sys
sys.stdout.buffer.write(struct.pack("<IIH6xQ4072x", 0x4b4c4356, 4096, 1, int(sys.argv[1])))' "$1" 1<>"$W/vmclock"
}
waits() { clock "$1" wait --host --timeout 120s; }

tai=$(awk '/^[0-9]/ { last = $2 } END { print last }' /usr/share/zoneinfo/leap-seconds.list)
tai=${tai:-0}
world 3 1
extra_conf="time_sync { $STEERS step_limit = 1 max_change = 1h }
	client \"n3\" { allow = \"none\" $(cat "$W/n3/key.line") }"
node_conf 1 >"$W/n1/raftfs.conf"
sed '/^self\|_dir\|^key_file/s/n1\([/"]\)/n3\1/' "$W/n1/raftfs.conf" >"$W/n3/raftfs.conf"
echo "data_dir = \"$W/n2/data\" run_dir = \"$W/n2/run\" time_sync { $STEERS
	step_threshold = 2s step_limit = 1 vmclock = \"$W/vmclock\" }" >"$W/n2/raftfs.conf"
mark_vm 1
prefix[1]=$(simulated 1)
start 1
start_alone 2
start_alone 3

has_own_time() { says "$1" 'quality *HOLDOVER'; }
wait_until 20 for_each has_own_time 1 2 3
ok "raftfs clock answers on a node, a single host and a follower" $?
wait_until 20 says 3 'would not serve their time by NTP' && for_each is_untouched 1 2 3
ok "without UTC the follower is not set, and no kernel is synchronised" $?
said=$(clock 2 wait --host --timeout 0)
[ $? = 1 ] && [[ $said == *"no bound to UTC"* ]]
ok "raftfs clock wait --host waits meanwhile, and says why" $?

set_server() { echo "{\"offset\": $1}" >"$W/next" && mv "$W/next" "$W/server.json"; } # seconds
set_server $UTC_S
"$ON" 2 python3 tests/system/clock/ntp.py script 10.77.7.2 123 "$W/server.json" &
# A reload ends the pause after unanswered requests.
kill -HUP "${supervisor_pid[1]}" "${supervisor_pid[2]}"
for_each waits 1 2 3 && wait_until 5 for_each is_right 1 2 3 && for_each stepped_once 1 2 3
ok "with a server, each is stepped once, is synchronised, and has the TAI offset" $?
! grep 'beyond one second' "$W/n3/log"
ok "the follower changed to UTC at once, although the other time was ahead" $?

kernel 2 step -50
wait_until 10 says 2 'not kept: it is [0-9.]* s behind; it is slewed, and right within 17 min' &&
	stepped_once 2
ok "a later error is reported and slewed" $?
mark_vm 2
wait_until 60 stepped 2 2 && waits 2
ok "a restore that VMClock reports steps it away" $?
wait_until 120 test -s "$W/n2/data/timesyncd/rate"
ok "the learnt rate is saved while the daemon runs" $?
stop 2
kernel 2 step -5
start_alone 2
waits 2 && stepped 2 3
ok "a restart allows a step too" $?
timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" status 2>&1 | grep -q 'only for raftfs-timesyncd'
ok "raftfs status explains that a single host is no node" $?

is_slow() { kernel 2 show | awk '{ exit !($4 > 1000 && $4 < 9000) }'; }
sed -i 's/step_limit = 1/& max_slew_ppm = 5000/' "$W/n2/raftfs.conf"
kill -HUP "${supervisor_pid[2]}"
kernel 2 step -50
wait_until 20 says 2 'behind; it is slewed, and right within 3 h' && wait_until 10 is_slow
ok "max_slew_ppm binds the host's clock too" $?

dates_today() {
	local s
	echo x | rfs 1 put - /f && s=$(rfs 1 stat --json /f | jq '.[0].mtime_ns / 1e9 | floor') &&
		((s < EPOCHSECONDS + 2 * UTC_S))
}
set_server $((UTC_S + 7200))
wait_until 30 says 1 'exceeds max_change' && wait_until 30 serving 1 && keeps_for 3 dates_today &&
	stepped_once 1
ok "a jump beyond max_change reaches neither the host nor its files" $?

! grep 'another program' "$W"/n?/log
ok "no daemon takes its own changes for those of another" $?
kernel 1 rate 17
expect_fault HOST_CLOCK n1 1
wait_until 30 status_says 1 'another program steers it too'
ok "the fault names the cause" $?

stop 2
printf 'raftfs-drift 1\n0 -123000\n' >"$W/n2/data/timesyncd/rate"
sed -i 's/10.77.7.2/127.0.0.1:9/' "$W/n2/raftfs.conf"
start_alone 2
wait_until 30 has_own_time 2 && [ "$(kernel 2 show | awk '{ print $4 }')" = -123 ]
ok "without a server, a start sets the saved rate" $?
