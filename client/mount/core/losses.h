/* Which files and directories have lost held changes, and who has been told
 * (rule H9 of SAFETY.md).
 *
 * The rules are those of errseq.h, for each inode: the fsync of a description
 * fails once if the description was open at the loss, or if it was opened
 * before any fsync of that inode had reported the loss. A record does not
 * depend on the kernel's memory of the inode.
 *
 * At most LOSSES_RECORDS_MAX inodes have a record. When the table is full, all
 * records are replaced by the range of their inode numbers, and every inode in
 * that range counts as having an unreported loss. So an fsync may fail without
 * need, but no loss is forgotten.
 *
 * Pure; one thread at a time. All zero is the empty state.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LOSSES_H
#define RAFTFS_CLIENT_MOUNT_CORE_LOSSES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define LOSSES_RECORDS_MAX 16384u
/* In place of an inode: the whole mount, which suffers every loss. */
#define LOSSES_ANY 0u

struct loss_record {
	uint64_t ino;
	uint64_t number; /* of its latest loss, from 1; 0: none */
	bool is_unreported;
	bool lacks_data; /* writes are lost; false after a report */
};

/* A held change of one inode that the cluster does not have yet. */
struct loss_risk {
	uint64_t ino;
	uint64_t change;
	bool is_data;
};

struct losses {
	uint64_t count;
	uint64_t unreported_changes; /* to LOSSES_ANY */

	struct loss_record *records; /* sorted by inode; NULL before a loss */
	size_t record_count;
	struct {
		uint64_t first_ino, last_ino;
		uint64_t number; /* 0: there is no range */
	} range;

	/* Oldest first. The limit of the outbox also limits these. */
	struct loss_risk *risks;
	size_t risk_count, risk_room;
	uint64_t unlisted_change; /* the last one that found no memory */

	struct losses_copy *copy; /* losses_copy.h; NULL: none */
};

/* The losses that one open file description has seen. */
struct loss_cursor {
	uint64_t ino;
	uint64_t count; /* of losses, at the open or at the last fsync */
	bool inherits;	/* an earlier loss was unreported at the open */
};

void losses_fini(struct losses *losses);

/* Loads the copy into empty losses, and keeps it current from now on. Returns
 * how many changes were still at risk; they are lost now. */
uint64_t losses_attach(struct losses *losses, struct losses_copy *copy);

/* --- changes --- */

/* Note a held change. The numbers of changes must not decrease. */
void losses_risk(struct losses *losses, struct loss_risk risk);

/* The cluster has all changes up to this one. */
void losses_commit(struct losses *losses, uint64_t change);

/* All other changes are lost; change_count is their number, for messages. */
void losses_add(struct losses *losses, uint64_t change_count);

/* --- reports --- */

struct loss_cursor losses_open(const struct losses *losses, uint64_t ino);

/* Has the inode suffered a loss since there were `count` losses? */
bool losses_since(const struct losses *losses, uint64_t ino, uint64_t count);

/* For write and close. HOLD_LOST: the description was open at a loss of its
 * inode, and its fsync has not reported that. */
RFS_MUST_USE enum rfs_err losses_check(const struct losses *losses,
				       const struct loss_cursor *cursor);

/* For fsync: report a loss, once. HOLD_LOST. */
RFS_MUST_USE enum rfs_err losses_report(struct losses *losses,
					struct loss_cursor *cursor);

/* For unmount: report to LOSSES_ANY. Returns how many changes were lost since
 * the last such report. */
uint64_t losses_report_all(struct losses *losses);

/* Has the file lost writes that no fsync has reported? */
bool losses_lacks_data(const struct losses *losses, uint64_t ino);

/* The file was emptied, so it no longer lacks the lost writes. */
void losses_emptied(struct losses *losses, uint64_t ino);

#endif
