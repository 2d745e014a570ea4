#!/usr/bin/env bash
# raftfs watch on three nodes: each change once and in order, also across deaths
# and restarts, and only for users who may see it. inotify on a mount.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
extra_conf='storage { journal = "128KiB" }'
world 3
start 1 2 3
wait_until 60 serving
mkdir "$W"/m{1,2,3} "$W/local" && chmod 755 "$W"
mounts+=("$W"/m{1,2,3})
"$MOUNT" "$(sockets_from 1)" "$W/m1"
"$MOUNT" -o commit=1 "$(sockets_from 3)" "$W/m3"
setfacl -m u:1001:rx "$W/m1"

now() { rfs 1 watch --no-wait / 2>&1 | awk '{ print $NF }'; }
since() { # node position path [option]
	rfs "$1" watch --no-wait --since "${@:2}" 2>"$W/error"
}
events() { sed "s/^[^ ]* //; s|$TOP/|/|g"; }
as_user() {
	"$BESIDE" setpriv --reuid 1001 --regid 1001 --clear-groups \
		"$B/raftfs" -s "$W/n2/run/files.sock" "$@"
}

# --- kinds and paths
mkdir -p "$W/m1/t/old" "$W/m1/outside" && echo a >"$W/m1/t/old/f"
begin=$(now)
(cd "$W/m1/t" && echo b >>old/f && mv old new && chmod 600 new/f &&
	ln new/f $'two\nlines' && mv new ../outside && mkdir ../outside/new/x &&
	mv ../outside/new back && rm back/f && sync .)
cat >"$W/expected" <<'EOF'
modify /t/old/f
move /t/old /t/new
attrib /t/new/f
create '/t/two'$'\n''lines'
move-out /t/new
move-in /t/back
remove /t/back/f
EOF
since 2 "$begin" /t | events | diff "$W/expected" -
ok "changes have the paths of their time" $?
since 3 "$begin" /t --json | sed "s|$TOP/|/|g" | python3 -c 'import json, sys
changes = [json.loads(line) for line in sys.stdin]
assert changes[1]["to"] == "/t/new" and changes[3]["path"] == "/t/two\nlines"'
ok "--json prints an object on each line" $?
begin=$(now)
(cd "$W/m1/t" && echo 1 >conf && echo 2 >next && mv next conf && sync .)
[ "$(since 2 "$begin" /t/conf | events | xargs)" = \
	"create /t/conf modify /t/conf move-in /t/conf" ]
ok "a file is watched by its name" $?

# --- users
begin=$(now)
(cd "$W/m1/t" && mkdir -m 700 own && mkdir own/secret &&
	setfacl -m u:1001:rx own && mkdir own/shared && sync .)
own_names() { as_user watch --no-wait --since "$begin" "$TOP/t" 2>&1 | grep -o 'own/.*'; }
[ "$(own_names)" = own/shared ]
ok "a user sees only the names that were readable at the time" $?
chmod 700 "$W/m1/t/own" && sync "$W/m1/t" && [ -z "$(own_names)" ]
ok "and that are readable now" $?
as_user watch --no-wait "$TOP/t/own" 2>&1 | grep -q "permission denied"
ok "and cannot watch a closed directory" $?

# --- failures; the mount with -o commit puts many changes into one entry
mkdir "$W/m1/many"
begin=$(now)
watchers=()
for where in "$(sockets_from 1)" "$W/n2/run/files.sock"; do
	"$B/raftfs" -t 200 -s "$where" watch --since "$begin" "$TOP/many" \
		>"$W/live${#watchers[@]}" 2>/dev/null &
	watchers+=($!)
done
mkdir "$W/m3/many/"{1..100} && sync "$W/m3/many"
mkdir "$W/m1/many/"{101..200} &
maker=$!
leader=$(await_leader 1)
crash "$leader"
wait "$maker"
start "$leader"
wait_until 60 serving
stop 1 2 3
start 1 2 3
wait_until 60 serving
mkdir "$W/m1/many/201"
printf 'create /many/%d\n' {1..201} >"$W/expected"
for n in 0 1; do
	wait_until 30 grep -q /201 "$W/live$n"
	events <"$W/live$n" | diff "$W/expected" -
	ok "watcher $n gets each change once across a crash and restarts" $?
done
middle=$(awk 'NR == 70 { print $1 }' "$W/live0")
since 3 "$middle" /many | diff <(tail -n +71 "$W/live0") -
ok "a restarted node continues after position $middle" $?
rfs 1 rm -r /many 2>/dev/null
wait "${watchers[@]}"
[ $? = 1 ] && [ "$(tail -n 1 "$W/live1" | events)" = "remove /many" ]
ok "a watch ends with its directory" $?

# --- positions that are of no use
mkdir "$W/m3/outside/$(printf %0250d 0)"{1..450} && sync "$W/m3/outside"
! since 1 "$begin" / && grep -q "no longer recorded" "$W/error"
ok "a position before the journal is refused" $?
! since 1 99999999 / && grep -q "log ends" "$W/error"
ok "so is one in the future" $?
since 1 -1 /
ok "and one that is no number" $(($? != 2))

# --- inotify
"$MOUNT" -f -o inotify "$W/n2/run/files.sock" "$W/m2" &
mounter=$!
wait_until 30 mountpoint "$W/m2"
python3 tests/system/sessions/notified.py "$W/local" "$W/m1" "$W/m2" >"$W/notified"
ok "notified.py came to its end" $?
count_results "$W/notified"

mkdir "$W/m1/victim" && umount -l "$W/m3"
exec {kept}<"$W/m2"
umount -l "$W/m2" && mkdir "$W/m2/victim" && rmdir "$W/m1/victim" &&
	keeps_for 2 test -d "$W/m2/victim"
ok "a detached mount leaves the files at its mount point alone" $?
exec {kept}<&-
wait "$mounter"
ok "and ends with its last user" $?
