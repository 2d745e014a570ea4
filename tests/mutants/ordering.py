"""Mutants of the rules by which the timeline orders events across epochs."""

ORDERING = 'timesyncd/core/ordering.c'

MUTANTS = {
    'i21-overlap': (ORDERING, 'old.asof_ns + ORDERING_OVERLAP_NS', 'old.asof_ns'),
    'i21-majority': (ORDERING, '> CONFIRMED_NS', '> 1000 * CONFIRMED_NS'),
    'i21-alone': (ORDERING, '< state_majority(t)', '< 1'),
    'i21-life': (ORDERING, '+ ORDERING_LIFE_NS', '+ 1000 * ORDERING_LIFE_NS'),
}

ASKED = dict.fromkeys(MUTANTS, 'timesyncd/core/ordering_test')
