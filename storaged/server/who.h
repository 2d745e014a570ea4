/* Answers the reads of raftfs sessions and raftfs locks (rule F48).
 *
 * Root on a node sees everything. Another user sees its own sessions and
 * processes, and root of a remote client those of that client. Of other holders
 * they see the host, and only for a file that they can find and read.
 *
 * After OK the request is answered.
 */
#ifndef RAFTFS_STORAGED_SERVER_WHO_H
#define RAFTFS_STORAGED_SERVER_WHO_H

#include "storaged/peer/members.h"
#include "storaged/request/request.h"

RFS_MUST_USE enum rfs_err who_list_sessions(struct request *request,
					    struct kv *kv,
					    const struct members *members);
RFS_MUST_USE enum rfs_err who_list_holdings(struct request *request,
					    struct kv *kv,
					    const struct members *members);
RFS_MUST_USE enum rfs_err who_find_names(struct request *request,
					 struct kv *kv);

#define WHO_TEXT_BYTES 160u /* the longest reason that a client keeps */

/* Writes "HOST (session N)". */
void who_name_session(struct kv *kv, const struct members *members,
		      uint64_t session, char text[WHO_TEXT_BYTES]);

/* Writes the names of the mounts whose unsent changes this state may lack,
 * because their delegations have lapsed (H23). Also logs those names with the
 * subject `what`. `known` is the session of one such mount, or 0. The text is
 * empty if there is no such mount. */
void who_name_unsent(struct kv *kv, const struct members *members,
		     uint64_t known, const char *what,
		     char text[WHO_TEXT_BYTES]);

#endif
