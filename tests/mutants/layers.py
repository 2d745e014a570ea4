"""Mutants of the rules by which the timeline outlives the external references."""

LAYERS = 'timesyncd/core/layers.c'
FALLBACK = 'timesyncd/core/fallback.c'

MUTANTS = {
    'layers-epoch': (LAYERS, 'if (timeline->epoch.epoch == REFERENCE_EPOCH) timeline->type = TIMESYNC_EV_TICK;',
                     'if (timeline->epoch.epoch == REFERENCE_EPOCH) (void)utc;'),
    'layers-second-clock': (LAYERS, '? *server_utc', '? utc->reply.server_clock'),
    'layers-one-request': (LAYERS, 'schedule_sent(&peer->schedule, raw_ns);', '(void)raw_ns;'),
    'fallback-in-time': (FALLBACK, '!lasts(utc, raw_ns, LEAVE_BEFORE_NS)', '!lasts(utc, raw_ns, 0)'),
    'fallback-not-synced': (FALLBACK, 'clock->quality = TIMESYNC_HOLDOVER;', '(void)clock;'),
    'fallback-counted': (FALLBACK, 'disruptions += note_change(f);', '(void)note_change(f);'),
    'fallback-step': (FALLBACK, 'raw_ns - f->bounded_ns < FALLBACK_STEP_NS', 'raw_ns - f->bounded_ns < 0'),
    'fallback-patience': (FALLBACK, 'raw_ns + FALLBACK_PATIENCE_NS;', 'raw_ns;'),
}

ASKED = {name: 'timesyncd/core/layers_test' for name in MUTANTS}
