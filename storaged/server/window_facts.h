/* Measures what give_way.h needs to know: the room on each disk, and how much
 * of the default window each disk holds. It decides nothing. */
#ifndef RAFTFS_STORAGED_SERVER_WINDOW_FACTS_H
#define RAFTFS_STORAGED_SERVER_WINDOW_FACTS_H

#include "storaged/core/record/meta.h"
#include "storaged/core/snapshot/give_way.h"
#include "storaged/disk/disks.h"
#include "storaged/server/space.h"

/* Some room is freed long after the window has given it up. Until then, the
 * fall of a figure counts as freed, so that the window does not give up more.
 */
struct window_facts_credit {
	uint64_t from_bytes; /* the figure before the first shortening */
	int64_t until_raw_ns;
};

struct window_facts {
	const struct space_deps *space;
	struct chunk_gc *chunk_gc;
	struct packs *packs;
	struct bucket *bucket;

	/* The rest is zero at first. These fields are of the last measurement.
	 */
	bool is_default; /* the cluster has the default window */
	bool is_cache;	 /* this node keeps only a cache of the object store */
	uint64_t whole_bytes; /* at most this much of the window is on a disk */
	uint64_t leaving_bytes; /* chunks that this node is about to delete */
	uint64_t data_bytes,
		partial_bytes; /* of struct snapshot_sizes_window */
	struct give_way_disk disks[DISKS_MAX + CONFIG_NODES_MAX];

	/* The largest recent leaving_bytes. A peer may free that room later. */
	uint64_t peak_bytes;
	int64_t peak_raw_ns;
	/* Parts of chunks wait for compaction, and objects for checkpoints. */
	struct window_facts_credit of_parts, of_bucket;
};

/* Returns the facts, except for those that struct window_room_need has. The
 * peers' disks are included if there is a writer. The result points into
 * *facts.
 */
struct give_way_facts window_facts_gather(struct window_facts *facts,
					  struct kv *kv,
					  const struct meta *meta,
					  enum give_way_writer writer);

/* Call it before each command that shortens the window. */
void window_facts_note_shortening(struct window_facts *facts,
				  enum give_way_cause cause);

#endif
