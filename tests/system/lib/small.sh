# System tests that need no network namespaces: a scratch directory $W, the built
# programs in PATH, counted results, and an end that leaves nothing behind.
# shellcheck shell=bash
#
#	ok WHAT STATUS      one result; a failure shows the end of $W/err
#	skip WHAT WHY       a result that this machine cannot give
#	before_end          defined by a test: what it takes away itself
#
# Clusters in directories of $W are stopped at the end.
set -u
cd "$(dirname "${BASH_SOURCE[0]}")/../../.." || exit 2
TOP=$PWD
B=$(realpath "${B:-build}")
PATH=$B:$PATH:/usr/sbin
W=$(mktemp -d "${TMPDIR:-/tmp}/raftfs-$(basename "$0" _test.sh).XXXXXX") || exit 2
passed=0
failed=0
skipped=0

ok() { # what, status
	if [ "$2" -eq 0 ]; then
		passed=$((passed + 1))
		echo "ok: $1"
	else
		failed=$((failed + 1))
		echo "not ok: $1"
		[ ! -s "$W/err" ] || tail -n 8 "$W/err" | sed 's/^/    /'
	fi
}

skip() { # what, why
	skipped=$((skipped + 1))
	echo "off: $1: $2"
}

clean_up() {
	local conf status=$?
	trap - EXIT
	trap '' TERM # timeout(1) sends it twice
	! declare -F before_end >/dev/null || before_end
	for conf in "$W"/*/n[0-9]*/raftfs.conf; do
		[ ! -f "$conf" ] || "$B/raftfs" cluster down \
			--dir "${conf%/n[0-9]*/*}" >/dev/null 2>&1
	done
	cd "$TOP" && rm -rf "$W"
	[ "$status" -eq 0 ] || [ "$failed" -gt 0 ] || ok "the script ends with status $status" 1
	echo "$passed passed, $failed failed, $skipped skipped"
	exit $((failed > 0))
}
trap clean_up EXIT
