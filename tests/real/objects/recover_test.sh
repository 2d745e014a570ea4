#!/usr/bin/env bash
# objects recover: all nodes are lost, and an empty host rebuilds the cluster.
# shellcheck source=tests/real/objects/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

extra_conf='storage { chunk = "512KiB"  session_timeout = "3s" }'
world 4 2
rm -rf "$W"/n[34]/*
start_store
(umask 077 && for key in key wrong; do
	head -c 32 /dev/urandom | base64 >"$W/$key"
done)
objects_conf="encryption_key = \"$W/key\""
use_store 1 2
start 1 2
wait_until 20 serving 1 2 && wait_until 10 objects 1 on
ok "the old cluster uses the store" $?
refuses 'no node with the role keep-all' objects 1 on --force
ok "without a node that keeps all, the bucket cannot be declared lost" $?

store=(--endpoint "$ENDPOINT" --bucket "$BUCKET" --prefix "$PREFIX"
	--credentials "$W/credentials" --encryption-key "$W/key")
recover() { # options...; on host 3
	local status=0
	on 3 objects recover --name n3 "${store[@]}" "$@" || status=$?
	adopt 3
	return $status
}
checkpoint() { wait_until 20 objects "$(await_leader "$1")" checkpoint; } # N
has() { on "$1" cat "$2" | cmp - "$W/$3"; }                               # N path file
has_all() { has "$1" /large large && has "$1" /q/small small && has "$1" /sparse sparse; }
destroy() { # N...
	local n
	for n; do crash "$n" && rm -rf "$W/n$n"/{data,run,node.key,raftfs.conf}; done
}

# --- the old cluster
head -c 12M /dev/urandom >"$W/large"
head -c 9M /dev/urandom >"$W/late" # more than one part
head -c 3000 /dev/urandom >"$W/small"
head -c 2000 /dev/urandom >"$W/earlier"
cp "$W/small" "$W/sparse" && truncate -s 8M "$W/sparse" && cat "$W/small" >>"$W/sparse"
{
	rfs 1 mkdir /q && rfs 1 quota set /q bytes=1MiB && rfs 1 put "$W/earlier" /q/small &&
		rfs 1 snapshot create before && rfs 1 put "$W/small" /q/small &&
		rfs 1 put "$W/large" /large && rfs 2 put "$W/sparse" /sparse
} >/dev/null 2>&1 && objects 1 on --wait >/dev/null 2>&1 && checkpoint 1
ok "a checkpoint is stored" $?

rfs 1 lock /lock sh -c "touch '$W/locked'; exec tail -f --pid=$$ /dev/null" 2>/dev/null &
# The uploader gathers for some seconds, so only the checkpoint has these two files.
wait_until 10 test -e "$W/locked" && rfs 1 put "$W/late" /late 2>/dev/null &&
	rfs 2 put "$W/earlier" /late-small 2>/dev/null && checkpoint 1 &&
	rfs 1 put "$W/small" /too-late 2>/dev/null
ok "a second one is stored, with data that waits and a lock" $?
old=$(s3_list | sed -n 's|/identity$||p')
newest=$(s3_list "$old/checkpoints/" | sed -n 's|manifest$||p' | tail -n 1)
destroy 1 2

# --- refusals
recover --list >"$W/out" && [ "$(grep -c "^$old .* s old$" "$W/out")" -ge 2 ] && is_empty 3
ok "--list shows the checkpoints with their age, and writes nothing" $?
recover --list --json | jq -se "length >= 2 and all(.generation == \"$old\")" >/dev/null
ok "also as JSON" $?
refuses 'needs another --encryption-key' recover --encryption-key "$W/wrong" &&
	refuses 'has no checkpoint' recover --prefix other &&
	refuses 'no checkpoint matches' recover --generation 1234 && is_empty 3
ok "a wrong key, prefix or generation is named, and leaves nothing" $?
refuses 'no checkpoint matches' recover --checkpoint 123456 && is_empty 3
ok "--checkpoint takes no other one" $?
tls=https://10.77.7.$STORE:8443
refuses 'certificate' recover --list --endpoint "$tls" &&
	recover --list --endpoint "$tls" --ca "$W/store/tls.crt" | grep -q "^$old "
ok "--ca makes the store's certificate trusted" $?

# --- recovery, interrupted before the key is saved and between the two folders
interrupt_at() { # count of renames
	! in_node 3 strace -o /dev/null -e "inject=/^rename:signal=KILL:when=$1" "$B/raftfs" \
		-c "$W/n3/raftfs.conf" objects recover --name n3 "${store[@]}"
} >/dev/null 2>&1
interrupt_at 2 && [ ! -e "$W/n3/raftfs.conf" ] && interrupt_at 6 &&
	[ -d "$W/n3/data/storaged" ] && [ ! -e "$W/n3/data/raftd" ] &&
	recover >"$W/said3" 2>&1 && grep -q '^Its state is of .* s old' "$W/said3"
ok "an interrupted recovery is finished, and says how old the state is" $?
has_all 3 && has 3 /late late && has 3 /late-small earlier && finds_no_file on 3 stat /too-late
ok "all files of the checkpoint are back" $?
on 3 cat --at before /q/small | cmp - "$W/earlier" && fails_as 1 quota on 3 put "$W/late" /q/big &&
	grep -q 'chunk = 512KiB' "$W/n3/raftfs.conf"
ok "snapshots, quotas and storage options are back" $?
refuses 'needs an empty host' recover && has 3 /late late
ok "a recovery does not replace a node" $?
refuses 'has no checkpoint' on 3 objects recover --replace --force --prefix other &&
	refuses 'has files' on 3 objects recover --replace --generation "$old" && has 3 /late late
ok "nor does --replace, without a checkpoint or without --force" $?

# The path of the credentials does not travel, and this host has not the usual one.
on 3 put "$W/late" /new 2>/dev/null && as_node 4 join 10.77.7.3 "$(token_in "$W/said3")" &&
	sed -i "s|^objects {|& credentials = \"$W/credentials\"|" "$W/n4/raftfs.conf" &&
	kill -HUP "${supervisor_pid[4]}" && wait_until 20 has 4 /large large 2>/dev/null &&
	has 4 /new late && has 4 /late late && has_all 4
ok "the cluster takes writes, and a second node joins" $?
on 4 lock -w 60s /lock true
ok "the lock of the old cluster ends" $?

# --- two clusters, and damage
has_forked() { s3_list | grep -v "^$old/" | grep -q manifest; }
wait_until 20 has_forked && destroy 3 4 && refuses 'choose one with --generation' recover
ok "the new cluster has a generation of its own, so the user must choose" $?
damage() { # name offset
	s3_get "$1" >"$W/part" && cp "$W/part" "$W/damaged" && printf 'damage' |
		dd of="$W/damaged" bs=1 seek="$2" conv=notrunc status=none && s3_put "$1" "$W/damaged"
}
FIRST='part-0000000000000000'
damage "$newest$FIRST" 9000 && recover --generation "$old" >"$W/said3" 2>&1 &&
	grep -q 'is damaged; passed over' "$W/said3" && has_all 3 && ! on 3 stat /late 2>/dev/null
ok "a damaged checkpoint is passed over for the one before it" $?

# --- without encryption, only the sums find damage
destroy 3
PREFIX=plain objects_conf=
store=(--endpoint "$ENDPOINT" --bucket "$BUCKET" --prefix "$PREFIX" --credentials "$W/credentials")
has_manifest() { s3_list | grep manifest >"$W/manifests"; }
as_node 4 init && use_store 4 && kill -HUP "${supervisor_pid[4]}" &&
	on 4 put "$W/small" /small 2>/dev/null && wait_until 10 objects 4 on >/dev/null &&
	wait_until 20 has_manifest && destroy 4 && read -r manifest <"$W/manifests"
part=${manifest%manifest}$FIRST
is_found() { # name offset
	damage "$1" "$2" && refuses 'is damaged' recover && s3_put "$1" "$W/part"
}
is_found "$manifest" 50 && is_found "$part" 9000 && is_found "$part" $(($(s3_get "$part" | wc -c) - 6)) &&
	recover --region eu-north-1 >/dev/null 2>&1 && has 3 /small small
ok "damage to the manifest, the state and a chunk is found" $?
grep -q 'region = "eu-north-1"' "$W/n3/raftfs.conf"
ok "--region goes into the configuration" $?
