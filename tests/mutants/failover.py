"""Rule F42 of docs/internals/STORAGE.md."""

CORE = 'client/lib/core/failover.c'
SICKNESS = 'storaged/server/sickness.c'

MUTANTS = {
    'f42-waits-for-silent': (CORE, 'if (inflight->silent_ns == 0)', 'if (!inflight->is_node_sick)'),
    'f42-waits-for-dead': (CORE, 'if (!inflight->connected) return 0;', ''),
    'f42-never-returns': (CORE, 'now_ns - failover->well_ns >= failover->hold_ns ||', ''),
    'f42-reads-wait': (SICKNESS, 'is_overdue(read_barrier_oldest_raw_ns(deps->read_barrier)) &&', 'false &&'),
    'f42-commands-wait': (SICKNESS, 'is_overdue(submit_progress_raw_ns(deps->submit)) ||', ''),
    'f42-well-unproven': ('storaged/server/serve.c',
                          'read_barrier_pass(deps->read_barrier, NULL, 0, on_well, request);',
                          'on_well(request, RFS_ERR_OK);'),
}

ASKED = {name: ['--scenario', 'failover'] for name in MUTANTS}
