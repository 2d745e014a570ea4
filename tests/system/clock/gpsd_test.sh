#!/usr/bin/env bash
# The real gpsd, fed by gpsfake, gives timesyncd the time by the SOCK protocol.
# A shim supplies the pulses of the serial port. The receiver is 99.75 s ahead of
# the wall clock.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

# Installing gpsd would make it open this machine's receivers, and gpsfake's
# package needs 60 others. So the packages are only unpacked.
G=$B/gpsd
unpack() {
	local library deb
	library=$(apt-cache depends gpsd-tools | grep -o 'libgps[0-9a-z]*' | head -n 1)
	mkdir -p "$G" && (cd "$G" && apt-get download -qq gpsd gpsd-clients python3-gps \
		libbluetooth3 libdbus-1-3 libusb-1.0-0 "$library" 2>/dev/null) || return 1
	for deb in "$G"/*.deb; do
		dpkg -x "$deb" "$G" || return 1
	done
}
if [ ! -d "$G/usr/lib/python3" ] && ! unpack; then
	skip "$TEST" "cannot download gpsd"
	exit 0
fi

world 1
extra_conf="time_sync {
	reference = \"ntp\"
	refclocks = \"sock:$W/n1/run/gps.sock,error=100ms\"
}"
node_conf 1 >"$W/n1/raftfs.conf"
start 1
wait_until 10 test -S "$W/n1/run/gps.sock"

# gpsd gets terminals, shared memory and a /run of its own. In these namespaces
# all its processes end with the first.
# shellcheck disable=SC2016 # for the inner shell
G=$G "$ON" 1 \
	unshare --ipc --mount --pid --fork --kill-child bash -c '
	mount -t tmpfs none /run && mount -t devpts -o newinstance,ptmxmode=666 none /dev/pts &&
		ln -s "$1" /run/chrony.ttyS0.sock || exit 1
	LD_LIBRARY_PATH=$(printf %s: "$G"/{,usr/}lib/*-linux-gnu*)
	export LD_LIBRARY_PATH=${LD_LIBRARY_PATH%:} TMPDIR=/run
	PYTHONPATH=$G/usr/lib/python3/dist-packages GPSD_HOME=$G/usr/sbin \
		exec /usr/bin/python3 tests/system/clock/gpsd.py "$2"' \
	- "$W/n1/run/gps.sock" "$B/serial.so" >"$W/gpsd.log" 2>&1 &
gpsd_pid=$!

has_gps_time() { rfs 1 clock | grep -Eq '^n1 +SYNCED .* \+(99\.[67].|1\.66 min)'; }
wait_until 10 has_gps_time
ok "the node has the receiver's time" $?
rfs 1 clock sources | grep -q '^[+*].*gps.sock'
ok "raftfs clock sources lists the socket" $?
[ "$failed" -eq 0 ] || { rfs 1 clock; tail -n 20 "$W/gpsd.log"; }
{ kill -KILL "$gpsd_pid" && wait "$gpsd_pid"; } 2>/dev/null || true
