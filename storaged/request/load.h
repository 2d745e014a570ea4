/* Counts requests by user, program and path, for `raftfs top`.
 *
 * Only a mount knows the programs behind its requests, so a mount counts them
 * itself, and reports the sums. The node counts for all other clients. Each
 * running `raftfs top` (a watcher) has its own table, which is emptied whenever
 * the watcher fetches it. Without a watcher, nothing is counted.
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

/* Counts one read or change. Call it with the reply, before the reply's inode
 * numbers are rewritten for a remote client. */
void load_count(struct load *load, const struct request *request,
		const DistributedFs__FileReply *reply);

/* load_take_report() and load_answer() begin a read transaction on the state
 * (state_begin_read()). So the caller must not have one open. */

/* Adds the counts that a mount reports with OP_REPORT_LOAD. The caller sends
 * the answer. Errors: BUSY if the path of the mount's root is not known yet;
 * INVALID. */
RFS_MUST_USE enum rfs_err load_take_report(struct load *load,
					   const struct request *request);

/* Returns the requests counted since the same `raftfs top` last asked. The
 * result is valid until the event loop runs again. */
DistributedFs__Load *load_answer(struct load *load,
				 const DistributedFs__LoadQuestion *question);

/* Returns for how many milliseconds mounts should go on reporting their request
 * counts, or 0 if no `raftfs top` is running. */
uint32_t load_wanted_ms(const struct load *load);

#endif
