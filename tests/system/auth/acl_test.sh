#!/usr/bin/env bash
# ACLs and file capabilities through two nodes: what the usual programs set on
# one counts on the other, for mounts, the command, backups, and after a restart.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

needs_fuse

A=1001 # named in the ACL
C=1002 # not named

as() { # uid command...
	local uid=$1
	shift
	setpriv --reuid "$uid" --regid "$uid" --clear-groups "$@"
}
acls() { # DIR
	(cd "$1" && find . ! -type l -print0 | sort -z | xargs -0 getfacl -p 2>&1)
}

# The same commands in a directory of the host and in the tree.
use_acls() { # DIR
	cd "$1" || return 1
	umask 027
	mkdir -m 770 team && setfacl -m u:$A:rwx,g:$C:r-x team &&
		setfacl -d -m u:$A:rwx,g:$C:r-x,o::- team &&
		echo text >team/inherits && mkdir -p team/sub/deeper &&
		touch team/sub/deeper/file && mkfifo team/pipe &&
		echo plain >plain && setfacl -m u:$A:r,m::r plain &&
		chmod g+w plain && chmod 600 team/sub/deeper/file &&
		cp -a team copy && setfacl -b copy/inherits &&
		setfacl -k copy/sub && rsync -aA team/ synced &&
		fails_as 1 'Only directories' setfacl -d -m u:$A:r plain
}

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mkdir "$W/local" "$W/m1" "$W/m2" && chmod 755 "$W" "$W"/m?
mount_tree "$(sockets_from 1)" "$W/m1" suid && mount_tree "$(sockets_from 2)" "$W/m2" suid
ok "the tree is mounted on two nodes" $?
setfacl -m u:$A:rx "$W/m1" && setfacl -b "$W/m1"
ok "ACLs can be set" $?

mkdir "$W/m1/t"
(use_acls "$W/local")
ok "a local file system does all that is tried here" $?
(use_acls "$W/m1/t")
ok "setfacl, cp -a and rsync -A work on a mount" $?
acls "$W/local" >"$W/expected"
diff "$W/expected" <(acls "$W/m2/t")
ok "another node shows the ACLs that a local file system has" $?

[ "$(as $A cat "$W/m2/t/team/inherits")" = text ] &&
	as $A touch "$W/m2/t/team/by-a"
ok "a user who is named may read and write" $?
! as $C cat "$W/m2/t/plain" 2>"$W/error" && grep -q denied "$W/error"
ok "another may not" $?
socket=$W/n3/run/files.sock
[ "$(as $A "$B/raftfs" -s "$socket" cat "$TOP/t/plain")" = plain ] &&
	! as $C "$B/raftfs" -s "$socket" cat "$TOP/t/plain" 2>"$W/error" &&
	grep -qi "permission denied" "$W/error"
ok "the same holds for the command on a third node" $?
[ "$(as $C "$B/raftfs" -s "$socket" cat "$TOP/t/team/inherits")" = text ] &&
	echo x | fails_as 1 'permission denied' as $C "$B/raftfs" -s "$socket" put - "$TOP/t/team/by-c"
ok "a group that is named may read, and not write" $?

# A program that may read everything, whoever starts it.
cp /bin/cat "$W/m1/reader" && setcap cap_dac_read_search=ep "$W/m1/reader" &&
	getcap "$W/m2/reader" | grep -q "cap_dac_read_search=ep"
ok "another node shows the capabilities of a program" $?
echo secret >"$W/secret" && chmod 600 "$W/secret"
[ "$(as $A "$W/m2/reader" "$W/secret")" = secret ]
ok "a program has its capabilities there" $?
cp -a "$W/m1/reader" "$W/m1/t/written" && cp -a "$W/m1/reader" "$W/m1/t/given" &&
	cp -a "$W/m1/reader" "$W/m1/t/kept"
printf x >>"$W/m2/t/written" && chown $A "$W/m2/t/given"
[ "$(getcap "$W/m1/t/"*)" = "$W/m1/t/kept cap_dac_read_search=ep" ]
ok "a write or a new owner takes them away" $?

rfs 1 backup "$W/backup" >/dev/null && setfacl -d -m u:$C:rwx "$W/m1/t" &&
	rfs 2 restore --into /t/again "$W/backup" >/dev/null
ok "a backup is restored into a directory with a default ACL" $?
setfacl -k "$W/m1/t"
diff <(acls "$W/m1/t/team") <(acls "$W/m1/t/again$TOP/t/team") &&
	getcap "$W/m1/t/again$TOP/t/kept" | grep -q cap_dac_read_search=ep &&
	getfacl -cp "$W/m1/t/again$TOP/reader" >"$W/acl" && ! grep -q "user:$C" "$W/acl"
ok "with the ACLs and capabilities of the backup, and no others" $?

acls "$W/m1" >"$W/before"
stop 1 2 3
start 1 2 3
wait_until 60 serving
ok "all nodes are restarted" $?
diff "$W/before" <(acls "$W/m2")
ok "all ACLs are as before" $?
