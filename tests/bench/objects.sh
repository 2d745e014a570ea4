#!/usr/bin/env bash
# make bench-objects: a cluster with an S3 store (nodes 1 to 3) and one without
# (4 to 6), in turns. Medians of ROUNDS; a ratio is that of the first to the other.
#
#	objects.WORK      cached work of fsload; read and write in MiB/s, others a second
#	objects.cold.LINK MiB/s of a file that no node has, and of 8 curls for its objects,
#	                  over a link of that rate; "local" has no limit
#	objects.memory    KiB of the leader's daemons, each time the stored data has doubled
#	objects.state     bytes of a checkpoint for each chunk of 1 MiB
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/../real/objects/files.sh"
ROUNDS=${ROUNDS:-7}
MIB=${MIB:-128}
STEP=${STEP:-512}
STEPS=${STEPS:-16}
VOLUME_MB=1024

must() { "$@" >/dev/null || { ok "$*" 1 && exit 1; }; }
fsload() { "$B/tests/bench/fsload" "$W/$1" "${@:2}"; } # mount args...
is_settled() { for_each is_cold 1 2 3; }

# The uploads of one turn end before the next one begins.
cached_work() { # round
	local work amount who
	for work in write first randread stat create; do
		case $work in write | first) amount=$MIB ;; *) amount=1 ;; esac
		for who in raftfs plain; do
			echo "objects.${work/first/read} $1 $who $(fsload $who $work "$amount")"
			wait_until 30 all_uploaded 1
		done
	done
}

curl_mib_s() {
	local began=$EPOCHREALTIME
	sed "s|.*|url = $ENDPOINT/$BUCKET/$PREFIX/&\noutput = /dev/null|" "$W/cold" |
		in_node 1 curl -sf --noproxy '*' -Z --parallel-max 8 --parallel-immediate -K - \
			--no-progress-meter --aws-sigv4 aws:amz:us-east-1:s3 \
			--user "$ACCESS_KEY:$SECRET_KEY" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' &&
		awk "BEGIN { print $STEP / ($EPOCHREALTIME - $began) }"
}

cold_reads() { # round
	local link
	for link in 1gbit 2500mbit local; do
		[ $link = local ] || must in_hub tc qdisc add dev p1 root tbf rate $link burst 1mb latency 20ms
		echo "objects.cold.$link $1 raftfs $(fsload raftfs/step1 first "$STEP")"
		echo "objects.cold.$link $1 curl $(curl_mib_s)"
		[ $link = local ] || must in_hub tc qdisc del dev p1 root
	done
}

in_rounds() { # command
	local round
	for round in $(seq "$ROUNDS"); do "$1" "$round"; done | awk -f tests/bench/figures.awk
}

newest_checkpoint() { s3_list | grep -o '.*/checkpoints/[^/]*/' | tail -n 1; }
has_checkpoint_after() { [[ $(newest_checkpoint) > $1 ]]; }
checkpoint_bytes() {
	local name
	name=$(newest_checkpoint)
	objects 1 checkpoint >/dev/null && wait_until 20 has_checkpoint_after "$name" && sleep 1
	for name in $(s3_list "$(newest_checkpoint)"); do s3_get "$name"; done | wc -c
}

store_step() { # number
	local daemon leader
	mkdir "$W/raftfs/step$1"
	must fsload "raftfs/step$1" write "$STEP"
	(($1 & ($1 - 1))) && return
	must wait_until 30 is_settled
	leader=$(await_leader 1)
	for daemon in raftd storaged objectd; do
		echo "figure objects.memory.$daemon.$(($1 * STEP)) $(resident_kib "$leader" $daemon)"
	done
}

world 6
own_cluster 1 2 3
own_cluster 4 5 6
use_store 1 2 3
start 1 2 3 4 5 6
start_store
must wait_until 60 serving
must wait_until 10 objects 1 on
must wait_until 20 for_each reaches_store 1 2 3
must make_leader 1
must make_leader 4
must mount_tree "$W/n1/run/files.sock" "$W/raftfs"
must mount_tree "$W/n4/run/files.sock" "$W/plain"
for who in raftfs plain; do must fsload $who prepare randread stat create; done
in_rounds cached_work

umount "$W/plain"
stop 4 5 6
sed -i 's/^objects {/& cache = 0/' "$W"/n[123]/raftfs.conf
kill -HUP "${supervisor_pid[@]}"
data_objects >"$W/earlier"
store_step 1
data_objects | grep -vxFf "$W/earlier" >"$W/cold"
before=$(checkpoint_bytes)
for step in $(seq 2 "$STEPS"); do store_step "$step"; done
echo "figure objects.state $((($(checkpoint_bytes) - before) / ((STEPS - 1) * STEP)))"
# The reader fills its cache, which is too small to serve the next round.
sed -i "s/cache = 0/cache = $((STEP / 8))MiB/" "$W/n1/raftfs.conf"
kill -HUP "${supervisor_pid[1]}"
in_rounds cold_reads
umount "$W/raftfs"
stop 1 2 3
rm -rf "$W"/n?/data
