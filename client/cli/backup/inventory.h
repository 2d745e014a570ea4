/* The inventory of a backup: its tree as sorted records, and the places of its
 * data. docs/internals/FORMATS.md has the format.
 *
 * A scratch map holds two trees: the *saved* one, which was loaded from
 * backups, and the *new* one, which a backup is building. All look-ups are in
 * the saved tree. A chunk is named by its SHA-256, never by its id, so a name
 * means the same bytes in every cluster and at every time. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_INVENTORY_H
#define RAFTFS_CLIENT_CLI_BACKUP_INVENTORY_H

#include "client/cli/backup/manifest.h"
#include "client/cli/backup/scratch.h"
#include "client/lib/view.h"

/* --- the new tree --- */

void inventory_add_name(struct scratch *map, uint64_t parent_ino,
			const struct manifest_entry *entry);
void inventory_add_extent(struct scratch *map, uint64_t ino,
			  const struct view_extent *extent);
/* Copies a file's extents from the saved tree to the new tree. Returns false if
 * it has none. */
bool inventory_keep_extents(struct scratch *map, uint64_t ino);

/* Write the records of the new tree, or those that differ from the saved one.
 * Returns the checksum of the whole new tree. */
uint64_t inventory_write(struct scratch *map, bool only_changes, FILE *out);

/* --- the saved tree --- */

/* Applies the records of the backup at this position of a chain. Returns false
 * if they are malformed. */
bool inventory_load(struct scratch *map, FILE *in, size_t position);
/* A manifest_take for the inodes of a plain backup. */
bool inventory_load_inode(void *map, struct manifest_entry *entry);
uint64_t inventory_checksum(struct scratch *map);

/* Looks up an inode. The caller frees the entry; entry->path has no meaning. */
bool inventory_find_inode(struct scratch *map, uint64_t ino,
			  struct manifest_entry *entry);
/* Advances *extent to the file's next extent. Begin with a zeroed *extent. */
bool inventory_next_extent(struct scratch *map, uint64_t ino,
			   struct view_extent *extent);

/* Calls take for all names, with entries as in a manifest. Call it once for
 * each map. Each file's `from` is set to `index`, and sorting by `at` gives a
 * good order for reading. Returns CORRUPT if the records do not form a tree,
 * and CLOSED if take returned false. */
RFS_MUST_USE enum rfs_err inventory_walk(struct scratch *map, uint64_t index,
					 manifest_take *take, void *ctx);

/* Returns false at the first call for an inode, and true afterwards. */
bool inventory_was_visited(struct scratch *map, uint64_t ino);

/* --- spans: the places of ranges of chunks --- */

enum inventory_spans {
	INVENTORY_STORED = 's',	  /* in the backups of a chain */
	INVENTORY_COUNTED = 'c',  /* in the files that a restore would make */
	INVENTORY_RESTORED = 'r', /* in the files that a restore has made */
};

/* The spans of one chunk do not overlap. */
struct inventory_span {
	uint8_t chunk[VIEW_HASH_BYTES];
	uint32_t chunk_offset;
	uint32_t bytes;
	/* position of the span's file in the chain or in the restore */
	uint64_t file;
	uint64_t at; /* offset in that file */
	/* Hash of the bytes; only in a stored span. */
	uint8_t sha256[MANIFEST_HASH_BYTES];
};

/* Moves the first part of *rest to *part. Returns true if the table has a span
 * with that part, and sets *span to it. Returns false if no span has any byte
 * of the part; *span then has the part's range, and the caller can fill in its
 * place. */
bool inventory_cut(struct scratch *map, enum inventory_spans table,
		   struct view_extent *rest, struct view_extent *part,
		   struct inventory_span *span);
void inventory_add_span(struct scratch *map, enum inventory_spans table,
			const struct inventory_span *span);
void inventory_remove_span(struct scratch *map, enum inventory_spans table,
			   const struct inventory_span *span);

/* The stored spans are the first records of a backup's inventory, sorted by
 * their places. */
void inventory_write_span(FILE *out, const struct inventory_span *span);
bool inventory_read_span(FILE *in, struct inventory_span *span);

#endif
