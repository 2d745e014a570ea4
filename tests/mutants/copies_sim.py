"""Rules of sound copies. The simulator's scenario `copies` must notice their removal."""

SCRUB = 'storaged/copies/chunk_scrub.c'
CENSUS = 'storaged/copies/census.c'
TALLY = 'storaged/core/copies/tally.c'
SALVAGE = 'storaged/data/salvage.c'
BACKFILL = 'storaged/data/backfill.c'

MUTANTS = {
    # E1: the scrub keeps its findings to itself, or leaves the packs out.
    'copies-scrub-silent': (SCRUB, 'ledger_note(deps->ledger, item->chunk);', ''),
    'copies-scrub-no-packs': (SCRUB, '(state_applied(scrub->deps.state) + 1) << 8;', '0;'),
    # E2: a read that finds a damaged copy fails; no chunk is assembled; a bad copy is deleted before its repair.
    'copies-read-no-repair': ('storaged/server/readfile.c', 'job->deps->counters->chunks_bad++;',
                              'end_read(job, stretch->err); return;'),
    'copies-no-assembly': (SALVAGE, 'if (assemble_images(s))', 'if (assemble_images(s) && false)'),
    'copies-deletes-first': ('storaged/data/fetch.c', 'if (err != RFS_ERR_OK) ledger_failed(fetch->deps.ledger,',
                             'if (err != RFS_ERR_OK) chunks_delete(fetch->deps.chunks, job->chunk); '
                             'if (err != RFS_ERR_OK) ledger_failed(fetch->deps.ledger,'),
    # E3: a chunk counts once for each ledger that lists it.
    'copies-counted-twice': (TALLY, '!any_lists(tally, i, bad.ids[at]) &&', '!any_lists(tally, 0, bad.ids[at]) &&'),
    # E4: a removal reads no copy back, or ignores the ledgers; a learner votes before it has the data.
    'copies-removal-unread': ('storaged/copies/removal.c', '? DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_RECENT',
                              '? DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_LEDGER'),
    'copies-removal-unjudged': (TALLY, '&& j.removal.short_count == 0;', ';'),
    'copies-promoted-empty': (BACKFILL, 'b->whole && ledger_is_complete', 'true || ledger_is_complete'),
    # E5: copies that agree correct nothing.
    'copies-no-rehash': (SALVAGE, 'if (s->deps->has_stopped ||', 'if (s->deps ||'),
    # E8: the status does not show bad copies.
    'copies-status-silent': (CENSUS, 'status->bad = own->bad.count;', ''),
    # E9: one lost chunk keeps every learner from voting.
    'copies-lost-blocks-learner': (BACKFILL, 'ledger_list(ledger, true, NULL) == ledger_count(ledger);',
                                   'ledger_count(ledger) == 0;'),
}

ASKED = {name: ['--scenario', 'copies'] for name in MUTANTS}
