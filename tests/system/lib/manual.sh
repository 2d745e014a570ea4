# Tests take their commands from the user's manual; tests/lint/manual.txt lists which ones.
# shellcheck shell=bash

# Prints a block of a page in docs. Blocks count from 1 after each heading.
manual_block() { # page heading number
	awk -v heading="$2" -v n="$3" '
		/^```/ { open = !open; count += open; next }
		!open && sub(/^#+ /, "") { inside = $0 == heading; count = 0 }
		open && inside && count == n { print; found = 1 }
		END { exit !found }' "docs/$1"
}
