#!/usr/bin/env bash
# init and join give a node its role, and a replacement inherits it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

empty_world 3
n1=10.77.7.1
role_of() { sed -n "/^node \"n$1\"/,/^}/s/.*role = \"\(.*\)\"/\1/p" "$W/n1/data/members.conf"; }
has_role() { [ "$(role_of "$1")" = "$2" ]; }

as_node 1 init --keep-all && as_node 2 join --witness $n1 "$(token_in "$W/said1")" &&
	wait_until 10 has_role 1 keep-all && wait_until 10 has_role 2 witness
ok "a witness joins a new cluster of one node, which keeps all" $?
token=$(on 1 invite -q)
refuses 'at most half of the nodes' on 3 join --name n3 --witness $n1 "$token" && is_empty 3 &&
	refuses 'exclude each other' on 3 join --witness --keep-all $n1 "$token"
ok "a second witness is refused, and so are two roles" $?
as_node 3 join $n1 "$token" && has_role 3 ''
ok "the token still admits a data node" $?
crash 2
rm -rf "${W:?}"/n2/*
wait_until 30 as_node 2 join --replace $n1 "$(on 1 invite -q)" && grep -q 'role is witness' "$W/said2" &&
	wait_until 10 has_role 2 witness
ok "an empty host that replaces the witness is one" $?
