/* The shared pages that let mounts on this node answer from their caches: the
 * coherence page, written here, and the two that the supervisor handed out.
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
	const struct runtime *rt;
	struct state *state;
	struct unapplied *unapplied;
	const int *cons_fd; /* of the handed-out pages; 0: none */
	const int *clock_fd;
};

/* NULL: out of memory, or the page could not be made (logged). */
struct mountpages *mountpages_new(const struct mountpages_deps *deps);
void mountpages_free(struct mountpages *pages); /* may be NULL */

/* As state_events.changes. */
void mountpages_changes(struct mountpages *pages,
			const struct machine_effects *effects, uint64_t index);

/* Entries were received, voided or applied: bring the page up to date. Does
 * nothing inside a batch. */
void mountpages_follow(struct mountpages *pages);

/* The state was replaced by a snapshot. */
void mountpages_restored(struct mountpages *pages);

/* Answer OP_PAGE. PERM to all but root and the user that storaged runs as: a
 * cached answer is not judged by permissions again. BUSY: there is no such page
 * at this moment. */
void mountpages_answer(struct mountpages *pages, struct request *request);

#endif
