/* Confines a remote client to its export: the directory that it may use, and
 * the users as which it may act (core/auth/export.h).
 *
 * Its requests take the same way as local ones, with three more steps:
 *
 *	remote_admit	before the read barrier: refuse, or make it local
 *	remote_check	behind it: the checks that need the current state
 *	remote_show	rewrite the answer
 *
 * Operations and fields of requests are refused unless remote.c lists them. The
 * client sees the root of its export as inode 1, also in a past state of the
 * tree (common/pastino.h). For every other inode it needs a ticket, a node's
 * signature, even as root. A ticket is valid for one client, one export root
 * and one state of the tree (the present, or one past state).
 *
 * remote_batch.h and remote_holds.h have the rules for its directory
 * delegations, core/journal/journal_filter.h for its watches, and
 * server/quotas.h for quotas.
 */
#ifndef RAFTFS_STORAGED_REQUEST_REMOTE_H
#define RAFTFS_STORAGED_REQUEST_REMOTE_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/membership.h"
#include "storaged/core/auth/export.h"
#include "storaged/runtime.h"
#include "storaged/request/request.h"

struct remote_deps {
	const struct runtime *rt;
	struct state *state;
	struct read_barrier *read_barrier;
	struct ticketing *ticketing;
	struct user_limits *user_limits;
	struct remote_holds *holds;
	struct admitted *admitted;
	const struct membership_image *members;
};

/* The state of one connection of a remote client. */
struct remote {
	struct remote_deps deps;
	struct config_client config;
	struct export_users users;
	/* a hash of the client's key and of its exported path */
	uint64_t identity;
	/* The client's index in config->clients when it connected. */
	size_t section;
};

/* Makes `client` the remote client that `config` describes. It sets the
 * client's user, the label of its sessions, its share of the per-user limits,
 * and the callback that rewrites its replies. It also allocates client->remote,
 * which the caller must free(). */
void remote_identify(const struct remote_deps *deps, struct client *client,
		     const struct config_client *config);

/* Does this configuration still give the client the same rights? */
bool remote_is_current(const struct remote *remote,
		       const struct config *config);

/* Answers a remote client's first frame, with `err` and `reason` if the client
 * is refused. `remote` is NULL for a refused client, and for a guest (root on
 * another node, authenticated by that node's key). */
void remote_welcome(const struct runtime *rt, struct conn *conn,
		    const struct remote *remote, enum rfs_err err,
		    const char *reason);

/* Checks a remote client's request before it waits for a fresh state, and sets
 * request->who to the user that it acts as. Returns false if the request is
 * refused; it is then answered, now or later. */
bool remote_admit(struct request *request);

/* Makes those checks of a request that need the present state. Returns
 * OTHER_CLUSTER if the cluster has got a new identity since the request came,
 * because an operator rescued it. Apart from that, a local client always gets
 * OK.
 *
 * Errors for a remote client: BUSY if the exported path now leads to another
 * directory; CLOSED if the client was removed or changed; NO_SESSION; STALE if
 * a directory has left the export, or the client may not see the requested past
 * state. Commands about directory delegations can also get the errors of
 * remote_batch.h and remote_holds.h.
 */
RFS_MUST_USE enum rfs_err remote_check(struct request *request, struct kv *kv);

/* Returns the log index at which the client was admitted (auth/admitted.h), or
 * 0 for a local client. Call it behind the read barrier. Moves the cursor of
 * `present`. */
uint64_t remote_admitted_index(const struct request *request,
			       struct kv *present);

enum remote_view {
	REMOTE_SEES,
	/* The export's path did not lead to the same directory then. */
	REMOTE_OTHER_EXPORT,
	/* The moment is private, and older than the client's admission. */
	REMOTE_NOT_ADMITTED,
};

/* Tells whether the client may see the past state of the tree (a "moment", such
 * as a snapshot) that `tag` identifies (X10). A local client always may. Moves
 * the cursor of `present`. */
enum remote_view remote_view_of(const struct request *request,
				struct kv *present, uint64_t tag);

/* Returns the ticket for an inode that a listing shows to a remote client. A
 * ticket is the node's signature, which the client must present to use that
 * inode number. */
uint64_t remote_ticket(const struct request *request, uint64_t ino);

#endif
