"""Mutants of the rules by which users who are not root change files."""

RIGHTS = 'storaged/core/auth/permissions_test'

MUTANTS = {
    'rights-put-over': ('storaged/core/tree/namespace.c',
                        'if (!err) err = permissions_put(a->kv, command, &inode);', ''),
    'rights-remove': ('storaged/core/tree/namespace.c',
                      'return err ? err : permissions_remove(a->kv, '
                      '&a->command->user, parent, inode);', 'return err;'),
    'rights-sticky': ('storaged/core/auth/permissions.c',
                      '(parent->mode & STICKY) && !owns(user, parent) &&',
                      'false &&'),
    'rights-foresee-retry': ('storaged/core/machine.c',
                             'if (command_has_seq(command->op) && '
                             'sessions_begin(&a, &session, &answered) != '
                             'RFS_ERR_OK) return kv->failed;',
                             '(void)session; (void)answered;'),
    'rights-set-gid-made': ('storaged/core/auth/permissions.c',
                            'return permissions_mode(user, mode, parent->gid);',
                            'return mode;'),
    'rights-set-gid-chmod': ('storaged/core/tree/content.c',
                             'permissions_mode(&command->user, command->mode & '
                             'INODE_PERM_MASK, inode->gid)',
                             '(command->mode & INODE_PERM_MASK)'),
    'rights-chown-same': ('storaged/core/auth/permissions.c',
                          'if ((mask & (COMMAND_SET_UID | COMMAND_SET_GID |',
                          'if ((mask & (COMMAND_SET_GID |'),
    'rights-truncate-set-id': ('storaged/core/tree/content.c',
                               'privileges_drop_caps(a, &inode); '
                               'permissions_drop_privileges(&command->user, '
                               '&inode); } if (command->flags',
                               'privileges_drop_caps(a, &inode); } '
                               'if (command->flags'),
    'rights-link': ('storaged/core/tree/namespace.c',
                    'err = permissions_link(a->kv, user, inode);', 'err = RFS_ERR_OK;'),
    'rights-exchange': ('storaged/core/tree/rename.c',
                        'return r->to.exists ? permissions_remove(a->kv, user, '
                        'r->to.parent, &r->to.inode) :',
                        'return r->to.exists ? RFS_ERR_OK :'),
    'rights-exchange-moves': ('storaged/core/tree/rename.c',
                              'err = permissions_move(a->kv, user, &r->to.inode);',
                              'err = RFS_ERR_OK;'),
    'rights-xattr': ('storaged/core/tree/xattr.c',
                     'return permissions_set_xattr(a->kv, &command->user, inode, '
                     'command->name);',
                     'return RFS_ERR_OK;'),
}

PRIVILEGES = {
    'acl-mask': ('storaged/core/auth/acl.c',
                 'return allows(entry, wanted) && allows(mask, wanted);',
                 'return allows(entry, wanted);'),
    'acl-groups': ('storaged/core/auth/acl.c', 'is_member = true;', ''),
    'acl-inherits': ('storaged/core/tree/namespace.c',
                     'privileges_inherit(a, parent, inode);', ''),
    'acl-umask': ('storaged/core/auth/privileges.c',
                  'inode->mode | a->command->masked', 'inode->mode'),
    'acl-set-gid': ('storaged/core/auth/privileges.c',
                    'inode->mode = permissions_mode(&command->user, inode->mode, '
                    'inode->gid);', ''),
    'caps-write': ('storaged/core/tree/content.c',
                   'inode->mtime_ns = a->file_ns; '
                   'privileges_drop_caps(a, inode);',
                   'inode->mtime_ns = a->file_ns;'),
    'caps-chown': ('storaged/core/tree/content.c',
                   'privileges_drop_caps(a, inode); '
                   'inode_drop_privileges(inode); permissions',
                   'inode_drop_privileges(inode); permissions'),
}

REACH = {
    'reach-any-ticket': ('storaged/auth/ticketing.c',
                         'return ticket == sign(ticketing, who, ino, 0)',
                         'return ticket != 0'),
    'reach-target': ('storaged/auth/ticketing.c',
                     'return err ? err : check_one(ticketing, who, reached, '
                     'asked->target_ino, asked->target_ticket);',
                     'return err;'),
    'reach-unsigned': ('storaged/auth/ticketing.c', 'leads_to_inodes(asked) ?',
                       'leads_to_inodes(asked) && asked->ino > 1 ?'),
    'reach-any-user': ('storaged/auth/ticketing.c', 'writer_u32le(&w, who->uid);',
                       'writer_u32le(&w, 0);'),
    'reach-any-session': ('storaged/auth/ticketing.c', 'writer_u64le(&w, session);',
                          'writer_u64le(&w, session != 0);'),
    'reach-listed-is-writer': ('storaged/auth/ticketing.c', 'asked->session != 0 &&',
                               ''),
}

ASKED = {name: RIGHTS for name in MUTANTS}
ASKED.update({name: 'storaged/auth/ticketing_test' for name in REACH})
MUTANTS.update(REACH)
ASKED.update({name: 'storaged/core/auth/users_test' for name in PRIVILEGES})
MUTANTS.update(PRIVILEGES)
