#!/usr/bin/env python3
"""Each check belongs to a tier, and a change brings the checks of its folder back into CI."""

import fnmatch
import glob
import os
import pathlib
import re
import subprocess
import sys
import unittest

import catalog
import changes
import inputs
import plan

os.chdir(pathlib.Path(__file__).resolve().parents[2])
JOBS = catalog.all_jobs()
COMMANDS = [job.command for job in JOBS]
# No file of the tree stands for these checks. Add lines, and remove none.
BY_ARGUMENTS = '''
    /raftfs-sim --seeds 12
    /raftfs-sim --seeds "$SEEDS"
    /raftfs-sim --scenario objects --decay-objects --seeds 12
    /raftfs-sim --scenario copies --seeds 16
    /raftfs-sim --scenario images --seeds 6
    /raftfs-sim --roles --minutes 2 --seeds 7
    /raftfs-sim --scenario diverge --seeds 4
    /raftfs-sim --scenario sectors --seeds 4
    /raftfs-sim --scenario cache --seeds 6
    /raftfs-sim --scenario owners --seeds 6
    /raftfs-sim --scenario past --minutes 2 --seeds 4
    /raftfs-sim --scenario thin --seeds 2
    /raftfs-sim --scenario standby --seeds 10
    /raftfs-sim --scenario failover --seeds 4
    /asan/raftfs-sim --seeds 12
    /asan/raftfs-sim --roles --seeds 14 --minutes 2
    /raftfs-clocksim --check --seeds 1 --storm-seed "$VERSION_SEED"
    /soak/run.sh --seeds "$VERSION_SEED" --minutes 3
    tests/runner/earlier.sh
'''.strip().splitlines()
LATER_BY_ARGUMENTS = '''
    /clang CC=clang CFLAGS=-O0 all
    LINT_FILES=% lint-sh lint-c
    SECONDS=20 fuzz
    /policy_test 1000 1001
    --roles --scenario objects --minutes 2 --seeds 128
    "$B" image
    "$B" conform
    "$B" check-portable
    "$B" check-guests
    "$B" check-machines
    "$B" check-pools
    check-kernels MODES=default
    check-kernels MODES=lease-commit
    check-kernels MODES=remote
    check-arm64 RELEASES=bookworm
    check-arm64 RELEASES=trixie
    check-hosts RELEASES=bookworm
    check-hosts RELEASES=trixie
    check-filesystems TYPES=xfs
    check-filesystems TYPES=btrfs
    soak SEED="$FIRST_SEED" MINUTES=10
    soak WITNESS=1 SEED="$FIRST_SEED" MINUTES=10
    soak WITNESS_MBIT=10 SEED="$FIRST_SEED" MINUTES=10
    soak CHUNK_DISK=1 SEED="$FIRST_SEED" MINUTES=10
    soak-asan SEED="$FIRST_SEED" MINUTES=10
'''.strip().splitlines() + [f'--seed {first} --seeds 200' for first in range(100000, 102000, 200)]


def words(pattern: str) -> set[str]:
    """The words of the pattern's group, in all commands."""
    return {word for command in COMMANDS for found in re.findall(pattern, command) for word in found.split()}


def from_make(variable: str) -> set[str]:
    return set(subprocess.check_output(['make', '-s', 'B=build', f'--eval=show: ; @echo $({variable})', 'show'],
                                       env={'PATH': os.environ['PATH']}, text=True).split())


def in_tree(pattern: str) -> set[str]:
    return set(fnmatch.filter(inputs.sources(), pattern))


def names(wanted: str, *changed: str, only: str = '') -> set[str]:
    return {job.name for job in plan.choose(JOBS, [wanted], set(changed), only.split())}


class EachCheckHasATier(unittest.TestCase):
    def test_each_job_has_one_name_and_a_lane_that_runs(self):
        self.assertEqual(len({job.name for job in JOBS}), len(JOBS))
        lanes = set(re.findall(r'\brun ([\w-]+)', catalog.read('tests/runner/check.sh')))
        self.assertLessEqual({lane for lane, _ in plan.commands(JOBS)}, lanes)
        self.assertEqual(set().union(*map(names, catalog.TIERS)), {job.name for job in JOBS})

    def test_the_plan_starts_each_job_once(self):
        started = re.findall(r'(?:^| )(?:step|tally|build) (\S+)', '\n'.join(
            command for lane, command in plan.commands(JOBS) if lane != 'build'), re.M)
        self.assertCountEqual(started, [job.name for job in JOBS] + ['build-asan', 'build-tsan'])

    def test_each_shell_test(self):
        hosts = re.findall(r'ALL_PARTS=\(([^)]*)', catalog.read('tests/real/hosts/run.sh'))[0].split()
        forms = re.findall(r'FORMS:-([^}]*)', catalog.read('tests/real/portable/run.sh'))[0].split()
        runners = ''.join(catalog.read(f'tests/real/{name}/run.sh') for name in ('guests', 'machines', 'pools'))
        run = words(r'bash (\S+)') | set(re.findall(r'tests/\S+_test\.sh', runners))
        run |= {f'tests/real/hosts/{part}_test.sh' for part in hosts}
        run |= {f'tests/real/portable/{form}_test.sh' for form in forms}
        run |= {f'tests/real/containers/{part}_test.sh' for part in words(r'check-containers PARTS=(\S+)')}
        run |= {f'tests/real/objects/{test}' for test in words(r"check-objects TESTS='(.*)'")}
        self.assertEqual(in_tree('*_test.sh') - run, set())

    def test_each_unit_test_in_each_build_and_once_in_ci(self):
        programs = {path.removeprefix('build/') for path in from_make('TEST_BIN')}
        self.assertEqual({f'{program}.c' for program in programs}, in_tree('*_test.c'))
        for build in ('', 'asan/', 'tsan/'):
            self.assertEqual(words(rf'"\$B"/{build}(tests/\S+_test)\b'), programs)
        in_ci = [program.removeprefix('asan/') for job in JOBS if job.tier == catalog.CI
                 for program in job.programs if program.endswith('_test')]
        self.assertCountEqual(in_ci, programs)

    def test_each_test_of_the_tools(self):
        self.assertEqual({os.path.dirname(path) for path in in_tree('*_test.py')},
                         set(re.findall(r'(tests/[\w/]+)/\*_test\.py', catalog.read('tests/lint/lint.mk'))))

    def test_each_test_of_the_mount_in_each_mode(self):
        self.assertLessEqual({'mount', 'model', 'quota', 'outlive'}, set(catalog.mount_tests()))
        for mode in from_make('MOUNT_MODES'):
            self.assertEqual(words(rf"MODES={mode} TESTS='(.*)'"), set(catalog.mount_tests()), mode)

    def test_each_linter_and_each_file_in_depth(self):
        linters = set(re.findall(r'^(lint-\w+):', catalog.read('tests/lint/lint.mk'), re.M))
        self.assertEqual(linters - names('ci'), {'lint-links', 'lint-symbols'})  # lint-objects has them
        folders = tuple(words(r'deep LINT_FILES=(\S+)%'))
        self.assertEqual([path for path in from_make('LINT_C') if not path.startswith(folders)], [])

    def test_each_target_of_make(self):
        makefiles = catalog.read('tests/runner/targets.mk') + catalog.read('Makefile')
        targets = set(re.findall(r'^(check-[\w-]+|soak[\w-]*|conform|fuzz|replay):', makefiles, re.M))
        self.assertEqual(targets - words(r'^make (.*)'), {'check-image'})  # it is the job containers-image

    def test_each_mutant(self):
        sys.path.insert(0, 'tests/sim')
        import mutants
        mutants.add_tables()
        parts = [mutants.part(*map(int, found)) for command in COMMANDS
                 for found in re.findall(r'mutants.py --part (\d+) (\d+)', command)]
        self.assertTrue(all(parts))
        self.assertCountEqual([name for part in parts for name in part], mutants.MUTANTS)

    def test_stopped_upgrades_begin_at_releases(self):
        commits = words(r'EARLIER=(\w+) bash')
        self.assertTrue(commits)
        self.assertLess(commits, set(changes.releases()[:-1]))

    def test_the_checks_that_only_arguments_name(self):
        in_ci = [job.command for job in JOBS if job.tier == catalog.CI]
        for lines, commands in ((BY_ARGUMENTS, in_ci), (LATER_BY_ARGUMENTS, COMMANDS)):
            for line in lines:
                self.assertTrue(any(command.endswith(line.strip()) for command in commands), line)

    def test_the_table_of_system_tests_names_only_tests(self):
        self.assertEqual(catalog.system_table().keys() - catalog.scripts('tests/system/*').keys(), set())


class Choice(unittest.TestCase):
    def returning(self, *changed: str) -> set[str]:
        return names('ci', *changed) - names('ci')

    def test_a_change_brings_back_its_tests_and_their_builds(self):
        self.assertEqual(self.returning('README.md', 'common/list.h'), set())
        self.assertEqual(self.returning('debian/control'), {'package', 'boot', 'portable-build', 'portable-tar'})
        self.assertIn('containers-csi', self.returning('services/csi/main.c'))
        self.assertLessEqual({'build-image', 'containers-image'}, self.returning('contrib/docker/image.sh'))
        self.assertEqual(self.returning('tests/system/disk/chunk_hang_test.sh'), {'chunk_hang_test'})

    def test_a_helper_or_a_shipped_file_brings_back_the_test_that_uses_it(self):
        for path, name in (('system/members/moving.sh', 'move_one_test'), ('system/clock/ntp.py', 'ntp_test'),
                           ('real/hosts/package_test.sh', 'package'), ('real/portable/build_test.sh', 'portable-build'),
                           ('real/containers/csi_calls.py', 'containers-csi'), ('real/postgres.sh', 'postgres'),
                           ('real/containers/plugin.sh', 'containers-docker'), ('real/objects/lib.sh', 'objects-on_off')):
            self.assertIn(name, self.returning(f'tests/{path}'))
        for path, name in (('sysv/raftfs', 'sysv'), ('kubernetes/driver.yaml', 'kubernetes-sample'),
                           ('nomad/volume.hcl', 'engines-nomad'), ('dhcp/client-hook', 'package')):
            self.assertIn(name, self.returning(f'contrib/{path}'))

    def test_each_path_that_brings_a_job_back_exists(self):
        for job in JOBS:
            for path in job.returns_with:
                self.assertTrue(path.endswith('.') or glob.glob(f'{path}*'), f'{job.name}: {path}')

    def test_ci_keeps_the_upgrade_the_soak_and_the_mount_under_tsan(self):
        self.assertLessEqual({'upgrade_test', 'build-earlier', 'soak', 'commit-tsan', 'mount_data-tsan'}, names('ci'))

    def test_only_keeps_what_a_job_needs_and_refuses_an_unknown_name(self):
        self.assertEqual(names('release', only='boot'), {'boot', 'package'})
        with self.assertRaisesRegex(SystemExit, 'is named bot'):
            names('release', only='boot bot')


if __name__ == '__main__':
    unittest.main()
