#!/usr/bin/env python3
"""changes.py names all new code and the files that include it, and no others."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import changes

SCRIPT = os.path.abspath(changes.__file__)
TREE = {
    '.clang-tidy': '',
    '.shellcheckrc': '',
    'contrib/install.mk': 'VERSION    := 1.2.3\n',
    'contrib/pod.yaml': 'image: raftfs:1.2.3\n',
    'debian/changelog': '',
    'a/deep.h': '#include "a/top.h"\n',
    'a/top.h': '#include "a/deep.h"\n',
    'a/user.c': '#include "a/top.h"\n',
    'a/alone.c': '#include <stdio.h>\n',
    'a/message.c': '#include "proto/outer.pb-c.h"\n',
    'proto/inner.proto': '',
    'proto/outer.proto': 'import "inner.proto";\n',
    'tests/part.sh': '',
    'tests/lib.sh': '. tests/part.sh\n',
    'tests/a_test.sh': '# shellcheck source=tests/lib.sh\n. "$here/lib.sh"\n',
}
LINTED = ['a/alone.c', 'a/message.c', 'a/new.c', 'a/user.c', 'tests/a_test.sh', 'tests/lib.sh', 'tests/part.sh']


class Changes(unittest.TestCase):
    def setUp(self):
        top = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, top)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(top)
        for name, text in TREE.items():
            self.add(name, text)
        self.git('init')
        self.commit()
        self.add('tests/baseline.txt', f'# a comment\n{self.git("rev-parse", "HEAD")}\n')
        self.commit()

    def add(self, name, text='\n'):
        pathlib.Path(name).parent.mkdir(exist_ok=True)
        with open(name, 'a', encoding='utf-8') as file:
            file.write(text)

    def git(self, *arguments):
        return subprocess.run(['git', '-c', 'user.name=test', '-c', 'user.email=test@invalid', *arguments],
                              check=True, capture_output=True, text=True).stdout.strip()

    def commit(self):
        self.git('add', '.')
        self.git('commit', '-m', 'test')

    def linted(self):
        return subprocess.check_output([sys.executable, SCRIPT, *LINTED], text=True).split()

    def test_a_change_names_the_files_that_include_it(self):
        self.assertEqual(self.linted(), [])
        for changed, linted in (('a/alone.c', ['a/alone.c']), ('a/new.c', ['a/new.c']), ('a/deep.h', ['a/user.c']),
                                ('proto/inner.proto', ['a/message.c']), ('tests/a_test.sh', ['tests/a_test.sh']),
                                ('tests/part.sh', LINTED[4:]), ('.clang-tidy', LINTED[:4]),
                                ('.shellcheckrc', LINTED[4:])):
            with self.subTest(changed):
                self.add(changed)
                self.assertEqual(self.linted(), linted)
                self.commit()
                self.assertEqual(self.linted(), linted)
                self.git('reset', '--hard', 'HEAD^')

    def test_a_removed_header_names_its_users(self):
        os.remove('a/deep.h')
        self.assertEqual(self.linted(), ['a/user.c'])

    def test_without_the_baseline_everything_is_linted(self):
        self.add('tests/baseline.txt', '1234567\n')
        self.assertEqual(self.linted(), LINTED)
        shutil.rmtree('.git')
        self.assertEqual(self.linted(), LINTED)

    def test_a_new_version_alone_is_no_change_of_the_packages(self):
        for name in ('contrib/install.mk', 'contrib/pod.yaml'):
            pathlib.Path(name).write_text(TREE[name].replace('1.2.3', '1.2.4'), 'utf-8')
        self.add('debian/changelog')
        self.assertEqual(changes.without_new_version(changes.changed_files()), {'tests/baseline.txt'})
        self.add('contrib/pod.yaml')
        self.assertIn('contrib/pod.yaml', changes.without_new_version(changes.changed_files()))


if __name__ == '__main__':
    unittest.main()
