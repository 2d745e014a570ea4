#!/usr/bin/env bash
# Alarms from three hosts: the log, one message for the cluster, and programs that fail.
# tests/real/hosts/alarms_test.sh has systemd, a mail server and more disasters.
# shellcheck disable=SC2016 # for the programs' shell
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/alarms.sh
. tests/system/lib/alarms.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

before_end() { unwatch_alarms 1 2 3; }
on() { in_node "$1" timeout 100 "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}" >"$W/out" 2>&1; } # N args...
said() { grep -q -- "$1" "$W/out" || ! cat "$W/out"; }
refuses() { ! on "${@:2}" && said "$1"; } # text N args...
lists() { on 1 alarm && [ "$(sort "$W/out" | xargs -d '\n')" = "$1" ]; }
logs() { [ "$(grep -c -- "$2" "$W/n$1/log")" = 1 ]; } # N pattern

world 3
start 1 2 3 && wait_until 30 serving || exit 1

# --- the commands
refuses 'no executable program' 1 alarm test && refuses 'expected a URL' 1 alarm webhook example.org &&
	refuses 'expected addresses' 1 alarm mail $'root\nBcc: x' && refuses 'needs addresses' 1 alarm mail &&
	[ ! -e "$W/n1/alarm.d" ]
ok "bad operands are refused" $?
on 1 alarm mail "o'hara@example.org,\$(x)" && [ "$(stat -c %a "$W/n1/alarm.d/mail")" = 700 ] &&
	printf '#!/bin/sh\ncat >%s\n' "$W/mail" | install -D /dev/stdin "$W/bin/sendmail" &&
	sed -i "2i PATH=$W/bin:\$PATH" "$W/n1/alarm.d/mail" && refuses 'alarm watch" does not run' 1 alarm test &&
	grep -qxF "To: o'hara@example.org,\$(x)" "$W/mail" && grep -qx 'Subject: raftfs system-test: test from n1' "$W/mail"
ok "a test reaches sendmail, and says that nothing watches yet" $?
rm "$W/n1/alarm.d/mail"
mkdir "$W/state" && mount -t tmpfs -o size=1m disk "$W/state" || exit 1
mounts+=("$W/state")
watch_second() { STATE_DIRECTORY=$W/state watch_alarms 2; }
watch_alarms 1 3 && watch_second
wait_until 20 lists 'n1: file n2: file n3: file' && on 2 alarm test && [ "$(alarms)" = 'test  n2' ] && : >"$W/alarms"
ok "each node lists the programs of all" $?

# --- n1 would have told, the disk of n2's watcher is full, and the web hook of n3 reaches no server
wait_until 10 test -s "$W/state/state" && ! cat /dev/zero >"$W/state/filler" 2>/dev/null || exit 1
crash 1
on 3 alarm webhook 'http://127.0.0.1:9/secret'
wait_until 60 has_alarm 'begin NODE_DOWN.n1'
ok "another host tells of the lost one" $?
jq -e 'select(.code == "NODE_DOWN") | .text | test("fault: .*n1.*\neffect: .+\nnext: .*raftfs")' "$W/alarms" >/dev/null
ok "the message has the fault, its effect and the next command" $?
wait_until 30 for_each "eval" "logs 2 'warn: NODE_DOWN on n1 has begun'" "logs 3 'warn: NODE_DOWN on n1 has begun'"
ok "both logs have one warning" $?
expect_fault ALARM_FAILING n3 2 3
on 2 status
said 'the alarm program "webhook" failed with exit status 7' && ! grep secret "$W/out" "$W/watcher3.log"
ok "the status names the program, and not its URL" $?
rm "$W/n3/alarm.d/webhook"

unwatch_alarms 2
grep -qa NODE_DOWN "$W/state/state"
ok "a full disk takes the watcher's state" $?
watch_second
start 1
wait_until 60 has_alarm 'end NODE_DOWN.n1' && wait_until 30 logs 2 'warn: NODE_DOWN on n1 has ended after'
ok "the repair is told and logged, also after a restart of the watcher" $?
# The last host's turn comes 24 s later.
is_told_once() { [ "$(alarms | grep -o '.* NODE_DOWN.n.' | xargs)" = 'begin NODE_DOWN.n1 end NODE_DOWN.n1' ]; }
keeps_for 26 is_told_once || ! alarms
ok "the cluster has sent each message once" $?
