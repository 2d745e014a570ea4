"""Mutants of the rules by which followers choose, believe and are served."""

CHOICE = 'timesyncd/core/follower.c'
VOTE = 'timesyncd/core/vote.c'
SERVER = 'timesyncd/tiers/followers.c'

MUTANTS = {
    'tiers-majority': (VOTE, '2 * result.agreeing_count <= count', 'result.agreeing_count == 0'),
    'tiers-backed': (VOTE, 'source->clock.quality == TIMESYNC_SYNCED', 'true'),
    'tiers-epoch-majority': (CHOICE, '2 * tally.stating <= t->peer_count', 'tally.stating == 0'),
    'tiers-first-answer': (CHOICE, 'if (is_premature(f, &choice, places_of(t)))',
                           'if (is_premature(f, &choice, 0))'),
    'tiers-loop': (CHOICE, 'offer->above[i] == f->config.tag', 'offer->above[i] == 0'),
    'tiers-nudge': (CHOICE, 'peer->schedule.next_ns = raw_ns;', '(void)peer;'),
    'tiers-replay': (SERVER, 'if (known && !replay_accept(', 'if (false && !replay_accept('),
    'tiers-cookie-age': (SERVER, 'issued_ns <= request->arrival_ns - FOLLOWERS_COOKIE_NS',
                         'issued_ns <= 0'),
}

ASKED = {name: 'timesyncd/tiers/followers_test' if path == SERVER else 'sim/clock/hierarchy_test'
         for name, (path, _, _) in MUTANTS.items()}
