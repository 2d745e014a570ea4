/* The workload of the Raft scenarios: a few files in the root, each used as a
 * register, as commands and queries of storaged/core.
 *
 * A write replaces a file or appends to it, and its data names the writer. The
 * state of a file is one number that is unique for each write; a write gets it
 * from its result, a read from the attributes or from the extents.
 */
#ifndef RAFTFS_TESTS_SIM_REGISTERS_H
#define RAFTFS_TESTS_SIM_REGISTERS_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/coherence/conflicts.h"
#include "tests/sim/facts.h"

#define REGISTERS_COUNT	     6
#define REGISTERS_IDENTITIES 256

enum register_kind {
	REGISTER_OPEN_SESSION = 0,
	REGISTER_PUT,
	REGISTER_APPEND, /* needs ino */
	REGISTER_LOOKUP,
	REGISTER_READ, /* needs ino */
};

/* The data of a write. */
struct register_write {
	uint32_t identity; /* of the client; a small number for its session */
	uint32_t sequence; /* from 1, one outstanding for each identity */
	uint32_t key;
	uint32_t appends;
};

struct register_op {
	enum register_kind kind;
	uint32_t key;
	uint64_t ino;
	uint64_t session;
	uint32_t identity, sequence;
};

struct register_answer {
	uint64_t state; /* 0: never written; of OPEN_SESSION: the session */
	uint64_t ino;	/* 0: none */
};

static inline bool registers_is_read(enum register_kind kind)
{
	return kind == REGISTER_LOOKUP || kind == REGISTER_READ;
}

const char *registers_kind_name(enum register_kind kind);

/* The command of an operation that is no read; returns its length. */
uint32_t registers_encode(const struct register_op *op,
			  uint8_t image[FACT_BYTES]);

/* False: the command writes no file. */
bool registers_decode(struct bytes image, struct register_write *write);

/* The state of a file that the entry at this index left so long. */
uint64_t registers_state(uint64_t index, uint64_t size_bytes);

/* The answer to a command that succeeded. */
struct register_answer registers_result(const struct machine_result *result);

/* A read, as the conflict set is asked about it, and its answer. */
struct conflicts_query registers_query(const struct register_op *op);
struct register_answer registers_read(struct kv *kv,
				      const struct register_op *op);

#endif
