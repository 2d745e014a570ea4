"""Mutants of the rules by which timesyncd steers the host's clock."""

AIM = 'timesyncd/core/aim.c'
SYSCLOCK = 'timesyncd/core/sysclock.c'

SIMULATED = {
    'steer-second-step': (SYSCLOCK, 's->start.updates < s->config.step_limit', 's->start.updates < 1'),
    'steer-limit': (SYSCLOCK, 's->start.updates++;', ''),
    'steer-restore': (SYSCLOCK, 's->start = (struct sysclock_start){ 0 };', ''),
    'steer-unproven': (SYSCLOCK, 'return aim->proven ? aim->line', 'return aim->kind != AIM_NONE ? aim->line'),
    'steer-disrupted': (AIM, 'aim->holds &= aim->held.disruptions == t->disruptions;', ''),
    'steer-learnt': (AIM, 'aim->learnt_ppb = aim->rate_ppb;', ''),
    'steer-alone': (AIM, 'timeline->peer_count > 0 &&', ''),
    'steer-holdover': (AIM, '< AIM_HOLDOVER_NS', '< 0'),
    'steer-leap': (AIM, 'held->leap != TIMESYNC_LEAP_NONE &&', 'false &&'),
    'steer-serve-voted': (AIM, '>= AIM_VOTE_NS', '>= 0'),
    'steer-bad-rate': (AIM, '#define FALLBACK_WRONG_PPB 1000000', '#define FALLBACK_WRONG_PPB PPB'),
    'steer-min-peers': ('timesyncd/core/utc.c', '.least = t->config.min_references', '.least = 0'),
    'steer-line-stays': ('timesyncd/core/utc.c', 'return line->started &&', 'return false &&'),
    'ntp-states-proof': ('timesyncd/core/ntp.c', 'answer->root_dispersion_ns -= less_ns;', ''),
    'ntp-never-ages': ('timesyncd/core/dispersion.c', 'utc->asof_ns - dispersion->at_ns', '0'),
    'ntp-early-rate': (AIM, '(aim->holds && aim->measured_ns', '(false && aim->measured_ns'),
    'ntp-in-dispute': (AIM, '|| t->dispute.open', ''),
    'ntp-wide-claim': ('timesyncd/core/peer.c', '|| reference_is_id(peer->id))', ')'),
    'ntp-wide-line': ('timesyncd/core/utc.c', '(struct interval){floor_ns, aim.high_ns}', '(struct interval){1, 0}'),
}
BY_UNIT_TEST = {
    'steer-at-once': (SYSCLOCK, 'distance_ns(proven, wall_ns) > s->maxerror_us * 1000', 'wall_ns == 0'),
    'steer-no-date': (SYSCLOCK, '< AIM_TIME_LEAST_NS', '< 0'),
    'steer-vote-first': (SYSCLOCK, 's->raw_ns + AIM_VOTE_NS', 's->raw_ns'),
    'steer-promise-wait': (SYSCLOCK, 'wait_s + (steps ? 0 : slew_s(s))', 'wait_s'),
    'steer-promise-rate': (SYSCLOCK, 'fmin((double)s->config.hurry_ppb,', 'fmin(SYSCLOCK_SLEW_FAST_PPB,'),
    'steer-next-look': (SYSCLOCK, 'units_scale_ppb(LOOK_LATEST_NS,', 'units_scale_ppb(0,'),
}
BY_POLICIES = {
    'policy-always-local': (AIM, 'if (server->local)', 'if (server != NULL)'),
    'policy-narrow-orphan': ('timesyncd/core/ntp.c', '? excess_ns(code) : 0', '? 0 : 0'),
    'policy-serve-refused': (AIM, '&& server->refuses', '&& false'),
    'policy-stand-in-taken': ('timesyncd/core/ntp.c', 'answer->refid == NTP_REFID_LOCAL', 'false'),
    'policy-foreign-taken': ('timesyncd/core/ntp.c', 'answer->refid == REFID_CLUSTER', 'false'),
    'policy-void': ('timesyncd/core/state.c', '&& t->config.utc_never_void', '&& false'),
    'policy-rtt': ('timesyncd/core/peer.c', 'limits->utc_at_any_rtt &&', 'false &&'),
    'policy-impatient': (SYSCLOCK, 's->raw_ns + SYSCLOCK_PATIENCE_NS', 's->raw_ns'),
    'policy-no-vote': (AIM, '? AIM_VOTE_WON :', '? AIM_VOTE_OPEN :'),
    'policy-slew': (SYSCLOCK, '(double)s->config.hurry_ppb', 'SYSCLOCK_SLEW_FAST_PPB'),
}

MUTANTS = SIMULATED | BY_UNIT_TEST | BY_POLICIES
ASKED = (dict.fromkeys(SIMULATED, 'timesyncd/core/aim_test') |
         dict.fromkeys(BY_UNIT_TEST, 'timesyncd/core/sysclock_test') |
         dict.fromkeys(BY_POLICIES, 'sim/clock/policy_test'))
