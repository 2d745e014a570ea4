# Follows docs/DEPLOY.md on three nodes and a remote client.
# shellcheck shell=bash
#
# The first line of a block says where it is run, or which file it is.

names=('' n1 n2 n3 build7)

block() { # section number
	awk -v heading="## $1" -v n="$2" '/^## / { inside = $0 == heading }
		inside && /^```/ { fences++; next } inside && fences == 2 * n - 1' docs/DEPLOY.md
}

offer_packages() { # N new|old
	rm -f "$W/host$1"/root/*.deb
	cp "$HOSTS/$2"/*.deb "$W/host$1/root"
}

make_hosts() { # new|old
	local n
	world 4
	for n in 1 2 3 4; do
		cp -a "$HOSTS/fresh" "$W/host$n" && offer_packages $n "$1" &&
			echo "${names[n]}" >"$W/host$n/etc/hostname" &&
			ip -n "$NS-n$n" addr add "192.0.2.$n/24" dev eth0 && boot $n || return 1
	done
}

# Like a person with an editor, fill in the keys and `self`.
write_conf() {
	local n key
	for n in 1 2 3 4; do
		key=$(grep -soE '[A-Za-z0-9+/]{43}=' "$W/said$n") &&
			sed -i "s|KEY-OF-${names[n]}|$key|" "$W/raftfs.conf"
	done
	for n in 1 2 3 4; do
		[ ! -d "$W/host$n/etc/raftfs" ] ||
			sed "s/^self = .*/self = \"${names[n]}\"/" "$W/raftfs.conf" \
				>"$W/host$n/etc/raftfs/raftfs.conf"
	done
}

is_healthy() { on "$1" 'raftfs status'; } # N

run_block() { # text N...
	local n line
	for n in "${@:2}"; do
		while read -r line; do
			case $line in
			'#'*) ;;
			'raftfs status') must "${names[n]}: $line" wait_until 15 is_healthy "$n" ;;
			*)
				must "${names[n]}: $line" on "$n" "$line"
				cat "$STEP_LOG" >>"$W/said$n"
				;;
			esac
		done <<<"$1"
	done
}

follow_block() { # section number
	local text
	text=$(block "$1" "$2")
	case $text in
	'# on each node'*) run_block "$text" 1 2 3 ;;
	'# on n'[123]*) run_block "$text" "${text:6:1}" ;;
	'# on build7'*) run_block "$text" 4 ;;
	'# /etc/raftfs/raftfs.conf'*) echo "$text" >>"$W/raftfs.conf" && write_conf ;;
	'# /etc/fstab'*) echo "$text" | tee "$W"/host{1,2,3,4}/etc/fstab >/dev/null ;;
	'[Unit]'*) echo "$text" >"$W/own.service" ;;
	*) must "block $2 of \"$1\" says where it belongs" false ;;
	esac
}

follow() { # section...
	local section i
	for section in "$@"; do
		follow_block "$section" 1
		for ((i = 2; ; i++)); do
			[ -n "$(block "$section" $i)" ] || break
			follow_block "$section" $i
		done
	done
}
