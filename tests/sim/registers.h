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
	REGISTER_APPEND, /* needs register_op.ino */
	REGISTER_LOOKUP,
	REGISTER_READ, /* needs register_op.ino */
};

/* The data of a write. */
struct register_write {
	uint32_t identity; /* a small number for the client's session */
	/* The number of the write, from 1 for each identity. Each identity has
	 * one write under way at a time. */
	uint32_t sequence;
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
	/* A number that identifies the last write to the file, or 0 if it was
	 * never written. For OPEN_SESSION, the session's id. */
	uint64_t state;
	uint64_t ino; /* 0 if the answer names no inode */
};

static inline bool registers_is_read(enum register_kind kind)
{
	return kind == REGISTER_LOOKUP || kind == REGISTER_READ;
}

const char *registers_kind_name(enum register_kind kind);

/* Encode the command of an operation that is no read. Returns its length. */
uint32_t registers_encode(const struct register_op *op,
			  uint8_t image[FACT_BYTES]);

/* Returns false if the command writes no file. */
bool registers_decode(struct bytes image, struct register_write *write);

/* Returns a number that identifies one state of a file. It combines `index`,
 * the log index of the last write, with the file's size after that write. */
uint64_t registers_state(uint64_t index, uint64_t size_bytes);

/* The answer to a command that succeeded. */
struct register_answer registers_result(const struct machine_result *result);

/* registers_query() describes which data a read depends on, so that the read
 * can be checked against entries that are not applied yet. registers_read()
 * answers the read from kv. */
struct conflicts_query registers_query(const struct register_op *op);
struct register_answer registers_read(struct kv *kv,
				      const struct register_op *op);

#endif
