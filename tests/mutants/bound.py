"""The measured rate, disputes, and the votes on the bound: rules I22, I23 and I26 of CONSENSUS.md."""

CORE = 'timesyncd/core/'
DISPUTE = CORE + 'dispute.c'
RATE = CORE + 'rate.c'
SELECT = CORE + 'select.c'
UTC = CORE + 'utc.c'

STORMS = {
    'i22-unmeasured': (RATE, 'gauge->mean : rate_within(RATE_PAIR_MAX_PPB)',
                       'gauge->mean : rate_within(0)'),
    'i22-mean': (RATE, 'slope_ppb(from->proven.high_ns, to->proven.low_ns,',
                 'slope_ppb(from->proven.low_ns, to->proven.high_ns,'),
    'i22-forget': (CORE + 'ageing.c',
                   't->ageing = (struct ageing){.derived = rate_within(RATE_PAIR_MAX_PPB)};',
                   't->ageing.derived = rate_within(RATE_PAIR_MAX_PPB);'),
    'i22-tentative': (CORE + 'ageing.c', 't->ageing.stage = AGEING_TENTATIVE;', '{}'),
    'i22-early-pause': (CORE + 'timesync.c', 'ageing_doubt(t);', '{}'),
    'i23-warns': (UTC, 'polling_note_step(t, raw_ns);', ''),
    'i23-warned-asks': (CORE + 'polling.c', 'relay->claim.valid = false;', ''),
    'i23-never-asked': (CORE + 'polling.c', 't->peers[i].party.agreed = true;', '{}'),
    'i23-opens': (DISPUTE, 'if (party->dissents && may_open(t, peer, raw_ns))', 'if (false)'),
    'i23-old-votes': (DISPUTE, 'peer->claim.valid = false;', ''),
    'i23-old-requests': (DISPUTE, 'peer->schedule.sent_ns < t->dispute.round_ns', 'false'),
    'i23-right-source-waits': (DISPUTE, 'source == NULL || was_right', 'source == NULL || (was_right && false)'),
    'i23-covers': (DISPUTE, 'if (!t->dispute.open) return both;', 'return both;'),
    'i23-covers-all': (DISPUTE, 'if (is_reference(t, peer) && peer->claim.valid &&', 'if (false &&'),
    'i23-not-alone': (UTC, 'peer->truechimer && !t->dispute.open', 'peer->truechimer'),
}
STORIES = {
    'i22-likely': (UTC, 'if (!likely_agree(t, raw_ns, voices, &roll))', 'if (false)'),
    'i23-liar-waits': (DISPUTE, 'party->lost_ns = raw_ns;', 'party->wait_ns = 0;'),
    'i23-last-to-fall-silent': (CORE + 'state.c', 'return peer->heard_ns != 0;', 'return false;'),
    'bound-far': (CORE + 'bound.c', '+ clock->far_ns', ''),
    'i22-third-answer': (CORE + 'polling.c', 't->ageing.stage == AGEING_TENTATIVE', 'false'),
    'i26-stale-votes': (UTC, 'loyal[i].heard &= !is_stale(t, i);', ''),
    'i26-wide-overlap': (UTC, 't->ageing.stage == AGEING_CONFIRMED &&', ''),
    'i26-recants': (CORE + 'peer.c', 'if (had_claim &&', 'if (false && had_claim &&'),
}
SELECTIONS = {
    'i26-absent': (SELECT, 'MAX(voters, bench->count)', 'MAX(0 * voters, bench->count)'),
    'i26-narrows': (SELECT, 'interval_intersect(own, bench->possible)', 'interval_intersect(own, selection->interval)'),
    'i26-founds': (SELECT, 'SELECT_AGREED, bench->possible)', 'SELECT_AGREED, selection->interval)'),
    'i26-half-agree': (SELECT, '2 * selection->truechimers >= bench->voters', 'selection->truechimers > 0'),
}
VOTES = {
    'i26-rate-of-nodes': (CORE + 'ageing.c', 'ballot.count : vote_count(t)', 'ballot.count : 0'),
    'i26-rate-of-servers': (CORE + 'ageing.c', 'ballot.count + lost', 'ballot.count + 0 * lost'),
    'i26-leader-is-back': (CORE + 'timesync.c', 'leader->misses = 0;', '{}'),
    'i26-asks-half': (CORE + 'asking.c', '(state_voters(t) + 1) / 2', 'state_voters(t) / 2'),
}

MUTANTS = STORMS | STORIES | SELECTIONS | VOTES
ASKED = (dict.fromkeys(STORMS, 'sim/clock/storm_test') | dict.fromkeys(STORIES, 'timesyncd/core/utc_test')
         | dict.fromkeys(SELECTIONS, 'timesyncd/core/select_test') | dict.fromkeys(VOTES, 'timesyncd/core/vote_test'))
