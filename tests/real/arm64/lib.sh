# For both this host and the guest: clusters that move from one to the other. A cluster
# has the same path on both, and DIR/tree is a plain copy of its files.
# shellcheck shell=bash

# A step is a function that stops at its first failure. Its trace is shown then.
step() { # what, command...
	(set -ex; "${@:2}") >"$W/err" 2>&1 </dev/null
	ok "$1" $?
}

eventually() { # command...
	local end=$((SECONDS + 120))
	until "$@"; do
		[ $SECONDS -lt $end ] || return 1
		sleep 1
	done
}

is_healthy() { raftfs "$@" status | grep ^healthy; } # options

has_tree() { # cluster node
	rm -rf "$1/got"
	raftfs -s "$1/$2/run/files.sock" get -r /tree "$1/got" && diff -r "$1/tree" "$1/got"
}

have_bases() { ls "$1"/n{1,2,3}/data/storaged/snapshots/*.snap; } # cluster

export_cluster() { # cluster archive
	local i
	raftfs cluster up --dir "$1" --base-port 23400 # beside that of "make run"
	raftfs cluster down --dir "$1"
	echo 'raft { snapshot_after_entries = 20 }' | tee -a "$1"/n?/raftfs.conf
	raftfs cluster up --dir "$1"
	mkdir "$1/tree"
	for i in {1..40}; do printf "%$((i * 500))s" "$i" >"$1/tree/$i"$'\xc3\xa4'; done
	head -c 1500000 /dev/urandom >"$1/tree/large"
	raftfs -d "$1" put -r "$1/tree" /tree
	eventually have_bases "$1"
	raftfs -d "$1" backup "$1/backup.tar"
	raftfs cluster down --dir "$1"
	rm -f "$1"/n?/data/raftd/wal/spare
	find "$1" -name '*.wal' -exec fallocate --dig-holes {} \;
	tar -cSPf "$2" --remove-files "$1"
}

# n1 continues with the other machine's state. n2 applies that machine's checkpoint, and n3
# gets its state from a peer.
import_cluster() { # cluster archive
	local node
	tar -xPf "$2"
	rm -r "$1"/n2/data/storaged/state.mdb "$1"/n3/data/storaged "$1"/n?/log
	raftfs cluster up --dir "$1"
	echo new | tee "$1/tree/new" | raftfs -d "$1" put - /tree/new
	for node in n1 n2 n3; do eventually has_tree "$1" $node; done
	eventually is_healthy -d "$1"
	raftfs -d "$1" scrub
	grep 'replacing it by a snapshot' "$1/n3/log"
	raftfs -d "$1" backup verify "$1/backup.tar"
}

stop_cluster() { # cluster
	raftfs cluster down --dir "$1"
	! grep -E 'not permitted|sandbox refused| died: ' "$1"/n?/log |
		grep -v priority # a container may not raise its limits
}
