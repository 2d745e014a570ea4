/* Computes from the members' roles how much room the cluster has, and whether
 * data has enough copies. The role says which file data a node keeps. A data
 * node keeps file data; a witness keeps only the data that a data node lacks.
 * The functions do no I/O. */
#ifndef RAFTFS_HEALTH_ROLES_H
#define RAFTFS_HEALTH_ROLES_H

#include "common/holders.h"
#include "common/role.h"
#include "health/collect.h"

#define ROLES_NAMES_BYTES (CONFIG_NODES_MAX * (CONFIG_NAME_MAX + 24))
#define ROLES_TEXT_BYTES  (3 * ROLES_NAMES_BYTES + 256)

/* Returns the role of the node `name` in the newest state. Returns NULL if all
 * members have the default role, if the node is not a member, or if no storaged
 * has answered. */
const DistributedFs__MemberRole *roles_member(const struct collect_nodes *nodes,
					      const char *name);
enum role roles_of(const struct collect_nodes *nodes, const char *name);
/* Returns true if some member has this role. Returns false for every role while
 * all members have the default role. */
bool roles_include(const struct collect_nodes *nodes, enum role role);
/* Returns the name of an excused witness, or NULL. An administrator may excuse
 * a witness; it then counts as a holder of data without having a copy
 * (STORAGE.md N6). */
const char *roles_excused(const struct collect_nodes *nodes);

/* Returns true if the node's directory for file data (chunk_dir) is missing or
 * has failed. Such a node has no large chunks of file data, and refuses new
 * ones (STORAGE.md D23). */
bool roles_lacks_chunk_disk(const DistributedFs__StorageStatus *storage);
/* Returns true if the node's storaged answers, and has all the data that its
 * role must keep. */
bool roles_has_caught_up(const struct collect_nodes *nodes, const char *name);
/* The name of a node that keeps all data and has caught up, or NULL. */
const char *roles_whole_keeper(const struct collect_nodes *nodes);

/* Returns the cluster's space as df(1) shows it, computed from the nodes that
 * answer. */
struct holders_space roles_space(const struct collect_nodes *nodes);

/* The state of the witnesses: voters that keep only the file data that a data
 * node lacks. All fields are zero in a cluster without a witness. */
struct roles_witnesses {
	uint32_t count;
	char names[ROLES_NAMES_BYTES]; /* for example "n4, n5" */
	/* True if the data nodes that have room are not a majority. Writes must
	 * then wait for a witness too (STORAGE.md N2). */
	bool are_needed;
	/* True if writes need the witnesses, but too many witnesses are full.
	 */
	bool block_writes;
	/* Why the witnesses are needed, for example "n2 is away". */
	char outage[ROLES_NAMES_BYTES];
	bool are_excused;
	bool knows_room;
	uint64_t held_bytes;	  /* the most data that one witness holds */
	uint64_t available_bytes; /* the least room that one witness has */
	/* Why fewer than two data nodes have all data: "n2 is away"; or "". */
	char one_copy[ROLES_NAMES_BYTES];
	/* A static text that tells the user the effect of having fewer than two
	 * full copies of the data. NULL if one_copy is "". */
	const char *one_copy_effect;
	/* Why the cluster refuses to write data although a majority runs, such
	 * as "n1 is full"; or "". */
	char stopped[ROLES_NAMES_BYTES];
	/* True if small writes still work although `stopped` is set. They need
	 * no chunk_dir, the directory for large file data. */
	bool takes_small_writes;
};

void roles_find_witnesses(const struct collect_nodes *nodes,
			  struct roles_witnesses *witnesses);

/* Writes the state of the witnesses for users, and returns `text`. There are up
 * to three parts, with `separator` between them: the room of the witnesses,
 * missing copies, and why writes are refused. */
const char *roles_text(const struct roles_witnesses *witnesses,
		       const char *separator, char text[ROLES_TEXT_BYTES]);

#endif
