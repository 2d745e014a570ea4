# The checks of raftfs-docker that Docker and podman share. A test defines ENGINE, and
# start_engine N. Hosts 1 and 2 are nodes, and host 4 is a remote client.
# shellcheck shell=bash
# shellcheck source=tests/real/containers/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

engine() { on_host "$1" timeout 200 "$ENGINE" "${@:2}"; }               # N argument...
create() { engine "$1" volume create --driver raftfs "${@:2}" >/dev/null; } # N argument...
remove() { engine "$1" volume rm "$2" >/dev/null; }                     # N volume
within() { engine "$1" run --rm -v "$2:/v" busybox sh -ec "$3"; }       # N volume commands
hold() { engine "$1" run -d --name "$3" -v "$2:/v" "${@:4}" busybox >/dev/null; } # N volume name
drop() { engine "$1" kill "$2" >/dev/null && wait_until 10 engine "$1" rm "$2"; } # N name
status() { engine "$1" volume inspect "$2" | jq -r ".[0].Status.$3"; }  # N volume field
mount_count() { on_host "$1" grep -c ' /run/raftfs-docker/mounts/' /proc/self/mountinfo; } # N
is_unclaimed() { rfs 1 ls "/docker-volumes/$1/claims" >"$W/claims" && [ ! -s "$W/claims" ]; } # volume

call() { # N name [body]
	on_host "$1" curl -s -m 100 --unix-socket /run/docker/plugins/raftfs.sock -d "${3:-}" \
		"http://localhost/VolumeDriver.$2"
}

refuses() { # pattern command...
	! "${@:2}" >"$W/said" 2>&1 && grep -q -- "$1" "$W/said" && return
	cat "$W/said"
	return 1
}

start_plugin() { # N [option...]
	spawn "$1" plugin raftfs-docker "${@:2}"
	wait_until 10 call "$1" Capabilities
}

start_host() { boot "$1" && start_plugin "$1" && start_engine "$1"; } # N
first_start() { # N
	start_host "$1" && engine "$1" load -i "$W/busybox.tar" && engine "$1" tag $BUSYBOX busybox
}

check_start() {
	cluster 3 4
	busybox_image sqlite3
	succeeds "three hosts start" for_each first_start 1 2 4 || exit
	refuses 'raftfs join' create 1 early && within 1 plain 'touch /v/x' &&
		engine 1 volume ls 2>"$W/said" | grep -q 'local *plain' && ! grep raftfs "$W/said"
	ok "a host without a cluster says so, and its local volumes work" $?
	on_host 4 cp contrib/raftfs.conf /etc/raftfs && refuses 'only the sample' create 4 early
	ok "the sample configuration is no cluster" $?
	for_each install_config 1 2 4
}

check_manual() { # heading number
	local n
	for n in 1 2; do
		succeeds "the manual's commands for n$n" on_host $n bash -ec \
			"$(manual_block CONTAINERS.md "$@" | awk -v n=n$n '/^#/ { on = $3 } on == n')" || exit
	done
	grep -qx hello "$W/said" && [ "$(status 2 data size)" = 10GiB ] && [ "$(status 2 data used_files)" = 2 ]
	ok "the second host has the volume and its file" $?
}

check_options() {
	local option pattern
	create 1 -o size=1MiB -o files=4 small &&
		refuses quota within 1 small 'dd if=/dev/zero of=/v/a bs=1M count=2 conv=fsync' &&
		refuses quota within 1 small 'touch /v/b /v/c /v/d'
	ok "size and files are limits" $?
	rfs 1 quota set /docker-volumes/small/data bytes=20GiB files=keep >/dev/null &&
		within 1 small 'dd if=/dev/zero of=/v/a bs=1M count=2 conv=fsync 2>/dev/null'
	ok "raftfs quota enlarges a volume" $?
	create 1 -o uid=70 -o gid=71 -o mode=2750 owned &&
		[ "$(within 1 owned 'stat -c %u:%g:%a /v')" = 70:71:2750 ] &&
		engine 1 run --rm --user 70 -v owned:/v busybox touch /v/mine &&
		refuses denied engine 1 run --rm --user 72 -v owned:/v busybox touch /v/other
	ok "uid, gid and mode decide who may write" $?
	create 1 -o mount=commit=5,noatime quick &&
		within 1 quick 'grep -q " /v .*noatime" /proc/mounts; cd /v; touch a b c; echo last >d' &&
		[ "$(rfs 2 cat /docker-volumes/quick/data/d)" = last ]
	ok "mount options apply, and the end of a container commits" $?
	rfs 1 mkdir '/old, dear' && echo old | rfs 1 put - '/old, dear/file' &&
		create 1 -o 'path=/old, dear' -o mount=ro old && within 1 old 'grep -q old /v/file' &&
		refuses Read-only within 1 old 'rm /v/file' && remove 1 old && rfs 1 stat '/old, dear/file' >/dev/null
	ok "an existing directory is a volume, and outlasts it" $?
	create 1 -o from=data clone && within 1 clone 'grep -q hello /v/greeting; echo new >/v/greeting' &&
		within 1 data 'grep -q hello /v/greeting' && [ "$(status 1 clone size)" = 10GiB ]
	ok "a clone has the files and the size of its source, and changes alone" $?
	while read -r option pattern; do
		refuses "$pattern" create 1 -o "$option" bad
		ok "$option is refused" $?
	done <<-EOF
		size=much expected a size
		colour=red unknown option
		mount=subdir=/ not allowed
		path=/ would show the records
		path=/missing no such file
		from=missing there is no volume
	EOF
	create 1 -o mount=commit=999 wrong && refuses commit within 1 wrong true && wait_until 10 is_unclaimed wrong
	ok "a mount that fails says why, and leaves no claim" $?
}

check_sharing() {
	hold 1 data one && hold 1 data two && [ "$(mount_count 1)" = 1 ] &&
		engine 1 exec one sqlite3 /v/db 'pragma journal_mode=wal; create table t(x)' >/dev/null &&
		drop 1 one && engine 1 exec two sqlite3 /v/db 'insert into t values(1)'
	ok "two containers share one mount, which outlasts the first" $?
	engine 1 cp two:/v/greeting "$W/copied" && refuses 'in use on h1-' remove 2 data
	ok "another host cannot remove the volume, also after cp" $?
	drop 1 two && wait_until 10 is_unclaimed data && [ "$(mount_count 1)" = 0 ]
	ok "the last container ends the mount and the claim" $?
	create 4 data && within 4 data 'grep -q hello /v/greeting; touch /v/remote' &&
		create 4 far && within 4 far 'touch /v/x' && remove 4 far &&
		refuses 'on a node' create 4 -o size=1GiB sized && refuses 'on a node' create 4 -o from=data copied
	ok "a remote client uses, creates and removes volumes, but sets no quota" $?
}

# The claim of the last container goes just before the volume.
check_undelete() {
	rfs 1 snapshot window default >/dev/null && hold 1 data last && sleep 1.1 && drop 1 last &&
		wait_until 10 is_unclaimed data && remove 1 data && refuses 'no such' rfs 1 stat /docker-volumes/data &&
		on_host 1 bash -ec "$(manual_block CONTAINERS.md 'A deleted volume' 1)" >"$W/said" && is_unclaimed data &&
		{ [ "$ENGINE" = docker ] || engine 1 volume reload >/dev/null; } && engine 1 volume ls | grep -q 'raftfs *data$' &&
		within 1 data 'grep -q hello /v/greeting' && [ "$(status 1 data size)" = 10GiB ]
	ok "a removed volume comes back by the manual, with its files and its size" $?
}

lines() { rfs 2 cat /docker-volumes/data/data/log | wc -l; }
has_more_lines() { [ "$(lines)" -gt "$1" ]; } # count
writer_goes_on() { wait_until 10 has_more_lines $(($(lines 2>/dev/null) + 5)); }
mount_runs() { readlink "/proc/$(host_pids 1 fsname=raftfs-docker | head -n 1)/exe" | grep "^$1"; } # directory

check_restarts() {
	local signal
	engine 1 run -d --name writer -v data:/v busybox sh -ec \
		'exec >>/v/log; while :; do echo line; sync /v/log; sleep 0.1; done' >/dev/null
	succeeds "the plugin and its mount have a sandbox" are_confined 1 raftfs-docker
	for signal in TERM KILL; do
		end 1 plugin $signal && writer_goes_on && start_plugin 1 && within 1 data true &&
			refuses 'in use on h1-' remove 2 data
		ok "a container keeps its open file and its claim over SIG$signal to the plugin" $?
	done
	mkdir "$W/new" && cp "$B"/raftfs-{docker,mount} "$W/new" && end 1 plugin &&
		PATH=$W/new:$PATH start_plugin 1 && wait_until 10 mount_runs "$W/new" && writer_goes_on
	ok "a new plugin upgrades the mount under the container" $?
	drop 1 writer && wait_until 10 is_unclaimed data
	ok "it releases the volume that an earlier plugin mounted" $?
}

# Two containers use the volume "halted", whose mount stops.
stop_mount() {
	local session
	create 1 -o mount=commit=5 halted && hold 1 halted first && hold 1 halted second &&
		engine 1 exec first sh -c 'echo kept >/v/f && sync /v/f' &&
		session=$(rfs 1 sessions | awk '/mounts\/halted/ { print $1 }') &&
		rfs 1 sessions end --force "$session" >/dev/null &&
		wait_until 10 refuses Input/output engine 1 exec first cat /v/f
}

check_stopped_mount() {
	stop_mount && engine 1 restart -t 0 first >/dev/null && engine 1 exec first grep -q kept /v/f &&
		refuses Input/output engine 1 exec second cat /v/f
	ok "a container that restarts replaces a stopped mount, which the other one keeps" $?
	engine 1 restart -t 0 second >/dev/null && engine 1 exec second grep -q kept /v/f &&
		[ "$(mount_count 1)" = 1 ] && drop 1 first && drop 1 second && wait_until 10 is_unclaimed halted
	ok "after its restart they share the new one, and the last releases the volume" $?
}

check_dead_host() {
	create 2 clone && hold 2 clone lost -v data:/w && power_off 2 &&
		refuses 'raftfs rm /docker-volumes/clone/claims/' remove 1 clone &&
		rfs 1 rm "/docker-volumes/clone/claims/$(status 1 clone hosts)" && remove 1 clone
	ok "the claim of a dead host can be removed as the refusal says" $?
	! is_unclaimed data && start_host 2 && wait_until 10 is_unclaimed data &&
		within 2 data 'grep -q hello /v/greeting'
	ok "a host releases its claims after a power cut, and mounts again" $?
}

check_outage() {
	local began reader
	end 1 plugin && start_plugin 1 --wait 2s && hold 1 data patient && hold 1 small idle
	stop 1
	engine 1 exec patient touch /v/elsewhere && create 1 away && within 1 away 'touch /v/x'
	ok "without the host's own node, containers go on, and new ones start" $?
	start 1 && wait_until 20 serving && wait_until 10 is_unclaimed away && remove 1 away
	stop 2 3
	wait_until 10 refuses . rfs 1 -t 1 stat /
	engine 1 exec patient cat /v/greeting >"$W/read" &
	reader=$!
	began=$SECONDS
	within 1 other 'touch /v/x' && engine 1 volume ls | grep -q 'raftfs *owned' && ((SECONDS - began < 28))
	ok "in an outage, local volumes and listings do not wait for the 30 s of a request" $?
	refuses 'raftfs status' within 1 owned true && refuses 'raftfs status' create 1 late
	ok "a new container fails, and gets no local volume instead" $?
	succeeds "a container can end" drop 1 idle
	start 2 3
	wait $reader && grep -qx hello "$W/read" && wait_until 20 is_unclaimed small && drop 1 patient
	ok "afterwards the waiting container goes on, and the other's claim is released" $?
}
