#!/usr/bin/env bash
# make bench-history: how long `raftfs history` takes after a busy day.
#
# dayload.c gives one node FILES files and MOMENTS moments of the default window. The node
# runs on tmpfs, because the day has half a million changes in a row. Names: history.WHAT.WHO
# is the whole command in ms, as the median of ROUNDS runs, for root and for the files' owner.
# WHAT is the whole tree, one directory, a deleted tree, a file, or the log with a version in
# each moment. The same name with .cpu is the processor time of the command and of storaged.
set -euo pipefail
# shellcheck source=tests/bench/alone.sh
. "$(dirname "$0")/alone.sh"
FILES=${FILES:-100000}
MOMENTS=${MOMENTS:-86400}
ROUNDS=${ROUNDS:-5}
OWNER=1000
export LC_ALL=C

run_as() { # uid args...
	(cd "$D" && setpriv --reuid "$1" --regid "$1" --clear-groups ./raftfs -s n1/run/files.sock "${@:2}")
}
median() { sort -n | awk '{ v[NR] = $1 } END { printf "%d\n", v[int((NR + 1) / 2)] }'; }
node_ns() { awk '{ sum += $1 } END { printf "%.0f\n", sum }' /proc/"$(pgrep -x raftfs-storaged)"/task/*/schedstat; }
measure() { # name uid path
	local before TIMEFORMAT='%R %U %S'
	for _ in $(seq "$ROUNDS"); do
		before=$(node_ns)
		{ time run_as "$2" history "$3" >"$D/lines" 2>"$D/notes"; } 2>"$D/took"
		echo "$(<"$D/took") $(($(node_ns) - before))"
	done >"$D/rounds"
	echo "figure history.$1 $(awk '{ print $1 * 1000 }' "$D/rounds" | median)"
	echo "figure history.$1.cpu $(awk '{ print ($2 + $3) * 1000 + $4 / 1e6 }' "$D/rounds" | median)"
	echo "$3: $(($(wc -l <"$D/lines") - 1)) lines" >&2
}

mkdir "$D"
mount -t tmpfs -o size=16g,mode=755 day "$D"
trap 'cluster down; umount "$D"; rmdir "$D"' EXIT
cluster up --nodes 1 --no-window
cp "$B/raftfs" "$D"
"$B/tests/bench/dayload" "$D" "$FILES" "$MOMENTS" $OWNER
for row in tree:/ dir:/tree/0/0/0 deleted:/tree/old file:/tree/0/0/0/0 log:/tree/log; do
	measure "${row%:*}.root" 0 "${row#*:}"
	measure "${row%:*}.owner" $OWNER "${row#*:}"
done
