#!/usr/bin/env bash
# raftfs-mount -o commit with quotas and default ACLs: changes are still held, and
# programs see the limits and the inherited ACLs that they see without the option.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

USER_ID=1001
CHANGE=' (create|mkdir|write|setattr|changes under hold) ' # entries of the log
HELD=$W/held   # commit=30, so that only a recall sends its changes
PLAIN=$W/plain # commit=0, on another node

as_user() { setpriv --reuid $USER_ID --regid $USER_ID --clear-groups "$@"; }

mount_at() { # N DIR OPTIONS
	mkdir "$2"
	"$MOUNT" -f -o "$3" "$W/n$1/run/files.sock" "$2" 2>"$2.log" &
	mounts+=("$2")
	wait_until 20 mountpoint -q "$2"
}

usage() { # subject field
	rfs 3 --json quota list "$1" | tr -d ' \n' | grep -o "\"$2\":[0-9a-z]*" |
		grep -o '[^:]*$'
}
counted() { [ "$(usage "$1" counting)" = false ]; }
limit() { # subject limits...
	rfs 3 quota set "$@" && wait_until 60 counted "$1"
}

# Prints how many files of so many bytes were made before EDQUOT, and the call that
# failed. Any other error, also of a close, prints nothing.
fill() { # DIR prefix bytes [uid]
	python3 - "$@" <<-'END'
		import errno, itertools, os, sys
		os.chdir(sys.argv[1])
		os.setuid(int(sys.argv[4]) if sys.argv[4:] else 0)
		for count in itertools.count():
		    try:
		        call = 'create'
		        fd = os.open(f'{sys.argv[2]}{count}', os.O_WRONLY | os.O_CREAT)
		        call = 'write'
		        os.write(fd, bytes(int(sys.argv[3])))
		    except OSError as error:
		        assert error.errno == errno.EDQUOT, error
		        break
		    os.close(fd)
		print(count, call)
	END
}

# A mount holds nothing for a while after a recall. Its quota then has a reservation.
reserves() { # DIR
	local before
	before=$(entries 'room in the quota')
	burst "$1" && [ "$(entries 'room in the quota')" -gt "$before" ]
}

rights() { # DIR
	(cd "$1" && find . -mindepth 1 ! -type l -print0 | sort -z | xargs -0 getfacl -p)
}

world 3
start 1 2 3
wait_until 60 serving
record_log 3
chmod 755 "$W"
mount_at 1 "$HELD" commit=30 && mount_at 2 "$PLAIN" commit=0
ok "one mount commits later, and one at once" $?

mkdir "$PLAIN/"{team,same,files,bytes,idle,freed,lowered,left,right,limited,linked}
mkdir -m 777 "$PLAIN/home"
touch "$PLAIN/limited/file" && ln "$PLAIN/"{limited,linked}/file
limit /team bytes=100MiB files=10000 && limit /files files=41 &&
	limit /bytes bytes=100500 && limit /idle files=21 && limit /freed bytes=1000 &&
	limit /lowered files=1000 && limit /left files=100 && limit /right files=100 &&
	limit /limited files=100 && limit "user=$USER_ID" files=30
ok "directories and a user have quotas" $?

# --- default ACLs, in a directory with a quota
mkdir -p "$W/source/d"{1..5}/sub
for dir in "$W/source/d"{1..5}{,/sub}; do
	for name in {1..20}; do echo "$name" >"$dir/$name"; done
	chmod 751 "$dir/1" && chmod 600 "$dir/2" && ln -s 1 "$dir/link" && mkfifo "$dir/fifo"
done
tar -C "$W/source" -cf "$W/source.tar" .
for dir in team same; do
	setfacl -m "d:u:$USER_ID:rwx,d:g:1002:r-x,d:o::-,u:$USER_ID:rwx" "$PLAIN/$dir"
	setfattr -n user.project -v raftfs "$PLAIN/$dir"
done
unpack() { # DIR
	(umask 077 && cd "$1" && tar --no-overwrite-dir -xf "$W/source.tar" &&
		mkdir masked && touch masked/file && as_user cat d1/3 >/dev/null)
}
unpack "$PLAIN/same"
burst "$HELD/team"
before=$(entries "$CHANGE")
unpack "$HELD/team"
ok "tar unpacks below a default ACL" $?
rights "$HELD/team" >"$W/rights-held"
[ "$(getfattr --absolute-names --only-values -n user.project "$HELD/team")" = raftfs ]
ok "the held directory shows its extended attribute" $?
rights "$PLAIN/same" >"$W/rights"
grep -q "^user:$USER_ID:rwx" "$W/rights" && cmp "$W/rights" "$W/rights-held"
ok "the mount shows the ACLs that the cluster gives" $?
rights "$PLAIN/team" | cmp "$W/rights" -
ok "and so does another node" $?
count=$(($(entries "$CHANGE") - before))
[ "$count" -lt 100 ]
ok "232 files took few entries of the log ($count)" $?
setfacl -m d:u:1003:r-- "$HELD/team" && touch "$HELD/team/"{x,y,z} &&
	getfacl -p "$HELD/team/z" | grep -q '^user:1003:r--'
ok "a changed default ACL counts at once" $?

# --- the limits
wait_until 60 reserves "$HELD/files"
[ "$(fill "$HELD/files" f 0)" = "40 create" ]
ok "the first file too many fails" $?
wait_until 60 reserves "$HELD/bytes"
[ "$(fill "$HELD/bytes" f 1000)" = "100 write" ]
ok "and the first write too many" $?
wait_until 60 reserves "$HELD/right"
burst "$HELD/home" && touch "$HELD/home/"{1..3} && chown $USER_ID "$HELD/home/"{1,2}
[ "$(fill "$HELD/home" f 10 $USER_ID)" = "28 create" ]
ok "a user's quota counts what chown gave" $?
error=$(chown $USER_ID "$HELD/home/3" 2>&1)
[[ $error == *"quota exceeded"* ]]
ok "chown to that user fails ($error)" $?
sync "$HELD" && [ "$(usage /files files) $(usage /bytes bytes)" = "41 100000" ]
ok "all that was acknowledged is committed" $?

# --- other clients
mkdir "$PLAIN/idle/"{mine,theirs}
wait_until 60 reserves "$HELD/idle/mine"
[ "$(fill "$PLAIN/idle/theirs" f 0)" = "18 create" ]
ok "an idle reservation takes no room from others" $?
mkdir "$PLAIN/freed/"{mine,theirs} && head -c 1000 /dev/zero >"$PLAIN/freed/mine/big"
wait_until 60 reserves "$HELD/freed/mine"
rm "$HELD/freed/mine/big" && head -c 1000 /dev/zero >"$PLAIN/freed/theirs/big"
ok "room that a held change has freed is there for others" $?
wait_until 60 reserves "$HELD/lowered"
touch "$HELD/lowered/"{1..20} && limit /lowered files=5 && sync "$HELD" &&
	[ -e "$PLAIN/lowered/20" ] && [ "$(fill "$HELD/lowered" f 0)" = "0 create" ]
ok "a lowered quota loses nothing, and counts at once" $?

# --- borders
wait_until 60 reserves "$HELD/left"
echo data >"$HELD/left/file"
error=$(ln "$HELD/left/file" "$HELD/right/link" 2>&1)
[[ $error == *"cross-device"* ]]
ok "no link crosses the border of a quota ($error)" $?
mv "$HELD/left/file" "$HELD/right/" && sync "$HELD" && [ "$(usage /right bytes)" = 5 ]
ok "a file that moves counts for the other quota" $?

# --- the log
told() {
	burst "$HELD/linked" && grep -q 'hard link' "$HELD.log"
}
wait_until 60 told
ok "the log names a hard link that prevents a delegation" $?
[ "$(grep -c 'commit= has no effect.*quota is nearly full' "$HELD.log")" = 1 ]
ok "and a full quota, once" $?
! grep 'are lost' "$HELD.log"
ok "no change was lost" $?
