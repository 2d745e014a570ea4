/* Tickets make sure that a user other than root addresses an inode by its
 * number only after reaching it by name, through searchable directories.
 *
 * A *ticket* is the inode's number and the uid, signed with the secret of the
 * cluster. The user gets it with the inode's attributes. libraftfs keeps the
 * ticket, and sends it with every request that names the inode, to any node. So
 * tickets outlive connections and nodes. Like an open file descriptor, a ticket
 * stays valid while the inode exists, even if the user loses the search
 * permission.
 *
 * A client that does not know tickets may address the inodes that it looked up
 * through this connection. The node remembers up to TICKETING_KEPT of those
 * inodes.
 *
 * The creator of a file also gets a ticket to write to it in the same session,
 * whatever the file's mode. This matches the descriptor from creat(2).
 *
 * Root needs no ticket, and nobody needs one for inode 1. While any node of the
 * cluster runs a version without tickets, nobody needs a ticket.
 */
#ifndef RAFTFS_STORAGED_AUTH_TICKETING_H
#define RAFTFS_STORAGED_AUTH_TICKETING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "storaged/core/command.h"

#define TICKETING_KEPT 512u

struct ticketing;

struct ticketing_deps {
	struct state *state;
	struct submit *submit;
};

/* Returns NULL if out of memory. */
struct ticketing *ticketing_new(const struct ticketing_deps *deps);
void ticketing_free(struct ticketing *ticketing);

/* Returns true if this node knows the cluster's secret, with which tickets are
 * signed. If the cluster has no secret yet, this call asks the cluster to make
 * one. */
bool ticketing_can_sign(struct ticketing *ticketing);
/* Like ticketing_can_sign(), but never requests a secret. */
bool ticketing_has_secret(struct ticketing *ticketing);
/* Derives the cluster's key pair from the cluster's secret. A token for joining
 * names this key, so that the joining host can verify the cluster. The caller
 * must wipe *key after use. Returns false if this node does not know the secret
 * yet. */
struct node_key;
bool ticketing_cluster_key(struct ticketing *ticketing, struct node_key *key);
/* Returns the signature of `text`, which is never 0. Call it only when the
 * secret is known. */
uint64_t ticketing_sign(const struct ticketing *ticketing, const uint8_t *text,
			size_t bytes);

/* The inodes that one connection has looked up. The first ticketing_show()
 * allocates this struct, and the caller must free() it. */
struct reached {
	uint64_t ino[TICKETING_KEPT];
};

/* Returns OK if `who` may address the inodes that the request names. Returns
 * STALE if the client must look an inode up first, and BUSY if this node does
 * not know the secret yet. */
RFS_MUST_USE enum rfs_err
ticketing_check(struct ticketing *ticketing, const struct command_user *who,
		const struct reached *reached,
		const DistributedFs__FileRequest *asked);

/* Adds a ticket to attributes that are about to be sent to `who`. The ticket is
 * the signed proof that this user may address the inode by its number. */
void ticketing_show(struct ticketing *ticketing, const struct command_user *who,
		    struct reached **reached, DistributedFs__FileAttr *attr);

/* Returns a ticket: the signed proof that `who` may address `ino` by its
 * number. Use it for a directory entry that is listed without attributes. */
uint64_t ticketing_list(struct ticketing *ticketing,
			const struct command_user *who,
			struct reached **reached, uint64_t ino);

/* ticketing_writer() returns a signed proof (ticket) that `who` has created
 * `ino`, and so may write to it in `session` whatever its mode.
 * ticketing_is_writer() returns true if the request carries such a ticket. */
uint64_t ticketing_writer(const struct ticketing *ticketing,
			  const struct command_user *who, uint64_t ino,
			  uint64_t session);
bool ticketing_is_writer(const struct ticketing *ticketing,
			 const struct command_user *who,
			 const DistributedFs__FileRequest *asked);

#endif
