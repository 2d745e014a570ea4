/* Admission: may this user connect, ask, open a session or a file? The limits
 * are in the storage section of raftfs.conf(5), the counts in user_limits.h.
 *
 * A connection, a session and an open file beyond a limit are refused for good:
 * LIMIT. Memory is free again as soon as answers are read, so a request that
 * does not fit is BUSY: libraftfs sends it again after a moment. Both say which
 * limit it was, whose, and what to do.
 *
 * Bytes count from the first one of a request until its answer has left. While
 * the answer is being made, its largest possible size is counted.
 */
#ifndef RAFTFS_STORAGED_SERVER_ADMISSION_H
#define RAFTFS_STORAGED_SERVER_ADMISSION_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/machine.h"
#include "storaged/runtime.h"
#include "storaged/request/request.h"

struct admission_deps {
	const struct runtime *rt;
	struct state *state;
	struct user_limits *user_limits;
};

/* Returns the limit for all client connections together: half of the
 * descriptors that this process may have. The others are for peers, disk and
 * heartbeat. */
uint64_t admission_clients_max(void);

/* Counts a new connection. Returns false if it exceeds a limit. The peer has
 * then been sent a notice, and the caller still owns the descriptor. */
bool admission_client(struct share *share, int fd);
/* Like admission_client(), but the caller sends `reason` to the peer. */
bool admission_connection(struct share *share, char reason[SHARE_REASON_BYTES]);

/* The handler for conn_events.begun. Returns false if the request does not fit
 * into the user's share of memory; the request has then been answered. */
bool admission_frame(struct client *client, const struct frame *frame,
		     uint32_t arrived_bytes);

/* Counts a complete request until it is answered. Returns false if the request
 * was refused and answered. */
bool admission_request(const struct admission_deps *deps,
		       struct request *request);

/* Call it when a change was applied, because the change may have closed
 * sessions and files. */
void admission_result(struct client *client,
		      const struct machine_result *result);

#endif
