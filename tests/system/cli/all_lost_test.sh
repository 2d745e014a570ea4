#!/usr/bin/env bash
# The manual's recipe for the loss of all nodes, and who may continue a directory of backups.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

empty_world 4
disk=$W/disk
mkdir "$disk"
mount -t tmpfs -o size=8m disk "$disk" || exit 1
mounts+=("$disk")

quiet() { on "$@" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }; } # N args...
saves() { echo "$2" | on "$1" put - /ledger && quiet "$1" backup schedule run; } # N text
lose() { # N: the host keeps its key and configuration
	local pid=${supervisor_pid[$1]}
	stop "$1" && wait_until 30 process_ended "$pid" && rm -r "$W/n$1/data"
}
follow() { # the block on stdin
	local line words n token=
	while read -r line; do
		line=${line/192.0.2/10.77.7}
		line=${line/\/backup/$disk}
		read -ra words <<<"${line/TOKEN/$token}"
		case $line in
		'# on n'?) n=${line: -1} ;;
		'raftfs init'* | 'raftfs join'*)
			as_node "$n" "${words[@]:1}" || return 1
			token=$(token_in "$W/said$n") || true
			;;
		*) on "$n" "${words[@]:1}" 2>&1 | tee -a "$W/followed" && [ "${PIPESTATUS[0]}" = 0 ] || return 1 ;;
		esac </dev/null
	done
}
has_three_voters() { [ "$(on 3 members | grep -c ' voter')" = 3 ]; }

as_node 1 init && as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" && quiet 1 client add laptop /hr &&
	quiet 1 backup schedule "$disk" && saves 1 first && as_node 4 init --cluster trial --replace --force || exit 1

refuses 'another cluster' on 4 backup schedule "$disk" && mv "$disk/raftfs-backups" "$W" &&
	refuses 'another cluster' on 4 backup schedule "$disk" && quiet 1 backup schedule "$disk"
ok "an empty cluster does not get the directory, even without its label" $?
quiet 4 restore --no-clients "$disk" && grep -q 'left out.*laptop' "$W/out" && [ "$(on 4 client list --json)" = '[]' ]
ok "--no-clients leaves the clients out, and names them" $?
# File time may lag this host's clock.
sleep 1 && saves 1 old && refuses 'still makes its backups' on 4 backup schedule "$disk"
ok "a trial restore does not take it from a cluster that lives" $?
refuses 'has files' on 4 init --replace && quiet 4 cat /ledger
ok "init --replace alone ends no cluster that has files" $?

# n1 and n2 have lost their disks, and n3 is a new machine.
lose 1 && lose 2 && manual_block BACKUPS.md 'All nodes are lost' 1 >"$W/recipe" &&
	[ "$(grep -vc '^#' "$W/recipe")" -le 6 ] && follow <"$W/recipe"
ok "the recipe has at most six commands, and they succeed" $?
wait_until 30 on 3 status && wait_until 30 has_three_voters && [ "$(on 3 cat /ledger)" = old ] &&
	quiet 1 backup status && quiet 1 backup verify "$disk"/000003-*-full.tar
ok "three healthy nodes have the data, and continue the backups" $?
grep -q 'admitted: client laptop' "$W/followed"
ok "the restore has named the client" $?
saves 1 new && quiet 4 restore --into /a "$disk" && [ "$(on 4 cat /a/ledger)" = new ]
ok "the directory then gives the newest state" $?

mkdir "$disk/sub" && quiet 1 backup schedule "$disk/sub" && saves 1 newest &&
	refuses 'sub: this subdirectory has newer' on 4 restore --into /b "$disk" &&
	refuses 'has newer' on 4 backup export "$disk" /dev/null &&
	quiet 4 restore --at "$disk"/000001-*.tar --into /b "$disk" && [ "$(on 4 cat /b/ledger)" = first ]
ok "newer backups in a subdirectory stop a restore, unless it names its backup" $?
