/* An inode: what stat() shows of a file, and a little more. */
#ifndef RAFTFS_STORAGED_CORE_RECORD_INODE_H
#define RAFTFS_STORAGED_CORE_RECORD_INODE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"
#include "storaged/core/record/kv.h"

#define INODE_ROOT	  UINT64_C(1)
#define INODE_NAME_MAX	  255u
#define INODE_SYMLINK_MAX 4095u
/* the most hard links of a non-directory */
#define INODE_LINKS_MAX	      65000u
#define INODE_SIZE_MAX	      (UINT64_C(1) << 50)
#define INODE_XATTR_NAME_MAX  255u
#define INODE_XATTR_VALUE_MAX (64u * 1024u)
/* The limit for the names and values of all extended attributes of one inode
 * together. */
#define INODE_XATTRS_MAX_BYTES (128u * 1024u)

/* File types, as in st_mode. The pure core does not include <sys/stat.h>. */
#define INODE_TYPE_MASK	   0170000u
#define INODE_TYPE_SOCKET  0140000u
#define INODE_TYPE_SYMLINK 0120000u
#define INODE_TYPE_REGULAR 0100000u
#define INODE_TYPE_BLOCK   0060000u
#define INODE_TYPE_DIR	   0040000u
#define INODE_TYPE_CHAR	   0020000u
#define INODE_TYPE_FIFO	   0010000u
#define INODE_SETUID	   0004000u
#define INODE_SETGID	   0002000u
#define INODE_GROUP_EXEC   0000010u
#define INODE_PERM_MASK	   0007777u

/* Traits are flags for further properties, mostly of permissions. They are
 * stored in the upper half of the mode's field. */
#define INODE_HAS_ACL	      (1u << 0)
#define INODE_HAS_DEFAULT_ACL (1u << 1)
#define INODE_HAS_CAPS	      (1u << 2) /* file capabilities */
/* The file was made with O_TMPFILE. It never had a name, and may get one. */
#define INODE_IS_UNNAMED (1u << 3)
/* Data that a program wrote through a mapping was lost. Any hole may stand for
 * that data, so reads of holes fail until a writer accepts the loss (Q14). */
#define INODE_HAS_LOSS	 (1u << 4)
#define INODE_TRAITS_ALL 0x1fu

/* A change of content whose extents are not all in place yet (shown.h). Offsets
 * [from, to) of the file show what the map has `shift` bytes further on. Other
 * extents in that range of the map are dead, and still count as allocated.
 *
 *	INODE_REMAP_ASIDE   the range was cut out or overwritten; its new
 *			    extents are stored beyond the end of any file
 *	less, but above 0   `shift` bytes were removed at `from`
 *	below 0		    a hole of that size was put in at `from`
 */
struct inode_remap {
	uint64_t from;
	uint64_t to; /* 0 if no change is unfinished */
	int64_t shift;
};

#define INODE_REMAP_ASIDE ((int64_t)(2 * INODE_SIZE_MAX))

struct inode {
	uint64_t ino;
	uint32_t mode; /* type and permissions */
	/* Number of names; for a directory 2 + its subdirectories. 0 for an
	 * inode that is unlinked but may still be open. */
	uint32_t nlink;
	uint32_t uid;
	uint32_t gid;
	uint64_t traits; /* INODE_HAS_... */
	uint64_t rdev;
	uint64_t size_bytes; /* for a directory, its number of names */
	/* The sum of the extents' lengths. st_blocks is this / 512, rounded
	 * up. */
	uint64_t allocated_bytes;
	int64_t atime_ns;
	int64_t mtime_ns;
	int64_t ctime_ns;
	uint64_t version; /* log index of the last visible change */
	union {
		/* The parent of a directory. The root is its own parent. */
		uint64_t parent;
		/* For a regular file whose last change was a write with
		 * COMMAND_IF_ALONE: a hash of that write's session and
		 * base_version. Otherwise 0. */
		uint64_t series;
	};
	/* The number of the map that has a regular file's extents
	 * (chunkmap.h). */
	uint64_t map;
	/* Number of sessions that have it open, and so keep it from being
	 * deleted. */
	uint32_t pins;
	/* Bytes of the names and values of all extended attributes. */
	uint32_t xattr_bytes;
	/* The number of the directory quota that the inode counts for
	 * (quota_usage.h), or 0. */
	uint64_t quota;
	struct inode_remap remap;
};

/* Loads an inode, also one that is unlinked but still open. Returns NOENT if
 * there is no such inode; any other error means that the key-value engine
 * failed. */
RFS_MUST_USE enum rfs_err inode_load(struct kv *kv, uint64_t ino,
				     struct inode *inode);
void inode_save(struct kv *kv, const struct inode *inode);
void inode_erase(struct kv *kv, uint64_t ino);

/* Encode or decode an inode in INODE_IMAGE_BYTES. The image lacks the inode's
 * number, quota and remap. */
#define INODE_IMAGE_BYTES 96u
void inode_write(struct writer *w, const struct inode *inode);
void inode_read(struct reader *r, uint64_t ino, struct inode *inode);

/* Clear set-uid of a regular file, as a change of its content or owner must.
 * Also clear set-gid if the group may execute the file; otherwise that bit
 * means mandatory locking. */
void inode_drop_privileges(struct inode *inode);

static inline bool inode_is(const struct inode *inode, uint32_t type)
{
	return (inode->mode & INODE_TYPE_MASK) == type;
}

#endif
