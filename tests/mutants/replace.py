"""Mutants of the rules by which a host is replaced (STORAGE.md E4d, D24)."""

COPY_COUNT = 'storaged/core/copies/copy_count.c'
RULES = 'storaged/enroll/join_rules.c'

MUTANTS = {
    'e4d-unlinked-is-empty': (COPY_COUNT, 'answers && is_unlinked && is_empty', 'answers && is_unlinked && (is_empty || true)'),
    'e4d-silent-is-empty': (COPY_COUNT, 'if (answers && is_unlinked &&', 'if (is_unlinked &&'),
    'e4d-empty-stays': (COPY_COUNT, 'is_unlinked && is_empty)', 'is_unlinked && is_empty && false)'),
    'e4d-any-host-testifies': (RULES, 'had_key_of(join, join->leaving) ||', 'true ||'),
    'e4d-any-chunks-testify': (RULES, ' && join->old_chunks->node == node->id', ' && node != NULL'),
    'd24-any-history': (RULES, '!join->has_other_history &&', ''),
    'e4d-clone-testifies': (RULES, 'strcmp(join->leaving->address, join->node.address) == 0 &&', ''),
    'd24-any-cluster': (RULES, 'strcmp(join->old_chunks->cluster_id, config->cluster_id) == 0', 'config != NULL'),
    'd24-name-beats-keys': (RULES, 'return keys.len == 0 &&', 'return'),
    'd24-future-member': (RULES, 'id < join->node.id &&', ''),
    'd24-present-member': (RULES, '&& !has_id(&join->members, id)', ''),
}

ASKED = {name: 'storaged/core/copies/copy_count_test' if rule[0] == COPY_COUNT
         else 'storaged/enroll/join_rules_test' for name, rule in MUTANTS.items()}
