/* The dirty page that makes sync(2) and syncfs(2) wait for the mount (rule M14,
 * MOUNT.md).
 *
 * The mount stands on a loop device, and both calls write the dirty pages of
 * that device back and wait for them. The write arrives at a process of the
 * mount, the syncer (setup/syncer.h), which answers it after a commit. So a
 * page must be dirty before a program learns that an unsent change is done:
 *
 *	mount:   record the change -> sync_page_dirty() -> reply
 *	syncer:  sync_page_written() -> commit all recorded changes -> answer
 *
 * If sync_page_dirty() finds that the write of the present page has not arrived
 * yet, the commit for that write covers the change. Otherwise it dirties the
 * next page. It must not take the same page again: a sync may have locked that
 * page, and wait for the syncer.
 *
 * Thread-safe. Without a loop device, no function has an effect.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_SYNC_PAGE_H
#define RAFTFS_CLIENT_MOUNT_BASE_SYNC_PAGE_H

#include <stdbool.h>
#include <stdint.h>

/* The pages lie so far apart that no folio and no write has two of them. */
#define SYNC_PAGE_GAP_BYTES    (UINT64_C(4) << 20)
#define SYNC_PAGE_COUNT	       64u
#define SYNC_PAGE_DEVICE_BYTES (SYNC_PAGE_COUNT * SYNC_PAGE_GAP_BYTES)

/* The values of mountstate_sync.end. */
enum sync_page_end {
	SYNC_PAGE_SERVING,
	/* The kernel has unmounted. Its last write must not wait, because
	 * umount(8) has its own limits for the commit. */
	SYNC_PAGE_UNMOUNTED,
	SYNC_PAGE_ABORTED, /* by a signal or a forced unmount */
};

/* Returns true if a sync must not just succeed: the mount has unsent changes,
 * has stopped, or has open files whose mappings may be dirty. */
bool sync_page_is_needed(void);

/* Makes sure that the next sync asks the syncer. It makes a system call only
 * once for each write-back. */
void sync_page_dirty(void);
void sync_page_dirty_if_needed(void);

/* Makes the next syncfs(2) fail, because written data is lost. */
void sync_page_note_loss(void);

/* Only the first call counts. */
void sync_page_end(enum sync_page_end end);

/* --- for the syncer --- */

/* Call when the write of the page at `offset` has arrived. */
void sync_page_written(uint64_t offset);

/* Call if a write may have failed before it arrived. */
void sync_page_doubt(void);

/* The kernel keeps the error of a write for the next syncfs(2). This drops it.
 */
void sync_page_forget_error(void);

#endif
