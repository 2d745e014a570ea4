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
# PROGRAMS=DIR runs another build, such as that of an earlier release.

: "${DISASTERS:=empty ssd reinstalled rekeyed majority given-up all-old all-new}" "${VICTIMS:=1 2 3}" "${PROGRAMS:=$B}"
DATA_MIB=80
RESCUE_SILENCE_S=10 # of raftd/rescue.h: nobody decides faster that two hosts are lost for good

at() { in_node "$1" timeout 300 "$PROGRAMS/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}"; } # N args...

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

# A witness needs 112 MiB, and one that was given up also keeps its old log.
fit_ssd() { # N
	local mib=500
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
boot() { in_node "$1" "$PROGRAMS/raftfs-supervisor" -d -c "$W/n$1/raftfs.conf" >>"$W/n$1/log" 2>&1 </dev/null || true; }

reinstall() { # N
	power_off "$1" && fit_ssd "$1" &&
		find "$W/n$1" -mindepth 1 -maxdepth 1 ! -name data ! -name hdd -exec rm -r {} +
}

new_host() { reinstall "$1" && fit_hdd "$1"; } # N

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

make_hosts() { world 3 && rm -r "$W"/n[1-3]/* && make_files || exit 2; }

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
	for_each new_host 1 2 3 && fit_disk "$W/nas" 1024 && at 1 init $(disk_options 1) $(role_option 1) || return
	for n in 2 3; do
		at "$n" join $(disk_options "$n") $(role_option "$n") 10.77.7.1 "$(at 1 invite -q)" || return
	done
	connect_bucket && at 1 put -r "$W/tree" /tree && wait_until 30 at 1 status &&
		at "$keeper" backup schedule "$W/nas" && at "$keeper" backup schedule run &&
		wait_until 20 has_checkpoint && wait_until 30 at 1 status
}

# Sets `members` to those of the present cluster, and `lost` to the hosts without its log.
strike() {
	lost=("$victim") members=(1 2 3)
	case $disaster in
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

call_owner() {
	local n options=(--lost "${lost[@]}" --members "${members[@]}" --begin "$victim")
	[[ $victim != 2 || $disaster = given-up ]] || options+=(--begin 1)
	for n in 1 2 3; do options+=("--disks=$(disk_options "$n")" "--roles=$(role_option "$n")"); done
	! is_witness 3 || options+=(--witness 3)
	[ "$layout" != bucket ] || options+=("--bucket=$bucket_options --prefix $PREFIX")
	python3 tests/system/members/owner.py --on "$ON" --programs "$PROGRAMS" --dir "$W" --backups "$W/nas" "${options[@]}"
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
	local layout=$1 disaster=$2 victim=$3 lost members status story=$W/$1-$2-$3.txt
	found_cluster >"$story" 2>&1 && {
		strike && call_owner && [ "$(at 1 members | grep -c ' voter')" = 3 ] &&
			for_each is_as_before 1 2 3 && has_working_backup
	} >"$story" 2>&1
	status=$?
	[ $status = 0 ] || sed 's/^/# /' "$story"
	ok "$layout, $disaster, host$victim: the advice leads to a healthy cluster with all files and a backup" $status
}

try_all_disasters() { # layout
	local each host
	for each in $DISASTERS; do
		for host in $VICTIMS; do try_disaster "$1" "$each" "$host"; done
	done
}
