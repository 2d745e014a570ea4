/* The inodes with delegated changes that the cluster does not have yet. If the
 * changes are lost, these inodes suffer the loss (rule H9, losses.h).
 *
 * Pure; one thread at a time. All zero is the empty state.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_RISKS_H
#define RAFTFS_CLIENT_MOUNT_CORE_RISKS_H

#include "client/mount/core/losses.h"

struct risks {
	/* Gets each loss, while the copy still has its risks. May be NULL. */
	void (*lost)(void *ctx, const struct loss *loss);
	void *lost_ctx;
	uint64_t loss_count;

	/* Oldest first. The limit of the outbox also limits these. */
	struct loss_risk *list;
	size_t count, room;
	uint64_t unlisted_change; /* the last one that found no memory */

	struct loss latest;	  /* owns its risks */
	struct losses_copy *copy; /* losses_copy.h; NULL: none */
};

void risks_fini(struct risks *risks);

/* Keeps the copy current from now on. Returns how many changes it still had at
 * risk; they are lost now. With are_saved, they stay at risk as change 1. */
uint64_t risks_attach(struct risks *risks, struct losses_copy *copy,
		      bool are_saved);

/* The numbers of changes must not decrease. */
void risks_add(struct risks *risks, struct loss_risk risk);

/* The cluster has all changes up to this one. */
void risks_commit(struct risks *risks, uint64_t change);

/* All other changes are lost; change_count is their number, for messages. */
void risks_lose(struct risks *risks, uint64_t change_count);

/* May the inode, or LOSSES_ANY, have suffered since loss_count had this value?
 */
bool risks_lost_since(const struct risks *risks, uint64_t ino,
		      uint64_t loss_count);

#endif
