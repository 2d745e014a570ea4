#!/usr/bin/env bash
# Who gets a directory of backups: drills beside a living cluster, and successors one after another.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

empty_world 5
disk="$W/mount/night ly"
label=$disk/raftfs-backups
mkdir "$W/mount" && mount -t tmpfs -o size=8m disk "$W/mount" || exit 1
mounts+=("$W/mount")
mkdir "$disk"

quiet() { on "$@" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }; } # N args...
is() { [ "$1" = "$2" ] || { echo "got '$1' instead of '$2'" && return 1; }; }
has() { is "$(find "$disk" -name '0*.tar' -printf '%f\n' | sort | sed -E 's/^0*([0-9]+)-.*-(.).*/\1\2/' | xargs)" "$1"; }
saves() { echo "$2" | on "$1" put - /ledger && quiet "$1" backup schedule run; } # N text
halt() { # N
	local pid=${supervisor_pid[$1]}
	stop "$1" && wait_until 30 process_ended "$pid"
}
rescues() { on "$1" members rescue --give-up "$2" >"$W/rescue" 2>&1; } # N other
advice() { on "$1" status --json | jq -r '.faults[] | select(.code == "BACKUP_FAILING").next'; } # N
follows() { # N node: the command that ends the advice
	local next
	next=$(advice "$1")
	[[ $next == *"on $2: raftfs "* ]] || { echo "the advice is '$next'" && return 1; }
	eval "in_node $1 timeout 100 $B/raftfs ${next##*: raftfs }" >"$W/out" 2>&1 </dev/null
}
# A drill on another host shares the directory, but not the sockets.
hide_owner() { sed -i 's|^run-dir=.*|run-dir=/nonexistent|' "$label"; }

# Host 3 has a copy of n1, and no network.
as_node 1 init && as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" &&
	quiet 1 backup schedule --keep 1 --every 100000h "$disk" && saves 1 first && halt 1 &&
	cp -a "$W/n1/." "$W/n3" && sed -i "s|$W/n1/|$W/n3/|" "$W/n3/raftfs.conf" &&
	in_node 3 ip link set eth0 down && in_node 3 ip address add 10.77.7.1/32 dev lo &&
	start 1 3 && wait_until 30 on 1 mkdir -p /d && sleep 1 && saves 1 second && has 2f || exit 1

# --- drills
wait_until 60 rescues 3 n2 && grep -q 'backup schedule has stopped' "$W/rescue" && [[ $(advice 3) == *"backup schedule '$disk'" ]]
ok "a rescue stops the schedule, and status says so at once" $?
! follows 3 n1 && grep -q 'runs on this host' "$W/out" && refuses 'still makes' on 3 backup schedule run && has 2f &&
	[[ $(advice 3) == *'backup schedule off' ]]
ok "a drill on the owner's host is refused before the next backup, and gets another advice" $?
cp "$disk"/000002-*.tar "$disk/incomplete.tar" && hide_owner && quiet 3 backup schedule "$disk" &&
	grep -q '000002.*may have changes that this cluster lacks' "$W/out" && grep -q 'incomplete.tar: it is the newest' "$W/out" &&
	quiet 3 backup schedule run --dry-run && grep -q 'would set aside.*incomplete.tar' "$W/out" &&
	saves 3 drill && saves 3 drill && has '2f 4f' && rm "$disk"/incomplete-until-*.tar
ok "a drill that cannot see the owner removes none of its backups, nor an incomplete one" $?
quiet 3 backup schedule --keep 9 yearly=2 && sleep 1 && drilled=$(date -u +%FT%TZ) && sleep 1 &&
	quiet 1 backup schedule run --if-due && grep -q 'takes it back' "$W/out" && has '2f 5f' && quiet 1 backup status &&
	grep -q '^newest=00001 .* yearly=00000' "$label"
ok "and the owner's timer takes the directory back, with its own counts" $?
quiet 1 restore --at "$drilled" --into /own && is "$(on 1 cat /own/ledger)" second &&
	drill=$(on 1 backup list --json | jq -r '.[] | select(.state == "drill").path') &&
	quiet 1 restore --at "$drill" --into /drill && is "$(on 1 cat /drill/ledger)" drill
ok "the drill's backup is listed as such, and restored only by its name" $?
sed -i 's/keep=00001/keep=00004/' "$label" && is "$(on 1 backup status --json | jq .keep)" 4 && quiet 1 backup schedule --keep 1
ok "status shows the count in force" $?
hide_owner && refuses 'since the restore' on 3 backup schedule run --if-due &&
	refuses 'since the restore' on 3 backup schedule "$disk" && follows 3 n1 && is "$(advice 3)" '' && halt 3
ok "the drill does not get it again, and its advice ends the fault" $?
as_node 4 init && quiet 4 restore "$disk" && is "$(on 4 cat /ledger)" second && quiet 1 backup schedule run --if-due &&
	has '2f 5f' && hide_owner && refuses 'since the restore' on 4 backup schedule "$disk"
ok "between two backups, the timer shows a restored drill that the owner lives" $?
cp -a "$disk" "$W/mount/copy" && quiet 1 backup schedule run --if-due && cp "$label" "$W/mount/copy" &&
	quiet 4 backup schedule "$W/mount/copy" && rm -r "$W/mount/copy"
ok "a copy of the directory is free for a drill" $?

# --- successors
quiet 1 backup schedule --keep 5 weekly=3 && saves 1 last && halt 1 && wait_until 60 rescues 2 n1 &&
	wait_until 20 follows 2 n2 && ! grep 'may have changes' "$W/out" && saves 2 rescued && wait_until 30 on 2 status &&
	[ -f "$(echo "$disk"/000007-*-full.tar)" ]
ok "a rescue that gives up the schedule's node continues as advised, with a full backup" $?
halt 2 && as_node 5 init && quiet 5 restore "$disk" && is "$(on 5 cat /ledger)" rescued &&
	is "$(on 5 backup schedule --json | jq -c '[.keep, .weekly]')" '[5,3]' && follows 5 n5 && saves 5 restored &&
	quiet 5 backup status && quiet 5 backup verify
ok "so does a restore after it, with the same settings" $?
refuses 'runs on this host' on 4 backup schedule "$disk"
ok "the earlier drill is still refused" $?
echo junk >"$label" && refuses damaged on 5 backup schedule run && follows 5 n5 && saves 5 again &&
	is "$(on 5 backup schedule --json | jq .weekly)" 3
ok "the advice repairs a damaged label" $?
rm -r "$disk" && refuses missing on 5 backup schedule run && follows 5 n5 && saves 5 anew && has 1f && quiet 5 backup status
ok "and it begins anew on an empty disk" $?
