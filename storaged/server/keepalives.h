/* Combines the keep-alives of several clients of this node into one log entry.
 *
 * A keep-alive is a command that even an idle mount sends. It renews the
 * mount's session, or reports which removed files the mount has open. A
 * keep-alive waits briefly for those of other clients. The node renews only
 * sessions whose clients have asked, and answers only after the entry is
 * applied (rule F41).
 */
#ifndef RAFTFS_STORAGED_SERVER_KEEPALIVES_H
#define RAFTFS_STORAGED_SERVER_KEEPALIVES_H

#include <stdbool.h>

#include "storaged/log/submit.h"
#include "storaged/request/request.h"

struct keepalives;

struct keepalives_deps {
	const struct runtime *rt;
	struct state *state;
	struct submit *submit;
	/* called with the outcome of each keep-alive; `ctx` is its struct
	 * request */
	submit_done *done;
};

/* Returns NULL if out of memory. */
struct keepalives *keepalives_new(const struct keepalives_deps *deps);
/* Submits the waiting keep-alives. Call it before submit_stop(). */
void keepalives_flush(struct keepalives *keepalives);
void keepalives_free(struct keepalives *keepalives);

/* Takes a request whose command is checked and permitted. Returns false if the
 * command is not a keep-alive or must not wait; the caller then submits it. */
bool keepalives_take(struct keepalives *keepalives, struct request *request);

#endif
