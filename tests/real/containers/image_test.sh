#!/usr/bin/env bash
# The image of `make image` under dockerd, by the blocks of docs/CONTAINERS.md.
# shellcheck source=tests/real/containers/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

needs dockerd docker
world 3
rmdir "$W"/n?/run # the containers make /run/raftfs
boot 1 2 3
succeeds "dockerd starts on three hosts" for_each start_dockerd 1 2 3 || exit

# --- three hosts

block=$(manual_block CONTAINERS.md 'The image' 1)
token=

# Runs the lines below one comment of the block.
follow() { # comment-number N
	local lines
	lines=$(awk -v n="$1" '/^#/ { part++ } part == n || /^[A-Z]+=/' <<<"$block")
	lines=${lines/192.0.2.1 TOKEN/10.77.7.1 $token}
	on_host "$2" env -C "$B" bash -ec "$lines"
}
keep_token() { token=$(grep -oE 'node1\.[-_A-Za-z0-9]+' "$W/said" | tail -n 1); }
load_image() { follow 1 "$1"; }
is_healthy() { on_host "$1" docker exec raftfs raftfs status; }
is_mounted() { on_host "$1" findmnt -t fuse.raftfs,fuseblk.raftfs /mnt/raftfs; }
start_mount() { follow 4 "$1" && wait_until 10 is_mounted "$1"; }
has_large() { on_host "$1" cmp /mnt/raftfs/large "$W/large"; }

succeeds "they load the image" for_each load_image 1 2 3 || exit
# shellcheck disable=SC2016 # for the container's shell
succeeds "it has the libraries of all programs" on_host 1 docker run --rm raftfs sh -ec '
	for program in /usr/bin/raftfs /usr/bin/raftfs-[bm]* /usr/sbin/raftfs-*; do
		ldd "$program"
	done >/tmp/libraries
	! grep "not found" /tmp/libraries'
succeeds "init makes a cluster" follow 2 1 || exit
for n in 2 3; do
	keep_token
	wait_until 10 on_host $((n - 1)) docker exec raftfs raftfs stat /
	succeeds "host $n joins" follow 3 $n || exit
done
succeeds "the cluster is healthy" wait_until 15 for_each is_healthy 1 2 3
succeeds "each host mounts" for_each start_mount 1 2 3
head -c 3000000 /dev/urandom >"$W/large"
on_host 1 cp "$W/large" /mnt/raftfs && for_each has_large 2 3
ok "the hosts share a file" $?
on_host 1 docker exec raftfs-mount raftfs stat / >/dev/null
ok "the health check works in the mount's container" $?

on_host 2 sh -ec 'docker kill raftfs-mount; umount /mnt/raftfs; docker start raftfs-mount' >/dev/null &&
	wait_until 10 has_large 2
ok "a killed mount starts again after umount" $?

power_off 3
boot 3
start_dockerd 3 && wait_until 15 has_large 3 && wait_until 15 is_healthy 3
ok "node and mount return after a power cut" $?

remove_containers() { # N
	on_host "$1" sh -ec 'docker stop raftfs-mount; docker stop raftfs; docker rm raftfs-mount raftfs'
}
replace_containers() { # N
	remove_containers "$1" && ! is_mounted "$1" &&
		block=$(grep -v ' join ' <<<"$block") follow 3 "$1" && start_mount "$1" && has_large "$1"
}
succeeds "new containers continue with the node's data" replace_containers 2
remove_containers 1 >/dev/null
power_off 2
power_off 3

# --- Compose

if [ ! -x "$TOOLS/bin/docker-compose" ]; then
	skip "Docker Compose" "$TOOLS/bin lacks docker-compose; install micromamba"
	exit
fi
mkdir -p "$W"/h1/var/home/{.docker/cli-plugins,photos}
ln -s "$TOOLS/bin/docker-compose" "$W/h1/var/home/.docker/cli-plugins"
cp "$W/large" "$W/h1/var/home/photos"
ip -n "$NS-n1" addr flush dev eth0 # compose.yaml has the same subnet
# No registry is in reach, so the base of `make image` gets the name of Debian's image.
on_host 1 docker import "$B/image/base.tar" debian:12-slim >/dev/null

in_tree() { on_host 1 env -C "$B/image/context" DOCKER_BUILDKIT=0 bash -ec "$1" </dev/null; } # lines
in_folder() { in_tree "cd contrib/docker; ${1#sudo }"; }                                       # line
shows_page() { on_host 1 curl -sf -m 10 "http://localhost:$1/" | grep -q '<title>'; }          # port
mapfile -t nodes < <(manual_block CONTAINERS.md 'Three nodes with Docker Compose' 1)
mapfile -t files < <(manual_block CONTAINERS.md 'The files' 1)

succeeds "Compose builds the Dockerfile and starts" in_tree "${nodes[0]}; ${nodes[1]}" || exit
succeeds "its cluster is healthy" wait_until 15 in_folder "${nodes[2]}"
in_folder "${nodes[3]}" && [ "$(in_folder "${nodes[4]}")" = hello ]
ok "n3 has the file that n1 got" $?
succeeds "the status pages are published" wait_until 10 for_each shows_page 7113 7123 7133
succeeds "Compose stops the nodes" in_folder "${nodes[5]}"
succeeds "the service mount starts" in_folder "${files[0]}" || exit
wait_until 10 is_mounted 1 && in_folder "${files[1]}" &&
	in_folder 'docker compose exec -T n2 raftfs cat /photos/large' | cmp - "$W/large" &&
	on_host 1 grep -qx hello /mnt/raftfs/greeting
ok "the host reads the earlier file, and writes new ones" $?
in_folder "${files[2]}" >"$W/said" 2>&1 && ! is_mounted 1 && [ -z "$(on_host 1 docker ps -q)" ]
ok "down unmounts, and stops all containers" $?
