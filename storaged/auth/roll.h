/* The roll of remote clients: those of raftfs.conf, then those of the state.
 *
 * This module appends the clients that have joined (core/auth/client_record.h)
 * to config->clients of this process, so all other modules know one kind of
 * client. A section of raftfs.conf goes before a client with its name or key.
 */
#ifndef RAFTFS_STORAGED_AUTH_ROLL_H
#define RAFTFS_STORAGED_AUTH_ROLL_H

#include "common/config/config.h"
#include "common/units.h"
#include "proto/enroll.pb-c.h"
#include "storaged/core/auth/client_record.h"

/* For reads of held inodes, a node trusts a roll of this age (H16). A removal
 * is answered only after that time, with a margin for clock rates (J6). */
#define ROLL_TRUST_NS	(250 * NS_PER_MS)
#define ROLL_REMOVAL_NS (ROLL_TRUST_NS * 5 / 4)

struct state;

struct roll {
	struct config *config;
	struct state *state;
	/* config->clients begins with so many sections of raftfs.conf. */
	uint32_t section_count;
	bool is_outdated;
};

/* The configuration has only its sections: at the start, and after a reload.
 * Both pointers are borrowed. */
void roll_init(struct roll *roll, struct config *config, struct state *state);

/* Read the state again if is_outdated is set. True: it was read. */
bool roll_follow(struct roll *roll);

/* The section of raftfs.conf with this name. NULL: there is none. */
const struct config_client *roll_section(const struct roll *roll,
					 const char *name);

/* A client with these rights, and no key. Returns the fault; NULL: none. */
const char *roll_parse(const char *name,
		       const DistributedFs__ClientRights *rights,
		       struct config_client *client);

/* False: this release cannot read its rights. */
RFS_MUST_USE bool roll_decode(const struct client_record *record,
			      struct config_client *client);

#endif
