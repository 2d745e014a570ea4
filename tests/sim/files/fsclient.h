/* A plain client of storaged: one operation at a time, on a port of its own.
 *
 * It opens a session before its first change. It repeats a request on any node,
 * with the same sequence number, until it has an answer. It may give up a
 * change that all attempts refused, and must give one up when its session has
 * ended. Every outcome is passed to fsorder.h.
 *
 *  data-readable  no read fails with an I/O error, unless its file has a lost
 *                 chunk (E9), or one whose wrong hash is not corrected yet (E5)
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSCLIENT_H
#define RAFTFS_TESTS_SIM_FILES_FSCLIENT_H

#include "tests/sim/daemon/port.h"
#include "tests/sim/files/fsorder.h"

struct fsclient;

struct fsclient_plan {
	uint32_t node; /* the node of the first attempt */
	bool stays;    /* all attempts go to that node */
	/* True if the client waits for an answer until storaged itself gives
	 * up. */
	bool is_patient;
	/* Called when the operation has ended. `succeeded` is true if it got an
	 * answer that is no error. */
	void (*done)(void *ctx, const struct fs_op *op, bool succeeded);
	void *ctx;
};

struct fsclient *fsclient_new(struct world *world, struct fsorder *order,
			      const struct port_options *options);

struct port *fsclient_port(const struct fsclient *client);
bool fsclient_is_busy(const struct fsclient *client);

/* Returns the node of the client's last attempt. */
uint32_t fsclient_node(const struct fsclient *client);

/* The error of the last reply to its operation; OK if there was no reply. */
enum rfs_err fsclient_error(const struct fsclient *client);

/* Begin an operation. If op is NULL, only open a new session. The client must
 * not be busy. plan->done may be NULL, and is never called before this function
 * returns. */
void fsclient_call(struct fsclient *client, const struct fs_op *op,
		   const struct fsclient_plan *plan);

#endif
