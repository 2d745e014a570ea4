#!/usr/bin/env bash
# ls, du, df, chmod, chown, mkdir and mv do what GNU coreutils do on a mount: for root,
# for another user and for a remote client. The examples of --help work.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
export LC_ALL=C
umask 022

as_root() { "$@"; }
as_user() { setpriv --reuid 65534 --regid 65534 --groups 7 "$@"; }
r() { "as_${who:-root}" timeout 120 "$W/raftfs" -s "$W/n1/run/files.sock" "$@"; }
gnu() { (cd "$M" && "as_${who:-root}" "$@"); }
remote() { in_node 1 timeout 60 "$W/raftfs" -c "$W/far.conf" "$@"; }
exits() { # code command...
	"${@:2}" >"$W/out" 2>"$W/err"
	[ $? = "$1" ]
}
prints() { [ "$("${@:2}")" = "$1" ]; } # text command...

world 1
M=$W/m
client="client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/t squash = none }"
echo "$client" >>"$W/n1/raftfs.conf"
{
	printf '%s\n' 'self = far' "key_file = \"$W/far.key\""
	sed -n '/^cluster {/,/^}/p; /^node /,/^}/p' "$W/n1/raftfs.conf"
	echo "$client"
} >"$W/far.conf"
start 1
mkdir "$M" && mounts+=("$M") && cp "$B/raftfs" "$W" && wait_until 60 serving 1 &&
	"$B/raftfs-mount" "$W/n1/run/files.sock" "$M" && chmod 755 "$W" "$M" "$W/n1" "$W/n1/run"
ok "the tree is mounted" $?

(
	set -e
	mkdir -p "$M"/t/{a/b,.hidden/in,empty,'two words',closed/in,blind/in} "$M/sizes"
	cd "$M/t"
	head -c 70000 /dev/urandom >a/large
	echo x | tee a/b/small .dot -- -l $'new\nline' $'\xff\e[1m' closed/in/f blind/f >/dev/null
	ln a/large a/twin && ln -s a link && ln -s /none a/dangling && mkfifo fifo
	truncate -s 5M sparse && touch -d 2001-02-03 a/b/small fifo
	chmod 700 closed && chmod 744 blind
	cd ../sizes
	for n in 0 1023 1024 1025 10137 10138 10240 10241 1047552 1047553 1048577 5G 1023T; do
		truncate -s $n $n
	done
)
ok "there are odd names, links, holes and closed directories" $?

# --- ls, du and df ---

# GNU ls exits with 2 for an operand, which is wrong usage here.
agrees() { # filter command...
	local ours theirs
	r "${@:2}" >"$W/ours" 2>"$W/err"
	ours=$?
	gnu "${@:2}" >"$W/theirs" 2>/dev/null
	theirs=$(($? != 0))
	diff -a <($1 <"$W/theirs") <($1 <"$W/ours") && [ $ours = $theirs ]
}
# The order of du is that of the directory, which decides on the name of a hard link.
unordered() { sed s/twin/large/ | sort; }
# shellcheck disable=SC2086 # several words
same_ls() { agrees cat ls $1; }
# shellcheck disable=SC2086
same_du() { agrees unordered du $1; }
sizes() { awk '/^-/ { print $5, $NF }'; }

for_each same_ls t '-1A t' '-R t' '-RA t/' 't/a -Rr' '-t t' '-tr t' '-S sizes' '-Sr sizes' \
	'-i t/a' '-d t t/link' '-dt t/a t/fifo t/sparse' '-R t/empty t/sparse none t/a' '-R t/link'
ok "ls lists and sorts as GNU ls does" $?
agrees sizes ls -lh sizes && agrees sizes ls -l sizes && agrees cat ls -h t/a
ok "ls -lh rounds as GNU ls does" $?
prints $'t/a/b:\nsmall\nt/fifo\nt/empty:' r ls t/a/b t/fifo t/empty
ok "plain ls keeps the order of its operands" $?
diff <(r ls -RA0 t | sort -z) <(gnu find t -mindepth 1 -print0 | sort -z) &&
	r ls -R --json t/a | grep -q '"name":"t/a/b/small"'
ok "for programs, ls -R gives paths" $?

for_each same_du t '-a t' 't -sh' '-ah t/' '-d 1 t' '-a --max-depth=1 t' '-c t/a/b t/a t' \
	'-sc t t/a' 't/link t/link/ t/sparse' '-s none t' '-b t/sparse t/a/large t/a/twin t/link' \
	'-bh t/sparse' '--apparent-size t/a/large'
ok "du adds up as GNU du does" $?
r du -s --json t/a | grep -q '"path":"t/a","bytes":[0-9]*,"apparent_bytes":70007,"files":5' &&
	prints $'70007\tt/a' r du -sb t/a && exits 2 r du -sa t && exits 2 r du -d -1 t
ok "du has JSON, and refuses what makes no sense" $?
who=user for_each same_du t '-s t/closed t/a' && who=user same_ls '-R t' &&
	grep -q 't/closed: ' "$W/err"
ok "another user gets what is open to it, and errors for the rest" $?
exits 0 r df -h / && grep -q 'iB total' "$W/out"
ok "df -h shows the space" $?
! r du -a t >/dev/full 2>"$W/err" && grep -q stdout "$W/err"
ok "output that cannot be written is an error" $?

r du -a t >"$W/du" && r ls -R t >"$W/ls" && exits 0 r snapshot create monday &&
	r mkdir t/later && r du -a --at monday t | cmp - "$W/du" &&
	r ls -R t --at monday | cmp - "$W/ls"
ok "du and ls -R read snapshots" $?

# --- chmod and chown ---

scene() { # directory
	mkdir -p "$M/$1"/{d/sub,out} && cd "$M/$1" && touch f x d/f d/root out/f &&
		ln -s ../out d/away && ln -s f link && ln -s d dirlink && ln -s none dangling &&
		chown -hR 65534:65534 . && chown 0 d/root && chmod 6755 x && chmod 2750 d
}
state() { (cd "$M/$1" && find . -printf '%p %m %U:%G\n' | sort); }
(scene ours) && (scene theirs)

# The steps build on each other. @ stands for the directory.
same_change() {
	local ours theirs
	# shellcheck disable=SC2086 # several words
	r ${1//@/ours} 2>"$W/err"
	ours=$?
	# shellcheck disable=SC2086
	gnu ${1//@/theirs} 2>/dev/null
	theirs=$?
	diff <(state theirs) <(state ours) && [ $ours = $theirs ] && return
	echo "differs: $1: exit $ours, not $theirs: $(cat "$W/err")"
	return 1
}
who=user for_each same_change 'chmod -R go-rx @/d' 'chmod 0 @/d/sub' 'chmod -R u+rwX @/d' \
	'chmod 600 @/d/root @/f' 'chown :7 @/f' 'chown :8 @/f' 'chown 0 @/f' 'chown -R :7 @/d'
ok "another user changes its own files only" $?
for_each same_change 'chmod 755 @/d @/f' 'chmod 00755 @/d' 'chmod -x @/f' 'chmod @/x -w' \
	'chmod -R a=rX,u+w @/d @/x' 'chmod g=u,o+t @/d -R' 'chmod -- -r @/f' 'chmod u+s,+x @/f' \
	'chmod 640 @/none @/dangling @/f'
ok "chmod does what GNU chmod does" $?
chown -h 0 "$M"/{ours,theirs}{,/link,/dirlink}
for_each same_change 'chmod 604 @/link' 'chmod -R 711 @/dirlink' 'chmod 6755 @/x' 'chown 5 @/x' \
	'chown daemon: @/f' 'chown nobody:daemon @/link' 'chown : @/f' 'chown -R 11:12 @/d' \
	'chown -R 13 @/dirlink/' 'chown -R 14 @/dirlink' 'chown -h 15 @/link @/none @/dangling' \
	'chown no-such @/f' 'chown :no-such @/f' 'chown 4294967295 @/f' 'chown 12345: @/f'
ok "chown does what GNU chown does, and both follow no link in a tree" $?
exits 1 r chmod 777 ours/d/away && grep -q 'another user' "$W/err" && exits 1 r chown 9 '' &&
	exits 2 r chmod 8 ours/f && exits 2 r chmod 644 && diff <(state theirs) <(state ours)
ok "another user's link, an empty path and a wrong mode change nothing" $?

# --- mkdir, mv, ln, cp and rm ---

setfacl -dm o::- "$M"/{ours,theirs}/out
for_each same_change 'mkdir -p -m 700 @/p/q/r/' 'mkdir -p -m 711 @/p/q' 'mkdir -p -m 700 @/s/t/.' \
	'mkdir -m u=rwx,go= @/u' 'mkdir -m g-w @/v' 'mkdir -m 777 @/out/open' 'mkdir -p @/f' &&
	chown 65534 "$M"/{ours,theirs}/p && who=user same_change 'mkdir -p -m 500 @/p/mine/last'
ok "mkdir gives the mode to the last directory alone" $?
for_each same_change 'mv @/f @/new/' 'ln @/f @/new/' 'ln -s f @/new/' 'mv @/u @/new/' \
	'mv @/f @/out/f @/new/' 'mv -n -f @/out/f @/new' 'cp -R @/s @/copy' 'rm -R @/copy'
ok "mv and ln take no missing directory for a name, and no source replaces another" $?

# 300 levels of 20 letters are beyond PATH_MAX, and beyond the depth of raftfs_walk().
deep=deep$(printf '/%020d' {1..300})
mkdir "$M/deep" && chown 65534 "$M/deep" && python3 - "$M" "$deep" <<-'END'
	import os, sys
	os.chdir(sys.argv[1] + "/deep")
	os.setuid(65534)
	for name in sys.argv[2].split("/")[1:]:
	    os.mkdir(name)
	    os.chdir(name)
END
who=user r chmod -R 700 deep && r chown -R :3 deep && who=user same_du deep &&
	prints 301 eval 'gnu find deep -perm 700 -gid 3 | wc -l' &&
	prints "$deep:" eval 'r ls -R deep | tail -n 1'
ok "a deep tree is no problem" $?

remote chmod -R o-r /a && remote chown -R 21:22 /a && prints '640 21:22' stat -c '%a %u:%g' "$M/t/a/b/small" &&
	prints "$(r du -s t | awk '{ print $1 }')"$'\t/..' remote du -s /.. &&
	diff <(remote ls -R0 / | sort -z) <(r ls -R0 /t | sed -z 's|^/t||' | sort -z) && remote df -h >/dev/null
ok "a remote client does the same in its directory" $?

# --- what the commands say ---

RATE=', [0-9.]* [KMG]*i*B/s'
# shellcheck disable=SC2086 # several words
tells_rate() { exits 0 r $1 && [ ! -s "$W/out" ] && grep -q "files/s)$RATE$" "$W/err"; }
r rm -r sizes deep 2>/dev/null
for_each tells_rate "put $SELF /self" "get /self $W/self" 'cp -r t/a copy' "backup $W/all.tar" \
	"restore --into /back $W/all.tar"
ok "transfers end with bytes a second" $?
on_terminal() { script -qec "$W/raftfs -s $W/n1/run/files.sock $1" /dev/null </dev/null; }
exits 0 r cp self self2 && [ ! -s "$W/err" ] && exits 0 r put - piped <"$SELF" && [ ! -s "$W/err" ] &&
	on_terminal 'cp self self3' | grep -q "$RATE" && on_terminal "put - piped <$SELF" | grep -q "$RATE"
ok "plain cp and put - do so only on a terminal" $?

wait_until 30 exits 0 r status && is_one_line "$W/out" &&
	grep -q '^healthy: .*no failure is tolerated.* invite' "$W/out" &&
	r status --json | grep -q '"failures_tolerated":0' &&
	remote status | grep -q 'no failure is tolerated' &&
	remote status --json | grep -q '"failures_tolerated":0'
ok "the status of one node says that no failure is tolerated" $?

run_examples() { # command
	local line
	r help "$1" | sed -n '/^Examples:/,/^$/s/^  //p' >"$W/examples" && [ -s "$W/examples" ] || return 1
	while read -r line; do
		(cd "$W/home" && PATH=$W:$PATH RAFTFS_SOCKET=$W/n1/run/files.sock \
			timeout 60 sh -c "$line" >"$W/out" 2>&1 </dev/null) && continue
		echo "$line: $(cat "$W/out")"
		return 1
	done <"$W/examples"
}
mkdir -p "$W/home/photos" && echo a | tee "$W/home/report.pdf" >"$W/home/photos/a" &&
	for_each run_examples put && r snapshot remove monday && exits 0 r snapshot create monday &&
	for_each run_examples get cat ls stat mkdir mv cp ln df du chmod chown quota rm backup restore \
		snapshot log metrics keygen
ok "the examples in the help of the commands for files work" $?
