/* Keeps redundant copies of a backup's index. The index is the backup's
 * metadata: the inventory (inventory.h) and the manifest (manifest.h).
 *
 * One copy is the tar member "raftfs-spare". Another is the file index-NAME.idx
 * beside the archive, which earlier releases named .NAME.index. Each copy has
 * the bytes of the inventory and the manifest, and then a *seal*: one block
 * with their size and checksums. docs/internals/FORMATS.md gives the reasons.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define BACKUP_END_NAME	  "raftfs-end"
#define BACKUP_END_BYTES  512u /* size of that tar member's content */
#define BACKUP_TAIL_BYTES 2048u
#define BACKUP_SEAL_BYTES 512u

/* The end record: the content of the archive's last tar member, which locates
 * the manifest and has the checksums. */
struct backup_end {
	uint64_t manifest_at; /* offset of the manifest's tar header */
	/* The size of the archive without its last tar member, which holds this
	 * record. */
	uint64_t bytes;
	uint64_t crc64;		 /* CRC of those bytes */
	uint64_t manifest_crc64; /* CRC of the manifest's text alone */
};
void backup_end_format(const struct backup_end *end,
		       char text[BACKUP_END_BYTES]);
bool backup_end_parse(const char text[BACKUP_END_BYTES],
		      struct backup_end *end);

/* Returns the checksum of `text`, the content of the archive's last tar member.
 * The checksum is stored as the mtime, in seconds, of that member's tar header.
 * It cannot be a further line of the text, because earlier releases would
 * refuse that line. */
uint32_t backup_end_checksum(const char text[BACKUP_END_BYTES]);

/* Rename or remove a backup together with its index file. Results are those of
 * renameat(2) and unlink(2); no error is printed. */
int backup_file_rename(int dir_fd, const char *name, const char *new_name);
int backup_file_remove(const char *path);

/* Extends crc64, a CRC-64 (ECMA-182, reflected), by data. Begin with 0. */
uint64_t backup_crc64(uint64_t crc64, const void *data, size_t bytes);

struct backup_seal {
	/* Offset of this record in its file. The record directly follows a copy
	 * of the backup's index. */
	uint64_t at;
	uint64_t index_bytes;
	uint64_t index_crc64;
	uint64_t first_crc64; /* CRC of the archive's second block */
	/* A copy of the archive's end record, which describes the whole
	 * archive. But if this copy is itself stored inside the archive,
	 * end.crc64 covers only the bytes before this struct. An archive cannot
	 * contain its own CRC. */
	struct backup_end end;
};

void backup_seal_format(const struct backup_seal *seal,
			char text[BACKUP_SEAL_BYTES]);

/* Reads a seal, the block of sizes and checksums after a copy of the index.
 * Returns false if there is no valid seal at offset `at`. */
bool backup_seal_read(int fd, uint64_t at, struct backup_seal *seal);

/* Returns true if the copy of the index before the seal matches the seal's
 * CRC. */
bool backup_index_is_sound(int fd, const struct backup_seal *seal);

/* Searches an archive of `size` bytes for its spare copy of the index. Returns
 * true if it finds one; seal->end then describes the whole archive. */
bool backup_index_find_spare(int fd, uint64_t size, struct backup_seal *seal);

/* Repairs the index file beside an undamaged archive, from the spare copy of
 * the index inside that archive. Returns false if the index file cannot be
 * written, has another owner, or has other hard links. */
bool backup_index_mend(const char *archive);

/* backup_index_path() returns the path of an existing archive's index file.
 * backup_index_new_path() returns the path to use for the index file of a new
 * archive. The caller frees the result. */
char *backup_index_path(const char *archive);
char *backup_index_new_path(const char *archive);

/* If path is an index file, returns the path of its archive, which the caller
 * frees. Otherwise returns NULL. */
char *backup_index_archive(const char *path);

/* Removes from `paths` the files that a shell glob may match besides archives,
 * such as index files. If `paths` names no archive, each index file is instead
 * replaced by the path of its archive. Returns the new count. */
size_t backup_index_filter(char **paths, size_t count);

/* Removes an archive's index file, under either of its names (index-NAME.idx,
 * .NAME.index). The file may be absent. The result is that of unlinkat(2). */
int backup_index_remove(int dir_fd, const char *archive);

/* Renames this user's index files in a directory from .NAME.index to
 * index-NAME.idx. A file that cannot be renamed keeps working under its old
 * name. */
void backup_index_unhide(int dir_fd, uid_t uid);

#endif
