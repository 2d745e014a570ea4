/* The copies of a backup's index, which is its inventory and its manifest.
 *
 * One copy is the member "raftfs-spare", and another the file index-NAME.idx
 * beside the archive; earlier releases named it .NAME.index. Each has the bytes
 * of both members, and then a *seal* of one block. docs/internals/FORMATS.md
 * gives the reasons. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define BACKUP_LABEL_NAME                                                      \
	"raftfs-backups" /* in the directory of a schedule                     \
			  */
#define BACKUP_END_NAME	  "raftfs-end"
#define BACKUP_END_BYTES  512u /* the member's content */
#define BACKUP_TAIL_BYTES 2048u
#define BACKUP_SEAL_BYTES 512u

/* The content of the last member. */
struct backup_end {
	uint64_t manifest_at;	 /* offset of that member's head */
	uint64_t bytes;		 /* of the archive before the last member */
	uint64_t crc64;		 /* of those */
	uint64_t manifest_crc64; /* of the manifest's text alone */
};
void backup_end_format(const struct backup_end *end,
		       char text[BACKUP_END_BYTES]);
bool backup_end_parse(const char text[BACKUP_END_BYTES],
		      struct backup_end *end);

/* The checksum of that text, which its header has as the mtime in seconds. The
 * text cannot get another line, because earlier releases would refuse it. */
uint32_t backup_end_checksum(const char text[BACKUP_END_BYTES]);

/* renameat(2) and unlink(2) for a backup together with its index file. They say
 * nothing. */
int backup_file_rename(int dir_fd, const char *name, const char *new_name);
int backup_file_remove(const char *path);

/* CRC-64 (ECMA-182, reflected) of what crc64 covers and data; begin with 0. */
uint64_t backup_crc64(uint64_t crc64, const void *data, size_t bytes);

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

/* Overwrite the index file of a sound archive from its spare. False: it cannot
 * be changed, or has other names. */
bool backup_index_mend(const char *archive);

/* The index file of an archive's path, and the one that a new archive gets. The
 * caller frees them. */
char *backup_index_path(const char *archive);
char *backup_index_new_path(const char *archive);

/* The archive's path for that of an index file, else NULL. The caller frees it.
 */
char *backup_index_archive(const char *path);

/* Drop the operands that a glob gives beside the archives, such as index files.
 * If no archive is named, each index file is overwritten by its archive's path.
 * Returns the new count. */
size_t backup_index_filter(char **paths, size_t count);

/* As unlinkat(2), for the index file under both names. It may be absent. */
int backup_index_remove(int dir_fd, const char *archive);

/* Give this user's hidden index files in a directory their visible names. One
 * that cannot be renamed works as before. */
void backup_index_unhide(int dir_fd, uid_t uid);

#endif
