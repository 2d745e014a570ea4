"""Mutants of the rules by which a token admits one host, once."""

CORE = 'storaged/core/auth/invitations.c'
RULES = 'storaged/enroll/join_rules.c'

MUTANTS = {
    'token-twice': (CORE, '!same_key(invitation->used_by, host))', 'false)'),
    'token-for-ever': (CORE, 'ts_ns >= invitation->expires_ns', 'ts_ns < 0'),
    'token-copy': (CORE, 'if (err != RFS_ERR_NOENT) return err;', ''),
    'token-kind': (CORE, '(invitation.client_bytes == 0) != (command->node != 0)',
                   'false'),
    'token-lower-id': (CORE, 'if (command->node > invitation.node)', ''),
    'client-any-token': (CORE, 'same_key(client.invitation, invitation->key)', 'true'),
    'client-replaced': (CORE, 'err == RFS_ERR_OK && client.has_joined', 'false'),
    'client-late-removal': (CORE, 'client.index <= command_log_index(command)', 'true'),
    'join-removed': (RULES, '!has_id(&join->members, meant)',
                     'has_id(&join->members, 0)'),
    'join-empty-voter': (RULES, 'member->voter && (', 'false && ('),
    'join-uncommitted': (RULES, 'if (!is_committed)', 'if (!is_committed && !name)'),
}

ASKED = {name: 'storaged/core/auth/invitations_test' if rule[0] == CORE
         else 'storaged/enroll/join_rules_test' for name, rule in MUTANTS.items()}
