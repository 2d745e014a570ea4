"""D3, D4, D13: a start trusts only what was synced, and a full node leaves small data to a majority."""

POLL = 'storaged/data/chunk_poll.c'
CHECKPOINT = 'storaged/log/checkpoint.c'
STATE = 'storaged/disk/state.c'

MUTANTS = {
    'd3-any-mark-is-clean': (STATE, 'strcmp(word, "clean") == 0', 'true'),
    'd4-stop-forgets': (STATE, '!packs_write_all(state->packs)', 'false'),
    'd4-checkpoint-passes': (CHECKPOINT, 'needs_log(cp, deltas_tail(cp->deltas)->index)', 'false'),
    'd4-plan-passes': (CHECKPOINT, '!needs_log(cp, cp->plan.note.mark.index)', 'true'),
    'd4-plan-moves': (CHECKPOINT, 'if (!cp->has_plan)', 'if (true)'),
    'd4-unsynced-counts': (POLL, 'packs_is_durable(poll->packs, chunks[i])', 'true'),
    'd4-never-fetched': ('storaged/disk/packs.c', 'doubt(packs, id); return true;', 'return true;'),
    'd13-refusing-leader-is-fit': ('raftd/disk/disk.c', 'MAX(disk->refused_bytes, DISK_RESERVE_BYTES)',
                                   'DISK_RESERVE_BYTES'),
}

UNIT_TESTS = {
    'd4-stop-forgets': 'storaged/disk/powercut_test',
    'd4-plan-moves': 'storaged/disk/powercut_test',
    'd4-never-fetched': 'storaged/data/chunk_poll_test',
    'd13-refusing-leader-is-fit': 'raftd/disk_test',
}
ASKED = {name: UNIT_TESTS.get(name, ['--scenario', 'files']) for name in MUTANTS}
