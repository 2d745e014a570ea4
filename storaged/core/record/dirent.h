/* Names in directories: found by name, listed by cookie.
 *
 * A name has two records.  (directory, name) answers lookups; (directory,
 * cookie) is the name's place in listings, and never changes. Cookies come from
 * the log index and are never reused. So a listing can continue after its last
 * cookie, whatever happened meanwhile.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_DIRENT_H
#define RAFTFS_STORAGED_CORE_RECORD_DIRENT_H

#include "storaged/core/apply.h"

struct dirent_place {
	uint64_t ino;
	uint64_t cookie;
	uint32_t type;
};

/* Looks a name up in the directory `parent`. Returns NOENT if it does not
 * exist. */
RFS_MUST_USE enum rfs_err dirent_find(struct kv *kv, uint64_t parent,
				      struct bytes name,
				      struct dirent_place *place);

/* Adds a name, which must not exist yet. Its position in listings (its cookie)
 * comes from the log entry's index. */
void dirent_add(struct apply *a, uint64_t parent, struct bytes name,
		const struct inode *inode);

/* Makes the name refer to `inode`. The name keeps the position in listings that
 * place->cookie gives. */
void dirent_point(struct apply *a, uint64_t parent, struct bytes name,
		  const struct dirent_place *place, const struct inode *inode);

void dirent_remove(struct apply *a, uint64_t parent, struct bytes name,
		   const struct dirent_place *place);

/* Decodes the value of a KEY_COOKIE record, which listings read: inode number,
 * file type, then the name. */
RFS_MUST_USE enum rfs_err dirent_decode(struct kv *kv, struct bytes value,
					struct dirent_place *place,
					struct bytes *name);

/* The state of a scan over the names of one directory, or of all directories.
 * Finding an inode's names needs such a scan, because no record leads from an
 * inode to its names. Begin with dir = only_dir and cookie = 0. */
struct dirent_scan {
	uint64_t only_dir;    /* the directory to scan; 0 for all */
	uint64_t dir, cookie; /* the position of the next name */
};

/* Call take() for each name until it returns false; the next call begins with
 * that name again. take() must not move the cursor. Returns true if the scan
 * has ended, or the engine has failed. */
bool dirent_scan(struct kv *kv, struct dirent_scan *scan,
		 bool (*take)(void *ctx, uint64_t dir, struct bytes name,
			      uint64_t ino),
		 void *ctx);

#endif
