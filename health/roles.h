/* The roles of the members, and what they mean for room and copies. Pure. */
#ifndef RAFTFS_HEALTH_ROLES_H
#define RAFTFS_HEALTH_ROLES_H

#include "common/holders.h"
#include "common/role.h"
#include "health/collect.h"

#define ROLES_NAMES_BYTES (CONFIG_NODES_MAX * (CONFIG_NAME_MAX + 24))
#define ROLES_TEXT_BYTES  (3 * ROLES_NAMES_BYTES + 256)

/* By the newest state. NULL: all members have the default role, it is no
 * member, or no storaged has answered. */
const DistributedFs__MemberRole *roles_member(const struct collect_nodes *nodes,
					      const char *name);
enum role roles_of(const struct collect_nodes *nodes, const char *name);
/* Some member has this role, and not all have the default. */
bool roles_include(const struct collect_nodes *nodes, enum role role);
/* The name of a witness that is excused (STORAGE.md N6), or NULL. */
const char *roles_excused(const struct collect_nodes *nodes);

/* Its chunk_dir is missing or has failed (STORAGE.md D23). */
bool roles_lacks_chunk_disk(const DistributedFs__StorageStatus *storage);
/* Its storaged answers, and lacks none of the data that it must keep. */
bool roles_has_caught_up(const struct collect_nodes *nodes, const char *name);
/* The name of a node that keeps all data and has caught up, or NULL. */
const char *roles_whole_keeper(const struct collect_nodes *nodes);

/* The figures of df, from the nodes that answer. */
struct holders_space roles_space(const struct collect_nodes *nodes);

/* All zero in a cluster without a witness. */
struct roles_witnesses {
	uint32_t count;
	char names[ROLES_NAMES_BYTES]; /* "n4, n5" */
	/* The data nodes with room are no majority, so writes wait for a
	 * witness (STORAGE.md N2). */
	bool are_needed;
	bool block_writes; /* needed, and too many of them are full */
	char outage[ROLES_NAMES_BYTES]; /* why: "n2 is away" */
	bool are_excused;
	bool knows_room;
	uint64_t held_bytes;	  /* the most on one witness */
	uint64_t available_bytes; /* the least */
	/* Why fewer than two data nodes have all data: "n2 is away"; or "". */
	char one_copy[ROLES_NAMES_BYTES];
	const char *one_copy_effect; /* static; NULL without one_copy */
	/* Why a running majority refuses data: "n1 is full"; or "". */
	char stopped[ROLES_NAMES_BYTES];
	bool takes_small_writes; /* they need no chunk_dir */
};

void roles_find_witnesses(const struct collect_nodes *nodes,
			  struct roles_witnesses *witnesses);

/* For people, in up to three parts with `separator` between them: the room of
 * the witnesses, missing copies, and stopped writes. Returns text. */
const char *roles_text(const struct roles_witnesses *witnesses,
		       const char *separator, char text[ROLES_TEXT_BYTES]);

#endif
