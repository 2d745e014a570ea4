/* Hosts that the roll does not admit wait here for the read barrier (J7).
 *
 * A node that catches up may lack the entry that added a client. A refusal is
 * final, and would cost a mount its unsent changes.
 */
#ifndef RAFTFS_STORAGED_SERVER_STRANGERS_H
#define RAFTFS_STORAGED_SERVER_STRANGERS_H

#include "proto/conn.h"
#include "storaged/log/read_barrier.h"

struct strangers {
	const struct runtime *rt;
	struct read_barrier *read_barrier;
	/* Called when the roll is up to date. Returns true if it has given the
	 * connection a new owner. */
	bool (*decide)(void *ctx, struct conn *conn, const struct frame *hello);
	void *ctx;
	uint32_t count;
};

/* Takes over the connection. `strangers` must last until the barrier stops. */
void strangers_take(struct strangers *strangers, struct conn *conn,
		    const struct frame *hello);

#endif
