/* Reads the checkpoints (copies of the cluster's state) in an S3 bucket,
 * without a running cluster. It starts its own raftfs-objectd for that. All
 * calls block. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_SHELF_H
#define RAFTFS_CLIENT_CLI_SETUP_SHELF_H

#include "client/cli/setup/oneshot.h"
#include "client/lib/link.h"
#include "proto/archive.h"

#define SHELF_ITEMS_MAX 4096u

struct shelf_item {
	/* The result of reading this checkpoint's manifest: OK, CORRUPT or
	 * VERSION. After an error, only the name is set in `archive`. */
	enum rfs_err err;
	struct archive archive;
};

struct shelf {
	struct helper objectd;
	struct link link;
	/* The checkpoints in the bucket. Those in the same generation (one
	 * cluster's folder in the bucket) stand together, and the newest comes
	 * first. */
	struct shelf_item *items;
	size_t count;
	char fault[256]; /* the reason why the last failed call failed */
};

/* Starts raftfs-objectd with the configuration text `config`, and reads the
 * manifests of all checkpoints in the bucket. *shelf must be zeroed before.
 * Call shelf_close() after an error too. */
RFS_MUST_USE enum rfs_err shelf_open(struct shelf *shelf, const char *config);
void shelf_close(struct shelf *shelf);

/* Writes a checkpoint's manifest to fd, and with with_content also its content.
 * Returns CORRUPT if one of its objects is missing, short or cannot be
 * decrypted. Other errors do not mean that the checkpoint is bad. It is no
 * error if the process that reads fd ends early; its exit code says why. */
RFS_MUST_USE enum rfs_err shelf_copy(struct shelf *shelf,
				     const struct archive *archive,
				     bool with_content, int fd);

#endif
