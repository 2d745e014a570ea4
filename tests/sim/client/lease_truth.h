/* The history of a small tree, from a state machine that applies each entry
 * when the first node does. It checks each entry:
 *	leased-change	no inode changes while another session leases it
 *	leased-held	no inode is leased by one session and held by another
 *	writer-passed	no lease gains an inode that another session waits for
 *
 * The tree is PORT_EXPORT and two directories in it, which never move. A
 * *place* is the number of one of their names.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LEASE_TRUTH_H
#define RAFTFS_TESTS_SIM_CLIENT_LEASE_TRUTH_H

#include "common/table.h"
#include "storaged/core/machine.h"
#include "tests/sim/daemon/port.h"

#define LEASE_DIRS   3u
#define LEASE_NAMES  3u /* in each */
#define LEASE_PLACES (LEASE_DIRS * LEASE_NAMES)

/* The values of a name or of a version. Before the first, it was 0. */
struct lease_history {
	struct lease_change {
		uint64_t index;
		uint64_t value;
	} *changes;
	size_t count;
};

struct lease_truth {
	struct world *world;
	uint64_t index;		   /* no node has applied more */
	uint64_t dirs[LEASE_DIRS]; /* 0: not made yet */
	/* Called after each entry that changes the tree or makes a hold. */
	void (*changed)(void *ctx);
	void *ctx;

	struct memkv *memkv;
	struct machine *machine;
	struct kv kv; /* always open */
	struct table inodes;
	struct lease_inode *living;
	struct lease_history names[LEASE_PLACES];
	struct command command; /* of the entry that is being applied */
	struct lease_wait *waits;
	uint64_t recall_index; /* of the oldest recall; 0: none */
	int64_t recall_ns;     /* true time of that entry; 0: unknown */
};

/* Before any entry is applied. *truth is zero but for changed and ctx. */
void lease_truth_start(struct lease_truth *truth, struct world *world);

/* Of a directory in its parent, and of a place in directory place /
 * LEASE_NAMES.
 */
const char *lease_truth_dir_name(uint32_t dir);
const char *lease_truth_name(uint32_t place);

/* Was that so at any log index from `since` on? ino 0: the name is absent. */
bool lease_truth_had_version(const struct lease_truth *truth, uint64_t ino,
			     uint64_t version, uint64_t since);
bool lease_truth_had_name(const struct lease_truth *truth, uint32_t place,
			  uint64_t ino, uint64_t since);

/* Does another session than this one have an exclusive hold of the inode? */
bool lease_truth_is_held(struct lease_truth *truth, uint64_t ino,
			 uint64_t session);

#endif
