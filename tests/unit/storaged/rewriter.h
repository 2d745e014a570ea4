/* A simulated leader for tests of compaction, which rewrites partly used chunks
 * to free their space. It has a test file system (testfs.h), a clock, and the
 * compaction schedule (agenda.h), which is told of every entry. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_REWRITER_H
#define RAFTFS_TESTS_UNIT_STORAGED_REWRITER_H

#include "storaged/core/compaction/agenda.h"
#include "storaged/core/record/meta.h"
#include "tests/unit/storaged/testfs.h"

struct rewriter {
	struct testfs *fs;
	struct agenda *agenda;
	uint32_t window_bytes;
	int64_t now_ns;
	/* the latest plan for compacting a range of a file */
	struct waste_plan plan;
	/* The number of steps that the compaction schedule has taken. */
	uint64_t steps;
	uint64_t rewritten_bytes;
};

/* A prepared compaction command, with its data. It can be applied at any later
 * time. */
struct rewrite {
	struct command command;
	uint8_t sources[WASTE_IMAGE_BYTES];
	uint8_t data[];
};

struct rewriter *rewriter_new(uint32_t window_bytes);
void rewriter_free(struct rewriter *r);

/* cmocka setup and teardown. Files are compacted in aligned ranges (windows) of
 * 1 MiB. */
int rewriter_setup(void **state);
int rewriter_teardown(void **state);

/* Simulates a crash of the leader, which loses its compaction schedule. */
void rewriter_restart(struct rewriter *r);

/* The following functions apply log entries. Except in rewriter_apply(), an
 * error fails the test. */
enum rfs_err rewriter_apply(struct rewriter *r, struct command *command);
/* Gives the command this file data. With `stored`, the data becomes a chunk
 * file; otherwise it goes into the log entry. */
void rewriter_set_content(struct rewriter *r, struct command *command,
			  const void *data, size_t bytes, bool stored);
uint64_t rewriter_create(struct rewriter *r, const char *name);
void rewriter_unlink(struct rewriter *r, const char *name);
/* Writes the data as one chunk. If `data` is NULL, it writes zeros. */
void rewriter_write(struct rewriter *r, uint64_t ino, uint64_t offset,
		    const void *data, size_t bytes);
void rewriter_truncate(struct rewriter *r, uint64_t ino, uint64_t size);
void rewriter_punch(struct rewriter *r, uint64_t ino, uint64_t offset,
		    uint64_t bytes);
void rewriter_copy(struct rewriter *r, uint64_t source, uint64_t from,
		   uint64_t ino, uint64_t offset, uint64_t bytes);
void rewriter_snapshot(struct rewriter *r, enum command_op op,
		       const char *name);

struct meta rewriter_meta(struct rewriter *r);

/* Reads a file of the present tree, or of a past state of it
 * (common/pastino.h). Returns the number of bytes read. */
size_t rewriter_read(struct rewriter *r, uint64_t ino, void *data,
		     size_t bytes);

/* Fills r->plan with the compaction of the first window (aligned range of the
 * file) that has data at or after the offset. Returns false if there is no such
 * window. */
bool rewriter_look(struct rewriter *r, uint64_t ino, uint64_t offset);

/* Like rewriter_look(), but the plan is a COMMAND_COMPACT of all data that the
 * range has now, even data that a snapshot shares. A leader of an older release
 * makes such plans, for a part of that data. */
bool rewriter_look_at_present(struct rewriter *r, uint64_t ino,
			      uint64_t offset);

/* Builds the compaction command for r->plan. The copied data goes into a chunk
 * file if `stored`, and otherwise into the log entry. The caller frees the
 * result. */
struct rewrite *rewriter_prepare(struct rewriter *r, bool stored);

/* Does the compaction work that is due at r->now_ns. */
void rewriter_work(struct rewriter *r);
/* Lets `ns` pass, and calls rewriter_work() every second. */
void rewriter_run(struct rewriter *r, int64_t ns);
/* Like rewriter_run(), until no work is left. */
void rewriter_settle(struct rewriter *r);

#endif
