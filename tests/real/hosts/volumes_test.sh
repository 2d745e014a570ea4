#!/usr/bin/env bash
# The packaged volume plugin under systemd. tests/real/containers has the real engines; here a
# unit with dockerd's name makes their calls.
# shellcheck disable=SC2016 # for the shell of the host
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

DATA=/run/raftfs-docker/mounts/data

world 1
must "a bare host boots" make_host 1 new
install /dev/stdin "$W/host1/usr/bin/call" <<'EOF'
#!/usr/bin/perl
use IO::Socket::UNIX;
my $plugin = IO::Socket::UNIX->new("/run/docker/plugins/raftfs.sock") or die $!;
my $body = '{"Name": "data", "ID": "1"}';
print $plugin "POST /VolumeDriver.$ARGV[0] HTTP/1.0\r\nContent-Length: ", length $body, "\r\n\r\n$body";
print my @reply = <$plugin>;
exit($reply[0] !~ / 200 /);
EOF
cat >"$W/host1/etc/systemd/system/docker.service" <<EOF
[Service]
ExecStartPre=call Mount
ExecStart=sh -ec 'exec >>$DATA/log; while sleep 0.1; do echo line; sync $DATA/log; done'
ExecStopPost=sh -ec 'sleep 1; call Unmount; raftfs ls /docker-volumes/data/claims >/root/claims'
[Install]
WantedBy=multi-user.target
EOF

writes_after() { # commands
	on 1 "$1; call List; tail -n 0 -f $DATA/log | timeout 60 grep -m 5 line; systemctl is-active docker"
}

must "the packages start only the socket" on 1 'apt install ./raftfs_*.deb ./raftfs-client_*.deb
	grep raftfs.sock /etc/containers/containers.conf.d/50-raftfs.conf
	systemctl is-active raftfs-docker.socket; ! systemctl is-active raftfs-docker'
must "it answers without a cluster" on 1 'call List; call Create | grep "raftfs init"'
must "after init, a service writes to a volume" writes_after 'raftfs init; call Create
	systemctl enable --now docker; sleep 1'
must "it goes on after SIGKILL to the whole unit" writes_after 'systemctl kill -s KILL raftfs-docker; sleep 0.5'
must "and after a stop" writes_after 'systemctl stop raftfs-docker'
must "no call fails during restarts" on 1 '(for _ in $(seq 200); do call Get; done) & sleep 0.3
	systemctl restart raftfs-docker; sleep 0.3; systemctl restart raftfs-docker; wait $!'
must "an upgrade replaces the plugin and the mount" writes_after 'systemctl reset-failed
	dpkg -i raftfs-client_*.deb; [ -z "$(ls -l /proc/*/exe | grep -E "raftfs-(docker|mount).*deleted")" ]'
must "the host reboots" restart_host 1
must "the claim was released at the shutdown, and the service writes again" writes_after \
	'[ -e claims ]; [ ! -s claims ]'
must "an upgrade leaves a disabled plugin off" on 1 'systemctl stop docker
	systemctl disable --now raftfs-docker.socket raftfs-docker; dpkg -i raftfs-client_*.deb
	[ ! -e /run/docker/plugins/raftfs.sock ]'
must "a purge leaves nothing" on 1 'systemctl enable --now raftfs-docker.socket raftfs-docker
	apt purge raftfs raftfs-client; [ ! -e /run/docker/plugins/raftfs.sock ]
	[ -z "$(find /etc /var/lib -name "raftfs-docker*" -o -name 50-raftfs.conf)" ]'
