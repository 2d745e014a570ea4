# A real S3 server in the world of a system test; in place of lib.sh.
# shellcheck shell=bash
#
#	world 3; start_store  the server is host $STORE of that world, with a bucket;
#	                      port 8443 speaks TLS, and $W/store/tls.crt is its CA
#	kill_store            by KILL; start_store brings it back with its objects
#	store_away, store_back  it refuses all connections meanwhile
#	cut N "$STORE"        node N cannot reach it
#	use_store N...        give these nodes the section "objects"; before start.
#	                      $objects_conf is added to it, and $PREFIX is its prefix
#	small_disk N SIZE     the node's data directory is a tmpfs; before start
#	loop_disk N SIZE      the same with ext4 in a file, for larger sizes
#	objects N ARGS...     `raftfs objects` at node N
#	objects_field N NAME  that node's value in `raftfs objects status --json`
#	objects_is N NAME VALUE
#	turn_on N             and wait until all running nodes reach the store
#	all_uploaded N        no data waits
#	s3_list [START]       the names below $PREFIX that begin so, one in a line
#	s3_get NAME, s3_put NAME FILE, s3_delete NAME
#	s3_curl PATH ARGS...  any other signed request
#
# server.sh chooses the server, and `make check-objects` installs it.

# shellcheck source=tests/system/lib/lib.sh
declare -F world >/dev/null || . "$(dirname "${BASH_SOURCE[0]}")/../../system/lib/lib.sh"

STORE=100
STORE_IP=10.77.7.$STORE
HUB=/run/netns/$NS-hub
ENDPOINT=http://$STORE_IP:8333
BUCKET=raftfs-test
PREFIX=cluster
ACCESS_KEY=test-access-key
SECRET_KEY=test-secret-key-0123456789
objects_conf=
store_pid=

# shellcheck source=tests/real/objects/server.sh
. tests/real/objects/server.sh
# Each defines prepare_server, run_server (it does not return) and end_server.
# The server listens on $STORE_IP in the network namespace $HUB.
# shellcheck source=tests/real/objects/seaweedfs.sh
. "tests/real/objects/$SERVER.sh"

in_hub() { nsenter --net="$HUB" "$@"; }

s3_curl() { # path curl-options...
	in_hub curl -sSf --noproxy '*' --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 \
		--user "$ACCESS_KEY:$SECRET_KEY" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
		"${@:2}" "$ENDPOINT/$BUCKET$1"
}

s3_get() { s3_curl "/$PREFIX/$1"; }
s3_put() { s3_curl "/$PREFIX/$1" -T "$2"; }
s3_delete() { s3_curl "/$PREFIX/$1" -X DELETE; }

# curl signs the query as it stands, so it must be sorted and encoded.
# shellcheck disable=SC2120 # the argument is optional
s3_list() { # [start]
	local page names after='' start=$PREFIX/${1:-}
	while :; do
		page=$(s3_curl "?list-type=2&prefix=${start//\//%2F}$after") || return 1
		names=$(grep -oP '(?<=<Key>)[^<]*' <<<"$page") || return 0
		grep -oP "^$PREFIX/\K.*" <<<"$names"
		[[ $page == *'<IsTruncated>true'* ]] || return 0
		after=${names##*$'\n'}
		after="&start-after=${after//\//%2F}"
	done
}

prepare_store() {
	mkdir -p "$W/store"
	ip -n "$NS-hub" link set lo up
	ip -n "$NS-hub" addr add "10.77.7.$STORE/24" dev br0
	echo probe >"$W/store/probe"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=store \
		-addext "subjectAltName=IP:10.77.7.$STORE" -keyout "$W/store/tls.key" \
		-out "$W/store/tls.crt" 2>/dev/null
	prepare_server >>"$W/store.log" 2>&1
}

store_works() {
	! s3_curl /probe --max-time 2 || return 0
	s3_curl "" -I --max-time 2 || s3_curl "" -X PUT --max-time 2 || return 1
	s3_curl /probe -T "$W/store/probe" --max-time 2 && s3_curl /probe --max-time 2
}

start_store() {
	[ -d "$W/store" ] || prepare_store
	run_server >>"$W/store.log" 2>&1 &
	store_pid=$!
	wait_until 20 store_works && return 0
	tail "$W/store.log"
	ok "the object store starts" 1
	exit 1
}

kill_store() {
	[ -n "$store_pid" ] || return 0
	kill -KILL "$store_pid"
	wait "$store_pid" 2>/dev/null
	store_pid=
}

store_away() {
	in_hub nft -f - <<-EOF
		table inet away {
			chain input {
				type filter hook input priority 0;
				iifname "br0" tcp dport 8333 reject with tcp reset
			}
		}
	EOF
}

store_back() { in_hub nft delete table inet away; }

end_with_store() {
	local status=$?
	kill_store
	end_server
	rm -rf "$W/store" "$W"/n*/disk
	(exit "$status")
	clean_up
}
trap end_with_store EXIT

use_store() { # N...
	local n
	(umask 077 && printf 'aws_access_key_id = %s\naws_secret_access_key = %s\n' \
		"$ACCESS_KEY" "$SECRET_KEY" >"$W/credentials")
	for n; do
		cat >>"$W/n$n/raftfs.conf" <<-EOF
			objects {
				endpoint = "$ENDPOINT"
				bucket = "$BUCKET"
				prefix = "$PREFIX"
				credentials = "$W/credentials"
				$objects_conf
			}
		EOF
	done
}

small_disk() { # N size
	mount -t tmpfs -o "size=$2,mode=700" none "$W/n$1/data" && mounts+=("$W/n$1/data") || exit 2
}

loop_disk() { # N size
	truncate -s "$2" "$W/n$1/disk" && mkfs.ext4 -q -m 0 "$W/n$1/disk" &&
		mount -o loop "$W/n$1/disk" "$W/n$1/data" && mounts+=("$W/n$1/data") &&
		rmdir "$W/n$1/data/lost+found"
}

objects() { # N args...
	in_node "$1" timeout 120 "$B/raftfs" -c "$W/n$1/raftfs.conf" objects "${@:2}"
}

objects_field() { # N name
	objects "$1" status --json | jq -r ".nodes[] | select(.name == \"n$1\").objects.$2"
}

objects_is() { [ "$(objects_field "$1" "$2")" = "$3" ]; } # N name value

reaches_store() { objects_is "$1" reachable true; } # N
misses_store() { objects_is "$1" reachable false; } # N

turn_on() { # N
	wait_until 10 objects "$1" on &&
		wait_until 20 for_each reaches_store "${!supervisor_pid[@]}"
}

all_uploaded() { objects_is "$1" waiting_bytes 0; } # N
