#!/usr/bin/env bash
# A leader behind a thin link, or one that drops large packets, hands over. The
# status names the link and the cause, also a follower's, until the link is well.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. "$(dirname "$0")/../lib/faults.sh"

# An idle cluster seldom measures rates.
while_writing() { # command...
	echo data | rfs 3 -t 2 put - /file
	"$@" || { sleep 0.4 && false; }
}
# Without --force, which would keep the lead there.
takes_lead() { leads "$1" || { rfs 3 leader transfer "n$1" && false; }; }
is_refused() { rfs 3 leader transfer "n$1" 2>&1 | grep -q 'network link'; }
has_yielded() { # N
	status_says "$1" 'its network link' --json && [[ $(leader_by 3) = [^$1] ]]
}
links_are_well() { status_says 3 '^healthy' && ! grep -q LINK_ "$W/status.3"; }

world 3
start 1 2 3
wait_until 60 serving && wait_until 60 while_writing takes_lead 1
ok "n1 leads" $?

in_node 1 tc qdisc add dev eth0 root tbf rate 5mbit burst 8k latency 100ms
wait_until 90 while_writing has_yielded 1
ok "with a thin link it hands over" $?
expect_fault LINK_SLOW n1 3
wait_until 30 status_says 3 'link from n1 to n3 carries only'
ok "the status names the direction" $?
wait_until 30 is_refused 1
ok "the lead does not go back" $?
in_node 1 tc qdisc del dev eth0 root
wait_until 90 links_are_well && wait_until 60 while_writing takes_lead 2
ok "the fault ends, and n2 leads" $?

in_node 2 nft add rule inet cut loss meta length '>' 1496 drop
wait_until 90 has_yielded 2
ok "behind an MTU black hole it hands over" $?
expect_fault LINK_LOSSY n2 3
wait_until 30 status_says 3 'link from n3 to n2 drops large packets'
ok "the status names the MTU" $?

heal
lossy 2 10
wait_until 90 while_writing status_says 3 'n2: the link between .* loses'
ok "the status names a follower's lossy link" $?
heal
wait_until 90 links_are_well
ok "that fault ends too" $?
