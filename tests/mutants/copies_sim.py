"""Rules of sound copies. The simulator's scenario `copies` or a unit test must notice their removal."""

SCRUB = 'storaged/copies/chunk_scrub.c'
BAD_CHUNKS_COLLECT = 'storaged/copies/bad_chunks_collect.c'
COPY_COUNT = 'storaged/core/copies/copy_count.c'
SALVAGE = 'storaged/data/salvage.c'
BACKFILL = 'storaged/data/backfill.c'

MUTANTS = {
    # E1: the scrub keeps its findings to itself, or leaves the packs out.
    'copies-scrub-silent': (SCRUB, 'bad_chunks_note(deps->bad_chunks, item->chunk);', ''),
    'copies-scrub-no-packs': (SCRUB, '(state_applied(scrub->deps.state) + 1) << 8;', '0;'),
    # E2: a read that finds a damaged copy fails; no chunk is assembled; a bad copy is deleted before its repair.
    'copies-read-no-repair': ('storaged/server/readfile.c', 'if (stretch->err != RFS_ERR_NOENT && fetch_count_damage(',
                              'if (stretch->err != RFS_ERR_NOENT) { end_read(job, stretch->err); return; } if (fetch_count_damage('),
    'copies-no-assembly': (SALVAGE, 'if (!assemble_images(s) &&', 'if ((!assemble_images(s) || true) &&'),
    'copies-deletes-first': ('storaged/data/fetch.c', 'if (err != RFS_ERR_OK) note_failure(job,',
                             'if (err != RFS_ERR_OK) chunks_delete(fetch->deps.chunks, job->chunk); '
                             'if (err != RFS_ERR_OK) note_failure(job,'),
    # E3: a chunk counts once for each bad-chunk list that lists it.
    'copies-counted-twice': (COPY_COUNT, '!any_lists(copy_count, i, bad.ids[at]) &&', '!any_lists(copy_count, 0, bad.ids[at]) &&'),
    # E4: a removal reads no copy back, or ignores the bad-chunk lists; a learner votes before it has the data.
    'copies-removal-unread': ('storaged/copies/removal.c', '? DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_RECENT',
                              '? DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_LEDGER'),
    'copies-removal-unjudged': (COPY_COUNT, '&& j.removal.short_count == 0;', ';'),
    'copies-promoted-empty': (BACKFILL, 'is_whole_in_role(b) && bad_chunks_is_complete', 'true || bad_chunks_is_complete'),
    # E5: copies that agree correct nothing.
    'copies-no-rehash': (SALVAGE, '}}; if (s->deps->has_stopped)', '}}; if (s->deps)'),
    # E8: the status does not show bad copies.
    'copies-status-silent': (BAD_CHUNKS_COLLECT, 'status->bad = own->bad.count;', ''),
    # E9: one lost chunk keeps every learner from voting.
    'copies-lost-blocks-learner': (BACKFILL, 'bad_chunks_list(bad_chunks, true, NULL) == bad_chunks_count(bad_chunks);',
                                   'bad_chunks_count(bad_chunks) == 0;'),
}

ASKED: dict[str, object] = {name: ['--scenario', 'copies'] for name in MUTANTS}

# E5: too much or too little evidence corrects a hash.
BY_SALVAGE_TEST = {
    'e5-exact-hash-only': (SALVAGE, 'wrong_bytes <= WRONG_BYTES_MAX', 'wrong_bytes == 0'),
    'e5-any-hash': (SALVAGE, 'wrong_bytes <= WRONG_BYTES_MAX', 'wrong_bytes <= HASH_BYTES'),
    'e5-majority-only': (SALVAGE, '__builtin_popcount(equal) >= 2', 'false'),
    'e5-one-copy-agrees': (SALVAGE, '__builtin_popcount(equal) >= 2', 'equal != 0'),
}
MUTANTS.update(BY_SALVAGE_TEST)
ASKED.update(dict.fromkeys(BY_SALVAGE_TEST, 'storaged/data/salvage_test'))

# E11: a node reports entries as applied whose chunks it does not await yet.
MUTANTS['e11-open-batch'] = ('storaged/status/control.c', 'status.applied_index = state_applied(deps->state);',
                             'status.applied_index = state.applied_index;')
ASKED['e11-open-batch'] = 'storaged/data/backfill_test'
