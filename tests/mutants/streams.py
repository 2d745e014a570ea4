"""Rule F45 of docs/internals/STORAGE.md."""

CLIENT = 'client/lib/core/balance.c'
NODE = 'storaged/core/streams.c'

MUTANTS = {
    'f45-moves-far': (CLIENT, '<= 2 * nearest_ns + NEAR_NS + queue_ns', '<= 2 * nearest_ns + NS_PER_SEC + queue_ns'),
    'f45-moves-to-equal': (CLIENT, 'offers[i].older_count >= fewest', 'offers[i].older_count > fewest'),
    'f45-place-given-twice': (NODE, 'now_ns) >= below)', 'now_ns) > below)'),
}

ASKED = {name: path.removesuffix('.c') + '_test' for name, (path, _, _) in MUTANTS.items()}
