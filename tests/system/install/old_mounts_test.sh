#!/usr/bin/env bash
# This release takes over no mount that is older than the previous release, and leaves it unharmed.
# The previous release can hand such a mount on. EARLIER names the old commit, whose mount must keep
# its locks in a crash.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
wanted=${EARLIER:-}
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh

needs_fuse
EARLIER=$PREVIOUS
build_earlier
previous=$earlier/build
EARLIER=${wanted:-$TOO_OLD}
build_earlier
old=$earlier/build
W+=-$EARLIER
M=$W/mnt PROGRAM=$W/bin/raftfs-mount count=0

# As a package does it: the path gets another file, and running programs keep theirs.
install_mount() { cp "$1/raftfs-mount" "$PROGRAM.new" && mv "$PROGRAM.new" "$PROGRAM"; } # directory
use_node() { # directory
	stop 1 && programs[1]=$1 && start 1 && wait_until 60 "$1/raftfs" -s "$W/n1/run/files.sock" ls /
}
server() { pgrep -f "^$PROGRAM .* $M\$"; }
runs() { cmp -s "/proc/$(server)/exe" "$1/raftfs-mount"; } # directory
has_other_server() { [ -n "$(server)" ] && [ "$(server)" != "$1" ]; } # pid
crash_mount() {
	local pid
	pid=$(server) && kill -KILL "$pid" && wait_until 10 has_other_server "$pid"
}
# Descriptor 3 stays open and locked from the first step to the last.
goes_on() { echo $((++count)) >&3 && sync "$M/lines" && ! flock -n "$M/lines" true; }
is_refused() { # pattern argument...
	! "$PROGRAM" --upgrade "${@:2}" 2>"$W/said" 3>&- && cat "$W/said" &&
		[ "$(wc -l <"$W/said")" = 1 ] && grep -q "$M: not upgraded: .*$1" "$W/said"
}

extra_conf='supervisor { bpf = false }' # the earlier builds have no probes
world 1
programs[1]=$old
start 1
mkdir "$M" "$W/bin" && mounts+=("$M") && install_mount "$old" && wait_until 60 old_rfs 1 ls / &&
	"$PROGRAM" -o commit=300 "$W/n1/run/files.sock" "$M" && exec 3>>"$M/lines" && flock 3 && goes_on
ok "a mount of $EARLIER serves" $?

release=$("$old/raftfs" --version)
advice="release ${release##* }, .*unmount it and mount again, or upgrade it to 0[.0-9]* first"
pid=$(server)
install_mount "$B" && echo unsent >"$M/unsent" && is_refused "$advice" "$M"
ok "an upgrade of that mount is refused, and says what to do" $?
is_refused "$advice"
ok "so is the upgrade of all mounts, which the packages ask for" $?
[ "$(server)" = "$pid" ] && runs "$old" && goes_on
ok "the mount goes on in its process" $?
"$PROGRAM" -o remount,noexec "$W/n1/run/files.sock" "$M" && runs "$old" && goes_on
ok "a remount leaves it its program" $?
crash_mount && goes_on && runs "$old"
ok "so does a crash, although the program's file was replaced" $?
sync "$M/unsent" "$M" && [ "$(old_rfs 1 cat /unsent)" = unsent ] && old_rfs 1 cat /lines | cmp - <(seq "$count")
ok "nothing is lost" $?
mkdir "$W/other" && mounts+=("$W/other") && "$old/raftfs-mount" -o commit=300 "$W/n1/run/files.sock" "$W/other" 3>&- &&
	echo last >"$W/other/last" && "$PROGRAM" -u "$W/other" && [ "$(old_rfs 1 cat /last)" = last ]
ok "this release unmounts such a mount, which commits its changes" $?

# --- through the previous release
use_node "$previous" 3>&- && install_mount "$previous" && "$PROGRAM" --upgrade && runs "$previous" && goes_on
ok "the previous release takes the mount over" $?
use_node "$B" 3>&- && install_mount "$B" && "$PROGRAM" --upgrade && runs "$B" && goes_on
ok "and hands it on to this one" $?
echo unsent >"$M/later" && crash_mount && goes_on && runs "$B" && crash_mount && goes_on && runs "$previous"
ok "two crashes bring the previous release back" $?
"$PROGRAM" --upgrade "$M" && runs "$B" && goes_on
ok "the mount is upgraded again" $?
exec 3>&-
"$PROGRAM" -u "$M" && [ "$(rfs 1 cat /later)" = unsent ] && rfs 1 cat /lines | cmp - <(seq "$count")
ok "the file has each line once" $?

# --- an option that only the previous release knows
if "$previous/raftfs-mount" --help | grep attr_writeback >/dev/null; then
	install_mount "$previous" && "$PROGRAM" -o attr_writeback "$W/n1/run/files.sock" "$M" && pid=$(server) &&
		install_mount "$B" && is_refused 'unknown option.*attr_writeback' "$M" &&
		[ "$(server)" = "$pid" ] && cat "$M/later"
	ok "a mount with an option that this release lacks is refused, and goes on" $?
fi
