/* The shared pages that let mounts on this node answer from their caches: the
 * coherence page, written here, and the consensus and clock pages, which the
 * supervisor handed out.
 *
 * The loop's thread only.
 */
#ifndef RAFTFS_STORAGED_NOTIFY_MOUNTPAGES_H
#define RAFTFS_STORAGED_NOTIFY_MOUNTPAGES_H

#include <stdint.h>

#include "storaged/core/machine.h"
#include "storaged/runtime.h"

struct mountpages;
struct request;

struct mountpages_deps {
	struct state *state;
	struct unapplied *unapplied;
	/* The descriptors of the consensus page and the clock page; 0 while
	 * there is no such page. */
	const int *cons_fd;
	const int *clock_fd;
};

/* Returns NULL if out of memory, or if the page could not be made (logged). */
struct mountpages *mountpages_new(const struct mountpages_deps *deps);
void mountpages_free(struct mountpages *pages); /* may be NULL */

/* The handler for state_events.changes. */
void mountpages_changes(struct mountpages *pages,
			const struct machine_effects *effects, uint64_t index);

/* Brings the coherence page up to date. Call it when entries were received,
 * voided or applied. It does nothing inside a batch. */
void mountpages_follow(struct mountpages *pages);

/* Call it when a snapshot has replaced the state. */
void mountpages_restored(struct mountpages *pages);

/* Answers OP_PAGE. Only root and the user that storaged runs as get a page,
 * because permissions are not checked again for a cached answer. Other users
 * get PERM. The answer is BUSY if the page does not exist at this moment. */
void mountpages_answer(struct mountpages *pages, struct request *request);

#endif
