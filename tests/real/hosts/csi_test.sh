#!/usr/bin/env bash
# raftfs-csi.service under systemd. tests/real/containers has the real kubelets; here curl
# makes their calls, and a unit that no shutdown stops stands for a pod.
# shellcheck disable=SC2016 # for the shell of the host
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

KUBELET=/var/lib/kubelet
VOLUME="volume_id: 'data' staging_target_path: '$KUBELET/staged' context {key: 'path' value: '/data'}
	volume_capability {mount {mount_flags: ['fast', 'nosuspend']} access_mode {value: 5}}"

call() { # method type fields; fewer than 256 bytes
	protoc --proto_path=proto --encode="csi.$2" csi.proto <<<"$3" >"$W/request" || return
	printf '\0\0\0\0%b' "\\x$(printf %x "$(wc -c <"$W/request")")" | cat - "$W/request" |
		curl -qsS --noproxy '*' --http2-prior-knowledge -m 120 -D - -o /dev/null --data-binary @- \
			--unix-socket "/proc/$(init_pid 1)/root$KUBELET/plugins_registry/raftfs.csi.sock" \
			-H 'content-type: application/grpc' -H 'te: trailers' "http://localhost/csi.v1.Node/$1" |
		grep 'grpc-status: 0'
}

answers_after() { on 1 "$1" && wait_until 10 call NodeGetInfo Empty ''; } # commands
publish() { call NodePublishVolume Publish "$VOLUME target_path: '$KUBELET/pod'"; }

writes_after() { # commands
	on 1 "$1; tail -n 0 -F /root/closed | timeout 60 grep -m 5 .; systemctl is-active pod"
}

world 1
must "a bare host boots" make_host 1 new
install /dev/stdin "$W/host1/usr/bin/pod" <<EOF
#!/bin/sh -e
cd $KUBELET/pod
trap 'sleep 1; echo x >last; exit' TERM
while echo x >\$((n += 1)); do
	echo \$n >>/root/closed
	sleep 0.05 || :
done
EOF
cat >"$W/host1/etc/systemd/system/pod.service" <<EOF
[Unit]
DefaultDependencies=no
[Service]
Slice=kubepods.slice
ExecStart=unshare --mount pod
EOF
printf '[Unit]\nDefaultDependencies=no\n' >"$W/host1/etc/systemd/system/kubepods.slice"

must "the packages leave the driver off" on 1 'apt install ./raftfs_*.deb ./raftfs-client_*.deb
	[ "$(systemctl is-enabled raftfs-csi)" = disabled ]; ! systemctl is-active raftfs-csi'
must "it may be enabled before the cluster and the kubelet exist" answers_after \
	"$(manual_block KUBERNETES.md 'From three hosts to a shared claim' 1)
	raftfs init; raftfs mkdir /data; mkdir -p $KUBELET/plugins_registry"
must "it mounts a volume" publish
must "a pod writes there" writes_after 'stat -c %i /run/raftfs-csi >inode; systemctl start pod'
must "it goes on after SIGKILL to the whole unit" writes_after 'systemctl kill -s KILL raftfs-csi'
must "the driver returns" answers_after true
must "the pod goes on after a restart" writes_after 'systemctl restart raftfs-csi'
must "and after a stop" writes_after 'systemctl stop raftfs-csi'
must "the helpers keep their directory" answers_after 'systemctl start raftfs-csi
	stat -c %i /run/raftfs-csi | cmp - inode'
must "the pod goes on after an upgrade" writes_after 'dpkg -i raftfs-client_*.deb'
must "which replaces the driver and the mount" wait_until 10 on 1 \
	'[ -z "$(ls -l /proc/*/exe | grep -E "raftfs-(csi|mount).*deleted")" ]'
must "the host reboots" restart_host 1
must "the driver mounts the volume again" wait_until 20 publish
must "it has each file that the pod closed, also after SIGTERM" on 1 "cd $KUBELET/pod; grep x last
	"'[ "$(xargs cat </root/closed | wc -l)" = "$(wc -l </root/closed)" ]'
must "a purge leaves nothing" on 1 "umount $KUBELET/pod $KUBELET/staged; apt purge raftfs raftfs-client
	"'[ -z "$(find /etc /var/lib -name "raftfs?csi*")" ]; ! systemctl is-active raftfs-csi'
