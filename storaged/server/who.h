/* Answers the requests of `raftfs sessions` and `raftfs locks` (rule F48).
 *
 * Root on a node sees everything. Another user sees only its own sessions and
 * processes. Root of a remote client sees those of that client. If someone else
 * holds a file, these users see only the holder's host, and only if they can
 * find and read the file.
 *
 * If a function that takes a request returns OK, it has answered the request.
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

/* the size of the longest error text that a client keeps */
#define WHO_TEXT_BYTES 160u

/* Writes a name for `session` into `text`, in the form "HOST (session N)". */
void who_name_session(struct kv *kv, const struct members *members,
		      uint64_t session, char text[WHO_TEXT_BYTES]);

/* Ends a request that has had no effect, because it waits for the unsent
 * changes of the session `holder`. The client sends it again. If `holder` is 0,
 * the answer names nobody, and `kv` is not used. */
void who_defer(struct request *request, struct kv *kv,
	       const struct members *members, uint64_t holder);

/* Writes into `text` the names of the mounts that may still have unsent changes
 * after the cluster has ended their directory delegations by force (rule H23).
 * The state `kv` lacks those changes. The text is empty if there is no such
 * mount. The names are also logged, with the subject `what`. `known` is the
 * session of one such mount, or 0. */
void who_name_unsent(struct kv *kv, const struct members *members,
		     uint64_t known, const char *what,
		     char text[WHO_TEXT_BYTES]);

#endif
