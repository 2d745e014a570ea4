"""A mount that outlives its process, rules P1 to P7."""

REQUESTS = 'client/mount/base/requests.c'
OPENS = 'client/mount/base/opens.c'
LOSSES = 'client/mount/core/losses.c'
LOCKFILE = 'client/mount/core/lockfile.c'

MUTANTS = {
    'restart-change-twice': ('client/mount/base/saved_changes.c',
                             'saved_call_complete(request, change->ino);', ';'),
    'restart-stop-discards': ('client/mount/base/saved_changes.c',
                              'is_stopped || (has_crashed && !is_kept);', 'has_crashed && !is_kept;'),
    'restart-truncate-twice': (REQUESTS, 'return !truncates(record);',
                               'return !truncates(record) || true;'),
    'restart-open-stays': (OPENS, 'if (requests_was_unanswered(record->opened_by))', 'if (false)'),
    'restart-parent': ('client/mount/cache/inodes.c', '(uint8_t)(parent >> 32);', '0;'),
    'restart-note-stays': ('client/mount/base/dir_notes.c', 'if (record->is_adopted)', 'if (true)'),
    'restart-handle-again': (OPENS, '++mountstate->head.serial *', '1 *'),
    'restart-data-untold': ('client/mount/file/write_cache.c', '(is_whole && *changes != NULL)', 'is_whole'),
    'restart-loss-untold': (LOSSES, 'put(losses, record); copy_records(losses);', 'put(losses, record);'),
    'restart-locks-mixed': ('client/mount/lock/saved_locks.c',
                            'record->generation != saved->file->generation ||', ''),
    'restart-lockfile-ticket': (LOCKFILE, 'file->in_doubt = file->mode == LOCKFILE_CLUSTER && '
                                'file->session != 0;', ''),
    'restart-lockfile-fence': (LOCKFILE, 'file->has_released = true; publish(file);',
                               'file->has_released = true;'),
}

ASKED = {name: 'client/mount/core/lockfile_test' if 'lockfile' in name
         else 'client/mount/base/mountstate_test' for name in MUTANTS}
ASKED['restart-stop-discards'] = 'client/mount/delegation/saved_outbox_test'
