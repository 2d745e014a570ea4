#!/usr/bin/env bash
# raftfs undelete and history say when the window has lost the start of a deletion, and only then.
# shellcheck source=tests/system/lib/undelete.sh
. "$(dirname "$0")/../lib/undelete.sh"

LOST='no longer kept'
HINT='raftfs snapshot restore TIME PATH'
fill() { for name; do mkdir -p "$(dirname "$name")" && echo "$name" >"$name" || return; done; } # files
is_whole() { ends 0 '' r history "/$1" && ! grep "$LOST" "$W/said" && ends 0 "$2" undelete "$M/$1" && ! grep "$LOST" "$W/said"; }
is_half() { ends 0 "$LOST" r history "/$1" && ends 1 "$LOST" undelete "$M/$1" && grep -q "$2" "$W/said"; } # path text

mkdir "$W/fast" && mounts+=("$W/fast") && "$MOUNT" -o fast "$SOCKET" "$W/fast" && cd "$M" &&
	wait_until 20 r snapshot window default >/dev/null && fill {saved,newer}/{1..3} && r snapshot create monday >/dev/null &&
	fill newer/{4,5} {flat,live,gone,logged,crowded}/{1..4} deep/a/{x,y}/{1,2} calm/{1,sub/2} edited/1 used/1 logged/log &&
	fill synced/{a,z}/1 unlocked/{1,sub/2} && mkdir calm/empty && cp -a calm copied &&
	(cd "$W/fast" && fill {fast-half,fast-calm}/{1..4} fast-calm/sub/5 && sync .) && next_step || exit 1
rm -r {flat,live,logged,saved}/{1,2} newer/{1,4} deep/a/x gone/* used/1 "$W/fast/fast-half/"{1,2} && sync "$W/fast" &&
	rm synced/a/1 unlocked/1 && touch -d 2020-01-01 synced/a && chmod -R u+w unlocked &&
	echo new >edited/.1 && mv edited/.1 edited/1 && sleep 0.01 && echo more | tee -a logged/log >>calm/1 &&
	r snapshot forget >/dev/null && rm -r synced/z/1 unlocked flat live/* deep logged saved newer calm copied edited fast-{half,calm} || exit 1

is_half flat 'files 2,' && has_names flat '3 4' && ends 1 "$LOST" undelete flat
ok "the rest of a deletion comes back, and both commands say that its start is lost" $?
is_half deep /deep/a && is_half live 'files 2,' && is_half logged 'files 3,' && is_half fast-half 'files 2,' &&
	ends 0 "$LOST" r history / && [ "$(r history --json /live | jq .incomplete)" = true ]
ok "also for a lost subdirectory, in a directory that stays, beside a log, and from a fast mount" $?
is_half synced /synced/a && is_half unlocked 'files 1,'
ok "also after a program has set the times or modes of the directories, as rsync and chmod -R do" $?
is_half gone 'nothing was brought back' && grep -q "$HINT" "$W/said"
ok "a deletion that is lost as a whole is reported too" $?
is_half newer 'newer than the last snapshot' && is_whole saved 'files 3,'
ok "a snapshot replaces the lost start, unless files were made after it" $?
is_whole calm 'files 2,' && is_whole copied 'files 2,' && is_whole edited 'files 1,' && is_whole fast-calm 'files 5,'
ok "a whole deletion at the start of a young window gets no warning" $?
fill used/2 && next_step && rm -r used && ends 0 'files 1,' undelete "$M/used"
ok "nor does a directory that got a new file after its earlier removal" $?
ends 0 'are back already' undelete calm && grep -q "$HINT" "$W/said" && fill fresh/1 &&
	ends 0 'neither a snapshot nor the window shows a deleted file' undelete fresh && grep -q "$HINT" "$W/said" &&
	ends 1 "$HINT" undelete fresh/1
ok "an undelete that brings nothing back says why, and names the command for overwritten files" $?
fill site/1 && next_step && rm site/1 && next_step && mv site site.old && next_step && mkdir site &&
	ends 1 'a directory above it was renamed' undelete site/1 && ends 1 "long: name too long" undelete "$(printf %0300d 0)long"
ok "it names a renamed directory, and a name that is too long" $?
mkdir -p stopped && mkdir -m 1700 stopped/dir && ends 1 "$LOST: /stopped/dir has the mode 1700" undelete stopped
ok "a run that repeats an interrupted one says if the rest has gone meanwhile" $?

# A program makes files all the time, so the directory's mtime in the oldest tree shows no removal.
sleep 1 && rm crowded/1 && fill crowded/a && r snapshot forget >/dev/null || exit 1
for name in crowded/{2..4}; do rm "$name" && fill "$name-a" && next_step && fill "$name-b" || exit 1; done
ends 1 "perhaps $LOST: /crowded" undelete "$M/crowded" && [ -e crowded/2 ]
ok "new files in the directory do not hide a loss" $?
cd / || exit
