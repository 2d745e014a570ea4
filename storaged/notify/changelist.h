/* The answer to one OP_WATCH: changes as messages. */
#ifndef RAFTFS_STORAGED_NOTIFY_CHANGELIST_H
#define RAFTFS_STORAGED_NOTIFY_CHANGELIST_H

#include "storaged/core/journal/journal_filter.h"
#include "storaged/request/request.h"

#define CHANGELIST_MAX 1024u
/* The size limit of a list. The last change may go beyond it. */
#define CHANGELIST_BYTES (128u * 1024u)

/* A zeroed struct is an empty list. */
struct changelist {
	DistributedFs__FileChange *changes[CHANGELIST_MAX];
	size_t count;
	size_t bytes;
	bool complete;	  /* no later change is known */
	uint64_t cluster; /* FileReply.cluster */
};

void changelist_fini(struct changelist *list);

bool changelist_is_full(const struct changelist *list);

/* The list must not be full. Everything is copied. */
void changelist_add(struct changelist *list,
		    const struct journal_record *record,
		    const struct journal_filter_path *path,
		    const struct journal_filter_path *to);

/* Sends the list as the answer, and ends the request. The client continues at
 * `position`. */
void changelist_reply(struct changelist *list, struct request *request,
		      uint64_t position);

#endif
