/* Members of a backup's tar archive, in the pax format (tar_head.h).
 *
 *	raftfs-backup	first: what this is, as the manifest's head
 *	tree/...	files, directories, links and devices
 *	raftfs-data/...	in a compact backup: ranges of chunks
 *	raftfs-spare	a copy of the next two members (backup_index.h)
 *	raftfs-inventory	the records of inventory.h
 *	raftfs-manifest	every name, its attributes, hashes of contents
 *	raftfs-end	where that begins, and the CRC of all before
 *
 * A function that returns false has said why, and so do all later ones
 * silently. */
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

/* out is borrowed. NULL: said. */
struct tar_out *tar_out_new(struct backup_out *out);
void tar_out_free(struct tar_out *tar);

/* A member with some text. */
bool tar_out_text(struct tar_out *tar, const char *name, const void *text,
		  size_t bytes);

/* The offset of the next member. */
uint64_t tar_out_at(struct tar_out *tar);

/* Widen the stretches of a file to whole blocks, in place; returns how many
 * remain. GNU tar reads each stretch from the start of a block of the archive,
 * and bsdtar from the end of the one before: they agree only on whole blocks.
 */
size_t tar_out_align(struct raftfs_stretch *stretches, size_t count,
		     uint64_t size);

/* The head of a member of the tree. With stretches (aligned) the file has
 * holes, and only those are stored. link: the first name of the same inode, or
 * NULL. Sockets are passed over: tar has none. */
bool tar_out_entry(struct tar_out *tar, const struct manifest_entry *entry,
		   const struct raftfs_stretch *stretches, size_t count,
		   const char *link);

/* The next bytes of the file, or of its stretches. All of them must follow the
 * head, in order. */
bool tar_out_data(struct tar_out *tar, uint64_t offset, const void *data,
		  size_t bytes);

/* Withdraw the member of this file, whose data is incomplete. A stream cannot
 * take it back: there the member is filled with zeros, and followed by a
 * dangling symbolic link of the same name, which replaces it on extraction. */
bool tar_out_withdraw(struct tar_out *tar, const struct manifest_entry *entry);

/* All copies of the index, from all that was written to the two files, and the
 * end. Sets head->inventory. The file is still to be finished. */
bool tar_out_end(struct tar_out *tar, struct manifest_head *head, FILE *records,
		 FILE *names);

#endif
