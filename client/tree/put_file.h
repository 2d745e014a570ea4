/* Copies one file to one name. Source and destination may each be on this host
 * or in the cluster (STORAGE.md, C3 and C4).
 *
 * The name keeps its old file until the copy is complete. As with cp(1), the
 * caller must be allowed to write an old regular file. That file's owner, ACL,
 * extended attributes and other names stay. There are three methods:
 *
 *  - put: the cluster replaces a file of up to RAFTFS_WINDOW_BYTES in one step.
 *  - rename: a temporary copy gets the old file's attributes, then its name.
 *  - overwrite: if a new inode cannot replace the old one, the complete
 *    temporary copy is copied into the old inode. Only SIGKILL or a failure
 *    interrupts that.
 *
 * Anything else that has the name is replaced, except a directory or a device.
 */
#ifndef RAFTFS_CLIENT_TREE_PUT_FILE_H
#define RAFTFS_CLIENT_TREE_PUT_FILE_H

#include "client/tree/handle.h"

struct put_file_order {
	/* The source: a regular file or a stream that is open for reading, or a
	 * file of any other type but a directory. A stream has no mode or times
	 * to copy. */
	const struct handle *from;
	const struct handle *dir;
	const char *name;
	/* The file that has the name now; not open if there is none. */
	const struct handle *old;
	bool copies_times;
	/* applied to the mode of a new file whose source is a stream */
	uint32_t umask;
	/* A progress counter to which the copied bytes are added. */
	_Atomic uint64_t *done_bytes;
	/* Result: the error came from the source, not from the destination. */
	bool source_failed;
};

/* Makes those checks of put_file_run() that change nothing. */
RFS_MUST_USE enum rfs_err put_file_check(const struct put_file_order *order);
RFS_MUST_USE enum rfs_err put_file_run(struct put_file_order *order);

/* Returns the permission bits that a copy of `from` gets; *copy has the copy's
 * owner and group. As with cp -p, the set-id bits are kept only if that owner
 * or group is the same as the source's. */
uint32_t put_file_mode(const struct raftfs_attr *from,
		       const struct raftfs_attr *copy);

/* Gives the copy the mode that put_file_mode() returns, and with copies_times
 * the times of `from`. Attributes that are already equal are not set. */
RFS_MUST_USE enum rfs_err put_file_attributes(struct handle *copy,
					      const struct raftfs_attr *from,
					      bool copies_times);

/* Overwrites the existing inode `to` with the content of `from`, and leaves it
 * without set-id bits. Termination signals are delayed until the copy ends. If
 * possible, a lack of space is reported before anything changes. */
RFS_MUST_USE enum rfs_err put_file_overwrite(const struct handle *from,
					     struct handle *to);

/* Returns ACCESS if another user could have put the existing file `old` into a
 * directory such as /tmp, in order to receive the data. Linux has that rule for
 * open(2): fs.protected_regular. */
RFS_MUST_USE enum rfs_err put_file_check_sticky(const struct handle *dir,
						const struct handle *old);

#endif
