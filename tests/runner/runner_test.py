#!/usr/bin/env python3
"""The tools that count tests miss no failure: jobs.sh, unit.sh, .ci/run."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]


class Counting(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.dir)

    def expect(self, script: str, last_line: str) -> None:
        done = subprocess.run(['bash', '-uc', script], cwd=TOP, text=True, check=False,
                              env={'PATH': os.environ['PATH'], 'B': str(self.dir)},
                              capture_output=True)
        self.assertEqual(done.stdout.splitlines()[-1], last_line)
        self.assertEqual(done.returncode == 0, ' 0 failed' in last_line)

    def expect_of_job(self, commands: str, last_line: str, limit_s: int = 600) -> None:
        self.expect(f". tests/runner/jobs.sh; LIMIT_S={limit_s}; tally a sh -c '{commands}'; verdict",
                    last_line)

    def test_jobs_of_all_lanes_are_added(self) -> None:
        self.expect('''. tests/runner/jobs.sh
            one() { step a true; step b false; step c true; }
            lane 2 one
            lane 1 tally d echo "3 passed, 0 failed, 2 skipped"
            verdict''', '5 passed, 1 failed, 2 skipped')

    def test_a_resumed_run_repeats_only_what_has_not_passed(self) -> None:
        start = '. tests/runner/jobs.sh; RESUME=$B/record; '
        self.expect(start + 'tally a echo 3 passed, 0 failed; step b false; verdict',
                    '3 passed, 1 failed')
        self.expect(start + 'tally a false; step b true; verdict', '4 passed, 0 failed')

    def test_a_lane_that_aborts_fails(self) -> None:
        self.expect('. tests/runner/jobs.sh; one() { step a true; wait; exit; }; lane 1 one; verdict',
                    '1 passed, 1 failed')

    def test_a_job_that_is_cut_off_fails_despite_its_verdict(self) -> None:
        self.expect_of_job('echo 3 passed, 0 failed; kill -9 $$', '3 passed, 1 failed')
        self.expect_of_job('sleep 600', '0 passed, 1 failed', limit_s=1)

    def test_a_job_without_a_verdict_or_without_tests_fails(self) -> None:
        self.expect_of_job('echo ok: something', '0 passed, 1 failed')
        self.expect_of_job('echo 0 passed, 0 failed', '0 passed, 1 failed')

    def test_each_skip_counts_once(self) -> None:
        self.expect_of_job('echo off: a; echo off here: b; echo 0 passed, 0 failed, 1 skipped',
                           '0 passed, 0 failed, 2 skipped')

    def test_a_small_system_test_that_aborts_fails(self) -> None:
        self.expect('. tests/system/lib/small.sh; ok first 0; exit 2',
                    '1 passed, 1 failed, 0 skipped')

    def test_cmocka_skips_and_crashes_are_counted(self) -> None:
        program = self.dir / 'a_test'
        program.write_text('#!/bin/sh\necho "ok 1 - a"; echo "not ok 2 # SKIP b"\n'
                           'echo "ok 3 # SKIP c"; exit 1\n')
        program.chmod(0o755)
        self.expect(f'bash tests/runner/unit.sh {program}', '1 passed, 1 failed, 2 skipped')

    def test_ci_adds_targets_and_counts_one_without_a_verdict(self) -> None:
        shutil.copytree(TOP / '.ci', self.dir / '.ci')
        (self.dir / 'Makefile').write_text('check:\n\t@echo 4 passed, 0 failed, 1 skipped\n'
                                           'check-long:\n\t@false\n'
                                           '.DEFAULT:\n\t@echo 0 passed, 0 failed\n')
        self.expect('bash "$B/.ci/run"', '4 passed, 1 failed, 1 skipped')


if __name__ == '__main__':
    unittest.main()
