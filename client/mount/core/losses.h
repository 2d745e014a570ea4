/* Records which files have lost writes that were acknowledged to programs, and
 * decides which open file descriptions are "stopped": all their calls fail
 * (rule F11 of STORAGE.md).
 *
 * A description is stopped until it is closed if
 *  - it was open at a loss of its inode, or
 *  - its opener has lost writes to that inode, and has had no error since, or
 *  - another such writer still holds the file back: programs of several
 *    processes rely on each other's writes.
 * Any other description fails one fsync, if no fsync had reported the loss when
 * it was opened.
 *
 * At most LOSSES_RECORDS_MAX inodes have a record. When the table is full, all
 * records are replaced by the range of their inode numbers, and every inode in
 * that range counts as having an unreported loss. So a call may fail without
 * need, but no loss is forgotten.
 *
 * No I/O; one thread at a time. All zero is the empty state.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LOSSES_H
#define RAFTFS_CLIENT_MOUNT_CORE_LOSSES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define LOSSES_RECORDS_MAX 16384u
/* The most processes with lost writes that are recorded. Further ones count as
 * unknown (LOSSES_ANYBODY). */
#define LOSSES_WRITERS_MAX 4096u
/* An inode number that stands for the whole mount. A struct loss_cursor with
 * this number works like syncfs(2): one call fails after a loss of data in any
 * file, and later calls succeed. */
#define LOSSES_ANY 0u
/* A process id that stands for an unknown process. */
#define LOSSES_ANYBODY 0
/* If a process has lost writes to a file and has had no error yet, other
 * processes that open the file get errors too. They get them for at most this
 * long. The limit is longer than PostgreSQL's default of 300 s between syncs.
 */
#define LOSSES_HOLD_BACK_SEC 900u

struct loss {
	uint64_t ino;
	const int32_t *writers; /* the processes whose writes are lost */
	size_t writer_count;
	enum rfs_err cause;
};

struct loss_record {
	uint64_t ino;
	/* The number of the file's latest loss, counted from 1 in the mount; 0
	 * if it has had none. */
	uint64_t number;
	uint32_t age_sec;
	enum rfs_err err; /* DQUOT, NOSPC or HOLD_LOST */
	/* True until an fsync has reported the loss. Each of the three flags
	 * below is set only while this flag is. */
	bool is_unreported;
	bool is_unheard; /* No call has reported the loss, not even close. */
	/* A writer may not know yet that its data is missing. */
	bool lacks_data;
	bool has_unknown_writer;
};

/* The processes that have lost writes, and have not been given an error since.
 * The struct is kept in the mount's shared memory, so its layout is part of
 * that format (base/mountstate.h). It must be valid after every single store to
 * it, because the mount may crash at any time. */
struct loss_writers {
	_Atomic uint64_t used; /* entries from this index on are free */
	struct loss_writer {
		_Atomic uint64_t ino; /* 0 if this entry is free */
		int32_t process;
		uint32_t holds_back;
	} list[LOSSES_WRITERS_MAX];
};

struct losses {
	/* The number of losses so far. Any thread may read it. */
	_Atomic uint64_t count;

	struct loss_record *records; /* sorted by inode; NULL before a loss */
	size_t record_count;
	struct {
		uint64_t first_ino, last_ino;
		/* When the table of records is full, losses are kept only as
		 * this range of inode numbers. Each inode in the range that has
		 * no record counts as having lost data. `number` is the value
		 * of `count` when the range was last extended; 0 if there is no
		 * range. */
		uint64_t number;
	} range;

	/* The processes whose writes were lost. This struct owns the list,
	 * unless `copy` is set. */
	struct loss_writers *writers;
	/* A copy of this state in shared memory, which survives a crash of the
	 * mount (losses_copy.h); NULL if there is none. */
	struct losses_copy *copy;
};

/* The state of one open file description. */
struct loss_cursor {
	uint64_t ino;
	/* The mount's number of data losses (losses.count) when `stop` was last
	 * updated. */
	uint64_t count;
	/* The error with which every call fails; RFS_ERR_OK if the description
	 * is not stopped. */
	enum rfs_err stop;
	/* True if the file had an unreported loss when it was opened, so that
	 * the next fsync fails. */
	bool inherits;
};

/* The kind of call that gets an error. The kinds differ in how certainly the
 * program learns of the error. */
enum loss_call {
	LOSS_BACKGROUND, /* no program gets the result */
	/* A close. Programs may miss its error, because exit(2), execve(2) and
	 * dup2(2) discard it. */
	LOSS_CLOSE,
	LOSS_USE, /* read, write, seek and similar calls */
	LOSS_SYNC,
};

void losses_fini(struct losses *losses);

/* Loads the saved state *copy into the empty *losses. From then on this module
 * keeps *copy and *writers up to date, so that they survive a crash. */
void losses_attach(struct losses *losses, struct losses_copy *copy,
		   struct loss_writers *writers);

void losses_add(struct losses *losses, const struct loss *loss);
struct loss_record losses_get(const struct losses *losses, uint64_t ino);

/* --- descriptions --- */

struct loss_cursor losses_open(const struct losses *losses, uint64_t ino,
			       int32_t process);

/* Returns the error that this call of the process must get, or RFS_ERR_OK. */
enum rfs_err losses_check(struct losses *losses, struct loss_cursor *cursor,
			  enum loss_call call, int32_t process);

/* --- names --- */

/* Returns the error for a change of names, such as a rename, that relies on the
 * content of a file with lost writes. Returns RFS_ERR_OK if the change may go
 * ahead. */
RFS_MUST_USE enum rfs_err losses_rely_on(const struct losses *losses,
					 uint64_t ino);

/* --- the end of a loss --- */

/* Call when the file was emptied or removed, so that the lost writes no longer
 * matter. */
void losses_emptied(struct losses *losses, uint64_t ino);

/* Call it at an unmount. Returns the number of files that have lost writes
 * without any program having got an error for that. Clears the flag is_unheard
 * of these files, so that each counts only once. */
unsigned int losses_take_files(struct losses *losses);

/* Forgets those processes with lost writes to the inode that have ended. With
 * LOSSES_ANY it does so for all inodes. */
void losses_reap(struct losses *losses, uint64_t ino,
		 bool (*is_alive)(int32_t process));

/* Adds `seconds` to the age of each loss, and forgets the losses that were
 * reported. A loss is kept if stops_any() returns true for its inode. That
 * means that calls through some open description of the inode must still fail.
 *
 * Since the latest loss, losses_check() must have run for each open
 * description.
 */
void losses_age(struct losses *losses, uint32_t seconds,
		bool (*stops_any)(void *ctx, uint64_t ino), void *ctx);

#endif
