/* A copy of struct losses in memory that outlives the process (rule P3,
 * RESTART.md). It is valid after each single store. Its layout is part of
 * base/mountstate.h. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LOSSES_COPY_H
#define RAFTFS_CLIENT_MOUNT_CORE_LOSSES_COPY_H

#include "client/mount/core/losses.h"

#define LOSSES_COPY_RISKS_MAX (1u << 17)

struct losses_image {
	uint64_t count;
	uint64_t unreported_changes;
	uint64_t range_first_ino;
	uint64_t range_last_ino;
	uint64_t range_number;
	uint64_t record_count;
	struct {
		uint64_t ino;
		uint64_t number;
		uint32_t is_unreported;
		uint32_t lacks_data;
	} records[LOSSES_RECORDS_MAX];
};

/* All zero is the empty state. */
struct losses_copy {
	_Atomic uint64_t image_index; /* the other one is being written */
	struct losses_image images[2];

	/* The risks are a ring: its first index, and from bit 32 on its count.
	 */
	_Atomic uint64_t ring;
	_Atomic uint64_t has_unlisted; /* any inode may be at risk */
	struct {
		uint64_t ino;
		uint64_t is_data;
	} risks[LOSSES_COPY_RISKS_MAX];
};

#endif
