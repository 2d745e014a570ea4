/* Enforces the per-user limits on connections, request memory, sessions and
 * open files. The storage section of raftfs.conf(5) sets the limits, and
 * user_limits.h keeps the counts.
 *
 * A connection, session or open file beyond a limit gets the final error LIMIT.
 * A request that exceeds the memory limit gets BUSY, because memory becomes
 * free as soon as the client reads its answers. libraftfs then sends the
 * request again shortly. Both errors say which limit was reached, whose it is,
 * and what to do.
 *
 * A request's memory counts from its first received byte until its answer has
 * been sent. While the answer is being made, its largest possible size is
 * counted.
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

/* Counts a new connection in `share`, the usage of its user. Returns false if
 * that exceeds a limit. The client has then been sent a notice, and the caller
 * still owns `fd`. */
bool admission_client(struct share *share, int fd);
/* Like admission_client(), but sends no notice. After false, the caller sends
 * the text in `reason` to the client. */
bool admission_connection(struct share *share, char reason[SHARE_REASON_BYTES]);

/* Checks a request that has begun to arrive; it handles conn_events.begun.
 * Returns false if the request would exceed its user's memory limit; the
 * request has then been answered. */
bool admission_frame(struct client *client, const struct frame *frame,
		     uint32_t arrived_bytes);

/* Charges a complete request to its user's limits until it is answered. Returns
 * false if the request was refused and answered. */
bool admission_request(const struct admission_deps *deps,
		       struct request *request);

/* Updates the user's counts of sessions and open files. Call it when a change
 * of this client was applied, because the change may have closed some. */
void admission_result(struct client *client,
		      const struct machine_result *result);

#endif
