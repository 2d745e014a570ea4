#!/usr/bin/env bash
# undelete, snapshot restore and restore make no file reachable for a user who could not reach it, and treat a directory
# that was made again alike. Each command has its own copy of the same trees.
# shellcheck source=tests/system/lib/undelete.sh
. "$(dirname "$0")/../lib/undelete.sh"

as() { setpriv --reuid "$1" --regid "$1" --groups 3000 "${@:2}"; } # uid command...
outsider() { setpriv --reuid 1002 --regid 1002 --clear-groups "$@"; }
rights() { outwait_kernel && stat -c %u:%g:%a "$@" | xargs; }
is_hidden() { outwait_kernel && ! outsider cat "$@" 2>/dev/null | grep -q .; }
folder() { describe "$1" | sed -E '/ drw/s/ [0-9.]+ $//'; } # without the times of directories
home() { mkdir -p "$1/mail" && echo private | tee "$1/tax" >"$1/mail/inbox" && chown -R 1001:1001 "$1" && chmod "$2" "$1"; }
by_undelete() { undelete "$M/undelete/$1"; }
by_snapshot() { r snapshot restore --keep saved "/snapshot/$1"; }
by_backup() { r restore --missing --only "/backup/$1" "$W/saved.tar"; }
commands=(undelete snapshot backup)
orders=("2001 2002 2003 0" "2002 2003 2001 0" "2003 0 2001 2002" "0 2002 2001 2003")

cd "$M" && wait_until 20 r snapshot window default >/dev/null || exit 1
for by in "${commands[@]}"; do
	home "$by/empty" 700 && setfacl -m u:9:rx,d:u:9:rx "$by/empty" && r quota set "/$by/empty" files=50 &&
		home "$by/narrow" 755 && home "$by/used" 700 && echo key >"$by/used/key" && chmod 600 "$by/used/key" &&
		home "$by/denied" 755 && setfacl -m u:1002:- "$by/denied" && home "$by/top/home" 755 && chmod 750 "$by/top" || exit 1
done
home opened 755 && home vault/moved 755 && chmod 700 vault && install -d -m 2775 -g 3000 share && mkdir -m 777 mine &&
	install -m 664 -o 2001 -g 7 /dev/null mine/f && chmod o= mine/f || exit 1
for n in "${!orders[@]}"; do
	as 2001 sh -c "umask 007 && mkdir -p share/$n/sub" || exit 1
	for uid in 2001 2002 2003; do as $uid sh -c "umask 007 && echo $uid | tee share/$n/$uid >share/$n/sub/$uid" || exit 1; done
	folder "share/$n" >"$W/share$n"
done
r snapshot create saved >/dev/null && r backup "$W/saved.tar" 2>/dev/null && next_step || exit 1
for by in "${commands[@]}"; do
	rm -r "${by:?}"/{empty,narrow,used,denied,top/home} && mkdir "$by"/{empty,used,denied} && mkdir -m 700 "$by/narrow" &&
		touch "$by"/{used,denied}/new && chmod 755 "$by/top" || exit 1
done
as 2002 rm -r share/* && rm vault/moved/tax mine/f && next_step && mv vault/moved . && chmod 700 opened &&
	echo newer >opened/newer || exit 1

for by in "${commands[@]}"; do
	ends 0 '' "by_$by" empty && [ "$(rights "$by/empty")" = 1001:1001:750 ] && [ "$(getfacl -n "$by/empty" | grep -c user:9:)" = 2 ] &&
		r quota list | grep -q " 50 .*/$by/empty\$" && [ -f "$by/empty/mail/inbox" ] && is_hidden "$by"/empty/{tax,mail/inbox}
	ok "$by: an empty directory that was made again gets its saved owner, mode, ACLs and quota" $?
	ends 0 'would open it wider' "by_$by" narrow && [ "$(rights "$by/narrow")" = 0:0:700 ] && [ -f "$by/narrow/tax" ]
	ok "$by: but it is not opened wider" $?
	ends 1 "could not enter /$by/used, which had owner 1001:1001 and mode 0700" "by_$by" used/tax &&
		ends 1 'could not enter' "by_$by" used/mail && ends 0 '' "by_$by" used/key && has_names "$by/used" 'key new'
	ok "$by: a directory that is in use and more open gets only the files that protect themselves" $?
	ends 1 'with an ACL' "by_$by" denied/tax && ends 1 "could not enter /$by/top," "by_$by" top/home && has_names "$by/top" '' &&
		chmod 750 "$by/top" && ends 0 '' "by_$by" top/home && [ -f "$by/top/home/tax" ]
	ok "$by: an ACL counts, and so does each directory above, until it is closed again" $?
done

ends 1 'more users could reach them than before: 1' undelete moved && [ ! -e moved/tax ]
ok "undelete knows the directories that were above a file before a rename" $?
ends 0 'gets owner 0 and mode 0700' r snapshot restore --to /beside saved /vault/moved && [ -f beside/tax ] && is_hidden beside/tax &&
	ends 0 'gets owner 1001 and mode 0600' r snapshot restore --to /tax saved /snapshot/used/tax && is_hidden tax
ok "snapshot restore --to narrows what leaves a private directory" $?
ends 0 'would open it wider' r snapshot restore --keep saved /opened && is_hidden opened/newer &&
	ends 0 '' r snapshot restore saved /opened && [ "$(rights opened)" = 1001:1001:755 ] && [ ! -e opened/newer ]
ok "the earlier mode does not uncover the newer files that --keep leaves" $?
ends 0 '' r snapshot restore saved /snapshot/used && [ "$(rights snapshot/used)" = 1001:1001:700 ] && [ -f snapshot/used/tax ]
ok "a restore of the directory itself closes it" $?
as 2001 "$W/raftfs" -s "$SOCKET" snapshot restore saved /mine/f &>/dev/null
[ "$(rights mine/f)" = 2001:2001:600 ]
ok "a user who cannot restore a group does not give its rights to another" $?

install -d -o 1001 -g 1001 left && install -d -m 700 private && mkdir -p public taken/d && echo old | tee private/f taken/f >taken/d/f &&
	install -d -o 1001 -g 1001 full && head -c 3M /dev/zero >full/f &&
	ln private/f public/f && r snapshot create second >/dev/null || exit 1
chmod 700 left && echo secret >left/new && ends 1 'would open it wider' as 1001 "$W/raftfs" -s "$SOCKET" snapshot restore second /left &&
	is_hidden left/new
ok "a directory is not opened over a file that the restore has skipped" $?
chmod 700 full && echo secret >full/f && r quota set /full bytes=1MiB && ends 1 'quota exceeded' r snapshot restore second /full &&
	is_hidden full/f && r quota set /full bytes=9MiB && ends 0 '' r snapshot restore second /full && [ "$(rights full)" = 1001:1001:755 ]
ok "nor over a file that a quota has kept there" $?
rm public/f && echo secret >private/f && ends 0 '' undelete public/f && outwait_kernel && [ "$(<public/f)" = old ]
ok "a hard link to a file that has changed since comes back as a copy" $?
rm -r taken/{d,f} && next_step && touch taken/d && mkdir taken/f && ends 0 'names now: 2, such as /taken/' undelete taken &&
	ends 1 'it exists' undelete taken/f
ok "undelete counts the names that other files have taken, and fails if one is its path" $?

r snapshot remove saved second || exit 1
for n in "${!orders[@]}"; do
	status=0
	for uid in ${orders[n]}; do
		ends 0 '' as "$uid" "$W/raftfs" undelete "$M/share/$n" && { [ "$uid" = 0 ] || [ "$(as "$uid" cat "share/$n/sub/$uid")" = "$uid" ]; } ||
			status=1
	done
	[ $status = 0 ] && diff "$W/share$n" <(folder "share/$n")
	ok "a group's folder is as before after undeletes by ${orders[n]}" $?
done
for mode in 2775 3777; do
	install -d -m $mode -g 3000 $mode && install -d -m 2770 -o 2001 -g 3000 $mode/p && as 2002 touch $mode/p/2002 &&
		as 2003 touch $mode/p/2003 && next_step && rm -r $mode/p && ends 0 '' as 2002 "$W/raftfs" undelete "$M/$mode/p" && next_step &&
		echo work >>$mode/p/2002 && ends 0 '' undelete $mode/p && [ "$(rights $mode/p)" = 2001:3000:2770 ] && has_names $mode/p '2002 2003'
	ok "below mode $mode, root's run completes the folder after a member has edited a file" $?
done
cd / || exit
