#!/usr/bin/env bash
# raftfs-objectd against a real server: its check, its protocol, and its life
# under the supervisor.
# shellcheck source=tests/real/objects/lib.sh
. "$(dirname "$0")/lib.sh"

world 1
start_store
conf=$W/n1/raftfs.conf
check() { in_node 1 "$B/raftfs-objectd" --check -c "${1:-$conf}" | tee "$W/out"; }
calls() { in_node 1 python3 -B tests/system/objects/objectd_calls.py "$@"; }

start 1
wait_until 20 grep -q 'all children are ready' "$W/n1/log" && [ ! -e "$W/n1/run/objects.sock" ]
ok "without the section there is no objectd" $?

use_store 1
kill -HUP "${supervisor_pid[1]}"
wait_until 10 test -S "$W/n1/run/objects.sock"
ok "a reload starts it" $?

check && ! grep -q FAILED "$W/out"
ok "the check passes" $?

sed "s/$SECRET_KEY/wrong/" "$W/credentials" >"$W/wrong"
chmod 600 "$W/wrong"
sed "s|$W/credentials|$W/wrong|" "$conf" >"$W/wrong.conf"
check "$W/wrong.conf"
grep -q 'put: .*check the secret key' "$W/out"
ok "the check names a wrong secret" $?

sed "s|$ENDPOINT|https://10.77.7.$STORE:8443|" "$conf" >"$W/tls.conf"
check "$W/tls.conf"
grep -q 'put: .*check objects.ca' "$W/out"
ok "a certificate of an unknown CA is refused" $?
sed -i "s|^objects {|&\n ca = \"$W/store/tls.crt\"|" "$W/tls.conf"
check "$W/tls.conf" && ! grep -q FAILED "$W/out"
ok "with objects.ca the check passes over TLS" $?

sed "s|$W/n1/run|$W/no-run|" "$conf" >"$W/alone.conf"
off_by() { in_node 1 faketime -f "$1" "$B/raftfs-objectd" --check -c "$W/alone.conf"; }
for_each off_by +2h -2h
ok "a host whose clock is two hours off is served" $?

calls "$W/n1/run/objects.sock" plain/
ok "objects are put, read, listed and deleted" $?

(umask 077 && openssl rand -hex 32 >"$W/key")
sed -i "s|^objects {|&\n encryption_key = \"$W/key\"|" "$conf"
kill -HUP "${supervisor_pid[1]}"
reloaded() { [ "$(grep -c 'configuration reloaded' "$W/n1/log")" -ge "$1" ]; }
wait_until 10 reloaded 2 && calls "$W/n1/run/objects.sock" secret/
ok "the same with encryption, after a reload" $?

s3_get plain/kept | grep -qa 'plain text' && s3_get secret/kept >"$W/kept" &&
	! grep -qa 'plain text' "$W/kept"
ok "the store sees no plain text" $?

# The sandbox was made before these files existed.
mkdir "$W/later"
cp -p "$W/credentials" "$W/store/tls.crt" "$W/later"
rm "$W/credentials"
objectd_pid=$(child_pid 1 objectd)
sed -i "s|$ENDPOINT|https://10.77.7.$STORE:8443|; s|$W/credentials|$W/later/credentials|
	s|^objects {|&\n ca = \"$W/later/tls.crt\"|" "$conf"
kill -HUP "${supervisor_pid[1]}"
wait_until 10 reloaded 3 && calls "$W/n1/run/objects.sock" tls/ &&
	[ "$(child_pid 1 objectd)" = "$objectd_pid" ] && ! grep 'earlier settings' "$W/n1/log"
ok "a reload brings TLS, and files at new paths" $?

cp "$W/later/credentials" "$W/right"
cp "$W/wrong" "$W/later/credentials"
kill -HUP "${supervisor_pid[1]}"
is_denied() { objects 1 check | sed '/^note/,$d' | grep 'put: .*check the secret key'; }
wait_until 10 is_denied && cp "$W/right" "$W/later/credentials" &&
	! objects 1 check >"$W/out" && grep -q 'until the node is reloaded' "$W/out"
ok "the check fails while only the daemon has a wrong secret" $?

! grep -E "$SECRET_KEY|$ACCESS_KEY|sandbox refused" "$W/n1/log"
ok "the log has no secret, and the sandbox has refused nothing" $?
