# Files with known content in a cluster with a store; in place of lib.sh.
# shellcheck shell=bash
#
#	content NAME BYTES     the content of a file follows from its last name
#	put_file N PATH BYTES
#	holds N PATH BYTES     that node reads this content
#	is_file FILE BYTES     the same for a file of this host, such as on a mount
#	upload N PATH BYTES    put_file, and wait; prints the new data objects
#	data_objects           their names, sorted
#	are_kept LIST, are_gone LIST   all objects that this file names
#	is_cold N              the node has no copy of stored data
#	own_cluster N...       these nodes found a cluster apart; before use_store
#	resident_kib N DAEMON  its memory, without the files that it maps

# shellcheck source=tests/real/objects/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

content() { # name bytes
	head -c "$2" /dev/zero |
		openssl enc -aes-128-ctr -iv 00000000000000000000000000000000 \
			-K "$(md5sum <<<"${1##*/}" | head -c 32)" 2>/dev/null
}

put_file() { content "$2" "$3" | rfs "$1" put - "$2"; }
holds() { rfs "$1" cat "$2" | cmp -s - <(content "$2" "$3"); }
is_file() { cmp "$1" <(content "$1" "$2"); }

data_objects() { s3_list | grep /data/ | sort; }

upload() { # N path bytes
	local before
	before=$(data_objects)
	put_file "$@" && wait_until 20 all_uploaded "$1" &&
		data_objects | grep -vxF "$before"
}

are_kept() { [ -s "$1" ] && s3_list >"$W/listed" && ! grep -vxFf "$W/listed" "$1"; }
are_gone() { [ -s "$1" ] && s3_list >"$W/listed" && ! grep -xFf "$1" "$W/listed"; }

# A node counts new objects as cached within a second.
is_cold() { all_uploaded "$1" && sleep 1.1 && objects_is "$1" cached_bytes 0; }

own_cluster() { # N...
	local n numbers=$*
	for n; do
		FOUNDERS=$NODES node_conf "$n" |
			sed "/^node \"n[^${numbers// /}]\"/,/^}/d" >"$W/n$n/raftfs.conf"
	done
}

resident_kib() { awk '$1 == "RssAnon:" { print $2 }' "/proc/$(child_pid "$1" "$2")/status"; }

# store_back ends it.
slow_store() { # MB/s
	in_hub nft -f - <<-EOF
		table inet away {
			chain input {
				type filter hook input priority 0;
				iifname "br0" tcp dport 8333 limit rate over $1 mbytes/second drop
			}
		}
	EOF
}
