# Programs that keep files open while the cluster changes, for scripts that have read lib.sh.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh

declare -A held_in=() held_out=()

make_logs() { # N directory
	local number
	mkdir -p "$W/logs" && for number in {1..8}; do echo "log $number" >"$W/logs/log$number"; done &&
		rfs "$1" put -r "$W/logs" "$2" 2>/dev/null
}

hold() { # name argument...
	local in out line
	mkfifo "$W/$1".{in,out} && exec {in}<>"$W/$1.in" {out}<>"$W/$1.out" || return
	python3 tests/system/mount/one_cluster.py "${@:2}" <&"$in" >&"$out" &
	held_in[$1]=$in held_out[$1]=$out
	read -rt 60 -u "$out" line && [ "$line" = ready ]
}

gets() { # name outcome
	local line
	echo >&"${held_in[$1]}" && read -rt 120 -u "${held_out[$1]}" line || return
	[ "$line" = "$2" ] || { echo "$1 gets: $line" && false; }
}
goes_on_with() { gets "$1" ok; } # name
gets_eio() { gets "$1" EIO; }    # name

# These files take the inode numbers of the held ones.
make_theses() { # N
	local number
	mkdir -p "$W/theses" && for number in {1..80}; do echo "thesis $number" >"$W/theses/ch$number"; done &&
		rfs "$1" put -r "$W/theses" /ann 2>/dev/null
}
theses_are_sound() { rm -rf "$W/back" && rfs "$1" get -r /ann "$W/back" 2>/dev/null && diff -r "$W/theses" "$W/back"; } # N
