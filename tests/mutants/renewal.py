"""Rules G7 to G9: leases that are renewed by promises."""

RENEWAL = 'raftd/core/renewal.c'
RAFT = 'raftd/core/raft.c'
NOTE = 'raft->renewal.promised_raw_ns = raft->now.raw_ns;'

MUTANTS = {
    'g7-no-quorum': (RENEWAL, '(int64_t)members_reached(&raft->members, ends)', 'raft->renewal.asked_raw_ns'),
    'g7-rate': (RENEWAL, 'oscillator_least_ns(', '('),
    'g7-setting': (RENEWAL, 'raft->commit_index >= raft->window.lease.index &&', ''),
    'g7-given-up': (RENEWAL, '&& raft->commit_index > raft->relinquished_index', ''),
    'g7-next-term': ('raftd/core/election.c', 'renewal_start_leading(raft);', ''),
    'g8-no-wait': ('raftd/core/setting.c', 'entry_ns > promise_ns ? entry_ns : promise_ns', 'entry_ns'),
    'g8-follower': (RENEWAL, f'{NOTE} return true;', 'return true;'),
    'g8-leader': (RENEWAL, f'{NOTE} raft->renewal.asked_raw_ns', 'raft->renewal.asked_raw_ns'),
    'g8-vote': ('raftd/core/request_vote.c', 'renewal_tell_candidate(raft, reply);', ''),
    'g8-past': ('raftd/core/setting.c', 'present_over_from(raft, lease, last) > now_ns',
                'over_from(raft, last, log_stamp_at(&raft->log, last), lease->duration_ns) > now_ns'),
    'g9-start': (RAFT, 'renewal_assume_promise(raft); raft->idle', 'raft->idle'),
    'g9-disrupted': (RAFT, 'renewal_assume_promise(raft); if', 'if'),
}

ASKED: dict[str, object] = dict.fromkeys(MUTANTS, 'raftd/story_test')
ASKED |= dict.fromkeys(['g7-no-quorum', 'g8-no-wait', 'g8-follower'], ['--scenario', 'partitions'])
