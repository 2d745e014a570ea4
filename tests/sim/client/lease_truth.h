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

/* The history of one value, by log index: the inode that a name points to, or
 * the version of an inode. Before the first change, the value was 0. */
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
	/* The inode number of each test directory; 0 until it is made. */
	uint64_t dirs[LEASE_DIRS];
	/* Called after each entry that changes the tree or makes a delegation
	 * or lease. */
	void (*changed)(void *ctx);
	void *ctx;

	struct memkv *memkv;
	struct machine *machine;
	struct kv kv; /* a transaction on `memkv` that is always open */
	struct table inodes;
	struct lease_inode *living;
	struct lease_history names[LEASE_PLACES];
	/* the command of the log entry that is being applied */
	struct command command;
	struct lease_wait *waits;
	/* The log index of the oldest unanswered request that a session return
	 * its lease (a recall); 0 if there is none. */
	uint64_t recall_index;
	/* The simulator's true time of the entry at recall_index; 0 if it is
	 * unknown. */
	int64_t recall_ns;
};

/* Call it before any entry is applied. *truth must be zero except for `changed`
 * and `ctx`. */
void lease_truth_start(struct lease_truth *truth, struct world *world);

/* Return the name of a test directory in its parent, and the text of the name
 * with the number `place`. That name is in the directory place / LEASE_NAMES.
 */
const char *lease_truth_dir_name(uint32_t dir);
const char *lease_truth_name(uint32_t place);

/* Return true if the inode had this version, or the name with the number
 * `place` pointed to this inode, at any log index from `since` on. For a name,
 * ino 0 means that the name did not exist. */
bool lease_truth_had_version(const struct lease_truth *truth, uint64_t ino,
			     uint64_t version, uint64_t since);
bool lease_truth_had_name(const struct lease_truth *truth, uint32_t place,
			  uint64_t ino, uint64_t since);

/* Returns true if a session other than `session` has a delegation of the inode:
 * the exclusive right to change it locally. */
bool lease_truth_is_held(struct lease_truth *truth, uint64_t ino,
			 uint64_t session);

#endif
