"""The write cache and file delegations (Q1 to Q9)."""

RANGESET = 'client/mount/core/rangeset.c'
DELEG = 'client/mount/core/file_deleg.c'
CACHE = 'client/mount/file/write_cache.c'
QUEUE = 'client/mount/file/write_queue.c'
BATCH = 'client/mount/file/write_batch.c'
FILES = 'client/mount/file/files.c'
HEADROOM = 'client/mount/file/headroom.c'
SAVED = 'client/mount/base/saved_changes.c'
PAGES = 'client/mount/cache/page_cache.c'
COMMAND = 'storaged/core/command.c'
CHUNKMAP = 'storaged/core/record/chunkmap.c'
CONTENT = 'storaged/core/tree/content.c'
LEASES = 'storaged/core/session/leases.c'
HOLDS = 'storaged/core/session/delegations.c'
CONFLICTS = 'storaged/core/coherence/conflicts.c'

# The mutants, by the test that must fail.
BY_TEST = {
    'client/mount/core/rangeset_test': {
        'rangeset-crosses-window': (RANGESET, 'offset > window ? offset - 1 : offset', 'offset ? offset - 1 : 0'),
        'rangeset-batch-too-long': (RANGESET, 'taken->count < COMMAND_RANGES_MAX &&', ''),
    },
    'client/mount/core/file_deleg_test': {
        'file-deleg-trusted-for-ever': (DELEG, '|| now_ns >= file->until_ns)', ')'),
        'file-deleg-recalled-renewed': (DELEG, 'else if (!reply->lease_recalled)', 'else'),
        'file-deleg-broken-renewed': (DELEG, 'if (reply->value == 0)', 'if (false)'),
        'file-deleg-return-overtakes': (DELEG, 'if (file->state != FILE_DELEG_TAKING)', ''),
        'file-deleg-end-overtakes': (DELEG, '&& !has_state(deleg, FILE_DELEG_TAKING)', ''),
        'file-deleg-early-recall-lost': (DELEG, '&& !file->is_contended', ''),
        'file-deleg-unknown-kept': (DELEG, '|| err == RFS_ERR_UNKNOWN', ''),
        'file-deleg-no-rest': (DELEG, 'deleg->not_before_ns = now_ns + FILE_DELEG_REST_NS;', ';'),
    },
    'client/mount/file/write_cache_test': {
        'cache-overlap-unordered': (BATCH, '|| rangeset_overlap(&a->ranges.set, &b->ranges.set)', ''),
        'cache-refused-deposit-fails': (QUEUE, 'falls_back(&batch->write, err) ||', ''),
        'cache-leaves-holes': (CACHE, 'rangeset_run_start(dirty, index)', 'offset'),
        'cache-file-bytes': (CACHE, 'dirty->bytes > WRITE_CACHE_FILE_BYTES ||', ''),
        'cache-file-ranges': (CACHE, '|| dirty->count > WRITE_CACHE_FILE_RANGES', ''),
        'cache-mount-bytes': (CACHE, '<= WRITE_CACHE_MOUNT_BYTES', '<= INT64_MAX'),
        'cache-view-lacks-sent': (CACHE, '&& add_to_view(view, &batch->ranges.set, batch->write.is_mapped)',
                                  ''),
        'cache-view-sent-append': (CACHE, 'if (!batch->write.append) return batch', 'if (true) return batch'),
        'cache-view-unstamped': (CACHE, 'shows = cache->queue.sends_stamps &&', 'shows ='),
        'cache-stamp-goes-back': (CACHE, 'MAX(write->stamp_ns, cache->stamp_ns + 1)', 'write->stamp_ns'),
    },
    'client/mount/file/write_queue_test': {
        'cache-refusal-takes-all': (QUEUE, '|| write_batch_is_divisible(batch)', ''),
        'cache-overtaken-sent': (CACHE, 'if (fences) {', 'if (false) {'),
        'cache-closed-file-goes': (FILES, 'file->users > 0 || write_cache_since(&file->cache) != 0',
                                   'file->users > 0'),
        'cache-room-ignores-dirty': (HEADROOM, 'held_bytes + bytes <= share_bytes', 'bytes <= share_bytes'),
        'cache-room-displaced': (HEADROOM, '|| may_displace', '|| (may_displace && false)'),
        'saved-data-unchecked': (SAVED, 'change->checksum == checksum(change, change->serial) &&', ''),
        'saved-change-missing': (SAVED, 'count >= checked_word_get(list.count)', 'true'),
        'saved-append-twice': (BATCH, '.saved = &changes->call,', ''),
    },
    'client/mount/cache/page_cache_test': {
        'holder-keeps-old-pages': (PAGES, '!shrinks && known->version >= version', '!shrinks'),
    },
    'storaged/core/command_test': {
        'file-return-old-format': (COMMAND, '(command->flags & COMMAND_HOLD_FILES)', 'false'),
    },
    'storaged/core/tree/write_ranges_test': {
        'ranges-overlap': (COMMAND, '|| range.offset < end', ''),
        'ranges-too-large': (COMMAND, 'range.offset > INODE_SIZE_MAX - range.bytes', 'false'),
        'ranges-without-content': (CONTENT, 'command_content_bytes(a->command) != span.bytes', 'false'),
        'ranges-pass-quota': (CONTENT, 'span.bytes - covered_bytes', '0'),
        'ranges-quota-twice': (CONTENT, 'span.bytes - covered_bytes', 'span.bytes'),
        'ranges-one-reference': (CHUNKMAP, 'if (next->chunk_offset > 0)', 'if (false)'),
        'ranges-pass-remap': (CHUNKMAP, 'range.offset < inode->remap.to && inode->remap.from < to', 'false'),
        'ranges-unbounded': (CHUNKMAP, '++count > CHUNKMAP_SCATTER_MAX', 'false'),
    },
    'storaged/core/session/file_holds_test': {
        'stamp-of-anybody': (CONTENT, 'command->session, command->ino, &files', 'command->session, 0, &files'),
        'stamp-far-ahead': (CONTENT, 'command->mtime_ns <= units_add_sat(a->file_ns, STAMP_AHEAD_NS) &&', ''),
        'file-hold-grows-recalled': (LEASES, 'if (files.recalled)', 'if (false)'),
        'file-hold-never-broken': (LEASES, '(hold->shared || hold->of_files)', 'hold->shared'),
        'file-hold-leaves-caches': (LEASES, 'apply_changed(a, inode.ino);', ''),
        'file-hold-of-reader': (LEASES, 'err = permissions_write(a->kv, &command->user, &inode);', ';'),
        'file-hold-unbounded': (LEASES, 'files.row_count >= LEASES_FILE_ROWS_MAX', 'false'),
        'file-hold-ends-by-silence': (HOLDS, 'if (hold->of_files) {', 'if (false) {'),
        'file-hold-as-directory': (HOLDS, '!hold->waits && !hold->of_files', '!hold->waits'),
    },
    'storaged/core/coherence/conflicts_test': {
        'file-hold-no-conflict': (CONFLICTS, 'case COMMAND_HOLD_FILE: touch(limbo, limbo->command.ino, TOUCH_ALL);',
                                  'case COMMAND_HOLD_FILE:'),
        'ranges-conflict-short': (CONFLICTS, 'span.from, span.to', 'span.from, span.from + span.bytes'),
    },
    'storaged/request/remote_test': {
        'remote-ranges-refused': ('storaged/request/remote.c', 'allowed.ranges = asked->ranges;', ''),
        'file-hold-read-only': ('proto/file_op.c', 'FILE_OP_REMOTE_WRITES | FILE_OP_ON_OPEN_FILE',
                                'FILE_OP_ON_OPEN_FILE'),
    },
}

MUTANTS = {name: mutant for mutants in BY_TEST.values() for name, mutant in mutants.items()}
ASKED = {name: test for test, mutants in BY_TEST.items() for name in mutants}
