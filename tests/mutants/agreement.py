"""Rule E6: nodes compare their states."""

MUTANTS = {
    'e6-goes-on': ('storaged/copies/agreement.c', 'if (verdict->is_outvoted) {', 'if (false) {'),
    'e6-any-index': ('storaged/core/copies/agreement.c', 'digest->index == like->index &&\n\t\t    digest->term == '
                     'like->term && digest->ts_ns == like->ts_ns', 'digest->index >= like->index'),
    'e6-one-vote': ('storaged/core/copies/agreement.c', 'if (nodes->is_majority(nodes->ctx, set))',
                    'if (set != 0 && i != nodes->self)'),
    'e6-deletes-unconfirmed': ('storaged/data/chunk_gc.c', 'if (freed->index > gc->agreed_index)', 'if (false)'),
}

OTHERWISE = {
    'e6-one-vote': 'storaged/core/copies/agreement_test',
    'e6-deletes-unconfirmed': 'storaged/data/chunk_gc_test',
}
ASKED = {name: OTHERWISE.get(name, ['--scenario', 'diverge']) for name in MUTANTS}
