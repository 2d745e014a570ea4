#!/usr/bin/env bash
# The only NTP server of a cluster is rejected for one reason after another, then
# followed, and then steps back by a second.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

NTP=tests/system/clock/ntp.py
extra_conf='time_sync {
	reference = "ntp"
	servers = "10.77.7.3"
}'
world 3
serve() { echo "{$1}" >"$W/script.new" && mv "$W/script.new" "$W/script"; }
serve '"dispersion": 10'
"$ON" 3 python3 "$NTP" script 10.77.7.3 123 "$W/script" &
server=$!
before_end() { finish $server; }
start 1 2 3

clock() { timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" clock "${@:2}"; }
shown() { clock 1 sources | grep -q "10\.77\.7\.3 .*$1"; }
rejects() { # script, reason
	serve "$1"
	wait_until 30 shown "$2" &&
		[ "$(grep -c "NTP server 10.77.7.3: .*$2" "$W/n1/log")" -eq 1 ]
	ok "the sources show, and the log tells once: $2" $?
}
rejects '"dispersion": 10' 'root distance'
rejects '"leap": 3' 'not synchronised'
rejects '"origin": 1' 'do not match'

serve ''
for n in 1 2 3; do
	wait_until 60 clock $n
	ok "n$n follows the server once its answers are good" $?
done
python3 "$NTP" watch "$B/libraftfs-clock.so" "$W/stop" "$W/script" \
	"$W"/n{1,2,3}/run/clock.page >"$W/watched" &
watcher=$!
wait_until 60 serving
serve '"offset": -1'
follows() {
	grep -q 'reference time has stepped' "$W/n$1/log" && clock "$1"
}
for n in 1 2 3; do
	wait_until 60 follows $n
	ok "n$n follows the step" $?
done
touch "$W/stop"
wait $watcher
cat "$W/watched"
grep -q 'readings=[1-9].* back=0 disrupted=0 ' "$W/watched"
ok "no reader sees time go back, or a disruption" $?
! grep 'clock DISRUPTED\|own clock disrupted\|clock has no error bound' "$W"/n[123]/log
ok "no raftd finds fault with its clock" $?
echo a | rfs 1 put - /a
ok "files are served" $?
