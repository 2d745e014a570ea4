"""Rules R-15 and R-16: which process and which key count as a node."""

SEAT = 'proto/seat.c'
HISTORY = 'proto/key_history.c'

MUTANTS: dict[str, tuple[str, str, str]] = {
    'r15-hello': (SEAT, 'is_held(seat, links) && !is_holder(seat, claim)', 'false'),
    'r15-answer': (SEAT, 'if (is_held(seat, links)) return', 'if (false) return'),
    'r15-proof': (SEAT, 'seat->checks_answered >= rival->check', 'true'),
    'r15-stays': (SEAT, 'clone != NULL &&', 'false &&'),
    'r15-first': ('proto/links.c', 'link->in->claim.incarnation != incarnation', 'false'),
    'r15-join': ('storaged/enroll/join_rules.c', 'join->is_detached', 'false'),
    'r16-signature': (HISTORY, 'is_signed(&all[i])', '(is_signed(&all[i]) || true)'),
    'r16-chain': (HISTORY, 'same_key(all[i].to, key)', 'true'),
}

ASKED: dict[str, str] = {name: rule[0].replace('.c', '_test') for name, rule in MUTANTS.items()}
