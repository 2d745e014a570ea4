/* Replaces the whole state by a snapshot that raftd received.
 *
 *	worker  sync the packs, verify the snapshot, lay it beside the state,
 *	        compare the chunks of the two
 *	loop    rename it over the state
 */
#ifndef RAFTFS_STORAGED_LOG_RESTORE_H
#define RAFTFS_STORAGED_LOG_RESTORE_H

#include <stdbool.h>

#include "storaged/core/copies/id_spans.h"
#include "storaged/runtime.h"
#include "storaged/disk/snapshot.h"

struct restore_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct snapshots *snapshots;
	struct applier *applier;
	struct raftd_link *raftd_link;
	struct checkpoint *checkpoint;
	struct state_scrub *state_scrub;
	bool *restoring; /* only this module writes the flag */
	/* Called when the snapshot has replaced the state. The entries in
	 * between were never applied here, so requests that waited for them
	 * must ask again. `changed` has the ids of the chunks that are new or
	 * different. */
	void (*restored)(void *ctx, const struct id_spans *changed);
	void *ctx;
};

/* Begins to replace the state by the snapshot in the file `fd`; it handles
 * raftd_link_events.restore. The result goes to raftd_link_restored(), and is
 * BUSY if another restore is under way. */
void restore_start(const struct restore_deps *deps,
		   const struct snapshot_meta *meta, int fd);

#endif
