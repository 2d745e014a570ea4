#!/usr/bin/env bash
# A mount with -o commit: every operation sees what it holds; cut off, it answers
# nothing old; and a loss is reported on the files that suffer it, and on no other.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 3
start 1 2 3
wait_until 60 serving
record_log 3
mkdir "$W"/m{1,2}
mounts+=("$W"/m{1,2})
"$MOUNT" -f -o commit=300,timeout=5min "$W/n1/run/files.sock" "$W/m1" \
	2>"$W/mount.log" &
"$MOUNT" "$W/n2/run/files.sock" "$W/m2"
wait_until 20 mountpoint -q "$W/m1"

holds() { entries 'hold directory'; }
batches() { entries ' [1-9][0-9]* bytes of changes under hold'; }
# A new directory $D that node 1 holds. Its node must have met the others first.
take() {
	local before
	before=$(holds)
	D=d$((++taken))
	mkdir "$W/m2/$D" && touch "$W/m1/$D/"w{1..3} && [ "$(holds)" -gt "$before" ]
}
is_eio() { ! "$@" 2>"$W/error" && grep -q 'Input/output error' "$W/error"; }
write_line() { echo line >>"$1"; }
taken=0

# --- every operation sees held changes
wait_until 30 take
ok "a directory is held" $?
python3 - "$W/m1/$D" <<-'EOF'
	import os, sys
	fd = os.open(sys.argv[1] + '/seek', os.O_CREAT | os.O_RDWR)
	os.pwrite(fd, b'x' * 4096, 8192)
	os.ftruncate(fd, 300000)
	assert os.lseek(fd, 0, os.SEEK_DATA) == 8192
	assert os.lseek(fd, 8192, os.SEEK_HOLE) == 12288
	os.pwrite(fd, b'x' * 4096, 0)
	assert os.lseek(fd, 0, os.SEEK_DATA) == 0
	os.ftruncate(fd, 100)
	assert os.lseek(fd, 0, os.SEEK_HOLE) == 100
EOF
ok "SEEK_DATA and SEEK_HOLE see held writes and truncations" $?
truncate -s 300000 "$W/m1/$D/sparse" && sync "$W/m1/$D/sparse"
echo precious | dd of="$W/m1/$D/sparse" conv=notrunc status=none
cp "$W/m1/$D/sparse" "$W/copy" && grep -qa precious "$W/copy"
ok "cp copies the held data of a sparse file" $?

used_files() { echo $(($(stat -f -c '%c - %d' "$1"))); }
before=$(used_files "$W/m1")
touch "$W/m1/$D/"counted{1..10}
[ "$(used_files "$W/m1")" = $((before + 10)) ]
ok "statfs counts held files" $?

mkdir "$W/m2/"{far,near} && echo data >"$W/m2/far/old" && ln "$W/m2/"{far,near}/old
wait_until 30 take
touch "$W/m1/near/"w{1..3} && stat "$W/m1/far/old" >/dev/null && rm "$W/m1/near/old"
[ "$(stat --cached=always -c %h "$W/m1/far/old")" = 1 ]
ok "a lookup outside the hold shows that another name is gone" $?

# On a busy host a hold can lapse. Only such an attempt is repeated.
lapses() { grep -c 'not confirmed' "$W/mount.log"; }
work_under_hold() {
	local lapsed before
	lapsed=$(lapses)
	take && sync "$W/m1" || return
	before=$(batches)
	mkdir "$W/m1/$D/quiet" && echo data >"$W/m1/$D/quiet/f" &&
		ls -lR "$W/m1/$D" >/dev/null && cat "$W/m1/$D/quiet/f" >/dev/null &&
		chmod 600 "$W/m1/$D/quiet/f" && truncate -s 2 "$W/m1/$D/quiet/f" &&
		[ "$(batches)" = "$before" ]
	status=$?
	[ "$(lapses)" = "$lapsed" ]
}
wait_until 30 work_under_hold && [ "$status" = 0 ]
ok "ordinary work under a hold commits nothing" $?

# --- cut off
# Data of an open file is sent after a second, so on a busy host the cut can be late.
cut_before_commit() {
	local before
	make_leader 2
	take || return
	here=$W/m1/$D there=$W/m2/$D
	echo old >"$here/file"
	exec {log}>>"$here/log" {dir}<"$here"
	touch "$here/"{new,contested}
	sync "$here"
	before=$(batches)
	chmod 600 "$here/contested" # the other node changes it too, so the loss begins here
	echo lost >>"$here/log"
	echo lost >>"$here/new"
	touch "$here/"part{1..20}
	cut 1 2
	cut 1 3
	mkdir "$W/m2/after-$D" && [ "$(batches)" = "$before" ] && return
	heal
	exec {log}>&- {dir}<&-
	return 1
}
wait_until 30 cut_before_commit
ok "a holder is cut off with changes that it has not sent" $?
wait_until 30 write_line "$there/file" && mkdir "$there/mutex" && chmod 700 "$there"{,/contested}
ok "another node takes the directory of a holder that is cut off" $?
# The path to it is not held, and needs the cluster in any case.
here=/dev/fd/$dir
cat "$here/file" >"$W/read" 2>/dev/null &
probes=($!)
stat -L -c %a "$here" >"$W/mode" 2>/dev/null &
probes+=($!)
(mkdir "$here/mutex" && echo yes) >"$W/made" 2>/dev/null &
probes+=($!)
keeps_for 2 test ! -s "$W/read" -a ! -s "$W/mode" -a ! -s "$W/made"
ok "the holder answers nothing from its copy" $?
heal
wait "${probes[@]}"
[ "$(cat "$W/"{read,mode,made} | xargs)" = "old line 700" ]
ok "when it is back, it shows the other node's changes, and its mkdir fails" $?

# --- the loss
here=$W/m1/$D
[ -e "$there/new" ] && [ ! -e "$there/part20" ]
ok "the changes that it had not sent are lost" $?
mkdir "$W/m1/elsewhere" && sync "$W/m1/elsewhere" "$here/file"
ok "after the loss, other files can be changed and synced" $?
[ "$(xargs <"$here/file")" = "old line" ] && flock "$here/file" ls "$here" >/dev/null
ok "reading and locking work" $?
grep -q 'they are lost.*the next fsync' "$W/mount.log"
ok "the log says how to go on" $?
is_eio sync "$W/m1"
ok "an fsync of the root reports any loss" $?
is_eio mv "$here/new" "$here/file"
ok "a file that has lost writes does not replace another" $?
is_eio sync "$here/new" && sync "$here/new" && mv "$here/new" "$here/renamed"
ok "its fsync fails once, although another program has been told" $?
is_eio rm "$here/w1" && rm "$here/w1"
ok "the first removal beside a lost file fails" $?
is_eio sync "$here"
ok "so does the fsync of a directory that has lost names" $?
touch "$here/again" && sync "$here" && test -e "$there/again"
ok "then the mount goes on" $?
is_eio write_line "$here/log" && write_line "$here/log"
ok "a writer that opens its file anew is told, and can then write" $?
write_open() { echo line >&"$log"; }
is_eio write_open
ok "one that was open at the loss cannot" $?
is_eio python3 -c "import os; os.fsync($log)" && is_eio write_open
ok "also after its own fsync has failed" $?
exec {log}>&- {dir}<&-
umount "$W/m1"
ok "umount does not report the loss again" $?
