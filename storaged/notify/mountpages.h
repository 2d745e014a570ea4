/* The shared pages that let mounts on this node answer from their caches: the
 * coherence page, written here, and the two that the supervisor handed out.
 *
 * The loop's thread only.
 */
#ifndef RAFTFS_STORAGED_NOTIFY_MOUNTPAGES_H
#define RAFTFS_STORAGED_NOTIFY_MOUNTPAGES_H

#include <stdint.h>

#include "storaged/storaged.h"

struct mountpages;
struct request;

/* NULL: out of memory, or the page could not be made (logged). */
struct mountpages *mountpages_new(struct storaged *s);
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
void mountpages_answer(struct request *request);

#endif
