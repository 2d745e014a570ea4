"""Rules of the cluster's version."""

VERSION = 'storaged/log/version.c'
MUTATION = 'storaged/server/mutation.c'

MUTANTS = {
    'version-new-is-old': ('storaged/log/submit.c', 'state_format(deps->state) == 0 &&', 'false &&'),
    'version-new-waits': (VERSION, 'return MAX(format, FORMAT_FOUNDING);', 'return format;'),
    'version-absent-agrees': (VERSION, 'MIN(format, known)', 'known ? MIN(format, known) : format'),
    'version-old-agrees': (VERSION, 'MIN(format, known)', 'known ? format : 0'),
    'version-never-rises': (VERSION, 'MIN(format, known)', 'MIN(FORMAT_OLDEST, known)'),
    'version-slices-early': (MUTATION, 'cluster_version(deps->cluster) >= COMMAND_VERSION_SLICES', 'true'),
    'version-empty-is-new': (VERSION,
                             'read_barrier_pass(version->read_barrier, NULL, 0, on_fresh, version);',
                             'on_fresh(version, RFS_ERR_OK);'),
    'version-expiry-early': ('storaged/housekeeping.c',
                             'cluster_version(deps->cluster) >= COMMAND_VERSION_CLAIMS', 'true'),
    'version-hold-early': (MUTATION, '!fit_version(request)', 'false'),
    'version-lags': (MUTATION, 'else if (wants_newer_version(request))', 'else if (false)'),
    'version-any-release': ('raftd/greeting.c', 'version_is_before(hello->release, RAFTFS_OLDEST_PEER)', 'false'),
}

OTHERWISE = {
    'version-new-waits': 'storaged/server/mutation_test',
    'version-empty-is-new': 'storaged/server/mutation_test',
    'version-slices-early': 'storaged/server/mutation_test',
    'version-lags': 'storaged/server/mutation_test',
    'version-any-release': 'raftd/greeting_test',
    'version-hold-early': ['--scenario', 'delegations'],
}
ASKED = {name: OTHERWISE.get(name, ['--scenario', 'files']) for name in MUTANTS}
