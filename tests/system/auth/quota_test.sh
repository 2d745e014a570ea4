#!/usr/bin/env bash
# Quotas of a directory and of a user hold on all nodes, for commands and on a
# mount, where df shows them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

needs_fuse

USER_ID=65534 # nobody

as_user() { setpriv --reuid $USER_ID --regid $USER_ID --clear-groups "$@"; }

quota() { # N subject field
	rfs "$1" --json quota list "$2" | tr -d ' \n' |
		grep -o "\"$3\":[0-9a-z]*" |
		grep -o '[^:]*$'
}

counted() { [ "$(quota "$1" "$2" counting)" = false ]; }

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mkdir "$W/m" && mounts+=("$W/m")
"$MOUNT" "$(sockets_from 1)" "$W/m" && chmod 755 "$W" "$W/m"
ok "the tree is mounted" $?

mkdir -p "$W/m/project/deep" "$W/m/tree/sub"
head -c 3000000 /dev/urandom >"$W/m/project/deep/old"
rfs 1 quota set /project bytes=5MiB files=10
ok "a directory with files in it gets a quota" $?
wait_until 60 counted 2 /project
[ "$(quota 2 /project bytes)" = 3000000 ] && [ "$(quota 3 /project files)" = 3 ]
ok "what was there is counted on every node" $?
read -r size free < <(df -B1 --output=size,avail "$W/m/project/deep" | tail -n 1)
[ "$size" = $((5 << 20)) ] && [ "$free" = $(((5 << 20) - 3000000 & ~4095)) ]
ok "df shows the quota as the size ($size, $free free)" $?
[ "$(df -B1 --output=size "$W/m" | tail -n 1)" -gt $((5 << 20)) ]
ok "but not outside of the directory" $?
head -c 3000000 /dev/urandom >"$W/large"
error=$(cp "$W/large" "$W/m/project/new" 2>&1)
[[ $error == *"quota exceeded"* ]]
ok "a write beyond the limit fails on the mount ($error)" $?
rm -f "$W/m/project/new"
error=$(rfs 2 put "$W/large" /project/new 2>&1)
[[ $error == *"quota exceeded"* ]]
ok "and through the command on another node ($error)" $?
rfs 2 rm -f /project/new
fallocate -l 2000000 "$W/m/project/planned"
ok "fallocate of what the quota leaves works" $?
error=$(fallocate -l 3000000 "$W/m/project/planned" 2>&1)
[[ $error == *"quota exceeded"* ]]
ok "of more it fails ($error)" $?
fallocate -l 3000000 "$W/m/project/deep/old"
ok "but not for data that is there" $?
error=$(fallocate -l 900T "$W/m/planned" 2>&1)
[[ $error == *"No space left"* ]]
ok "nor is there more room than on the disk ($error)" $?
rm "$W/m/project/planned" "$W/m/planned"
mv "$W/m/tree" "$W/m/project/tree" && [ -d "$W/m/project/tree/sub" ]
ok "mv copies a tree across the border" $?

mkdir -m 777 "$W/m/open"
rfs 3 quota set "user=$USER_ID" files=5 && wait_until 60 counted 3 "user=$USER_ID"
ok "a user gets a quota" $?
made=0
for i in $(seq 8); do
	as_user touch "$W/m/open/$i" 2>"$W/error" && made=$((made + 1))
done
[ $made = 5 ] && grep -q "quota exceeded" "$W/error"
ok "and makes as many files as it allows ($made)" $?
touch "$W/m/open/root"
ok "others still can" $?

kill_daemon 1 storaged && crash 2 && start 2 && wait_until 60 serving
ok "the nodes are restarted" $?
[ "$(quota 2 "user=$USER_ID" files)" = 5 ] && fails_as 1 'quota exceeded' as_user touch "$W/m/open/9"
ok "the quota still holds" $?
wait_until 60 rfs 2 quota clear "user=$USER_ID" && as_user touch "$W/m/open/9"
ok "without it the user goes on" $?
rfs 1 quota clear /project && cp "$W/large" "$W/m/project/new"
ok "and so does the directory" $?
[ "$(rfs 1 --json quota list | tr -d ' \n')" = "[]" ]
ok "no quota is left" $?

# The directory's inode stays, because a stopped mount may have it open.
mkdir "$W/stopped" && mounts+=("$W/stopped")
"$B/raftfs-mount" -f "$(sockets_from 1)" "$W/stopped" &
stopped=$!
wait_until 60 mountpoint -q "$W/stopped" && mkdir "$W/stopped$TOP/gone" &&
	rfs 1 quota set /gone files=5 && kill -STOP $stopped &&
	rfs 1 rm -r /gone && [ "$(rfs 1 --json quota list | tr -d ' \n')" = "[]" ]
ok "the quota of a removed directory is not listed" $?
kill -CONT $stopped
umount "$W/stopped" && wait $stopped
