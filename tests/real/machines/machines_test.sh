#!/usr/bin/env bash
# Three machines, from README's installation to a power cut of all. run.sh has the variables.
# shellcheck source=tests/real/machines/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/roots.sh
. tests/real/hosts/roots.sh
# shellcheck source=tests/real/machines/disk.sh
. tests/real/machines/disk.sh
# shellcheck source=tests/real/machines/steps.sh
. tests/real/machines/steps.sh
VERSION=$(sed -n 's/^VERSION *:= //p' contrib/install.mk)
ALL_STEPS=(boot install tree clocks reboot peer_offsets sick_boot cut_one cut_all end)

hold_guests() {
	echo "the guests run until process $$ is interrupted; see tests/real/machines/attach.sh"
	trap : INT TERM HUP
	sleep infinity &
	wait $!
}

before_end() {
	[ -z "${HOLD:-}" ] || hold_guests
	trap '' INT TERM HUP
	cut_power "${GUESTS[@]}"
	jobs -rp | xargs -r kill
	wait
	[ "$failed" = 0 ] || echo "the guests' consoles, journals and disks are in $W"
}

exec 8>&1 # a signal may come while a step's output is redirected
trap 'exec >&8 2>&1; HOLD=; ok "the test is not interrupted" 1; exit 1' INT TERM HUP
rm -rf "$W"
mkdir -p "$W"
must "Debian's kernels" make_kernels
must "a root of Debian $RELEASE" make_machine_root
must "the disks" make_disks "${PACKAGES:-$HOSTS/portable}/raftfs-$VERSION-x86_64.tar.gz"
must "the network" make_network
for step in ${STEPS:-${ALL_STEPS[*]}}; do
	echo "== $step, at $SECONDS s"
	declare -F "step_$step" >/dev/null || must "steps.sh has the step $step" false
	"step_$step"
done
echo "== done, at $SECONDS s"
