"""Rules F23 to F25: compaction."""

COMPACT = 'storaged/core/compaction/compact.c'
WASTE = 'storaged/core/compaction/waste.c'
AGENDA = 'storaged/core/compaction/agenda.c'
AFFORD = 'storaged/core/compaction/afford.c'

BY_TEST = {
    'compact_test': {
        'compact-same-chunk': (COMPACT, 'is.chunk == was.chunk &&', ''),
        'compact-same-place': (COMPACT, 'is.chunk_offset == was.chunk_offset &&', ''),
        'compact-stale-copy': (COMPACT, 'err = chunkmap_check(a);', 'err = RFS_ERR_OK;'),
        'compact-join': (COMPACT, 'compact_may_join(m->a->kv, m->map, m->run.end, moved->end)',
                         'true'),
        'compact-split-left': (COMPACT, '!compact_may_join(kv, m->map, left.end, extent->end)',
                               'false'),
        'compact-split-right': (COMPACT, '!compact_may_join(kv, m->map, part->end, extent->end)',
                                'false'),
        'compact-kept': (COMPACT, '|| record.kept > 0', ''),
        'compact-bounded': (COMPACT, 'm->looks_left--;', ''),
        'compact-undo': ('storaged/core/machine.c',
                         'saves_undo = a->command->op != COMMAND_COMPACT;', 'saves_undo = true;'),
    },
    'waste_test': {
        'compact-waste-kept': (WASTE, 'use->record.kept > 0 ||', ''),
        'compact-waste-shared': (WASTE, 'use->near_count < use->record.refs ||', ''),
    },
    'agenda_test': {
        'compact-loosened': (AGENDA, 'agenda->loosened |= effects->loosened;', ''),
        'compact-remap': (AGENDA, 'if (effects->remapped.map)', 'if (false)'),
        'compact-busy': (AGENDA, 'MIN(file->quiet_ns, file->latest_ns)', 'file->quiet_ns'),
    },
    'afford_test': {
        'compact-view': (AFFORD, 'node->keeps_freed ||', ''),
        'compact-full': (AFFORD, 'has_room ? WASTE_SEAMS : WASTE_HOLLOW', 'WASTE_SEAMS'),
    },
}

MUTANTS = {name: mutant for table in BY_TEST.values() for name, mutant in table.items()}
ASKED = {name: f'storaged/core/compaction/{test}' for test, table in BY_TEST.items() for name in table}
