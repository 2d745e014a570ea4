#!/usr/bin/env bash
# What `make run` shows: a real three-node cluster on this machine, end to end.
#
#   B=build ONCE= bash contrib/tour.sh
#
# Data lives under ./run and is found again the next time. ONCE=1 stops the
# cluster at the end and exits 0 only if every step held; otherwise it stays up
# until Ctrl-C.
set -u
cd "$(dirname "$0")/.." || exit 2
B=${B:-build}
DIR=${RAFTFS_RUN:-run}
TREE=${TREE:-/usr/include}
PORT=${PORT:-7100}
raftfs=$B/raftfs
bpftool=$(sh bpf/find-bpftool.sh)
mounted=
guest=
clock_scene=
broken=0

say() { printf '\n\033[1m%s\033[0m\n' "$*"; }
[ -t 1 ] || say() { printf '\n== %s\n' "$*"; }

held() { # what, status
	if [ "$2" -eq 0 ]; then
		echo "ok: $1"
	else
		echo "FAILED: $1"
		broken=$((broken + 1))
	fi
}

finish() {
	trap - INT TERM EXIT
	[ -z "$mounted" ] || fusermount3 -u "$DIR/mnt" 2>/dev/null ||
		umount -l "$DIR/mnt" 2>/dev/null
	[ -z "$guest" ] || { kill "$guest" && wait "$guest"; }
	[ -z "$clock_scene" ] || { kill "$clock_scene" 2>/dev/null; wait "$clock_scene"; }
	rm -f "$DIR"/n[1-9]/conf.d/{guest,tour-grpc}.conf
	say "stopping the cluster"
	"$raftfs" cluster down --dir "$DIR" || broken=$((broken + 1))
	exit $((broken > 0))
}

# Paths and hashes of all regular files below a folder.
hashes() { (cd "$1" && find . -type f -print0 | sort -z | xargs -0 sha256sum); }

compare() { # what, folder, its original if that is not $TREE
	local original=${3:-$TREE}
	if [ "$(hashes "$original")" = "$(hashes "$2")" ]; then
		held "$1: every file byte for byte the same" 0
	else
		held "$1" 1
		diff -rq "$original" "$2" | head -n 5
	fi
}

# Root in a container usually lacks CAP_SYS_ADMIN, which is bit 21.
may_mount() {
	[ "$(id -u)" = 0 ] && (("0x$(sed -n 's/^CapEff:\s*//p' /proc/$$/status)" >> 21 & 1))
}

# The first complaint about probes that the first node logged since it started.
probe_complaint() {
	sed -En '/ raftfs-supervisor[^ ]* notice: stopped$/ { s/.*//; h; }
		/ (warn|error): (no cgroups|probes?[ :])/H; $ { g; p; }' "${nodes[0]}/log" |
		sed -En 's/^[^ ]+ [^ ]+ (warn|error): (probes: )?//p' | head -n 1
}

# Wait for the loader, which runs beside the daemons. Prints why there are no
# probes, or nothing.
why_no_probes() {
	local why
	if [ "$(id -u)" != 0 ]; then
		echo 'eBPF needs root; try "sudo make run"'
		return
	elif [ ! -x "$B/raftfs-bpf" ]; then
		echo "$B/raftfs-bpf is not built; it needs clang, libbpf-dev and bpftool"
		return
	fi
	for _ in $(seq 200); do
		why=$(probe_complaint)
		if [ -n "$why" ] || [ -L "${nodes[0]}/run/probes" ]; then
			printf %s "$why"
			return
		fi
		sleep 0.1
	done
	echo "none were loaded; see supervisor.bpf and ${nodes[0]}/log"
}

probes() { "$raftfs" -c "${nodes[0]}/raftfs.conf" probes "$@"; }

# Some fields of a map as bpftool prints them, joined to one line for each row.
dump_map() { # map, fields
	local map
	map=$(readlink "${nodes[0]}/run/probes")/$1
	echo "\$ $bpftool map dump pinned $map"
	"$bpftool" map dump pinned "$map" | awk -v fields="^\"($2)\":" '
		$1 == "\"key\":" && row != "" { print row; row = "" }
		$1 ~ fields { sub(/,$/, ""); row = row (row == "" ? "  " : ", ") $1 " " $2 }
		END { print row }' | grep '": [1-9]'
	held "bpftool shows $1" $?
}

show_probes() {
	say "eBPF probes of ${nodes[0]##*/}: round trips (RTT) and the overhead of synchronisation"
	if [ -n "$no_probes" ]; then
		echo "no probes: $no_probes"
		return
	fi
	echo "\$ $raftfs -c ${nodes[0]}/raftfs.conf probes"
	probes >"$DIR/probes.out"
	held "raftfs probes" $?
	grep -v '#$' "$DIR/probes.out" # without the bars of the histograms
	echo
	[ -z "$no_cost" ] || echo "no sync overhead: $no_cost"
	if [ -z "$bpftool" ]; then
		echo "no bpftool: install the package of that name, or linux-tools-generic on Ubuntu 24.04"
	else
		if [ ${#nodes[@]} -gt 1 ]; then
			dump_map rtt_sync 'peer|replies|rtt_(min|max|last)_ns'
			dump_map rtt_tcp 'daemon|peer|count|(min|max|last)_us'
		fi
		[ -n "$no_cost" ] || dump_map sync_cost 'name|cpu_ns|wakeups|sent_(packets|bytes)'
	fi
	# sync_cost slows down every context switch of this machine.
	[ -n "$no_cost" ] || probes off
}

# A client section on each node, and a file with the same nodes for the guest.
admit_guest() { # its directory
	local node section
	rm -rf "$1" && mkdir -p "$1" || return
	section="client \"guest\" { allow = \"none\" $("$raftfs" keygen "$1/key" 2>/dev/null |
		grep 'key *=') }"
	{
		echo "self = \"guest\" key_file = \"$1/key\""
		echo "data_dir = \"$1/data\" run_dir = \"$1/run\""
		sed -n '/^\(cluster\|node\) .*{/,/^}/p' "${nodes[-1]}/raftfs.conf"
		echo "$section"
	} >"$1/raftfs.conf"
	for node in "${nodes[@]}"; do
		mkdir -p "$node/conf.d" && echo "$section" >"$node/conf.d/guest.conf" &&
			kill -HUP "$(cat "$node"/run/supervisor.pid)" || return
	done
}

show_guest() {
	local dir lib
	dir=$(realpath "$DIR")/g lib=$(realpath "$B")/libraftfs-clock.so
	say "a host that is not a member follows the clock, with only a client key"
	admit_guest "$dir"
	held "the nodes admit the client \"guest\"" $?
	"$B/raftfs-timesyncd" --foreground --config "$dir/raftfs.conf" 2>"$dir/log" &
	guest=$!
	echo "\$ $raftfs -c $DIR/g/raftfs.conf clock tracking"
	"$raftfs" -c "$dir/raftfs.conf" clock wait --timeout 60s
	held "the guest is SYNCED" $?
	"$raftfs" -c "$dir/raftfs.conf" clock tracking | sed '/^  drift /,$d'
	echo "\$ $DIR/g/clock $DIR/g/run/clock.page    # contrib/examples/clock.c"
	ln -s "$lib" "$dir/libraftfs-clock.so.0" &&
		gcc -Ishm -o "$dir/clock" contrib/examples/clock.c "$lib" -Wl,-rpath,"$dir" &&
		"$dir/clock" "$dir/run/clock.page" | tee "$dir/out" && grep -q ^latest "$dir/out"
	held "a program on the guest reads an interval by libraftfs-clock" $?
	echo "\$ $raftfs -d $DIR clock tree"
	"$raftfs" -d "$DIR" clock tree | tee "$dir/out"
	grep -q '^ *guest  *leaf' "$dir/out"
	held "the tree shows the guest" $?
}

# A gRPC message has a prefix of five bytes: a flag and its length. The request is empty.
get_time() { # certificate, URL
	head -c 5 /dev/zero | curl -q -sS --max-time 10 --noproxy '*' --http2 --cacert "$1" \
		-H 'content-type: application/grpc' -H 'te: trailers' --data-binary @- "$2" |
		tail -c +6 | protoc --proto_path=proto --decode=distributed_fs.TimeReply time_sync.proto |
		grep -E '^(server_time|server_bound_ns|quality|epoch|node):'
}

show_grpc() {
	local node=${nodes[0]} port=$((PORT + 4)) url reply
	url=https://127.0.0.1:$port/distributed_fs.TimeSyncService/GetTime
	say "GetTime over gRPC, by curl and protoc"
	if [ ! -x "$B/raftfs-grpc" ]; then
		echo "no gRPC: $B/raftfs-grpc is not built; it needs libnghttp2-dev"
		return
	elif ! curl -V 2>/dev/null | grep -qw HTTP2; then
		echo "no gRPC: this step needs a curl with HTTP/2"
		return
	fi
	mkdir -p "$node/conf.d" && echo "grpc { port = $port }" >"$node/conf.d/tour-grpc.conf" &&
		kill -HUP "$(cat "$node/run/supervisor.pid")"
	echo "POST $url, trusting $node/run/grpc.pem"
	for _ in $(seq 150); do # until the server has started
		reply=$(get_time "$node/run/grpc.pem" "$url" 2>&1) && break
		sleep 0.2
	done
	echo "$reply"
	grep -q '^server_time: [1-9]' <<<"$reply"
	held "GetTime" $?
}

# That scene mostly waits, so it runs beside the others, on a cluster of its own.
begin_clock_scene() {
	[ ! -d "$DIR/c" ] || "$raftfs" cluster down --dir "$DIR/c" >/dev/null 2>&1
	rm -rf "$DIR/c"
	B=$B bash contrib/tour_clock.sh "$DIR/c" $((PORT + 100)) >"$DIR/clock.out" 2>&1 &
	clock_scene=$!
}

show_clock_scene() {
	local status
	say "a node with a wrong clock is outvoted, is cut off, and returns"
	wait "$clock_scene"
	status=$?
	clock_scene=
	cat "$DIR/clock.out"
	held "the scene of the wrong clock" "$status"
}

show_undelete() {
	say "a deleted folder comes back"
	if ! "$raftfs" -d "$DIR" snapshot window | grep -q '^window of'; then
		echo "no undo: this cluster keeps no history; try \"$raftfs -d $DIR snapshot window default\""
		return
	fi
	echo "\$ $raftfs -d $DIR rm -r /tour-docs"
	"$raftfs" -d "$DIR" rm -r /tour-docs && ! "$raftfs" -s "$s2" stat /tour-docs >/dev/null 2>&1
	held "the folder is gone" $?
	echo "\$ $raftfs -d $DIR undelete /tour-docs"
	rm -rf "$DIR/readback"
	"$raftfs" -d "$DIR" undelete /tour-docs && "$raftfs" -s "$s3" get -r /tour-docs "$DIR/readback"
	held "undelete, without a snapshot or a backup" $?
	compare "the folder" "$DIR/readback" docs
}

mkdir -p "$DIR"
trap finish INT TERM

say "a cluster; each node is a supervisor with timesyncd, raftd and storaged"
if ! "$raftfs" cluster up --dir "$DIR" --base-port "$PORT" >"$DIR/up.out"; then
	echo "the cluster did not come up; logs are in $DIR/n*/log"
	"$raftfs" cluster down --dir "$DIR"
	exit 1
fi
cat "$DIR/up.out"
# Nodes may have been added and removed since the last time.
nodes=("$DIR"/n[1-9])
s1=${nodes[0]}/run/files.sock
s2=${nodes[1]:-${nodes[0]}}/run/files.sock
s3=${nodes[-1]}/run/files.sock

begin_clock_scene
no_probes=$(why_no_probes)
no_cost=
if [ -z "$no_probes" ] && ! probes on >"$DIR/probes.out" 2>&1; then
	no_cost=$(sed -E 's/^.* (warn|error): //; q' "$DIR/probes.out")
	[ -e /sys/kernel/btf/vmlinux ] || no_cost="this kernel has no BTF (CONFIG_DEBUG_INFO_BTF)"
fi

if "$raftfs" -s "$s1" stat /tree >/dev/null 2>&1; then
	say "an earlier run left its data; reading it back through another node"
	rm -rf "$DIR/readback"
	"$raftfs" -s "$s3" get -r /tree "$DIR/readback"
	held "read back after restart" $?
	compare "the tree of the earlier run" "$DIR/readback"
	"$raftfs" -s "$s1" rm -r /tree
	held "removed it, to copy it in again" $?
fi

# For show_undelete. The history keeps only what has existed for a moment.
"$raftfs" -s "$s1" rm -r /tour-docs >/dev/null 2>&1
"$raftfs" -s "$s1" put -r docs /tour-docs >"$DIR/put.out" 2>&1 || cat "$DIR/put.out"

say "copying $TREE into the cluster through one node"
"$raftfs" -s "$s1" put -r "$TREE" /tree
held "put -r $TREE /tree" $?

say "reading it back through another node"
rm -rf "$DIR/readback"
"$raftfs" -s "$s2" get -r /tree "$DIR/readback"
held "get -r /tree" $?
compare "the copy of $TREE" "$DIR/readback"

if may_mount && [ -c /dev/fuse ]; then
	say "mounting it, and building a C program on the mount"
	mkdir -p "$DIR/mnt"
	if "$B/raftfs-mount" "$DIR" "$DIR/mnt"; then
		mounted=1
		cat >"$DIR/mnt/hello.c" <<-'C'
			#include <stdio.h>
			int main(void) { return puts("hello from raftfs") < 0; }
		C
		gcc -I"$DIR/mnt/tree" -o "$DIR/mnt/hello" "$DIR/mnt/hello.c" &&
			"$DIR/mnt/hello"
		held "gcc on the mount" $?
	else
		held "mount $DIR/mnt" 1
	fi
else
	echo "no mount: it needs root with CAP_SYS_ADMIN, and /dev/fuse; everything else works"
fi

say "damaging a copy on one node's disk; raftfs scrub finds and repairs it"
{ echo "a copy that will decay" && head -c 500000 /dev/urandom; } | "$raftfs" -s "$s1" put - /decay
"$raftfs" -d "$DIR" scrub >/dev/null
copy=$(grep -rlF "a copy that will decay" "${nodes[0]}/data/storaged/chunks" | xargs ls -t | head -n 1)
cp "$copy" "$DIR/sound.chunk" && printf rot | dd of="$copy" bs=1 seek=100000 conv=notrunc status=none
held "overwrote three bytes of $copy" $?
"$raftfs" -d "$DIR" scrub && cmp "$copy" "$DIR/sound.chunk"
held "the copy is sound again" $?
"$raftfs" -s "$s1" rm /decay

say "kill -9 of the leader's raftd while a client writes"
log=$DIR/gap.log
"$raftfs" -s "$s1" rm /gap >/dev/null 2>&1
"$B/tests/system/programs/writer" "$DIR" /gap write 4 "$log" >"$DIR/gap.out" &
writer=$!
sleep 2
leader=$("$raftfs" -d "$DIR" leader | head -n 1)
"$raftfs" cluster kill "$leader" --dir "$DIR"
held "killed raftd of the leader, $leader" $?
wait "$writer"
status=$?
held "writer: $(cat "$DIR/gap.out")" "$status"
"$B/tests/system/programs/writer" "$s2" /gap verify "$log"
held "nothing acknowledged was lost" $?

say "raftfs status"
for _ in 1 2 3 4 5 6 7 8 9 10; do
	"$raftfs" -d "$DIR" status >"$DIR/status.out" 2>&1 && break
	sleep 0.5
done
cat "$DIR/status.out"
grep -q ^healthy "$DIR/status.out"
held "healthy again" $?
say "raftfs clock"
"$raftfs" -d "$DIR" clock
held "clock table" $?
show_undelete
show_grpc
show_guest
show_probes
show_clock_scene

if [ -n "${ONCE:-}" ]; then
	finish
fi

say "the cluster stays up; Ctrl-C stops it. In another terminal, try:"
cat <<EOF
  $raftfs -d $DIR status
  $raftfs -d $DIR ls -l /tree
  $raftfs -d $DIR clock
  $raftfs -c $DIR/g/raftfs.conf clock
  $raftfs cluster kill ${nodes[0]##*/} --dir $DIR
  echo hello | $raftfs -d $DIR put - /hello && $raftfs -d $DIR cat /hello
EOF
[ -n "$no_probes" ] || echo "  $raftfs -d $DIR probes on && $raftfs -d $DIR probes"
[ -z "$mounted" ] || echo "  ls $DIR/mnt"
sed -n '/http:/ { s/.*http:/and open the status page: http:/p; q }' "$DIR/up.out"
while :; do sleep 3600 & wait $!; done
