/* The copies of a backup's index, which is its inventory and its manifest.
 *
 * One copy is the member "raftfs-spare", and another the file .NAME.index
 * beside the archive. Each has the bytes of both members, and then a *seal* of
 * one block. docs/internals/FORMATS.md gives the reasons. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H

#include "client/cli/backup/backup_file.h"

#define BACKUP_SEAL_BYTES 512u

struct backup_seal {
	uint64_t at; /* of the seal itself, in its file */
	uint64_t index_bytes;
	uint64_t index_crc64;
	uint64_t first_crc64; /* of the archive's second block */
	/* The archive cannot contain its own CRC. So in the spare, end.crc64
	 * covers only the bytes before the seal. */
	struct backup_end end;
};

void backup_seal_format(const struct backup_seal *seal,
			char text[BACKUP_SEAL_BYTES]);

/* False: this offset has no sound seal. */
bool backup_seal_read(int fd, uint64_t at, struct backup_seal *seal);

/* Does the copy before the seal have its CRC? */
bool backup_index_is_sound(int fd, const struct backup_seal *seal);

/* Search an archive of this size for its spare. On success seal->end is that of
 * the whole archive. */
bool backup_index_find_spare(int fd, uint64_t size, struct backup_seal *seal);

/* The index file of an archive's path or name. The caller frees it. */
char *backup_index_path(const char *archive);

/* The archive's name for the name of an index file, else NULL. The caller frees
 * it. */
char *backup_index_archive(const char *name);

#endif
