/* The handles that the kernel has of open files and directories (fi->fh).
 *
 * A handle names a record of the shared state, so it keeps its meaning in the
 * next process. No handle is used twice. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_OPENS_H
#define RAFTFS_CLIENT_MOUNT_BASE_OPENS_H

#include "client/mount/base/mountstate.h"

/* Of `open`, object, ino, flags, opener, opened_by and is_dir count. 0: there
 * is no room. */
uint64_t opens_add(const struct mountstate_open *open);
void opens_remove(uint64_t handle);

/* No handle so far is above this number, and all later ones are. */
uint64_t opens_last_handle(void);

/* NULL: it is closed. Only a repeated release can name such a handle. */
struct mountstate_open *opens_find(uint64_t handle);

static inline void *opens_object(uint64_t handle)
{
	const struct mountstate_open *record = opens_find(handle);

	return record != NULL ? record->object : NULL;
}

/* For a file that another thread may close. False: it is closed. */
bool opens_describe(uint64_t handle, uint64_t *ino, int32_t *opener);

/* Calls visit() for each description. None is removed meanwhile. */
void opens_visit(void (*visit)(void *ctx, struct mountstate_open *open),
		 void *ctx);

/* After requests_resume(): takes back what the kernel got no reply for. The
 * caller then makes an object for each record. */
void opens_resume(void);

#endif
