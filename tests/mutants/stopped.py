"""Rules F11 and F37: a loss stops the file, and the holder of a lock."""

LOSSES = 'client/mount/core/losses.c'
HOLDERS = 'client/mount/core/holders.c'

MUTANTS = {
    'stop-once': (LOSSES, 'enum rfs_err err = cursor->stop;',
                  'enum rfs_err err = cursor->stop; cursor->stop = RFS_ERR_OK;'),
    'stop-reopened': (LOSSES, 'record->ino == LOSSES_ANY || record->number == 0', 'true'),
    'stop-others': (LOSSES, '(is_held_back && writer->holds_back)', '(is_held_back && false)'),
    'stop-close-tells': (LOSSES, 'writer->holds_back = false;', 'writer->ino = 0;'),
    'stop-rename': (LOSSES, 'return record.lacks_data ? record.err : RFS_ERR_OK;', 'return RFS_ERR_OK;'),
    'stop-full': (LOSSES, 'fold_records(losses); index = 0;', 'losses->record_count = index = 0;'),
    'holder-goes-on': (HOLDERS, 'return HOLDERS_STOPPED;', 'continue;'),
    'holder-unfenced': (HOLDERS, 'fence = holder->session;', 'continue;'),
}

ASKED: dict[str, object] = {name: 'client/mount/core/losses_test' for name in MUTANTS}
ASKED['holder-goes-on'] = ['--scenario', 'locks']
# Few seeds end a session between the check of a write and its sending.
ASKED['holder-unfenced'] = 'client/mount/file/stops_test'
