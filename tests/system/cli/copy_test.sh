#!/usr/bin/env bash
# put, get and cp do what cp(1) does, and are more careful with links of other
# users, interruptions and quotas. So are rm, mv, ln and snapshot restore.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

USER_ID=65534
as_user() { setpriv --reuid $USER_ID --regid $USER_ID --clear-groups "$@"; }
as_root() { "$@"; }
r() { "as_${who:-root}" timeout 60 "$W/raftfs" -s "$W/n1/run/files.sock" "$@"; }
fails() {
	"$@" 2>>"$W/refused"
	[ $? = 1 ]
}

world 1
start 1
wait_until 60 serving 1
ok "a leader is elected" $?
M=$W/m L=$W/local
mkdir "$M" "$L" && mounts+=("$M")
cp "$B/raftfs" "$W"
"$B/raftfs-mount" "$W/n1/run/files.sock" "$M" &&
	chmod 755 "$W" "$M" "$L" "$W/n1" "$W/n1/run"
ok "the tree is mounted" $?
head -c 1100000 /dev/urandom >"$W/large" # more than one request carries

# --- the comparison with cp(1) ---

# Words for the scenes. Each has a source directory s and a target directory d.
small() { for name; do echo "$name" >"$name"; done; }
large() { for name; do echo "$name" | cat "$W/large" - >"$name"; done; }
sparse() { truncate -s 3M "$1" && echo middle >>"$1" && truncate -s 9M "$1"; }
mine() { chown -hR $USER_ID:$USER_ID "$@"; }
marked() { setfattr -n user.a -v b "$1" && setfacl -m u:7:rw "$1"; }
tree() {
	mkdir -p s/t/{a/b,fixed,empty} && small s/t/{x,a/b/y,fixed/z} &&
		large s/t/big && ln -s a/b s/t/link && ln -s /none s/t/dangling &&
		mkfifo -m 666 s/t/fifo && chmod 555 s/t/fixed && chmod 1777 s/t/a
}

# name | user | where | options of cp(1) | operands | scene
# With "mount" all files are in the cluster, also those that count as local.
KEEP=--preserve=mode,timestamps
mapfile -t rows <<EOF
a new file|root|apart|$KEEP|s/f d/g|small s/f; chmod 604 s/f
several files|root|apart|$KEEP|s/f s/g s/h d|small s/f; large s/g; : >s/h
a tree|root|apart|$KEEP|-r s/t d|tree
a user's tree|user|apart|$KEEP|-r s/t d/new|tree; mine s d
a tree over a tree|root|apart|$KEEP|-r s/t d|tree; cp -a s/t d; large d/t/x; small d/t/{big,own}
the content of a directory|root|apart|$KEEP|-r s/. d|small s/f d/g
holes|root|apart|$KEEP|s/f s/g d|sparse s/f; truncate -s 5M s/g; large d/g
a directory without -r|root|apart|$KEEP|s/t s/f d|mkdir s/t; small s/f
a missing source|root|apart|$KEEP|s/none s/f d|small s/f
several files to one|root|apart|$KEEP|s/f s/g d/f|small s/f s/g d/f
a missing directory|root|apart|$KEEP|s/f d/new/|small s/f
files and directories collide|root|apart|$KEEP|-r s/a s/b d|small s/a d/b; mkdir s/b d/a
a link where a directory goes|root|apart|$KEEP|-r s/t d|mkdir s/t d/o; small s/t/f; ln -s o d/t
two sources of one name|root|apart|$KEEP|s/a/f s/b/f d|mkdir s/a s/b; large s/a/f; small s/b/f
own links|root|apart|$KEEP|s/l d/via/l|large s/f; small d/f; ln -s f s/l; ln -s f d/l; ln -s . d/via
a dangling target|root|apart|$KEEP|s/f d/l|small s/f; ln -s none d/l
old owner and xattrs|root|apart|$KEEP|s/f s/g d|small s/f d/g; large s/g d/f; mine d/?; setfattr -n user.a -v b d/?
an old ACL|root|apart||s/f s/g d|small s/f d/f d/g; large s/g; marked d/f; marked d/g; chmod 664 s/?
old hard links|root|apart|$KEEP|s/f s/g s/h d|small s/f d/g; large s/g d/f d/h; sparse s/h; for n in f g h; do ln d/\$n d/2\$n; done
read-only targets|user|apart|$KEEP|s/f s/g d|small s/f d/f d/g; large s/g; mine d; chmod 444 d/?
a read-only directory|user|apart|$KEEP|s/f s/g d|small s/f d/f d/g; large s/g; mine d/?
writable files of another user|user|apart||s/f s/g d|small s/f d/f d/g; large s/g; chmod 666 d/?; chown $USER_ID d
an unreadable source|user|apart|$KEEP|s/f s/g d|small s/f d/f d/g; large s/g; chmod 600 s/?; mine d
a user's set-id files|root|apart||-r s/t d|mkdir s/t; small s/t/f; large s/t/g; mine s; chmod 6755 s/t/?
root's set-id files|user|apart|-p|s/f s/g d|small s/f; large s/g; mine d; chmod 6755 s/?
own set-id files|user|apart|-p|s/f s/g d|small s/f; large s/g; mine s d; chmod 6755 s/?
files onto themselves|root|mount|$KEEP|d/f d/g d|small d/f; large d/g
a file onto its other name|root|mount|$KEEP|s/f d/f|large s/f; ln s/f d/f
a directory onto itself|root|mount|$KEEP|-r d/t d|mkdir d/t; large d/t/f
EOF

describe() { # directory, and the format of the time
	(
		cd "$1" || exit
		find . -type d -printf '%p %M %U:%G\n' -o -type f -printf \
			"%p %M %U:%G %n %s $2\n" -o -printf '%p %M %l\n' | sort
		find . -type f -exec cksum {} + | sort
		find . -print0 | sort -z | xargs -0 getfattr -hd -e hex -m '^(user|system)\.'
	)
}

make_scene() { # directory, commands
	mkdir -p "$1"/{s,d} && (cd "$1" && eval "$2") &&
		find "$1" -type f -exec touch -d @1000000000 {} +
}

# The operands of one command: sources below $1, the target below $2.
operands_in() {
	local word
	operands=()
	for word in "${words[@]:0:${#words[@]}-1}"; do
		[[ $word = -* ]] && operands+=("$word") || operands+=("$1/$word")
	done
	operands+=("$2/${words[-1]}")
}

does_as_cp() { # command: in the row that is set
	local id=$number$1 here=$L target status time=
	[ "$where" = mount ] && here=$M
	[ -n "$options" ] && [ "$1" != cp ] && time=%T@
	make_scene "$M/$id" "$scene" || return
	[ "$here" = "$M" ] || [ "$1" = cp ] || make_scene "$L/$id" "$scene" || return
	target=$M/$id
	case $1 in
	put) operands_in "$here/$id" "/$id" ;;
	get) operands_in "/$id" "$here/$id" && target=$here/$id ;;
	cp) operands_in "/$id" "/$id" ;;
	esac
	r "$1" "${operands[@]}" 2>"$W/said"
	status=$?
	diff <(echo "exit $expected" && describe "$L/$number/d" "$time") \
		<(echo "exit $status" && describe "$target/d" "$time") && return
	echo "$1 ${operands[*]}: $(<"$W/said")"
	return 1
}

for number in "${!rows[@]}"; do
	IFS='|' read -r name who where options line scene <<<"${rows[number]}"
	read -ra words <<<"$line"
	make_scene "$L/$number" "$scene"
	operands_in "$L/$number" "$L/$number"
	"as_$who" cp ${options:+"$options"} "${operands[@]}" 2>/dev/null
	expected=$?
	does_as_cp put && does_as_cp get && does_as_cp cp
	ok "like cp(1): $name" $?
done
who=root

# --- beyond cp(1) ---

mkdir -p "$M/self/a" && small "$M/self/a/f" &&
	fails r cp -r /self /self/a && fails r put -r "$M/self" /self/a/new &&
	fails r get -r /self "$M/self/a" && [ "$(ls "$M/self/a")" = f ]
ok "a directory is not copied into itself, also not through a mount" $?

for top in "$M" "$L"; do
	mkdir "$top"/{home,secret} && small "$top/secret/f" &&
		ln -s ../secret "$top/home/dir" && ln -s ../secret/f "$top/home/file" &&
		mine "$top/home"
done
{ describe "$M/secret" %T@ && describe "$L/secret" %T@; } >"$W/secrets"
are_secrets_kept() {
	{ describe "$M/secret" %T@ && describe "$L/secret" %T@; } | diff "$W/secrets" -
}
r snapshot create links >/dev/null
fails r put "$W/large" /home/file && fails r put "$W/large" /home/dir/f &&
	fails r put "$L/home/dir/f" /stolen && fails r put "$L/home/file" /stolen &&
	fails r get /self/a/f "$L/home/file" && fails r get /self/a/f "$L/home/dir" &&
	fails r get /home/dir/f "$L/stolen" && fails r cp /home/file /stolen &&
	fails r cp /self/a/f /home/dir && fails r rm /home/dir/f &&
	fails r rm -r /home/dir/ && fails r mv /home/dir/f /stolen &&
	fails r mv /self/a/f /home/dir && fails r ln /home/dir/f /stolen &&
	fails r mkdir -p /home/dir/new && fails r snapshot restore links /home/dir/f &&
	fails r snapshot restore --to /home/dir/new links /self && are_secrets_kept
ok "root follows no link of a user, in any part of a path" $?
who=user r get /home/dir/f - | cmp - "$M/secret/f" && r cat /home/file >/dev/null
ok "the user does, and so does cat" $?
r get -r /home "$L/mirror" && r cp -r /home /mirror &&
	fails r get /self/a/f "$L/mirror/file" && fails r cp /self/a/f /mirror/dir &&
	rm "$M"/home/* && mkdir "$M/home/dir" && small "$M"/home/{file,dir/f} &&
	fails r get -r /home/. "$L/mirror" && fails r cp -r /home/. /mirror &&
	cmp "$M/home/file" "$L/mirror/file" && cmp "$M"/{home,mirror}/file &&
	are_secrets_kept
ok "nor its own copy of such a link" $?

truncate -s 1T "$L/huge" && echo end >>"$L/huge" && r put "$L/huge" /huge &&
	r cp /huge /huge2 && r get /huge2 "$L/huge2" && [ "$(tail -c 4 "$L/huge2")" = end ]
ok "a hole of 1 TiB is skipped in all directions" $?
for i in $(seq 40); do
	echo "$i" | dd of="$L/comb" bs=8k seek=$((i * i)) status=none
done
r put "$L/comb" /comb && r cat /comb | cmp - "$L/comb" && r get /comb "$L/comb2" &&
	cmp "$L"/comb{,2} && [ "$(stat -c %b "$M/comb")" -le "$(stat -c %b "$L/comb")" ]
ok "short holes stay holes, and are zeros in a pipe" $?
r put <(echo piped) /piped && chmod 600 "$M/piped" && echo again | r put - /piped &&
	[ "$(stat -c %a "$M/piped")" = 600 ] && r get /piped /dev/null &&
	[ "$(r get /piped /dev/stdout)" = again ]
ok "pipes and devices are read and written, and a private file stays private" $?

# --- interruptions and quotas ---

uses_at_least() { [ "$(df -B1 --output=used "$M/q" | tail -1)" -ge "$1" ]; }
is_old() { [ "$(ls -A "$M/q")" = f ] && [ "$(<"$M/q/f")" = old ]; }
interrupt_put() { # signal: when a part is stored
	local pid status
	"$W/raftfs" -s "$W/n1/run/files.sock" put - /q/f <"$W/pipe" &
	pid=$!
	exec 8>"$W/pipe"
	cat "$W"/large{,,,} >&8 && wait_until 30 uses_at_least 4000000 && is_old
	status=$?
	kill "-$1" "$pid"
	wait "$pid" 2>/dev/null
	[ $? -gt 128 ] || status=1
	exec 8>&-
	return "$status"
}
mkfifo "$W/pipe" && mkdir "$M/q" && echo old >"$M/q/f" && r quota set /q bytes=20MiB
interrupt_put TERM && is_old && ! uses_at_least 4000000
ok "an interrupted put leaves the old file, and frees the space" $?
interrupt_put KILL && is_old
ok "a killed put leaves the old file" $?

# In a full quota, files have to shrink before others can grow.
Q=$M/full
mkdir -p "$Q/t" && large "$Q"/t/{a,linked} && ln "$Q"/t/{linked,twin} &&
	small "$Q"/t/{z,same} && sparse "$Q/t/moved" && ln -s a "$Q/t/link" &&
	large "$Q/t/0" && describe "$Q/t" %T@ >"$W/before" &&
	r snapshot create full >/dev/null
small "$Q"/t/{a,0} && large "$Q"/t/{z,moved} && echo more >>"$Q/t/linked" &&
	ln -sf z "$Q/t/link" && r quota set /full bytes=3400000 files=10
is_counted() { r --json quota list | tr -d ' \n' | grep -vq '"counting":true'; }
wait_until 30 is_counted
r snapshot restore full /full/t && describe "$Q/t" %T@ | diff "$W/before" -
ok "snapshot restore succeeds in a quota that only the result fits" $?
fails r put "$W/large" /full/t/z && describe "$Q/t" %T@ | diff "$W/before" -
ok "a put that does not fit leaves the old file" $?
small "$Q/t/a" && wait_until 30 large "$Q/other" 2>/dev/null &&
	fails r snapshot restore full /full/t/a &&
	[ "$(<"$Q/t/a")" = "$Q/t/a" ] && rm "$Q/other"
ok "and so does a restore" $?
r quota clear /full && ln "$Q/t/0" "$Q/outside" && echo new >>"$Q/outside" &&
	r quota set /full bytes=2300000 && wait_until 30 is_counted &&
	fails r snapshot restore full /full/t/0 && [ "$(tail -n 1 "$Q/outside")" = new ]
ok "a restore never makes room by changing a name outside of its tree" $?
