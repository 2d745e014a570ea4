/* The handles that the kernel has of open files and directories (fi->fh).
 *
 * A handle names a record of the shared state, so it keeps its meaning in the
 * next process. No handle is used twice. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_OPENS_H
#define RAFTFS_CLIENT_MOUNT_BASE_OPENS_H

#include "client/mount/base/mountstate.h"

/* Adds a record, and returns its handle; 0 if there is no room. Only the fields
 * object, ino, flags, opener, dir_opener, opened_by, program_use, is_direct and
 * is_dir of *open are used. */
uint64_t opens_add(const struct mountstate_open *open);
void opens_remove(uint64_t handle);

/* Returns the newest handle so far. All later handles are greater. */
uint64_t opens_last_handle(void);

/* Returns the handle's record, or NULL if the handle is closed. A closed handle
 * occurs only when a RELEASE is repeated after a restart. */
struct mountstate_open *opens_find(uint64_t handle);

static inline void *opens_object(uint64_t handle)
{
	const struct mountstate_open *record = opens_find(handle);

	return record != NULL ? record->object : NULL;
}

static inline int32_t opens_opener(const struct mountstate_open *open)
{
	return open->is_dir ? open->dir_opener : open->opener;
}

/* Gets the inode and the opening process of a handle, even if another thread
 * may be closing it. Returns false if the handle is closed. */
bool opens_describe(uint64_t handle, uint64_t *ino, int32_t *opener);

/* Calls visit() for each open file description. No description is removed until
 * this function returns. */
void opens_visit(void (*visit)(void *ctx, struct mountstate_open *open),
		 void *ctx);

/* Call after requests_resume(). Removes the records of opens to which the
 * kernel got no reply. The caller then sets `object` in each remaining record.
 */
void opens_resume(void);

#endif
