#!/usr/bin/env bash
# The commands of the user's manual work, and so do its links once it is installed.
#
# Each line of a block marked "sh" runs as it stands, but for the places of this
# test: /mnt, /srv/old and the configuration. tests/lint/manual.txt lists the other blocks.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh
PORT=$((26600 + $$ % 300 * 3))

before_end() { fusermount3 -u -z "$W/mount" 2>/dev/null; }

commands() { awk '/^```/ { inside = $0 == "```sh"; next } inside' "$1"; } # page

run_page() { # page
	local line here
	while IFS= read -r line; do
		here=${line//\/mnt/$W/mount}
		here=${here//\/srv\/old/$W/old}
		here=${here//\/etc\/raftfs\/raftfs.conf/$CONF}
		here=${here/#raftfs /raftfs -c $CONF }
		timeout 60 bash -c "$here" </dev/null >"$W/err" 2>&1
		ok "$1: $line" $?
	done < <(commands "$1")
	! mountpoint -q "$W/mount" || umount "$W/mount"
}

# Prints each link in the pages below a directory whose file or heading is missing.
broken_links() { # directory
	local page link target
	while read -r page; do
		while read -r link; do
			target=${page%/*}/${link%%#*}
			[[ $link != '#'* ]] || target=$page
			if [ ! -f "$target" ]; then
				echo "$page: $link"
			elif [[ $link == *'#'* ]]; then
				sed -n 's/^#\+ //; T; s/[^[:alnum:]_ -]//g; s/ /-/g; p' "$target" |
					grep -qixF -- "${link#*#}" || echo "$page: $link"
			fi
		done < <(grep -oP '(\]\(|src=")\K[^):"]+(?=[)"])' "$page")
	done < <(find "$1" -name '*.md')
}

DOC=$W/root/usr/share/doc/raftfs
env -u MAKEFLAGS make -s DESTDIR="$W/root" PREFIX=/usr install-doc >"$W/err" 2>&1 &&
	diff -r docs "$DOC/docs" >"$W/err"
ok "the whole manual is installed" $?
broken_links "$DOC" >"$W/err"
[ ! -s "$W/err" ]
ok "its links lead to files and headings" $?
mkdir "$W/sample"
echo '[a](NONE.md) [b](LIMITS.md#none) [c](LIMITS.md#limits)' >"$W/sample/A.md"
echo '# Limits' >"$W/sample/LIMITS.md"
[ "$(broken_links "$W/sample" | wc -l)" = 2 ]
ok "a missing file or heading would be found" $?
for page in docs/*.md; do
	[ "$page" = docs/README.md ] || grep -qF "](${page#docs/}" docs/README.md || echo "$page"
done >"$W/err"
[ ! -s "$W/err" ]
ok "the table of contents has every page" $?

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	skip "the commands of the manual" "they need root and /dev/fuse"
	exit
fi
mkdir -p "$W/mount" "$W/old/src"
echo 'int main;' >"$W/old/src/main.c"
ln "$W/old/src/main.c" "$W/old/hard"
ln -s src/main.c "$W/old/soft"
CONF=$W/c/n1/raftfs.conf
raftfs cluster up --nodes 3 --dir "$W/c" --base-port "$PORT" >"$W/err" 2>&1
ok "a cluster to try the commands on" $?
timeout 60 sh -c "until raftfs -c '$CONF' status; do sleep 0.2; done" >"$W/err" 2>&1
ok "it is healthy" $?

# Prints the lines of `raftfs clock` that do not vary: headings, and the node's quality.
clock_outline() { awk '$1 == "node" { print } $2 == "SYNCED" { print $2 }'; }
clock_is_as_shown() {
	local commands
	commands=$(manual_block TIME.md 'Cluster time' 1) &&
		timeout 60 bash -ec "${commands//raftfs /raftfs -c $CONF }" >"$W/clock" &&
		diff <(manual_block TIME.md 'Cluster time' 2 | clock_outline) <(clock_outline <"$W/clock")
}
clock_is_as_shown >"$W/err" 2>&1
ok "TIME.md: raftfs clock prints what the page shows" $?

raftfs -c "$CONF" metrics | grep -oP '^raftfs_clock_\K\w+' >"$W/series"
sed -n '/^## Metrics/,/^## /p' docs/TIME.md | grep -o '^| `[^|]*' | grep -oE '\w+' >"$W/listed" &&
	! grep -vxFf "$W/series" "$W/listed" >"$W/err"
ok "TIME.md: a node has each listed metric" $?

before=$passed
for page in docs/*.md; do run_page "$page"; done
[ $((passed - before)) -gt 25 ]
ok "there were commands" $?
