#!/usr/bin/env python3
"""verdicts.py finds the results of scripts that cannot fail."""

import unittest

import verdicts


class Verdicts(unittest.TestCase):
    def test_lost_statuses_are_found(self) -> None:
        for script in ('for i in 1 2; do\n\tput $i || break\ndone\nok "a" $?',
                       'for i in 1 2; do put $i; done\nstatus=$?',
                       'if a; then\n\tb\nfi\nok "a" $?',
                       'local x=$(a)\nok "a" $?',
                       'a\necho "b | c"\n# why\nok "a" $?',
                       'a &\nok "a" $?',
                       'a || true\nok "a" $?',
                       'a |\n\ttail -n 1\nok "a" $?',
                       'a\nok "a: $(cat \\\n\tb)" $?'):
            with self.subTest(script):
                self.assertEqual(len(list(verdicts.findings(script))), 1)

    def test_sound_verdicts_are_accepted(self) -> None:
        for script in ('echo a | put\nok "a $((1 + 2))" $?',
                       'a\nstatus=$?\nok "a: $(cat b)" $status',
                       'diff a <(b | sort)\nok "a" $?',
                       'python3 - <<-\'EOF\'\n\tdone\nEOF\nok "a" $?'):
            with self.subTest(script):
                self.assertEqual(list(verdicts.findings(script)), [])


if __name__ == '__main__':
    unittest.main()
