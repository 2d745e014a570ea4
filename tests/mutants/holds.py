"""Rules H1 to H3: what one client holds for itself."""

MUTANTS = {
    # H1: nobody else gets at it.
    'hold-recall': ('storaged/core/holds.c',
                    'return held ? RFS_ERR_HELD : RFS_ERR_OK;',
                    'return held ? RFS_ERR_OK : RFS_ERR_OK;'),
    'hold-taken': ('storaged/core/holds.c',
                   'if (a->meta.hold_count && is_taken(a, &takings))',
                   'if (!is_taken(a, &takings) && false)'),
    'hold-names': ('storaged/core/holds.c',
                   'inos[2] = named(kv, ask->ino, ask->name);',
                   'inos[2] = named(kv, 0, ask->name);'),
    'hold-silence': ('storaged/core/holds.c',
                     'holds_end(a, hold->number); return false;',
                     'return true;'),
    'hold-limbo': ('storaged/core/limbo.c',
                   'case COMMAND_HOLD: /* Once it is committed, changes there '
                   'need no entry. */ limbo->everything = true;',
                   'case COMMAND_HOLD:'),
    'hold-limbo-parts': ('storaged/core/limbo.c',
                         'case COMMAND_BATCH: touch_parts(limbo, kv);',
                         'case COMMAND_BATCH: (void)touch_parts;'),
    'hold-outside': ('storaged/core/batch.c',
                     'if (!holds_have(a->kv, hold, command->ino) ||',
                     'if ('),
    # H2: the cluster comes to the same.
    'hold-subdirectory': ('client/mount/heldtree.c',
                          'if (*dir == 0 && command->op >= COMMAND_UNLINK)',
                          'if (*dir != 0)'),
    'hold-loop': ('client/mount/heldtree.c',
                  'return renames && may_loop(tree, command) ?',
                  'return renames && may_loop(tree, command) && false ?'),
    'hold-merge': ('client/mount/outbox.c',
                   'write->offset + write->bytes == command->offset &&', ''),
    # H3: in order, once, and nothing after what failed.
    'hold-once': ('storaged/core/batch.c',
                  'if (command->offset < done) return RFS_ERR_OK;',
                  ''),
    'hold-order': ('storaged/core/batch.c',
                   'if (command->offset > done) return RFS_ERR_BUSY;',
                   ''),
    'hold-failed': ('storaged/core/batch.c',
                    'a->result->value = a->part; '
                    'holds_end(a, a->command->target);',
                    'a->result->value = a->part;'),
    # H4: adopted attributes are those of the cluster.
    'hold-adopt-names': ('client/mount/heldtree.c',
                         'inode.nlink != 1 || attr->nlink != 1)', 'false)'),
    'hold-adopt-size': ('client/mount/heldtree.c',
                        '!(command->set_mask & COMMAND_SET_SIZE) &&', ''),
    'hold-adopt-gone': ('client/mount/heldtree.c',
                        'if (away && gone)', 'if (false)'),
    # H5: the kernel keeps no attributes that the mount has lost track of.
    'hold-lent-place': ('client/mount/lentdirs.c',
                        'if (mark(lent, ino, false))',
                        'if (mark(lent, ino, false) && false)'),
    'hold-lent-forgotten': ('client/mount/inodes.c',
                            'entry->dir.may_renew = false;', '(void)0;'),
}

ASKED = {name: 'storaged/holds_test' for name in MUTANTS}
ASKED.update({name: 'storaged/heldtree_test' for name in
              ('hold-subdirectory', 'hold-loop', 'hold-merge',
               'hold-adopt-names', 'hold-adopt-size', 'hold-adopt-gone')})
ASKED.update({name: 'storaged/limbo_test' for name in
              ('hold-limbo', 'hold-limbo-parts')})
ASKED.update({name: 'client/lentdirs_test' for name in
              ('hold-lent-place', 'hold-lent-forgotten')})
