/* The files on which a program has locks, each with the session of these locks.
 * That session is called the file's *fence*.
 *
 * Every change of such a file names that session (exchange_bind()), and the
 * cluster refuses the commands of a session that has ended. So no change takes
 * effect after the locks have passed to another program (rule F19).
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_FENCES_H
#define RAFTFS_CLIENT_LIB_CORE_FENCES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/table.h"

/* Stored in place of a file's session to make every change of that file fail.
 */
#define FENCES_SHUT   UINT64_MAX
#define FENCES_REASON "the locks of the file ended with their session"

/* Maps each locked file to the session of its locks, the file's fence. A zeroed
 * struct is empty. */
struct fences {
	struct table files;  /* by inode number */
	uint64_t latest;     /* the highest session id stored so far */
	size_t latest_count; /* number of files of the session `latest` */
};

void fences_fini(struct fences *fences);

/* Records that the file's locks belong to `session`. May return NOMEM, but
 * never for a file that is already in the table. */
RFS_MUST_USE enum rfs_err fences_set(struct fences *fences, uint64_t ino,
				     uint64_t session);
void fences_remove(struct fences *fences, uint64_t ino);

/* Call when a later session has got the file's locks back. If the file is in
 * the table, its entry changes to that session. */
void fences_move(struct fences *fences, uint64_t ino, uint64_t session);

/* Returns the session of the file's locks, or 0 if the file is not in the
 * table. */
uint64_t fences_get(const struct fences *fences, uint64_t ino);

/* Returns true if the locks of any file belong to another session than
 * `session`, the one in use. Changes of such a file fail. */
bool fences_any_shut(const struct fences *fences, uint64_t session);

#endif
