#!/usr/bin/env python3
"""The hash of inputs.py changes with all that a job reads, and not with other files."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

INPUTS = pathlib.Path(__file__).resolve().with_name('inputs.py')
TREE = {
    'Makefile': '',
    'docs/A.md': '',
    'man/a.1': '',
    'man/build.sh': 'make\n',
    'tests/lib/lib.sh': '# See docs/A.md.\n"$B/raftfs-supervisor" "$MODE"\n',
    'tests/one/one_test.sh': '. "$(dirname "$0")/../lib/lib.sh"\npython3 "${0%/*}/load.py"\n'
                             '"$B/tests/system/programs/writer" "$TOP/man/$page"\n'
                             'ok "writers make docs" $?\n',
    'tests/one/other_test.sh': 'make install\n',
    'tests/one/load.py': 'import shared\n',
    'tests/one/shared.py': 'def make(): pass\n',
    'tests/two/build.py': 'run(["make", "all"])\n',
    'tests/unit/a_test.c': 'make(docs);\nfopen("man/a.1", "r");\n',
    'build/tests/unit/a_test': '',
    'build/tests/system/programs/writer': '',
    'build/tests/system/programs/unused': '',
    'build/raftfs-supervisor': '',
    'build/raftfs-raftd': '',
    'build/raftfs-sim': '',
}


class Inputs(unittest.TestCase):
    def setUp(self) -> None:
        self.top = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.top)
        for name, text in TREE.items():
            path = self.top / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)

    def hash(self, command: str, **variables: str) -> str:
        return subprocess.check_output([sys.executable, INPUTS, *command.split()], cwd=self.top,
                                       env={'PATH': os.environ['PATH'], **variables}, text=True)

    def noticed(self, command: str) -> set[str]:
        """The files whose change runs the command again."""
        before, found = self.hash(command), set()
        for name, text in TREE.items():
            (self.top / name).write_text(text + '\n')
            if self.hash(command) != before:
                found.add(name)
            (self.top / name).write_text(text)
        return found

    def test_a_script_reads_what_it_names_and_what_that_names(self) -> None:
        self.assertEqual(self.noticed('bash tests/one/one_test.sh'), {
            'tests/one/one_test.sh', 'tests/lib/lib.sh', 'tests/one/load.py', 'tests/one/shared.py',
            'man/a.1', 'man/build.sh', 'build/tests/system/programs/writer',
            'build/raftfs-supervisor', 'build/raftfs-raftd'})

    def test_a_built_test_reads_what_its_source_names(self) -> None:
        self.assertEqual(self.noticed('build/tests/unit/a_test'),
                         {'build/tests/unit/a_test', 'tests/unit/a_test.c', 'man/a.1'})

    def test_make_reads_all_sources(self) -> None:
        for command in 'bash tests/one/other_test.sh', 'python3 tests/two/build.py':
            self.assertLess({name for name in TREE if not name.startswith('build/')},
                            self.noticed(command))

    def test_the_helpers_of_real_tests_do_not_name_the_whole_tree(self) -> None:
        listed = subprocess.check_output(
            [sys.executable, INPUTS, '--list', 'bash', 'tests/system/mount/commit_test.sh'],
            cwd=INPUTS.parents[2], text=True).split()
        self.assertIn('tests/system/lib/lib.sh', listed)
        self.assertNotIn('NEWS', listed)

    def test_arguments_and_named_variables_count(self) -> None:
        command = 'bash tests/one/one_test.sh'
        self.assertNotEqual(self.hash(command), self.hash(command + ' 2'))
        self.assertNotEqual(self.hash(command), self.hash(command, MODE='fast'))
        self.assertEqual(self.hash(command), self.hash(command, OTHER='fast'))


if __name__ == '__main__':
    unittest.main()
