"""Mutants of the rules for which references count, and how often they are asked."""

REFERENCE = 'timesyncd/core/reference.c'
UTC = 'timesyncd/core/utc.c'
POLLING = 'timesyncd/core/polling.c'
STEP = 'timesyncd/core/timesync.c'

MUTANTS = {
    'sources-nodes-count': ('timesyncd/core/publication.c', 'return t->utc.backed;',
                            'return t->utc.backed || sources > 2;'),
    'sources-void': ('timesyncd/core/judge.c', '? t->utc.backed :', '? true :'),
    'sources-relay': ('timesyncd/core/state.c', 'clock->stratum == 2;', 'clock->stratum >= 2;'),
    'sources-relay-checked': (UTC, 'self->heard && can_ask_references(t);',
                              'self->heard && can_ask_references(t) && false;'),
    'sources-silent': (UTC, '!voices[i].heard && !is_silent(peer)', '!voices[i].heard'),
    'sources-first-answer': (REFERENCE, 'voters |= roll->awaited;', 'voters |= 0;'),
    'sources-after-outage': (STEP, 'if (ends_outage)', 'if (ends_outage && false)'),
    'sources-outvoted': (UTC, 'roll.outvoted |= bit;', 'roll.outvoted |= 0;'),
    'polling-shared': (POLLING, 'else if (another_node_asks(t))',
                       'else if (another_node_asks(t) && false)'),
    'polling-incumbent': (POLLING, '!awaits_nodes(t, raw_ns)', '(!awaits_nodes(t, raw_ns) || true)'),
    'polling-back-off': (POLLING, 'server->silent_count++;', 'server->silent_count = 0;'),
    'polling-kiss': (POLLING, 'if (new_ns > old_ns)', 'if (new_ns > 99 * old_ns)'),
    'polling-configured': (POLLING, 'if (poll_ns > 0)', 'if (poll_ns < 0)'),
    'polling-restart': ('timesyncd/core/state.c', '< POLLING_RESTART_GAP_NS',
                        '< POLLING_RESTART_GAP_NS / 3600'),
    'polling-reader': (POLLING, 'MIN(interval_ns, POLLING_READ_NS)', 'MIN(interval_ns, POLLING_MOST_NS)'),
    'polling-reader-at-once': (POLLING, '(raw_ns < t->read_until_ns &&', '(raw_ns < 0 &&'),
    'polling-reader-echo': (POLLING, '/ NS_PER_SEC - 1, 0)', '/ NS_PER_SEC, 0)'),
    'polling-pause': (STEP, 'polling_note_pause(t, raw_ns);', ''),
    'polling-pause-habit': (POLLING, 'if (relapse_is_habit(&t->relapse, raw_ns))', 'if (raw_ns < 0)'),
    'polling-confirm': (POLLING, 'return t->utc.wild &&', 'return false &&'),
}

ASKED = {name: 'timesyncd/core/utc_test' for name in MUTANTS}
