"""Rules Q4 to Q6 of docs/internals/MOUNT.md, in the simulator's scenario cache."""

DELEG = 'client/mount/core/file_deleg.c'
LEASES = 'storaged/core/session/leases.c'

MUTANTS = {
    'cachesim-no-time-limit': (DELEG, '|| now_ns >= file->until_ns) return false;', ') return false;'),
    'cachesim-confirms-recalled': (DELEG, 'else if (!reply->lease_recalled)', 'else'),
    'cachesim-confirms-broken': (DELEG, 'if (reply->value == 0) file_deleg_recall(deleg, ino); else if', 'if'),
    'cachesim-shows-returning': (DELEG, 'file->state != FILE_DELEG_HELD || now_ns >=', 'now_ns >='),
    'cachesim-takes-recalled': (LEASES, 'if (files.recalled) return RFS_ERR_LOCKED;', ''),
    'cachesim-no-conflict': ('storaged/core/coherence/conflicts.c',
                          'case COMMAND_HOLD_FILE: touch(limbo, limbo->command.ino, TOUCH_ALL);',
                          'case COMMAND_HOLD_FILE:'),
    'cachesim-no-late-stamp': ('storaged/core/tree/content.c', 'is_late_stamp(a, inode) ||', 'false ||'),
    'cachesim-no-stamp': ('storaged/core/tree/content.c', 'if (has_stamp(a, inode))', 'if (false)'),
}

ASKED = dict.fromkeys(MUTANTS, ['--scenario', 'cache'])
