/* Formats the headers of one tar member, in the pax format of POSIX. Only
 * records that both GNU tar and bsdtar read are used: SCHILY.xattr, SCHILY.acl
 * and GNU.sparse 1.0.
 *
 * libarchive reads backups, but cannot write them, because its writer does not
 * keep names as bytes. It declares names UTF-8, so that bsdtar merges two that
 * differ only in normalisation. It also changes the names of extended
 * attributes ("a b" to "a%20b").
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_TAR_HEAD_H
#define RAFTFS_CLIENT_CLI_BACKUP_TAR_HEAD_H

#include "client/cli/backup/manifest.h"

#define TAR_BLOCK_BYTES 512u

struct tar_member {
	const char *name; /* the member's path in the archive */
	const struct manifest_entry *entry;
	/* For a hard link, the name of the linked member; else NULL. */
	const char *link;
	/* The ranges that have data, if the file has holes; else NULL. */
	const struct raftfs_stretch *stretches;
	size_t stretch_count;
};

/* Returns all headers that come before the member's data, in whole blocks, or
 * NULL if memory is lacking. The caller frees them. */
char *tar_head_format(const struct tar_member *member, size_t *bytes);

/* Returns true if this header's checksum is right, and has the notation that
 * tar_head_format() uses. */
bool tar_head_is_sound(const char block[TAR_BLOCK_BYTES]);

/* The mtime field of a header, in seconds. */
uint64_t tar_head_mtime(const char block[TAR_BLOCK_BYTES]);

/* The number of zeros that fill the last block after `bytes` bytes of data. */
static inline size_t tar_padding(uint64_t bytes)
{
	return (size_t)(-bytes % TAR_BLOCK_BYTES);
}

#endif
