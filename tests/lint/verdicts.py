#!/usr/bin/env python3
"""Find verdicts of shell tests that get another status than that of their check.

    python3 tests/lint/verdicts.py SCRIPT...

A test reports with `ok WHAT $?` or keeps `status=$?`. This looks at that line and at
the command before it. It knows the usual mistakes; it is no parser of the shell.
"""

import re
import sys
from collections.abc import Iterator

USES_STATUS = re.compile(r'ok .*\$\?|(local )?status=\$\?$')
SUBSTITUTION = re.compile(r'ok .*\$\((?!\().*\$\?')
HEREDOC = re.compile(r'''(?<!<)<<-?\s*['"]?([A-Za-z]+)''')
QUOTED = re.compile(r'''\\.|'[^']*'|"(?:[^"\\]|\\.)*"''')
NESTED = re.compile(r'[<$]\([^()]*\)')
BEFORE = [(re.compile(pattern), why) for pattern, why in (
    (r'(^|; )done\b[^|&]*$', 'a loop gives the status of its last command only'),
    (r'(^|; )fi$', '"if" succeeds when no branch is taken'),
    (r'[^&]&$', 'starting a background job always succeeds'),
    (r'\|\| (true|:)$', '"|| true" always succeeds'),
    (r'^(local|declare|export|echo|printf|sleep|ok|wait$)[^|&]*$',
     'the command before it always succeeds'),
    (r'[^|]\| *(head|tail|tee|cat|sed|sort|wc|cut|tr)\b[^|&]*$',
     'a pipeline gives the status of its last command only'),
)]


def commands(text: str) -> Iterator[tuple[int, str]]:
    """Yield joined lines with their first number, without comments and here-documents."""
    joined, first, end = '', 0, ''
    for number, raw in enumerate(text.splitlines(), 1):
        line = raw.strip()
        if end:
            end = '' if line == end else end
            continue
        if not line or line.startswith('#'):
            continue
        if heredoc := HEREDOC.search(line):
            end = heredoc[1]
        if not joined:
            first = number
        joined += line.removesuffix('\\') + ' '
        if not line.endswith(('\\', '|', '&&')):
            yield first, joined.strip()
            joined = ''


def findings(text: str) -> Iterator[tuple[int, str]]:
    """Yield line number and reason of each doubtful verdict."""
    before = ''
    for number, command in commands(text):
        if SUBSTITUTION.match(command):
            yield number, '$(...) in the message overwrites $?'
        elif USES_STATUS.match(command):
            yield from ((number, why) for pattern, why in BEFORE if pattern.search(before))
        before = NESTED.sub('""', QUOTED.sub('""', command)).split(' #')[0].strip()


def main(paths: list[str]) -> int:
    """Print the findings in these scripts."""
    status = 0
    for path in paths:
        with open(path, encoding='utf-8') as script:
            for number, why in findings(script.read()):
                print(f'{path}:{number}: this verdict can miss a failure: {why}')
                status = 1
    return status


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
