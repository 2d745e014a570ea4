"""The interval of heartbeats (docs/internals/CONSENSUS.md, U-10)."""

BEAT = 'raftd/core/heartbeat.c'

MUTANTS = {
    'heartbeat-ignores-earlier': (BEAT, 'its.interval_ns < least.interval_ns',
                                  'its.interval_ns < 0'),
    'heartbeat-ignores-clocks': (BEAT, 'if (condition & RAFT_UNFIT_CLOCK)',
                                 'if (condition & 0)'),
    'heartbeat-returner-waits': (BEAT, 'heartbeat.interval_ns > most_ns',
                                 'heartbeat.interval_ns < -most_ns'),
    'heartbeat-is-silence': (BEAT, 'usual_ns(raft), interval_ns);',
                             'usual_ns(raft), 0);'),
    'heartbeat-not-awaited': ('raftd/core/rtt.c',
                              'return 2 * raft->heartbeat.interval_ns;',
                              'return 0;'),
}

ASKED = dict.fromkeys(MUTANTS, 'raftd/heartbeat_test')
