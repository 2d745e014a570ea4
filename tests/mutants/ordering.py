"""Mutants of the rules by which the timeline orders events across epochs."""

ORDERING = 'timesyncd/core/ordering.c'

MUTANTS = {
    'i25-overlap': (ORDERING, 'old.asof_ns + ORDERING_OVERLAP_NS', 'old.asof_ns'),
    'i25-majority': (ORDERING, '> CONFIRMED_NS', '> 1000 * CONFIRMED_NS'),
    'i25-behind': (ORDERING, 'ahead > 0', 'ahead > 100'),
    'i25-life': (ORDERING, '+ ORDERING_LIFE_NS', '+ 1000 * ORDERING_LIFE_NS'),
}

ASKED = dict.fromkeys(MUTANTS, 'timesyncd/core/ordering_test')
