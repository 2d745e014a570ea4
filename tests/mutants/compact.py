"""Rules F23 to F25 and V7: compaction."""

COMPACT = 'storaged/core/compaction/compact.c'
WASTE = 'storaged/core/compaction/waste.c'
RELOCATE = 'storaged/core/compaction/relocate.c'
VERSIONS = 'storaged/core/compaction/versions.c'
LAYERS = 'storaged/core/compaction/layers.c'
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
        'compact-undo': ('storaged/core/machine.c', 'a->command->op != COMMAND_COMPACT &&', ''),
        'relocate-same-chunk': (RELOCATE, 'source.chunk != old ||', ''),
        'relocate-join': (VERSIONS, 'left->after_ns == right->after_ns &&', ''),
    },
    'layers_test': {
        'relocate-all-bytes': (RELOCATE, 'skipped + bytes > source.bytes', 'skipped >= source.bytes || !bytes'),
        'relocate-undo': ('storaged/core/machine.c', 'a->command->op != COMMAND_RELOCATE', 'true'),
        'relocate-once': (LAYERS, 'item->chunk_offset < end ||', ''),
        'relocate-keep': ('storaged/core/snapshot/undo.c', 'chunkmap_keep(a->kv, saved->extent.chunk);', ''),
    },
    'waste_test': {
        'compact-waste-shared': (WASTE, 'use->near_count < use->record.refs ||', ''),
    },
    'agenda_test': {
        'compact-loosened': (AGENDA, 'if (effects->loosened_bytes)', 'if (false)'),
        'compact-expiry': ('storaged/core/snapshot/undo.c', 'if (is_extent)', 'if (is_extent && false)'),
        'compact-busy': (AGENDA, ': AGENDA_BUSY_NS', ': 99 * AGENDA_BUSY_NS'),
    },
    'afford_test': {
        'compact-view': (AFFORD, 'node->keeps_freed &&', 'false &&'),
        'compact-full': (AFFORD, 'has_room ? WASTE_SEAMS : WASTE_HOLLOW', 'WASTE_SEAMS'),
    },
}

MUTANTS = {name: mutant for table in BY_TEST.values() for name, mutant in table.items()}
ASKED = {name: f'storaged/core/compaction/{test}' for test, table in BY_TEST.items() for name in table}
