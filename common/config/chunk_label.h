/* A node may keep its file data on a separate disk, in chunk_dir. A label file
 * there says which node the disk belongs to (STORAGE.md D22).
 *
 *	chunk_dir/label			 whose disk this is, and how recent
 *	chunk_dir/chunks/		 storaged/disk/chunks.h
 *	chunk_dir/accept-disk		 the administrator lets the node take it
 *	data_dir/storaged/chunk_label	 the label as the node last wrote it
 *	data_dir/storaged/recovered/	 chunks that must move to chunk_dir
 *
 * All calls block, and any thread may make them.
 */
#ifndef RAFTFS_COMMON_CONFIG_CHUNK_LABEL_H
#define RAFTFS_COMMON_CONFIG_CHUNK_LABEL_H

#include "common/config/config.h"

#define CHUNK_LABEL_FILE   "label"
#define CHUNK_LABEL_CHUNKS "chunks"
#define CHUNK_LABEL_ACCEPT "accept-disk"
#define CHUNK_LABEL_COPY   "chunk_label"
#define CHUNK_LABEL_MOVING "recovered"

struct chunk_label {
	/* A random number that identifies the node's data_dir. All disks that
	 * this data_dir has used have the same number. */
	uint64_t owner;
	/* A random number that identifies this disk. It is drawn anew whenever
	 * the node accepts the disk. */
	uint64_t disk;
	/* A counter that grows while chunks are written, so it shows how recent
	 * the disk's content is. */
	uint64_t serial;
	uint32_t node;
	char cluster[CONFIG_NAME_MAX];
	char name[CONFIG_NAME_MAX];
};

/* Reads the label from dir/file. Errors: NOENT, CORRUPT, or IO with errno set.
 * They are not logged. */
RFS_MUST_USE enum rfs_err chunk_label_load(const char *dir, const char *file,
					   struct chunk_label *label);

/* Overwrites the label in place and syncs it, so only the first call needs free
 * space. Errors: NOSPC or IO, with errno set. They are not logged. */
RFS_MUST_USE enum rfs_err chunk_label_store(const char *dir, const char *file,
					    const struct chunk_label *label);

/* Returns true if the label has the cluster's name and the node's id of this
 * configuration. */
bool chunk_label_names(const struct chunk_label *label,
		       const struct config *config);

/* Does dir have this entry? */
bool chunk_label_dir_has(const char *dir, const char *name);

#endif
