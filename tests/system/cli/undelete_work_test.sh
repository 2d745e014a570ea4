#!/usr/bin/env bash
# raftfs undelete tells what a working program has removed from a deletion. The cases run side by side.
# shellcheck source=tests/system/lib/undelete.sh
. "$(dirname "$0")/../lib/undelete.sh"

# As git gc does. One process makes both changes, because a start of rm can take longer than a program's work.
pack() { perl -e 'open(F, ">", "$ARGV[0]/db/packed") && close(F) && unlink("$ARGV[0]/db/refs/loose") or die $!' "$1"; } # directory
slow_rm() { for name in 1 2 3; do rm "$1/$name" && sleep "$2" || return; done; }  # directory seconds
during_slow_rm() {                                                                # directory seconds command...
	slow_rm "$1" "$2" &
	while kill -0 $! 2>/dev/null; do "${@:3}" && sleep 0.3; done
	rm -r "$1"
}
append() { echo line >>logged/log; }
make_file() { mktemp -p "$1" >/dev/null && sleep "$2"; } # directory seconds

cd "$M" && wait_until 20 r snapshot window default && mkdir -p {packed,live}/db/refs long/db/refs turns paused logged {busy,seldom}/out &&
	touch {packed,live,long}/db/refs/loose live/notes turns/stays logged/log {paused,logged,busy,seldom}/{1..4} && sleep 2.5 || exit 1
cases=()
(pack packed && sleep 3 && rm -r packed) &
cases+=($!)
(rm live/notes && sleep 1 && pack live) &
cases+=($!)
(for name in 1 2 3; do touch turns/$name && sleep 1.2 && rm turns/$name; done && touch turns/last && sleep 1.2 && rm -r turns) &
cases+=($!)
(slow_rm paused 2.5 && rm -r paused) &
cases+=($!)
during_slow_rm logged 2.5 append &
cases+=($!)
during_slow_rm busy 2.5 make_file busy/out 0 &
cases+=($!)
during_slow_rm seldom 2.5 make_file seldom/out 0.9 &
cases+=($!)
(pack long && for _ in {1..16}; do make_file long/db 0.2; done && sleep 1.2 && rm -r long) &
cases+=($!)
for pid in "${cases[@]}"; do wait "$pid" || exit 1; done

ends 0 'seems to have removed them: 1' undelete packed && has_names packed 'db db/packed db/refs' &&
	ends 0 'files 0' undelete packed
ok "what a program removed seconds before an rm -r stays deleted, also at a second run" $?
ends 0 'files 1,' undelete --since "$(sed -n "s/.*--since '\(.*\)'/\1/p" "$W/said")" packed && [ -e packed/db/refs/loose ]
ok "the option in the message brings it back" $?
ends 0 'seems to have removed them: 1' undelete live && has_names live 'db db/packed db/refs notes'
ok "in a tree that exists, a program's directory stays as the program left it" $?
ends 0 '' undelete long && [ -e long/db/packed ] && [ ! -e long/db/refs/loose ]
ok "a short rest is enough after long work" $?
ends 0 '' undelete turns && has_names turns 'last stays'
ok "files that were made and removed in turn do not come back together" $?
ends 0 '' undelete paused && has_names paused '1 2 3 4'
ok "an rm -r with pauses of seconds comes back whole" $?
ends 0 '' undelete logged && has_names logged '1 2 3 4 log'
ok "also beside a program that writes a log" $?
ends 0 'files were made during the deletion' undelete busy && ls busy/{1..4} busy/out/tmp.* >/dev/null
ok "and beside one that makes files, with a warning" $?
ends 0 '' undelete seldom && ls seldom/{1..4} >/dev/null
ok "also if that program pauses between its files" $?
cd / || exit
