"""A mutant of each rule of the order of evidence for the date. Whole hosts must show its harm."""

EVIDENCE = 'common/evidence.c'
HOSTDATE = 'timesyncd/core/hostdate.c'
MESHDATE = 'timesyncd/core/meshdate.c'
PRESENT = 'raftd/core/present.c'
STANDING = 'timesyncd/core/standing.c'
SYSCLOCK = 'timesyncd/core/sysclock.c'
WALLVOTE = 'storaged/core/time/wallvote.c'
WALLSTEER = 'storaged/core/time/wallsteer.c'

MUTANTS = {
    # Weaker evidence never overrules stronger.
    'date-clocks-over-utc': (WALLVOTE, 'if (evidence_is_date(utc_ns))', 'if (false)'),
    'date-clocks-over-word': (WALLSTEER, 'round->verdict.is_held ||', ''),
    'date-clocks-over-mesh-word': (MESHDATE, 'MAX(d->rank, EVIDENCE_MAJORITY)', 'EVIDENCE_MAJORITY'),
    'date-settings-no-word': (EVIDENCE, 'if (are_alike(set, most, EVIDENCE_SETTING_NS))', 'if (false)'),
    'date-one-setting-is-word': (EVIDENCE, 'most, EVIDENCE_SETTING_NS)) return by_authority(EVIDENCE_WORD, allowed_by(set, most));',
                                 '1, EVIDENCE_SETTING_NS)) return by_authority(EVIDENCE_WORD, allowed_by(set, 1));'),
    'date-one-clock-wins': (EVIDENCE, 'verdict.date = allowed_by(all, most);', 'verdict.date = allowed_by(all, 1);'),
    'date-median-wins': (EVIDENCE, 'are_alike(all, most, EVIDENCE_FAR_NS)', 'size >= most'),
    # No host is set to a guess, and nobody serves it as synchronised.
    'date-guess-is-backed': (STANDING, 'evidence_backs(&poll->verdict, time_ns) &&', ''),
    'date-guess-steers': (STANDING, 'aim->wait = for_date;', ''),
    'date-guess-served': ('timesyncd/core/aim.c', 'if (aim->is_guess ||', 'if (false ||'),
    'date-guess-synced': ('timesyncd/output/shown.c', 'fallback_doubt(&shown->fallback);', ';'),
    'date-guess-untold': (STANDING, '== STANDING_GUESS ? GUESS : 0', '== STANDING_GUESS ? 0 : 0'),
    'date-evidence-untold': (STANDING, 's->stance |= CONFIRMED;', ';'),
    'date-evidence-outlives-jump': (STANDING, 'own->offset_ns < s->own.offset_ns', 'false'),
    # A clock that has merely booted is no evidence against the past.
    'date-files-have-no-past': (WALLVOTE, 'units_add_sat(round->ts_ns, c->shift_ns)', '0'),
    'date-booted-is-kept': (EVIDENCE, 'c->worth == EVIDENCE_BOOTED &&', 'false &&'),
    'date-kept-is-booted': (EVIDENCE, 'if (allowed_by(kept, most).high_ns < e->past_ns)', 'if (false)'),
    'date-setting-unseen': (HOSTDATE, 'r->worth = EVIDENCE_SET;', ''),
    # The log does not age while the power is off, but a date that was set gains what the clocks have counted.
    'date-downtime-ages': (PRESENT, ': known.time.high_ns;', ': MAX(known.time.high_ns, wall_ns(raft));'),
    'date-downtime-lost': (WALLSTEER, 'order->amount_ns = counts->most.low_ns;', 'order->amount_ns = 0 * counts->most.low_ns;'),
    'date-count-unsaved': (HOSTDATE, 'date->record.count_ns = date_ns - date->last.boot_ns;', '(void)date_ns;'),
    # A steering daemon saves the date, and raises its host to it.
    'date-unsaved': (HOSTDATE, 'r->saved_ns = now.raw_ns + offset_ns;', ''),
    'date-unraised': (HOSTDATE, '? behind_ns : 0', '? 0 : 0'),
    'date-saved-only-rises': (HOSTDATE, 'r->saved_ns = now.raw_ns + offset_ns;',
                              'r->saved_ns = MAX(r->saved_ns, now.raw_ns + offset_ns);'),
    # A follower is not set to a time that its source would not serve.
    'date-follows-unserved': (STANDING, '? 0 : UNSERVED', '? 0 : 0'),
    # A mesh begins at the median, and late hosts correct it.
    'date-mesh-first-clock': (MESHDATE, 'is_valid(guess_ns) ? guess_ns : wall_ns', 'wall_ns'),
    'date-mesh-never-moves': ('timesyncd/core/carrier.c', 'by == EVIDENCE_NONE ||', 'by != EVIDENCE_WORD ||'),
    'date-mesh-closes-early': (MESHDATE, 'return evidence_backs(&verdict, now_ns);', 'return verdict.guess_ns != 0;'),
    # No source is believed with a date long before this release.
    'date-1970': ('timesyncd/references/references.c', 'if (!evidence_is_date(ntp_unix_ns(answer->transmit)))',
                  'if (false)'),
    # max_change limits the jumps of sources, but not the repair of a host.
    'date-any-jump': (SYSCLOCK, 'return exceeds_max_change(s, away_ns) &&', 'return false &&'),
    'date-no-repair': (SYSCLOCK, 'exceeds_max_change(s, units_add_sat(away_ns, s->own_ns))', 'true'),
    'date-order-refused': (STANDING, 'aim->orders++;', ''),
}

ASKED = dict.fromkeys(MUTANTS, 'sim/clock/policy_test')
ASKED.update(dict.fromkeys(['date-evidence-untold', 'date-evidence-outlives-jump', 'date-median-wins'],
                           'timesyncd/core/standing_test'))
