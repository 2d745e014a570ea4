#!/usr/bin/env bash
# A restore loses only what is damaged, brings quotas back, names what it omits,
# and is continued after an interruption. Other users cannot redirect it.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((18800 + $$ % 5 * 20))

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	skip "restore_test" "needs root and /dev/fuse"
	exit
fi

before_end() { umount -l "$W/m" "$W/n" 2>/dev/null; }
a() { raftfs -d "$W/a" "$@"; }
b() { raftfs -d "$W/b" "$@"; }
user() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }

fails() { # pattern, command...
	local pattern=$1
	shift
	! "$@" 2>"$W/err" && grep -q "$pattern" "$W/err"
}

describe() { # directory
	(
		cd "$1" || exit 1
		find . ! -type d -printf '%P %y %m %U:%G %n %s %b %T@ %l\n' | sort
		find . -type d -printf '%P %m %U:%G %n %T@\n' | sort
		find . -type f -print0 | sort -z | xargs -0 sha256sum
		find . ! -name attrs -print0 | sort -z | xargs -0 getfattr -hdm-
	)
}

is_whole() { # directory
	describe "$1" >"$W/got" 2>"$W/err" && diff "$W/want" "$W/got" >"$W/err"
}

make_tree() {
	mkdir -p many limited/inner team
	for i in $(seq 100 139); do echo "text $i" >"many/f$i"; done
	head -c 12000000 /dev/urandom >team/large
	printf head >holes
	printf tail | dd of=holes bs=4 seek=25000 conv=notrunc status=none
	head -c 5000 /dev/urandom >limited/inner/over
	ln limited/inner/over second-name
	ln -s team/large link
	cp /bin/true program
	chown -R 65534:65534 team program
	chmod 6755 program
	setcap cap_net_raw=ep program
	setfacl -m d:u:1001:rwx team
	echo text >attrs
	python3 -c 'import os
for i in range(534): os.setxattr("attrs", "user.%0240d" % i, b"")'
}

chmod 755 "$W"
mkdir "$W/m" "$W/n"
raftfs cluster up --nodes 1 --dir "$W/a" --base-port $PORT >/dev/null 2>"$W/err" &&
	raftfs cluster up --nodes 1 --dir "$W/b" --base-port $((PORT + 10)) >/dev/null 2>"$W/err" &&
	raftfs-mount -o noatime "$W/a" "$W/m" && raftfs-mount -o noatime "$W/b" "$W/n" &&
	(cd "$W/m" && make_tree) 2>"$W/err" && describe "$W/m" >"$W/want" &&
	a quota set /limited files=77 && a quota set /limited/inner bytes=1000 &&
	a quota set user=4321 bytes=1MiB files=9 && a snapshot create old >/dev/null &&
	a snapshot window 2h --step 3s >/dev/null && a backup "$W/b.tar" 2>"$W/err"
ok "a file with all the attributes that fit does not fail the backup" $?
grep -q 'not in the backup: 1 snapshot' "$W/err" && grep -q 'not in the backup: .* window' "$W/err"
ok "backup names the snapshots and earlier times that it omits" $?

# --- interruptions ---

# The read of the backup's sixth MiB is in the middle of team/large.
strace -o "$W/reads" -s 0 -P "$W/b.tar" -e trace=pread64 raftfs -d "$W/b" restore --into /trial "$W/b.tar" 2>"$W/err"
b rm -r /trial 2>"$W/err"
sixth=$(awk '/, 5242880\)/ { print NR; exit }' "$W/reads")
# Only the reading thread stalls there. The others finish the files that it has read.
killed() { # restore's arguments
	: >"$W/reads"
	strace -o "$W/reads" -s 0 -P "$W/b.tar" -e trace=pread64 -e inject=pread64:delay_enter=600s:when="$sixth" \
		raftfs -d "$W/b" restore "$@" &
	for _ in $(seq 600); do
		! { [ "$(grep -c ^pread "$W/reads")" = "$sixth" ] && [ -e "$W/n/holes" ]; } || break
		sleep 0.1
	done
	kill -KILL "$(pgrep -P $!)" $! && ! wait $!
} 2>"$W/err"

killed "$W/b.tar" && [ -d "$W/n/team" ] && [ -z "$(ls -A "$W/n/team")" ]
ok "a killed restore leaves no part of a file" $?
fails 'Permission denied' user ls "$W/n"
ok "and other users cannot enter the unfinished tree" $?
a put - /team/newer <<<newer && a backup "$W/other.tar" 2>"$W/err" &&
	fails 'unfinished restore of another backup' b restore "$W/other.tar"
ok "another backup does not continue it" $?
chmod 755 "$W/n" && fails 'other users can enter' b restore "$W/b.tar" && chmod 700 "$W/n"
ok "it is not continued while others can enter it" $?
inode=$(stat -c %i "$W/n/holes") && b restore "$W/b.tar" 2>"$W/said" &&
	[ "$(stat -c %i "$W/n/holes")" = "$inode" ] && is_whole "$W/n"
ok "the same command continues it, and keeps what was done" $?
fails 'not empty' b restore "$W/b.tar"
ok "a finished restore is not continued" $?
python3 -c 'import os, sys
for i in range(534): os.getxattr(sys.argv[1], "user.%0240d" % i)' "$W/n/attrs" 2>"$W/err"
ok "all attributes of that file are back" $?

# --- settings ---

limits() { "$1" quota list | awk 'NR > 1 { print $(NF - 3), $(NF - 1), $NF }' | sort; }
# The list has the removed directories of /trial until the mount has said that they are not open.
is_settled() { "$1" quota list >"$W/out" && ! grep -qE 'counting|inode [0-9]' "$W/out"; }
for _ in $(seq 300); do
	! { is_settled a && is_settled b; } || break
	sleep 0.2
done
diff <(limits a) <(limits b) >"$W/err" && [ "$(limits b | wc -l)" = 3 ]
ok "quotas are restored, also one that its files exceed" $?
b snapshot window >"$W/out" && grep -q '2 *h.*3 *s' "$W/out" && grep -q '1 snapshot' "$W/said"
ok "the window is set again, and the snapshot is named" $?
b snapshot window off >/dev/null && b quota clear user=4321 &&
	b restore --into /in "$W/b.tar" 2>"$W/err" && b quota list >"$W/out" &&
	grep -q /in/limited/inner "$W/out" && ! grep -q user= "$W/out" &&
	grep -q 'left out.*quota set user=4321 bytes=1048576 files=9' "$W/err" &&
	grep -q 'left out.*snapshot window' "$W/err"
ok "--into sets the quotas of directories, and names the cluster's settings" $?

# The check for room counts only bytes.
b mkdir /tight && b quota set /tight files=20 &&
	fails 'quota exceeded' b restore --into /tight/in "$W/b.tar" &&
	grep -q 'the same command continues it' "$W/err" && b quota clear /tight &&
	echo mine >"$W/n/tight/in/holes" &&
	fails 'holes: changed since' b restore --into /tight/in "$W/b.tar" &&
	[ "$(cat "$W/n/tight/in/holes")" = mine ] && cmp "$W/m/team/large" "$W/n/tight/in/team/large"
ok "a restore that ran out of space is continued, and replaces no changed file" $?

c() { raftfs -d "$W/c" "$@"; }
window_of() { "$1" snapshot window --json | tr -d ' \n' | sed -E 's/"(oldest_ns|bytes)":[0-9]*//g'; }
raftfs cluster up --nodes 1 --dir "$W/c" --base-port $((PORT + 15)) >/dev/null 2>"$W/err" && week=$(window_of c) &&
	c snapshot window default 30d bytes=500GiB >/dev/null && month=$(window_of c) && c backup "$W/c.tar" 2>"$W/err" &&
	c snapshot window default >/dev/null && c restore --into /in "$W/c.tar" 2>"$W/err" &&
	grep -q 'left out.*default window' "$W/err" && [ "$(window_of c)" = "$week" ] &&
	c rm -r /in && c restore "$W/c.tar" 2>"$W/err" && [ "$(window_of c)" = "$month" ]
ok "the default window gets its saved length and limit, but not by --into" $?
c snapshot window default bytes=1GiB >/dev/null && own=$(window_of c) && c restore "$W/c.tar" 2>"$W/err" &&
	grep -q 'keeps its own window' "$W/err" && [ "$(window_of c)" = "$own" ]
ok "a limit that was chosen for the new cluster stays" $?

# --- damage ---

header_of() { grep -abo "$1" "$W/b.tar" | awk -F: '$1 % 512 == 0 { at = $1 } END { print at }'; }
damage() { # the text at the start of a block
	cp "$W/b.tar" "$W/damaged.tar" &&
		printf X | dd of="$W/damaged.tar" bs=1 seek="$(header_of "$1")" conv=notrunc status=none
}

damage tree/many/f100 && b restore --into /d0 "$W/damaged.tar" 2>"$W/err" && is_whole "$W/n/d0"
ok "a damaged header loses no file" $?
damage 'text 100' && fails 'many/f100: content damaged' b restore --into /d1 "$W/damaged.tar" &&
	describe "$W/n/d1" >"$W/got" && diff <(grep -v many/f100 "$W/want") "$W/got" >"$W/err"
ok "damaged data loses only its own file, which is named" $?
fails 'many/f100: content damaged' raftfs backup verify "$W/damaged.tar" && [ "$(grep -vc 'damaged content: 1 of' "$W/err")" = 1 ]
ok "verify names only that file" $?
damage raftfs-manifest && b restore --into /d2 "$W/damaged.tar" 2>"$W/err" &&
	grep -q 'damaged, but only' "$W/err" && is_whole "$W/n/d2"
ok "a damaged header of the manifest loses nothing, and is reported" $?

# --- other users ---

mkdir -m 1777 "$W/tmp" "$W/n/tmp"
mkdir "$W/secret" "$W/n/secret"
user ln -s /secret "$W/n/tmp/link" &&
	fails 'symbolic link' b restore --into /tmp/link/x "$W/b.tar" && [ -z "$(ls "$W/n/secret")" ]
ok "restore does not follow another user's link" $?
user ln -s "$W/secret" "$W/tmp/link" &&
	fails 'symbolic link' a backup "$W/tmp/link/x.tar" && [ -z "$(ls "$W/secret")" ]
ok "nor does backup" $?
user touch "$W/tmp/x.tar.unfinished" && fails 'not from a backup of this user' a backup "$W/tmp/x.tar" &&
	[ ! -s "$W/tmp/x.tar.unfinished" ] && [ ! -e "$W/tmp/x.tar" ]
ok "backup does not write to another user's FILE.unfinished" $?
user mkfifo "$W/tmp/y.tar" && fails 'belongs to another user' timeout 60 raftfs -d "$W/a" backup "$W/tmp/y.tar"
ok "nor to another user's FIFO" $?
a backup /dev/stdout 2>"$W/err" | cat >"$W/piped.tar"
raftfs backup verify /dev/stdin <"$W/piped.tar" >/dev/null 2>>"$W/err"
ok "/dev/stdout and /dev/stdin are followed" $?
