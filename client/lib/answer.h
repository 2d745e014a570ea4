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
	/* Of the log. A change: where it stands there. A look: the state that
	 * answered, also when it answered with an error. 0: the node did not
	 * say, or there was no answer. */
	uint64_t index;
	enum rfs_err err;	   /* as the node has sent it; else OK */
	uint64_t previous_version; /* of a written file; 0: not known */
	/* All attributes are as of that index. */
	bool has_attr;
	DistributedFs__FileAttr attr; /* of the subject */
	/* Of a change of names: the directories. */
	DistributedFs__FileAttr dirs[ANSWER_DIRS_MAX];
	size_t dir_count;
};

/* reply NULL: there was none. */
void answer_take(struct answer *answer, const DistributedFs__FileReply *reply);

#endif
