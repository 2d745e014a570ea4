/* Admission: may this user connect, ask, open a session or a file? The limits
 * are in the storage section of raftfs.conf(5), the counts in user_limits.h.
 *
 * A connection, a session and an open file beyond a limit are refused for good:
 * LIMIT. Memory is free again as soon as answers are read, so a request that
 * does not fit is BUSY: libraftfs sends it again after a moment. Both say which
 * limit it was, whose, and what to do.
 *
 * Bytes count from the first one of a request until its answer has left. While
 * the answer is being made, as many are counted as it may have.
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

/* How many connections there may be at all: half of the descriptors that this
 * process may have. The others are for peers, disk and heartbeat. */
uint64_t admission_clients_max(void);

/* Count a new connection. False: it is one too many; the peer was told so in a
 * notice, and the descriptor is still the caller's. */
bool admission_client(struct share *share, int fd);
/* The same, but the caller tells the peer. */
bool admission_connection(struct share *share, char reason[SHARE_REASON_BYTES]);

/* As conn_events.begun. The refused request is answered. */
bool admission_frame(struct client *client, const struct frame *frame,
		     uint32_t arrived_bytes);

/* Count a whole request until it is answered. False: it was refused, and
 * answered. */
bool admission_request(const struct admission_deps *deps,
		       struct request *request);

/* The change was applied: sessions and files may have been closed. */
void admission_result(struct client *client,
		      const struct machine_result *result);

#endif
