"""Rules of a backup in an outage or on a full disk, and of its index files."""

VIEW = 'storaged/server/backup_view.c'
COUNT = 'storaged/core/copies/copy_count.c'
INDEX = 'client/cli/backup/backup_index.c'

BY_TEST = {
    'storaged/server/backup_view_test': {
        'view-full-keeps-removed': (VIEW, 'view->had_room = !is_full(views);', 'view->had_room = true;'),
        'view-yields-to-writers': (VIEW, 'view->had_room = !is_full(views);', 'view->had_room = false;'),
        'view-yields-only-kept': (VIEW, 'view->chunks.kept.count > 0', 'true'),
    },
    'storaged/log/checkpoint_test': {
        'memory-copy-keeps-chunks': ('storaged/log/checkpoint.c', 'copy->is_running = copy->has_reader = true;',
                                     'copy->is_running = true;'),
        'memory-copy-is-fresh': ('storaged/log/checkpoint.c', 'tail_index < MAX(index, cp->released_index)',
                                 'tail_index < MIN(index, cp->released_index)'),
    },
    'storaged/core/copies/copy_count_test': {
        'unreachable-is-not-lost': (COUNT, 'copy_count_of(copy_count, chunk) > 0', 'true'),
        'unreachable-despite-witness': (COUNT, 'if (node->answers && !node->is_witness) return false;',
                                        'if (node->answers) return false;'),
    },
    'client/tree/patience_test': {
        'patience-returns': ('client/tree/patience.c', 'clock_raw_ns() < brief_until_raw_ns',
                             'brief_until_raw_ns != 0'),
    },
    'client/cli/backup/backup_test': {
        'index-file-visible': (INDEX, 'visible = {"index-", ".idx"}', 'visible = {".index-", ".idx"}'),
        'index-unhides-only-ours': (INDEX, 'archive != NULL && is_own_index(dir_fd, name, uid)',
                                    'archive != NULL && (is_own_index(dir_fd, name, uid) || true)'),
    },
}

MUTANTS = {name: mutant for group in BY_TEST.values() for name, mutant in group.items()}
ASKED = {name: test for test, group in BY_TEST.items() for name in group}
