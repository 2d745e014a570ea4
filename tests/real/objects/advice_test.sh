#!/usr/bin/env bash
# The advice of `raftfs status` repairs each disaster of a cluster with a bucket. DISASTERS and VICTIMS choose some.
# shellcheck source=tests/real/objects/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/system/members/disasters.sh
. tests/system/members/disasters.sh
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

# New hosts have the store's credentials in the usual place. This /etc is the test's own.
mkdir -p "$W.etc" && mount -t tmpfs etc "$W.etc" && mkdir "$W.etc"/{upper,work} &&
	mount -t overlay -o "lowerdir=/etc,upperdir=$W.etc/upper,workdir=$W.etc/work" etc /etc &&
	umount -l "$W.etc" && rmdir "$W.etc" || exit 2
make_hosts
start_store
use_store && install -D -m 600 "$W/credentials" /etc/raftfs/objects.credentials || exit 2
(umask 077 && head -c 32 /dev/urandom | base64 >"$W/key")
objects_conf="encryption_key = \"$W/key\""
bucket_options=$(manual_block BACKUPS.md 'Only a bucket is left' 1 |
	sed -n "s|https://s3.example.org|$ENDPOINT|; s|files|$BUCKET|; s|KEY-FILE|$W/key|; s|^raftfs objects recover ||p")
try_all_disasters bucket
