"""Each node of a cascade answers for itself (F43), and a write goes around a bad one (F44).
A remote writer leaves the leader only for a node that keeps up (F46)."""

CORE = 'storaged/core/copies/cascade.c'
LANE = 'storaged/peer/put_lane.c'
SPREAD = 'storaged/data/spread.c'

SIMULATED = {
    'f43-garbled-for-good': (SPREAD, '(is_garbled && place > 0)', '(is_garbled && false)'),
    'f44-no-cascade': (SPREAD, 'order->may_cascade && route.count > 1', 'false'),
    'f44-waits-behind-slow': (LANE, 'give_up_from(lane, 1);', ''),
}
TESTED = {
    'f44-no-probe': (CORE, 'put_last(route->nodes[0], route);', ''),
    'f44-frequent-probes': (CORE, 'now_ns + cascade->pause_ns;', 'now_ns + PROBE_NS;'),
    'f46-unproven-peer': (CORE, 'peer->credit_count = 0;', ''),
    'f44-any-pace': (CORE, 'hop->pace_bytes_per_sec / 100 * SLOW_PERCENT', '0'),
}

MUTANTS = SIMULATED | TESTED
ASKED = dict.fromkeys(SIMULATED, ['--scenario', 'thin']) | dict.fromkeys(TESTED, 'storaged/core/copies/cascade_test')

MUTANTS['f43-answers-for-all'] = (LANE, 'if (pass->route.nodes[i] == node)', 'if (true)')
ASKED['f43-answers-for-all'] = ['--scenario', 'files', '--nodes', '5']
MUTANTS['f43-two-puts-at-once'] = ('storaged/data/putqueue.c', 'queue->groups[i].ids[j] == queue->waiting->chunk.id',
                                   'false')
ASKED['f43-two-puts-at-once'] = 'storaged/peer/cluster_test'

MUTANTS['f46-cascade-lags'] = ('storaged/core/streams.c', 'stream->written_bytes / 4 * 3', '1')
ASKED['f46-cascade-lags'] = 'storaged/core/streams_test'
MUTANTS['f46-sends-twice'] = ('client/lib/core/balance.c', '!inflight_has_large_sent(inflight)', 'true')
ASKED['f46-sends-twice'] = 'client/lib/core/balance_test'
