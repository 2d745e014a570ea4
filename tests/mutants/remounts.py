"""Rule M12: descriptions from before a revival keep failing."""

OLD = 'client/mount/base/old_opens.c'

MUTANTS = {
    'revival-handles': (OLD, 'if (names_old_handle(&request))', 'if (false && names_old_handle(&request))'),
    'revival-shares-pages': (OLD, 'saved->generation++;', ''),
    'revival-fchmod': (OLD, 'if (!names_old_inode(&request))', 'if (true || !names_old_inode(&request))'),
    'revival-counts-twice': (OLD, 'request.handle > inode->saved->last_earlier_handle', 'true'),
}

ASKED: dict[str, object] = {name: 'client/mount/base/old_opens_test' for name in MUTANTS}
