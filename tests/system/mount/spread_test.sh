#!/usr/bin/env bash
# Rule F45: remote mounts that read at the same time use different nodes. They share one key,
# and an idle mount is beside them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/far.sh
. tests/system/lib/thin.sh

needs_fuse
world 4 3
far_admit
start 1 2 3
wait_until 60 serving
head -c 16M /dev/urandom >"$W/data"
rfs 1 put "$W/data" /data
for n in 1 2 3; do wait_until 60 keeps_mib $n 16; done
for n in 1 2 3; do thin $n 40mbit || exit 2; done

pids=() readers=()
for i in 0 1 2 3; do
	mkdir "$W/m$i"
	mounts+=("$W/m$i")
	far_mount 4 -f -o hard "$W/m$i" 2>"$W/mount$i.log" &
	pids+=($!)
done
for i in 0 1 2 3; do wait_until 60 mountpoint -q "$W/m$i"; done

keep_reading() { # mount
	until [ -e "$W/enough" ]; do
		dd if="$W/m$1/data" bs=8M iflag=direct status=none | cmp - "$W/data" || return
	done
}
before_end() { touch "$W/enough"; }

# Prints the node of each reader. The connection of a search has received less than 100 kB.
nodes_in_use() {
	in_node 4 ss -HOtnpi state established | grep -E "pid=(${pids[1]}|${pids[2]}|${pids[3]})," |
		sed -nE 's/.* 10\.77\.7\.([123]):.*bytes_received:[0-9]{6}.*/\1/p' | sort | xargs
}
uses() { [[ $(nodes_in_use) =~ ^$1$ ]]; } # pattern

for i in 1 2 3; do
	keep_reading $i &
	readers+=($!)
done
wait_until 120 uses '1 2 3'
ok "three readers use three nodes" $?

cut 3 1
cut 3 2
wait_until 120 uses '1 [12] 2' && keeps_for 2 uses '[12 ]*'
ok "none uses a node that is cut off from the others, though it is free" $?

crash 3
heal
start 3
wait_until 120 uses '1 2 3'
ok "a restarted node gets a reader again" $?

touch "$W/enough"
for n in 1 2 3; do widen $n; done
wait "${readers[0]}" && wait "${readers[1]}" && wait "${readers[2]}"
ok "all reads have returned the file's data" $?
umount "$W"/m?
