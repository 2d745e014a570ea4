/* Tickets: a user other than root may address an inode by its number after
 * reaching it by name, through searchable directories.
 *
 * With the attributes of an inode a user gets a *ticket*: the inode and the
 * uid, signed with the secret of the cluster. libraftfs keeps it and sends it
 * with every request that names the inode, to any node, so tickets outlive
 * connections and nodes. A ticket ends with the inode, not with the search
 * permission: so does an open file descriptor.
 *
 * A client that knows no tickets is believed for what it looked up through this
 * connection, as long as TICKETING_KEPT others do not push it out.
 *
 * The creator of a file also gets a ticket to write to it in the same session,
 * whatever its mode, as through the descriptor of creat(2).
 *
 * Root, and inode 1, need no ticket. As long as a node of the cluster runs a
 * version without tickets, nobody does.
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

/* NULL: no memory. */
struct ticketing *ticketing_new(const struct ticketing_deps *deps);
void ticketing_free(struct ticketing *ticketing);

/* Does this node know the secret? If there is none, it has one made. */
bool ticketing_can_sign(struct ticketing *ticketing);
/* The same, but it has none made. */
bool ticketing_has_secret(struct ticketing *ticketing);
/* The key that tokens pin; wipe it. False: as ticketing_can_sign(). */
struct node_key;
bool ticketing_cluster_key(struct ticketing *ticketing, struct node_key *key);
/* Never 0. Only once the secret is known. */
uint64_t ticketing_sign(const struct ticketing *ticketing, const uint8_t *text,
			size_t bytes);

/* The inodes that one connection reached; made by the first ticketing_show(),
 * free() it. */
struct reached {
	uint64_t ino[TICKETING_KEPT];
};

/* May who address what the request names? OK; STALE: look it up first; BUSY:
 * this node does not know the secret yet. */
RFS_MUST_USE enum rfs_err
ticketing_check(struct ticketing *ticketing, const struct command_user *who,
		const struct reached *reached,
		const DistributedFs__FileRequest *asked);

/* Who is shown these attributes, in answer to `asked`: put the ticket there. */
void ticketing_show(struct ticketing *ticketing, const struct command_user *who,
		    struct reached **reached, DistributedFs__FileAttr *attr);

/* The ticket for an inode that is listed without attributes. */
uint64_t ticketing_list(struct ticketing *ticketing,
			const struct command_user *who,
			struct reached **reached, uint64_t ino);

/* The ticket to write to an inode in that session, and whether it is one. */
uint64_t ticketing_writer(const struct ticketing *ticketing,
			  const struct command_user *who, uint64_t ino,
			  uint64_t session);
bool ticketing_is_writer(const struct ticketing *ticketing,
			 const struct command_user *who,
			 const DistributedFs__FileRequest *asked);

#endif
