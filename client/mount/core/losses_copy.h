/* A copy of struct losses in memory that outlives the process (rule P3,
 * MOUNT.md). It is valid after each single write to memory. Its layout is part
 * of base/mountstate.h. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LOSSES_COPY_H
#define RAFTFS_CLIENT_MOUNT_CORE_LOSSES_COPY_H

#include "client/mount/core/losses.h"

struct losses_image {
	uint64_t count;
	uint64_t unused;
	uint64_t range_first_ino;
	uint64_t range_last_ino;
	uint64_t range_number;
	uint64_t record_count;
	struct {
		uint64_t ino;
		uint64_t number;
		uint8_t is_unreported;
		uint8_t is_unheard;
		uint8_t has_unknown_writer;
		uint8_t err;
		uint32_t lacks_data;
	} records[LOSSES_RECORDS_MAX];
};

/* The record of lost changes, in memory that survives a crash. It has two
 * images, so that one stays valid while the other is written. All zero is the
 * empty state. */
struct losses_copy {
	/* The index of the valid image. Updates write the other image, and then
	 * switch. */
	_Atomic uint64_t image_index;
	struct losses_image images[2];
	uint64_t unused[2 + (1u << 18)];
};

#endif
