#!/usr/bin/env bash
# Two servers and a witness: a replaced host keeps its role, its options and the chunks of its own cluster.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

empty_world 3
hdd=$W/hdd
mkdir "$hdd" && mount -t tmpfs -o size=75m,mode=755 raftfs-test "$hdd" || exit 1
mounts+=("$hdd")
head -c 8M /dev/urandom >"$W/large"

stop_node() { local pid=${supervisor_pid[$1]}; stop "$1"; wait_until 30 process_ended "$pid"; } # N; it is no child
join_via() { as_node "$1" join "${@:3}" "10.77.7.$2" "$(on "$2" invite -q)"; }                   # N via options...
inodes() { find "$1" -name '*.chunk' -printf '%i %f\n' | sort; }                                  # dir
has_all() { [ "$(inodes "$1" | wc -l)" = 8 ]; }                                                   # dir
note() { wait_until 30 has_all "$1" && inodes "$1" >"$W/noted"; }                                 # dir
kept() { inodes "$1" | cmp - "$W/noted"; }                                                        # dir
is_healthy() { wait_until 30 status_says "$1" '^healthy'; }                                       # N
sets() { grep -q "$2" "$W/n$1/raftfs.conf"; }                                                     # N line
role_is() { on 1 members | grep -q "^n$1 .* $2 "; }                                               # N role
has_lost_log() { wait_until 30 status_says "$1" '^shut out'; }                                    # N
answers() { in_node "$1" script -qec "$B/raftfs -c $W/n$1/raftfs.conf $3" /dev/null <<<"$2"; }    # N line arguments

as_node 1 init && echo 'storage { scrub_interval = 3d  scrub_rate = 7MiB }' >>"$W/n1/raftfs.conf" &&
	stop_node 1 && start 1 && wait_until 30 serving 1 && join_via 2 1 --chunk-dir "$hdd" && join_via 3 1 &&
	on 1 members role n3 witness >/dev/null && on 1 put "$W/large" /large 2>/dev/null && note "$hdd" && is_healthy 1 ||
	exit 1
mkdir "$W/n2/conf.d" && sed -i '/scrub_rate/d; s/= 72h/= 96h/' "$W/n2/raftfs.conf" &&
	echo 'storage.scrub_rate = 9MiB' >"$W/n2/conf.d/own.conf" && echo 'metrics.interval = 42s' >>"$W/n2/raftfs.conf" || exit 1

refuses 'n3 is a witness' on 3 init --replace --force && role_is 3 witness
ok "a witness founds no cluster, and stays where it is" $?
stop_node 3 && mount -t tmpfs -o size=130m,mode=755 raftfs-test "$W/n3/data" && mounts+=("$W/n3/data") && start 3 &&
	has_lost_log 3 && join_via 3 1 --replace && role_is 3 witness && is_healthy 1
ok "the files that an empty witness has allocated count as room" $?
refuses 'still runs and has data.*stop raftfs' on 2 join --replace 10.77.7.1 "$(on 1 invite -q)"
ok "a sound server is not replaced, and the refusal names the cure" $?
stop_node 2 && rm -r "$W/n2/data" && start 2 && has_lost_log 2 && join_via 2 1 --replace && kept "$hdd/chunks" && is_healthy 1
ok "a server that runs on an empty SSD needs no force, and no room for a second copy" $?
sets 2 'interval = 42s' && sets 2 'scrub_interval = 96h' && ! sets 2 scrub_rate
ok "it keeps its own options, also those of conf.d" $?
stop_node 2 && rm -r "${W:?}"/n2/* &&
	refuses 'join --replace" keeps them' on 2 join --name n2 --chunk-dir "$hdd" 10.77.7.1 "$(on 1 invite -q)" &&
	join_via 2 1 --replace --chunk-dir "$hdd" && kept "$hdd/chunks" && is_healthy 1
ok "a reinstalled host keeps the chunks in chunk_dir" $?
note "$W/n1/data" && stop_node 1 && rm "$W"/n1/{raftfs.conf,node.key} && join_via 1 2 --replace &&
	kept "$W/n1/data/storaged" && is_healthy 1
ok "and those in data_dir" $?
stop_node 1 && rm -r "$W/n1/data/raftd" && start 1 && has_lost_log 1 && join_via 1 2 --replace &&
	kept "$W/n1/data/storaged" && is_healthy 1
ok "a server that runs without its log needs no force" $?
stop_node 1 && rm -r "$W/n1/data" && start 1 && has_lost_log 1 && on 2 members remove n1 >/dev/null &&
	join_via 1 2 --replace && ! compgen -G "$W/n1/data/old-*" && is_healthy 1
ok "nor does the removal of an empty one, which leaves no files behind" $?

# --- another cluster on the same hosts, while the old nodes run
refuses 'Take it out of that cluster' answers 1 n 'init --replace --force' &&
	refuses 'Take it out of that cluster' answers 1 n 'leave --force' && is_healthy 1
ok "on a terminal, init and leave ask before they end a node" $?
echo 'metrics.interval = 43s' >>"$W/n1/raftfs.conf" && answers 1 n 'init --replace --force --yes --cluster office' >"$W/said1" &&
	adopt 1 && sets 1 'interval = 43s' && sets 1 'scrub_interval = 72h'
ok "with --yes it does not ask; the first node of the new cluster keeps its options" $?
refuses 'Take it out of that cluster' answers 2 n "join --replace --force 10.77.7.1 $(on 1 invite -q)" && note "$hdd/chunks"
ok "join asks too" $?
head -c 60M /dev/zero >"$hdd/lost+found" &&
	join_via 2 1 --replace --force --no-space-check && kept "$hdd"/old-*/chunks && grep -q 'will not fit' "$W/said2"
ok "force leaves a cluster that refuses; its chunks go aside, with a warning of the room" $?
rm -r "$hdd/lost+found" "$hdd"/old-* && on 3 -t 3s join --no-space-check --replace --force 10.77.7.1 "$(on 1 invite -q)" >"$W/said3" 2>&1
adopt 3
wait_until 30 role_is 3 witness && role_is 3 witness
ok "force leaves a cluster without a majority, and the witness stays one" $?

on 1 put "$W/large" /large 2>/dev/null && note "$hdd/chunks" && stop_node 1 && stop_node 2 && rm -r "$W"/n[12]/data &&
	as_node 1 init --yes --replace --cluster office && join_via 2 1 --replace --no-space-check && kept "$hdd"/old-*/chunks &&
	[ -z "$(inodes "$hdd/chunks")" ]
ok "empty hosts need no force; a new cluster with the old name does not take the old chunks" $?
