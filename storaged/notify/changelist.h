/* Builds the answer to one OP_WATCH request: a list of file changes, as
 * protobuf messages. */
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
	/* The list includes the newest change that this node knows. */
	bool complete;
	/* Identifies the cluster that the journal positions refer to; sent as
	 * FileReply.cluster. */
	uint64_t cluster;
};

void changelist_fini(struct changelist *list);

bool changelist_is_full(const struct changelist *list);

/* Appends a copy of one change to the list, which must not be full. */
void changelist_add(struct changelist *list,
		    const struct journal_record *record,
		    const struct journal_filter_path *path,
		    const struct journal_filter_path *to);

/* Sends the list as the answer, and ends the request. `position` is the place
 * in the journal of changes from which the client's next request continues. */
void changelist_reply(struct changelist *list, struct request *request,
		      uint64_t position);

#endif
