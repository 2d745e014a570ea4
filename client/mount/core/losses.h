/* Which files have lost writes that programs had an answer for, and which
 * open file descriptions that stops (rule F11 of STORAGE.md).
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
 * Pure; one thread at a time. All zero is the empty state.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LOSSES_H
#define RAFTFS_CLIENT_MOUNT_CORE_LOSSES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define LOSSES_RECORDS_MAX 16384u
#define LOSSES_WRITERS_MAX 4096u /* further ones count as LOSSES_ANYBODY */
/* In place of an inode: the whole mount. It reports every loss once, as
 * syncfs(2) does, and is never stopped. */
#define LOSSES_ANY 0u
/* In place of a process id: it is not known. */
#define LOSSES_ANYBODY 0
/* An idle writer holds a file back for this long. PostgreSQL syncs its files
 * every 300 s by default. */
#define LOSSES_HOLD_BACK_SEC 900u

struct loss {
	uint64_t ino;
	const int32_t *writers; /* processes */
	size_t writer_count;
	enum rfs_err cause;
};

struct loss_record {
	uint64_t ino;
	uint64_t number; /* of its latest loss, from 1; 0: none */
	uint32_t age_sec;
	enum rfs_err err;   /* DQUOT, NOSPC or HOLD_LOST */
	bool is_unreported; /* by fsync; the other flags imply this one */
	bool is_unheard;    /* not even close has failed */
	bool lacks_data;    /* a writer may not know that */
	bool has_unknown_writer;
};

/* Processes that have lost writes, and have had no error since. The layout is
 * part of base/mountstate.h, and is valid after each single store. */
struct loss_writers {
	_Atomic uint64_t used; /* later entries are free */
	struct loss_writer {
		_Atomic uint64_t ino; /* 0: free */
		int32_t process;
		uint32_t holds_back;
	} list[LOSSES_WRITERS_MAX];
};

struct losses {
	_Atomic uint64_t count; /* any thread may read it */

	struct loss_record *records; /* sorted by inode; NULL before a loss */
	size_t record_count;
	struct {
		uint64_t first_ino, last_ino;
		uint64_t number; /* 0: there is no range */
	} range;

	struct loss_writers *writers; /* owned unless there is a copy */
	struct losses_copy *copy;     /* losses_copy.h; NULL: none */
};

/* The state of one open file description. */
struct loss_cursor {
	uint64_t ino;
	uint64_t count;	   /* of losses that `stop` takes into account */
	enum rfs_err stop; /* not OK: every call fails with it */
	bool inherits;	   /* an earlier loss was unreported at the open */
};

/* Calls differ in what their error proves. */
enum loss_call {
	LOSS_BACKGROUND, /* no program gets the result */
	LOSS_CLOSE,	 /* exit(2), execve(2) and dup2(2) discard it */
	LOSS_USE,	 /* read, write, seek and their like */
	LOSS_SYNC,
};

void losses_fini(struct losses *losses);

/* Loads the copy into empty losses, and keeps both arguments current. */
void losses_attach(struct losses *losses, struct losses_copy *copy,
		   struct loss_writers *writers);

void losses_add(struct losses *losses, const struct loss *loss);
struct loss_record losses_get(const struct losses *losses, uint64_t ino);

/* --- descriptions --- */

struct loss_cursor losses_open(const struct losses *losses, uint64_t ino,
			       int32_t process);

/* The error that this call of the process gets, or OK. */
enum rfs_err losses_check(struct losses *losses, struct loss_cursor *cursor,
			  enum loss_call call, int32_t process);

/* --- names --- */

/* The error for a change of names that relies on the file's content. */
RFS_MUST_USE enum rfs_err losses_rely_on(const struct losses *losses,
					 uint64_t ino);

/* --- the end of a loss --- */

/* The file was emptied or is gone, so it no longer lacks the lost writes. */
void losses_emptied(struct losses *losses, uint64_t ino);

/* For unmount: reports to LOSSES_ANY. Returns how many files have lost writes
 * unheard. */
unsigned int losses_take_files(struct losses *losses);

/* Forgets the writers of the inode, or of LOSSES_ANY, that have ended. */
void losses_reap(struct losses *losses, uint64_t ino,
		 bool (*is_alive)(int32_t process));

/* Time has passed, and each open description has had a check since the latest
 * loss. Forgets the reported losses that stop no description. */
void losses_age(struct losses *losses, uint32_t seconds,
		bool (*stops_any)(void *ctx, uint64_t ino), void *ctx);

#endif
