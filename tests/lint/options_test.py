#!/usr/bin/env python3
"""options.py counts a use only for the command or section that it belongs to."""
import sys
import unittest

sys.dont_write_bytecode = True
import options  # noqa: E402

RFS = 'rfs() { "$B/raftfs" -c "$1" "${@:2}"; }\n'


def uses(script: str) -> set[options.Words]:
    text = options.without_comments(RFS + script)
    functions = options.shell_functions(text)
    return {use for words in options.shell_commands(text)
            for call in options.expand(words, functions)
            for use in options.uses_of(call, {"scrub", "members"})}


class Uses(unittest.TestCase):
    def test_an_option_belongs_to_its_command(self) -> None:
        found = uses("rfs 1 scrub --no-wait && rfs 1 members remove n2\n")
        self.assertIn(("scrub", "--no-wait"), found)
        self.assertIn(("members", "remove"), found)
        self.assertNotIn(("members", "remove", "--no-wait"), found)

    def test_comments_and_other_programs_do_not_count(self) -> None:
        self.assertEqual(uses("# rfs 1 scrub --no-wait\nzpool scrub --no-wait\n"), set())

    def test_arguments_pass_through_functions_and_shells(self) -> None:
        found = uses("""go() { sh -c '"$1/raftfs-mount" -o "$2" a b' sh "$B" "$1"; }\ngo x,y=1\n""")
        self.assertLessEqual({("-o", "x"), ("-o", "y")}, found)

    def test_a_setting_belongs_to_its_section(self) -> None:
        found = set(options.settings_in("raft { $more } storage { map = 1 }",
                                        {"more": ["scrub_interval = 0"]}))
        self.assertEqual(found, {("raft", "scrub_interval"), ("storage", "map")})

    def test_the_manual_ties_options_in_running_text(self) -> None:
        page = ".Ss A\n.Bl\n.It Cm client add Ar name\n.Fl -quiet\nis new.\n.El\n"
        self.assertEqual(set(options.documented_commands(page)),
                         {("client", "add"), ("client", "add", "--quiet")})


unittest.main()
