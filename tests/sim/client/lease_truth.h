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
#define LEASE_NAMES  3u /* names in each directory */
#define LEASE_PLACES (LEASE_DIRS * LEASE_NAMES)

/* The values that a name's inode or an inode's version has had, by log index.
 * Before the first change, the value was 0. */
struct lease_history {
	struct lease_change {
		uint64_t index;
		uint64_t value;
	} *changes;
	size_t count;
};

struct lease_truth {
	struct world *world;
	/* the highest index that any node has applied */
	uint64_t index;
	uint64_t dirs[LEASE_DIRS]; /* 0 until the directory is made */
	/* Called after each entry that changes the tree or makes a delegation
	 * or lease. */
	void (*changed)(void *ctx);
	void *ctx;

	struct memkv *memkv;
	struct machine *machine;
	struct kv kv; /* a transaction that is always open */
	struct table inodes;
	struct lease_inode *living;
	struct lease_history names[LEASE_PLACES];
	struct command command; /* of the entry that is being applied */
	struct lease_wait *waits;
	/* The log index of the oldest pending recall; 0 if there is none. */
	uint64_t recall_index;
	int64_t recall_ns; /* true time of that entry; 0 if unknown */
};

/* Call it before any entry is applied. *truth must be zero except for `changed`
 * and `ctx`. */
void lease_truth_start(struct lease_truth *truth, struct world *world);

/* Return the name of a directory in its parent, and the name of a place. A
 * place is in the directory place / LEASE_NAMES. */
const char *lease_truth_dir_name(uint32_t dir);
const char *lease_truth_name(uint32_t place);

/* Return true if the inode had this version, or the place named this inode, at
 * any log index from `since` on. For a place, ino 0 means that the name was
 * absent. */
bool lease_truth_had_version(const struct lease_truth *truth, uint64_t ino,
			     uint64_t version, uint64_t since);
bool lease_truth_had_name(const struct lease_truth *truth, uint32_t place,
			  uint64_t ino, uint64_t since);

/* Returns true if a session other than `session` has a delegation of the
 * inode. */
bool lease_truth_is_held(struct lease_truth *truth, uint64_t ino,
			 uint64_t session);

#endif
