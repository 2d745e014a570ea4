/* Decides whether cached data is sent again or is lost (rules Q8 and Q9,
 * MOUNT.md). No I/O. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_RESEND_H
#define RAFTFS_CLIENT_MOUNT_CORE_RESEND_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

/* One attempt to commit a command of the write cache. */
struct resend_attempt {
	enum rfs_err err;
	/* The command has mapped pages that can be merged with the changes of
	 * other clients (Q12). */
	bool may_merge;
	bool is_append;
	bool is_divisible; /* simpler commands can carry the same data */
};

enum resend_verdict {
	RESEND_DONE,
	RESEND_AGAIN,
	RESEND_DIVIDED, /* divide the command, and send each part alone */
	RESEND_LOST,
};

enum resend_verdict resend_judge(struct resend_attempt attempt);

/* Call after RESEND_LOST. Returns true if the cluster has refused the data;
 * only calls on that file then fail. Returns false if an outage has caused the
 * loss; a mount with the option -o commit then fails all calls (F50). node_err
 * is the error in the node's last answer, or RFS_ERR_OK. */
bool resend_is_refusal(enum rfs_err err, enum rfs_err node_err);

/* Returns true if data with this fence may be sent in `session`. A fence is the
 * only session in which the data may be sent; 0 allows any session. */
bool resend_allows(uint64_t fence, uint64_t session);

/* Describes a file with cached data, after the mount has opened a new session
 * and before it uses that session. All three fields are log indexes. */
struct resend_file {
	uint64_t version;
	/* The latest log index that the mount knew when it accepted the data
	 * from the program. */
	uint64_t known_index;
	/* The log index of the last command that the mount's previous session
	 * committed. */
	uint64_t last_index;
};

/* Returns true if another client has changed the file after both known_index
 * and last_index. The cached data must then not be sent in the new session. */
bool resend_is_overtaken(struct resend_file file);

#endif
