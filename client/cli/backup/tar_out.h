/* Members of a backup's tar archive, in the pax format (tar_head.h).
 *
 *	raftfs-backup	the first member: the manifest's header
 *	tree/...	files, directories, links and devices
 *	raftfs-data/...	in a compact backup: ranges of chunks
 *	raftfs-spare	a copy of the next two members (backup_index.h)
 *	raftfs-inventory	the records of inventory.h
 *	raftfs-manifest	every name, its attributes, hashes of contents
 *	raftfs-end	the manifest's offset; CRC of all earlier bytes
 *
 * A function that returns false has printed the reason. All later calls then
 * return false without a message.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_TAR_OUT_H
#define RAFTFS_CLIENT_CLI_BACKUP_TAR_OUT_H

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/manifest.h"

#define TAR_FIRST_NAME	   "raftfs-backup"
#define TAR_TREE_NAME	   "tree"
#define TAR_DATA_NAME	   "raftfs-data"
#define TAR_SPARE_NAME	   "raftfs-spare"
#define TAR_INVENTORY_NAME "raftfs-inventory"
#define TAR_MANIFEST_NAME  "raftfs-manifest"

struct tar_out;

/* Borrows out. Prints the error and returns NULL on failure. */
struct tar_out *tar_out_new(struct backup_out *out);
void tar_out_free(struct tar_out *tar);

/* Writes a member `name` that contains this text. */
bool tar_out_text(struct tar_out *tar, const char *name, const void *text,
		  size_t bytes);

/* The offset of the next member. */
uint64_t tar_out_at(struct tar_out *tar);

/* Widens the data ranges of a sparse file to whole tar blocks, in place, and
 * returns how many ranges remain. This is needed because GNU tar reads each
 * range from the start of a block, and bsdtar from the end of the previous
 * range. They agree only on whole blocks. */
size_t tar_out_align(struct raftfs_stretch *stretches, size_t count,
		     uint64_t size);

/* Writes the header of a member of the tree. For a file with holes, `stretches`
 * are its data ranges after tar_out_align(), and only those are stored. `link`
 * is the first name of the same inode, or NULL. Sockets are skipped, because
 * tar cannot hold them. */
bool tar_out_entry(struct tar_out *tar, const struct manifest_entry *entry,
		   const struct raftfs_stretch *stretches, size_t count,
		   const char *link);

/* Writes the next bytes of the file whose header was written last. All its data
 * must follow that header, in order; for a sparse file, only its data ranges.
 */
bool tar_out_data(struct tar_out *tar, uint64_t offset, const void *data,
		  size_t bytes);

/* Takes back the member of this file, whose data is incomplete. A pipe or tape
 * cannot be rewound. There the member is filled with zeros, and followed by a
 * dangling symbolic link of the same name, which replaces it on extraction. */
bool tar_out_withdraw(struct tar_out *tar, const struct manifest_entry *entry);

/* Ends the archive: writes all copies of its metadata, and the last member.
 * `records` has the inventory, and `names` the manifest's lines. Sets
 * head->inventory. The caller must still call backup_out_finish(). */
bool tar_out_end(struct tar_out *tar, struct manifest_head *head, FILE *records,
		 FILE *names);

#endif
