#!/bin/sh
# eslint's findings in the status page. Debian 12 and 13 both have eslint 6.4; one from
# npm would want another kind of configuration.
set -u
cd "$(dirname "$0")/../.." || exit 2
eslint=/usr/share/nodejs/eslint/bin/eslint.js
if [ ! -f $eslint ]; then
	echo "cannot check JavaScript: missing Debian's eslint. Run: make deps-lint" >&2
	exit 1
fi
# Only Debian's own Node.js looks for modules there. The default format needs packages
# that eslint merely recommends.
NODE_PATH=/usr/share/nodejs exec node $eslint --no-eslintrc --config tests/lint/eslint.json \
	--format unix --max-warnings 0 --report-unused-disable-directives services/monitor/page/*.js
