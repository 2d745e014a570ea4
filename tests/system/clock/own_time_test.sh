#!/usr/bin/env bash
# Time that is not UTC. Of three nodes without servers, one is down, and one an hour off.
# Single hosts take their time by NTP, or have a server that never answers.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/single.sh
. tests/system/clock/single.sh
# shellcheck source=tests/system/clock/simulated.sh
. tests/system/clock/simulated.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

start_s=([1]=1000 [2]=1000 [3]=1000 [4]=9000)
is_with_n1() { is_at "$1" "$(kernel 1 show | awk '{ print $1 }')" "$2"; } # N, pattern of the status
has_own_time() { shows "$1" tracking 'quality +HOLDOVER'; }

extra_conf='time_sync { discipline_system_clock = true step_limit = 1 serve_ntp = 123 }'
world 3
for n in 1 2 3 4; do prefix[$n]=$(simulated $n); done
start 1 2 3
wait_until 60 serving
stop 2 3
kernel 2 step -3600
start 2
start_single 5 'servers = "127.0.0.1:9" serve_ntp = 1125'
start_single 6 'servers = "127.0.0.1:9" serve_ntp = 1126 serve_local = true'
wait_until 20 for_each has_own_time 2 5 6
start_single 4 'servers = "10.77.7.2" discipline_system_clock = true'
start_single 7 'servers = "127.0.1.5:1125 127.0.1.6:1126"'

wait_until 10 shows 7 sources '127.0.1.5.*not synchronised'
ok "a host that has never had UTC serves no time" $?
wait_until 10 shows 7 sources '127.0.1.6.*serves its local clock' && ! is_synced 7
ok "with serve_local it serves a local clock, which raftfs refuses" $?
wait_until 40 is_with_n1 2 '^0 ' && clock_of 2 wait --host --timeout 120s
ok "a majority without servers brings its hosts' clocks together" $?
wait_until 40 is_with_n1 4 '^64 ' && wait_until 10 shows 4 sources 'not UTC' && ! is_synced 4
ok "its NTP client follows that time, and does not call it UTC" $?
page_has_date() { clock_of 4 --json | jq -e '.nodes[0].clock.cluster_ns / 1e9 - now < 5000'; }
wait_until 10 page_has_date && clock_of 4 wait --host --timeout 120s
ok "the client's page has that date too, and the wait for its clock ends" $?
blames_no_clock() { status_says 1 'code: *NODE_' && ! grep 'code: .*CLOCK' "$W/status.1"; }
wait_until 30 blames_no_clock
ok "the dead node causes no fault of a clock" $?

kernel 2 step -200000
expect_fault HOST_CLOCK n2 1
