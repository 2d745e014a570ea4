# Real nodes on hosts that are namespaces (hosts.sh), for the scripts beside this file.
# shellcheck shell=bash
#
#	world 3             three nodes, addresses 10.77.7.1 to .3, not started
#	world 5 3           the same, but nodes 4 and 5 wait to be taken in
#	start N...          supervisor of node N
#	stop N...           by TERM, waits
#	crash N             the whole node at once: supervisor and children
#	kill_daemon N NAME  kill -9 of one daemon, by pid; waits until it runs
#	kill_if_running N NAME  the same for a daemon that may be held
#	rfs N ARGS...       raftfs(1) against node N
#	reads_by_lease N    how many reads it has answered so
#	number N FIELD      a number out of its status; waits for an answer
#	has_data N PATH     the file is not empty: its writer has begun
#	has_room N          its status does not say that the disk is full
#	serving [N...]      there is a leader, and files at these nodes (all)
#	await_leader N      the leader, by node N; waits for one
#	make_leader N       hand leadership to N, whatever its disk is like
#	wait_until S CMD... poll until CMD works; S seconds is ample on a quiet
#	                    host, and a busy one gets many times that
#	skip WHAT WHY       a result that this machine cannot give
#	keeps_for S CMD...  CMD works all the time, for S seconds
#	for_each CMD WORD...  CMD works with each word; a loop would hide failures
#	finish PID          tell a writer or a history to end; its status
#	pause N [NAME]      SIGSTOP one daemon, or the whole node
#	resume N            SIGCONT all of it
#	cut A B [oneway]    drop what B sends A (and A sends B)
#	lossy N PERCENT     drop that part of what N receives, at random
#	heal                undo all cuts and losses
#	load S              writers on all nodes, for S seconds at least and
#	prove_load          until this: "nothing acknowledged is lost, anywhere"
#	mount_tree WHERE DIR [OPTIONS]  mount in the mode of this run: see modes.sh
#	burst DIR...        make a mount with -o commit take these: see burst.py
#	delegate DIR...     the same, but the delegation is still young; needs record_log
#
# The test fails if kill_daemon, pause, make_leader, cut or lossy could not do
# its work, even if the caller ignores that.
#
# Other work on the host may hold any process up, a node too, for seconds. So a
# test waits for a state and takes none for granted: another node may lead by
# now, a first attempt may fail. Where a time is the claim itself, compare it
# with what the product recorded, or measure it in a benchmark.
#
# Everything made is taken away by the EXIT trap: processes by pid, namespaces
# by name, mounts by path. A test may define before_end, which runs first. The
# directory $W stays if the test fails, or with KEEP=1.

set -u
# shellcheck source=tests/system/lib/hosts.sh
. "$(dirname "${BASH_SOURCE[0]}")/hosts.sh"
move_to_first_host "$0" "$@"
# shellcheck disable=SC2034 # for the scripts
SELF=$(realpath "$0") # a file at hand, for tests that need one
cd "$(dirname "${BASH_SOURCE[0]}")/../../.." || exit 2
B=$(realpath "${B:-build}")
TEST=$(basename "$0" .sh)
W=$B/system/$TEST
NS=rfs-$$-$RANDOM # a killed test leaves its names, and pids return
NODES=0
FOUNDERS=0 # the nodes that start the cluster; the others join
passed=0
failed=0
skipped=0
declare -A supervisor_pid=()
declare -A prefix=() # of a node's supervisor: "env LD_PRELOAD=..."
declare -A programs=() # directory of a node's programs; $B by default
extra_conf=
mounts=()
TIMED_OUT=124 # as of timeout(1); the runner may repeat a test that fails only so
SLACK=8 # limits are stretched by this, for a busy host
# shellcheck source=tests/system/lib/modes.sh
. tests/system/lib/modes.sh
ON=$PWD/tests/system/lib/on-host.sh
BESIDE=$PWD/tests/system/lib/beside.sh
export -n PWD # those scripts would look it up, also in a mount that has no cluster
export RAFTFS_UNSENT_DIR=$W/unsent
export HOST_FILES=$W.hosts HOST_DIRS=$W HOST_NETS=$NS

if [ "$(id -u)" != 0 ]; then
	echo "off: $TEST needs root for network namespaces"
	echo "0 passed, 0 failed, 1 skipped"
	exit 0
fi

ok() { # what, status
	if [ "$2" -eq 0 ]; then
		passed=$((passed + 1))
		echo "ok: $1"
	elif ! is_unpromised "$1"; then
		failed=$((failed + 1))
		echo "not ok: $1$([ "$2" != "$TIMED_OUT" ] || echo ' (out of time)')"
	fi
}

skip() { # what, why
	skipped=$((skipped + 1))
	echo "off: $1: $2"
}

# A file takes the message, because the caller may be a subshell without output.
not_set_up() { # status, what
	echo "$1 $2" >>"$W/not-set-up"
	return "$1"
}

count_set_ups() {
	local status what
	[ ! -e "$W/not-set-up" ] || while read -r status what; do
		ok "the set-up works: $what" "$status"
	done <"$W/not-set-up"
}

# Count the results of a test program, printed as "ok: ..." and "not ok: ...".
count_results() { # FILE
	local line
	grep -qE '^(not )?ok:' "$1" || ok "${1##*/} has results" 1
	while IFS= read -r line; do
		case $line in
		ok:*) ok "${line#ok: }" 0 ;;
		not*) ok "${line#not ok: }" 1 ;;
		*) echo "$line" ;;
		esac
	done <"$1"
}

in_node() { "$ON" "$@"; } # N command...

# The pids of a node's daemons, read from their parent, never by name alone.
child_pid() { # N daemon
	local pid name
	while read -r pid; do
		read -r name <"/proc/$pid/comm" || continue
		case raftfs-$2 in "$name"*) echo "$pid" && return 0 ;; esac
	done < <(cat "/proc/${supervisor_pid[$1]}/task/"*/children \
		2>/dev/null | tr ' ' '\n' | grep .)
	return 1
}

mounts_in_data() { findmnt -ln -o TARGET | grep -F "$W/"; }

# rm would wait for a mount whose cluster is gone.
remove_data() {
	mounts_in_data | tac | xargs -rd '\n' umount -icl 2>/dev/null
	mounts_in_data || rm -rf "$W"
}

# A daemon that crashed is restarted, so the test itself may only have seen a delay.
show_crashes() {
	grep -ashE 'CHECK\(.*\) failed|signal (4|6|7|8|11|31) \(|Sanitizer' \
		"$W"/*.{log,err} "$W"/[nh][0-9]*/{log,*.log} | head -n 20 | sed 's/^/crash: /'
}

clean_up() {
	local n status=$?
	trap - EXIT
	trap '' TERM # timeout(1) sends it twice
	! declare -F before_end >/dev/null || before_end
	check_sanitizers
	count_set_ups
	for n in "${!supervisor_pid[@]}"; do
		crash "$n" 2>/dev/null
	done
	# shellcheck disable=SC2046 # a list of pids: writers and the like
	kill -KILL $(jobs -rp) 2>/dev/null
	for m in "${mounts[@]}"; do
		umount -lf "$m" 2>/dev/null # without -f, a frozen mount would be waited for
	done
	for n in $(seq 1 "$NODES"); do
		ip netns del "$NS-n$n" 2>/dev/null
	done
	ip netns del "$NS-hub" 2>/dev/null
	remove_hosts
	if [ "$TEST" != sandbox_test ] && grep -s 'the sandbox refused' "$W"/n[0-9]/log; then
		ok "the sandboxes allow what the daemons do" 1
	fi
	if [ "$failed" -gt 0 ] || [ "$status" -ne 0 ]; then
		for n in $(seq 1 "$NODES"); do
			echo "--- last lines of node $n"
			tail -n 15 "$W/n$n/log" 2>/dev/null
		done
		tail -n +1 "$W"/n[0-9]*/log 2>/dev/null >"$W.failed.log" # a repetition removes $W
		show_crashes
		[ "$failed" -gt 0 ] || failed=1
	elif [[ $0 = *_test.sh && -z ${KEEP:-} ]]; then
		remove_data
	fi
	echo "$passed passed, $failed failed, $skipped skipped"
	exit $((failed > 0))
}
trap clean_up EXIT

node_conf() { # N
	local i
	cat <<-EOF
		self = "n$1"
		data_dir = "$W/n$1/data"
		run_dir = "$W/n$1/run"
		key_file = "$W/n$1/node.key"
		cluster {
			id = "system-test"
		}
	EOF
	[ "$1" -le "$FOUNDERS" ] || echo "join = true"
	for i in $(seq 1 "$NODES"); do
		[ "$i" -le "$FOUNDERS" ] || [ "$i" = "$1" ] || continue
		cat <<-EOF
			node "n$i" {
				id = $i
				address = "10.77.7.$i"
				raft_port = 7101
				storage_port = 7102
				time_port = 7103
				$(cat "$W/n$i/key.line")
			}
		EOF
	done
	mode_conf
	sed -E "s|allow *= *r[ow]:|&$TOP|g" <<<"$extra_conf"
}

world() { # count [founders]
	local n
	NODES=$1
	FOUNDERS=${2:-$1}
	rm -rf "$W"
	mkdir -p "$W"
	HOST_DIRS=$W # a script may have moved it
	separate_hosts "$NODES" && ip netns add "$NS-hub" || exit 2
	ip -n "$NS-hub" link add br0 type bridge
	ip -n "$NS-hub" link set br0 up
	for n in $(seq 1 "$NODES"); do
		mkdir -p "$W/n$n/data" "$W/n$n/run"
		ip netns add "$NS-n$n" || exit 2
		ip -n "$NS-n$n" link set lo up
		ip -n "$NS-n$n" link add eth0 type veth peer name "p$n" \
			netns "$NS-hub"
		ip -n "$NS-hub" link set "p$n" master br0 up
		ip -n "$NS-n$n" addr add "10.77.7.$n/24" dev eth0
		ip -n "$NS-n$n" link set eth0 up
		in_node "$n" nft -f - <<-EOF || exit 2
			table inet cut {
				set in { type ipv4_addr; }
				set out { type ipv4_addr; }
				chain loss { }
				chain input {
					type filter hook input priority 0;
					ip saddr @in drop
					iifname "eth0" jump loss
				}
				chain output {
					type filter hook output priority 0;
					ip daddr @out drop
				}
			}
		EOF
		"$B/raftfs" keygen "$W/n$n/node.key" | grep 'key *=' \
			>"$W/n$n/key.line"
	done
	for n in $(seq 1 "$NODES"); do
		node_conf "$n" >"$W/n$n/raftfs.conf"
	done
}

start() { # N...
	local n
	for n in "$@"; do
		# shellcheck disable=SC2086 # a prefix is several words
		(exec "$ON" "$n" ${prefix[$n]:-} \
			"${programs[$n]:-$B}/raftfs-supervisor" -c "$W/n$n/raftfs.conf") \
			>>"$W/n$n/log" 2>&1 &
		supervisor_pid[$n]=$! # exec'ed: its own pid
	done
}

stop() { # N...
	local n
	for n in "$@"; do
		kill -TERM "${supervisor_pid[$n]}" 2>/dev/null
	done
	for n in "$@"; do
		wait "${supervisor_pid[$n]}" 2>/dev/null
		unset "supervisor_pid[$n]"
	done
}

process_ended() { # pid: all its threads
	! grep -qsE '^State:\s+[^ZX[:space:]]' "/proc/$1/task/"*/status
}

# Children first: one that sees its supervisor end would stop in good order. A
# killed daemon keeps its files, ports and locks until its system call returns.
crash() { # N
	local pid children
	kill -STOP "${supervisor_pid[$1]}" 2>/dev/null
	read -r pid children <<<"$(node_pids "$1")"
	# shellcheck disable=SC2086 # a list of pids
	kill -KILL $children "$pid" 2>/dev/null
	wait "$pid" 2>/dev/null
	for pid in $children; do
		wait_until 5 process_ended "$pid"
	done
	unset "supervisor_pid[$1]"
}

kill_if_running() { kill -KILL "$(child_pid "$1" "$2")"; } # N daemon

# A caller that has found no leader passes no node, and nothing happens.
kill_daemon() { # N daemon
	[ -n "$1" ] || return 1
	wait_until 5 kill_if_running "$@" || not_set_up $? "kill_daemon $*"
}

node_pids() { # N
	echo "${supervisor_pid[$1]} $(cat \
		"/proc/${supervisor_pid[$1]}/task/"*/children 2>/dev/null)"
}

pause() { # N [daemon]
	local pids
	[ -n "$1" ] || return 1
	if [ -n "${2:-}" ]; then
		pids=$(child_pid "$1" "$2")
	else
		pids=$(node_pids "$1")
	fi
	# shellcheck disable=SC2086 # a list of pids
	kill -STOP $pids || not_set_up 1 "pause $*"
}

resume() { # N
	# shellcheck disable=SC2046 # a list of pids
	kill -CONT $(node_pids "$1")
}

rfs() { # N args...
	local n=$1 word operands=("${@:2}")
	if [ -n "$TOP" ]; then
		operands=()
		for word in "${@:2}"; do operands+=("$(below_top "$word")"); done
	fi
	timeout 60 "$BESIDE" "$B/raftfs" -s "$W/n$n/run/files.sock" "${operands[@]}"
}

status_of() { # N daemon-json-query
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" status --json
}

reads_by_lease() { # N: how many its daemons have answered
	status_of "$1" | grep -o '"reads_by_lease": *[0-9]*' |
		awk -F: '{ sum += $2 } END { print sum + 0 }'
}

has_data() { rfs "$1" stat --json "$2" | grep -q '"size": *[1-9]'; } # N path

BURST=$PWD/tests/system/lib/burst.py
burst() { python3 -B "$BURST" "$@"; } # directory...
delegate() { burst --entries "$W/entries" "$@"; } # directory...

has_room() { # N: it answers, and no daemon says that its disk is full
	local said
	said=$(status_of "$1")
	[[ $said == *'"disk_full":false'* && $said != *'"disk_full":true'* ]]
}

# The nodes of a test share this host's disk, and each has a notice if that is nearly full.
is_one_line() { # FILE with the output of status
	local notices=0
	df --output=pcent,ipcent "$W" | grep -qE '([89][0-9]|100)%' && notices=$(grep -c 'code: *DISK_FILLING' "$1")
	[ "$(wc -l <"$1")" = $((1 + 4 * notices)) ]
}

number() { # N field: the first of that name
	local end=$((SECONDS + 40))
	until status_of "$1" | grep -o "\"$2\": *[0-9]*" | head -n 1 |
		grep -o '[0-9]*$'; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.1
	done
}

# Damages the last entry that has left the memory of each node. Another node that
# lacks it then needs a snapshot.
spoil_backlog() { # N...
	local n
	for n; do
		python3 - "$(($(number "$n" first_index) - 1))" "$W/n$n"/data/raftd/wal/0* <<-'EOF' || return
			import struct, sys
			for path in sys.argv[2:]:
			    with open(path, 'r+b') as f:
			        data, at = f.read(), 12288
			        while at + 48 <= len(data) and data[at + 8]:
			            size, index = struct.unpack_from('<4xI8xQ', data, at)
			            if index == int(sys.argv[1]):
			                f.seek(at); f.write(b'spot'); sys.exit(0)
			            at += 48 + (size + 7) // 8 * 8
			sys.exit(1)
		EOF
	done
}

# A checkpoint may cut the log at any time, so a test that counts entries follows it.
record_log() { # N
	recorded_node=$1
	: >"$W/entries"
	"$BESIDE" "$B/raftfs" -s "$W/n$1/run/files.sock" log --follow >"$W/entries" 2>/dev/null &
	wait_until 20 grep -q index "$W/entries"
}

is_recorded() { # index
	awk -v wanted="$1" '$1 + 0 >= wanted { found = 1 } END { exit !found }' "$W/entries"
}

# Prints how many entries since record_log match, up to the latest.
entries() { # pattern
	local last
	last=$(rfs "$recorded_node" log 2>/dev/null | awk '{ last = $1 + 0 } END { print last + 0 }')
	wait_until 20 is_recorded "$last" >&2
	grep -cE "$1" "$W/entries"
}

# A long wait polls less often, and leaves the processors to what it waits for.
wait_until() { # seconds command...
	local end=$((SECONDS + $1 * SLACK)) eager_until=$((SECONDS + 2))
	shift
	until "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $end ] || return $TIMED_OUT
		sleep "0.$((SECONDS <= eager_until ? 1 : 3))"
	done
}

keeps_for() { # seconds command...
	local end=$((SECONDS + $1))
	shift
	while "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $end ] || return 0
		sleep 0.1
	done
	return 1
}

for_each() { # command word...
	local word
	for word in "${@:2}"; do
		"$1" "$word" || return
	done
}

finish() { # pid
	kill -TERM "$1" 2>/dev/null
	wait "$1"
}

# The number of the node that node N thinks leads; fails while there is none.
leader_by() { # N
	local name
	name=$(timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" leader \
		2>/dev/null | head -n 1)
	case $name in n[1-9]) echo "${name#n}" ;; *) return 1 ;; esac
}

# The same, but a moment without one, on a busy host, is waited for.
await_leader() { # N
	local end=$((SECONDS + 120))
	until leader_by "$1"; do
		[ $SECONDS -lt $end ] || return $TIMED_OUT
		sleep 0.1
	done
}

leads() { [ "$(leader_by "$1")" = "$1" ]; } # N

# An attempt may fail, and another node may win an election just after it.
make_leader() { # N
	local end=$((SECONDS + 120))
	until leads "$1"; do
		[ $SECONDS -lt $end ] || not_set_up $TIMED_OUT "make_leader $1" || return
		timeout 30 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" leader \
			transfer --force "n$1" >/dev/null 2>&1 || sleep 0.1
	done
}

# A leader says nothing of the storaged beside it, nor of those elsewhere.
serving() { # [N...]
	local n
	[ $# -gt 0 ] || set -- "${!supervisor_pid[@]}"
	leader_by "$1" || return 1
	for n in "$@"; do
		make_top "$n" && rfs "$n" -t 20 ls / || return 1
	done
}

cut() { # A B [oneway]
	local drop="add element inet cut in { 10.77.7.$2 }"
	# One call, because each takes long enough on a busy host for a hold to lapse.
	[ "${3:-}" = oneway ] || drop+="; add element inet cut out { 10.77.7.$2 }"
	in_node "$1" nft "$drop" || not_set_up 1 "cut $*"
}

lossy() { # N percent
	in_node "$1" nft add rule inet cut loss \
		numgen random mod 100 "<" "$2" counter drop || not_set_up 1 "lossy $*"
}

heal() {
	local n
	for n in $(seq 1 "$NODES"); do
		in_node "$n" nft flush chain inet cut loss
		in_node "$n" nft flush set inet cut in
		in_node "$n" nft flush set inet cut out
	done
}

writers=()
load_until=0 # SECONDS

load() { # seconds
	local n
	writers=()
	load_until=$((SECONDS + $1))
	for n in $(seq 1 "$NODES"); do
		"$BESIDE" "$B/tests/system/programs/writer" "$W/n$n/run/files.sock" "/records$n" \
			write 900 "$W/acked$n" >"$W/writer$n" 2>&1 &
		writers+=($!)
	done
}

prove_load() {
	local n via status
	while [ $SECONDS -lt $load_until ]; do sleep 0.2; done
	kill -TERM "${writers[@]}" 2>/dev/null
	for n in $(seq 1 "$NODES"); do
		wait "${writers[$((n - 1))]}"
		status=$?
		ok "writer on n$n: $(cat "$W/writer$n")" "$status"
	done
	for via in $(seq 1 "$NODES"); do
		for n in $(seq 1 "$NODES"); do
			"$BESIDE" "$B/tests/system/programs/writer" "$W/n$via/run/files.sock" \
				"/records$n" verify "$W/acked$n" >/dev/null ||
				return 1
		done
	done
}

# For tests that mount: where that is impossible, the rest of the test is skipped.
needs_fuse() {
	[ ! -c /dev/fuse ] || return 0
	skip "$TEST" "no /dev/fuse"
	exit 0
}

# All nodes, for a client that prefers the first one.
sockets_from() { # N
	local n where=$W/n$1/run/files.sock
	for n in $(seq 1 "$NODES"); do
		[ "$n" = "$1" ] || where+=,$W/n$n/run/files.sock
	done
	echo "$where"
}

# What a node holds below a path, as hashes of names and contents.
tree_hash() { # N path
	rm -rf "$W/copy"
	rfs "$1" get -r "$2" "$W/copy" >/dev/null &&
		(cd "$W/copy" && find . -type f -print0 | sort -z |
			xargs -0 sha256sum | sha256sum)
}
