#!/usr/bin/env bash
# raftfs undelete tells the last deletion from earlier ones by a pause of 30 s, in the window and between snapshots.
# shellcheck source=tests/system/lib/undelete.sh
. "$(dirname "$0")/../lib/undelete.sh"

cd "$M" && mkdir daily slow gone live since && touch daily/{old,new} slow/{first,last} {gone,live,since}/{old,new} \
	{gone,live}/.new.swp && r snapshot create first >/dev/null && rm daily/old && sleep 1 &&
	wait_until 20 r snapshot window default && touch gone/.old.swp && next_step && rm gone/{old,.old.swp} since/old &&
	next_step && rm live/old && next_step && touch mark && next_step && touch mark || exit 1
sleep 31
rm slow/first live/new since/new && r snapshot create second >/dev/null && next_step &&
	rm -r daily slow gone live/.new.swp || exit 1

ends 0 'deleted earlier: 1' undelete gone && has_names gone '.new.swp new'
ok "what was deleted long before an rm -r stays deleted, and is counted" $?
ends 0 'deleted earlier: 1' undelete live && has_names live '.new.swp new' && ends 0 'files 0' undelete live
ok "a directory that exists gets its last deletion back, also at a second run" $?
ends 0 'files 1,' undelete gone/old && ends 0 'files 1,' undelete --all live && has_names live '.new.swp new old'
ok "an earlier file comes back by its name, or by --all" $?
ends 1 'before the time' undelete --since -20s since/old && ends 0 'files 1,' undelete --since -20s since &&
	ends 0 'files 1,' undelete --since -1h since && has_names since 'new old'
ok "--since chooses by the time of the deletion" $?

r snapshot window off >/dev/null && touch mark || exit 1
ends 0 '' undelete slow && has_names slow 'first last'
ok "an rm -r comes back whole if a snapshot was made in its middle" $?
ends 0 'deleted earlier: 1' undelete daily && has_names daily new
ok "a file that went long before that snapshot does not" $?
cd / || exit
