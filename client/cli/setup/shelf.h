/* The checkpoints in a bucket, read through a raftfs-objectd that this command
 * starts. All calls block. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_SHELF_H
#define RAFTFS_CLIENT_CLI_SETUP_SHELF_H

#include "client/cli/setup/oneshot.h"
#include "client/lib/link.h"
#include "proto/archive.h"

#define SHELF_ITEMS_MAX 4096u

struct shelf_item {
	/* OK, CORRUPT or VERSION. After an error, only the archive's name is
	 * set. */
	enum rfs_err err;
	struct archive archive;
};

struct shelf {
	struct helper objectd;
	struct link link;
	struct shelf_item *items; /* by generation, and newest first */
	size_t count;
	char fault[256]; /* the reason why the last failed call failed */
};

/* Start objectd with this text as its configuration, and read all manifests.
 * *shelf must be zeroed before. Call shelf_close() after an error too. */
RFS_MUST_USE enum rfs_err shelf_open(struct shelf *shelf, const char *config);
void shelf_close(struct shelf *shelf);

/* Write the manifest and, if wanted, the content to fd. Returns CORRUPT if a
 * part is missing, short or cannot be decrypted. Other errors say nothing about
 * the archive. It is no error if the process that reads fd ends early; its exit
 * code says why. */
RFS_MUST_USE enum rfs_err shelf_copy(struct shelf *shelf,
				     const struct archive *archive,
				     bool with_content, int fd);

#endif
