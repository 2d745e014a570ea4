# In place of `! COMMAND`, which also accepts a crash, a timeout or a wrong option.
# shellcheck shell=bash
#
#	fails_as STATUS PATTERN CMD...  CMD exits with STATUS, and its errors match PATTERN; both are regular expressions
#	finds_no_file CMD...            raftfs(1) says that the file does not exist
#	lacks_quorum CMD...             raftfs(1) reaches a node, but no majority answers in time
#	omits PATTERN CMD...            CMD succeeds, and no line of its output matches

fails_as() { # status pattern command...
	local said status
	{ said=$(LC_ALL=C "${@:3}" 2>&1 >&3 3>&-); } 3>&1
	status=$?
	[[ $status =~ ^$1$ && $said =~ $2 ]] && return 0
	echo "# ${*:3}: status $status instead of $1 with /$2/: $said" >&2
	return 1
}

finds_no_file() { fails_as 1 'no such file' "$@"; }
lacks_quorum() { fails_as '[13]' 'no leader|no majority|timed out|outcome unknown' "$@"; }

omits() { # pattern command...
	local said
	said=$("${@:2}") && ! grep -E -- "$1" <<<"$said"
}
