#!/usr/bin/env bash
# "raftfs-timesyncd --raise", as raftfs-time-set.service runs it on a host that has booted with
# an old date. The host has a simulated clock (kerneltime.so), and no CAP_SYS_TIME.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh
# shellcheck source=tests/system/clock/simulated.sh
. tests/system/clock/simulated.sh

UTC_S=1000 WEEK_S=$((7 * 86400))
STEERS='servers = "127.0.0.11:1123" discipline_system_clock = true'
file=$W/n2/data/timesyncd/date

raise() {
	# shellcheck disable=SC2046 # a prefix is several words
	"$ON" 1 "$BESIDE" $(simulated 2) "$B/raftfs-timesyncd" --raise --config "$W/n2/raftfs.conf"
}
field() { awk -v at="$1" 'NR == 2 { print $at }' "$file"; } # number
is_near() { kernel 2 show | awk -v at="$1" '{ exit !($1 > at - 300 && $1 < at + 1) }'; } # seconds
# The second field names the boot that wrote the file.
reboot_at() { # seconds ahead of the real clock
	sed -i '2s/^\(.\{21\}\).\{20\}/\1                   1/' "$file"
	chown -R nobody "$W/n2/data"
	rm "$W/clock2"
	start_s[2]=$1
}

world 1
start_s[2]=$UTC_S
single_conf 2 "$STEERS"
raise && is_near $UTC_S && [ ! -e "$W/n2/data" ]
ok "without a saved date nothing happens" $?

serve_time 127.0.0.11 $UTC_S 1123
prefix[2]=$(simulated 2)
start_single 2 "$STEERS"
clock_ok() { clock_of 2 wait --host --timeout 60s; }
wait_until 20 is_synced 2 && clock_ok
stop 2
boot=$(field 2)

reboot_at $((UTC_S + WEEK_S))
raise && is_near $((UTC_S + WEEK_S))
ok "a later clock stays" $?
reboot_at $((UTC_S - WEEK_S))
RAFTFS_TIME_OFF=/ raise && is_near $((UTC_S - WEEK_S))
ok "so does an old one while the steering is switched off" $?
raise && is_near $UTC_S
ok "otherwise an old clock is raised to the saved date" $?
# 1 is EVIDENCE_LOST.
[ "$(field 2) $(field 3) $(stat -c %U "$file")" = "$boot 1 nobody" ]
ok "the daemon will know that this clock has lost its date" $?

reboot_at $((UTC_S - WEEK_S))
mv "$file" "$W/foreign" && chown root "$W/foreign" && ln -s "$W/foreign" "$file"
raise && is_near $((UTC_S - WEEK_S))
ok "a file that the directory's owner may not use is not opened" $?
