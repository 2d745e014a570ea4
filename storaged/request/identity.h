/* Checks a client's release, and records who the client is, so that tools can
 * show it to people. The description is a ClientInfo message, which is kept
 * with the client's session (core/session/profiles.h). */
#ifndef RAFTFS_STORAGED_REQUEST_IDENTITY_H
#define RAFTFS_STORAGED_REQUEST_IDENTITY_H

#include "storaged/request/request.h"

struct state;

/* Fills in what the peer credentials of the unix socket `fd` show about the
 * client's process. */
void identity_of_socket(struct client *client, int fd);

/* Refuses the request, and returns false, if its client is of a release before
 * RAFTFS_OLDEST_PEER. The first request that shows the release decides for the
 * whole connection. A client without a session may never show its release. Call
 * it after foreign_check(). */
RFS_MUST_USE bool identity_admit_release(struct request *request,
					 struct state *state);

/* For a request that opens or renews a session: adds a description of the
 * client to the log command, unless the state already has it for this session.
 * request->command may be reallocated. Returns NOT_OWNER if an administrator
 * has banned (fenced) the session. */
RFS_MUST_USE enum rfs_err identity_attach(struct request *request,
					  struct kv *kv);

#endif
