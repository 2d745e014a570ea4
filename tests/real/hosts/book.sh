# Follows a $page of the manual on three nodes and a remote client.
# shellcheck shell=bash
#
# A comment in a block says where the next lines are run, or which file they are.

names=('' n1 n2 n3 build7)

# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

page=DEPLOY.md
block() { manual_block "$page" "$@"; } # section number

README_INSTALL=$(manual_block ../README.md raftfs 2 | sed -n '1s/ *#.*//p')

# These hosts have the native packages, so the manual's line for those replaces the line that
# installs the tar. That line must be README's, which tests/real/portable/tar_test.sh runs.
native_installation() { # N
	local host='each node'
	[ "$1" != 4 ] || host=build7
	manual_block DEPLOY.md 'Native packages' 1 | sed -n "/^# on $host\$/{n;p}" | grep . || echo false
}

offer_packages() { # N new|earlier-COMMIT
	rm -f "$W/host$1"/root/*.deb
	cp "$HOSTS/$2"/*.deb "$W/host$1/root"
}

boot_named() { # N
	echo "${names[$1]}" >"$W/host$1/etc/hostname" &&
		ip -n "$NS-n$1" -4 addr flush dev eth0 &&
		ip -n "$NS-n$1" addr add "192.0.2.$1/24" dev eth0 && boot "$1"
}

make_host() { # N new|earlier-COMMIT
	cp -a "$HOSTS/fresh" "$W/host$1" && offer_packages "$1" "$2" && boot_named "$1"
}

make_hosts() { # new|earlier-COMMIT
	local n
	world 4
	for n in 1 2 3 4; do make_host $n "$1" || return 1; done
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

# Like a person who pastes the token that was printed last.
with_token() { # line
	[[ $1 == *TOKEN ]] || { echo "$1" && return; }
	echo "${1%TOKEN}$(grep -oE '(node|client)1\.[-_A-Za-z0-9]+' "$W/said" | tail -n 1)"
}

run_line() { # line N
	[ "$1" != "$README_INSTALL" ] || set -- "$(native_installation "$2")" "$2"
	if [ "$1" = 'raftfs status' ]; then
		must "${names[$2]}: $1" wait_until 15 is_healthy "$2"
	else
		must "${names[$2]}: $1" on "$2" "$(with_token "$1")"
		tee -a "$W/said$2" <"$STEP_LOG" >>"$W/said"
	fi
}

# Gives each line of README's installation to "RUN 'N...' LINE". Only a name such as TOKEN1 is
# replaced, by the token of the line whose comment says "prints TOKEN1".
follow_installation() { # RUN, a first line in place of README's
	local lines line numbers
	local -A tokens=()
	lines=$(manual_block ../README.md raftfs 2) || must "README.md has the installation" false
	[ -z "${2:-}" ] || lines="$2 # on each node"$'\n'${lines#*$'\n'}
	while IFS= read -ru 3 line; do
		numbers=$(hosts_of "#${line#*#}")
		[ -n "$numbers" ] || must "\"$line\" names a host" false
		if [[ ${line%%#*} =~ TOKEN[0-9]* ]]; then
			[ -n "${tokens[${BASH_REMATCH[0]}]:-}" ] || must "an earlier line prints ${BASH_REMATCH[0]}" false
			must "$line" "$1" "$numbers" "${line/${BASH_REMATCH[0]}/${tokens[${BASH_REMATCH[0]}]}}"
		else
			must "$line" "$1" "$numbers" "$line"
		fi
		[[ ! $line =~ prints\ (TOKEN[0-9]*) ]] ||
			tokens[${BASH_REMATCH[1]}]=$(grep -oE 'node1\.[-_A-Za-z0-9]+' "$STEP_LOG")
	done 3<<<"$lines"
}

hosts_of() { # comment
	case $1 in
	*'on each node'*) echo 1 2 3 ;;
	*'on n'[123]*) echo "${1:6:1}" ;;
	*'on build7'*) echo 4 ;;
	esac
}

# Each host runs all lines below a comment, before the next host begins.
run_block() { # text
	local n line part
	while IFS= read -rd '#' part; do
		[ -z "$part" ] || [ -n "$(hosts_of "#$part")" ] || must "#$part names a host" false
		for n in $(hosts_of "#${part%%$'\n'*}"); do
			while read -r line; do
				[ -z "$line" ] || run_line "$line" "$n"
			done <<<"${part#*$'\n'}"
		done
	done <<<"$1#"
}

follow_block() { # section number
	local n text
	text=$(block "$1" "$2")
	case $text in
	'# on '*) run_block "$text" ;;
	'# /etc/raftfs/raftfs.conf'*) echo "$text" >>"$W/raftfs.conf" && write_conf ;;
	'# /etc/fstab'*) for n in $(hosts_of "$text"); do echo "$text" >"$W/host$n/etc/fstab"; done ;;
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
