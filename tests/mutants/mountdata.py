"""Appends through a mount: where they end, and their deposits."""

MUTANTS = {
    'stored-grants-kept': ('storaged/server/mutation.c',
                           'if (result->err == RFS_ERR_BUSY && '
                           'has_flag(request, NAMES_DEPOSITS)) { '
                           'chunk_ids_forget(deps_of(request)->chunk_ids);',
                           'if (result->err == RFS_ERR_BUSY && '
                           'has_flag(request, NAMES_DEPOSITS)) {'),
    'stored-unchecked': ('storaged/auth/receipts.c',
                         'return command_check(command);',
                         'return RFS_ERR_OK;'),
    'record-ended-by-anybody': ('client/mount/file/record.c',
                                'if (thread != 0 && thread == record->thread)',
                                'if (thread == record->thread)'),
    'record-first-page': ('client/mount/file/record.c',
                          'RECORD_BUFFERED && part->offset',
                          'RECORD_DIRECT && part->offset'),
    'record-direct-more': ('client/mount/file/record.c',
                           'return part->kind == RECORD_DIRECT_MORE;', 'return is_full(part);'),
    'record-direct-next-call': ('client/mount/file/record.c',
                                'has_more ? call_bytes : 0', 'call_bytes'),
    'record-sent-while-open': ('client/mount/file/write_cache.c',
                               'if (has_open_record(cache)) seal_before',
                               'if (false) seal_before'),
    'write-through-waits': ('client/mount/file/write_cache.c',
                            'err = write->through ?',
                            'err = write->through && write->bytes == 0 ?'),
}

ASKED = {
    'stored-grants-kept': 'storaged/server/mutation_test',
    'stored-unchecked': 'storaged/server/mutation_test',
    'record-ended-by-anybody': 'client/mount/file/record_test',
    'record-first-page': 'client/mount/file/record_test',
    'record-direct-more': 'client/mount/file/record_test',
    'record-direct-next-call': 'client/mount/file/record_test',
    'record-sent-while-open': 'client/mount/file/write_cache_test',
    'write-through-waits': 'client/mount/file/write_cache_test',
}
