/* The inventory of a backup: sorted records of its names, inodes and extents,
 * and of where its data is stored. docs/internals/FORMATS.md has the format.
 *
 * A temporary map (scratch.h) holds two trees. The *saved* tree was loaded from
 * existing backups; a running backup builds the *new* tree. All look-ups are in
 * the saved tree. A chunk of data is named by its SHA-256, never by its id. So
 * its name means the same bytes in every cluster and at every time.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_INVENTORY_H
#define RAFTFS_CLIENT_CLI_BACKUP_INVENTORY_H

#include "client/cli/backup/manifest.h"
#include "client/cli/backup/scratch.h"
#include "client/lib/view.h"

/* --- the new tree, which a running backup builds --- */

void inventory_add_name(struct scratch *map, uint64_t parent_ino,
			const struct manifest_entry *entry);
void inventory_add_extent(struct scratch *map, uint64_t ino,
			  const struct view_extent *extent);
/* Copies a file's extents from the tree of the previous backup to the tree of
 * the new one. Returns false if the file has none. */
bool inventory_keep_extents(struct scratch *map, uint64_t ino);

/* Writes the records of the new backup's tree to `out`. With only_changes, it
 * writes only those that differ from the previous backup. Returns the checksum
 * of the whole new tree. */
uint64_t inventory_write(struct scratch *map, bool only_changes, FILE *out);

/* --- the saved tree, loaded from existing backups --- */

/* Reads one backup's records from `in`, and applies them to the saved tree.
 * `position` is that backup's place in its chain of full and incremental
 * backups. Returns false if the records are malformed. */
bool inventory_load(struct scratch *map, FILE *in, size_t position);
/* A callback for manifest_read() that adds the entry's inode to the saved tree.
 * It is used for backups in the plain format. */
bool inventory_load_inode(void *map, struct manifest_entry *entry);
uint64_t inventory_checksum(struct scratch *map);

/* Looks up an inode. The caller frees the entry; entry->path has no meaning. */
bool inventory_find_inode(struct scratch *map, uint64_t ino,
			  struct manifest_entry *entry);
/* Advances *extent to the file's next extent. Begin with a zeroed *extent. */
bool inventory_next_extent(struct scratch *map, uint64_t ino,
			   struct view_extent *extent);

/* Calls take for each name in the saved tree, with an entry as in a manifest.
 * Call it only once for each map. Each file's entry->from is set to `index`.
 * Sorting by entry->at gives a good order for reading the data. Returns CORRUPT
 * if the records do not form a tree, and CLOSED if take returned false. */
RFS_MUST_USE enum rfs_err inventory_walk(struct scratch *map, uint64_t index,
					 manifest_take *take, void *ctx);

/* Marks the inode as visited. Returns false at the first call for an inode, and
 * true afterwards. */
bool inventory_was_visited(struct scratch *map, uint64_t ino);

/* --- spans: where byte ranges of data chunks are stored --- */

enum inventory_spans {
	INVENTORY_STORED = 's', /* ranges that the backup archives contain */
	/* ranges that a restore has counted while it measures how much it will
	 * write */
	INVENTORY_COUNTED = 'c',
	/* ranges that a restore has already written to files */
	INVENTORY_RESTORED = 'r',
};

/* A byte range of a data chunk, and the file and offset where these bytes are.
 * The spans of one chunk do not overlap. */
struct inventory_span {
	uint8_t chunk[VIEW_HASH_BYTES];
	uint32_t chunk_offset;
	uint32_t bytes;
	/* The number of the file that has the bytes. For a backup's archive,
	 * that is its position among the backups. For a restored file, it is
	 * the file's position in the restore. */
	uint64_t file;
	uint64_t at; /* offset in that file */
	/* Hash of the bytes; set only in the table INVENTORY_STORED. */
	uint8_t sha256[MANIFEST_HASH_BYTES];
};

/* Removes the first part from the extent *rest, and stores that part in *part.
 * A span in `table` says where a byte range of a chunk is stored. The part is
 * chosen so that it lies either wholly in one span, or in no span.
 *
 * In the first case the function returns true, and sets *span to that span.
 * Otherwise it returns false, and sets *span to the part's range; the caller
 * can then fill in the file and offset.
 */
bool inventory_cut(struct scratch *map, enum inventory_spans table,
		   struct view_extent *rest, struct view_extent *part,
		   struct inventory_span *span);
void inventory_add_span(struct scratch *map, enum inventory_spans table,
			const struct inventory_span *span);
void inventory_remove_span(struct scratch *map, enum inventory_spans table,
			   const struct inventory_span *span);

/* Write or read the record of one span. A backup's inventory begins with these
 * records, sorted by where their data is stored. */
void inventory_write_span(FILE *out, const struct inventory_span *span);
bool inventory_read_span(FILE *in, struct inventory_span *span);

#endif
