#!/usr/bin/env python3
"""Each rule is load-bearing: delete it, and the simulator must notice.

    B=build CC=gcc python3 tests/sim/mutants.py [--find | --sample COUNT SEED | --part N COUNT | NAME...]

A mutant is a copy of one file with one rule taken out. It is linked with the
simulator and run on up to SEEDS seeds, until one is violated, so a busy host gets
the same verdict. Two mutants run at a time. Some are asked otherwise (ASKED): in a
schedule made for them, with the checks left out that look at the rule itself,
so that only its consequences count; or, where a rule keeps the peace rather
than the data (pre-vote, check-quorum) or has a second margin behind it, by the
story or unit test that must fail. A mutant that survives, or whose rule is no
longer found in the source (--find looks for that alone), has failed. White
space in the patterns stands for any white space.

Rules of other parts stand in tests/mutants/*.py, one table for each part.
There a test is named with its folder: 'storaged/disk/packs_test'.

Each kill is recorded in $B/mutants/killed, with a hash of the mutated source and
of its test. A run without arguments leaves out the mutants whose record is
current, so it can be interrupted and resumed. Remove that folder to start anew.
"""

import concurrent.futures
import functools
import glob
import hashlib
import importlib.util
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
import zlib

B = os.environ.get('B', 'build')
CC = os.environ.get('CC', 'gcc').split()
MAKE = ['make', '--no-print-directory', f'B={B}']
SEEDS = 200
LIMIT_S = 300  # a seed or a test that takes so long will not end
KILLED = pathlib.Path(B, 'mutants', 'killed')

MUTANTS = {
    # Leases (LeaseGuard): the rules of docs/internals/CONSENSUS.md by their numbers.
    'g2': ('raftd/core/replicate.c',
           'if (commit_lease_settled(raft)) raft_set_commit',
           'raft_set_commit'),
    'g3': ('raftd/core/lease.c',
           'units_add_sat(created_raw_ns, duration_ns - 1)',
           'units_add_sat(created_raw_ns, duration_ns * 2)'),
    'g4': ('raftd/core/reads_lease.c',
           'raft->limbo_last_command <= raft->commit_index)',
           'raft->limbo_last_command != UINT64_MAX)'),
    'g4-key': ('storaged/core/coherence/conflicts.c',
               'if (common && t->from < to && from < t->to) return true;', ''),
    'g4-set': ('tests/sim/storage.c',
               'return knows_entries(storage, lease) &&', 'return'),
    'rho': ('raftd/core/lease.c',
            'units_add_sat(ns, 2 * lease_skew_ns(clock, ns))',
            'units_add_sat(ns, 0 * lease_skew_ns(clock, ns))'),
    'g5-quorum': ('raftd/core/reads.c',
                  'raft->reads[count].round <= confirmed',
                  'confirmed + 1 > 0'),
    'g5-round': ('raftd/core/reads.c',
                 'read->round = raft->round + 1;',
                 'read->round = raft->round;'),
    'g5-limbo': ('raftd/core/reads.c',
                    'MAX(raft->commit_index, reads_limbo(raft))',
                    'raft->commit_index'),
    'i6': ('raftd/core/lease.c',
           'units_add_sat(entry->received_raw_ns, needed_ns)',
           'units_add_sat(entry->received_raw_ns, duration_ns / 2)'),
    'i7-leads-on': ('raftd/core/raft.c',
                    'transfer_at_once(raft); become_follower(raft, '
                    'raft->term, RAFT_NOBODY); } lease_clock_forget',
                    '} lease_clock_forget'),
    'i7-ages': ('raftd/core/raft.c',
                'raft->log.received_floor_raw_ns = now->raw_ns;', ''),
    'i7-readings': ('raftd/core/raft.c',
                    'lease_clock_forget(&raft->clock);', ''),
    'younger-margin': ('raftd/core/lease.c',
                       'left_ns = oscillator_least_ns(left_ns) - 1;', ''),
    'i3-record': ('raftd/core/election.c', '.old = old,',
                  '.old = { old.high_ns, old.high_ns },'),
    'i4-rises': ('raftd/core/timestamp.c',
                 'ts_ns > last.ts_ns ? ts_ns : last.ts_ns + 1', 'ts_ns'),
    'i5-older': ('raftd/core/lease.c',
                 'now.low_ns - entry->stamp.ts_ns',
                 'now.high_ns - entry->stamp.ts_ns'),
    'i5-younger': ('raftd/core/lease.c',
                   'now.high_ns - entry->stamp.ts_ns',
                   'now.low_ns - entry->stamp.ts_ns'),
    'i9-stamp': ('raftd/core/install_snapshot.c',
                 '.stamp = log_stamp_at(&raft->log, index),', ''),
    'i10-still-reads': ('raftd/core/reads_lease.c',
                        'raft->commit_index > raft->relinquished_index; }',
                        'raft->commit_index > 0; }'),
    'i10-not-its-own': ('raftd/core/timeout_now.c',
                        'raft->commit_index < raft->term_first_index ||', ''),
    'i10-not-last': ('raftd/core/replicate.c',
                     'log_at(&raft->log, last); return entry &&',
                     'log_at(&raft->log, last > 1 ? last - 1 : last); '
                     'return entry &&'),
    'i11-other-death': ('raftd/core/replicate.c',
                        'raft->peers[i].died_term == term',
                        'raft->peers[i].died_term > 0'),
    'i11-other-leader': ('raftd/core/replicate.c',
                         'raft->peers[i].led_term == term &&', ''),
    'k': ('raftd/core/replicate.c',
          'if (log_term_at(&raft->log, raft->commit_index) != term) '
          'return false;', ''),
    'p': ('raftd/core/replicate.c',
          'if (raft->term > term + 1 && raft->votes_support > term) '
          'return false;', ''),
    'p-not-told': ('raftd/core/request_vote.c',
                   'reply->vote_reply.supported_term = raft->support_before;',
                   ''),
    'p-forgotten': ('raftd/core/raft.c',
                    'raft->supported_term = restart->supported_term;', ''),
    'g6': ('raftd/core/reads.c',
           'if (duration_ns == 0 || !raft->now.usable || '
           'raft->transfer_to != RAFT_NOBODY || '
           '!reads_own_term_committed(raft))',
           'if (true)'),
    # The lease setting, and what a snapshot says of leases.
    'i8-own-d': ('raftd/core/reads_lease.c',
                 'setting_at(raft, commit).duration_ns',
                 'raft->lease_wanted_ns'),
    'i8-own-d-waits': ('raftd/core/setting.c',
                       'log_stamp_at(&raft->log, last), '
                       'lease->duration_ns);',
                       'log_stamp_at(&raft->log, last), '
                       'raft->lease_wanted_ns);'),
    'i8-last-only': ('raftd/core/setting.c',
                     'return present_ns > past_ns ? present_ns : past_ns;',
                     'return present_ns;'),
    'i8-past-forgotten': ('raftd/core/setting.c',
                          'longest_ns = lease->past_ns;', 'longest_ns = 0;'),
    'i8-off-at-once': ('raftd/core/setting.c',
                       'if (lease->duration_ns > longest_ns &&',
                       'if (raft->lease_wanted_ns > 0 && '
                       'lease->duration_ns > longest_ns &&'),
    'i8-not-undone': ('raftd/core/append_entries.c',
                      'setting_truncated(raft);', ''),
    'i8-one-at-a-time': ('raftd/core/lease_records.c',
                         'raft->commit_index < raft->window.lease.index ||',
                         ''),
    'i9-setting': ('raftd/core/install_snapshot.c',
                   'setting_rebased(raft, window);', ''),
    'i9-compacted': ('raftd/core/install_snapshot.c',
                     'setting_compacted(raft, index);', ''),
    'i9-records': ('raftd/core/lease.c',
                   'return convert(record, time);',
                   'return record->old;'),
    # Raft.
    'ack-before-durable': ('raftd/core/append_answer.c',
                           'MIN(raft->durable_index, '
                           'raft->verified_index)',
                           'raft->verified_index'),
    'count-before-durable': ('raftd/core/replicate.c',
                             'match[raft->self_position] = '
                             'raft->durable_index;',
                             'match[raft->self_position] = '
                             'log_last_index(&raft->log);'),
    'vote-not-durable': ('raftd/core/request_vote.c',
                         'raft->hard_state_changed = true;', ''),
    'vote-forgotten': ('raftd/core/raft.c',
                       '.voted_for = raft->voted_for, .supported_term =',
                       '.voted_for = RAFT_NOBODY, .supported_term ='),
    'term-not-durable': ('raftd/core/role.c',
                         'raft->voted_for = RAFT_NOBODY; '
                         'raft->hard_state_changed = true;',
                         'raft->voted_for = RAFT_NOBODY;'),
    'vote-any-log': ('raftd/core/request_vote.c',
                     'return m->vote.last_index >= '
                     'log_last_index(&raft->log);',
                     'return true;'),
    'vote-twice': ('raftd/core/request_vote.c',
                   'raft->voted_for != m->from) return false;',
                   'raft->voted_for == m->to + 100) return false;'),
    'commit-old-term': ('raftd/core/replicate.c',
                        '|| log_term_at(&raft->log, reached) != raft->term)',
                        ')'),
    'truncate-keeps-durable': ('raftd/core/append_entries.c',
                               'raft->durable_index = '
                               'MIN(raft->durable_index, from - 1);', ''),
    'commit-beyond-agreed': ('raftd/core/append_entries.c',
                             'MIN(m->append.commit_index, last)',
                             'MIN(m->append.commit_index, '
                             'log_last_index(&raft->log))'),
    'conflict-kept': ('raftd/core/append_entries.c',
                      'append_holds(raft, meta_of(e)))',
                      'e->term > 0)'),
    'previous-unchecked': ('raftd/core/append_entries.c',
                           '!append_holds(raft, previous_of(m))',
                           'previous > log_last_index(&raft->log)'),
    'agreed-kept': ('raftd/core/role.c',
                    'raft->verified_index = 0;', ''),
    'prevote-any-log': ('raftd/core/request_vote.c',
                        'granted = granted && !election_hears_leader(raft)',
                        'granted = !election_hears_leader(raft)'),
    'prevote-beside-a-leader': ('raftd/core/request_vote.c',
                                'granted = granted && '
                                '!election_hears_leader(raft) &&',
                                'granted = granted &&'),
    'check-quorum': ('raftd/core/majority.c',
                     'if (members_is_alone(&raft->members, '
                     'raft->config.self)) return RAFT_NEVER; for',
                     'return RAFT_NEVER; for'),
    # A leader of no use.
    'unfit-successor': ('raftd/core/fitness.c',
                        '(peer->condition & RAFT_UNFIT_HOST) == 0 &&', ''),
    'unfit-again': ('raftd/core/fitness.c',
                    '|| raft->now.raw_ns < fitness->again_raw_ns)', ')'),
    'unfit-all-slow': ('raftd/core/fitness.c',
                       'ours_ns > FITNESS_DISK_FACTOR * theirs_ns;',
                       'theirs_ns >= 0;'),
    'unfit-one-contradicts': ('raftd/core/fitness.c',
                              'return members_is_quorum(&raft->members, bits);',
                              'return bits != 0;'),
    'unfit-no-clock': ('raftd/core/fitness.c',
                       'if (!has_clock(raft, best)) '
                       'reasons &= ~RAFT_UNFIT_CLOCK;', ''),
    'unfit-unreported': ('raftd/core/append_answer.c',
                         'fitness_tell(raft, reply);', ''),
    'detector-accident': ('common/latency.c',
                          'if (rank == latency->count && rank > 0) rank--;',
                          ''),
    # A damaged log.
    'repair-votes': ('raftd/core/repair.c',
                     'return !repair_is_active(raft) || '
                     'repair_reaches(&raft->floor, last_index, last_term);',
                     'return true;'),
    'repair-stands': ('raftd/core/election.c',
                      'repair_is_active(raft)', 'false'),
    'repair-done-early': ('raftd/core/repair.c',
                          'if (!repair_is_done(raft)) return;', ''),
    'repair-not-told': ('raftd/core/repair.c',
                        'reply->append_reply.lost = true;', ''),
    'repair-not-heard': ('raftd/core/repair.c',
                         'progress->match_index = '
                         'reply->append_reply.lost_after;', ''),
    'repair-cut-first': ('raftd/disk/mend.c',
                         'err = hardstate_write(file, state); '
                         'if (err == RFS_ERR_OK) err = wal_mend(wal);',
                         'err = wal_mend(wal); if (err == RFS_ERR_OK) '
                         'err = hardstate_write(file, state);'),
    'torn-tail': ('raftd/disk/wal_open.c',
                  'if (reading->end.offset < wal->marked)',
                  'if (reading->end.offset < WAL_DATA_OFFSET)'),
    # The clock's bound.
    'bound-does-not-grow': ('timesyncd/core/bound.c',
                            'rate_reach_ppb(rate, clock->drift_ppb);', '1;'),
    'samples-do-not-age': ('timesyncd/core/rate.c', 'if (age_ns <= 0)', 'if (true)'),
    'server-bound-dropped': ('timesyncd/core/peer.c',
                             'clock->bound_ns + units_scale_ppb(age_ns, '
                             'clock->growth_ppb)',
                             'units_scale_ppb(age_ns, clock->growth_ppb)'),
    'epochs-mixed': ('timesyncd/core/peer.c',
                     'peer->claim.epoch == epoch &&', 'epoch != 0 &&'),
    'exchange-across-break': ('timesyncd/core/peer.c',
                              'err != RFS_ERR_OK || '
                              'exchange->t1_ns < trust_since_ns ||',
                              'err != RFS_ERR_OK ||'),
    'own-break-ignored': ('timesyncd/core/timesync.c',
                          'forget_clock(t, raw_ns, '
                          '"suspend, pause or clock step");',
                          't->disruptions++;'),
    # Changes of the membership (thesis, chapter 4).
    'joint-old-voters': ('raftd/core/members.c',
                         'return is_majority(members->voters, bits) && '
                         '(members->before == 0 || '
                         'is_majority(members->before, bits));',
                         'return is_majority(members->voters, bits);'),
    'joint-new-voters': ('raftd/core/members.c',
                         'return is_majority(members->voters, bits) &&',
                         'return (members->before || '
                         'is_majority(members->voters, bits)) &&'),
    'joint-ends-early': ('raftd/core/configure.c',
                         'raft->commit_index < raft->term_first_index || '
                         '!configure_is_committed(raft) ||',
                         ''),
    'joint-skipped': ('raftd/core/configure.c', 'next.joint = true; for',
                      'for'),
    'learner-counts': ('raftd/core/members.c',
                       'members->voters |= (uint32_t)member->voter << i;',
                       'members->voters |= 1u << i;'),
    'change-before-commit': ('raftd/core/configure.c',
                             'return configure_is_committed(raft) && '
                             '!raft->membership.joint &&',
                             'return !raft->membership.joint &&'),
    'change-before-own-term': ('raftd/core/configure.c',
                               'raft->commit_index >= '
                               'raft->term_first_index &&', ''),
    'change-not-undone': ('raftd/core/append_entries.c',
                          'configure_truncated(raft);', ''),
    'change-not-in-snapshot': ('raftd/core/install_snapshot.c',
                               'configure_compacted(raft, index);', ''),
    'snapshot-changes-nothing': ('raftd/core/install_snapshot.c',
                                 'configure_rebased(raft, membership);', ''),
    'joiner-votes': ('raftd/core/request_vote.c',
                     'm->term < raft->term || configure_is_nobody(raft)',
                     'm->term < raft->term'),
    'joiner-vouches': ('raftd/core/append_answer.c',
                       'if (raft->membership.count > 0) { '
                       'reply->append_reply.round',
                       '{ reply->append_reply.round'),
    'forgotten-votes': ('raftd/core/configure_log.c',
                        'return configure_is_nobody(raft) &&',
                        'return false &&'),
    'removed-never-stands': ('raftd/core/election.c',
                             '(raft->voted_before && raft->commit_index < '
                             'raft->membership.index)', 'false'),
    'removed-is-granted': ('raftd/core/request_vote.c',
                           '&& !configure_is_removed(raft, m->from);', ';'),
    'removed-leads-on': ('raftd/core/configure.c',
                         'transfer_to_best(raft);', ';'),
    'removed-is-not-told': ('raftd/core/configure_log.c',
                            'peer_meet(raft, id)->left_index = '
                            'raft->membership.index;', ''),
    'promoted-at-once': ('raftd/core/configure.c',
                         'if (ended && !peer->filling && took_ns <= '
                         'allowed_ns) return true;',
                         'return true;'),
    'transfer-to-learner': ('raftd/core/timeout_now.c',
                            'm->from || !election_may_stand(raft)', 'm->from'),
}

# A word is a test program; a list is for the simulator.
ASKED = {
    **dict.fromkeys((
        'joint-old-voters joint-new-voters joint-skipped learner-counts '
        'change-before-commit change-before-own-term change-not-undone '
        'change-not-in-snapshot snapshot-changes-nothing').split(),
        ['--scenario', 'changes']),
    'joint-ends-early':
        ['--scenario', 'changes', '--skip', 'one-change,joint'],
    **dict.fromkeys((
        'joiner-votes joiner-vouches forgotten-votes removed-never-stands '
        'removed-is-granted transfer-to-learner p '
        'p-not-told p-forgotten').split(),
        'raft_test'),
    **dict.fromkeys((
        'removed-leads-on removed-is-not-told promoted-at-once i9-stamp '
        'i8-past-forgotten i8-off-at-once i11-other-leader prevote-any-log '
        'prevote-beside-a-leader check-quorum unfit-successor unfit-again '
        'unfit-all-slow unfit-one-contradicts unfit-no-clock unfit-unreported '
        'repair-not-told repair-not-heard g6 i7-ages i10-not-its-own '
        'i10-not-last i8-last-only i11-other-death k').split(), 'story_test'),
    **dict.fromkeys((
        'rho younger-margin i9-records i5-older i5-younger').split(), 'lease_test'),
    'detector-accident': 'detector_test',
    **dict.fromkeys((
        'vote-forgotten vote-not-durable').split(),
        ['--scenario', 'forget', '--skip', 'acks,hard-state']),
    'commit-old-term': ['--scenario', 'figure-8', '--skip', 'commit-rule'],
    **dict.fromkeys((
        'repair-votes repair-stands repair-done-early').split(),
        ['--scenario', 'disks']),
    'repair-cut-first': 'mend_test',
    'torn-tail': 'wal_test',
}


def add_tables():
    """Add MUTANTS and ASKED of every table in tests/mutants."""
    for path in sorted(glob.glob('tests/mutants/*.py')):
        spec = importlib.util.spec_from_file_location('table', path)
        table = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(table)
        MUTANTS.update(table.MUTANTS)
        ASKED.update(table.ASKED)


def test_path(asked):
    """A test of ASKED, with the folder that it stands in."""
    if asked.startswith('sim/'):
        return asked
    return f'unit/{asked}' if '/' in asked else f'unit/raftd/{asked}'


def without(name):
    """The source without that rule, or None."""
    path, old, new = MUTANTS[name]
    pattern = r'\s+'.join(re.escape(word) for word in old.split())
    with open(path, encoding='utf-8') as source:
        text, count = re.subn(pattern, lambda m: new, source.read(), count=1)
    if count != 1:
        print(f'{name}: its rule is not found in {path}')
        return None
    return text


def program_of(name: str) -> str:
    """The program that must notice a mutant."""
    asked = ASKED.get(name)
    return f'{B}/tests/{test_path(asked)}' if isinstance(asked, str) else f'{B}/raftfs-sim'


@functools.cache
def command_for(target: str, source: str) -> list[str]:
    """The command by which make would build the target if that source were newer."""
    out = subprocess.run([*MAKE, '-n', 'V=1', '-W', source, target], check=True,
                         capture_output=True, text=True).stdout.replace('\\\n', ' ')
    return next(shlex.split(line) for line in out.splitlines() if f' -o {target} ' in line)


def build(name):
    """Compile and link one mutant as the Makefile does the original; its path, or None."""
    text = without(name)
    if text is None:
        return None
    folder = f'{B}/mutants/{name}'
    os.makedirs(folder, exist_ok=True)
    mutant = f'{folder}/mutant'
    with open(f'{mutant}.c', 'w', encoding='utf-8') as copy:
        copy.write(text)
    program = program_of(name)
    link = command_for(program, f'{B}/common.a').copy()
    # The mutant's object stands before the archive that holds the original.
    at = link.index(program)
    link[at:at + 1] = [mutant, f'{mutant}.o']
    language = [word for word in command_for(f'{B}/common/check.o', 'common/check.c')
                if word.startswith(('-std=', '-fzero-init'))]
    flags = [*language, '-D_GNU_SOURCE', '-O2', '-w', '-pthread', '-I.', f'-I{B}', f'-I{B}/proto']
    for command in ([*CC, *flags, '-c', '-o', f'{mutant}.o', f'{mutant}.c'], link):
        if subprocess.run(command, check=False).returncode != 0:
            return None
    return mutant


def failed_test(mutant):
    """The test or story that fails, or None."""
    try:
        out = subprocess.run([mutant], check=False, capture_output=True,
                             text=True, timeout=LIMIT_S)
    except subprocess.TimeoutExpired:
        return 'the tests do not end'
    found = re.search(r'FAILED  \] ([a-z]\S+)', out.stdout + out.stderr)
    if found:
        return f'test {found[1]} failed'
    if -out.returncode in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        return None  # the run was interrupted
    return 'a CHECK failed' if out.returncode < 0 else None


def violated(mutant, arguments):
    """What the simulator says of it, or None."""
    for seed in range(1, SEEDS + 1):
        try:
            out = subprocess.run(
                [mutant, '--seed', str(seed), '--seeds', '1',
                 '--minutes', '2', '--tail', '0', '--jobs', '1', '--stop',
                 *arguments],
                check=False, capture_output=True, text=True,
                timeout=LIMIT_S).stdout
        except subprocess.TimeoutExpired:
            return None
        found = re.search(r'^seed (\d+): violated (\S+)', out, re.M)
        if found:
            return f'seed {found[1]} violated {found[2]}'
        found = re.search(r'^seed (\d+): the process died', out, re.M)
        if found:
            return f'seed {found[1]} failed a CHECK'
    return None


def sound(names):
    """Does what must fail pass while nothing is deleted?"""
    subprocess.run([*MAKE, '-s', f'{B}/raftfs-sim', *map(program_of, names)], check=True)
    tests = {ASKED[name] for name in names
             if isinstance(ASKED.get(name), str)}
    for test in sorted(tests):
        if subprocess.run([f'{B}/tests/{test_path(test)}'], check=False,
                          capture_output=True).returncode != 0:
            print(f'{test} fails before anything is deleted')
            return False
    if subprocess.run([f'{B}/raftfs-sim', '--seeds', '4', '--minutes', '1'],
                      check=False, capture_output=True).returncode != 0:
        print('raftfs-sim fails before anything is deleted')
        return False
    return True


def source_hash(name: str) -> str:
    """A hash of the mutated source, and of the test or the simulator's arguments."""
    asked = ASKED.get(name, [])
    test = pathlib.Path(f'tests/{test_path(asked)}.c').read_bytes() \
        if isinstance(asked, str) else asked
    return hashlib.sha256(repr((without(name), test)).encode()).hexdigest()


def was_killed(name: str) -> bool:
    """Has an earlier run killed this mutant, with the same sources?"""
    record = KILLED / name
    return record.exists() and record.read_text('utf-8').startswith(source_hash(name))


def judge(name):
    """What caught it, or None."""
    asked = ASKED.get(name, [])
    began = time.monotonic()
    sources = source_hash(name)
    (KILLED / name).unlink(missing_ok=True)
    mutant = build(name)
    verdict = None
    if mutant and isinstance(asked, str):
        verdict = failed_test(mutant)
    elif mutant:
        verdict = violated(mutant, asked)
    said = verdict or ('SURVIVED' if mutant else 'DOES NOT BUILD')
    said += f' ({time.monotonic() - began:.0f} s)'
    if verdict:
        shutil.rmtree(os.path.dirname(mutant))
        KILLED.mkdir(exist_ok=True)
        (KILLED / name).write_text(f'{sources} {said}\n', 'utf-8')
    print(f'{name}: {said}', flush=True)
    return verdict


def sample(count: int, seed: str) -> list[str]:
    """One mutant of each folder, then any. Each mutant draws its own lot, so a new one
    displaces few others. The simulator's come first, because they take longest."""
    drawn = sorted(MUTANTS, key=lambda name: random.Random(f'{seed} {name}').random())
    firsts = {os.path.dirname(MUTANTS[name][0]): name for name in reversed(drawn)}
    if count < len(firsts):
        print(f'{count} mutants cannot cover {len(firsts)} folders')
    drawn.sort(key=lambda name: name not in firsts.values())
    return sorted(drawn[:count], key=lambda name: isinstance(ASKED.get(name), str))


def part(number: int, count: int) -> list[str]:
    """The parts 1 to count have all mutants. A mutant keeps its part when others are added."""
    names = [name for name in MUTANTS if zlib.crc32(name.encode()) % count + 1 == number]
    return sorted(names, key=lambda name: isinstance(ASKED.get(name), str))


def main():
    """Run the named mutants, or all."""
    add_tables()
    if sys.argv[1:] == ['--find']:
        missing = [name for name in MUTANTS if without(name) is None]
        for name in missing:
            print(f'not ok: the source lacks the pattern of mutant {name}')
        lost = sorted({asked for asked in ASKED.values() if isinstance(asked, str)
                       and not os.path.exists(f'tests/{test_path(asked)}.c')})
        for test in lost:
            print(f'not ok: there is no {test}')
        print(f'{len(MUTANTS) - len(missing)} of {len(MUTANTS)} patterns are in the source')
        return 1 if missing or lost else 0
    names = sys.argv[1:] or list(MUTANTS)
    if names[0] == '--sample':
        names = sample(int(names[1]), names[2])
    elif names[0] == '--part':
        names = part(int(names[1]), int(names[2]))
    pending = names if sys.argv[1:] else [name for name in names if not was_killed(name)]
    if len(pending) < len(names):
        print(f'{len(names) - len(pending)} mutants were killed earlier: see {KILLED}', flush=True)
    if not sound(pending):
        print('0 passed, 1 failed')
        return 1
    with concurrent.futures.ThreadPoolExecutor(max_workers=2) as pool:
        verdicts = dict(zip(pending, pool.map(judge, pending)))
    survivors = [name for name in pending if not verdicts[name]]
    for name in survivors:
        print(f'survivor: {name}')
    killed = len(names) - len(survivors)
    print(f'figure mutants.killed {killed} of {len(names)}')
    print(f'{killed} passed, {len(survivors)} failed')
    return 1 if survivors else 0


if __name__ == '__main__':
    sys.exit(main())
