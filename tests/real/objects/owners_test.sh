#!/usr/bin/env bash
# A second, a rescued and a copied cluster share the prefix of the first one.
# Each deletes its own objects, and none of the first one's.
# shellcheck source=tests/real/objects/files.sh
. "$(dirname "$0")/files.sh"

BYTES=2000000

# The deletion of a new object shows that the horizon has passed the earlier removal too.
removes_all() { # N
	wait_until 20 reaches_store "$1" && rfs "$1" rm /first &&
		upload "$1" "/own$1" $BYTES >"$W/own$1" && rfs "$1" rm "/own$1" &&
		wait_until 30 are_gone "$W/own$1"
}
turns_off() { objects "$1" off >/dev/null && wait_until 30 objects_is "$1" mode off; }
rescue() { timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n3/raftfs.conf" members rescue --give-up n1,n2; }

objects_conf='cache = 0
checkpoint_interval = 1s'
world 4 3
own_cluster 4
use_store 1 2 3 4
start 1 2 3
start_store
wait_until 60 serving && turn_on 1 && upload 1 /first $BYTES >/dev/null &&
	wait_until 20 for_each is_cold 1 2 3 && holds 3 /first $BYTES
ok "the first cluster has a file in the store" $?
stop 1 2
data_objects >"$W/first"
s3_list | grep /identity >>"$W/first"

start 4
wait_until 60 serving 4 && wait_until 10 objects 4 on && put_file 4 /first $BYTES &&
	wait_until 20 all_uploaded 4 && removes_all 4 && turns_off 4 && are_kept "$W/first"
ok "a second cluster of the same name deletes only its own objects" $?
stop 4

wait_until 40 rescue && wait_until 60 serving 3 && wait_until 10 holds 3 /first $BYTES
ok "a rescued cluster reads the objects of the first one" $?
removes_all 3 && objects_is 3 forked true && turns_off 3 && are_kept "$W/first"
ok "and deletes only its own" $?
stop 3

for n in 1 2; do
	mv "$W/n$n/data" "$W/n$n/original" && cp -a "$W/n$n/original" "$W/n$n/data"
done
start 1 2
wait_until 60 serving && wait_until 10 holds 1 /first $BYTES
ok "a copied cluster reads the objects of the first one" $?
removes_all 1 && objects_is 1 forked true && are_kept "$W/first"
ok "and deletes only its own" $?
stop 1 2

for n in 1 2; do rm -r "$W/n$n/data" && mv "$W/n$n/original" "$W/n$n/data"; done
start 1 2
wait_until 60 serving && wait_until 10 holds 2 /first $BYTES &&
	wait_until 20 reaches_store 2 && objects_is 2 forked false
ok "the first cluster still has its file, and owns its objects" $?
