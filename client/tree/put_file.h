/* Copies one file to one name, in any direction (STORAGE.md, C3 and C4).
 *
 * The name keeps its old file until the copy is complete. As with cp(1), the
 * caller must be allowed to write an old regular file, and that file's owner,
 * ACL, extended attributes and other names stay. There are three ways to that:
 *
 *  - put: the cluster replaces up to one window in one step.
 *  - rename: a draft gets the old attributes, then the name.
 *  - overwrite: if a new inode cannot stand for the old one, the complete draft
 *    is copied into the old inode. Only SIGKILL or a failure interrupts that.
 *
 * Anything else that has the name is replaced, except a directory or a device.
 */
#ifndef RAFTFS_CLIENT_TREE_PUT_FILE_H
#define RAFTFS_CLIENT_TREE_PUT_FILE_H

#include "client/tree/handle.h"

struct put_file_order {
	/* A regular file or a stream that is open to read, or any other type
	 * but a directory. A stream has no mode or times to copy. */
	const struct handle *from;
	const struct handle *dir;
	const char *name;
	/* The file that has the name now; not open if there is none. */
	const struct handle *old;
	bool copies_times;
	uint32_t umask;		      /* for a new file from a stream */
	_Atomic uint64_t *done_bytes; /* counts up as bytes arrive */
	/* Result: the error came from the source, not from the destination. */
	bool source_failed;
};

/* Makes those checks of put_file_run() that change nothing. */
RFS_MUST_USE enum rfs_err put_file_check(const struct put_file_order *order);
RFS_MUST_USE enum rfs_err put_file_run(struct put_file_order *order);

/* The permissions of `from` for a copy with the owner in `copy`. As with cp -p,
 * set-id bits stay only with the owner and group that they were meant for. */
uint32_t put_file_mode(const struct raftfs_attr *from,
		       const struct raftfs_attr *copy);

/* Sets the mode of put_file_mode(), and with copies_times the times, where they
 * differ. */
RFS_MUST_USE enum rfs_err put_file_attributes(struct handle *copy,
					      const struct raftfs_attr *from,
					      bool copies_times);

/* Give `to` the content of `from` in place, without set-id bits. Signals are
 * delayed until the copy ends. Lack of room is found before anything changes,
 * if possible. */
RFS_MUST_USE enum rfs_err put_file_overwrite(const struct handle *from,
					     struct handle *to);

/* ACCESS if another user could have put `old` into a directory such as /tmp to
 * receive the data. Linux has that rule for open(2): fs.protected_regular. */
RFS_MUST_USE enum rfs_err put_file_check_sticky(const struct handle *dir,
						const struct handle *old);

#endif
