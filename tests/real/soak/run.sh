#!/usr/bin/env bash
# Run soak.py on the programs of $B, with its options. Only Debian's Python has the modules.
B=${B:-build}
exec /usr/bin/python3 -B tests/real/soak/soak.py --programs "$B" \
	--sickdisk "$B/tests/system/programs/sickdisk" --wall-shim "$B/wallclock.so" "$@"
