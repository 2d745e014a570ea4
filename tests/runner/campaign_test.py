#!/usr/bin/env python3
"""A campaign takes the oldest jobs, halves its time, keeps failures, and continues from its record."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import campaign
from campaign import CUT_OFF, FAILED, NEVER, PASSED, SKIPPED, Campaign, Line
from catalog import CAMPAIGN, Job

RUNNER = pathlib.Path(__file__).resolve().parent


def job(name, seconds=10, new_seeds=0):
    return Job(name, CAMPAIGN, 'alone', '', seconds=seconds, new_seeds=new_seeds)


class Choice(unittest.TestCase):
    def setUp(self):
        self.record = ''
        self.now = 1000

    def play(self, jobs, given_s, outcomes=None):
        """One campaign in a new clone. Returns (name, first seed) of each run."""
        played = Campaign(jobs, campaign.parse(self.record), given_s)
        runs = []
        while chosen := played.next_job():
            runs.append((chosen.name, played.first_seed(chosen)))
            self.now += 1
            played.note(chosen, (outcomes or {}).get(chosen.name, PASSED), chosen.seconds, 'abc', str(self.now))
        self.record = campaign.render(jobs, played.lines)
        return runs

    def test_campaigns_go_round_all_jobs_in_the_order_of_their_age(self):
        jobs = [job(name) for name in 'abcdef']
        order = [name for _ in range(6) for name, _ in self.play(jobs, 25)]
        self.assertCountEqual(order[:6], 'abcdef')
        self.assertEqual(order[6:], order[:6])
        self.assertEqual(len(campaign.parse(self.record)), 6)

    def test_half_of_the_time_goes_to_seeds_that_never_repeat(self):
        jobs = [job(f'fixed{number}') for number in range(40)] + [job('sim', 5, 200)]
        runs = self.play(jobs, 200) + self.play(jobs, 200)
        seeds = [seed for name, seed in runs if name == 'sim']
        self.assertEqual(seeds, list(range(seeds[0], seeds[-1] + 1, 200)))
        self.assertAlmostEqual(5 * len(seeds), 200, delta=15)
        self.assertAlmostEqual(10 * (len(runs) - len(seeds)), 200, delta=20)

    def test_seeds_get_the_time_that_other_jobs_leave(self):
        self.assertEqual(len(self.play([job('a'), job('sim', 10, 1)], 105)), 10)

    def test_a_job_that_does_not_fit_waits_for_a_longer_campaign(self):
        jobs = [job('long', 100), job('short')]
        self.assertEqual(self.play(jobs, 50), [('short', 0)])
        self.assertEqual(self.play(jobs, 200)[0], ('long', 0))

    def test_a_failed_job_comes_first_and_repeats_its_seeds(self):
        jobs = [job('soak', 10, 1), job('sim', 10, 5)]
        runs = self.play(jobs, 100, {'soak': FAILED})
        failed = [run for run in runs if run[0] == 'soak']
        self.assertEqual(len(failed), 1)
        self.assertEqual(self.play(jobs, 100)[0], failed[0])
        self.assertEqual(campaign.parse(self.record)['soak'].result, PASSED)

    def test_a_failed_job_may_take_the_time_of_both_halves(self):
        jobs = [job('soak', 80, 1), job('a'), job('sim', 10, 5)]
        self.play(jobs[:1], 100, {'soak': FAILED})
        self.assertEqual(self.play(jobs, 100)[0][0], 'soak')

    def test_after_a_merge_a_failure_counts_or_else_the_later_line(self):
        rows = ['a passed abc 5 1 0', 'a failed abc 3 1 0', 'b passed abc 2 1 7', 'b passed abc 4 1 9', 'b never - - 0 0']
        for order in (rows, rows[::-1]):
            self.assertEqual(campaign.parse('\n'.join(order)),
                             {'a': Line(FAILED, 'abc', '3', 1, 0), 'b': Line(PASSED, 'abc', '4', 1, 9)})

    def test_only_a_pass_removes_a_failure(self):
        self.play([job('a')], 100, {'a': FAILED})
        for jobs, outcome in (([job('a')], SKIPPED), ([job('a')], CUT_OFF), ([job('renamed')], PASSED)):
            self.play(jobs, 100, {'a': outcome})
            self.assertEqual(campaign.parse(self.record)['a'].result, FAILED)

    def test_a_job_that_was_cut_off_has_not_passed_and_asks_for_more_time(self):
        self.play([job('a')], 10, {'a': CUT_OFF})
        self.assertEqual(campaign.parse(self.record)['a'], Line(NEVER, seconds=15))

    def test_a_damaged_record_is_refused(self):
        line = 'a passed abc 1 2 3\n'
        for text in ('<<<<<<< HEAD\n', line.replace('passed', 'faled')):
            with self.assertRaisesRegex(SystemExit, 'damaged'):
                campaign.parse(text)


class Command(unittest.TestCase):
    """The real runner, in a repository whose catalog has only these jobs."""
    CATALOG = '''
def all_jobs():
    def job(name, command):
        return Job(name, CAMPAIGN, "alone", f"sh -c '{command}'", kind="step", packages="", seconds=1)
    return [Job("pure", CI, "simulations", "true", "quick", "step", packages=""), job("good", "true"),
            job("bad", "test -e repaired"), job("endless", "echo $$ >pid; exec sleep 600")]
'''

    def setUp(self):
        self.top = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.top)
        shutil.copytree(RUNNER, self.top / 'tests/runner')
        with open(self.top / 'tests/runner/catalog.py', 'a', encoding='utf-8') as file:
            file.write(self.CATALOG)
        (self.top / 'Makefile').write_text('all version-seed: ; @true\n')
        (self.top / '.gitignore').write_text('build\n__pycache__\n')
        (self.top / campaign.RECORD).touch()
        subprocess.run('git init && git add . && git -c user.name=test -c user.email=test@invalid commit -m test',
                       shell=True, cwd=self.top, check=True, capture_output=True)

    def run_campaign(self, *arguments):
        done = subprocess.run([sys.executable, 'tests/runner/campaign.py', *arguments], cwd=self.top, text=True,
                              env={'PATH': os.environ['PATH']}, capture_output=True, check=False)
        return done.returncode, done.stdout.splitlines()[-1:]

    def lines(self):
        return campaign.parse((self.top / campaign.RECORD).read_text())

    def test_a_failed_line_fails_the_release_check_until_its_job_passes(self):
        self.assertEqual(self.run_campaign('10', '--only', 'good bad'), (1, ['1 passed, 1 failed, 0 skipped']))
        self.assertRegex(self.lines()['bad'].commit, '^[0-9a-f]{8}$')
        self.assertEqual(self.lines()['endless'], Line())
        good = self.lines()['good']
        (self.top / 'repaired').touch()
        self.assertEqual(self.run_campaign('--check')[0], 1)
        self.assertEqual(self.run_campaign('10', '--only', 'bad'), (0, ['1 passed, 0 failed, 0 skipped']))
        self.assertEqual(self.run_campaign('--check'), (0, []))
        self.assertRegex(self.lines()['bad'].commit, r'\+$')
        self.assertEqual(self.lines()['good'], good)

    def test_a_failure_that_does_not_fit_fails_the_campaign(self):
        (self.top / campaign.RECORD).write_text('bad failed abc 1 9999 0\n')
        self.assertEqual(self.run_campaign('10', '--only', 'good bad'), (1, ['1 passed, 1 failed, 0 skipped']))

    def test_the_failure_of_a_renamed_job_asks_for_the_new_name(self):
        (self.top / campaign.RECORD).write_text('gone failed abc 1 5 0\n')
        status, said = self.run_campaign('--check')
        self.assertEqual(status, 1)
        self.assertIn('no job has this name now', said[0])

    def test_a_job_ends_with_the_campaign(self):
        self.assertEqual(self.run_campaign('0.2', '--only', 'endless')[0], 1)
        self.assertEqual(self.lines()['endless'].result, NEVER)
        if (self.top / 'pid').exists():  # a busy host may need all the time for the start
            self.assertFalse(os.path.exists(f'/proc/{(self.top / "pid").read_text().strip()}'))


if __name__ == '__main__':
    unittest.main()
