/* Computes the reserve: the free space that file data must leave on each disk
 * of a node. No call blocks for longer than statfs(2). */
#ifndef RAFTFS_STORAGED_RESERVE_H
#define RAFTFS_STORAGED_RESERVE_H

#include <stdint.h>

#include "common/config/config.h"
#include "storaged/disk/disks.h"

struct state;

struct reserve {
	const struct disks_entry *disk;
	/* free space that file data can use (disk_free_bytes()) */
	uint64_t free_bytes;
	uint64_t option_bytes; /* storage.reserve, as it applies to this disk */
	/* The free space that file data must leave on this disk. It is
	 * option_bytes, or more if the next full snapshot of the state needs
	 * more room (rule D9). */
	uint64_t bytes;
	/* The part of the reserve that is added because the disk has a
	 * copy-on-write file system (rule D25). */
	uint64_t extra_bytes;
	uint64_t room_bytes; /* free space beyond the reserve */
};

struct reserve reserve_on(const struct state *state,
			  const struct config *config,
			  const struct disks_entry *disk);

/* Returns the figures of the disk that is nearest to its reserve, or furthest
 * into it. */
struct reserve reserve_on_fullest(const struct state *state,
				  const struct config *config);

/* Like reserve_on_fullest(), among the disks of data_dir only. */
struct reserve reserve_in_data_dir(const struct state *state,
				   const struct config *config);

#endif
