"""Rules of sound copies. The simulator's scenario `copies` must notice their removal."""

MUTANTS = {
    # A read that finds a damaged copy fails, and fetches no sound one.
    'copies-read-no-repair': ('storaged/server/readfile.c', 'job->deps->counters->chunks_bad++;',
                              'end_read(job, stretch->err); return;'),
}

ASKED = {name: ['--scenario', 'copies'] for name in MUTANTS}
