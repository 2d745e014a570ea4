"""Mutants of the rules by which timesyncd steers the host's clock."""

AIM = 'timesyncd/core/aim.c'
SYSCLOCK = 'timesyncd/core/sysclock.c'
STANDING = 'timesyncd/core/standing.c'

SIMULATED = {
    'steer-second-step': (SYSCLOCK, 's->start.updates < s->config.step_limit', 's->start.updates < 1'),
    'steer-limit': (SYSCLOCK, 's->start.updates++;', ''),
    'steer-restore': (SYSCLOCK, 's->start = (struct sysclock_start){ 0 }; s->leap', 's->leap'),
    'steer-unproven': (SYSCLOCK, 'return aim->proven ? aim->line', 'return aim->kind != AIM_NONE ? aim->line'),
    'steer-disrupted': (AIM, 'aim->holds &= aim->held.disruptions == t->disruptions;', ''),
    'steer-outage-waits': (SYSCLOCK, 's->away_ns < 0 &&', ''),
    'steer-undoes-pause': (SYSCLOCK, 's->away_ns < 0 &&', 'false &&'),
    'steer-learnt': (AIM, 'aim->learnt_ppb = aim->rate_ppb;', ''),
    'steer-alone': (AIM, 'timeline->peer_count > 0 ||', 'true ||'),
    'steer-alone-word': (AIM, '|| aim->has_word', ''),
    'steer-holdover': (AIM, '< AIM_HOLDOVER_NS', '< 0'),
    'steer-leap': (AIM, 'held->leap != TIMESYNC_LEAP_NONE &&', 'false &&'),
    'steer-serve-voted': (AIM, 'aim->wait.ns != 0 &&', 'false &&'),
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
    'steer-no-date': (SYSCLOCK, '!evidence_is_date(aim->line.asof_ns + aim->line.offset_ns)', 'false'),
    'steer-vote-first': (SYSCLOCK, 'units_add_sat(s->wrong_ns, aim->wait.ns)', 's->wrong_ns + 0 * aim->wait.ns'),
    'steer-forward-unproven': (SYSCLOCK, 'MIN(MAX(wall_ns, now.low_ns), now.high_ns) - wall_ns', 'away_ns'),
    'steer-forward-back': (SYSCLOCK, 's->proven_ns > behind_ns', 'llabs(s->proven_ns) > behind_ns'),
    'steer-forward-wild': (SYSCLOCK, 'behind_ns && !is_aim_wild(s, s->away_ns)', 'behind_ns'),
    'steer-forward-unasked': (SYSCLOCK, 'config->steps_forward &&', ''),
    'steer-never-settled': (SYSCLOCK, 'llabs(s->away_ns) <= SYSCLOCK_RIGHT_NS', 'false'),
    'steer-unsettled-doubt': (SYSCLOCK, '&& aim->wait.ns == 0', '&& aim != NULL'),
    'steer-own-jump': (SYSCLOCK, 's->own_ns = units_add_sat(s->own_ns, jump_ns);', ''),
    'steer-break': (SYSCLOCK, 'aim->breaks != s->aim_breaks', 'false'),
    'steer-break-excuses': (SYSCLOCK, '!s->too_far || !is_aim_wild(s, s->away_ns)', 'true'),
    'steer-order': (SYSCLOCK, 'if (aim->orders != s->aim_orders) {', 'if (false) {'),
    'steer-repair-unasked': (SYSCLOCK, 's->config.step_limit != 0 &&', ''),
    'steer-promise-wait': (SYSCLOCK, 'wait_s + (steps ? 0 : slew_s(s))', 'wait_s'),
    'steer-promise-rate': (SYSCLOCK, 'fmin((double)s->config.hurry_ppb,', 'fmin(SYSCLOCK_SLEW_FAST_PPB,'),
    'steer-next-look': (SYSCLOCK, 'units_scale_ppb(LOOK_LATEST_NS,', 'units_scale_ppb(0,'),
}
BY_STANCES = {
    'stance-impatient': (STANDING, 'llabs(own_ns) <= EVIDENCE_FAR_NS ?', 'true ?'),
    'stance-no-majority': (STANDING, '!interval_contains(most, time_ns)', 'false'),
    'stance-utc': (STANDING, 'peer->stance & HOLDS_UTC', 'false'),
    'stance-stale-date': (STANDING, 'poll->verdict.date.low_ns <= time_ns)', 'true)'),
    'stance-tie-yields': (STANDING, 'return !facts->open;', 'return true;'),
    'stance-unserved': (STANDING, 'count_sources(t, UNSERVED) == count', 'false'),
    'stance-other-time-served': (STANDING, 'interval_widen(told, EVIDENCE_SAME_NS), time)', 'time, time)'),
    'stance-cold-start': (STANDING, 'most_sources(t, MOVED)', 'true'),
    'stance-open-mesh': (STANDING, 's->moved && s->grade != STANDING_GUESS', 's->moved'),
    'stance-saves-a-guess': (STANDING, 's->grade == STANDING_BACKED && evidence_is_date', 'evidence_is_date'),
}
BY_WEIGHING = {
    'weigh-undone': ('common/evidence.c', 'c->worth == EVIDENCE_UNDONE &&', 'false &&'),
    'weigh-slips': ('common/evidence.c', 'most, EVIDENCE_SETTING_NS', 'most, INT64_MAX'),
}
BY_POLICIES = {
    'policy-always-local': (AIM, 'if (server->local)', 'if (server != NULL)'),
    'policy-narrow-orphan': ('timesyncd/core/ntp.c', '? excess_ns(code) : 0', '? 0 : 0'),
    'policy-serve-refused': (AIM, '&& server->refuses', '&& false'),
    'policy-stand-in-taken': ('timesyncd/core/ntp.c', 'answer->refid == NTP_REFID_LOCAL', 'false'),
    'policy-foreign-taken': ('timesyncd/core/ntp.c', 'answer->refid == REFID_CLUSTER', 'false'),
    'policy-void': ('timesyncd/core/state.c', '&& t->config.utc_never_void', '&& false'),
    'policy-rtt': ('timesyncd/core/peer.c', 'limits->utc_at_any_rtt &&', 'false &&'),
    'policy-slew': (SYSCLOCK, '(double)s->config.hurry_ppb', 'SYSCLOCK_SLEW_FAST_PPB'),
}

BY_RECOVERY = {
    'recovery-limit-set': ('timesyncd/step.c', '!daemon->config.time_sync.step_limit_set &&', ''),
    'recovery-same-port': ('timesyncd/core/upstream.c', 'return moves;', 'return false;'),
    'recovery-restless-port': ('timesyncd/references/references.c', 'upstream_hear(&server->upstream);', ''),
    'recovery-reader-of-node': ('timesyncd/net/packet.c', 'request.reader_s = reader_s;', '(void)reader_s;'),
}

MUTANTS = SIMULATED | BY_UNIT_TEST | BY_STANCES | BY_WEIGHING | BY_POLICIES | BY_RECOVERY
ASKED = (dict.fromkeys(SIMULATED, 'timesyncd/core/aim_test') |
         dict.fromkeys(BY_UNIT_TEST, 'timesyncd/core/sysclock_test') |
         dict.fromkeys(BY_STANCES, 'timesyncd/core/standing_test') |
         dict.fromkeys(BY_WEIGHING, 'common/evidence_test') |
         dict.fromkeys(BY_RECOVERY, 'sim/clock/recovery_test') |
         dict.fromkeys(BY_POLICIES, 'sim/clock/policy_test'))
