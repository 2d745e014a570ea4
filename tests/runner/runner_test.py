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

    def expect(self, script: str, last_line: str) -> str:
        done = subprocess.run(['bash', '-uc', script], cwd=TOP, text=True, check=False,
                              env={'PATH': os.environ['PATH'], 'B': str(self.dir)},
                              capture_output=True)
        self.assertEqual(done.stdout.splitlines()[-1], last_line)
        self.assertEqual(done.returncode == 0, ' 0 failed' in last_line)
        return done.stdout

    def expect_of_job(self, commands: str, last_line: str, limit_s: int = 600) -> None:
        self.expect(f". tests/runner/jobs.sh; LIMIT_S={limit_s}; tally a sh -c '{commands}'; verdict",
                    last_line)

    def test_jobs_of_all_lanes_are_added(self) -> None:
        self.expect('''. tests/runner/jobs.sh
            one() { step a true; step b false; step c true; }
            lane 2 one
            lane 1 tally d echo "3 passed, 0 failed, 2 skipped"
            verdict''', '5 passed, 1 failed, 2 skipped')

    def script(self, name: str, text: str, before: str = '') -> None:
        """A job that counts its runs, and has the number of this one in $run."""
        (self.dir / name).write_text(f'{before}\necho >>"$0.runs"; run=$(wc -l <"$0.runs")\n{text}\n')

    def runs(self, name: str) -> int:
        return len((self.dir / f'{name}.runs').read_text())

    def test_a_second_run_repeats_only_what_has_failed_or_changed(self) -> None:
        run = ('. tests/runner/jobs.sh; RESUME=$B/record; '
               'for job in a b c; do tally $job sh $B/$job.sh; done; verdict')
        self.script('a.sh', 'echo 3 passed, 0 failed')
        self.script('b.sh', 'echo 1 passed, $((run == 1)) failed')
        self.script('c.sh', 'echo 1 passed, 0 failed')
        self.expect(run, '5 passed, 1 failed')
        self.script('c.sh', 'echo 2 passed, 0 failed')
        self.expect(run, '6 passed, 0 failed')
        self.assertEqual([self.runs(f'{job}.sh') for job in 'abc'], [1, 2, 2])

    def test_a_known_failure_can_run_last_and_still_counts(self) -> None:
        run = ('. tests/runner/jobs.sh; RESUME=$B/record; failures_last=1; '
               'for job in {}; do step $job sh $B/$job.sh; done; verdict')
        self.script('a.sh', 'printf a >>$B/order; [ $run = 3 ]')
        self.script('b.sh', 'printf b >>$B/order')
        self.expect(run.format('a'), '0 passed, 1 failed')
        self.expect(run.format('a b'), '1 passed, 1 failed')
        for _ in range(2):
            self.expect(run.format('a b'), '2 passed, 0 failed')
        self.assertEqual((self.dir / 'order').read_text(), 'abaa')

    def test_an_inner_job_runs_again_when_the_outer_one_has_changed(self) -> None:
        self.script('inner.sh', 'echo 1 passed, 0 failed')
        for comment in 'ab':
            self.script('outer.sh', f'. tests/runner/jobs.sh; tally i sh $B/inner.sh; verdict # {comment}')
            self.expect('. tests/runner/jobs.sh; RESUME=$B/record; tally o bash $B/outer.sh; verdict',
                        '1 passed, 0 failed')
        self.assertEqual(self.runs('inner.sh'), 2)

    def test_a_job_that_ran_out_of_time_is_repeated_alone_and_named(self) -> None:
        self.script('a.sh', '[ $run = 2 ] || sleep 600; [ -e $B/ended ] && echo 1 passed, 0 failed')
        out = self.expect('''. tests/runner/jobs.sh
            LIMIT_S=2 lane 1 tally a sh $B/a.sh
            lane 1 step b sh -c 'sleep 3; touch $B/ended'
            verdict''', '2 passed, 0 failed')
        self.assertRegex(out.splitlines()[-2], '^REPEATED a: ')

    def test_only_a_lack_of_time_is_repeated_and_only_once(self) -> None:
        late = 'echo "not ok: a (out of time)"'
        for number, (lines, failed, runs) in enumerate([
                (late, 1, 2),
                ('echo not ok: a', 1, 1),
                (f'{late}; echo not ok: b', 2, 1),
                (late, 2, 1),
                ('echo not ok: a; exit 124', 1, 1),
                (f'{late}; echo "crash: signal 11"', 1, 1),
                (f'{late}; echo "bug: a.c:1: CHECK(a) failed"', 1, 1),
                (f'{late}; echo "REPEATED inner: it ran out of time"', 1, 1)]):
            with self.subTest(lines):
                self.script(f'{number}.sh', f'{lines}; echo 0 passed, {failed} failed')
                self.expect(f'. tests/runner/jobs.sh; tally a sh $B/{number}.sh; verdict',
                            f'0 passed, {failed} failed')
                self.assertEqual(self.runs(f'{number}.sh'), runs)

    @unittest.skipIf(os.getuid() != 0, 'system tests need root')
    def test_a_system_test_tells_a_long_wait_from_a_crash(self) -> None:
        for name, log, runs in (('slow', 'signal 9 (Killed)', 2), ('crash', 'signal 6 (Aborted)', 1),
                                ('check', 'CHECK(a) failed', 1)):
            # lib.sh starts the script again, on the first host.
            self.script(f'{name}.sh', f'''mkdir -p $W/n1; echo '{log}' >$W/n1/log
                wait_until 0 false; ok waits $?''', before='. tests/system/lib/lib.sh')
            self.expect(f'. tests/runner/jobs.sh; tally a bash $B/{name}.sh; verdict', '0 passed, 1 failed')
            self.assertEqual(self.runs(f'{name}.sh'), runs)

    def test_the_ten_dearest_jobs_are_named_and_a_late_tier_gets_a_warning(self) -> None:
        self.script('orphan.sh', '(ulimit -t 2; while :; do :; done & echo $! >$B/pid)\n'
                    'while [ -e /proc/$(cat $B/pid) ]; do sleep 0.2; done; false')
        run = """. tests/runner/jobs.sh; width=4
            for job in {a..k}; do step $job true; done
            step dear sh $B/orphan.sh
            SECONDS=%d allowed_minutes=45; verdict"""
        out = self.expect(run % 0, '11 passed, 1 failed')
        self.assertRegex(out, r'10 dearest jobs.*\n +[12] s CPU +\d+ s  dear\n( +\d+ s CPU .*\n){9}FAILED')
        self.assertNotIn('WARNING', out)
        self.assertRegex(self.expect(run % 2701, '11 passed, 1 failed'), 'WARNING: .* minutes, but may take only 45')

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

    def test_ci_ends_with_the_verdict_also_if_there_is_none(self) -> None:
        shutil.copytree(TOP / '.ci', self.dir / '.ci')
        for recipe, last_line in (('echo 4 passed, 0 failed', '4 passed, 0 failed'),
                                  ('echo 4 passed, 2 failed; false', '4 passed, 2 failed'),
                                  ('echo 4 passed, 0 failed; false', '0 passed, 1 failed')):
            (self.dir / 'Makefile').write_text(f'check:\n\t@{recipe}\n')
            self.expect('bash "$B/.ci/run"', last_line)


if __name__ == '__main__':
    unittest.main()
