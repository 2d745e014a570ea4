"""The commands that copy files: rules C1 to C4."""

PLACE = {
    'walk-open-dir': ('client/tree/place.c',
                      '|| (dir->attr.mode & S_IWOTH))', ')'),
    'walk-second-name': ('client/tree/place.c',
                         '&& link->attr.nlink == 1', ''),
}
WALK = {
    'walk-follows': ('client/tree/handle_host.c', '| O_NOFOLLOW', ''),
    'walk-same-file': ('client/tree/walk.c',
                       'if (handle_is_same(&item->from, &item->to))',
                       'if (false)'),
    'walk-into-itself': ('client/tree/place.c', 'return found;',
                         'return found && false;'),
    'walk-meets-target': ('client/tree/walk.c',
                          'handle_is_same(&item->from, &top->to) ||', ''),
}
STORE = {
    'store-incomplete': ('client/tree/put_file.c',
                         'if (err == RFS_ERR_OK) '
                         'err = finish_draft(order, &draft);',
                         'if (handle_is_open(&draft.file)) '
                         '(void)finish_draft(order, &draft);'),
    'store-planted-name': ('client/tree/put_file.c',
                           'old->attr.nlink == 1 ||', 'true ||'),
    'store-set-id': ('client/tree/put_file.c',
                     'return mode & ~SET_ID;', 'return mode;'),
}

MUTANTS = PLACE | WALK | STORE
ASKED = (dict.fromkeys(PLACE, 'client/tree/place_test')
         | dict.fromkeys(WALK, 'client/tree/walk_test')
         | dict.fromkeys(STORE, 'client/tree/put_file_test'))
