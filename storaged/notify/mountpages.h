/* Gives the mounts on this node the shared-memory pages by which they check
 * that their caches are still valid.
 *
 * This module writes the coherence page, which says at which log index an inode
 * or name may last have changed. It passes on raftd's consensus page and
 * timesyncd's clock page, which it got from the supervisor.
 *
 * Only the event loop's thread may call these functions.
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
	/* The descriptors of two shared-memory pages: raftd's consensus page
	 * and timesyncd's clock page. Each is 0 while there is no such page. */
	const int *cons_fd;
	const int *clock_fd;
};

/* Returns NULL if out of memory, or if the page could not be made (logged). */
struct mountpages *mountpages_new(const struct mountpages_deps *deps);
void mountpages_free(struct mountpages *pages); /* may be NULL */

/* Notes for the mounts which inodes and names the log entry at `index` changes.
 * Call it from state_events.changes. */
void mountpages_changes(struct mountpages *pages,
			const struct machine_effects *effects, uint64_t index);

/* Updates the coherence page, the shared memory by which mounts check their
 * caches. Call it when log entries were received, discarded or applied. It does
 * nothing while a batch of entries is being applied. */
void mountpages_follow(struct mountpages *pages);

/* Call it when a snapshot has replaced the state. */
void mountpages_restored(struct mountpages *pages);

/* Answers OP_PAGE, by which a mount asks for the descriptor of a shared-memory
 * page. Only root and the user that storaged runs as get a page, because
 * permissions are not checked again for a cached answer. Other users get PERM.
 * The answer is BUSY while the page does not exist. */
void mountpages_answer(struct mountpages *pages, struct request *request);

#endif
