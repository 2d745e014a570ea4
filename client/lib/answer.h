/* Details of a node's answer that the public functions do not return. The mount
 * needs them, because it caches answers. Not part of the interface of
 * libraftfs. */
#ifndef RAFTFS_CLIENT_LIB_ANSWER_H
#define RAFTFS_CLIENT_LIB_ANSWER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/files.pb-c.h"

#define ANSWER_DIRS_MAX 2u

struct answer {
	/* For a change, the index of its log entry. For a read, the log index
	 * of the state that was read, even if the read failed. 0 if the node
	 * did not say, or if there was no answer. */
	uint64_t index;
	enum rfs_err err; /* the error that the node sent; else OK */
	/* After a write: the file's version (the log index of its last change)
	 * before that write; 0 if unknown. */
	uint64_t previous_version;
	/* True if `attr` is set. All attributes in this struct are those at the
	 * log index `index`. */
	bool has_attr;
	/* The attributes of the file that the request is about. */
	DistributedFs__FileAttr attr;
	/* After a change of names: the attributes of the changed
	 * directories. */
	DistributedFs__FileAttr dirs[ANSWER_DIRS_MAX];
	size_t dir_count;
};

/* Returns the log index that struct answer has for this reply. */
static inline uint64_t answer_index_of(const DistributedFs__FileReply *reply)
{
	return reply->raft_index != 0 ? reply->raft_index
				      : reply->snapshot_read_index;
}

/* Fills *answer from the node's reply. `reply` is NULL if there was no answer.
 */
void answer_take(struct answer *answer, const DistributedFs__FileReply *reply);

#endif
