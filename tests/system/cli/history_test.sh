#!/usr/bin/env bash
# raftfs history: for root, other users and a remote client, in the window and in snapshots.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
TOP= # only the top of the tree has a past
world 2 1
extra_conf="client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/export squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
sed "s/^self.*/self = far/; s|/n1/node.key|/far.key|" "$W/n1/raftfs.conf" >"$W/far.conf"
start 1
wait_until 60 serving
cp "$B/raftfs" "$W/raftfs" && chmod a+x "$W" "$W/n1"

root() { rfs 1 "$@"; }
user() { (cd "$W" && setpriv --reuid "$1" --regid "$1" --clear-groups ./raftfs -s n1/run/files.sock "${@:2}"); }
ann() { user 1001 "$@"; }
bob() { user 1002 "$@"; }
far() { in_node 2 timeout 120 "$B/raftfs" -c "$W/far.conf" "$@"; }

step() { sleep 0.12; }
put() { echo "$3" | "$1" put - "$2" && step; } # who path text
prints() {                                     # text command...
	local said
	said=$("${@:2}" | xargs)
	[ "$said" = "$1" ] || ! echo "${*:2}: $said"
}
fails_with() { # text command...
	! "${@:2}" >"$W/out" 2>&1 && grep -q "$1" "$W/out" && return 0
	cat "$W/out"
	return 1
}
# Each reads the file by the AT of each line of the table.
versions() { # who path
	local at fate
	"$1" history "$2" | while read -r _ _ _ at fate _; do
		[ -z "$fate" ] || [ "$fate" = current ] || echo "$("$1" cat --at "$at" "$2" 2>/dev/null):$fate"
	done
}
deleted() { # who path
	local at path
	"$1" history "$2" 2>/dev/null | while read -r _ _ _ at path; do
		case $path in
		*/) echo "$path" ;;
		/*) echo "$path:$("$1" cat --at "$at" "$path" 2>/dev/null)" ;;
		esac
	done
}

root mkdir /d && put root /d/f zero && root history /d/f 2>&1 | grep -q 'There is no window, and no snapshot' &&
	fails_with "no snapshot shows it" root history /nothing && fails_with "give one PATH" root history
ok "without a past, it says so" $?

root snapshot create first && put root /d/f lost && put root /d/f one && root snapshot create second &&
	root rm /d/f && prints "zero:changed one:deleted" versions root /d/f && prints "/d/f:one" deleted root /
ok "snapshots alone have versions" $?

root snapshot window 1h --step 100ms >/dev/null && put root /d/f two && put root /d/f three &&
	put root /d/new four && root mv /d/new /d/f && step && root mv /d /e && step &&
	root mkdir /d && put root /d/f five && root rm -r /d && step && root mkdir /d && put root /d/f six &&
	prints "zero:changed one:deleted two:changed three:replaced four:renamed five:deleted" versions root /d/f
ok "a path has its versions across saves, deletions and other parents" $?

at=$(root history --json /d/f | jq -r '.versions[] | select(.size == 6).at') &&
	root snapshot restore --to /back "$at" /d/f &>/dev/null && prints three root cat /back &&
	root history --json /d/f | jq -e '.versions | map(.size) == [5, 4, 4, 6, 5, 5, 4] and
		.[0].at == "first" and .[6].fate == "current"' >/dev/null
ok "snapshot restore takes the time of a line" $?

root ln -s e /link && prints "four" root cat /link/f && root history --json /link/f | jq -e '.path == "/e/f"' >/dev/null &&
	fails_with "path of the present" root history /.raftfs/snapshots/first/d
ok "a symbolic link above the file is followed" $?

mount_tree "$W/n1/run/files.sock" "$W/m"
mkdir -p "$W"/m/p/{keep/deep,tree/sub} && touch "$W"/m/p/tree/sub/{1..600} && put root /p/keep/deep/x x &&
	put root /p/moved y && sync "$W/m/p" && step && mv "$W"/m/p/{moved,keep/} && rm "$W/m/p/keep/deep/x" &&
	root ls /p/keep/deep && step && rm -r "$W/m/p/tree/sub/"1* && step && mv "$W"/m/p/{keep,kept} &&
	prints $((1 + 111)) eval 'root history --json /p | jq ".deleted | length"' && rm -r "$W/m/p/tree" &&
	prints "/p/keep/deep/x:x /p/tree/" deleted root /p && prints "/p/keep/deep/x:x /p/tree/" deleted root "$W/m/p" &&
	prints 601 eval 'root history --json /p/tree/sub | jq ".deleted | length"'
ok "a deleted tree is one line, and a rename is none" $?

root mkdir /export && put root /outside secret && put far /f inside && put far /g g && far rm /f &&
	root mv /outside /export/g && step && prints "/f:inside" deleted far / && prints "g:replaced" versions far /g &&
	root mkdir /was && put root /was/hidden h && root rm /was/hidden && step && root mv /was /export/now && step &&
	prints "/f:inside" deleted far / && prints "/export/f:inside /was/hidden:h" deleted root /export &&
	fails_with "shows it" far history /../outside
ok "a remote client sees the past of its export, and no more" $?

root snapshot window default >/dev/null
step() { sleep 0.52; }
root mkdir /shared && root chmod 1777 /shared && ann mkdir /shared/own && ann chmod 700 /shared/own &&
	echo 0 | ann put - /shared/own/x && echo b | bob put - /shared/b && put ann /shared/a 1 &&
	put ann /shared/a 2 && ann rm /shared/a /shared/own/x && bob rm /shared/b &&
	prints "1:changed 2:deleted" versions ann /shared/a && prints "/shared/a:2 /shared/own/x:0" deleted ann /shared &&
	prints "/shared/b:b" deleted bob /shared && fails_with "shows it to this user" bob history /shared/a &&
	bob history /shared 2>&1 | grep -q 'left out: 1' && fails_with "denied" bob history /shared/own
ok "in the default window, users see their own files only" $?

root snapshot window 1h --step 100ms >/dev/null
step() { sleep 0.12; }
read_listed() { awk '/changed/ { print $4 }' "$W/listed" | while read -r at; do root cat --at "$at" /twice; done; }
before=$(date -u +%FT%T.%NZ) && step && put root /twice a && put root /twice b && put root /twice c &&
	root --yes clock set "$before" >/dev/null && put root /twice d && root history /twice >"$W/listed" &&
	for _ in {1..8}; do put root /other x; done && grep -q " moment-[0-9]" "$W/listed" &&
	prints "a b c" read_listed
ok "a line stays right when cluster time passes its time again" $?
