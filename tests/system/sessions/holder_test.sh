#!/usr/bin/env bash
# A mount with -o commit: every operation sees what it holds; cut off, it answers
# nothing old; and it stops only if it has lost changes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 3
start 1 2 3
wait_until 60 serving
record_log 3
mkdir "$W"/m{1,2,3}
mounts+=("$W"/m{1,2,3})
"$MOUNT" -f -o commit=300,timeout=5min "$W/n1/run/files.sock" "$W/m1" \
	2>"$W/mount.log" &
"$MOUNT" -f -o commit=300,timeout=5min "$W/n1/run/files.sock" "$W/m3" 2>"$W/loser.log" &
"$MOUNT" -o commit=0 "$W/n2/run/files.sock" "$W/m2" # take() would count its holds
wait_until 20 mountpoint -q "$W/m1" && wait_until 20 mountpoint -q "$W/m3"

holds() { entries 'hold directory'; }
# A new directory $D that node 1 holds.
take() { # [mount]
	local before
	before=$(holds)
	D=d$((++taken))
	mkdir "$W/m2/$D" && delegate "$W/${1:-m1}/$D" && touch "$W/${1:-m1}/$D/w1" &&
		[ "$(holds)" -gt "$before" ]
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
# The files that the burst has removed count until the cluster frees them.
counts_names() { before=$(used_files "$W/m1") && [ "$before" = "$(find "$W/m1" | wc -l)" ]; }
wait_until 20 counts_names && touch "$W/m1/$D/"counted{1..10} &&
	[ "$(used_files "$W/m1")" = $((before + 10)) ]
ok "statfs counts held files" $?

mkdir "$W/m2/"{far,near} && echo data >"$W/m2/far/old" && ln "$W/m2/"{far,near}/old
wait_until 30 take
burst "$W/m1/near" && stat "$W/m1/far/old" >/dev/null && rm "$W/m1/near/old"
[ "$(stat --cached=always -c %h "$W/m1/far/old")" = 1 ]
ok "a lookup outside the hold shows that another name is gone" $?

# On a busy host a hold can lapse. Only such an attempt is repeated.
lapses() { grep -c 'not confirmed' "$W/mount.log"; }
work_under_hold() {
	local lapsed
	lapsed=$(lapses)
	take m1 && sync "$W/m1" || return
	# shellcheck disable=SC2016 # for the inner shell
	{ pause 1 storaged && timeout 5 sh -c 'mkdir $0 && echo data >$0/f && ls -lR $0 && cat $0/f &&
		chmod 600 $0/f && truncate -s 2 $0/f' /dev/fd/6/quiet; } 6<"$W/m1/$D"
	status=$?
	resume 1
	[ "$(lapses)" = "$lapsed" ]
}
wait_until 30 work_under_hold && [ "$status" = 0 ]
ok "ordinary work under a hold waits for no node" $?

# --- cut off: m1 has sent everything, and m3 has not
# The path to a directory is not held, and needs the cluster in any case.
declare -A here=() there=() probes=()
prepare() { # mount
	local dir
	wait_until 30 take "$1" && echo old >"$W/$1/$D/file" && sync "$W/$1/$D" && exec {dir}<"$W/$1/$D" &&
		here[$1]=/dev/fd/$dir there[$1]=$W/m2/$D
}
make_leader 2 && for_each prepare m1 m3 && cut 1 2 && cut 1 3 &&
	echo lost >>"${here[m3]}/file" && touch "${here[m3]}/"part{1..20}
ok "two holders are cut off, one with changes that it has not sent" $?
take_over() { wait_until 30 write_line "${there[$1]}/file" && mkdir "${there[$1]}/mutex" && chmod 700 "${there[$1]}"; }
for_each take_over m1 m3
ok "another node takes their directories" $?
for m in m1 m3; do
	cat "${here[$m]}/file" >"$W/$m.read" 2>/dev/null &
	probes[$m.read]=$!
	stat -L -c %a "${here[$m]}" >"$W/$m.mode" 2>/dev/null &
	probes[$m.mode]=$!
	(mkdir "${here[$m]}/mutex" && echo yes) >"$W/$m.made" 2>/dev/null &
	probes[$m.made]=$!
done
answers() { cat "$W/$1."{read,mode,made} | xargs; }
are_silent() { [ -z "$(answers m1)$(answers m3)" ]; }
keeps_for 2 are_silent
ok "the holders answer nothing from their copies" $?
heal
wait "${probes[@]}"
[ "$(answers m1)" = "old line 700" ]
ok "the one without unsent changes then shows those of the other node, and its mkdir fails" $?
touch "${here[m1]}/again" && flock "${here[m1]}/file" sync "$W/m1" && test -e "${there[m1]}/again"
ok "it goes on" $?

# --- the loss
[ -z "$(answers m3)" ]
ok "the other one gives no answer to the calls that have waited" $?
[ "$(xargs <"${there[m3]}/file")" = "old line" ] && [ ! -e "${there[m3]}/part1" ]
ok "none of its unsent changes arrives" $?
is_eio sync "$W/m3" && is_eio sync "$W/m3" && is_eio mkdir "$W/m3/elsewhere" && is_eio cat "${here[m3]}/file" &&
	is_eio write_line "${here[m3]}/w1" && is_eio rm "${here[m3]}/w1"
ok "each later call fails, also elsewhere" $?
wait_until 10 grep -q 'has stopped.*another client has changed' "$W/loser.log"
ok "the log says why" $?
umount -l "$W/m3" && "$MOUNT" -o commit=300 "$W/n1/run/files.sock" "$W/m3" && write_line "$W/m3/$D/file" &&
	[ "$(xargs <"${there[m3]}/file")" = "old line line" ]
ok "a new mount works" $?
