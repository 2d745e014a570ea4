/* Keeps a remote client inside its export (core/auth/export.h).
 *
 * Its requests take the same way as local ones, with three more steps:
 *
 *	remote_admit	before the read barrier: refuse, or make it local
 *	remote_check	behind it: the checks that need the current state
 *	remote_show	rewrite the answer
 *
 * Operations and fields of requests are refused unless remote.c lists them. The
 * client calls the root of its export inode 1, also in an earlier tree
 * (common/pastino.h). It needs a ticket for every other inode, also as root; a
 * ticket is good for one client, one root and one moment. remote_batch.h and
 * remote_holds.h have the rules for its holds, core/journal/journal_filter.h
 * for its watches, server/quotas.h for quotas.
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
	const struct membership_image *members;
};

/* The state of one connection of a remote client. */
struct remote {
	struct remote_deps deps;
	struct config_client config;
	struct export_users users;
	uint64_t identity; /* a hash of key and path */
	/* The client's index in config->clients when it connected. */
	size_t section;
};

/* Sets the client's user, label, share and translate(). Also allocates
 * client->remote, which the caller must free(). */
void remote_identify(const struct remote_deps *deps, struct client *client,
		     const struct config_client *config);

/* Does this configuration still give the client the same rights? */
bool remote_is_current(const struct remote *remote,
		       const struct config *config);

/* Answers the hello. `remote` is NULL if the client is a guest, or is
 * refused. */
void remote_welcome(const struct runtime *rt, struct conn *conn,
		    const struct remote *remote, enum rfs_err err,
		    const char *reason);

/* Sets request->who. Returns false if the request is refused; it is then
 * answered, now or later. */
bool remote_admit(struct request *request);

/* Returns OTHER_CLUSTER if a rescue has happened since the request came. Apart
 * from that, a local client always gets OK.
 *
 * Errors for a remote client: BUSY if the export's path now leads to another
 * directory; CLOSED if the client was removed or changed; STALE if a directory
 * has left the export, or the client does not see that moment; NO_SESSION.
 * Commands of delegations can also get the errors of remote_batch.h and
 * remote_holds.h.
 */
RFS_MUST_USE enum rfs_err remote_check(struct request *request, struct kv *kv);

/* Returns true if the client's directory had the path of its export at the
 * moment with this tag. Always true for a local client. Moves the cursor of
 * `present`. */
bool remote_sees_moment(const struct request *request, struct kv *present,
			uint64_t tag);

/* Returns the client's ticket for an inode that a listing shows. */
uint64_t remote_ticket(const struct request *request, uint64_t ino);

#endif
