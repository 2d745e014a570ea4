"""Rule V22: what a mount may cache of a snapshot, and for how long."""

TRUST = 'client/mount/core/snapshot_trust.c'

MUTANTS = {
    'snapshot-trust-ends': (TRUST, 'now_ns < trust->records[at].until_ns', 'now_ns != 0'),
    'snapshot-trust-gone': (TRUST, 'record->until_ns = 0;', ''),
    'snapshot-trust-window': (TRUST, 'else if (word->id != 0)', 'else'),
    'snapshot-trust-times': (TRUST, 'ino != PASTINO_AT &&', ''),
    'snapshot-trust-other-tree': (TRUST, 'word->id != record->id', 'false'),
    'snapshot-trust-since': (TRUST, '|| index < record->since_index', ''),
    'snapshot-trust-virtual': (TRUST, 'else if (word->tag == 0)', 'else if (false)'),
}
ASKED = dict.fromkeys(MUTANTS, 'client/mount/core/snapshot_trust_test')
