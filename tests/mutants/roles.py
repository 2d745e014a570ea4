"""Rules of roles and of a disk for chunks, which the simulator tests with --roles."""

BACKFILL = 'storaged/data/backfill.c'
CHUNK_DISK = 'storaged/data/chunk_disk.c'
COPY_COUNT = 'storaged/core/copies/copy_count.c'
HOLDERS = 'common/holders.c'
READ_BACK = 'storaged/data/read_back.c'
ROLES = 'raftd/roles.c'
UPLOAD = 'storaged/data/upload.c'

MUTANTS = {
    'n1-any-set': (ROLES, 'if (role_set_is_sound(data_count, witness_count))', 'if (true)'),
    'n1-replaces-data': (ROLES, 'else if (!is_witness(replaced))', 'else if (false)'),
    'n2-never-called': (UPLOAD, 'if (members_witnesses(deps->members) != 0)', 'if (false)'),
    'n2-always-called': (UPLOAD, '!piece->upload->mode.is_repeated)', 'false)'),
    'n3-one-answer': (READ_BACK, 'read_back->unasked &= ~(1u << place);', 'read_back->unasked = 0;'),
    'n3-unread': (READ_BACK, 'if (copy->err == RFS_ERR_OK) copy->err =', 'if (false) copy->err ='),
    'n3-unsynced': (READ_BACK, 'packs_is_durable(server->packs, copy->chunk)', 'true'),
    'n4-counts-as-copy': (COPY_COUNT, 'return !node->is_witness &&', 'return'),
    'n5-stays-proven': (BACKFILL, 'drop_walk(b); backfill_doubt_all(b);', 'drop_walk(b);'),
    'n5-drops-before-note': (BACKFILL, 'is_stored && b->role == ROLE_WITNESS', 'b->role == ROLE_WITNESS'),
    'n6-always-excused': (UPLOAD, 'member->node.is_excused &&', ''),
    'n6-no-new-names': ('storaged/server/peer_space.c',
                        'members_excused(space->members); refresh', '0; refresh'),
    'n6-ends-early': (ROLES, '!is_well(view, member->id, now_raw_ns)', 'false'),
    'n7-leads-on': ('raftd/core/fitness.c', 'return reasons | raft->fitness.role;',
                    'return reasons & ~RAFT_UNFIT_WITNESS;'),
    'n8-trusts-lost-store': (COPY_COUNT, '!j.removal.needs_store &&', ''),
    'n9-never-counts': (HOLDERS, 'size_of(set & voters) + stand_ins', 'size_of(set & voters) + 0 * stand_ins'),
    'n9-counts-for-anyone': (HOLDERS, 'voters & holders->witnesses & ~set', 'voters & ~set'),
    'keep-all-evicts': ('storaged/data/cache.c', 'cache->role == ROLE_DATA ? catalog.mode',
                        'cache->role != ROLE_WITNESS ? catalog.mode'),
    'keep-all-not-refilled': (BACKFILL, 'if (b->role != ROLE_DATA)', 'if (b->role == ROLE_WITNESS)'),
    'd22-foreign-disk': (CHUNK_DISK, 'else if (is_foreign(disk, found))', 'else if (false)'),
    'd22-older-image': (CHUNK_DISK, 'found.label.serial == found.copy.serial', 'true'),
    'd22-older-data-dir': (CHUNK_DISK, 'found.label.serial ==', 'found.label.serial >='),
    'd22-bare-mount-point': (CHUNK_DISK, 'else if (found->is_accepted)',
                             'else if (found->is_accepted || found->label_err == RFS_ERR_NOENT)'),
    'd23-misses-death': (CHUNK_DISK, 'if (disk->failure_count == FAILURES_MAX)', 'if (false)'),
    'd23-misses-hang': (CHUNK_DISK, '++disk->probe_ticks == HUNG_TICKS', 'false'),
    'd23-keeps-workers': (CHUNK_DISK, 'work_pool_divert(chunk_pool, state_pool);', ''),
    'd23-keeps-garbage': ('storaged/data/sweep.c', 'sweep->was_out && !chunks_are_out(deps->chunks)', 'false'),
    'd23-takes-chunks': ('storaged/disk/chunks.c', 'is_out ? RFS_ERR_IO : RFS_ERR_NOMEM',
                         'is_out ? RFS_ERR_OK : RFS_ERR_NOMEM'),
    'd23-waits-for-disk': ('common/os/work.c', 'pool->detour = other;', ''),
}

ASKED: dict[str, object] = {
    **dict.fromkeys(MUTANTS, ['--roles', '--scenario', 'files']),
    **dict.fromkeys(('n1-replaces-data', 'n3-one-answer', 'n3-unread', 'n4-counts-as-copy'),
                    ['--roles', '--scenario', 'copies']),
    **dict.fromkeys(('keep-all-evicts', 'keep-all-not-refilled', 'n8-trusts-lost-store'),
                    ['--roles', '--scenario', 'objects']),
    **dict.fromkeys(('n9-never-counts', 'n9-counts-for-anyone'), 'common/holders_test'),
    'd23-takes-chunks': 'storaged/data/chunk_disk_test',
    'd23-waits-for-disk': 'common/work_test',
}
