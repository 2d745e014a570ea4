/* More about an answer than the public calls return: for the
 * mount, which keeps answers. Not part of the interface of libraftfs. */
#ifndef RAFTFS_CLIENT_LIB_ANSWER_H
#define RAFTFS_CLIENT_LIB_ANSWER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/files.pb-c.h"

#define ANSWER_DIRS_MAX 2u

struct answer {
	/* The log index of a change, or of the state from which a read was
	 * answered, even with an error. 0 if the node did not say, or if there
	 * was no answer. */
	uint64_t index;
	enum rfs_err err; /* the error that the node sent; else OK */
	/* The version of a written file before the write; 0 if unknown. */
	uint64_t previous_version;
	/* All attributes are as of that index. */
	bool has_attr;
	/* of the file that the request is about */
	DistributedFs__FileAttr attr;
	/* After a change of names: the attributes of the changed
	 * directories. */
	DistributedFs__FileAttr dirs[ANSWER_DIRS_MAX];
	size_t dir_count;
};

/* reply is NULL if there was no answer. */
void answer_take(struct answer *answer, const DistributedFs__FileReply *reply);

#endif
