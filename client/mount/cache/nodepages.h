/* The pages of shared memory that this mount's node publishes. They tell
 * whether a cached reply is still valid (rules M1 and M2, shm/coherence.h).
 *
 * A dedicated thread asks the node for the pages. It asks again when a page was
 * replaced or storaged has ended. No cached reply may be used while the mount
 * has no pages.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_NODEPAGES_H
#define RAFTFS_CLIENT_MOUNT_CACHE_NODEPAGES_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "shm/clockpage.h"
#include "shm/coherence.h"
#include "shm/conspage.h"

#define NODEPAGES_STRIPES 16u

struct nodepages_set {
	const struct clockpage *clock;
	const struct conspage *cons;
	const struct coherence_page *coherence;
};

/* One part of a striped lock. A reader locks the stripe of its processor, and a
 * thread that replaces the pages locks all stripes. The last stripe is reserved
 * for nodepages_wait(), which holds it for a long time. */
struct nodepages_stripe {
	pthread_mutex_t lock;
	struct nodepages_set set; /* all NULL if there are no pages */
	uint64_t given;		  /* counts answers from the cache */
	uint64_t asked;		  /* counts requests sent to the node */
} __attribute__((aligned(64)));

struct nodepages {
	struct nodepages_stripe stripes[NODEPAGES_STRIPES + 1];
	/* Held while the pages are replaced. It keeps nodepages_wait() from
	 * locking its stripe again at once. Mutexes are not fair, so
	 * nodepages_use() might otherwise never get that stripe. */
	pthread_mutex_t replacing;
	struct raftfs *fs;
	/* The earliest time at which the mount may again ask the node to renew
	 * the node's read lease. Cached replies may be used only during that
	 * lease. */
	_Atomic int64_t renew_raw_ns;
	/* True if a reader has found the node's shared pages out of date.
	 * `thread` then fetches new ones. */
	_Atomic bool wanted;
	_Atomic bool stopping;
	bool started;
	int wake_fd;
	pthread_t thread;
};

void nodepages_init(struct nodepages *pages, struct raftfs *fs);

/* Starts the thread, so call it only after fork(2). If the thread cannot start,
 * that is logged, and no cached reply is ever used. */
void nodepages_start(struct nodepages *pages);
void nodepages_fini(struct nodepages *pages);

/* Replaces the pages, and unmaps the old ones. The module's thread calls this;
 * tests call it directly. */
void nodepages_use(struct nodepages *pages, const struct nodepages_set *set);

/* Returns true if the node's pages are up to date, so that they can judge
 * cached replies. *stripe is then locked, and nodepages_same() may be used
 * until nodepages_end(). After false, ask the node, and do not call
 * nodepages_end(). Call this after a request has arrived, and before its answer
 * is chosen. */
bool nodepages_begin(struct nodepages *pages, struct nodepages_stripe **stripe);

/* Returns true if the inode or name with this hash (common/treehash.h) has not
 * changed after log index `since`, the index of the cached reply. */
static inline bool nodepages_same(const struct nodepages_stripe *stripe,
				  uint64_t hash, uint64_t since)
{
	return coherence_same(stripe->set.coherence, hash, since);
}

/* Returns true if the inode or name with this hash may have changed after log
 * index `since`. Unlike nodepages_same(), it also works while the node cannot
 * prove that it is up to date (has no read lease). The thread that invalidates
 * the kernel's page cache needs that. */
bool nodepages_is_marked(struct nodepages *pages, uint64_t hash,
			 uint64_t since);
/* Waits up to timeout_ns until the node has recorded further changes of inodes
 * or names in its shared memory (the coherence page). *turns is that page's
 * counter of updates as the last call saw it. Returns false if nothing new was
 * recorded, or if the mount has no shared pages. Only one thread may call this.
 */
bool nodepages_wait(struct nodepages *pages, uint32_t *turns,
		    int64_t timeout_ns);
/* Returns the log index up to which the node has recorded all changes in its
 * shared memory (the coherence page); 0 if the mount has no shared pages. */
uint64_t nodepages_complete(struct nodepages *pages);

/* Returns an upper bound for the present file time, which is the cluster's
 * clock for timestamps of files; 0 if unknown. */
int64_t nodepages_file_ns(struct nodepages *pages);

/* Unlocks the stripe that nodepages_begin() has locked. `given` says whether
 * the request was answered from the cache. */
void nodepages_end(struct nodepages_stripe *stripe, bool given);

/* Counts a cache hit (`given`) or miss that was decided without the pages. */
void nodepages_note(struct nodepages *pages, bool given);

struct nodepages_counts {
	uint64_t given;
	uint64_t asked;
};
struct nodepages_counts nodepages_count(struct nodepages *pages);

#endif
