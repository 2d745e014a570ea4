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
    'holder-goes-on': (HOLDERS, 'return HOLDERS_STOPPED;', 'return 0;'),
    'holder-child-goes-on': (HOLDERS, 'kin->works_for(change->process, holder);', '(kin == NULL);'),
    'holder-stops-all': (HOLDERS, 'holder->lock_count > 0 && is_of_job(holder, kin, change) &&',
                         'holder->lock_count > 0 &&'),
    'holder-stops-for-ever': (HOLDERS, 'holder->lock_count > 0 && is_of_job', 'is_of_job'),
    'holder-stops-server': (HOLDERS, '!kin->is_file_server(holder->process))', 'true)'),
    'holder-old-description': (HOLDERS, '? HOLDERS_STALE : 0;', '? 0 : 0;'),
    'holder-unfenced': (HOLDERS, 'fence = verdict;', 'continue;'),
}

ASKED: dict[str, object] = {name: 'client/mount/core/losses_test' for name in MUTANTS}
for name in 'holder-goes-on', 'holder-child-goes-on', 'holder-stops-all':
    ASKED[name] = ['--scenario', 'locks']
# The simulator has no file server, and its programs change nothing after an unlock.
# Few seeds end a session between the check of a change and its sending.
for name in 'holder-stops-for-ever', 'holder-stops-server', 'holder-old-description', 'holder-unfenced':
    ASKED[name] = 'client/mount/core/holders_test'
