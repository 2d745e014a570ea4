#!/usr/bin/env bash
# Run cmocka programs one after another; the last line counts their tests.
#
#   [ONLY_THREADED=1] bash tests/runner/unit.sh PROGRAM...
#
# ThreadSanitizer has nothing to find in a program without threads, and slows its models down.
set -u
passed=0
failed=0
skipped=0

for program in "$@"; do
	[ -z "${ONLY_THREADED:-}" ] || nm "$program" | grep -qwE 'pthread_create|timer_create' || continue
	began=$SECONDS
	out=$(CMOCKA_MESSAGE_OUTPUT=TAP "$program" 2>&1)
	status=$?
	# cmocka 1.1.5 reports a skipped test as "not ok", later versions as "ok".
	off=$(grep -cE '^(not )?ok .*# SKIP|^off: ' <<<"$out")
	good=$(grep '^ok ' <<<"$out" | grep -vc '# SKIP')
	bad=$(grep '^not ok ' <<<"$out" | grep -vc '# SKIP')
	((bad > 0 || (status == 0 && good + off > 0))) || bad=1
	echo "== $program: exit $status, $((SECONDS - began)) s"
	sed -nE "s@^((not )?ok .*# SKIP|off:) *@off: $program: @p" <<<"$out"
	if ((bad > 0)); then
		grep -v -e '^ok ' -e '# SKIP' <<<"$out"
		echo "not ok: $program, exit status $status"
	fi
	passed=$((passed + good))
	failed=$((failed + bad))
	skipped=$((skipped + off))
done
echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" -eq 0 ]
