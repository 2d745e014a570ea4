# Clusters of several layouts, the disasters that strike them, and an owner who follows the advice.
# shellcheck shell=bash disable=SC2154,SC2034 # variables of lib.sh
#
#	make_hosts                            first, in place of `world`
#	try_disaster LAYOUT DISASTER VICTIM   on a new cluster; the victim is host 1, 2 or 3
#	try_all_disasters LAYOUT              each of $DISASTERS, with each of $VICTIMS
#
# Layouts:
#	three        three data nodes
#	witness      two servers; host 3 is a witness, whose disk is too small for the data
#	hdd          the same, and each server has a chunk_dir that the data fills by half
#	bucket       three nodes that keep all, and a bucket; see tests/real/objects/advice_test.sh
# Disasters:
#	lost         the victim loses power and its network, and comes back with its disks
#	dead         the device of its data_dir dies while it runs, and ext4 becomes read-only
#	full         another program fills its disk
#	daemon       its storaged is killed until it is held
#	empty        the victim boots with a new disk for its file data
#	ssd          it boots with a new data_dir beside its sound chunk_dir, which it has in each layout
#	reinstalled  it has a new system, and nothing of raftfs but the programs and a chunk_dir
#	rekeyed      the same, but a tool has written the old raftfs.conf with a new key, and started it
#	majority     only one data node is left, and the other hosts are new
#	given-up     that node was rescued, and then the other hosts boot as they were
#	all-old      all hosts boot with new disks
#	all-new      all hosts are new
#
# Host 1 has founded the cluster. The victim makes the backups, unless it is a witness. The owner
# (owner.py) first looks at the victim. If that is host 2, and was not given up, she begins at host 1.
# The nodes of victim 2 run without systemd, and the others as if raftfs.service had started them.
# The hosts have only the programs of the Essential packages, and of those that ours depend on.
# PROGRAMS=DIR runs another build.

# shellcheck source=tests/system/lib/alarms.sh
. tests/system/lib/alarms.sh

: "${DISASTERS:=lost dead full daemon empty ssd reinstalled rekeyed majority given-up all-old all-new}"
: "${VICTIMS:=1 2 3}" "${PROGRAMS:=$B}"
DATA_MIB=80
RESCUE_SILENCE_S=10 # of raftd/rescue.h: nobody decides faster that two hosts are lost for good

on_host() { PATH=$HOST_PATH in_node "$@"; }                                                  # N command...
at() { on_host "$1" timeout 300 "$PROGRAMS/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}"; } # N args...

# --- hosts

is_witness() { [ "$1" = 3 ] && [[ $layout = witness || $layout = hdd ]]; }                  # N
has_hdd() { ! is_witness "$1" && [[ $layout = hdd || $disaster$1 = "ssd$victim" ]]; }       # N
disk_options() { ! has_hdd "$1" || echo "--chunk-dir $W/n$1/hdd"; }                          # N
role_option() { [ "$(role_of "$1")" = data ] || echo "--$(role_of "$1")"; }                  # N

role_of() { # N
	if is_witness "$1"; then echo witness; elif [ "$layout" = bucket ]; then echo keep-all; else echo data; fi
}

fit_disk() { # directory MiB
	! mountpoint -q "$1" || umount -l "$1" || return
	mkdir -p "$1" && mount -t tmpfs -o "size=$2M,mode=755" disk "$1"
}

sickdisk() { "$B/tests/system/programs/sickdisk" "$W/$layout-$victim.image" "$@"; } # verb...

fit_sick_disk() { # directory
	local image=$W/$layout-$victim.image
	! mountpoint -q "$1" || umount -l "$1" || return
	mkdir -p "$1" && truncate -s 700M "$image" && PATH=$PATH:/usr/sbin mkfs.ext4 -q -b 4096 -m 0 "$image" &&
		sickdisk mount "$1" errors=remount-ro,noinit_itable && mounts+=("$1")
}

has_real_disk() { [ "$disaster$1" = "dead$victim" ]; } # N

# A witness needs 112 MiB, and one that was given up also keeps its old log.
fit_ssd() { # N
	local mib=500
	! has_real_disk "$1" || { fit_sick_disk "$W/n$1/data"; return; }
	! is_witness "$1" || mib=$([ "$disaster" = given-up ] && echo 180 || echo 130)
	fit_disk "$W/n$1/data" "$mib"
}

# A server that was given up keeps its old files aside, because it may have later changes.
fit_hdd() { # N
	local copies=2
	[ "$disaster" != given-up ] || copies=3
	! has_hdd "$1" || fit_disk "$W/n$1/hdd" $((copies * DATA_MIB + 20))
}

power_off() { # N
	local pid
	pid=$(cat "$W/n$1/run/supervisor.pid" 2>/dev/null) && grep -qsaF "$W/n$1/" "/proc/$pid/cmdline" || return 0
	supervisor_pid[$1]=$pid
	crash "$1" 2>/dev/null
	wait_until 10 process_ended "$pid" && rm -r "$W/n$1/run"
}

# A node may refuse to start.
boot() { on_host "$1" "$PROGRAMS/raftfs-supervisor" -d -c "$W/n$1/raftfs.conf" >>"$W/n$1/log" 2>&1 </dev/null || true; }

reinstall() { # N
	power_off "$1" && fit_ssd "$1" &&
		find "$W/n$1" -mindepth 1 -maxdepth 1 ! -name data ! -name hdd -exec rm -r {} +
}

new_host() { in_node "$1" ip link set eth0 up && reinstall "$1" && fit_hdd "$1"; } # N

write_new_key() { # N old-configuration
	local old new
	old=$(sed -n "/^node \"host$1\"/,/^}/s/.*key *= *//p" "$2")
	new=$("$PROGRAMS/raftfs" keygen "$W/n$1/node.key" | sed -n 's/.*key *= *//p')
	sed "s|$old|$new|" "$2" >"$W/n$1/raftfs.conf"
}

before_end() { for_each power_off 1 2 3; }

# --- the cluster

make_files() {
	local bytes
	mkdir -p "$W/tree/ann/thesis" && head -c "${DATA_MIB}M" /dev/urandom >"$W/tree/film" || return
	for bytes in 1 300 4000 50000 600000; do
		head -c "$bytes" /dev/urandom >"$W/tree/ann/thesis/ch$bytes" || return
	done
}

make_hosts() {
	HOST_PATH=$W/bin
	world 3 && rm -r "$W"/n[1-3]/* && make_files &&
		python3 tests/system/members/declared_programs.py debian/control "$HOST_PATH" || exit 2
}

reload() { kill -HUP "$(cat "$W/n$1/run/supervisor.pid")"; } # N

connect_bucket() {
	[ "$layout" = bucket ] || return 0
	PREFIX=$disaster-$victim
	use_store 1 2 3 && for_each reload 1 2 3 && wait_until 20 at 1 objects on
}

has_checkpoint() { [ "$layout" != bucket ] || at 1 objects checkpoint; }

# shellcheck disable=SC2046 # lists of options
found_cluster() {
	local n keeper=$victim
	! is_witness "$victim" || keeper=1
	if [ "$victim" = 2 ]; then unset RAFTFS_LAST_END; else export RAFTFS_LAST_END=$W/last-end; fi
	for_each new_host 1 2 3 && fit_disk "$W/nas" 1024 && at 1 init $(disk_options 1) $(role_option 1) || return
	for n in 2 3; do
		at "$n" join $(disk_options "$n") $(role_option "$n") 10.77.7.1 "$(at 1 invite -q)" || return
	done
	connect_bucket && at 1 put -r "$W/tree" /tree && wait_until 30 at 1 status &&
		at "$keeper" backup schedule "$W/nas" && at "$keeper" backup schedule run &&
		wait_until 20 has_checkpoint && wait_until 30 at 1 status
}

is_held() { # N daemon: or else it is killed
	at "$1" status | grep -q "$2 is held" && return
	supervisor_pid[$1]=$(cat "$W/n$1/run/supervisor.pid")
	kill_if_running "$@"
	unset "supervisor_pid[$1]"
	return 1
}

write_elsewhere() { wait_until 20 at $((victim % 3 + 1)) put "$W/tree/ann/thesis/ch600000" /meanwhile; }

# Sets `members` to those of the present cluster, and `lost` to the hosts without its log.
strike() {
	local data=$W/n$victim/data
	lost=("$victim") members=(1 2 3)
	case $disaster in
	lost) lost=() && in_node "$victim" ip link set eth0 down && power_off "$victim" && write_elsewhere ;;
	dead) device=$(findmnt -no SOURCE "$data") && sickdisk die && write_elsewhere ;;
	full) lost=() && mountpoint -q "$data" && ! head -c 600M /dev/zero >"$data/ballast" && write_elsewhere ;;
	daemon) lost=() && wait_until 30 is_held "$victim" storaged ;;
	empty)
		power_off "$victim" || return
		if has_hdd "$victim"; then lost=() && fit_hdd "$victim"; else fit_ssd "$victim"; fi && boot "$victim"
		;;
	ssd) power_off "$victim" && fit_ssd "$victim" && boot "$victim" ;;
	reinstalled) reinstall "$victim" ;;
	rekeyed)
		cp "$W/n$victim/raftfs.conf" "$W/saved.conf" && reinstall "$victim" &&
			write_new_key "$victim" "$W/saved.conf" && boot "$victim"
		;;
	majority) lost=($((victim == 1 ? 1 : 2)) 3) && for_each new_host "${lost[@]}" && sleep $RESCUE_SILENCE_S ;;
	given-up)
		lost=($((victim == 1 ? 1 : 2)) 3) members=($((victim == 1 ? 2 : 1)))
		for_each power_off "${lost[@]}" && sleep $RESCUE_SILENCE_S &&
			wait_until 10 at "${members[0]}" members rescue --give-up "host${lost[0]},host3" &&
			for_each boot "${lost[@]}"
		;;
	all-old)
		lost=(1 2 3)
		for_each power_off 1 2 3 && for_each fit_ssd 1 2 3 && for_each fit_hdd 1 2 3 && for_each boot 1 2 3
		;;
	all-new) lost=(1 2 3) && for_each new_host 1 2 3 ;;
	*) return 2 ;;
	esac
}

# --- what the owner is told

# N CAUSE...: host N has these faults in this order, and besides them only consequences and notices.
# A cause is a pattern for "CODE NODE".
has_causes() {
	local pattern
	pattern=$(IFS=, && echo "${*:2}")
	RAFTFS_SOCKET=$W/n$1/raftfs.conf on_host "$1" "$PROGRAMS/raftfs" status --json >"$W/status.$1" 2>/dev/null
	jq -e --arg pattern "^$pattern\$" '(.faults[0].consequence | not) and
		([.faults[] | select(.severity != "notice" and (.consequence | not)) | "\(.code) \(.node)"] |
			join(",") | test($pattern))' "$W/status.$1"
}

# An alarm takes half a minute, so each disaster waits for one only once.
is_alarmed() { # N CAUSE
	[[ $layout$victim = three1 && -e $W/n$1/raftfs.conf ]] || return 0
	rm -f "$W/alarms" "$W/n$1/raftfs.conf.alarms"
	# shellcheck disable=SC2016 # for jq
	watch_alarms "$1" && wait_until 60 jq -es --arg cause "^$2\$" \
		'any(.event == "begin" and .next != "" and ("\(.code) \(.node)" | test($cause)))' "$W/alarms"
	local status=$?
	unwatch_alarms "$1"
	return $status
}

# The last of these hosts also sends the first cause as an alarm.
shows() { # "N..." CAUSE...
	local n
	for n in $1; do
		wait_until 20 has_causes "$n" "${@:2}" && continue
		echo "host$n does not show ${*:2}, but: $(jq -c .faults "$W/status.$n")"
		return 1
	done
	is_alarmed "$n" "$2"
}

names_disk() { jq -r '.faults[0].fault' "$W/status.$1" | grep -F "$W/n$victim/data ($device)"; } # N

has_no_room_on_page() { # N
	in_node "$1" curl -s --noproxy '*' http://127.0.0.1:7103/page.json |
		jq -e --arg node "host$victim" '.faults[0].code == "DISK_FAILED" and .fullest != $node and
			(.nodes[] | select(.name == $node) | .storage.available_bytes == null)'
}

# Each disaster has one line here, which runs before the owner repairs anything.
is_told() {
	local others left=$((victim == 1 ? 2 : 1)) node=host$victim
	others=$(seq 3 | grep -vx "$victim")
	case $disaster in
	lost | reinstalled) shows "$others" "NODE_DOWN $node" ;;
	dead)
		shows "1 2 3" "DISK_FAILED $node" && for_each names_disk 1 2 3 && wait_until 20 has_no_room_on_page "$left"
		;;
	full) shows "1 2 3" "DISK_FULL $node" ;;
	daemon) shows "1 2 3" "DAEMON_UNSTABLE $node" ;;
	empty) if has_hdd "$victim"; then shows "1 2 3" "CHUNK_DISK_OUT $node"; else is_told_of_empty_disk; fi ;;
	ssd) is_told_of_empty_disk ;;
	rekeyed) shows "$others" "(LINK_REFUSED|NODE_DOWN) $node" ;;
	majority) shows "$left" "NO_QUORUM " "NODE_DOWN host." "NODE_DOWN host." ;;
	given-up) shows "${lost[0]}" "(NO_QUORUM|LINK_REFUSED) .*" ;;
	all-old) shows 1 "NO_DAEMON host1" && shows "2 3" "NOT_MEMBER host." ;;
	all-new) shows "1 2 3" "NO_DAEMON " ;;
	esac
}

# The founder does not start without its log.
is_told_of_empty_disk() {
	if [ "$victim" = 1 ]; then
		shows 1 "NO_DAEMON $node" && shows "$others" "NODE_DOWN $node"
	else
		shows "1 2 3" "LOG_MISSING $node"
	fi
}

call_owner() {
	local n options=(--lost "${lost[@]}" --members "${members[@]}" --begin "$victim")
	[[ $victim != 2 || $disaster = given-up ]] || options+=(--begin 1)
	[ "$disaster" != lost ] || options+=(--begin $((victim % 3 + 1)))
	for n in 1 2 3; do options+=("--disks=$(disk_options "$n")" "--roles=$(role_option "$n")"); done
	! is_witness 3 || options+=(--witness 3)
	[ "$layout" != bucket ] || options+=("--bucket=$bucket_options --prefix $PREFIX")
	python3 tests/system/members/owner.py --on "$ON" --programs "$PROGRAMS" --path "$HOST_PATH" --dir "$W" \
		--backups "$W/nas" "${options[@]}"
}

# --- the result

is_as_before() { # N: its role, its disks and the files
	local role
	role=$(sed -n "/^node \"host$1\"/,/^}/s/.*role = \"\(.*\)\"/\1/p" "$W/n1/data/members.conf")
	[ "${role:-data}" = "$(role_of "$1")" ] || return
	! has_hdd "$1" || [ "$(du -sm "$W/n$1/hdd" | awk '{ print $1 }')" -ge $DATA_MIB ] || return
	rm -rf "$W/copy" && at "$1" get -r /tree "$W/copy" && diff -r "$W/tree" "$W/copy"
}

has_working_backup() {
	local node
	node=$(at 1 backup schedule show --json | jq -er --arg dir "$W/nas" 'select(.directory == $dir).node') &&
		echo "after the disaster" | at 1 put - /tree/late && at "${node#host}" backup schedule run &&
		at "${node#host}" backup verify "$W/nas" && at 1 restore --only /tree/late --into /proof "$W/nas" &&
		at 1 get -r /proof "$W/proof" && grep -rq 'after the disaster' "$W/proof" && rm -r "$W/proof" &&
		compgen -G "$W/nas/000001-*" && wait_until 20 at 1 status
}

try_disaster() { # layout disaster victim
	local layout=$1 disaster=$2 victim=$3 lost members device status story=$W/$1-$2-$3.txt
	if has_real_disk "$victim" && [[ ! -c /dev/loop-control || ! -c /dev/fuse ]]; then
		skip "$layout, $disaster, host$victim" "no loop devices, or no FUSE"
		return
	fi
	found_cluster >"$story" 2>&1 && {
		strike && is_told && call_owner && [ "$(at 1 members | grep -c ' voter')" = 3 ] &&
			for_each is_as_before 1 2 3 && has_working_backup
	} >"$story" 2>&1
	status=$?
	[ $status = 0 ] || sed 's/^/# /' "$story"
	ok "$layout, $disaster, host$victim: the cause comes first, and its advice leads to a healthy cluster with all files and a backup" $status
}

try_all_disasters() { # layout
	local each host
	for each in $DISASTERS; do
		for host in $VICTIMS; do try_disaster "$1" "$each" "$host"; done
	done
}
