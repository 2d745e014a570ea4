/* A pretended leader for tests of compaction: a testfs, an agenda that hears of
 * every entry, and a clock. */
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
	struct waste_plan plan; /* the last one */
	uint64_t steps;		/* of the agenda */
	uint64_t rewritten_bytes;
};

/* A command that can be applied at any later time. */
struct rewrite {
	struct command command;
	uint8_t sources[WASTE_IMAGE_BYTES];
	uint8_t data[];
};

struct rewriter *rewriter_new(uint32_t window_bytes);
void rewriter_free(struct rewriter *r);

/* cmocka setup and teardown, with windows of 1 MiB. */
int rewriter_setup(void **state);
int rewriter_teardown(void **state);

/* The leader has crashed: its agenda knows nothing. */
void rewriter_restart(struct rewriter *r);

/* Entries. Each must succeed, but for rewriter_apply(). */
enum rfs_err rewriter_apply(struct rewriter *r, struct command *command);
/* stored: as a chunk file, not in the entry. */
void rewriter_set_content(struct rewriter *r, struct command *command,
			  const void *data, size_t bytes, bool stored);
uint64_t rewriter_create(struct rewriter *r, const char *name);
void rewriter_unlink(struct rewriter *r, const char *name);
/* As one chunk. data NULL: any bytes. */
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

/* Of the present or the past (common/pastino.h). Returns the bytes read. */
size_t rewriter_read(struct rewriter *r, uint64_t ino, void *data,
		     size_t bytes);

/* Fill r->plan for the first window with data from there on. False: none. */
bool rewriter_look(struct rewriter *r, uint64_t ino, uint64_t offset);

/* The same for the present extents of that window and COMMAND_COMPACT, whatever
 * moments there are. A leader of an older release plans a part of that. */
bool rewriter_look_at_present(struct rewriter *r, uint64_t ino,
			      uint64_t offset);

/* Copy what r->plan says, into the entry or a stored chunk. The caller frees.
 */
struct rewrite *rewriter_prepare(struct rewriter *r, bool stored);

/* Do what is due at r->now_ns. */
void rewriter_work(struct rewriter *r);
/* Let so much time pass, and work every second. */
void rewriter_run(struct rewriter *r, int64_t ns);
/* The same until nothing is left. */
void rewriter_settle(struct rewriter *r);

#endif
