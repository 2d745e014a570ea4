# A slower way for packets, for scripts that have read lib.sh.
# A fourth argument of `delay` is an nftables match that selects other packets than those of timesyncd.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh

ways=()
before_end() { kill "${ways[@]}" 2>/dev/null; }

delay() { # N FROM MS: what FROM's timesyncd sends N
	(exec "$ON" "$1" "$B/tests/system/programs/delay" \
		slow0 "$3") >"$W/delay$1" &
	ways+=($!) # exec'ed: its own pid
	wait_until 5 grep -q ready "$W/delay$1" || return 1
	in_node "$1" sysctl -qw net.ipv4.conf.all.rp_filter=0 \
		net.ipv4.conf.slow0.rp_filter=0
	in_node "$1" nft -f - <<-EOF
		table netdev slow {
			chain in {
				type filter hook ingress device "eth0" priority 0;
				ip saddr 10.77.7.$2 ${4:-udp sport 7103} fwd to "slow0"
			}
		}
	EOF
}
