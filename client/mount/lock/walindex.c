/* Recognizing the index of a SQLite database in WAL mode. */
#include "client/mount/lock/walindex.h"

#include <byteswap.h>

#define FIRST_LOCK_BYTE 120u
#define OPEN_LOCK_BYTE	128u
#define INDEX_VERSION	3007000u /* in the byte order of its host */

static bool is_index_lock(const struct lock *lock)
{
	return lock->kind == LOCK_RANGE && lock->first >= FIRST_LOCK_BYTE &&
	       lock->last <= OPEN_LOCK_BYTE;
}

enum rfs_err walindex_is_foreign(const struct locks_of *of,
				 const struct lock *lock, bool *foreign)
{
	const struct lock any_connection = {
		.first = OPEN_LOCK_BYTE,
		.last = OPEN_LOCK_BYTE,
		.exclusive = true,
	};
	struct lock other;
	uint32_t version = 0;
	size_t got;
	bool found;

	*foreign = false;
	if (!is_index_lock(lock))
		return RFS_ERR_OK;
	enum rfs_err err = locks_test(of, &any_connection, &other, &found);

	if (!found || other.session == of->session || !is_index_lock(&other))
		return err;
	err = raftfs_read(of->fs, of->ino, 0, &version, sizeof(version), &got);
	*foreign = err == RFS_ERR_OK && (version == INDEX_VERSION ||
					 version == bswap_32(INDEX_VERSION));
	return locks_is_outage(err) ? err : RFS_ERR_OK;
}
