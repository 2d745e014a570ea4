"""Transfers follow progress (E15), and commands do not wait for chunks (E16)."""

CLUSTER = 'storaged/peer/cluster.c'
WINDOW = 'common/flow_window.c'

SIMULATED = {
    'e15-upload-deadline': ('storaged/data/upload.c', 'upload->until_raw_ns = now_ns + STORAGED_PATIENCE_NS;', ''),
    'e15-fetch-deadline': ('storaged/data/fetch.c', 'if (follow_progress(job)) return;', ''),
    'e15-whole-chunks-only': (CLUSTER, 'flow_window_moved(&lane->window, now_ns);', '(void)now_ns;'),
    'e15-stays-with-slow': ('storaged/data/fetch.c', 'wait_ns / FAR_QUICKER', '0'),
    'e16-one-connection': (CLUSTER, 'link_open_lanes(&peer->link, LANE_COUNT);', ''),
}
TESTED = {
    'e15-never-shrinks': (WINDOW, 'if (took_ns <= delay_ns)', 'if (true)'),
    'e15-never-overtaken': (WINDOW, 'window->newest_ns = MAX(window->newest_ns, begun_ns);', ''),
}

MUTANTS = SIMULATED | TESTED
ASKED = dict.fromkeys(SIMULATED, ['--scenario', 'thin']) | dict.fromkeys(TESTED, 'common/flow_window_test')

MUTANTS['e15-void-ids'] = ('storaged/wiring.c', 'chunk_ids_outdate(s->chunk_ids);', '')
ASKED['e15-void-ids'] = 'storaged/peer/cluster_test'
