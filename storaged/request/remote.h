/* Keeps a remote client inside its export (core/auth/export.h).
 *
 * Its requests take the same way as local ones, with three more steps:
 *
 *	remote_admit	before the read barrier: refuse, or make it local
 *	remote_check	behind it: the checks that need the current state
 *	remote_show	rewrite the answer
 *
 * Operations and fields of requests are refused unless remote.c lists them.
 * The client calls the root of its export inode 1, also in an earlier tree
 * (common/pastino.h). It needs a ticket for every other inode, also as root; a
 * ticket is good for one client, one root and one moment.
 * remote_batch.h and remote_holds.h have the rules for its holds,
 * core/journal/journal_filter.h for its watches, server/quotas.h for quotas.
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

/* Of one connection. */
struct remote {
	struct remote_deps deps;
	struct config_client config;
	struct export_users users;
	uint64_t identity; /* a hash of key and path */
	size_t section;	   /* its place in the configuration, when it came */
};

/* Sets client->remote, to be freed with free(), its user, label, share and
 * translate(). */
void remote_identify(const struct remote_deps *deps, struct client *client,
		     const struct config_client *config);

/* Does this configuration still give the client the same rights? */
bool remote_is_current(const struct remote *remote,
		       const struct config *config);

/* Answer the hello. remote NULL: the client is a guest, or is refused. */
void remote_welcome(const struct runtime *rt, struct conn *conn,
		    const struct remote *remote, enum rfs_err err,
		    const char *reason);

/* Sets request->who. False: it is refused, and answered now or later. */
bool remote_admit(struct request *request);

/* OTHER_CLUSTER: a rescue has come since the request. Otherwise OK for a local
 * client. BUSY: the path of the export means another directory
 * by now; CLOSED: the client was removed or changed; STALE: a directory has
 * left the export, or the client does not see that moment; NO_SESSION; for the
 * commands of holds, the errors of
 * remote_batch.h and remote_holds.h. */
RFS_MUST_USE enum rfs_err remote_check(struct request *request, struct kv *kv);

/* Did the client's directory have the path of its export at the moment with
 * this tag? True for a local client. Moves the cursor. */
bool remote_sees_moment(const struct request *request, struct kv *present,
			uint64_t tag);

/* For an inode that is listed. */
uint64_t remote_ticket(const struct request *request, uint64_t ino);

#endif
