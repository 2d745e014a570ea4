"""The commands that copy files: rules C1 to C4."""

PLACE = {
    'walk-open-dir': ('client/cli/place.c',
                      '|| (dir->attr.mode & S_IWOTH))', ')'),
    'walk-second-name': ('client/cli/place.c',
                         '&& link->attr.nlink == 1', ''),
}
WALK = {
    'walk-follows': ('client/cli/handle_host.c', '| O_NOFOLLOW', ''),
    'walk-same-file': ('client/cli/walk.c',
                       'if (handle_is_same(&item->from, &item->to))',
                       'if (false)'),
    'walk-into-itself': ('client/cli/place.c', 'return found;',
                         'return found && false;'),
    'walk-meets-target': ('client/cli/walk.c',
                          'handle_is_same(&item->from, &top->to) ||', ''),
}
STORE = {
    'store-incomplete': ('client/cli/store.c',
                         'if (err == RFS_ERR_OK) '
                         'err = finish_draft(order, &draft);',
                         'if (handle_is_open(&draft.file)) '
                         '(void)finish_draft(order, &draft);'),
    'store-planted-name': ('client/cli/store.c',
                           'old->attr.nlink == 1 ||', 'true ||'),
    'store-set-id': ('client/cli/store.c',
                     'return mode & ~SET_ID;', 'return mode;'),
}

MUTANTS = PLACE | WALK | STORE
ASKED = (dict.fromkeys(PLACE, 'client/place_test')
         | dict.fromkeys(WALK, 'client/walk_test')
         | dict.fromkeys(STORE, 'client/store_test'))
