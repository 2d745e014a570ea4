"""E12 to E14: damage to any file of a node."""

STATE = 'storaged/disk/state.c'
PACKS = 'storaged/disk/packs.c'

MUTANTS = {
    'e12-scan-gives-up': ('storaged/disk/packrecord.c', 'reader->bad_count > BAD_READS_MAX', 'reader->bad_count > 0'),
    'e12-partial-write': ('common/os/sectors.c', 'written >= 0 || errno != EIO', 'true'),
    'e12-unreadable-state': (STATE, 'return RFS_ERR_CORRUPT; if (err == RFS_ERR_OK) err = open_env(state);',
                             'return RFS_ERR_IO; if (err == RFS_ERR_OK) err = open_env(state);'),
    'e12-mark-costs-indexes': (PACKS, 'if (mark->is_damaged)', 'if (false)'),
    'e13-deletes-first': (STATE, 'if (checkpoint_is_sound(state, index))', 'if (true)'),
    'e13-deletes-damaged': (STATE, 'set_env_aside(state);', ''),
    'e14-compaction-drops': (PACKS, 'place.offset < pack->durable_bytes', 'false'),
    'e14-scan-drops': ('storaged/disk/packset.c', 'is_in_any(set->list, position_of(set, pack->number), place->id)',
                       'true'),
    'd10-no-repair': ('storaged/log/state_scrub.c', 'checkpoint_replace(scrub->deps.checkpoint);', ''),
}

OTHERWISE = {
    'e12-mark-costs-indexes': 'storaged/disk/packs_test',
    'e13-deletes-damaged': 'storaged/disk/state_test',
    'e14-scan-drops': 'storaged/disk/packs_test',
}
ASKED = {name: OTHERWISE.get(name, ['--scenario', 'sectors']) for name in MUTANTS}
