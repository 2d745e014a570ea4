#!/usr/bin/env bash
# Which scheduled backups stay: those of periods, the last large one, and incomplete ones. Also the summary of verify.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

empty_world 1
disk=$W/disk
mkdir "$disk" && mount -t tmpfs -o size=8m disk "$disk" || exit 1
mounts+=("$disk")
as_node 1 init || exit 1

r() { on 1 "$@" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }; }
said() { grep -q -- "$1" "$W/out" || { cat "$W/out" && return 1; }; }
is() { [ "$1" = "$2" ] || { echo "got '$1' instead of '$2'" && return 1; }; }
has() { is "$(find "$dir" -name '0*.tar' -printf '%f\n' | sort | sed -E 's/^0*([0-9]+)-.*-(.).*/\1\2/' | xargs)" "$1"; }
runs() { for _ in $(seq "${1:-1}"); do r backup schedule run || return 1; done; } # [count]
use() { dir=$disk/$1 && mkdir "$dir" && r backup schedule "$dir" "${@:2}"; } # name settings...
date_newest() { # day: as if the newest backup had been made then
	local files=("$dir"/0*.tar) file
	for file in "${files[-1]}"*; do
		mv "$file" "${file/-2???????T??????Z-/-$1T000500Z-}" || return 1
	done
}
day() { echo "$1" | on 1 put - /day && runs && date_newest "$1"; }
put_random() { head -c "$2" /dev/urandom >"$W/${1#/}" && r put "$W/${1#/}" "$1"; } # path bytes
lose_chunk() { find "$W/n1" -path '*chunks*' -type f -size "+$(($1 - 20))k" -size "-$(($1 + 20))k" -delete; } # KiB
has_not_shrunk() { ! has_fault 1 BACKUP_SHRUNK n1; }

# --- periods
refuses 'no schedule' on 1 backup verify && refuses 'expected hourly=N' on 1 backup schedule "$disk" dayly=3 &&
	refuses 'expected hourly=N' on 1 backup schedule "$disk" daily=-1 && refuses 'not take' on 1 backup schedule off daily=1
ok "bad counts are refused" $?
use periods --keep 2 monthly=3 && said 'also keeps monthly=3$' && r backup schedule daily=3 && r backup schedule daily=0 &&
	r backup status && said '^also keep: *monthly=3$' &&
	is "$(on 1 backup schedule show --json | jq -c '[.keep, .daily, .monthly]')" '[2,0,3]'
ok "counts that are not named stay, and are shown" $?
day 20200105 && day 20200106 && day 20200203 && day 20200204 && day 20200205 && has '1f 3f 4f 5f' &&
	r backup schedule monthly=2 && r backup schedule run --dry-run && said 'would remove.*000001-' && runs 4 && has '3f 6f 7i 8f 9i'
ok "the first backup of a month is a full one, and stays for as many months as asked" $?
r restore --at "$(echo "$dir"/000003-*.tar)" --into /february "$dir" &&
	is "$(on 1 cat /february/day)" 20200203 && r rm -r /february && r backup status && ! grep warning "$W/out"
ok "it can be restored, and the gaps are no damage" $?
r backup verify && is "$(tail -n 1 "$W/out")" "5 backups: 5 restorable; the newest restorable one is $(echo "$dir"/000009-*.tar)" &&
	r backup list --find day && said 000003- && sed -i s/20200205/X0200205/ "$dir"/000008-*.tar &&
	refuses '5 backups: 3 restorable, 1 damaged, 1 with a damaged or missing base; .*000007-' on 1 backup verify &&
	is "$(on 1 backup verify --json 2>/dev/null | tail -n 1 | jq -c '[.result, .restorable, .damaged]')" '["summary",3,1]'
ok "verify and --find use the schedule's directory, and verify ends with a summary" $?

# --- damage that costs nothing
spoil() { printf X | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; } # file offset
rm -r "$dir" && use periods --keep 2 && runs 2 && index=$(echo "$dir"/index-000001-*) && cp "$index" "$W/index" &&
	spoil "$index" 700 && refuses 'is mended' on 1 backup verify && cmp "$index" "$W/index" &&
	r backup verify && r backup status && ! grep warning "$W/out"
ok "a damaged index file is mended, and costs its backup nothing" $?
first=$(echo "$dir"/000001-*.tar) && spoil "$first" $(($(stat -c %s "$first") - 1)) &&
	refuses '2 backups: 2 restorable' on 1 backup verify && runs 6 && has '1f 3f 6f 7i 8f'
ok "a damaged backup that gives all files is called restorable, and stays for its month" $?

# --- shrinking
use shrinking --keep 1 monthly=0 && put_random /large 300000 && runs && r rm /large && runs && has '1f 2f' &&
	said "last large one is 000001-.*expires on 20" && r backup status && said '^warning:.*000001-'
ok "the run that finds a shrunk tree warns, and leaves the large backup" $?
expect_fault BACKUP_SHRUNK n1
expiry() { on 1 backup status --json | jq .large_expiry_ns; }
before=$(expiry) && r backup schedule --keep 5 && [ "$(expiry)" -gt "$before" ] && r restore --at "$(echo "$dir"/000001-*.tar)" --only /large "$dir" &&
	runs && has_not_shrunk
ok "a higher count moves the expiry, and the warning ends when the files are back" $?
r rm /large && r backup schedule --keep 1 && runs && has_fault 1 BACKUP_SHRUNK n1 && runs && has 5f && has_not_shrunk
ok "it also ends when the large backup has expired" $?


# --- a full disk; each backup is a full one, and the first of its month
fill() { cat /dev/zero >>"$disk/ballast" 2>/dev/null || true; }
rm -r "$dir" && use shrinking --keep 1 hourly=1 monthly=9 && put_random /large 900K && runs && r rm /large &&
	put_random /small 200K && put_random /more 100K && day 20200201 && r rm /more && day 20200301 && fill &&
	day 20200401 && has '1f 3f 4f' && said 'last large one is 000001-.*unless the disk is full'
ok "a full disk costs the last large backup only after the others" $?
put_random /more 200K && fill && runs && has '4f 5f' && said '000001-.*goes before its time' && rm "$disk/ballast" && runs &&
	r backup status && said '^warning:.*000001-.* was removed before its time' && has_fault 1 BACKUP_AT_RISK n1
ok "if it must go, the run and status say so" $?
r rm /small /more && r backup schedule hourly=0 monthly=0 || exit 1

# --- incomplete backups
rm -r "$disk/periods" && use incomplete --keep 2 && put_random /base 500K && runs 4 && has '1f 2i 3f 4i' &&
	put_random /a 700K && put_random /b 900K && lose_chunk 700 || exit 1
fails() { refuses 'others are in incomplete.tar' on 1 backup schedule run --if-due; }
used() { du -sk "$dir" | awk '{ print $1 }'; }
refuses 'in incomplete.tar' on 1 backup schedule run && fails && before=$(used) && fails && fails && fails &&
	is "$(used)" "$before" && has '1f 2i 3f 4i' &&
	is "$(on 1 backup list --json | jq -r '.[-1] | "\(.kind) \(.state)"')" 'incremental incomplete'
ok "an incomplete backup is listed; repeated, it takes no more room, and nothing expires" $?
r backup verify && said '5 backups: 4 restorable, 1 incomplete' && r backup list --find /b && said incomplete.tar
ok "it is verified and searched" $?
refuses 'incomplete.tar: newer, but NOT EXPORTED' on 1 backup export "$dir" "$W/export.tar" && [ -s "$W/export.tar" ] &&
	r backup schedule run --dry-run && said 'would remove.*incomplete.tar'
ok "an export of the directory names it, and so does a dry run" $?
lose_chunk 900 && fails && fails && r restore --at incomplete-earlier.tar --only /b --into /saved "$dir" &&
	on 1 cat /saved/b | cmp - "$W/b" && r rm -r /saved
ok "a file that becomes unreadable later stays saved" $?
r rm /a /b && r cp /base /c && r cp /base /d && fill && runs && has '1f 2i 3f 4i 5i' &&
	[ -z "$(find "$dir" -type f -name '*incomplete*')" ] && ! grep 'removing old backups' "$W/out"
ok "on a full disk, incomplete backups go before any complete one" $?

rm "$disk/ballast" && put_random /a 700K && lose_chunk 700 && refuses 'in incomplete.tar' on 1 backup schedule run &&
	put_random /work 1200K && fails && r rm /work && fails &&
	aside=$(basename "$dir"/incomplete-until-*.tar) && r restore --at "$aside" --only /work --into /saved &&
	on 1 cat /saved/work | cmp - "$W/work" && r rm -r /saved && has_fault 1 BACKUP_SHRUNK n1
ok "an incomplete backup stays if the next one lacks much of its work" $?
r rm /a && r cp /base /e && runs 5 && said "only copy of some files; it is $aside" &&
	r restore --at "$aside" --only /work --into /saved &&
	r rm -r /saved && mv "$dir/$aside" "$dir/incomplete-until-20200101T000000Z.tar" && runs &&
	said 'removed.*incomplete-until-2020' && said 'removed.*000005-'
ok "it keeps its chain until its time is over" $?
