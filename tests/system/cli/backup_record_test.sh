#!/usr/bin/env bash
# A schedule on a share that maps owners: leftovers, two chains and recorded damage.
# Also the question for a bare word, and the manual's recipe for restic and borg.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

needs_fuse
empty_world 1
disk=$W/disk share=$W/share m=$W/m
mkdir "$disk" "$share" "$m"
mount -t tmpfs -o size=8m disk "$disk" || exit 1
mounts+=("$share" "$disk" "$m")
bindfs --force-user=65534 --chmod-deny --chown-deny -o attr_timeout=0,entry_timeout=0 "$disk" "$share" &&
	as_node 1 init && "$B/raftfs-mount" "$W/n1/run/files.sock" "$m" || exit 1

r() { on 1 "$@" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }; }
runs() { for _ in $(seq "$1"); do r backup schedule run || return 1; done; } # count
lists() { # the first letters of each kind and state
	local got
	got=$(on 1 backup list --json 2>/dev/null | jq -r '.[] | .kind[:1] + .state[:1]' | xargs)
	[ "$got" = "$1" ] || { echo "got '$got' instead of '$1'" && return 1; }
}
change() { # number from to: the file keeps its time
	local file=("$disk"/*0"$1"-*.tar)
	touch -r "${file[0]}" "$W/time" && LC_ALL=C sed -i "s/$2/$3/" "${file[0]}" && touch -r "$W/time" "${file[0]}"
}
rot() { change "$1" precious Xrecious; }
mend() { change "$1" Xrecious precious; }
is_failing() { refuses 'newest chain is damaged' on 1 backup status && refuses BACKUP_FAILING on 1 status; }
has_no_fault() { on 1 status >"$W/status" && ! grep BACKUP_ "$W/status"; }

echo precious >"$m/file"
mkdir "$share/own" && touch "$share"/{next,own/a}.tar.unfinished && r backup "$share/own/a.tar" &&
	r backup schedule --every 100000h "$share" && runs 2 && [ -z "$(find "$disk" -name '*.unfinished' -o -name '.raftfs*')" ]
ok "the files of killed backups stop no later one" $?

rot 1 && refuses . on 1 restore --into /r "$share" && lists 'fd in' && is_failing
ok "damage that a restore finds is recorded" $?
mend 1 && r backup verify "$share"/000001-*.tar && lists 'fr ir' && wait_until 20 has_no_fault
ok "a file that was put back and verified is good again" $?
rot 1 && refuses . on 1 backup verify "$share"/000001-*.tar && is_failing && mend 1 && runs 1 && lists 'fr ir ir'
ok "the next run also reads such a file again" $?
runs 1 && lists 'fr ir ir fr' && wait_until 20 has_no_fault
ok "a second chain begins with the fourth backup" $?
rot 4 && refuses . "$B/raftfs" -c "$W/none" backup verify "$disk" && lists 'fr ir ir fd' && refuses damaged on 1 backup status &&
	r backup schedule run --if-due && lists 'fr ir ir fd fr' && r backup status && grep -q '^warning:.*damaged' "$W/out"
ok "after a verify without the cluster, the timer starts a new chain" $?
rot 5 && mount -i -o remount,bind,ro "$share" && refuses 'cannot mark' on 1 backup verify "$share" && is_failing &&
	refuses Read-only on 1 backup schedule run && mount -i -o remount,bind,rw "$share" && runs 1 && lists 'fr ir ir fd fd fr'
ok "damage on a read-only disk is not forgotten" $?
runs 2 && rm "$share"/000007-*.tar && refuses missing on 1 backup status && r backup schedule --keep 2 && runs 1 &&
	lists 'fr id in fr' && [ -z "$(find "$disk" -name '*.damaged')" ]
ok "a missing file ends its chain too, and marks go with their files" $?
rm "$share"/*.tar && r backup status && r backup schedule run --if-due && [ ! -s "$W/out" ]
ok "moving all archives away does not make a backup due" $?

fill() { cat /dev/zero >>"$disk/ballast" 2>/dev/null; truncate -s -500K "$disk/ballast"; }
rm "$disk"/*.idx && head -c 1M /dev/urandom >"$m/large" && runs 3 && lists 'fr ir fr' && rot 1 && rot 3 &&
	refuses . on 1 backup verify "$share" && fill && echo late >"$m/late" &&
	refuses 'only the changes were saved' on 1 backup schedule run && lists 'fd in fd in' && rm "$m/late" &&
	r restore --only /late "$share" && grep -q late "$m/late"
ok "without room and without a whole chain, none is removed, and new files are saved" $?
rm "$disk/ballast" && mend 3 && fill &&
	printf Z | dd of="$(echo "$disk"/index-000003-*)" bs=1 seek=700 conv=notrunc status=none &&
	runs 1 && lists 'fr ir fr' && r restore --at "$(echo "$share"/000004-*)" --into /r4 "$share"
ok "a chain that has lost no data stays in place of one that has" $?

typed() { (cd "$W" && echo "$1" | script -qec "$B/raftfs -c $W/n1/raftfs.conf ${*:2}" /dev/null); } # answer args...
refuses 'backup schedule run' typed n backup run && refuses 'no subcommand' typed n backup check && [ ! -e "$W/run" ] &&
	{ typed y backup yes && typed n backup --yes sure && typed n backup ./path; } >"$W/out" && r backup verify "$W"/{yes,sure,path}
ok "a terminal is asked before a bare word becomes a file" $?

# The added options print the state of each file.
follow_recipe() {
	sed -n '/^\.Ss restic and borg/,/^\.Ed/p' man/raftfs-backup.1 | sed "1,/^\.Bd/d; \$d; s|/mnt|$m|; s|\\\\e|\\\\|
		s|^raftfs|$B/raftfs -c $W/n1/raftfs.conf|; s|^restic backup|& -vv|; s|^borg create|& --list|" >"$W/recipe"
	bash -e "$W/recipe" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }
}
export RESTIC_REPOSITORY=$W/restic RESTIC_PASSWORD=test RESTIC_CACHE_DIR=$W/cache BORG_REPO=$W/borg BORG_BASE_DIR=$W
echo one >"$m/changed" && restic -q init && borg init -e none 2>"$W/out" && follow_recipe &&
	echo two >"$m/changed" && sleep 1 && follow_recipe &&
	[ "$(grep -cE '^(unchanged|U) .*offsite/file|^(modified|[AM]) .*offsite/changed' "$W/out")" = 4 ]
ok "restic and borg read only the changed file of a new snapshot" $?
