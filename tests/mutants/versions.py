"""Rule V30: what `raftfs history` shows, and to whom."""

FILE = 'storaged/core/snapshot/versions.c'

MUTANTS = {
    'versions-mode-then': (FILE, 'return !permissions_allow(tree->kv, user, dir, wanted) &&', 'return'),
    'versions-mode-now': (FILE, '!past_access_allow(&tree->past, user, dir, wanted));', 'true);'),
    'versions-owner': (FILE, '!past_access_owns(&tree->past, &s->question->user, &found->inode))', 'false)'),
    'versions-hidden-name': (FILE, '!sees_name(s, last, dir, found.name, place.ino))', 'false)'),
    'versions-export-then': (FILE, 'return export_is_at(tree->kv, question->root_path, question->root);',
                             'return true;'),
    'versions-other-moment': (FILE, '&& last.ts_ns > w->done_ns)', ')'),
    'versions-time-twice': (FILE, 'if (s->has_one_era && next &&', 'if (next &&'),
    'versions-old-path': (FILE, 'tree->ts_ns > w->path_until_ns)', 'false)'),
}

ASKED = {name: 'storaged/core/snapshot/versions_test' for name in MUTANTS}
