/* Replaces the whole state by a snapshot that raftd received.
 *
 *	worker  sync the packs, verify the snapshot, lay it beside the state
 *	loop    rename it over the state
 */
#ifndef RAFTFS_STORAGED_LOG_RESTORE_H
#define RAFTFS_STORAGED_LOG_RESTORE_H

#include "storaged/storaged.h"
#include "storaged/store/snapshot.h"

/* As raftd_link_events.restore; ends with raftd_link_restored(). BUSY there: a
 * checkpoint reads the state, or another restore is under way. */
void restore_start(struct storaged *s, const struct snapshot_meta *meta,
		   int fd);

#endif
