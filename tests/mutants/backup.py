"""Rules that backups rest on."""

MUTANTS = {
    'view-keeps-chunks': ('storaged/data/chunk_gc.c',
                          'if (give_to_hold(gc, freed))', 'if (false)'),
    'view-needs-all-data': ('storaged/server/backup_view.c',
                            'may_lack || is_whole(deps)', 'may_lack || is_whole(deps) || true'),
    'view-of-this-connection': ('storaged/server/backup_view.c',
                                'if (!client->view || client->view->index != '
                                'request->message->view) {',
                                'if (!client->view) {'),
    'view-in-its-time': ('storaged/server/backup_view.c',
                         'return view ? lmdbkv_begin_read(view->env, kv)',
                         'return false ? lmdbkv_begin_read(view->env, kv)'),
    'view-recalls-holds': ('storaged/server/backup_view.c',
                           'opening->complete = !recalls_older(deps->recalls, '
                           '&kv, opening->index);',
                           'opening->complete = true;'),
    'view-after-holds': ('storaged/server/backup_view.c',
                         'if (opening->complete) '
                         'opening->index = state_applied(deps->state);',
                         ''),
}

ASKED = {name: 'storaged/server/backup_view_test' for name in MUTANTS}

FILES = {
    'backup-member-alone': ('client/cli/backup/tar_in.c',
                            '? read_data(archive, entry, take, ctx)',
                            '? read_data(archive, entry, take, ctx) && backup_in_is_sound(in)'),
    'backup-own-index': ('client/cli/backup/backup_in.c',
                         'first_crc64 == seal->first_crc64', 'true'),
    'backup-end-checksum': ('client/cli/backup/backup_in.c',
                            'checksum == backup_end_checksum(tail + 512)', 'true'),
    'backup-content-hash': ('client/cli/backup/tar_in.c',
                            'memcmp(sha256, entry->sha256, sizeof(sha256)) == 0',
                            'true'),
    'backup-new-file': ('client/cli/backup/backup_file.c',
                        'enum rfs_err err = remove_leftover(dir, name); '
                        'if (err == RFS_ERR_OK)',
                        'enum rfs_err err = dir->ops->open(dir, name, NULL, '
                        'HANDLE_WRITE, &out->file); if (err != RFS_ERR_OK)'),
}
TARGETS = {
    'restore-same-backup': ('client/cli/backup/restore_target.c',
                            'if (strcmp(is, mark_of(target, stage, want)) == 0)',
                            'if (*is == *mark_of(target, stage, want))'),
    'restore-private': ('client/cli/backup/restore_target.c',
                        '(dir->attr.uid != dir->who.uid || '
                        '(dir->attr.mode & 077) != 0)', 'false'),
    'restore-empty-when-private': ('client/cli/backup/restore_target.c',
                                   'err == RFS_ERR_OK && !is_empty(&target->dir)',
                                   'false'),
}
CHAINS = {
    'backup-span-hash': ('client/cli/backup/backup_content.c',
                         'memcmp(sha256, span->sha256, sizeof(sha256)) == 0', 'true'),
    'backup-chain-base': ('client/cli/backup/manifest.c',
                          'head->follows_crc64 == base->file_crc64', 'true'),
    'backup-chain-tree': ('client/cli/backup/backup_set.c',
                          'inventory_checksum(set->map) == head->tree_crc64', 'true'),
}
MUTANTS.update(FILES | TARGETS | CHAINS)
ASKED.update({name: 'client/cli/backup/inventory_test' for name in CHAINS})
ASKED.update({name: 'client/cli/backup/backup_test' for name in FILES})
ASKED.update({name: 'client/cli/backup/restore_target_test' for name in TARGETS})

OWNERS = {
    'directory-needs-heir': ('client/cli/backup/backup_owner.c',
                             'if (!facts->is_heir)', 'if (false)'),
    'directory-owner-runs': ('client/cli/backup/backup_owner.c',
                             'if (facts->answer == BACKUP_OWNER_USES)', 'if (false)'),
    'directory-owner-seen': ('client/cli/backup/backup_owner.c',
                             'MAX(label->seen_ns, facts->last_backup_ns)',
                             'facts->last_backup_ns'),
    'directory-returns-soon': ('client/cli/backup/backup_owner.c',
                               'label->formers[i] == lineage && may_return(label, now_ns)',
                               'label->formers[i] == lineage && now_ns != 0'),
    'directory-returns-once': ('client/cli/backup/backup_owner.c',
                               'label->former_count = former;',
                               'label->formers[former] = label->lineage;'),
    'label-stops-old-release': ('client/cli/backup/backup_label.c',
                                'backup_retention_has_periods(&rules)',
                                '!backup_retention_has_periods(&rules)'),
}
RETENTION = {
    'retention-keeps-bases': ('client/cli/backup/backup_retention.c',
                              'for (size_t i = chain_start(items, at); i <= at; i++)',
                              'for (size_t i = at; i <= at; i++)'),
    'retention-counts-sound': ('client/cli/backup/backup_retention.c',
                               'if (left->is_sound != right->is_sound)', 'if (false)'),
    'retention-reads-first': ('client/cli/backup/backup_retention.c',
                              'items[first->at].is_relied_on = true;', '(void)first;'),
    'retention-wrong-clock': ('client/cli/backup/backup_retention.c',
                              'place->start_sec > present_sec', 'present_sec < 0'),
    'retention-leaves-large': ('client/cli/backup/backup_retention.c',
                               'keep_with_bases(items, count - 2);', '(void)items;'),
    'successor-own-chain': ('client/cli/backup/backup_retention.c',
                            'last->number < rules->first_own', 'false'),
    'successor-holds-backups': ('client/cli/backup/backup_retention.c',
                                'now_sec < rules->held_until_sec', 'now_sec < 0'),
    'retention-holds-base': ('client/cli/backup/backup_retention.c',
                             'keep_with_bases(items, i);', '(void)items;'),
    'retention-sees-lost-work': ('client/cli/backup/backup_retention.c',
                                 'subtract(&next, &complete);', 'subtract(&next, &complete); next = incomplete;'),
}
MUTANTS.update(OWNERS | RETENTION)
ASKED.update({name: 'client/cli/backup/backup_owner_test' for name in OWNERS})
ASKED.update({name: 'client/cli/backup/backup_retention_test' for name in RETENTION})
