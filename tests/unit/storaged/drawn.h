/* Random commands for a small file tree, and its answers as text, for tests of
 * what a command may change. There are few names and inodes, so that commands
 * often concern the same ones. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_DRAWN_H
#define RAFTFS_TESTS_UNIT_STORAGED_DRAWN_H

#include "common/prng.h"
#include "storaged/core/coherence/conflicts.h"
#include "tests/unit/storaged/testfs.h"

#define DRAWN_NAMES	   4
#define DRAWN_INODES	   16
#define DRAWN_IMAGE_BYTES  1024
#define DRAWN_ANSWER_BYTES 2048

extern const char *const drawn_names[DRAWN_NAMES];

/* The number of names in drawn_privileges, the extended attributes that drawn
 * SET_ACL commands set. */
#define DRAWN_PRIVILEGES 3u
extern const char *const drawn_privileges[DRAWN_PRIVILEGES];

struct drawn {
	struct testfs *fs;
	struct prng prng;
	/* A second session, besides that of `fs`, which commands may end. */
	uint64_t session;
};

/* Draws a well-formed command, which may or may not succeed, and encodes it
 * into `image`. Returns the length. */
size_t drawn_command(struct drawn *drawn, uint8_t image[DRAWN_IMAGE_BYTES]);

/* Writes the answer that a client would get to the query, as text. */
void drawn_answer(struct kv *kv, const struct conflicts_query *q,
		  char out[DRAWN_ANSWER_BYTES]);

#endif
