# Hosts for container engines and orchestrators, beside a raftfs cluster. This file takes
# the place of tests/system/lib/lib.sh, and has all of its functions.
# shellcheck shell=bash
#
#	needs PROGRAM...      skip the test if one is missing; $TOOLS/bin and $B are in PATH
#	cluster NODES [HOSTS] start NODES raftfs nodes, and wait until they serve. The
#	                      addresses up to 10.77.7.HOSTS exist too. Each of those is a
#	                      remote client, with the configuration $W/nN/raftfs.conf
#	boot N...             start host N in the network namespace of 10.77.7.N
#	on_host N COMMAND...  run a command there
#	spawn N NAME COMMAND...  the same in the background; it writes to $W/hN/NAME.log
#	end N NAME [SIGNAL]   send that command SIGTERM or SIGNAL, and wait for its end
#	host_pids N PATTERN   the processes of host N whose command line matches, as
#	                      this shell numbers them
#	power_off N           kill all processes of host N, but not its raftfs node
#	power_cut             kill all hosts and all raftfs nodes
#	unplug N, plug N      cut the link of host N and its node, and restore it
#	busybox_image [PROGRAM...]  write the image $BUSYBOX to $W/busybox.tar, in the format
#	                      of `docker save`; with these programs and their libraries
#	pack_image FOLDER IMAGE CONFIG  the same for $W/FOLDER/root, to $W/FOLDER.tar
#	install_config N      give host N its /etc/raftfs, as `raftfs join` would
#	start_dockerd N [OPTION...]  without bridge, firewall rules and forwarding
#	succeeds WHAT COMMAND...  a result; shows the output, $W/said, if the command fails
#
# A host has its own processes, cgroups, host name (hN), /etc, /run, /var and /mnt, and no
# route out. Its mounts are shared, as under systemd. /var is $W/hN/var and outlasts
# power_off. The socket of its node is /run/raftfs/files.sock. The kernel's settings and
# the root file system are read-only there; $W and /tmp are writable.
#
# A test may define before_hosts_end, which runs first at the end.

OWN_HOSTS=1
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../system/lib/lib.sh"
# shellcheck source=tests/real/containers/tools.sh
. tests/real/containers/tools.sh

needs_fuse
W=$B/containers/${TEST%_test}
PATH=$B:$TOOLS/bin:/usr/sbin:/usr/bin:$PATH
BUSYBOX=localhost/busybox:test
declare -A host_init=() # process 1 of each host
declare -A spawned=()   # by "N/NAME": the nsenter that waits for the command
# The engines of the person who runs the test must stay out of reach.
unset DOCKER_HOST DOCKER_CONTEXT DOCKER_CONFIG CONTAINER_HOST KUBECONFIG XDG_RUNTIME_DIR
unset "${!NOMAD_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY

needs() { # program...
	local program
	for program; do
		command -v "$program" >/dev/null && continue
		skip "$TEST" "no $program; make check-containers installs it"
		exit 0
	done
}

succeeds() { # what command...
	"${@:2}" >"$W/said" 2>&1 && ok "$1" 0 && return
	ok "$1" $?
	tail -n 20 "$W/said"
	return 1
}

client_conf() { # N
	printf 'self = "h%s"\nkey_file = "%s"\n' "$1" "$W/n$1/node.key"
	node_conf 1 | sed -n '/^cluster/,/^}/p; /^node /,/^}/p'
	grep "^client h$1 " <<<"$extra_conf"
}

cluster() { # nodes [hosts]
	local n hosts=${2:-$1}
	world "$hosts" "$1"
	for ((n = $1 + 1; n <= hosts; n++)); do
		extra_conf+=$'\n'"client h$n { $(cat "$W/n$n/key.line") allow = rw:/ squash = none }"
		rmdir "$W/n$n/run"
	done
	for ((n = 1; n <= hosts; n++)); do
		if ((n <= $1)); then node_conf $n; else client_conf $n; fi >"$W/n$n/raftfs.conf"
	done
	# shellcheck disable=SC2046 # a list of numbers
	start $(seq "$1")
	wait_until 60 serving && return
	ok "the cluster starts" 1
	exit 1
}

# Prints the test's cgroup in each hierarchy. They lie below this process's own, so its
# limits hold. Where version 2 has the controllers, that one has none to give away.
test_cgroups() {
	local target type options controllers path
	findmnt -rno TARGET,FSTYPE,FS-OPTIONS -t cgroup,cgroup2 | while read -r target type options; do
		[[ $target = /sys/fs/cgroup* ]] || continue
		while IFS=: read -r _ controllers path; do
			[ "$target" != /sys/fs/cgroup ] || path=
			if [[ $type = cgroup2 && -z $controllers || ,$options, = *,$controllers,* ]]; then
				echo "$target${path%/}/$NS"
			fi
		done </proc/self/cgroup
	done
}
mapfile -t CGROUPS < <(test_cgroups)

make_cgroups() { # N
	local dir name
	for dir in "${CGROUPS[@]/%/-h$1}"; do
		mkdir -p "$dir" || return
		for name in cpuset.cpus cpuset.mems; do
			[ ! -e "$dir/tasks" ] || [ ! -e "$dir/$name" ] ||
				cat "$dir/../$name" >"$dir/$name" || return
		done
	done
}

join_cgroups() { # N
	local dir
	for dir in "${CGROUPS[@]/%/-h$1}"; do
		[ ! -d "$dir/init" ] || dir+=/init
		echo $BASHPID >"$dir/cgroup.procs" || return
	done
}

remove_cgroups() { # N
	local dir
	for dir in "${CGROUPS[@]/%/-h$1}"; do
		[ ! -d "$dir" ] || find "$dir" -depth -type d -delete || return 1
	done
}

boot() { # N...
	local n parent
	for n; do
		mkdir -p "$W/h$n" && rm -f "$W/h$n/up" && make_cgroups "$n" || exit 1
		(join_cgroups "$n" && exec nsenter --net="/run/netns/$NS-n$n" unshare --mount \
			--pid --cgroup --uts --ipc --kill-child --mount-proc \
			bash tests/real/containers/host-init.sh "$W" "$n") >"$W/h$n/init.log" 2>&1 &
		parent=$!
		disown $parent
		until [ -e "$W/h$n/up" ] || process_ended $parent; do sleep 0.05; done
		host_init[$n]=$(pgrep -P $parent) && continue
		unset "host_init[$n]"
		cat "$W/h$n/init.log"
		ok "host $n boots" 1
		exit 1
	done
}

exec_on_host() { # N command...
	join_cgroups "$1" && HOME=/var/home exec nsenter --target "${host_init[$1]}" \
		--mount --net --pid --cgroup --uts --ipc --wd "${@:2}"
}

on_host() { (exec_on_host "$@"); } # N command...

spawn() { # N name command...
	(exec_on_host "$1" "${@:3}") </dev/null >>"$W/h$1/$2.log" 2>&1 &
	spawned[$1/$2]=$!
	disown $!
}

end() { # N name [signal]
	local parent=${spawned[$1/$2]} pid
	pid=$(pgrep -P "$parent") && kill "-${3:-TERM}" "$pid" && wait_until 20 process_ended "$parent"
}

host_pids() { pgrep --ns "${host_init[$1]}" --nslist pid -f -- "$2"; } # N pattern

# Bit 7 of the capabilities is CAP_SETUID.
are_confined() { # N pattern
	local pid pids
	pids=$(host_pids "$@") || return
	for pid in $pids; do
		[ "$(grep -cP '^(NoNewPrivs:\t1|Seccomp:\t2|CapPrm:.*[0-7].)$' "/proc/$pid/status")" = 3 ] || return
	done
}

# The kernel kills all processes of a namespace when its first one ends.
power_off() { # N
	kill -KILL "${host_init[$1]}"
	wait_until 10 process_ended "${host_init[$1]}"
	unset "host_init[$1]"
	wait_until 5 remove_cgroups "$1"
}

power_cut() {
	local n
	for n in "${!host_init[@]}"; do power_off "$n"; done
	for n in "${!supervisor_pid[@]}"; do crash "$n" 2>/dev/null; done
}

unplug() { ip -n "$NS-hub" link set "p$1" nomaster; } # N
plug() { ip -n "$NS-hub" link set "p$1" master br0; } # N

busybox_image() { # [program...]
	local dir=$W/busybox program
	mkdir -p "$dir"/root/{bin,etc,tmp}
	chmod 1777 "$dir/root/tmp"
	echo 'root:x:0:0::/:/bin/sh' >"$dir/root/etc/passwd"
	for program in $(busybox --list); do ln -sf busybox "$dir/root/bin/$program"; done
	for program in busybox "$@"; do
		program=$(command -v "$program") || return
		cp --remove-destination "$program" "$dir/root/bin"
		ldd "$program" 2>/dev/null | grep -o '/[^ ]*' | xargs -r cp -L --parents -t "$dir/root"
	done
	pack_image busybox $BUSYBOX '{Env: ["PATH=/bin"], Cmd: ["sleep", "1000000"]}'
}

pack_image() { # folder image config
	local dir=$W/$1 layer
	tar -C "$dir/root" -cf "$dir/layer.tar" . || return
	read -r layer _ < <(sha256sum "$dir/layer.tar")
	jq -n --arg layer "sha256:$layer" --arg arch "$(dpkg --print-architecture)" '{
		architecture: $arch, os: "linux", rootfs: {type: "layers", diff_ids: [$layer]},
		config: '"$3"'}' >"$dir/config.json"
	jq -n --arg name "$2" '[{Config: "config.json", RepoTags: [$name],
		Layers: ["layer.tar"]}]' >"$dir/manifest.json"
	tar -C "$dir" -cf "$W/$1.tar" manifest.json config.json layer.tar
}

install_config() { # N
	on_host "$1" cp -p "$W/n$1/node.key" /etc/raftfs/node.key &&
		sed -E '/^(data|run)_dir/d; s|^key_file.*|key_file = "/etc/raftfs/node.key"|' \
			"$W/n$1/raftfs.conf" | on_host "$1" tee /etc/raftfs/raftfs.conf >/dev/null
}

start_dockerd() { # N [option...]
	mkdir -p "$W/h$1/docker" && echo '{}' >"$W/h$1/docker/daemon.json"
	spawn "$1" dockerd dockerd --config-file "$W/h$1/docker/daemon.json" --bridge none \
		--iptables=false --ip-forward=false --ip-masq=false --exec-opt native.cgroupdriver=cgroupfs \
		--dns 127.0.0.1 --oom-score-adjust "$(cat /proc/self/oom_score_adj)" "${@:2}"
	wait_until 30 on_host "$1" docker version
}

before_end() {
	local n log
	! declare -F before_hosts_end >/dev/null || before_hosts_end
	for n in "${!host_init[@]}"; do power_off "$n"; done
	for n in $(seq "$NODES"); do
		remove_cgroups "$n" || ok "host $n leaves no cgroup" 1
	done
	[ "$failed" -gt 0 ] || return 0
	for log in "$W"/h[0-9]/*.log; do
		[ -s "$log" ] || continue
		echo "--- last lines of $log"
		tail -n 8 "$log" | command cut -c -300
	done
}
