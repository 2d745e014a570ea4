"""Rules O1 to O10 of the object store."""

CATALOG = 'storaged/core/objects/catalog.c'
ORDERS = 'storaged/core/objects/commands_catalog.c'
OBJECT = 'storaged/core/objects/commands_object.c'
ROUTE = 'storaged/bucket/store_route.c'
JOB = 'storaged/objects/upload_job.c'
WAIT = 'storaged/core/objects/backlog_wait.c'

MUTANTS = {
    'objects-evict-waiting': (CATALOG, 'return !catalog_find(kv, chunk, &place, &object) && !object.is_damaged &&',
                              '(void)chunk; (void)place; (void)object; return'),
    'objects-store-failed': (JOB, 'err != RFS_ERR_OK || *job->has_stopped) {'
                             ' fail_attempt(job, err); return; } store_probe_accepted',
                             '*job->has_stopped) { fail_attempt(job, err); return; } store_probe_accepted'),
    'objects-evict-damaged': (CATALOG, '!object.is_damaged &&', ''),
    'objects-evict-returning': (CATALOG, '&& catalog.mode == CATALOG_ON;', ';'),
    'objects-store-abandoned': (OBJECT, 'if (open->life == CATALOG_DEAD ||', 'if ('),
    'objects-abandon-stored': (OBJECT, 'if (old.life == CATALOG_OPEN)', 'if (old.life != CATALOG_DEAD)'),
    'objects-delete-alive': (CATALOG, 'return object->life == CATALOG_DEAD &&', 'return'),
    'objects-delete-early': (CATALOG, '&& object->dead_index <= catalog->horizon', ''),
    'objects-pass-checkpoints': (ORDERS, 'horizon = MIN(horizon, oldest);', '(void)oldest;'),
    'objects-begin-behind': (OBJECT, 'object.covers < catalog->horizon', 'false'),
    'objects-pass-pin': (ORDERS, 'horizon = MIN(horizon, node->pin_index);', ';'),
    'objects-late-unpin': (ORDERS, 'node->pin_index >= pin.applied_index', 'false'),
    'objects-delete-foreign': (CATALOG, '&& catalog_owns(catalog, object) &&', '&&'),
    'objects-empty-early': (ORDERS, 'node == NULL || !node->has_returned', 'node == NULL'),
    'objects-old-return': (ORDERS, 'catalog->nodes[i].has_returned = false;', ';'),
    'objects-repeat-unproven': ('storaged/bucket/store_probe.c', 'return store_probe_leads(store_probe, &catalog) ?',
                                'return true ?'),
    'objects-no-detour': (ROUTE, 'read->peers[at].read != NULL ||', 'true ||'),
    'objects-serve-wrong-bucket': (ROUTE, 'return store_probe_is_trusted(deps->store_probe);', 'return deps != NULL;'),
}

SIMULATED = ('objects-store-failed', 'objects-pass-checkpoints', 'objects-no-detour',
             'objects-serve-wrong-bucket', 'objects-repeat-unproven')
ASKED = {name: ['--scenario', 'objects'] if name in SIMULATED else 'storaged/core/objects/commands_test'
         for name in MUTANTS}

OF_WAIT = {
    'objects-wait-for-ever': (WAIT, 'backlog_bytes > wait->round_bytes / 4 * 3', 'false'),
    'objects-wait-two-rounds': (WAIT, 'backlog_bytes > wait->round_bytes / 4 * 3', 'true'),
    'objects-wait-for-failures': (WAIT, 'wait->failure_score >= SCORE_FAILING', 'false'),
}
MUTANTS |= OF_WAIT
ASKED |= dict.fromkeys(OF_WAIT, 'storaged/core/objects/backlog_wait_test')

OF_JOB = {
    'objects-new-name': (JOB, 'job->is_paused = err != RFS_ERR_NOSPC', 'job->is_paused = err == RFS_ERR_OK'),
    'objects-no-backoff': (JOB, 'clock_raw_ns() >= job->backoff->until_raw_ns', 'true'),
    'objects-put-unproven': (JOB, '!store_probe_is_same_store(job->deps->store_probe)', 'false'),
}
MUTANTS |= OF_JOB
ASKED |= dict.fromkeys(OF_JOB, 'storaged/objects/upload_job_test')
