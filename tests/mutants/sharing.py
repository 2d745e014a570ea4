"""Rules H27 and H28: turns of readers, and files that join a delegation alone."""

CORE = 'client/mount/core/'
FLUSH = CORE + 'deleg_core_flush.c'
BATCH = 'storaged/core/batch.c'
HOLDS = 'storaged/core/session/delegations.c'

MUTANTS = {
    # H27: others read only while the holder has no unsent change.
    'turn-unsent': (FLUSH,
                    'if (core->turn.state == DELEG_TURN_SHOWN) return deleg_turn_end_raw_ns(&core->turn);',
                    'if (core->turn.state == DELEG_TURN_SHOWN) { ((struct deleg_core *)core)->turn.state = '
                    'DELEG_TURN_OWN; return INT64_MAX; }'),
    'turn-read-early': (HOLDS, 'hold.is_shown && ask->only_reads', 'hold.only_readers && ask->only_reads'),
    'turn-endless': (HOLDS, 'hold.is_shown = command->flags & COMMAND_HOLD_SHOWS;', 'hold.is_shown = true;'),
    'turn-cached': (HOLDS, 'a->effects->changed_all |= !hold.is_shown;', ''),
    'turn-end-unseen': ('storaged/core/coherence/conflicts.c',
                        'limbo->everything |= !(limbo->command.flags & COMMAND_HOLD_SHOWS);', ''),
    'turn-unknown': (FLUSH, 'if (err != RFS_ERR_OK) { deleg_core_begin_end(core); return; }', '(void)err;'),
    'turn-writer-waits': (HOLDS, 'hold.is_shown && hold.only_readers', 'hold.is_shown'),
    'turn-for-ever': (CORE + 'deleg_turn.c', 'was_short && turn->length_ns == DELEG_TURN_LAST_NS', 'false'),
    # H28: the file joins the delegation, after all earlier changes.
    'loose-unheld': (BATCH, 'if (err == RFS_ERR_OK) (void)hold_records_add(a, batch->target,',
                     'if (false) (void)hold_records_add(a, batch->target,'),
    'loose-uncounted': (BATCH, 'count_parts(a, NULL, a->part);', ''),
    'loose-intrudes': (BATCH, '? RFS_ERR_HELD : delegations_admit(a);', '? RFS_ERR_HELD : RFS_ERR_OK;'),
    'loose-repeated': (BATCH, 'before != done && command_creates_held(command)', 'false'),
    'loose-parts-dropped': (FLUSH, 'core->is_repeating = flight.slice.parts > 0;', 'batch_arrived(core, &flight);'),
    'loose-altered': (CORE + 'deleg_core_create.c', 'core->outside_alters ||', ''),
    'loose-one-name': (CORE + 'deleg_tree.c', '|| deleg_tree_is_loose(tree, attr->ino)', ''),
}

ASKED: dict[str, object] = {name: ['--scenario', 'delegations'] for name in MUTANTS}
# Simulated mounts cache no answers, and few seeds have the other moments.
for rule in 'turn-cached', 'turn-end-unseen', 'turn-writer-waits', 'loose-repeated':
    ASKED[rule] = 'storaged/core/session/delegations_test'
for rule in 'turn-unknown', 'turn-for-ever', 'loose-parts-dropped', 'loose-altered', 'loose-one-name':
    ASKED[rule] = 'client/mount/core/deleg_core_test'
