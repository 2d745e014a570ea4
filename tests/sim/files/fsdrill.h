/* Runs a "drill": a list of scripted steps after the random faults, with a
 * client of its own. Nothing else goes wrong then, so each step must reach its
 * result within 45 s. */
#ifndef RAFTFS_TESTS_SIM_FILES_FSDRILL_H
#define RAFTFS_TESTS_SIM_FILES_FSDRILL_H

#include "tests/sim/files/fsclient.h"

struct fsdrill_step {
	/* The name of the invariant that is violated if the step does not end
	 * in time; NULL ends the list of steps. */
	const char *name;
	void (*act)(void *ctx); /* may be NULL */
	bool (*is_done)(void *ctx);
};

struct fsdrill {
	struct world *world;
	struct fsorder *order;
	struct fsclient *client;
	uint32_t nodes; /* a bit for each member that the client may ask */
	uint32_t step;
	int64_t begun_ns; /* When the step began; 0 if it has not begun. */
	/* True if the step's last operation has succeeded. */
	bool has_succeeded;
	struct fs_op write;   /* the last write */
	uint64_t write_index; /* the commit index before that write */
	int64_t write_ns;
};

void fsdrill_init(struct fsdrill *drill, struct fsorder *order,
		  const char *name);

/* Advances through `steps`. Poll it until it returns true: all steps are then
 * done. */
bool fsdrill_advance(struct fsdrill *drill, const struct fsdrill_step *steps,
		     void *ctx);

/* Begins an operation on any of the nodes; the client must not be busy. */
void fsdrill_call(struct fsdrill *drill, const struct fs_op *op);

/* Poll this. It writes large data, and returns true once a write has
 * succeeded. */
bool fsdrill_has_written(struct fsdrill *drill);

/* Begins to read the data of drill->write. */
void fsdrill_read(struct fsdrill *drill);

#endif
