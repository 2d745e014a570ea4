"""Rules E4b and E4c: evidence about the objects in the store."""

CACHE = 'storaged/data/cache.c'
EVIDENCE = 'storaged/bucket/evidence.c'
SUSPECTS = 'storaged/bucket/suspects.c'

MUTANTS = {
    'evidence-evict-unread': (CACHE, 'copy->sound_object == object.id && clock_raw_ns() < copy->sound_until_raw_ns',
                              'true'),
    'evidence-of-other-object': (CACHE, 'copy->sound_object == object.id &&', ''),
    'evidence-peer-unread': (EVIDENCE, 'DL_APPEND(proof->waiters, waiter);',
                             'DL_APPEND(proof->waiters, waiter); proof->until_raw_ns = clock_raw_ns() + VALID_NS;'),
    'evidence-delayed': (EVIDENCE, 'proof->asked_raw_ns + MIN', 'clock_raw_ns() + MIN'),
    'evidence-any-bytes': ('storaged/bucket/verify.c', 'job->matches ? RFS_ERR_OK : RFS_ERR_CORRUPT', 'RFS_ERR_OK'),
    'evidence-without-control': (SUSPECTS, 'if (err == RFS_ERR_OK && (store_probe_is_same_store',
                                 '(void)err; if ((store_probe_is_same_store'),
    'evidence-identity-as-control': (SUSPECTS, '!is_explicit(suspect->read.err) &&', 'false &&'),
    'evidence-first-strike': (SUSPECTS, 'suspect->explicit_strikes < EXPLICIT_STRIKES', 'suspect->explicit_strikes < 1'),
    'evidence-short-error': (SUSPECTS, 'suspect->lasted_ns < lasting_ns', 'lasting_ns == 0'),
    'evidence-asks-always': (SUSPECTS, 'return suspect->read.err;', 'return RFS_ERR_OK;'),
}

SIMULATED = ('evidence-evict-unread', 'evidence-peer-unread')
ASKED = {name: ['--scenario', 'objects', '--decay-objects'] if name in SIMULATED else 'storaged/data/eviction_test'
         for name in MUTANTS}
