/* The shared pages of this mount's node. They tell whether a cached reply is
 * still valid (rules M1 and M2, shm/coherence.h).
 *
 * A thread of its own asks the node for the pages, and again when one of them
 * was replaced or storaged has ended. Meanwhile, and with a node that hands out
 * no pages, nothing may be given again.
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

/* Readers lock one stripe, that of their processor; who
 * replaces the pages locks all of them. The last one is for nodepages_wait(),
 * which holds it long. */
struct nodepages_stripe {
	pthread_mutex_t lock;
	struct nodepages_set set; /* all NULL: none */
	uint64_t given;		  /* answers given again, */
	uint64_t asked;		  /* and questions that had to be asked */
} __attribute__((aligned(64)));

struct nodepages {
	struct nodepages_stripe stripes[NODEPAGES_STRIPES + 1];
	/* Mutexes are not fair: without this one, nodepages_wait() would take
	 * its stripe again before nodepages_use() wakes up. */
	pthread_mutex_t replacing;
	struct raftfs *fs;
	_Atomic int64_t
		renew_raw_ns; /* the next question that renews a lease */
	_Atomic bool wanted;  /* a reader found the pages out of use */
	_Atomic bool stopping;
	bool started;
	int wake_fd;
	pthread_t thread;
};

void nodepages_init(struct nodepages *pages, struct raftfs *fs);

/* Start the thread: not before fork(2). Without it nothing may be given again
 * (logged). */
void nodepages_start(struct nodepages *pages);
void nodepages_fini(struct nodepages *pages);

/* Replace the pages; what was there is unmapped. The thread does this; tests do
 * it without one. */
void nodepages_use(struct nodepages *pages, const struct nodepages_set *set);

/* After the request came and before the answer is chosen. True: until
 * nodepages_end(), nodepages_same() tells what is as it was. False: ask the
 * node; there is nothing to end. */
bool nodepages_begin(struct nodepages *pages, struct nodepages_stripe **stripe);

/* hash: of common/treehash.h. since: log index of the
 * state that gave the answer. */
static inline bool nodepages_same(const struct nodepages_stripe *stripe,
				  uint64_t hash, uint64_t since)
{
	return coherence_same(stripe->set.coherence, hash, since);
}

/* For the thread that tells the kernel of changes: no lease is needed.
 * Is there a mark after this index, or may one be missing? */
bool nodepages_is_marked(struct nodepages *pages, uint64_t hash,
			 uint64_t since);
/* Wait until more entries are marked than at *turns, or for timeout_ns. False:
 * there are none, or no pages. For one thread. */
bool nodepages_wait(struct nodepages *pages, uint32_t *turns,
		    int64_t timeout_ns);
/* All entries up to here are marked; 0: no pages. */
uint64_t nodepages_complete(struct nodepages *pages);

/* File time, surely not earlier; 0: not known. */
int64_t nodepages_file_ns(struct nodepages *pages);

/* given: the answer was given again. */
void nodepages_end(struct nodepages_stripe *stripe, bool given);

/* Count an answer or a question that the pages did not decide. */
void nodepages_note(struct nodepages *pages, bool given);

struct nodepages_counts {
	uint64_t given;
	uint64_t asked;
};
struct nodepages_counts nodepages_count(struct nodepages *pages);

#endif
