#!/usr/bin/env bash
# The commands that change roles, and those that must respect them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

says() { "${@:2}" >"$W/out" 2>&1 && grep -q -- "$1" "$W/out" || ! cat "$W/out"; } # text command...
has() { on 1 members --json | jq -e ".[] | select(.name == \"$1\") | $2" >/dev/null; } # name condition
change() { wait_until 10 on 1 members "$@"; } # the change before may not be committed yet
holds_data() { [ -n "$(find "$W/n$1/data" -path '*chunks*' -type f -size +500k)" ]; } # N
holds_none() { ! holds_data "$1"; }
reads() { rfs "$1" cat /file | cmp - "$W/file"; } # N

world 4 3
for conf in "$W"/n[1-4]/raftfs.conf; do
	sed -i '/^node "n3"/,/^}/d' "$conf"
	echo "node n3 { id = 3 address = 10.77.7.3 role = witness $(<"$W/n3/key.line") }" >>"$conf"
done
start 1 2 3
head -c 3M /dev/urandom >"$W/file"
wait_until 30 serving && rfs 1 put "$W/file" /file || exit 2

says '^n3 .* witness  *10.77.7.3' on 1 members && has n3 '.data_role == "witness"' && has n1 '.data_role == "data"'
ok "members lists the roles" $?
refuses 'data node' on 1 members role n2 witness && refuses 'data, witness or keep-all' on 1 members role n2 arbiter
ok "a majority cannot become witnesses" $?
refuses 'n3 is a witness, which counts as no copy' on 1 members remove n2 && grep -q 'Add a data node' "$W/out"
ok "one of two data nodes cannot leave" $?
refuses 'cannot replace a data node' on 1 members replace --force n2 n4 --role witness --config "$W/n4/raftfs.conf" &&
	has n2 .seen.voter
ok "a witness cannot replace a data node, not even by force" $?
change replace n3 n4 --config "$W/n4/raftfs.conf" --no-wait && has n4 '.data_role == "witness"' &&
	change update n4 --time-port 7200 && has n4 '.data_role == "witness"' && change remove n4
ok "a replacement inherits the role, and an update keeps it" $?
key=$(grep -o '"[^"]*"' "$W/n4/key.line" | tr -d '"')
wait_until 10 on 1 members add x --learner --role keep-all --address 10.77.7.4 --key "$key" &&
	has x '.data_role == "keep-all"' && change remove x
ok "add takes a role" $?

mkdir "$W/backups"
refuses 'use a data node, such as n1' on 3 backup "$W/b.tar" && [ ! -e "$W/b.tar" ] &&
	refuses 'on a data node' on 3 backup schedule --root-disk "$W/backups" &&
	"$BESIDE" "$B/raftfs" -s "$(sockets_from 3)" backup "$W/b.tar" >/dev/null
ok "only a data node makes backups" $?
on 3 snapshot schedule hourly=2 >/dev/null && says created on 3 snapshot run --json
ok "a witness makes scheduled snapshots" $?

says 'has the role data' on 1 members role n3 data && wait_until 20 holds_data 3 && reads 3 &&
	on 1 members >"$W/list" && ! grep -q data-role "$W/list" && refuses 'no witness' on 1 members one-copy on
ok "a witness that becomes a data node fetches the data" $?
on 3 backup schedule --root-disk "$W/backups" >/dev/null && wait_until 10 says 'n3 makes' on 1 backup schedule show &&
	refuses 'scheduled backups' on 1 members role n3 witness && on 3 backup schedule off >/dev/null
ok "the node of the scheduled backups does not become a witness" $?
change role n3 witness && wait_until 30 holds_none 3 && for_each reads 1 2 3
ok "as a witness again it drops the data, and all nodes still read it" $?

stop 2
wait_until 20 serving && says 'lost if that disk fails' on 1 members one-copy on && has n3 .one_copy &&
	change one-copy off && has n3 '.one_copy | not' && change one-copy on &&
	start 2 && wait_until 30 has n3 '.one_copy | not'
ok "one-copy ends by command, and by itself" $?

# The witness is excused, and has the second copy of one file.
stop 2
wait_until 20 serving && rfs 1 put "$W/file" /late && change one-copy on && wait_until 10 has n3 .one_copy
cut 1 3
offers_rescue() { on "$1" members rescue 2>&1 | grep -q "$2"; } # N text
wait_until 20 offers_rescue 1 'The witness n3 may have data' && offers_rescue 1 'had not fetched it\|only the others have'
ok "the rescue of a data node warns of missing data, and names the witness that it gives up" $?
stop 1
wait_until 20 offers_rescue 3 'n3 is a witness, and has only' && refuses 'add --force' on 3 members rescue --give-up n1,n2
ok "a rescue refuses a witness" $?
is_data_node() { on 3 members --json | jq -e '.[0] | .data_role == "data" and .seen.voter and (.one_copy | not)'; }
says 'cluster of its own' on 3 members rescue --give-up n1,n2 --force && wait_until 10 is_data_node &&
	wait_until 20 rfs 3 put "$W/file" /new && rfs 3 cat /late | cmp - "$W/file" &&
	fails_as '[13]' 'no node has a sound copy|timed out|cannot be transferred' rfs 3 -t 2 cat /file >/dev/null
ok "by force it becomes a data node, with the data that it had" $?
grep -q 'role' "$W/n3/data/members.conf"
[ $? = 1 ]
ok "its members.conf has no role any more" $?
