#!/usr/bin/env bash
# A quota counts extended attributes, and gives the room of a removed file to the
# next write. A change of many extents is whole on another node at once.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

USER_ID=65534 # nobody

as_user() { setpriv --reuid $USER_ID --regid $USER_ID --clear-groups "$@"; }

has_blocks() { [ "$(stat -c %b "$1")" = "$2" ]; }

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mkdir "$W/m" "$W/n" && mounts+=("$W/m" "$W/n")
"$B/raftfs-mount" "$(sockets_from 1)" "$W/m" &&
	"$BESIDE" "$B/raftfs-mount" "$(sockets_from 2)" "$W/n" && chmod 755 "$W" "$W/m"
ok "the tree is mounted twice; the second mount stays idle" $?

head -c 300000 /dev/urandom >"$W/x"
mkdir "$W/m/q" && mkdir -m 777 "$W/m/open" &&
	rfs 1 quota set /q bytes=400000 &&
	rfs 1 quota set "user=$USER_ID" bytes=400000
ok "a directory and a user get quotas" $?
cp "$W/x" "$W/m/q/f" && rm "$W/m/q/f" && cp "$W/x" "$W/m/q/f"
ok "rm f; cp x f works on the mount" $?
rfs 3 rm /q/f && rfs 3 put "$W/x" /q/f
ok "and with the command" $?
as_user cp "$W/x" "$W/m/open/f" && as_user rm "$W/m/open/f" &&
	as_user cp "$W/x" "$W/m/open/f"
ok "and in the quota of a user" $?

exec 7<"$W/n/q/f"
rm "$W/m/q/f"
error=$(cp "$W/x" "$W/m/q/f" 2>&1 7<&-)
[[ $error == *"quota exceeded"* ]] && cmp -s - "$W/x" <&7
ok "a removed file that is open on another node keeps its room ($error)" $?
exec 7<&-
wait_until 60 cp "$W/x" "$W/m/q/f"
ok "until it is closed" $?

error=$(python3 -c '
import os, sys
for name in "user.a", "user.b":
    os.setxattr(sys.argv[1], name, bytes(60000))
    print(name)' "$W/m/q/f" 2>&1)
[[ $error == *user.a* && $error == *"quota exceeded"* ]]
ok "extended attributes count" $?

name=$'a\e[35mb'
mkdir "$W/m/$name" && rfs 1 quota set "/$name" files=5 &&
	script -qec "'$B/raftfs' -s '$(sockets_from 1)' quota list" /dev/null \
		</dev/null >"$W/list" &&
	grep -qF "'/a'\$'\\033''[35mb'" "$W/list"
ok "quota list quotes a name on a terminal" $?

# 16384 extents of 16 bytes. The same changes are made to a local file.
changes() { # FILE
	python3 -c '
import os, sys
f = os.open(sys.argv[1], os.O_CREAT | os.O_RDWR)
for i in range(4):
    os.write(f, b"%15d\n" % i)
    os.fsync(f)
for i in range(12):
    done, size = 0, 64 << i
    while done < size:
        done += os.copy_file_range(f, f, size - done, done, size + done)
os.ftruncate(f, 100001)
os.pwrite(f, b"after the end", 200000)
os.fsync(f)
os.pwrite(f, b"x" * 60000, 5)
os.close(f)' "$1"
}
changes "$W/local" && changes "$W/m/log" && cmp "$W/local" "$W/n/log"
ok "a fragmented file is cut, extended and overwritten" $?
wait_until 60 has_blocks "$W/n/log" $(((100001 + 13 + 511) / 512)) &&
	cmp "$W/local" "$W/n/log"
ok "later entries free its dead extents" $?
