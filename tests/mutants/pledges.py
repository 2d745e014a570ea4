"""The bound among nodes: rule I25 of CONSENSUS.md."""

PLEDGE = 'timesyncd/core/pledge.c'
WALLBOUND = 'timesyncd/core/wallbound.c'

SIMULATED = {
    'pledge-majority': (PLEDGE, 'nodes / 2 + 1', '(nodes + 1) / 2'),
    'pledge-believed': (PLEDGE, 'raw_ns + BELIEVED_NS, list', 'raw_ns, list'),
    'pledge-meets-now': (PLEDGE, 'meet(&next, old, raw_ns);', ''),
    'pledge-meets-later': (PLEDGE, 'meet(&next, old, old->until_ns);', ''),
    'pledge-floor': (PLEDGE, 'MAX(wall_ns, pledges->floor_ns)', 'wall_ns'),
    'pledge-floor-told': (PLEDGE, 'MAX(pledges->floor_ns, told[TOLD_FLOOR])', 'MAX(pledges->floor_ns, 0)'),
    'pledge-restart': (PLEDGE, 'started_raw_ns + PLEDGE_LIFE_NS', 'started_raw_ns'),
    'pledge-dropped': (PLEDGE, 'raw_ns - PLEDGE_LIFE_NS >= pledges->started_raw_ns', 'false'),
    'pledge-dropped-early': (PLEDGE, 'raw_ns - PLEDGE_LIFE_NS >= pledges->started_raw_ns', 'true'),
    'pledge-one-clock': (PLEDGE, 'MIN(wall_ns, most_ns)', 'wall_ns'),
    'pledge-way-there': (PLEDGE, 'told[TOLD_HIGH] - t1_ns', 'told[TOLD_HIGH] - t4_ns'),
    'pledge-way-back': (PLEDGE, 'low_at(heard, t4_ns)', 'low_at(heard, t1_ns)'),
    'pledge-raw-rate': (PLEDGE, 'rate_join(raw_rate, rate)', 'rate'),
}
WRITTEN = {
    'pledge-own-step': (WALLBOUND, 'llabs(host->step_ns)', '0'),
    'pledge-leap': (WALLBOUND, 'pledged->leap != TIMESYNC_LEAP_NONE', 'false'),
}

MUTANTS = SIMULATED | WRITTEN
ASKED = dict.fromkeys(SIMULATED, 'sim/clock/pledge_test') | dict.fromkeys(WRITTEN, 'timesyncd/output/clockbound_test')
