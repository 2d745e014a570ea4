# Runs tests side by side and adds up their results; for check.sh and system/run.sh.
# shellcheck shell=bash
#
#	step NAME COMMAND...    start a job that counts as one test, by its exit status
#	tally NAME COMMAND...   start a job that prints "N passed, N failed[, N skipped]"
#	lane WIDTH COMMAND...   run COMMAND in the background; it gets WIDTH jobs at a time
#	system_tests            list the system tests
#	mount_tests             list those that follow $MOUNT_MODE (system/lib/modes.sh)
#	verdict                 wait for all jobs, and print the dearest ones and the sum; fails if
#	                        one failed. It warns if the run has taken more than $allowed_minutes
#
# Each line "off: ..." or "off here: ..." of a job counts as a skipped test. The
# output of a job is in $B/check/NAME.log. It is shown if the job fails or $verbose is set.
#
# With RESUME=DIR, a job that passes is recorded there, and runs again only when its inputs
# change (inputs.py). The inputs of a job inside a job include those of the outer one,
# unless the inner script unsets OUTER_INPUTS. With $failures_last set, a job that has
# failed with the same inputs waits for verdict, so that an interrupted run gets further.
#
# verdict repeats each job that only ran out of time, once and alone, and names it.

export B=${B:-build}
CORES=$(nproc)
# System tests wait more than they compute, but their limits need a free core soon.
JOBS=${JOBS:-$((CORES < 3 ? 3 * CORES : 8))}
LIMIT_S=1200 # a job that takes so long will not end
VERDICT='^([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?'
DEAREST=10
TIMED_OUT=124 # the status of timeout(1), and of wait_until
logs=$B/check
width=1
verbose=
failures_last=
allowed_minutes=
mkdir -p "$logs" && results=$(mktemp -d "$logs/results.XXXXXX") || exit 2
trap 'rm -rf "$results"' EXIT

# Tests poll with Python. Debian's starts in half the time of a version manager's, or less.
if [ -x /usr/bin/python3 ] && mkdir -p "$logs/bin"; then
	[ -L "$logs/bin/python3" ] || ln -sf /usr/bin/python3 "$logs/bin"
	PATH=$(realpath "$logs/bin"):$PATH
fi

# A job's processor time includes that of its orphans, such as killed daemons, only if the job reaps them.
reaper=()
! command -v tini >/dev/null || reaper=(tini -s --)

# Background processes do not get the terminal's SIGINT: each shell tells its children.
pass_signals_on() {
	trap 'kill $(jobs -p) 2>/dev/null; wait; exit 130' INT TERM HUP
}
pass_signals_on

# Prints "passed failed skipped". A job that fails, is killed or tests nothing has
# failed, whatever it printed.
count_log() { # step|tally, log, exit status
	local passed=0 failed=0 skipped
	skipped=$(grep -acE '^off( here)?: ' "$2")
	if [ "$1" = step ]; then
		passed=$(($3 == 0))
	elif [[ $(grep -aE "$VERDICT" "$2" | tail -n 1) =~ $VERDICT ]]; then
		passed=${BASH_REMATCH[1]}
		failed=${BASH_REMATCH[2]}
		((skipped >= ${BASH_REMATCH[4]:-0})) || skipped=${BASH_REMATCH[4]}
	else
		failed=1
	fi
	((failed > 0 || ($3 == 0 && passed + skipped > 0))) || failed=1
	echo "$passed $failed $skipped"
}

# The job hit its limit, or each result that failed says "(out of time)". Any other sign of
# trouble counts against it. So does a repetition inside it.
only_ran_out_of_time() { # log, exit status, results that failed
	local late trouble='^(not ok|crash:|FAIL|REPEATED )|^(---- )?seed [0-9]+:? (failed|the process died)'
	trouble+='|CHECK.* failed|Sanitizer|Traceback|Segmentation fault|Aborted|Bus error'
	late=$(grep -ac '^not ok: .* (out of time)$' "$1")
	(($3 <= late + ($2 == TIMED_OUT))) &&
		! grep -av '^not ok: .* (out of time)$' "$1" | grep -aqE "$trouble"
}

# A test that was skipped may run after a package was installed.
is_recorded() { # name, inputs
	local inputs skipped
	[ -s "$RESUME/$1" ] && read -r inputs _ _ skipped <"$RESUME/$1" && [ "$inputs" = "$2" ] &&
		[[ $skipped = 0 || $RESUME/$1 -nt /var/lib/dpkg/status ]]
}

report_job() { # name, exit status
	local log=$logs/$1.log passed failed skipped wall_s user_s system_s report
	read -r passed failed skipped <"$results/$1.count"
	read -r wall_s user_s system_s < <(tail -n 1 "$results/$1.time")
	report=$(
		printf '%-24s %5d passed %3d failed %3d skipped %4d s %4d s CPU, ends at %4d s\n' \
			"$1" "$passed" "$failed" "$skipped" "$wall_s" $((user_s + system_s)) $SECONDS
		if [ -n "$verbose" ]; then
			cat "$log"
		elif ((failed > 0)); then
			tail -n 120 "$log"
		else
			grep -aE '^off( here)?: ' "$log"
		fi | tr -d '\0'
	)
	flock "$results" cat <<<"$report"
	echo "$((user_s + system_s)) $wall_s $1" >"$results/$1.cost"
	grep -a '^REPEATED ' "$log" >>"$results/repeated"
	((failed == 0)) || {
		echo "exit status $2, see $log"
		grep -aE '^(not ok|crash:)' "$log"
	} | sed "s|^|FAILED $1: |" >"$results/$1.blame"
}

# Prints a command that starts the job as it was started now.
restart_command() { # step|tally, name, command...
	printf 'failures_last= LIMIT_S=%q RESUME=%q OUTER_INPUTS=%q start_job %s\n' "$LIMIT_S" \
		"${RESUME:-}" "${OUTER_INPUTS:-}" "${*@Q}"
}

run_job() { # step|tally, name, command...
	local name=$2 log=$logs/$2.log TIMEFORMAT='%0R %0U %0S' inputs='' status passed failed skipped
	pass_signals_on
	if [ -n "${RESUME:-}" ]; then
		inputs=$(python3 tests/runner/inputs.py "${@:3}" "${OUTER_INPUTS:-}") || return
		if is_recorded "$name" "$inputs"; then
			cut -d ' ' -f 2- "$RESUME/$name" >"$results/$name.count"
			printf '%-24s has passed with the same inputs\n' "$name"
			return
		fi
		if [ -n "$failures_last" ] && grep -qsx "$inputs" "$RESUME/$name.failed"; then
			restart_command "$@" >"$results/$name.postponed"
			printf '%-24s has failed with the same inputs, and runs last\n' "$name"
			return
		fi
		mkdir -p "$RESUME" && rm -f "$RESUME/$name"
	fi
	{ time {
		OUTER_INPUTS=$inputs RESUME=${RESUME:+$RESUME/$name.jobs} \
			"${reaper[@]}" timeout -k 60 "$LIMIT_S" "${@:3}" </dev/null >"$log" 2>&1 &
		wait $!
	}; } 2>"$results/$name.time"
	status=$?
	read -r passed failed skipped < <(count_log "$1" "$log" $status)
	echo "$passed $failed $skipped" >"$results/$name.count"
	report_job "$name" $status
	if ((failed == 0)); then
		[ -z "$inputs" ] || echo "$inputs $passed $failed $skipped" >"$RESUME/$name"
	else
		[ -z "$inputs" ] || echo "$inputs" >"$RESUME/$name.failed"
		! only_ran_out_of_time "$log" $status "$failed" || restart_command "$@" >"$results/$name.late"
	fi
}

start_job() { # step|tally, name, command...
	while [ "$(jobs -rp | wc -l)" -ge "$width" ]; do wait -n; done
	echo "0 1 0" >"$results/$2.count" # stays if the job's shell is killed
	run_job "$@" &
}

run_postponed_jobs() {
	local postponed
	for postponed in "$results"/*.postponed; do
		[ ! -e "$postponed" ] || eval "$(<"$postponed")"
		wait
	done
}

repeat_late_jobs() {
	local late name
	for late in "$results"/*.late; do
		[ -e "$late" ] || continue
		name=$(basename "$late" .late)
		mv "$logs/$name.log" "$logs/$name.late.log"
		rm "$results/$name.blame"
		echo "REPEATED $name: it ran out of time, see $logs/$name.late.log" | tee -a "$results/repeated"
		eval "$(<"$late")"
		wait
	done
}

step() { start_job step "$@"; }
tally() { start_job tally "$@"; }

lane() { # width, command...
	(
		pass_signals_on
		width=$1
		echo "0 1 0" >"$results/lane$BASHPID.count" # stays if this shell aborts
		"${@:2}"
		wait
		rm "$results/lane$BASHPID.count"
	) &
}

# The longest come first, so that no long test runs alone at the end.
system_tests() {
	printf '%s\n' tests/system/*/*_test.sh | awk '
		NR == FNR { seconds[$1] = $2; next }
		{ gsub(/.*\/|_test\.sh$/, ""); print seconds[$0] + 0, $0 }
		' tests/system/times.txt - | sort -s -k 1,1nr | awk '{ print $2 }'
}

# A new mount namespace copies the mounts that it sees, and keeps them from ending.
# So no test sees those of another.
apart=()
! unshare --mount true 2>/dev/null || apart=(unshare --mount)

start_system_tests() { # names
	local name
	for name in "$@"; do
		tally "${name}_test" "${apart[@]}" bash tests/system/*/"${name}_test.sh"
	done
}

mount_tests() { PYTHONPATH=tests/runner python3 -c 'import catalog; print(*catalog.mount_tests(), sep="\n")'; }

start_in_modes() { # "mode..." names
	local name mode
	for name in "${@:2}"; do
		for mode in $1; do
			tally "$name-$mode" env MOUNT_MODE="$mode" "${apart[@]}" bash tests/system/*/"${name}_test.sh"
		done
	done
}

has_failed() { compgen -G "$results/$1.blame" >/dev/null; } # name or pattern

report_dearest() {
	local costs=("$results"/*.cost)
	((${#costs[@]} > DEAREST)) || return 0
	echo "== the $DEAREST dearest jobs, after $((SECONDS / 60)) min $((SECONDS % 60)) s"
	sort -k 1,1nr "${costs[@]}" | awk -v most=$DEAREST 'NR <= most { printf "%5d s CPU %5d s  %s\n", $1, $2, $3 }'
}

verdict() {
	wait
	run_postponed_jobs
	repeat_late_jobs
	report_dearest
	[ -z "$allowed_minutes" ] || ((SECONDS <= allowed_minutes * 60)) ||
		echo "WARNING: this tier took $(((SECONDS + 59) / 60)) minutes, but may take only $allowed_minutes." \
			"Name a later commit in tests/baseline.txt, or move a dear job to a later tier."
	[ ! -e "$results/repeated" ] || cat "$results/repeated"
	! has_failed '*' || cat "$results"/*.blame
	awk '{ passed += $1; failed += $2; skipped += $3 }
		END {
			printf "%d passed, %d failed", passed, failed
			print skipped ? ", " skipped " skipped" : ""
			exit failed > 0
		}' "$results"/*.count
}
