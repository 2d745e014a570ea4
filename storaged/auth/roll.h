/* The roll: the list of the remote clients that may connect. It has the clients
 * of raftfs.conf, followed by those that have joined with a token and are
 * recorded in the replicated state (core/auth/client_record.h).
 *
 * This module appends the joined clients to config->clients of this process, so
 * all other modules know only one kind of client. A section of raftfs.conf
 * takes precedence over a joined client with the same name or key.
 */
#ifndef RAFTFS_STORAGED_AUTH_ROLL_H
#define RAFTFS_STORAGED_AUTH_ROLL_H

#include "common/config/config.h"
#include "common/units.h"
#include "proto/enroll.pb-c.h"
#include "storaged/core/auth/client_record.h"

/* Before a read, a node normally waits for the latest committed entries (a read
 * barrier). It may skip the barrier if a joined client reads inodes to which
 * that client has exclusive rights. But then the node could miss that the
 * client was removed. So it skips the barrier only within ROLL_TRUST_NS of its
 * last barrier (H16).
 *
 * The removal of a client is confirmed only after ROLL_REMOVAL_NS, which adds a
 * margin for differing clock rates (J6).
 */
#define ROLL_TRUST_NS	(250 * NS_PER_MS)
#define ROLL_REMOVAL_NS (ROLL_TRUST_NS * 5 / 4)

struct state;

struct roll {
	struct config *config;
	struct state *state;
	/* The number of entries at the start of config->clients that come from
	 * raftfs.conf. */
	uint32_t section_count;
	bool is_outdated;
};

/* Call it at the start and after a reload, when config->clients has only the
 * sections of raftfs.conf. Both pointers are borrowed. */
void roll_init(struct roll *roll, struct config *config, struct state *state);

/* If roll->is_outdated is set, reads the list of joined clients from the
 * replicated state again. Returns true if it has read the list. */
bool roll_follow(struct roll *roll);

/* Returns the section of raftfs.conf with this name, or NULL. */
const struct config_client *roll_section(const struct roll *roll,
					 const char *name);

/* Fills *client with this name and these rights, and no key. Returns NULL, or a
 * text that says what is wrong. */
const char *roll_parse(const char *name,
		       const DistributedFs__ClientRights *rights,
		       struct config_client *client);

/* Returns false if this release cannot read the client's rights. */
RFS_MUST_USE bool roll_decode(const struct client_record *record,
			      struct config_client *client);

/* Returns the log index at which the client was admitted (admitted.h). */
uint64_t roll_admitted_index(const struct client_record *record);

#endif
