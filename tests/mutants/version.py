"""Rules of the cluster's version."""

VERSION = 'storaged/log/version.c'
MUTATION = 'storaged/server/mutation.c'

MUTANTS = {
    'version-new-is-old': ('storaged/log/submit.c', 'state_format(deps->state) == 0 &&', 'false &&'),
    'version-absent-holds-back': (VERSION, 'cluster_version(version->cluster));', '0);'),
    'version-absent-agrees': (VERSION, 'MIN(format, known)', 'MAX(format, known)'),
    'version-never-rises': (VERSION, '> state_format(version->state);', '> cluster_version(version->cluster);'),
    'version-command-early': (MUTATION, 'else if (needs_newer_version(request))', 'else if (false)'),
    'version-lags': (MUTATION, 'needs_newer_version(request) || may_read', 'may_read'),
    'version-any-release': ('raftd/greeting.c', 'version_is_before(hello->release, RAFTFS_OLDEST_PEER)', 'false'),
}

OTHERWISE = {
    'version-absent-holds-back': 'storaged/server/mutation_test',
    'version-absent-agrees': 'storaged/server/mutation_test',
    'version-command-early': 'storaged/server/mutation_test',
    'version-lags': 'storaged/server/mutation_test',
    'version-any-release': 'raftd/greeting_test',
}
ASKED = {name: OTHERWISE.get(name, ['--scenario', 'files']) for name in MUTANTS}
