/* The copies of a backup's index, which is its inventory and its manifest.
 *
 * One copy is the member "raftfs-spare", and another the file index-NAME.idx
 * beside the archive; earlier releases named it .NAME.index. Each copy has the
 * bytes of the inventory and the manifest, and then a *seal*: one block with
 * their size and checksums. docs/internals/FORMATS.md gives the reasons.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define BACKUP_END_NAME	  "raftfs-end"
#define BACKUP_END_BYTES  512u /* the member's content */
#define BACKUP_TAIL_BYTES 2048u
#define BACKUP_SEAL_BYTES 512u

/* The content of the last member. */
struct backup_end {
	uint64_t manifest_at; /* offset of the manifest's tar header */
	/* Size of the archive before the last member. */
	uint64_t bytes;
	uint64_t crc64;		 /* CRC of those bytes */
	uint64_t manifest_crc64; /* CRC of the manifest's text alone */
};
void backup_end_format(const struct backup_end *end,
		       char text[BACKUP_END_BYTES]);
bool backup_end_parse(const char text[BACKUP_END_BYTES],
		      struct backup_end *end);

/* Returns the checksum of the last member's text. It is stored as the mtime, in
 * seconds, of that member's tar header, because earlier releases would refuse
 * another line in the text. */
uint32_t backup_end_checksum(const char text[BACKUP_END_BYTES]);

/* renameat(2) and unlink(2) for a backup together with its index file. They
 * print no error. */
int backup_file_rename(int dir_fd, const char *name, const char *new_name);
int backup_file_remove(const char *path);

/* Extends crc64, a CRC-64 (ECMA-182, reflected), by data. Begin with 0. */
uint64_t backup_crc64(uint64_t crc64, const void *data, size_t bytes);

struct backup_seal {
	uint64_t at; /* offset of the seal itself in its file */
	uint64_t index_bytes;
	uint64_t index_crc64;
	uint64_t first_crc64; /* CRC of the archive's second block */
	/* The archive cannot contain its own CRC. So in the spare, end.crc64
	 * covers only the bytes before the seal. */
	struct backup_end end;
};

void backup_seal_format(const struct backup_seal *seal,
			char text[BACKUP_SEAL_BYTES]);

/* Returns false if there is no valid seal at this offset. */
bool backup_seal_read(int fd, uint64_t at, struct backup_seal *seal);

/* Returns true if the copy of the index before the seal matches the seal's
 * CRC. */
bool backup_index_is_sound(int fd, const struct backup_seal *seal);

/* Search an archive of this size for its spare. On success seal->end is that of
 * the whole archive. */
bool backup_index_find_spare(int fd, uint64_t size, struct backup_seal *seal);

/* Overwrites the index file of an undamaged archive with the archive's spare.
 * Returns false if the index file cannot be written, has another owner, or has
 * other hard links. */
bool backup_index_mend(const char *archive);

/* The first returns the path of an existing archive's index file, the second
 * the path for a new archive's. The caller frees the result. */
char *backup_index_path(const char *archive);
char *backup_index_new_path(const char *archive);

/* If path is an index file, returns the path of its archive, which the caller
 * frees. Otherwise returns NULL. */
char *backup_index_archive(const char *path);

/* Removes from `paths` what a shell glob matches besides archives, such as
 * index files. If no archive is named, each index file's entry is replaced by
 * the path of its archive. Returns the new count. */
size_t backup_index_filter(char **paths, size_t count);

/* Like unlinkat(2), for an archive's index file under both its present and its
 * former name. The file may be absent. */
int backup_index_remove(int dir_fd, const char *archive);

/* Renames this user's index files in a directory from .NAME.index to
 * index-NAME.idx. A file that cannot be renamed keeps working under its old
 * name. */
void backup_index_unhide(int dir_fd, uid_t uid);

#endif
