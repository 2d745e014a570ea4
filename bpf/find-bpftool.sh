#!/bin/sh
# Prints the path of a bpftool that works, or fails. On Ubuntu 24.04, /usr/sbin/bpftool
# is a wrapper that needs the tools of the running kernel; those of any kernel serve us.
# Tests put stand-ins below BPFTOOL_ROOT.
root=${BPFTOOL_ROOT:-}
for tool in "$root/usr/sbin/bpftool" "$(command -v bpftool)" \
	"$root"/usr/lib/linux-tools/*/bpftool; do
	if "$tool" gen help 2>&1 | grep -q 'gen object'; then
		echo "$tool"
		exit 0
	fi
done
exit 1
