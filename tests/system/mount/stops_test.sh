#!/usr/bin/env bash
# A loss of writes or locks stops the programs that relied on them, and no others.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

needs_fuse
world 3
start 1 2 3
wait_until 60 serving
mkdir "$W/m1" && mounts+=("$W/m1")
"$MOUNT" -f -o commit=0,session=6s "$W/n1/run/files.sock" "$W/m1" 2>"$W/mount.log" &
mounter=$!
wait_until 30 mountpoint -q "$W/m1" && mount_tree "$W/n2/run/files.sock" "$W/m2" &&
	mkdir "$W/m2/d"
ok "two mounts" $?

timeout 300 python3 tests/system/mount/stops.py "$W"/m{1,2}/d $mounter \
	nsenter -t $mounter --net "$(readlink /proc/$mounter/exe)" --upgrade "$W/m1" >"$W/results"
ok "a mount stood still until its session had ended" $?
count_results "$W/results"

expect_fault FILES_STOPPED 'n[123]' 1 2 3
wait_until 10 status_says 3 "files:  $W/m1/d/unheard\$" && grep -qF "host $(mount_host 1) " "$W/status.3"
ok "status names the host, and the file whose loss nobody has been told of" $?
is_cleared() { status_says 3 healthy && ! grep -q 'lost writes' "$W/status.3"; }
fails_as 1 Input/output sync "$W/m1/d/unheard" && sync "$W/m1/d/unheard" && wait_until 10 is_cleared
ok "one sync fails, and ends the fault" $?
kill $mounter && wait $mounter
ok "the mount ends in order" $?
