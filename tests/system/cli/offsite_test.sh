#!/usr/bin/env bash
# The programs that copy each scheduled backup to another site, and what the status says of them.
# shellcheck disable=SC2016 # for the programs' shell
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

empty_world 1
disk=$W/'a "disk" $(of) it'\''s own'
mkdir "$disk" && mount -t tmpfs -o size=8m disk "$disk" || exit 1
mounts+=("$disk")
as_node 1 init && echo text | on 1 put - /file && on 1 backup schedule "$disk" >/dev/null || exit 1

r() { on 1 "$@" >"$W/out" 2>&1 || { cat "$W/out" && return 1; }; }
said() { grep -q -- "$1" "$W/out" || { cat "$W/out" && return 1; }; }
program() { printf '#!/bin/sh\n%s\n' "$2" | install -D -m 700 /dev/stdin "$W/n1/backup.d/$1"; } # name commands
has_copies() { [ "$(find "$W/site" -name '0*.tar' | wc -l)" = "$1" ]; }                        # count
has_run() { [ "$(wc -l <"$W/runs")" = "$1" ]; }                                                # times
COPY="echo >>$W/runs; test -d $W/site && cat >$W/event && cp -a \"\$RAFTFS_DIRECTORY\"/. $W/site"

r backup schedule run && r status --json && said '"offsite_age_ns":null' && r status && ! grep -q 'another site' "$W/out"
ok "without programs, the status names no copy" $?

program copy "$COPY" && refuses 'not its copy to another site: the program "copy" failed with exit status 1' on 1 backup schedule run
ok "a copy that fails lets the run fail" $?
expect_fault OFFSITE_FAILING n1
refuses 'no copy at another site yet' on 1 status && ! grep -q BACKUP_FAILING "$W/out" &&
	refuses '^next: .*backup schedule run' on 1 backup status
ok "the backup itself counts, and both views say what to do" $?

mkdir "$W/site" && r backup schedule run --dry-run && has_run 1 && r backup schedule run --if-due && has_copies 2 &&
	[ "$(jq -r .directory "$W/event")" = "$disk" ] && r status && said '; the copy at another site is [0-9]* s old$'
ok "the timer repeats the copy without a new backup, and the directory's name stays text" $?
r backup schedule run --if-due && has_run 2 && r backup schedule run --json && has_copies 3 && r backup status &&
	said '^other site: *has the backup of'
ok "each backup is copied once" $?

program 0-first 'echo chatter; exit 3' && refuses '"0-first" failed with exit status 3' on 1 backup schedule run &&
	has_copies 4 && [ "$(on 1 status --json | jq '.offsite_age_ns > .backup_age_ns')" = true ] &&
	! on 1 status | grep -q chatter && rm "$W/n1/backup.d/0-first"
ok "a failure keeps the last success, holds up no other program, and shows no output in the status" $?

program copy "$B/raftfs -c $W/n1/raftfs.conf backup schedule run 2>$W/inner; true" && r backup schedule run &&
	grep -q 'another backup is running' "$W/inner"
ok "no backup changes the directory during the copy" $?

mv "$W/n1/backup.d" "$W/away" && refuses 'backup.d beside raftfs.conf is missing' on 1 backup schedule run &&
	has_fault 1 OFFSITE_FAILING n1 && mkdir "$W/n1/backup.d" && r backup schedule run --if-due && r status &&
	! grep -q 'another site' "$W/out"
ok "a lost directory is a fault, and an empty one ends the copies" $?
program copy false && refuses 'exit status 1' on 1 backup schedule run && r backup schedule off && r status &&
	! grep -q 'another site' "$W/out"
ok "so does the end of the schedule" $?
