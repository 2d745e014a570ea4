/* The clients' history, with one line for each operation.
 * tests/system/programs/history.c writes it during a test, and judge_history()
 * checks it.
 *
 *	KIND OUTCOME CLIENT KEY STATE VERSION BEGIN_NS END_NS
 *
 * KIND is put, look (state and version) or read (state alone). STATE identifies
 * a write, and is 0 for a key that was never written. VERSION is that write's
 * place in the log, or 0 if unknown. Times are CLOCK_MONOTONIC_RAW of the
 * machine that all clients share.
 */
#ifndef RAFTFS_TESTS_SYSTEM_RECORD_H
#define RAFTFS_TESTS_SYSTEM_RECORD_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/err.h"

#define RECORD_KEYS_MAX 64u

enum record_kind { RECORD_PUT, RECORD_LOOK, RECORD_READ };

enum record_outcome {
	RECORD_DONE,
	RECORD_UNKNOWN, /* a put that may or may not have happened */
	RECORD_NOT,	/* the operation did not happen */
};

struct record {
	enum record_kind kind;
	enum record_outcome outcome;
	uint32_t client;
	uint32_t key; /* below RECORD_KEYS_MAX */
	uint64_t state;
	uint64_t version;
	int64_t begin_ns;
	int64_t end_ns;
};

void record_write(FILE *to, const struct record *record);

/* Loads all lines of a file. The caller frees *records. For a malformed line it
 * returns INVALID, and names the line on standard error. */
RFS_MUST_USE enum rfs_err record_load(const char *path, struct record **records,
				      size_t *count);

/* Checks that the history is that of linearizable registers, that no
 * acknowledged write was lost, and that no operation with RECORD_NOT took
 * effect. Returns the number of faults. Prints the first faults, and then one
 * line of counts. */
unsigned int judge_history(const struct record *records, size_t count);

#endif
