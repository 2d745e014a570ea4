/* Asks a session to return its delegation, when a read of another session needs
 * the delegated objects. Such a request is a "recall".
 *
 * A delegation is a session's exclusive right to some directories (a "hold",
 * core/session/delegations.h), or to a file's locks (core/session/locks.h). A
 * command of another session marks the delegation as recalled when the command
 * is applied. A read has no log entry, so this module proposes a recall for it
 * (rule H1, MOUNT.md).
 *
 * In both cases the request gets BUSY, and the client's library sends it again.
 * The holder learns of the recall by its long poll (notify/lockwatch.h), which
 * names the delegation until it is returned.
 *
 * For a read by a client on a node, the holder may keep its delegation, and
 * give readers a short turn (H27). A client's next attempt could miss that
 * turn, so such a read waits in this module.
 *
 * A read also waits for the guard of a lapsed delegation (H25). Such a wait can
 * be long, so this module records it in the log for `raftfs locks`.
 */
#ifndef RAFTFS_STORAGED_REQUEST_RECALLS_H
#define RAFTFS_STORAGED_REQUEST_RECALLS_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/session/delegations.h"

struct recalls;

struct request;

struct recalls_deps {
	const struct runtime *rt;
	struct state *state;
	struct submit *submit;
	const struct cluster *cluster;
};

/* Returns NULL if out of memory. */
struct recalls *recalls_new(const struct recalls_deps *deps);
/* Ends the waiting reads with CLOSED. Accepts NULL. */
void recalls_stop(struct recalls *recalls);
/* Call it after submit_stop(). Accepts NULL. */
void recalls_free(struct recalls *recalls);

/* Returns true, and fills in *found, if another session has a delegation (an
 * exclusive right) or a guard for anything that `ask` names. In that case it
 * makes sure that the session is asked to return the delegation. `kv` must be
 * the present state; the call moves its cursor. */
RFS_MUST_USE bool recalls_in_way(struct recalls *recalls, struct kv *kv,
				 const struct delegations_ask *ask,
				 struct delegations_obstacle *found);

/* Like recalls_in_way(), but only asks the holder for a turn, if the cluster's
 * version allows that. found->may_show says whether a turn may come. */
RFS_MUST_USE bool recalls_ask_turn(struct recalls *recalls, struct kv *kv,
				   const struct delegations_ask *ask,
				   struct delegations_obstacle *found);

/* Keeps a read until a delegation has changed, and then calls again(). Returns
 * false instead if the read has waited long enough, or too many do. */
RFS_MUST_USE bool recalls_await_turn(struct recalls *recalls,
				     struct request *request,
				     void (*again)(struct request *request));

/* Call it after a log entry that may have given readers their turn. */
void recalls_wake(struct recalls *recalls);

/* Call it each time a request of `session` is refused because another session
 * has unsent changes of the inode. Only a wait that lasts gets a log entry. */
void recalls_note_waiter(struct recalls *recalls, uint64_t session,
			 uint64_t ino);

/* Returns true if a delegation exists that began at or before the log index
 * `index`. In that case the holders of all delegations are asked to return
 * them. */
RFS_MUST_USE bool recalls_older(struct recalls *recalls, struct kv *kv,
				uint64_t index);

#endif
