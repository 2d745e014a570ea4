# The steps of machines_test.sh. To add one, write a function step_NAME, and put NAME into its
# list. From "clocks" on, each step leaves a healthy cluster that is mounted on all guests.
# shellcheck shell=bash
# shellcheck disable=SC2016 # for the guests' shells

CLOCK_TOLERANCE_US=100000 # an emulated guest on a busy host answers late

# Like "must", but the test goes on after a failure.
expect() { # what, command...
	"${@:2}" >"$STEP_LOG" 2>&1 && ok "$1" 0 && return
	ok "$1" $?
	tail -n 30 "$STEP_LOG"
}

# Like wait_until, but it shows the last attempt, and leaves the guests time for their work.
eventually() { # command...
	local end=$((SECONDS + 300))
	until "$@" >"$W/attempt" 2>&1; do
		((SECONDS < end)) || { cat "$W/attempt" && return "$TIMED_OUT"; }
		sleep 2
	done
}

on_all() { on_each "${GUESTS[*]}" "$1"; } # commands

others_than() { printf '%s\n' "${GUESTS[@]}" | grep -vx "$1" | xargs; } # N

all_differ() { # commands
	on_all "$1" >"$W/values" && cat "$W/values" &&
		[ "$(sed 's/^n.: //' "$W/values" | sort -u | wc -l)" = ${#GUESTS[@]} ]
}

has_tree() { # "N..."
	on_each "$1" 'tar --compare --numeric-owner -f tree.tar -C /mnt
		diff <(find tree | sort) <(cd /mnt; find tree | sort)'
}

has_true_time() { clock_is_off_by "$1" 0 $CLOCK_TOLERANCE_US; } # N

# A hardware clock counts whole seconds, and qemu starts it a little late.
has_time_of_rtc() { clock_is_off_by "$1" $((RTC_ERROR_S[$1] * 1000000)) 30000000; } # N

# The writer lists its files on a serial line, so the list outlives a power cut.
start_writer() { # N round
	: >"$W/n$1/written"
	on "$1" "ln -s /dev/ttyS1 /var/tmp/$2-n$1
		systemd-run --quiet --unit=writer -p KillMode=mixed /usr/local/bin/writer.sh /mnt $2-n$1" &&
		writes_more "$1"
}

written_by() { sed -n 's/\r$//p' "$W/n$1/written"; } # N: whole lines only
has_written() { [ "$(written_by "$1" | wc -l)" -ge "$2" ]; } # N count
writes_more() { wait_until 30 has_written "$1" $(($(written_by "$1" | wc -l) + 10)); } # N

# The writer saw no error, and each file that it has listed has its name as content.
is_kept() { # writer's N, round, "readers' N..."
	! written_by "$1" | grep -vxE '[0-9]+|last' &&
		on_each "$3" "cd /mnt/$2-n$1; for name in $(written_by "$1" | xargs); do"'
			read -r content <$name && [ "$content" = $name ] || { echo "$name is wrong"; exit 1; }
		done'
}

has_ended_in_order() { [ "$(written_by "$1" | tail -n 1)" = last ]; } # writer's N

# Nobody has disabled systemd-timesyncd, so each boot tries to start it.
has_one_time_daemon() {
	on_all 'systemctl is-active raftfs-time
		[ "$(systemctl is-active systemd-timesyncd)" = inactive ]
		if raftfs clock tracking | grep "another program"; then exit 1; fi'
}

check_recovery() {
	must "all guests have the mount" eventually on_all 'findmnt --types fuse.raftfs,fuseblk.raftfs /mnt'
	expect "raftfs alone keeps their clocks" eventually has_one_time_daemon
	expect "all have the true time" eventually for_each has_true_time "${GUESTS[@]}"
	must "all say that the cluster is healthy" eventually on_all 'raftfs status'
	expect "all read the tree" has_tree "${GUESTS[*]}"
}

step_boot() {
	must "the guests boot" power_on "${GUESTS[@]}"
	expect "each has its own machine id" all_differ 'cat /etc/machine-id'
	expect "systemd-timesyncd and udev run" on_all 'systemctl is-active systemd-timesyncd
		systemctl is-active systemd-udevd'
	expect "each has the wrong time of its hardware clock" eventually for_each has_time_of_rtc "${GUESTS[@]}"
}

step_install() {
	follow_installation on_each
	expect "the user raftfs has another id on each" all_differ 'id -u raftfs'
	must "the line of DEPLOY.md goes into fstab" on_all "echo '$(block Mount 1)' >>/etc/fstab"
}

step_tree() {
	must "n1 copies a tree" on 1 'cp -a tree /mnt'
	expect "the others read it" has_tree "$(others_than 1)"
}

step_clocks() {
	local options
	options=$(manual_block CHRONY.md 'Replace chrony' 1 | sed "s/servers = .*/servers = \"$GATEWAY\"/")
	expect "the installation has left the clocks alone" eventually for_each has_time_of_rtc "${GUESTS[@]}"
	must "the nodes get the options of CHRONY.md" on_all "echo '$options' >>/etc/raftfs/raftfs.conf
		systemctl daemon-reload; systemctl restart raftfs"
	must "they keep their hosts' clocks" on_all 'raftfs clock wait --host --timeout 300s'
	expect "systemd-timesyncd has stopped, and the kernel counts as synchronised" eventually on_all '
		[ "$(systemctl is-active systemd-timesyncd)" = inactive ]
		timedatectl show | grep -x NTPSynchronized=yes'
	check_recovery
	# An error below step_threshold is slewed.
	must "the clock of n1 is set back by 0.7 s" on 1 'date -s "-0.7 seconds"'
	expect "it returns to the true time" eventually has_true_time 1
}

step_reboot() {
	must "n2 writes" start_writer 2 reboot
	must "n2 reboots" restart_host 2
	expect "it has looked at the saved date before time-set.target" eventually on 2 '
		systemctl is-active raftfs-time-set; systemctl is-active time-set.target'
	expect "its writer had the mount until its end" has_ended_in_order 2
	expect "the others read all that it wrote" is_kept 2 reboot "$(others_than 2)"
	check_recovery
}

step_sick_boot() {
	local vote=/var/lib/raftfs/raftd/hardstate
	must "the vote file of n3 is damaged" on 3 "systemctl stop raftfs; cp $vote vote; head -c 8192 /dev/zero >$vote; sync"
	must "n3 reboots" restart_host 3
	expect "its boot ends, and it mounts through the others" eventually on 3 '
		systemctl is-active multi-user.target; findmnt --types fuse.raftfs,fuseblk.raftfs /mnt'
	expect "it reads the tree" has_tree 3
	must "its node gets the file back" on 3 "systemctl stop raftfs; cat vote >$vote; systemctl start raftfs"
	check_recovery
	# Scheduled runs may have failed without the node.
	must "the scheduled runs succeed again" on 3 'systemctl start raftfs-snapshot raftfs-backup'
}

uptimes_differ() { # N N: by a minute at least
	on_each "$*" 'cat /proc/uptime' | awk '{ print; up[NR] = $2 } END { exit !((up[1] - up[2]) ^ 2 > 60 ^ 2) }'
}

# Each clock is within the tolerance of the true time, so two clocks differ by twice that at most.
shows_true_offsets() { # N
	has_true_time "$1" && on "$1" 'raftfs clock; raftfs metrics' |
		awk -v limit=$((2 * CLOCK_TOLERANCE_US)) -v peers=$((${#GUESTS[@]} - 1)) '
			function judge(us) { print; if (us ^ 2 <= limit ^ 2) right++; else wrong++ }
			BEGIN { unit["ns"] = 1e-3; unit["us"] = 1; unit["ms"] = 1e3; unit["s"] = 1e6 }
			$1 ~ /^n[0-9]$/ && $2 ~ /^n[0-9]$/ { judge($5 in unit ? $4 * unit[$5] : 2 * limit) }
			/^raftfs_clock_peer_offset_seconds.*peer="n[0-9]"/ { judge($NF * 1e6) }
			END { exit wrong || right != 2 * peers }'
}

step_peer_offsets() {
	expect "n1 and n2 differ in their uptimes" uptimes_differ 1 2
	expect "raftfs clock and the metrics show the peers' true offsets" \
		eventually for_each shows_true_offsets "${GUESTS[@]}"
}

step_cut_one() {
	local leader others survivor
	must "there is a leader" eventually on 1 'raftfs leader | grep -m 1 -x "n[0-9]"'
	leader=$(tr -d n <"$W/attempt")
	others=$(others_than "$leader")
	survivor=${others%% *}
	must "n$survivor writes" start_writer "$survivor" one
	must "the leader n$leader writes" start_writer "$leader" one
	must "n$leader loses its power" cut_power "$leader"
	must "n$survivor goes on writing" writes_more "$survivor"
	must "its writer is stopped" on "$survivor" 'systemctl stop writer'
	expect "the others read the tree" has_tree "$others"
	expect "they read all that n$leader wrote" is_kept "$leader" one "$others"
	must "n$leader boots" power_on "$leader"
	check_recovery
	expect "n$leader reads all that n$survivor wrote, who saw no error" is_kept "$survivor" one "$leader"
}

step_cut_all() {
	local n
	for n in 1 3; do must "n$n writes" start_writer $n all; done
	must "all lose their power" cut_power "${GUESTS[@]}"
	must "all boot" power_on "${GUESTS[@]}"
	check_recovery
	for n in 1 3; do expect "all read what n$n wrote" is_kept $n all "${GUESTS[*]}"; done
}

# The copies of the journals also have the lines that a power cut took from the disks.
journals_are_clean() {
	local n
	for n in "${GUESTS[@]}"; do grep -aq 'Started raftfs.service' "$W/n$n/journal" || return; done
	! grep -aE 'ordering cycle|sandbox refused|not confined|CHECK\(.*\) failed|signal (4|7|8|11|31) \(' \
		"$W"/n?/journal
}

copies_are_sound() {
	on 1 'raftfs scrub' | tee "$W/scrub" && [ "$(grep -cE ' 0 +0 +sound$' "$W/scrub")" = ${#GUESTS[@]} ]
}

step_end() {
	expect "a scrub finds no bad copy" copies_are_sound
	expect "no unit has failed" on_all 'systemctl --failed --no-legend; systemctl is-system-running'
	expect "no journal has a crash, a refusal of a sandbox or an ordering cycle" journals_are_clean
	expect "status is healthy" eventually on_all 'raftfs status'
}
