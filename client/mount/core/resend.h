/* Decides whether cached data is sent again or is lost (rules Q8 and Q9,
 * MOUNT.md). Pure. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_RESEND_H
#define RAFTFS_CLIENT_MOUNT_CORE_RESEND_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

/* One attempt to commit a command of the write cache. */
struct resend_attempt {
	enum rfs_err err;
	bool is_append;
	bool is_divisible; /* simpler commands can carry the same data */
};

enum resend_verdict {
	RESEND_DONE,
	RESEND_AGAIN,
	RESEND_DIVIDED, /* send each part by itself */
	RESEND_LOST,
};

enum resend_verdict resend_judge(struct resend_attempt attempt);

/* For RESEND_LOST. True: the cluster has refused the data, which stops only
 * its file. Otherwise an outage has caused the loss, which stops a mount with
 * -o commit (F50). node_err is the error in the node's last answer, or OK. */
bool resend_is_refusal(enum rfs_err err, enum rfs_err node_err);

/* May data with this fence be sent in this session? Fence 0 allows all. */
bool resend_allows(uint64_t fence, uint64_t session);

/* A file with cached data, when its mount has opened a new session and has not
 * used it yet. All three are log indexes. */
struct resend_file {
	uint64_t version;
	uint64_t known_index; /* the mount's latest when it accepted the data */
	uint64_t last_index;  /* of the last command of the ended session */
};

/* True: another client has changed the file since. Fence the data. */
bool resend_is_overtaken(struct resend_file file);

#endif
