#!/usr/bin/env bash
# A copy of a node's machine beside the node, and a node that is off while the others renew their keys.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

empty_world 4
n1=10.77.7.1
invite() { on 1 invite -q; }
votes() { on 1 members | grep -q "\bn$1 .*voter"; } # N
writes() { on "$1" put "$W/large" /large 2>/dev/null; } # N
rekey() { on "$1" rekey >"$W/said$1" 2>&1 && adopt "$1"; } # N
copy_n3() {
	rm -r "$W/n4" && cp -a "$W/image" "$W/n4" && sed -i "s|$W/n3/|$W/n4/|" "$W/n4/raftfs.conf"
}
both_refuse() { # N
	grep -q 'peer n3: .*is a clone' "$W/n$1/log" && grep -q 'storaged n3: .*is a clone' "$W/n$1/log"
}
halt() { # N, whose supervisor may be no child of this shell
	local pid=${supervisor_pid[$1]}
	crash "$1" && wait_until 5 process_ended "$pid"
}

head -c 200K /dev/urandom >"$W/large"
as_node 1 init && as_node 2 join $n1 "$(invite)" && as_node 3 join $n1 "$(invite)" || exit 1
on 1 config diff "$W"/n[12]/raftfs.conf >/dev/null && on 1 config diff "$W"/n[23]/raftfs.conf >/dev/null
ok "the files of init and join differ in nothing that must agree" $?

# --- slips while a node is off
halt 3
key=$("$B/raftfs" keygen "$W/other.key" | awk -F '"' '{ print $2 }')
wait_until 20 writes 1 && wait_until 20 all_say '2 of 3' &&
	refuses 'the majority needs' on 1 members update n2 --address 10.77.7.22 &&
	refuses 'the majority needs' on 1 members update n2 --key "$key"
ok "an update does not cut off a node that the majority needs" $?
goes_on() { refuses 'it continues' on 1 members "$@" --timeout 1ms; }
adds() { goes_on add n9 --address 10.77.7.9 --key "$key"; }
is_added() { adds && grep -q 'not connected' "$W/out"; }
wait_until 10 is_added && adds && goes_on promote n9 && on 1 members remove n9 >/dev/null 2>&1
ok "an interrupted addition can be repeated" $?
cp "$W/n1/raftfs.conf" "$W/good.conf"
sed -i 's/address = "10.77.7.1"/address = "10.77.7.11"/' "$W/n1/raftfs.conf"
refuses refused "$B/raftfs-supervisor" --reload "${supervisor_pid[1]}" && grep -q 'cannot move' "$W/n1/log"
ok "a reload does not pretend to move the node" $?
cp "$W/good.conf" "$W/n1/raftfs.conf"

# --- keys
on 4 join $n1 "$(on 1 client add -q away /)" >/dev/null && rekey 2 && rekey 1 || exit 1
wait_until 20 refuses 'raftfs rekey CLIENT' on 4 -t 1 ls /
ok "a client that has missed the new keys is told how to return" $?
for n in 1 2; do
	halt $n && mv "$W/n$n/node.key.history" "$W/history$n" && start $n
done
start 3
advice='got new keys, .* on n3: [^ ]*raftfs join --replace'
wait_until 20 status_says 1 "$advice" && wait_until 20 status_says 3 "$advice"
ok "if the new keys are not signed, both sides tell the absent node how to return" $?
stop 1 && mv "$W/history1" "$W/n1/node.key.history" && start 1 && wait_until 20 writes 3
ok "with the signature of one old key, it returns by itself" $?

# --- a clone that does not run
stop 3 && cp -a "$W/n3" "$W/image" && start 3 && wait_until 20 writes 3 && copy_n3 || exit 1
refuses 'is a clone of n3' on 4 rekey && cmp "$W"/n[34]/node.key
ok "rekey on a clone is refused" $?
wait_until 20 status_says 1 '3 of 3' &&
	refuses 'another --name' on 4 join --replace --force $n1 "$(invite)" && votes 3
ok "a clone does not take its node's place, even by force" $?
on 4 leave >"$W/said4" 2>&1 && ! grep -E 'members remove|n3 has left' "$W/said4" && votes 3
ok "a clone leaves alone" $?

# --- a clone that runs
copy_n3 && start 4
expect_fault NODE_CLONED n3
wait_until 10 all_say 'at 10.77.7.4' && wait_until 10 status_says 4 '^shut out: .* clone of n3' &&
	wait_until 10 both_refuse 1 && wait_until 10 writes 3
ok "all name the clone's address, and the node goes on" $?
refuses 'is a clone of n3' on 4 rekey && refuses 'is a clone of n3' on 4 members rescue
ok "the clone neither renews the key nor goes on alone" $?
stop 2 && : >"$W/n2/log" && start 2 && wait_until 20 both_refuse 2 && wait_until 20 writes 3
ok "a peer that restarts chooses the node" $?
stop 3 && wait_until 20 status_says 1 '2 of 3' && wait_until 20 writes 1 && sleep 2 &&
	wait_until 10 status_says 4 '^shut out' && wait_until 10 has_fault 1 NODE_CLONED n3
ok "the clone stays named while its node is down" $?
wait_until 20 refuses 'would remove that node' on 4 join --replace $n1 "$(invite)" && votes 3
ok "join itself spares the node, if the asked member would remove it" $?
start 3 && wait_until 20 writes 3 && wait_until 20 status_says 4 '^shut out'
ok "the node gets its place back after its own restart" $?
wait_until 20 status_says 1 '3 of 3' && as_node 4 join --replace $n1 "$(invite)" && votes 3 && votes 4 &&
	wait_until 20 eval '! has_fault 1 NODE_CLONED n3'
ok "under another name, the clone becomes a further node" $?
