#!/usr/bin/env bash
# A copy by `cp DIR/*` survives the same damage as DIR, and globs that give index
# files too are understood (B1a).
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((24720 + $$ % 5 * 10))

if [ "$(id -u)" != 0 ]; then
	skip "backup_copy_test" "needs root"
	exit
fi

before_end() { umount -l "$W/compact" 2>/dev/null; }
a() { raftfs -d "$W/a" "$@" >"$W/out" 2>"$W/err"; }
archive() { printf '%s\n' "$1"/*.tar | sed -n "$2p"; } # dir number
hide() { for file in "$1"/*.tar; do mv "$1/index-${file##*/}.idx" "$1/.${file##*/}.index" || return; done; }

day() { # number, bytes of a file
	for i in {1..12}; do head -c "$2" /dev/urandom >"src/day$1-$i"; done
	a put src/day"$1"-* /src && a backup schedule run &&
		if [ "$1" = 1 ]; then a backup plain/1.tar; else a backup --since "plain/$(($1 - 1)).tar" "plain/$1.tar"; fi
}
harm() { # file how
	case $2 in
	cut) truncate -s -64K "$1" ;;
	missing) rm "$1" ;;
	zeroed) dd if=/dev/zero of="$1" bs=64K count=1 conv=notrunc status=none ;;
	beheaded) tail -c +4097 "$1" >"$1.rest" && mv "$1.rest" "$1" ;;
	esac
}
# Prints the names of the files that come back with their content.
survivors() { # dir
	rm -rf got && mkdir got && raftfs backup export "$1" - 2>"$W/err" | tar -x -C got 2>/dev/null
	for file in src/*; do ! cmp -s "$file" "got/tree/$file" || echo "$file"; done
}

cd "$W" && mkdir src compact plain && mount -t tmpfs disk compact &&
	raftfs cluster up --nodes 1 --dir "$W/a" --base-port $PORT >/dev/null && a mkdir /src && a backup schedule "$W/compact" &&
	day 1 200K && day 2 100 && hide compact && hide plain || exit 1

truncate -s 0 plain/.foreign.index
cp -a plain old && harm old/1.tar cut && [ "$(survivors old | wc -l)" -ge 23 ]
ok "the hidden index files of earlier releases are used" $?
day 3 20K && [ "$(find compact plain -name '.*.index')" = plain/.foreign.index ]
ok "the next backup makes them visible" $?

for dir in compact plain; do
	for row in '1 cut 35' '2 cut 24' '3 cut 32' '1 missing 24' '2 missing 24' '1 zeroed 35' '2 zeroed 24' '1 beheaded 24'; do
		read -r number how least <<<"$row"
		rm -rf original copy && mkdir copy && cp -a $dir original && cp $dir/* copy &&
			harm "$(archive original "$number")" "$how" && harm "$(archive copy "$number")" "$how" &&
			survivors original >expected && survivors copy >found && cmp expected found && [ "$(wc -l <found)" -ge "$least" ]
		ok "$dir, archive $number $how: the copy gives the same files as the original, at least $least of 36" $?
	done
	a backup verify $dir/* && [ "$(grep -c ': whole: ' out)" = 3 ] && a backup list --json $dir/* && [ "$(jq length out)" = 3 ] &&
		a restore --into /$dir $dir/* && a cat /$dir/src/day3-1 && cmp out src/day3-1 &&
		a backup export $dir/* $dir.tar && a backup verify "$(printf '%s\n' $dir/index-* | tail -n 1)"
	ok "$dir: verify, list, restore and export take DIR/*" $?
done
