#!/usr/bin/env bash
# A directory of backups: its list, the choice of a chain, single paths, a full
# disk, images, and the ways in which a schedule ends.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

needs_fuse
empty_world 3
disk=$W/disk m=$W/m
mkdir "$disk" "$m"
mount -t tmpfs -o size=8m disk "$disk" || exit 1
mounts+=("$disk" "$m")
as_node 1 init && "$B/raftfs-mount" "$W/n1/run/files.sock" "$m" || exit 1

quiet() { on "$@" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }; } # N args...
shows() { on "$1" "${@:3}" >"$W/shown" 2>&1; grep -q -- "$2" "$W/shown"; } # N text args...
is() { [ "$1" = "$2" ] || { echo "got '$1' instead of '$2'" && return 1; }; }
has() { is "$(find "$disk" -maxdepth 1 -name '0*.tar' -printf '%f\n' | sort | sed -E 's/^0*([0-9]+)-.*-(.).*/\1\2/' | xargs)" "$1"; }
day() { echo "day-$1" | on 1 put - /day && quiet 1 backup schedule run; }
plan() { on "$1" backup schedule --json | jq -r '"\(.node) \(.every_ns / 3600e9) \(.keep)"'; }
rot() { # file text: changes a byte of that text, and keeps the file's time
	touch -r "$1" "$W/time" && LC_ALL=C sed -i "s/$2/X${2#?}/" "$1" && touch -r "$W/time" "$1"
}
halt() { # N: a supervisor that init or join has started is no child, so stop does not wait for it
	local pid=${supervisor_pid[$1]}
	stop "$1" && wait_until 30 process_ended "$pid"
}
fill() { cat /dev/zero >>"$disk/ballast" 2>/dev/null; true; }

# --- questions and settings
shows 1 'does not count' backup "$m/a.tar" && on 1 backup - >"$m/b.tar" 2>"$W/out" && grep -q 'does not count' "$W/out" &&
	quiet 1 backup /dev/null && shows 1 'last backup: none' backup status && rm "$m"/?.tar
ok "a backup into the cluster itself does not count" $?
(cd "$disk" && shows 1 ^off backup schedule && refuses 'no schedule' on 1 backup list && quiet 1 backup status &&
	is "$(ls)" '' && quiet 1 backup ./list && rm list)
ok "list, status and schedule are questions, and ./list is a file" $?
mkdir "$disk/first"
quiet 1 backup schedule --every 2h "$disk/first" && quiet 1 backup schedule --keep 3 && quiet 1 backup schedule "$disk" &&
	is "$(plan 1)" 'n1 2 3'
ok "changing one setting keeps the others" $?

# --- the choice of a chain
mkdir -p "$m/p/sub" "$m/p2" "$m/q"
echo linked >"$m/first" && ln "$m/first" "$m/q/a" && ln "$m/first" "$m/q/b"
head -c 100000 /dev/urandom >"$W/data" && cp "$W/data" "$m/p/sub/data" && cp "$m/p/sub/data" "$m/clone"
chown 7:8 "$m/p" "$m/q/a" && chmod 751 "$m/p"
quiet 1 quota set /p/sub bytes=1MiB && day 1 && day 2 && sleep 1.1 && day 3 && day 4 && day 5 && has '1f 2i 3i 4f 5i' || exit 1
states() { on 1 backup list --json "$@" 2>/dev/null | jq -r '.[].state[:1]' | xargs; }
is "$(states)" 'r r r r r' && quiet 1 backup verify "$disk" && quiet 1 restore --into /r1 "$disk" &&
	quiet 1 restore --into /r2 "$disk"/*.tar && is "$(cat "$m"/r[12]/day | xargs)" 'day-5 day-5'
ok "a directory, or all its files, give the newest state" $?
quiet 1 backup export "$disk" "$W/plain.tar" && is "$(tar -xOf "$W/plain.tar" tree/day)" day-5
ok "so does its export" $?
quiet 1 restore --at "$(on 1 backup list | awk '/000002-/ { print $1 }')" --into /r3 "$disk" && is "$(cat "$m/r3/day")" day-2 &&
	refuses 'no backup up to' on 1 restore --at 2001-01-01 --into /r4 "$disk" && refuses 'not empty' on 1 restore "$disk"
ok "a time of the list gives that backup" $?
cp -a "$disk" "$W/copy" && rot "$W"/copy/000004-* linked && quiet 1 restore --into /r4 "$W/copy" &&
	grep -q 'from another chain' "$W/out" && is "$(cat "$m"/r4/{day,first} | xargs)" 'day-5 linked'
ok "the chain before a damaged one gives the data that both have" $?
truncate -s 2000 "$W"/copy/000004-* && is "$(states "$W/copy")" 'r r r d n' && rm "$W"/copy/index-000004-* &&
	refuses 'its base' on 1 backup verify "$W/copy" &&
	refuses 'NOT RESTORED' on 1 restore --into /r5 "$W"/copy/*.tar && is "$(cat "$m/r5/day")" day-3
ok "it stands in if no index is left, and that is an error" $?
cp -a "$disk" "$W/padded" && printf X | dd of="$(echo "$W"/padded/000005-*)" bs=1 seek=1023 conv=notrunc status=none &&
	refuses damaged on 1 backup verify "$W/padded" && quiet 1 restore --into /r6 "$W/padded" && is "$(cat "$m/r6/day")" day-5
ok "damage between the contents costs no backup" $?
mv "$W"/padded/000005-* "$W/padded/incomplete.tar" && rm "$W"/padded/index-000005-* &&
	refuses 'incomplete.tar: newer' on 1 restore --into /r8 "$W/padded" &&
	is "$(cat "$m/r8/day")" day-4
ok "a newer backup that lacks files is named" $?

# --- one path
echo newer >"$m/day"
refuses exists on 1 restore --only /day "$disk" && refuses 'not empty' on 1 restore --only /p "$disk" &&
	refuses 'not in this backup' on 1 restore --only /da "$disk" && is "$(cat "$m/day")" newer
ok "the restore of one path replaces nothing" $?
rm -r "$m/p" "$m/q" "$m/day"
quiet 1 restore --only p/ "$disk" && cmp "$W/data" "$m/p/sub/data" && is "$(stat -c %u:%g:%a "$m/p") $(ls "$m/p")" '7:8:751 sub' &&
	shows 1 '\(^\| \)/p/sub' quota list && quiet 1 restore --only /q "$disk" && is "$(stat -c %h:%u "$m/q/b") $(cat "$m/q/a")" '2:7 linked'
ok "a directory comes back with its quota, and with data that it shared" $?
setfacl -d -m u:9:rwx "$m/p" && quiet 1 restore --only /day "$disk" && quiet 1 restore --only /q/b --into /p "$disk" &&
	is "$(cat "$m/day" "$m/p/b" | xargs) $(stat -c %u:%a "$m/p")" 'day-5 linked 7:751' && is "$(getfacl -ps "$m/p/b")" ''
ok "a file comes back into a directory that is in use" $?
mkdir "$m/r7" && quiet 1 quota set /r7 bytes=5000000 && quiet 1 restore --only /p/sub --into /r7 "$disk" &&
	is "$(on 1 quota list --json /r7 | jq '.[0].bytes_max')" 5000000
ok "a target keeps its own quota" $?
rm -r "$m"/r? "$m/p/b"

# --- quotas of a snapshot
limits() { for dir in /p /p/sub; do on 1 quota list --json $dir | jq '.[0].bytes_max'; done | xargs; }
quiet 1 quota set /p bytes=2000 && quiet 1 quota set /p/sub bytes=1000 && quiet 1 snapshot create s &&
	quiet 1 quota set /p bytes=3000 && quiet 1 rm -r /p && quiet 1 snapshot restore s /p && cmp "$W/data" "$m/p/sub/data" &&
	is "$(limits)" '2000 1000'
ok "a snapshot gives directories their quotas back, also nested and exceeded ones" $?
quiet 1 quota set /p bytes=4000 && touch "$m/p/new" && quiet 1 snapshot restore s /p && is "$(limits)" '4000 1000'
ok "a quota that a directory has now stays" $?

# --- a full disk
quiet 1 backup schedule --keep 30 && head -c 1000000 /dev/urandom >"$m/large" && fill &&
	refuses 'disk is full' on 1 backup schedule run && has '1f 2i 3i 4f 5i' && refuses 'disk is full' on 1 backup status
ok "no backup is removed if that would not make enough room" $?
rm "$m/large"
day 6 && has '4f 5i 6i' && grep -q 'only one chain' "$W/out" && quiet 1 backup status && grep -q 'only one chain' "$W/out"
ok "else the oldest chain makes room, with a warning" $?
fill && refuses 'last whole chain' on 1 backup schedule run && has '4f 5i 6i'
ok "the last chain stays" $?
mv "$disk/ballast" "$disk/incomplete.tar" && quiet 1 backup schedule --keep 3 && day 7 && has '4f 5i 6i 7f'
ok "an incomplete backup gives way to a complete one" $?
day 8 && rot "$disk"/000007-* linked && fill && day 9 && has '4f 5i 6i 9f'
ok "a damaged chain goes before the last whole one" $?
rm "$disk/ballast"
day 10 && rot "$disk"/000009-* linked && day 11 && day 11 && has '4f 5i 6i 9f 10i 11i 12f'
ok "damage that shows before a removal stops it" $?
quiet 1 backup schedule --keep 30 && day 12 && day 12 && sed -i s/linked/Xinked/ "$disk"/000012-* &&
	sed -i s/Xinked/linked/ "$disk"/000009-* && fill && day 12 && has '4f 5i 6i 9f 10i 11i 15f' &&
	rm "$disk/ballast"
ok "a damaged chain also goes before an older whole one" $?

# --- images
files() { for i in $(seq "$2"); do echo "$1" | on 1 put - "/$1$i" || return 1; done; } # name count
umount "$m" && halt 1 && cp -a "$W/n1/data" "$W/image" && start 1 && wait_until 30 on 1 mkdir -p /p && files lost 3 && day 13 &&
	halt 1 && rm -r "$W/n1/data" && mv "$W/image" "$W/n1/data" && start 1 && wait_until 30 on 1 mkdir -p /p &&
	files kept 20 && quiet 1 snapshot schedule daily=5 && fill && day 14 &&
	rm "$disk/ballast" &&
	as_node 2 init && quiet 2 restore "$disk" && is "$(on 2 cat /kept1 /day | xargs)" 'kept day-14' && refuses . on 2 stat /lost1
ok "after an image, and on a full disk, the next backup has the present files" $?

# --- the end of a schedule
shows 2 daily=5 snapshot schedule && shows 2 BACKUP_FAILING status && refuses 'after a restore' on 2 backup status &&
	mkdir "$disk/new" && quiet 2 backup schedule "$disk/new" && is "$(plan 2)" 'n2 2 30' && quiet 2 backup status
ok "after a restore, snapshots go on, and backups ask for a directory" $?
as_node 3 join 10.77.7.2 "$(on 2 invite -q)" && quiet 3 backup schedule "$disk/new" && wait_until 30 shows 2 ^n3 backup schedule &&
	halt 3 && wait_until 30 shows 2 'stopped: this node does not answer' backup status
ok "a schedule whose node is down is a fault at once" $?
start 3 && wait_until 30 on 3 mkdir -p /p && wait_until 30 on 2 backup status &&
	shows 3 'scheduled backups stop' leave &&
	wait_until 30 shows 2 'stopped: this node is no longer a member' status
ok "so is one whose node has left, and leave says it" $?
