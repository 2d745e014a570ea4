/* Converts the operations and answers of the file system model (fsmodel.h) to
 * and from protocol messages, and to text. */
#ifndef RAFTFS_TESTS_SIM_FILES_FSWIRE_H
#define RAFTFS_TESTS_SIM_FILES_FSWIRE_H

#include "common/clone_list.h"
#include "proto/files.pb-c.h"
#include "tests/sim/files/fsmodel.h"

struct fswire_request {
	DistributedFs__FileRequest message; /* without id, session and seq */
	DistributedFs__FileAttr attr;
	uint8_t list[CLONE_LIST_ITEM_MAX_BYTES];
};

struct fswire_text {
	char text[120];
};

struct bytes fswire_name(uint32_t name);

void fswire_encode(const struct fs_op *op, struct fswire_request *request);

/* Converts the reply to `op` into the model's form. The answer's data is
 * borrowed from the reply. A malformed reply gives the error VERSION, which the
 * model never answers. */
struct fs_answer fswire_decode(const struct fs_op *op,
			       const DistributedFs__FileReply *reply);

struct fswire_text fswire_op_text(const struct fs_op *op);
struct fswire_text fswire_answer_text(const struct fs_answer *answer);

#endif
