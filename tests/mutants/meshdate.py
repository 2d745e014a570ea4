"""Mutants of the rules by which a mesh finds and keeps its date."""

DATE = 'timesyncd/core/meshdate.c'
CARRIER = 'timesyncd/core/carrier.c'

MUTANTS = {
    'meshdate-first-clock': (DATE, 'is_valid(guess_ns) ? guess_ns : wall_ns',
                             'is_valid(guess_ns) ? meshdate_ballot(d)->date_ns : wall_ns'),
    'meshdate-never-moves': (CARRIER, 'by == EVIDENCE_NONE ||', 'by != EVIDENCE_WORD ||'),
    'meshdate-confirms-early': (DATE, 'return evidence_backs(&verdict, now_ns);', 'return verdict.guess_ns != 0;'),
    'meshdate-open-for-ever': (DATE, 'return evidence_backs(&verdict, now_ns);', 'return verdict.guess_ns == 0;'),
    'meshdate-move-confirms': (DATE, '? EVIDENCE_WORD : EVIDENCE_NONE', '? EVIDENCE_WORD : by'),
    'meshdate-no-past': (DATE, 't->evidence.past_ns = now_ns;', 't->evidence.past_ns = 0;'),
    'meshdate-clocks-undo-word': (DATE, 'MAX(d->rank, EVIDENCE_MAJORITY)', 'EVIDENCE_MAJORITY'),
    'meshdate-rank-dies': (DATE, 'learn(d, epoch, d->origin, d->rank);',
                           'learn(d, epoch, epoch, EVIDENCE_NONE);'),
    'meshdate-rank-untold': (DATE, 'b->origin, b->rank);', 'b->origin, EVIDENCE_NONE);'),
    'meshdate-no-saved-date': (DATE, ': host->saved_ns,', ': 0,'),
    'meshdate-saved-date-wins': (DATE, 't->clocks[i].worth = EVIDENCE_KEPT;', '(void)t;'),
    'meshdate-one-saved-date-wins': (DATE, 'earlier > d->count / 2', 'earlier > d->count'),
    'meshdate-near-saved-date-loses': (DATE, 'saved_ns - SAVED_APART_NS', 'saved_ns'),
    'meshdate-outvoted-date-stays': (DATE, 'now_ns - excess_ns(d, heard, &verdict, began_ns)', 'now_ns - 0 * excess_ns(d, heard, &verdict, began_ns)'),
    'meshdate-survivor-loses': (DATE, 'was_confirmed |= r->ballot.saw_past;', ''),
    'meshdate-moves-to-floor': (DATE, 'v->date.high_ns >= v->floor_ns - EVIDENCE_FAR_NS', 'true'),
    'meshdate-stays-in-1970': (DATE, 'to_ns = v->guess_ns;', 'to_ns = now_ns;'),
    'meshdate-steered-seed': (DATE, '? EVIDENCE_KEPT : r->ballot.worth', '? EVIDENCE_STEERED : r->ballot.worth'),
    'meshdate-drift-moves': (DATE, '#define DRIFT_PPB 200000', '#define DRIFT_PPB 0'),
    'meshdate-moves-halfway': (DATE, 'now_ns, false, &t);', 'now_ns, true, &t);'),
    'meshdate-set-keeps-slack': (DATE, 'd->cast_ns = raw_ns;', ''),
    'meshdate-delay-votes': (DATE, 'b->date_ns - b->timeline_ns', 'b->date_ns - now_ns'),
    'meshdate-command-twice': (DATE, 'r->ballot.epoch != d->known_epoch ||', ''),
    'meshdate-command-stale': (DATE, 'now_ns - r->ballot.timeline_ns > COMMAND_AGE_NS', 'false'),
    'meshdate-command-late': (DATE, '&& raw_ns < d->command_until_ns', ''),
    'meshdate-outvotes-utc': (DATE, 'if (d->has_utc) return EVIDENCE_NONE;', ''),
    'meshdate-forgets-utc': (DATE, 'learn(d, epoch, d->origin, EVIDENCE_WORD);', '(void)d;'),
    'meshdate-no-disruption': (DATE, 'd->moves += d->origin != 0 &&', 'd->moves += false &&'),
    'meshdate-news-waits': (CARRIER, 'if (!c->date.has_news)', 'if (!c->date.has_news || raw_ns != 0)'),
}

ASKED = {name: 'timesyncd/core/meshdate_test' for name in MUTANTS}
