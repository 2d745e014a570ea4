/* Puts the keep-alives of this node's clients into shared log entries.
 *
 * A keep-alive is a command that even an idle mount sends: the renewal of its
 * session, or its acknowledgement of orphans. It waits briefly for others
 * (time/pacer.h). The node renews only sessions whose clients have asked, and
 * answers only after the entry is applied (F41).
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
	submit_done *done; /* gets each request as its ctx */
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
