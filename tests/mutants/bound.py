"""The measured rate and disputes about the bound: rules I22 and I23 of CONSENSUS.md."""

CORE = 'timesyncd/core/'
DISPUTE = CORE + 'dispute.c'
RATE = CORE + 'rate.c'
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
    'i23-covers': (DISPUTE, 'if (!t->dispute.open) return both;', 'return both;'),
    'i23-not-alone': (UTC, 'peer->truechimer && !t->dispute.open', 'peer->truechimer'),
}
STORIES = {
    'i22-likely': (UTC, 'if (!likely_agree(t, raw_ns, voices, &roll))', 'if (false)'),
    'i23-liar-waits': (DISPUTE, 'party->lost_ns = raw_ns;', 'party->wait_ns = 0;'),
    'i23-last-to-fall-silent': (CORE + 'state.c', 'return peer->heard_ns != 0;', 'return false;'),
    'bound-far': (CORE + 'bound.c', '+ clock->far_ns', ''),
}

MUTANTS = STORMS | STORIES
ASKED = dict.fromkeys(STORMS, 'sim/clock/storm_test') | dict.fromkeys(STORIES, 'timesyncd/core/utc_test')
