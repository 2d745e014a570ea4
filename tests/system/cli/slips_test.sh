#!/usr/bin/env bash
# Slips with the file commands: paths of a mount, dry runs, and the undo of a restore.
# The remote client has the directory /web.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

needs_fuse
TOP= # the test chooses the directories of its mounts
world 2 1
extra_conf+="client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/web squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
sed "s/^self.*/self = far/; s|/n1/node.key|/far.key|" "$W/n1/raftfs.conf" >"$W/far.conf"
start 1
wait_until 60 serving

M="$W/m" SOCKET=$W/n1/run/files.sock
r() { timeout 120 "$B/raftfs" -s "$SOCKET" "$@"; }
far() { in_node 2 timeout 120 "$B/raftfs" -c "$W/far.conf" "$@"; }
user() { (cd "$W" && setpriv --reuid 65534 --regid 65534 --clear-groups ./raftfs -s n1/run/files.sock "$@"); }
inside() { (cd "$1" && "${@:2}"); } # directory command...
put() { echo "$2" | r put - "$1"; } # path text
ends() { # status text command...: without a text, it prints nothing
	"${@:3}" >"$W/said" 2>&1
	[ $? = "$1" ] && [[ $(<"$W/said") == *"$2"* && (-n $2 || ! -s $W/said) ]] && return
	echo "${*:3}: $(<"$W/said")"
	return 1
}
prints() { diff <(tr , '\n' <<<"$1") <("${@:2}"); } # lines command...
versions() { r --json ls -aR / && r --json stat / && r snapshot list --undo && r snapshot schedule; }
describe() {
	outwait_kernel
	find "$M" -printf '%p %M %U %n %T@\n' -type f -exec cksum {} + | sort
	r quota list | awk '{ print $NF }'
}
undo_command() { sed -n 's/^to undo this[^:]*: //p' "$W/said"; }
undo() { in_node 2 env PATH="$B:$PATH" bash -c "$(undo_command)" &>"$W/undone"; }

cp "$B/raftfs" "$W" && chmod 755 "$W" "$W/n1" "$W/n1/run" && mkdir "$W/sub dir" "$W/bound" "$W/far" "$W/backups" &&
	r mkdir -p "/web/old site/css" /mail /home && put /web/page old && put /mail/1 letter &&
	r chown 65534 /home && echo mine | user put - /home/note &&
	r snapshot create monday >/dev/null && r backup "$W/full.tar" 2>/dev/null &&
	wait_until 20 far ls / >/dev/null && mount_tree "$SOCKET" "$M" && mounts+=("$W/bound" "$W/far" "$W/sub dir") &&
	"$MOUNT" -o subdir=/web "$SOCKET" "$W/sub dir" && mount --bind "$W/sub dir/old site" "$W/bound" &&
	in_node 2 "$MOUNT" -o "subdir=/old site" "$W/far.conf" "$W/far"
ok "a tree has mounts of each kind" $?

# --- paths of mounts

put /web/page new && put /mail/2 letter && versions >"$W/versions"
for form in "rm -r /mail/1 ./mail" "mkdir ./x" \
	"mv ./mail /x" "mv /mail/1 ." "cp -r . /x" "cp /mail/1 ./" "ln ./page /x" "ln -s x ./x" "put $W/far.conf ." \
	"get -r . $W/x" "chmod -R 0 ." "chown -R 1 ." "quota set . files=1" "quota clear ." "lock ./x true" \
	"restore --into ./x $W/full.tar" "restore --only ./page $W/full.tar" "client add x ."; do
	# shellcheck disable=SC2086
	ends 2 ", write /web" inside "$M/web" r $form
	ok "in a mount, ${form//$W/} is refused" $?
done
ends 2 "write /web/page" inside "$W/sub dir" r rm ./page &&
	ends 2 "write '/web/old site'" inside "$W/bound/css" r chmod 0 .. &&
	ends 2 "write '/web/old site/css'" inside "$W/far" r rm -r ./css &&
	ends 2 "write '/old site/css'" inside "$W/far" far rm -r ./css &&
	ends 2 "out of the mount" inside "$M" r rm -r ../mail
ok "the path to write is right for subdir, binds and remote clients" $?
prints "would replace /web/page" grep ^would <(inside "$M/web" r snapshot restore --dry-run monday .) &&
	ends 0 "would create /web/x/1" inside "$M/web" r snapshot restore --dry-run --to ./x monday /mail &&
	prints old r cat --at monday "$W/sub dir/page"
ok "a restore and a reader of the past take such paths" $?
versions | diff "$W/versions" -
ok "the refused commands have changed nothing" $?
restore_removed() { rmdir "$PWD" && r snapshot restore monday .; }
mkdir "$M/gone" && ends 1 "/gone: no such file" inside "$M/gone" restore_removed
ok "a working directory that was removed is still in its mount" $?
restore_detached() { umount -l "$PWD" && r snapshot restore monday .; }
mkdir "$W/lazy" && mount --bind "$M/web" "$W/lazy" && ends 2 "no longer mounted" inside "$W/lazy" restore_detached &&
	ends 0 "means the whole tree" inside "$W" r snapshot restore --dry-run monday .
ok "a dot is refused after umount -l, and a restore warns of it outside of mounts" $?
r mv /web /moved && r mkdir /web && ends 2 "does not find" inside "$W/sub dir" r chmod 0 . &&
	r rm -r /web 2>/dev/null && r mv /moved /web
ok "another directory of the same path is not suggested" $?
ends 0 "" inside "$M" r chmod 755 . ./web mail && ends 0 "" inside "$M/web" r chmod 755 ../mail /mail &&
	ends 0 "" inside "$W" r chmod 755 . web && ends 0 "" inside "$W/sub dir" far chmod 644 ./page &&
	ends 0 "" inside "$M/web" r ln -s ../x /link && r rm /link
ok "paths with only one meaning work in silence" $?
ends 0 "warning: mail" inside "$M/web" r chmod 755 mail && ends 1 "write /web/page" r rm "$W/sub dir/page" &&
	ends 1 "write /mail" inside "$W" r rm ./m/mail && ends 0 "" r rm -f "/.$M/mail"
ok "other paths of a mount get a warning" $?
answers() { inside "$M/web" script -qec "$B/raftfs -s $SOCKET $2" /dev/null <<<"$1"; } # line arguments
r mkdir /logs{,2,3,4} /web/logs && ends 1 "write /web/logs" answers n "rm -r logs" &&
	ends 1 "write /web/logs2" answers "" "rm -r logs logs2 /logs3" && ends 1 "[y/N]" answers yesterday "mv logs /x" &&
	r stat /logs{,2,3} >/dev/null
ok "on a terminal they show both meanings, and change nothing without a yes" $?
ends 0 "would remove" answers n "rm -r --dry-run logs" && ends 0 warning answers n "locks logs" &&
	ends 0 "[y/N]" answers Y "rm -r logs" && ends 0 warning answers n "rm -r logs2 --yes" &&
	ends 0 warning answers n "--yes rm -r logs3" && ends 0 warning answers n "rm -r logs4 </dev/null" &&
	omits logs r ls / && r rm -r /web/logs 2>/dev/null
ok "they go on after a yes, with --yes, and without a person" $?
ends 2 'is it "raftfs status"' r stauts && [ "$(wc -l <"$W/said")" = 2 ] &&
	ends 2 'is it "raftfs snapshot restore"' r snapshot restor monday
ok "a mistyped command or subcommand gets a suggestion" $?

# --- dry runs

mkdir -p "$W/local/dir" && touch "$W/local/"{1,dir/3} && r rm -r "/web/old site/css" 2>/dev/null &&
	r backup schedule --keep 1 --root-disk "$W/backups" >/dev/null && r backup schedule run &>/dev/null &&
	versions >"$W/versions"
prints "would remove /mail/1,would remove /mail/2,would remove /mail,would remove /web/page" \
	r rm -r --dry-run /mail /web/page && ends 1 "is a directory" r rm --dry-run /mail
ok "rm --dry-run names each file" $?
prints "would replace /mail/1,would create /mail/dir,would create /mail/dir/3,would change /mail" \
	r put -r --dry-run "$W/local/." /mail &&
	prints "would create /x,would create /x/1,would create /x/2" r cp -r --dry-run /mail /x &&
	prints "would create $W/x,would create $W/x/note" r get -r --dry-run /home "$W/x" && [ ! -e "$W/x" ]
ok "so do put, cp and get" $?
prints "would change /mail/1,would change /mail/2" r chmod -R --dry-run 755 /mail &&
	prints "would change /home/note,would change /home" r chown -R --dry-run 0 /
ok "chmod and chown name the files that differ" $?
prints "would create /web/old site/css,would change /web/old site,would replace /web/page,would change /web" \
	grep ^would <(r snapshot restore --dry-run monday /web) &&
	ends 0 "1 to restore, 1 to remove, 2 unchanged" r snapshot restore --dry-run monday &&
	prints "would remove monday" r snapshot remove --dry-run monday &&
	ends 0 "would create daily-" r snapshot schedule --dry-run daily=1 &&
	ends 2 "does not take" r snapshot window --dry-run 1h
ok "snapshot --dry-run" $?
prints "would create /x,would create /x/1" r restore --dry-run --only /mail --into /x "$W/full.tar" &&
	ends 1 "not empty" r restore --dry-run "$W/full.tar" &&
	ends 0 "would remove $W/backups/000001-" r backup schedule run --dry-run && [[ $(ls "$W/backups") == 000001-* ]]
ok "restore and backup --dry-run" $?
answer() { script -qec "$B/raftfs -s $SOCKET ${*:2}" /dev/null <<<"$1"; } # word arguments...
ends 1 "1 to remove, 1 to replace, 1 to create" answer n snapshot restore monday
ok "on a terminal, a restore without a path counts its changes and asks" $?
versions | diff "$W/versions" - && prints monday ls "$M/.raftfs/snapshots"
ok "the dry runs have changed nothing" $?

# --- undo

r ln /mail/2 /web/twin && describe >"$W/before" &&
	ends 0 "to undo this within " r snapshot restore monday && prints old r cat /web/page &&
	r snapshot restore monday 2>&1 | grep "earlier restores" >/dev/null && undo && describe | diff "$W/before" -
ok "the printed command undoes a restore, also after a second one" $?
prints monday grep -o '[^ ]*$' <(r snapshot list) && prints monday ls -A "$M/.raftfs/snapshots" &&
	prints 3 grep -c ' \.undo-0-' <(r snapshot list --undo) &&
	prints 3 grep -c ' frees .* until .* \.undo-0-' <(r snapshot list -l)
ok "only a long list has undo points beside the snapshots" $?
r rm /web/twin && describe >"$W/before" && ends 0 "1 restored" far snapshot restore monday && undo &&
	describe | diff "$W/before" -
ok "a remote client undoes its restore" $?
ends 0 "rm -r '/web/old site/css'" r snapshot restore monday "/web/old site/css" && undo &&
	ends 0 "" r ls "/web/old site"
ok "a path that was missing is removed again" $?
echo newer | user put - /home/note && ends 0 "1 restored" user snapshot restore monday /home &&
	ends 0 "1 restored" user snapshot restore "$(grep -o '\.undo-[0-9-]*' "$W/said")" /home &&
	ends 1 "only root" user snapshot restore --undo-for 2h monday /home && prints newer r cat /home/note
ok "so does a user, for an hour at most" $?
put /home/gift text && r chmod 644 /home/gift && ends 0 "1 removed" r snapshot restore monday /home &&
	point=$(grep -o '\.undo-[0-9-]*' "$W/said") && ends 0 "owners are not restored" user snapshot restore "$point" /home &&
	ends 0 restored r snapshot restore "$point" /home && outwait_kernel && prints 0 stat -c %u "$M/home/gift"
ok "a user is told of owners that only root can bring back" $?
make_odd_files() {
	mkdir dir locked && touch dir/theirs group unreadable trusted security plain && mknod device c 1 3 &&
		ln plain twin && chown 65534:65534 ./* && chown 7 gift && chgrp 7 group && chmod 200 unreadable locked &&
		setfattr -n trusted.a trusted && setfattr -n security.a security && setfattr -n user.a -v b plain &&
		setfacl -m u:7:r plain && chmod u+s plain && chmod 555 dir
}
skipped() { sed -n 's|^raftfs: /home/\(.*\): skipped: .*|\1|p' "$W/said" | sort; }
odd=device,dir,dir/theirs,gift,group,locked,security,trusted,unreadable
inside "$M/home" make_odd_files && describe >"$W/before" &&
	ends 1 "2 to remove" user snapshot restore --dry-run monday /home && prints $odd skipped &&
	ends 1 "2 removed" user snapshot restore monday /home && prints $odd skipped &&
	ends 1 "1 skipped" user snapshot restore "$(grep -o '\.undo-[0-9-]*' "$W/said")" /home && describe | diff "$W/before" -
ok "a user's restore skips and names what the undo could not bring back" $?
count_points() { r snapshot list --undo | wc -l; }
has_more_points() { (($(count_points) > $1)); }
# The restore blocks on a full pipe when it prints its undo command.
restore_around() { # command...
	local count
	count=$(count_points)
	{
		dd if=/dev/zero of=/dev/stdout bs=4096 oflag=nonblock 2>/dev/null
		r snapshot restore monday /home 2>&1
	} | {
		wait_until 20 has_more_points "$count" && "$@"
		tr -d '\0' >"$W/said"
	}
}
write_late() { put /home/dir/late text && echo late >>"$M/home/note" && sync "$M/home/note"; }
restore_around write_late
prints dir,dir/late,note skipped && prints newer,late r cat /home/note
ok "root's restore skips what was written after its undo point" $?
end_newest_point() { r snapshot remove "$(r snapshot list --undo | awk 'END { print $NF }')"; }
restore_around end_newest_point
grep -q "has ended" "$W/said" && prints newer,late r cat /home/note
ok "a restore stops when its undo point is gone" $?
far_user() { in_node 2 setpriv --reuid 65534 --inh-caps +dac_read_search --ambient-caps +dac_read_search \
	"$B/raftfs" -c "$W/far.conf" "$@"; }
put /web/page newer && ends 1 "this client's / is /web" far_user snapshot restore --undo-for 0 monday /page
ok "on a remote client, that advice names its directory" $?
r quota set /mail files=4 && r snapshot create limited >/dev/null && r quota clear /mail && r mkdir /mail/{3..9} &&
	describe >"$W/before" && ends 0 "7 removed" r snapshot restore limited /mail &&
	[[ $(r quota list) == */mail ]] && undo && describe | diff "$W/before" -
ok "an undo removes the quota that the restore has brought back" $?
r quota set /mail files=4 && ends 0 "7 removed" r snapshot restore limited /mail && ! undo &&
	grep -q "raise the quota" "$W/undone" && r quota clear /mail && undo && r quota clear /mail &&
	describe | diff "$W/before" -
ok "an undo that a quota has stopped can be finished" $?
lives_s() { r --json snapshot list --undo | jq ".[] | select(.name == \"$1\") | (.end_ns - .time_ns) / 1e9 | floor"; }
ends 0 removed r snapshot restore --undo-for 1min monday /mail && point=$(grep -o '\.undo-[0-9-]*' "$W/said") &&
	(($(lives_s "$point") < 600)) && undo && (($(lives_s "$point") >= 600))
ok "an undo prolongs the point that it reads" $?
r mute NODE_DOWN >/dev/null && r snapshot schedule yearly=7 >/dev/null && ends 0 restored r snapshot restore monday &&
	ends 0 NODE_DOWN r mute && ends 0 7 r snapshot schedule && r snapshot schedule off >/dev/null
ok "a restore of the whole tree leaves mutes and schedules alone" $?
ends 0 "unchanged" answer y snapshot restore monday && ends 0 "unchanged" answer n snapshot restore --yes monday &&
	ends 0 "unchanged" answer n snapshot restore monday / && ends 0 "unchanged" r snapshot restore --yes monday
ok "yes, --yes or a path lets the restore run" $?
skips() { ends 1 "$1" user snapshot restore monday "${2:-/home}"; } # cause [path]
is_counted() { omits counting r quota list; }
limit() { r quota set "$@" && wait_until 20 is_counted; }
user mkdir /home/new && echo text | user put - /home/new/file && limit /home/new files=9 && skips "set its quota" &&
	r quota clear /home/new && echo newer | user put - /home/note && limit /home bytes=1 &&
	skips "directory is overdrawn" && skips "directory is overdrawn" /home/note && r quota clear /home &&
	limit user=65534 files=1 && skips "your quota" && r quota clear user=65534 &&
	prints text,newer r cat /home/new/file /home/note
ok "a user's restore skips what a quota would keep from coming back" $?
own_points() { r snapshot list --undo | grep -o '\.undo-65534-.*'; }
for _ in $(seq "$(own_points | wc -l)" 63); do user snapshot restore monday /home/note &>/dev/null; done
mapfile -t points < <(own_points)
ends 0 "to undo this" user snapshot restore "${points[0]}" /home/note &&
	prints "${points[0]}" grep -xF -e "${points[0]}" -e "${points[1]}" <(own_points)
ok "a user's 65th undo point ends her oldest, but not the one that she restores" $?

mapfile -t points < <(r snapshot list --undo | awk '{ print $NF }')
r snapshot remove "${points[@]}" && ends 1 "has ended" r snapshot restore "${points[0]}" &&
	ends 0 restored r snapshot restore --undo-for 0 monday /web && ends 0 "" r snapshot list --undo
ok "root ends undo points early, or restores without one" $?
keeps_nothing() { [ -z "$(r snapshot list --undo)" ] && r --json df | grep -q '"snapshot_bytes": *0'; }
head -c 300000 /dev/urandom | r put - /mail/large && ends 0 removed r snapshot restore --undo-for 1s monday /mail &&
	r snapshot remove monday limited && wait_until 60 keeps_nothing
ok "an undo point ends by itself, and frees its data" $?

# --- other slips

ends 2 "is empty" r quota set "" files=1 && ends 1 "/web: there is no quota" r quota clear /web
ok "an empty path gives the root no quota" $?
ends 1 "/no/x: no such" r mv /mail /no/x && ends 1 "/no: no such" r ln /no /x
ok "mv and ln name the path that is missing" $?
ends 0 "gives requests no time" r -t 0 --version
ok "-t 0 is not taken silently" $?
pause 1
! r -t 200ms rm /a /b /c 2>"$W/said" && grep -q "left out" "$W/said" && ! grep ': /[bc]:' "$W/said"
ok "without a cluster, a command does not wait for each of its files" $?
! r -t 200ms backup "$W/late.tar" 2>"$W/said" && grep -q "$SOCKET: " "$W/said"
ok "a backup keeps the time limit too" $?
resume 1
