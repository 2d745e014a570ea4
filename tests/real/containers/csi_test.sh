#!/usr/bin/env bash
# raftfs-csi by direct calls: bad requests, faults, and a remote client. With CSI_SANITY,
# the directory that has the program csi-sanity, that public suite runs too.
# shellcheck source=tests/real/containers/lib.sh
. "$(dirname "$0")/lib.sh"

needs raftfs-csi protoc
cluster 3 4
boot 1 4
protoc --proto_path=proto --python_out="$W" csi.proto || exit 1

calls() { # N part
	on_host "$1" env PYTHONPATH="$W" timeout 600 /usr/bin/python3 tests/real/containers/csi_calls.py \
		"$2" "$W/n$1/raftfs.conf" >"$W/$2.results" 2>"$W/h$1/$2.log"
	ok "the calls on a $2 run to their end" $?
	count_results "$W/$2.results"
}
calls 1 node
calls 4 client

if [ -n "${CSI_SANITY:-}" ]; then
	spawn 1 driver raftfs-csi --endpoint /run/sanity.sock --source /run/raftfs/files.sock \
		--root /sanity --node-id first --name sanity.raftfs.csi
	wait_until 10 on_host 1 test -S /run/sanity.sock
	cp "$CSI_SANITY/csi-sanity" "$W" # the host has its own /var and /mnt
	on_host 1 "$W/csi-sanity" --csi.endpoint /run/sanity.sock --ginkgo.no-color \
		--csi.mountdir /mnt/target --csi.stagingdir /mnt/staging --ginkgo.v >"$W/h1/sanity.log" 2>&1
	status=$?
	ok "csi-sanity: $(grep -a ' Passed | ' "$W/h1/sanity.log")" $status
else
	skip csi-sanity "CSI_SANITY names no directory"
fi
