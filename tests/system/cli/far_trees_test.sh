#!/usr/bin/env bash
# The commands for trees take far fewer round trips than the tree has files or directories.
# Host 2 is a client behind a link that counts them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/cable.sh

TOP= # the test chooses the directory of its client
world 2 1
# On a shorter link, a busy host could not keep its requests coming, and would need more trips.
cable_start 100 'allow = rw:/' && rfs 1 mkdir /top && rfs 1 chmod 777 /top || exit 1

far() { in_node 2 timeout 120 "$B/raftfs" -c "$W/far.conf" "$@"; }

# With 16 requests at a time, the 2,000 files would take 125 round trips.
mkdir -p "$W/source"/p{1..10}/d{1..20} && for dir in "$W/source"/p*/d*; do
	for name in f{1..10}; do echo "$dir/$name" >"$dir/$name"; done
done
wait_until 20 far ls / >/dev/null && takes_below 110 far put -r "$W/source" /top/t
ok "put -r keeps the link busy" $?
takes_below 110 far get -r /top/t "$W/copy" && diff -r "$W/source" "$W/copy"
ok "so does get -r" $?
takes_below 30 far du /top/t && diff "$W/out" <(rfs 1 du /top/t) && [ "$(wc -l <"$W/out")" = 211 ]
ok "du reads the 211 directories ahead" $?
# shellcheck disable=SC2012 # the order of ls is the subject
takes_below 30 far ls -R /top/t && diff <(sed -n 's|^/top/t\(.*\):$|\1|p' "$W/out") \
	<(cd "$W/source" && LC_ALL=C ls -R | sed -n 's|^\.\(.*\):$|\1|p')
ok "so does ls -R, and keeps its order" $?

# The client's root is squashed, so it may not read the closed directory.
mkdir -p "$W/odd"/{a,b/long,c/closed/inner,d/.hidden/inner,e} && touch "$W/odd/b/long"/{1..1100} "$W/odd/e/last" &&
	rfs 1 put -r "$W/odd" /top/odd && rfs 1 chmod 700 /top/odd/c/closed || exit 1
! far ls -R /top/odd >"$W/out" 2>"$W/errors" && [ "$(grep -cx '[0-9]*[0-9]' "$W/out")" = 1100 ] && grep -qx last "$W/out" &&
	! grep -q inner "$W/out" && [ "$(grep -c 'closed.*denied' "$W/errors")" = 1 ]
ok "long, closed and hidden directories are listed as without reading ahead" $?
takes_below 110 far rm -r /top/t && ! rfs 1 stat /top/t 2>/dev/null
ok "rm -r keeps the link busy" $?
