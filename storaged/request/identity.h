/* Describes a client for human readers, by the ClientInfo in the profile of its
 * session (core/session/profiles.h). */
#ifndef RAFTFS_STORAGED_REQUEST_IDENTITY_H
#define RAFTFS_STORAGED_REQUEST_IDENTITY_H

#include "storaged/request/request.h"

/* Sets what the unix socket shows of the client's process. */
void identity_of_socket(struct client *client, int fd);

/* For a request that opens or renews a session: adds the client's description
 * to the command as its note, unless the profile already has it.
 * request->command may be reallocated. Returns NOT_OWNER if the session is
 * fenced. */
RFS_MUST_USE enum rfs_err identity_attach(struct request *request,
					  struct kv *kv);

#endif
