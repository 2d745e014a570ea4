#!/usr/bin/env bash
# restore --only and --missing in a cluster that is in use: each new directory gets its saved attributes, nothing
# that exists is changed, and other users cannot take what is restored.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((24580 + $$ % 4 * 5))

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	skip "restore_paths_test" "needs root and /dev/fuse"
	exit
fi

before_end() { umount -l "$W/m" "$W/disk" 2>/dev/null; }
r() { raftfs -d "$W/a" "$@" >"$W/out" 2>"$W/err"; }
ann() { setpriv --reuid 1000 --regid 1000 --clear-groups "$@"; }
ends() { # status pattern arguments...
	r "${@:3}"
	[ $? = "$1" ] && grep -q -- "$2" "$W/err"
}

describe() { # paths, without what is below them
	local path
	for path; do
		stat -c '%n %F %a %u:%g %y' "$path" && getfattr -hdm- "$path" && { [ ! -f "$path" ] || sha256sum "$path"; } ||
			return 1
	done
}
is_as_saved() { diff <(cd "$W/m/.raftfs/snapshots/saved" && describe "$@") <(describe "$@" 2>&1) >"$W/err"; }
below() { (cd "$W/m/.raftfs/snapshots/saved" && find "$@"); }
are_whole() {
	local names
	mapfile -t names < <(below "$@")
	is_as_saved "${names[@]}" && [ "$(find "$@" | wc -l)" = ${#names[@]} ]
}

make_tree() {
	mkdir -p home/ann/thesis/figures home/ann/mail home/bob drop/bob vm &&
		for name in ann/thesis/{ch1,ch2,figures/one} ann/mail/{1,2} ann/notes bob/todo; do echo "$name" >"home/$name"; done &&
		echo secret >drop/bob/file && ln home/ann/thesis/ch2 home/ann/twin && ln -s notes home/ann/link &&
		mkfifo home/ann/pipe && touch home/ann/empty && head -c 3000000 /dev/urandom >vm/a && r cp /vm/a /vm/b &&
		chown -Rh 1000:1000 home/ann && chown -R 1001:1001 home/bob drop/bob && chmod 1777 drop && chmod 700 drop/bob &&
		chgrp 50 home/ann/thesis && chmod 2750 home/ann/thesis && setfacl -m u:7:rx,d:u:8:rwx home/ann/thesis &&
		setfattr -n user.tag -v draft home/ann/thesis && r quota set /home/ann/thesis files=50
}

chmod 755 "$W" && cd "$W" && mkdir m disk && mount -t tmpfs disk disk && cp "$B/raftfs" . &&
	raftfs cluster up --nodes 1 --dir "$W/a" --base-port $PORT >/dev/null && raftfs-mount -o noatime "$W/a" m &&
	cd m && make_tree && r snapshot create saved && r backup "$W/full.tar" || exit 1

ends 1 'schedule' restore --only /vm && r backup schedule "$W/disk" && r backup schedule run
ok "without an operand, a restore needs a schedule" $?

# --- directories above a path

rm -r home && r restore --only /home/ann/thesis/ch1 && is_as_saved home{,/ann{,/thesis{,/ch1}}} &&
	[ "$(find home | wc -l)" = 4 ] && ann cat home/ann/thesis/ch1 >/dev/null && r quota list && grep -q thesis "$W/out"
ok "each missing directory above a file gets its owner, mode, ACLs, attributes, times and quota" $?
r restore --only /home/ann/thesis/ch1 --into /one && [ "$(ls one)" = ch1 ] &&
	diff <(describe one | sed s,one,,) <(cd .raftfs/snapshots/saved/home/ann && describe thesis | sed s,thesis,,) >"$W/err"
ok "so does a new directory of --into" $?
rm -r home/ann/thesis && ends 1 'restore its directory first' snapshot restore saved /home/ann/thesis/ch1 &&
	[ ! -e home/ann/thesis ]
ok "snapshot restore leaves no directory behind" $?

# --- several paths

rm -r home one && r restore --dry-run --only home/bob --only /home/ann/notes && [ ! -e home ] &&
	[ "$(cut -d' ' -f3 "$W/out" | sort | xargs)" = '/home /home/ann /home/ann/notes /home/bob /home/bob/todo' ]
ok "a dry run lists the directories too" $?
r restore --only /home/ann/twin --only /home/ann/thesis --only home/ann/thesis/figures/ --only /home/ann/twin &&
	are_whole home/ann/{thesis,twin} && is_as_saved home home/ann && [ home/ann/twin -ef home/ann/thesis/ch2 ]
ok "paths may be nested or repeated, and keep their hard links" $?
echo mine >home/ann/twin && rm -r home/ann/thesis/figures &&
	ends 1 'nope: not in this backup' restore --only /nope --only /home/ann/twin --only /home/bob --only /home/ann/thesis \
		--only /home/ann/thesis/figures && grep -q 'twin: .*exists' "$W/err" && grep -q 'thesis: not empty' "$W/err" &&
	are_whole home/bob home/ann/thesis/figures && [ "$(cat home/ann/twin)" = mine ]
ok "a bad path is named, and stops no other" $?
ends 1 'needs its own --only' restore --only /vm /home/ann/mail && ends 2 'may have expired' restore --missing --at 0.tar
ok "a second path without --only is explained, and so is an unknown backup" $?
r restore --only /home/bob/todo --only /vm --into /two && (cd two && are_whole vm home/bob && is_as_saved home)
ok "with --into, several paths keep their directories" $?

# --- missing files

rm -r two home/ann/thesis/ch2 home/ann/thesis/figures/one && chmod 2711 home/ann && setfacl -m d:u:9:rwx home/ann &&
	r quota set /home/ann/thesis files=60 && echo new >home/ann/new && getfacl home/ann >"$W/acl" &&
	r restore --missing --dry-run && [ "$(wc -l <"$W/out")" = 9 ] && [ ! -e home/ann/mail ] &&
	ends 0 'twin: exists, so its missing hard links' restore --missing --only /home/ann &&
	are_whole home/ann/{mail,notes,link,pipe,empty,thesis/ch2,thesis/figures/one} && getfacl home/ann | diff - "$W/acl" &&
	[ "$(cat home/ann/{twin,new} | xargs)" = 'mine new' ] && r quota list --json /home/ann/thesis &&
	[ "$(jq '.[0].files_max' "$W/out")" = 60 ]
ok "--missing adds what is missing, and changes nothing else" $?
ends 0 'no file of this backup is missing' restore --missing
ok "and can be repeated" $?
rm -r home/ann/{mail,notes,empty} && mkdir home/ann/notes && ann ln -s /vm home/ann/mail &&
	ends 1 'mail: not a directory' restore --missing && grep -q 'notes: a directory exists' "$W/err" &&
	is_as_saved home/ann/empty && [ "$(echo vm/*)" = 'vm/a vm/b' ] &&
	ends 1 'symbolic link' restore --only /home/ann/mail/1 && rm -r home/ann/{mail,notes}
ok "a name of another type is named, and a user's link is not followed" $?
rm -r drop/bob && ann mkdir drop/bob && ends 1 'belongs to user 1000' restore --missing --only /drop &&
	ends 1 'belongs to user 1000' restore --only /drop/bob/file && [ ! -e drop/bob/file ] && rmdir drop/bob
ok "a directory that another user has put in the place of a lost one gets nothing" $?
rm home/bob/todo && chown 1002 home/bob && r restore --missing --only /home/bob && is_as_saved home/bob/todo
ok "one that root has given away gets its files" $?
chmod 644 "$W/full.tar" && ann "$W/raftfs" -s "$W/a/n1/run/files.sock" restore --missing --only /home/ann/mail "$W/full.tar" \
	2>"$W/err" && are_whole home/ann/mail
ok "a user restores her own files" $?

# --- quotas and interruptions

is_counted() {
	for _ in $(seq 300); do
		r quota list /vm && ! grep -q counting "$W/out" && return
		sleep 0.1
	done
	return 1
}
rm vm/b && r quota set /vm bytes=5000000 && is_counted &&
	ends 1 'quota of the target /vm' restore --missing && [ ! -e drop/bob ] &&
	r quota set /vm bytes=7000000 && r restore --missing && is_as_saved vm/b
ok "only the missing files must fit a quota" $?
rm -r home/ann && r quota set /home files=6 && ends 1 'the same command continues it' restore --only /home/ann/mail --only /home/ann/thesis &&
	[ "$(stat -c %u:%a home/ann)" = 0:700 ] && r quota clear /home &&
	ends 1 'unfinished restore' restore --missing --only /home/ann/mail &&
	ends 0 continuing restore --only /home/ann/thesis --only /home/ann/mail && are_whole home/ann/{mail,thesis} && is_as_saved home/ann
ok "an interrupted restore stays private, and only the same paths continue it" $?
rm -r home/ann && mkdir -m 700 home/ann &&
	touch -d "@$(grep -aom1 ' time=[0-9]*' "$W/full.tar" | sed 's/.*=//; s/.\{9\}$/.&/')" home/ann &&
	r restore --missing "$W/full.tar" && are_whole home/ann
ok "also if it ended before its directory had the mark" $?

first=$(cd "$W/disk" && echo 000001-*.tar)
rm -r home/ann && r quota set /home files=6 && ends 1 "add: --at $first" restore --only /home/ann && r quota clear /home &&
	r backup schedule run && ends 1 "not empty: .* --at $first" restore --only /home/ann
ok "after a newer backup, the one that continues it is named" $?
unfinished="home/ann: this backup has only an unfinished restore.* --at $first"
ends 1 "$unfinished" restore --into /all && rm -r all && ends 1 "$unfinished" restore --only /home/ann/mail --into /all &&
	rm -rf all && find home/ann -mindepth 1 -delete && ends 1 "$unfinished" restore --only /home/ann &&
	ends 0 '' restore --only /home/ann --at "$first" && are_whole home/ann
ok "the copy of an unfinished directory does not pass for the whole, and can be finished" $?

# Each read of the backup is delayed. So Ann can change a while b is read, before c becomes a clone of a.
changes_source() {
	local tracer
	strace -o /dev/null -P "$W/clones.tar" -e trace=pread64 -e inject=pread64:delay_enter=100ms \
		raftfs -d "$W/a" restore --missing --only /clones "$W/clones.tar" 2>"$W/err" &
	tracer=$!
	until [ -e clones/a ] || ! kill -0 $tracer 2>/dev/null; do sleep 0.01; done
	echo changed | ann dd of=clones/a conv=notrunc status=none || return
	wait $tracer || { grep -q 'clones/c: .*changed meanwhile' "$W/err" && echo '# the write came first'; }
}
mkdir clones && head -c 100000 /dev/urandom | tee "$W/data" >clones/a && head -c 6000000 /dev/urandom >clones/b &&
	r cp /clones/a /clones/c && chown 1000 clones/a && r backup "$W/clones.tar" && rm clones/* && changes_source &&
	r restore --missing --only /clones "$W/clones.tar" && cmp "$W/data" clones/c
ok "the owner of a restored file cannot change its clones" $?

# --- who can reach the files

as() { setpriv --reuid "$1" --regid "$1" --clear-groups "${@:2}" >"$W/out" 2>"$W/err"; }
own() { as 1000 "$W/raftfs" -s "$W/a/n1/run/files.sock" restore "$@" "$W/own.tar"; }
into() { ends "$1" "$2" restore --only "$3" --into "$4" "$W/own.tar"; }
mkdir -p own/{ann/fixed,bob/docs,team/docs} && touch own/{ann/{a,bobs,fixed/{a,b}},bob/{b,key,docs/d},team/docs/t} &&
	chown -R 1000:1000 own/ann && chown -R 1001:1001 own/{bob,ann/bobs} && chgrp -R 1002 own/team && chmod 700 own/* &&
	chmod 750 own/team && chmod 600 own/bob/key && setfattr -n user.tag -v kept own/ann/fixed{,/a} &&
	setfacl -m u:7:r own/ann/fixed/a && chmod 555 own/ann/fixed{,/a} && r backup "$W/own.tar" && chmod 644 "$W/own.tar" || exit 1

into 0 '' /own/ann/a /old && into 1 'could not enter /own/bob' /own/bob/b /old && [ ! -e old/b ] &&
	into 1 'could not enter /own/bob' /own/bob/b /drop && into 0 '' /own/bob/key /drop &&
	into 0 '' /own/bob/docs/d /own/bob && into 0 'owner .* cannot enter' /own/bob/key /old
ok "--into puts no file into a directory that admits more users" $?
into 0 'mode 0700, because /own/bob' /own/bob/docs/d /old2 && as 1001 cat old2/d && ! as 1003 cat old2/d &&
	into 0 'mode 0750' /own/team/docs /old3 && as 1002 cat old3/t && ! as 1003 cat old3/t &&
	into 0 '' /own/bob/docs /own/bob/old && [ "$(stat -c %a own/bob/old)" = 755 ]
ok "a new directory keeps out the users that the old place kept out" $?
mkdir -m 1777 tmp && into 1 'many users share' /own/bob /tmp && [ "$(stat -c %u:%a tmp)" = 0:1777 ] &&
	chmod 755 tmp && chmod -t tmp && into 0 'owner 1001 and mode 0700, in the place of 0 and 0755' /own/bob /tmp
ok "an empty directory does not change its owner unnoticed" $?
rm -r own/ann/{fixed,bobs} && own --only /own/ann/fixed/a && [ "$(stat -c %a own/ann/fixed{,/a} | xargs)" = '555 555' ] &&
	[ "$(getfattr -d own/ann/fixed{,/a} | grep '=' | xargs)" = 'user.tag=kept user.tag=kept' ]
ok "a user restores read-only directories and files, with their attributes" $?
! own --missing --only /own/ann && grep -q 'bobs: belongs to user 1001.* as root' "$W/err" &&
	grep -q 'fixed/b: .*make its directory writable' "$W/err"
ok "what she may not restore is named with a cure" $?

mkdir "$W/two" && cp "$W/full.tar" "$W/two" && cp "$W/own.tar" "$W/two/incomplete.tar" &&
	ends 1 'NOT RESTORED' restore --into /last "$W/two" && read -ra advice < <(sed -n 's/.*add: //p' "$W/err") &&
	r restore --into /last "$W/two" "${advice[@]}" && [ -e last/own/bob/b ]
ok "the advice for an incomplete backup works after the restore" $?

# --- the window

answers() { script -qec "raftfs -d $W/a snapshot window $2" /dev/null <<<"$1" >"$W/err"; }
has_window() { r snapshot window && grep -q "window of $1" "$W/out"; }
r snapshot window 1h && ! answers n off && grep -q 'end the window' "$W/err" && ! answers n 1ms &&
	grep -q 'older than 1ms' "$W/err" && has_window 1h && answers n 2h && has_window 2h && answers y off && ! has_window . &&
	answers n off && r snapshot window 1h && answers n 'off --yes' && r snapshot window 1h && r snapshot window off
ok "on a terminal, a window loses its trees only after a yes" $?
