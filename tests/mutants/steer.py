"""Mutants of the rules by which timesyncd steers the host's clock."""

AIM = 'timesyncd/core/aim.c'
SYSCLOCK = 'timesyncd/core/sysclock.c'

SIMULATED = {
    'steer-second-step': (SYSCLOCK, 's->start.updates < s->config.step_limit', 's->start.updates < 1'),
    'steer-limit': (SYSCLOCK, 's->start.updates++;', ''),
    'steer-restore': (SYSCLOCK, 's->start = (struct sysclock_start){ 0 };', ''),
    'steer-unproven': (SYSCLOCK, 'aim->proven && step_ns == 0', 'step_ns == 0'),
    'steer-gently': (SYSCLOCK, 'is_hurry(s, away_ns) && !leaves_holdover(aim)', 'is_hurry(s, away_ns)'),
    'steer-disrupted': (AIM, 'aim->holds &= aim->held.disruptions == t->disruptions;', ''),
    'steer-learnt': (AIM, 'aim->learnt_ppb = aim->rate_ppb;', ''),
    'steer-alone': (AIM, 'timeline->peer_count > 0 &&', ''),
    'steer-holdover': (AIM, '>= AIM_HOLDOVER_NS', '>= 0'),
    'steer-leap': (AIM, 'held->leap != TIMESYNC_LEAP_NONE &&', 'false &&'),
    'steer-no-date': (AIM, '>= TIME_LEAST_NS', '>= 0'),
    'steer-serve-voted': (AIM, '>= AIM_VOTE_NS', '>= 0'),
    'steer-bad-rate': (AIM, '#define FALLBACK_WRONG_PPB 1000000', '#define FALLBACK_WRONG_PPB PPB'),
    'steer-min-peers': ('timesyncd/core/utc.c', '.least = t->config.min_references', '.least = 0'),
    'steer-line-stays': ('timesyncd/core/utc.c', 'return line->started &&', 'return false &&'),
}
BY_UNIT_TEST = {
    'steer-at-once': (SYSCLOCK, 'distance_ns(now, wall_ns) > s->maxerror_us * 1000', 'wall_ns == 0'),
    'steer-vote-first': (SYSCLOCK, '|| !aim->voted', '|| aim == NULL'),
    'steer-next-look': (SYSCLOCK, 'units_scale_ppb(LOOK_LATEST_NS,', 'units_scale_ppb(0,'),
}

MUTANTS = SIMULATED | BY_UNIT_TEST
ASKED = {name: 'timesyncd/core/aim_test' if name in SIMULATED else 'timesyncd/core/sysclock_test'
         for name in MUTANTS}
