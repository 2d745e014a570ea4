/* Delays the refusal of a connecting host that is not among the known remote
 * clients, until this node's state is up to date (rule J7).
 *
 * A node that is catching up may lack the log entry that added the client. A
 * refusal is final, and would make a mount lose its unsent changes.
 */
#ifndef RAFTFS_STORAGED_SERVER_STRANGERS_H
#define RAFTFS_STORAGED_SERVER_STRANGERS_H

#include "proto/conn.h"
#include "storaged/log/read_barrier.h"

struct strangers {
	const struct runtime *rt;
	struct read_barrier *read_barrier;
	/* Called to accept or refuse the host, once this node's list of remote
	 * clients is up to date. Returns true if it has given the connection a
	 * new owner. */
	bool (*decide)(void *ctx, struct conn *conn, const struct frame *hello);
	void *ctx;
	uint32_t count;
};

/* Takes over the connection of an unknown host. Waits until this node's state
 * is up to date (the read barrier), and then calls decide() with `hello`.
 * *strangers must stay valid until read_barrier_stop(). */
void strangers_take(struct strangers *strangers, struct conn *conn,
		    const struct frame *hello);

#endif
