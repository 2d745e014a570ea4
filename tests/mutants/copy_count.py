"""The pure rules of the scrub, of repair and of the removal of a node."""

CORE = 'storaged/core/copies/'

BY_TEST = {
    'pass_test': {
        'pass-never-yields': (CORE + 'pass.c', '(serves_clients ? YIELD_DIVISOR : 1)', '1'),
        'pass-ends-late': (CORE + 'pass.c', '(needed > allowed ? needed : allowed)', 'allowed'),
    },
    'assemble_test': {
        'assemble-unhashed': (CORE + 'assemble.c', 'job->has_right_hash(job->ctx, data, job->bytes)', 'true'),
    },
    'copy_count_test': {
        'copy_count-trusts-incomplete': (CORE + 'copy_count.c', 'node->is_complete && !node->is_working', '!node->is_working'),
        'copy_count-ignores-lists': (CORE + 'copy_count.c', 'j.removal.short_count == 0', 'true'),
    },
}

MUTANTS = {name: mutant for mutants in BY_TEST.values() for name, mutant in mutants.items()}
ASKED = {name: CORE + test for test, mutants in BY_TEST.items() for name in mutants}
