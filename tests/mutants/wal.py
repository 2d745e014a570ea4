"""Rules of the log on disk; see tests/sim/mutants.py."""

MUTANTS = {
    # Records that only the page cache has are written again before they count.
    'cached-records': ('raftd/disk/wal_resume.c',
                       'if (err == RFS_ERR_OK && reading->end.offset > from)',
                       'if (false)'),
    'cached-header': ('raftd/disk/wal_resume.c',
                      'if (image->header_fault == NULL)', 'if (false)'),
    # A batch that a full disk refused, if only at the sync, is written again.
    'refused-batch': ('raftd/disk/wal.c',
                      'if (err == RFS_ERR_OK) wal->sealed_bytes = 0; '
                      'else wal->at -= wal->sealed_bytes;',
                      'wal->sealed_bytes = 0;'),
    'cached-tail': ('tests/sim/disks.c',
                    'before anybody is told of it. */ '
                    'disk->only_cached = false;',
                    'before anybody is told of it. */'),
}

ASKED = {
    'refused-batch': 'wal_resume_test',
    'cached-records': 'wal_resume_test',
    'cached-header': 'wal_resume_test',
    'cached-tail': ['--scenario', 'crashes'],
}
