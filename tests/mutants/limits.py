"""Rules that keep one user from taking a whole node."""

MUTANTS = {
    'share-of-a-user': ('storaged/auth/user_limits.c',
                        'return !exceeds_own(share, kind, more) && !exceeds(',
                        'return !exceeds('),
    'share-of-root': ('storaged/auth/user_limits.c',
                      'share->uid == 0 ? total : total - total / ROOTS_PART',
                      'total'),
    'share-half-at-most': ('storaged/auth/user_limits.c',
                           'return limit.total / 2;', 'return limit.total;'),
    'share-begun-request': ('proto/conn.c',
                            'conn->begun_bytes = FRAME_HEAD_BYTES + '
                            'head->body_bytes;', ';'),
    'share-answer-to-come': ('storaged/server/admission.c',
                             'request->bytes + answer_bytes(request->message)',
                             'request->bytes'),
    'share-known-sessions': ('storaged/server/admission.c',
                             'if (!share_is_counted(share, kind)) '
                             'count_user(deps, request, now_ns);', ''),
    'turns-of-a-user': ('storaged/auth/fair_queue.c',
                        'user->under_way < FAIR_QUEUE_PER_USER', 'true'),
    'turns-no-recursion': ('storaged/auth/fair_queue.c',
                           'user->starting = true;', ';'),
    # Quotas count exactly, and no entry counts much.
    'quota-books-changes': ('storaged/core/apply.c',
                            'quota_usage_book_change(a, inode);', ';'),
    'quota-books-ends': ('storaged/core/tree/quota.c',
                         'quota_usage_book_end(a, ino);', ''),
    'quota-of-parent': ('storaged/core/tree/quota.c',
                        'return a->meta.quota_count ? '
                        'quota_usage_number(a->kv, parent) : 0;', 'return 0;'),
    'quota-border': ('storaged/core/tree/quota.c',
                     '!may_cross(a, inode, parent)) return RFS_ERR_XDEV;',
                     '!may_cross(a, inode, parent)) return RFS_ERR_OK;'),
    'quota-overwrite': ('storaged/core/tree/quota.c',
                        'old = covered(', 'old = 0 * covered('),
    'quota-in-steps': ('storaged/core/tree/quota.c',
                       'while (limit > 0 && count_name(a, ino, &walk)) '
                       'limit--;',
                       'while (count_name(a, ino, &walk)) ;'),
    'quota-user-looked-at': ('storaged/core/record/quota_usage.c',
                             'if (kind == QUOTA_USAGE_USER && '
                             'ino >= ledger.uncounted) return;', ''),
    # F28: quotas count all that an inode stores, and wait for removed files.
    'quota-xattrs': ('storaged/core/record/quota_usage.c',
                     'weight.bytes += inode->xattr_bytes;', ''),
    'quota-recount': ('storaged/core/tree/quota.c',
                      'quota_usage_book_recount(a, &inode);', ''),
    'quota-recount-passed': ('storaged/core/record/quota_usage.c',
                             'inode->ino < a->meta.recounted_below',
                             'a->meta.bounded'),
    'quota-waits': ('storaged/core/tree/quota.c',
                    'apply_wait(a, MACHINE_WAIT_ROOM)', 'RFS_ERR_DQUOT'),
    'quota-open-orphan': ('storaged/core/record/quota_usage.c',
                          '&& inode->pins == 0', ''),
    'quota-patience': ('storaged/core/record/quota_usage.c',
                       '<= QUOTA_USAGE_PATIENCE_NS', '<= 9 * QUOTA_USAGE_PATIENCE_NS'),
    # F26: no entry does much.
    'bounds-change': ('storaged/core/record/chunkmap.c',
                      'a->meta.bounded ? CHUNKMAP_CHANGE_MAX : UINT32_MAX',
                      'UINT32_MAX'),
    'bounds-move': ('storaged/core/record/chunkmap.c',
                    'remap_some(a, inode, CHUNKMAP_CHANGE_MAX);',
                    'remap_some(a, inode, UINT32_MAX);'),
    'bounds-discard': ('storaged/core/apply.c', 'a->discard_count++;', ''),
    'bounds-passes': ('storaged/core/tree/content.c',
                      'past->extent_passes_left = PASSES_MAX;', ';'),
    'bounds-covered': ('storaged/core/tree/quota.c',
                       'count++ == COVERED_MAX', 'count++ == UINT32_MAX'),
    # F27: a remap is not visible.
    'remap-shown': ('storaged/core/record/shown.c',
                    'if (!remap->to) return chunkmap_seek(',
                    'if (true) return chunkmap_seek('),
    'remap-waits': ('storaged/core/record/chunkmap.c',
                    '(from < inode->remap.to && inode->remap.from < to) ||',
                    ''),
    'remap-batch': ('storaged/core/batch.c',
                    'count_parts(a, late, a->part); return err;', 'return err;'),
    'session-ends-in-steps': ('storaged/core/session/orphans.c',
                              'if (*budget == 0) return false;', ''),
}

ASKED = {name: 'storaged/server/admission_test' for name in MUTANTS}
ASKED['share-begun-request'] = 'proto/conn_test'
ASKED['share-of-root'] = 'storaged/auth/user_limits_test'
ASKED['share-half-at-most'] = 'storaged/auth/user_limits_test'
ASKED.update({name: 'storaged/core/tree/quota_test' for name in MUTANTS
              if name.startswith('quota-')})
ASKED.update({name: 'storaged/core/bounds_test' for name in MUTANTS
              if name.startswith('bounds-')})
ASKED.update({name: 'storaged/core/record/shown_test' for name in MUTANTS
              if name.startswith('remap-')})
ASKED['turns-of-a-user'] = 'storaged/auth/fair_queue_test'
ASKED['turns-no-recursion'] = 'storaged/auth/fair_queue_test'
ASKED['session-ends-in-steps'] = 'storaged/core/session/sessions_test'
