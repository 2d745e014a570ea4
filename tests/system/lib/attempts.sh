# Counts that hold on every attempt, for scripts that have read lib.sh.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh
#
#	each_attempt COUNT WORK LIMIT [ARGS...]
#
# WORK runs and measures, and LIMIT judges the measurement; both get ARGS. A failure of
# WORK is final. An attempt beyond the limit is discarded only if the cluster has had an
# election during it, or a mount has lost a delegation. Such a mount must run with -f, and
# append its messages to $W/mount.log.

DISCARDS_MAX=5

newest_term() {
	local n
	for n in "${!supervisor_pid[@]}"; do status_of "$n"; done | jq -s '[.. | .term? | numbers] | max'
}

disturbances() {
	local term lapses=0
	term=$(newest_term) && [ "$term" != null ] || return
	[ ! -e "$W/mount.log" ] || lapses=$(grep -c "has not confirmed this mount's hold" "$W/mount.log")
	echo "term $term, $lapses lost delegations"
}

each_attempt() { # count work limit args...
	local attempts_held=0 attempts_discarded=0 at_start at_end
	while ((attempts_held < $1)); do
		# In this order, an election is either over or yet to be counted.
		at_start=$(disturbances) && wait_until 60 for_each leader_by "${!supervisor_pid[@]}" &&
			"$2" "${@:4}" || return
		if "$3" "${@:4}"; then
			attempts_held=$((attempts_held + 1))
			continue
		fi
		at_end=$(disturbances) && [ "$at_end" != "$at_start" ] &&
			((++attempts_discarded <= DISCARDS_MAX)) || return
		echo "# this attempt is discarded; before: $at_start; after: $at_end"
	done
}
