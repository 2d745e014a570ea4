/* Counts requests by user, program and path while raftfs top watches.
 *
 * Only a mount knows the programs behind its requests, so it counts them
 * itself, and reports the sums. The node counts for all other clients. Each
 * watcher has its own table, which its next question empties. Without a
 * watcher, nothing is counted.
 *
 * Root sees every row. Other users see only their own programs on nodes, and no
 * paths.
 */
#ifndef RAFTFS_STORAGED_REQUEST_LOAD_H
#define RAFTFS_STORAGED_REQUEST_LOAD_H

#include "proto/load.pb-c.h"
#include "storaged/request/paths.h"
#include "storaged/request/request.h"

#define LOAD_WATCHERS_MAX 16u

struct load;

/* Returns NULL if out of memory. */
struct load *load_new(struct ev_loop *loop, struct state *state,
		      struct paths *paths);
void load_free(struct load *load); /* may be NULL */

/* Call it for the reply to each read or change, before its inodes are
 * translated. */
void load_count(struct load *load, const struct request *request,
		const DistributedFs__FileReply *reply);

/* The next two read the state, so no read may be open. */

/* Takes OP_REPORT_LOAD; the caller sends the answer. Errors: BUSY if the path
 * of the mount's root is not known yet; INVALID. */
RFS_MUST_USE enum rfs_err load_take_report(struct load *load,
					   const struct request *request);

/* Returns the load since this watcher's last question. The result is valid
 * until the loop runs again. */
DistributedFs__Load *load_answer(struct load *load,
				 const DistributedFs__LoadQuestion *question);

/* Returns for how long mounts should report their load, or 0 if nobody
 * watches. */
uint32_t load_wanted_ms(const struct load *load);

#endif
