/* The part of a mount's state that outlives its process (MOUNT.md).
 *
 * It is a sparse file in memory, which the mount shares with its watcher. The
 * process may die at any instruction, so every change leaves a valid state: a
 * record counts from the store of its first word, and ends when that word is
 * cleared. A record is written before the kernel gets the reply that needs it.
 *
 * All later releases must read this layout. They may use spare bytes, in which
 * 0 means "not known", and append arrays. Any other change needs a new version.
 *
 * A process has one mount, so the state is global.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_MOUNTSTATE_H
#define RAFTFS_CLIENT_MOUNT_BASE_MOUNTSTATE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/core/belonging.h"
#include "client/lib/core/saved_call.h"
#include "client/lib/succession.h"
#include "client/lib/tickets.h"
#include "client/mount/core/holders.h"
#include "client/mount/core/losses_copy.h"

/* This environment variable names the descriptor of the file. */
#define MOUNTSTATE_VARIABLE "RAFTFS_MOUNT_STATE"
#define MOUNTSTATE_VERSION  1u
/* The same layout after a revival. Releases before 0.23.0 must refuse it,
 * because they know no old descriptions. */
#define MOUNTSTATE_VERSION_REVIVED 2u

#define MOUNTSTATE_REQUESTS_MAX	   (1u << 16)
#define MOUNTSTATE_OPENS_MAX	   (1u << 22)
#define MOUNTSTATE_LOCKS_MAX	   (1u << 21)
#define MOUNTSTATE_INODES_MAX	   (1u << 25)
#define MOUNTSTATE_NOTES_MAX	   (1u << 18)
#define MOUNTSTATE_SIZES_MAX	   (1u << 21)
#define MOUNTSTATE_CRASHES_MAX	   10u
#define MOUNTSTATE_CHANGES_MAX	   (1u << 18)
#define MOUNTSTATE_GENERATIONS_MAX (1u << 19)

#define MOUNTSTATE_CHANGE_HEAD_BYTES 64u
#define MOUNTSTATE_SEGMENTS	     88u
#define MOUNTSTATE_SEGMENT_BYTES     (4u << 20)
#define MOUNTSTATE_BODIES	     48u
#define MOUNTSTATE_BODY_BYTES	     ((1u << 20) + 4096u)

/* A request that the kernel has handed out: requests.h. */
struct mountstate_request {
	_Atomic uint64_t is_used;
	/* This thread is reading the request, or writing its reply; 0: none. */
	_Atomic int32_t thread;
	uint32_t crash_count; /* that it has lived through */
	uint8_t bytes[496];   /* its beginning */
};

/* More about the request with the same index. */
struct mountstate_progress {
	struct saved_call call; /* of the change that it asks for */
	/* The index of the buffer that has the rest of a long request. */
	struct checked_word body;
};

/* A change that the cluster may lack: saved_changes.h. */
struct mountstate_change {
	_Atomic uint64_t serial;
	struct mountstate_change *prev,
		*next; /* valid in the present process only */

	/* The checksum covers the serial, this part, and the data. */
	uint64_t list;
	uint64_t request; /* the id of the one that it completes; 0: none */
	uint64_t ino;
	uint8_t head[MOUNTSTATE_CHANGE_HEAD_BYTES];
	uint32_t segment;
	uint32_t at;
	uint32_t bytes;
	uint32_t checksum;

	/* The owner of the list may change these. */
	struct checked_word fence; /* the only session for it; 0: any */
	/* The serial of the first change of its command; 0: it was never sent.
	 */
	struct checked_word sent_with;
	struct saved_call call; /* of the command whose first change it is */
};

/* An open file description: opens.h. */
struct mountstate_open {
	_Atomic uint64_t handle;
	void *object; /* valid in the present process only */
	uint64_t ino;
	uint64_t opened_by;	/* the id of that request */
	uint64_t told_by;	/* the last request that reported a failure */
	uint64_t told_by_fsync; /* these two: only of release 0.10.0 */
	uint64_t told_by_close;
	_Atomic uint64_t loss_count; /* struct loss_cursor */
	uint32_t flags;		     /* of open(2) */
	uint8_t is_dir;
	_Atomic uint8_t inherits_loss; /* these two: struct loss_cursor */
	_Atomic uint8_t stop;
	uint8_t is_direct; /* it has direct_io, also without O_DIRECT */
	union {
		/* The object for which the note of a listing was written.
		 * Release 0.10.0 changes only the object, which voids the note.
		 */
		void *noted_object;
		int32_t opener; /* of a file: the process */
	};
};

/* An inode that is open: file/files.h. */
struct mountstate_file {
	_Atomic uint64_t ino;
	_Atomic uint64_t failure_count; /* these three: only of 0.10.0 */
	uint32_t last_failure;
	uint8_t is_failure_seen;
	_Atomic uint8_t is_dirty; /* it has data that the cluster may lack */
	uint8_t is_pinned;
	_Atomic uint8_t is_nameless;
	struct checked_word change_count; /* saved_changes.h */
};

/* A file in the table of locks: lock/saved_locks.h. */
struct mountstate_lockfile {
	_Atomic uint64_t ino;
	_Atomic uint64_t generation; /* of the lock records that count */
	uint64_t session;
	uint8_t mode;
	uint8_t is_unwritten;
	uint8_t spare[6];
};

struct mountstate_lock {
	_Atomic uint64_t ino;
	struct mountstate_lock *next; /* valid in the present process only */
	uint64_t generation;
	uint64_t handle; /* through which its owner asked last */
	uint64_t owner;
	uint64_t first;
	uint64_t last;
	uint32_t pid;
	uint8_t kind;
	uint8_t is_exclusive;
	uint8_t spare[2];
};

/* More about the lock with the same index, for people. */
struct mountstate_locker {
	uint32_t generation; /* low bits of the lock's; else it is not known */
	uint32_t uid;
	uint32_t since_sec; /* caller_now_sec(); 0: not known */
};

/* In is_dir: the mount has removed the directory under a delegation. */
#define MOUNTSTATE_REMOVED_DIR 2u

/* An inode that the kernel has: cache/inodes.h. */
struct mountstate_inode {
	_Atomic uint64_t ino;
	uint64_t lookups; /* after a crash, perhaps more than the kernel's */
	uint16_t untold;  /* only of release 0.10.0 */
	uint8_t is_dir;
	uint8_t parent_high; /* bits 32 to 39 */
	uint32_t parent_low;
};

/* A part of a note: dir_notes.h. */
struct mountstate_note {
	_Atomic uint64_t owner;
	uint32_t next;	/* its index + 1; 0: none */
	uint32_t bytes; /* of this part and all later ones */
	uint8_t kind;
	uint8_t is_first;
	uint8_t is_adopted; /* valid in the present process only */
	uint8_t part[45];
};

/* An inode that a revival has found open or removed: old_opens.h. */
struct mountstate_generation {
	_Atomic uint64_t ino;
	uint64_t last_earlier_handle; /* the last one of earlier generations */
	uint32_t generation;
	uint32_t old_count; /* of descriptions that have this generation */
	uint8_t is_removed_dir;
	uint8_t spare[7];
};

/* How far the saving of unsent files has come: file/unsent.h. */
struct mountstate_unsent {
	_Atomic int32_t eno; /* of the last attempt; 0: none has failed */
	_Atomic uint8_t is_saved;
	_Atomic uint8_t has_dir; /* else `dir` is only the place that failed */
	_Atomic uint8_t lacks_changes; /* they were damaged, or found no room */
	uint8_t spare;
	char dir[256];
	/* These two are file times: saved_changes.h. */
	_Atomic int64_t heard_ns;
	_Atomic int64_t contact_ns;
};

enum mountstate_kind {
	MOUNTSTATE_REQUEST,
	MOUNTSTATE_OPEN,
	MOUNTSTATE_FILE,
	MOUNTSTATE_LOCKFILE,
	MOUNTSTATE_LOCK,
	MOUNTSTATE_INODE,
	MOUNTSTATE_CHANGE,
	MOUNTSTATE_NOTE,
	MOUNTSTATE_GENERATION,
	MOUNTSTATE_KINDS,
};

struct mountstate_head {
	uint64_t magic;
	uint32_t version;
	/* A record found no room, so no other process can continue. */
	_Atomic uint32_t is_incomplete;
	_Atomic uint32_t used[16]; /* by kind: later records were never taken */

	/* The last process has committed everything, and saved its session. */
	_Atomic uint32_t is_handed_over;
	_Atomic int32_t server_pid;
	_Atomic int32_t watcher_pid;
	_Atomic int32_t echo_thread; /* inotify/event_replay.h; 0: none */
	/* Inherited descriptors; -1: there is none. */
	int32_t fuse_fd;
	int32_t control_fd;
	int32_t abort_fd;
	uint8_t is_foreground;
	uint8_t has_restarted; /* the pid is not the first one any more */
	uint8_t is_anonymous;
	uint8_t is_upgrading; /* a new program starts, and has not taken over */
	int64_t crash_raw_ns[MOUNTSTATE_CRASHES_MAX]; /* the latest first */

	uint64_t device;
	uint64_t root_ino;
	_Atomic uint64_t mount_flags;
	_Atomic uint64_t serial; /* of handles and generations */
	struct succession session;
	uint64_t watch_index; /* these two: how far -o inotify has come */
	uint32_t watch_part;

	_Atomic uint32_t init_bytes; /* of the kernel's INIT; 0: none came */
	uint8_t init[256];
	char source[PATH_MAX]; /* for raftfs_open() */
	char mountpoint[PATH_MAX];
	char program[PATH_MAX];
	char settings[2048]; /* client/lib/mountctl.h */
	char failure[256];   /* of the last hand-over; "": none */
	uint32_t argument_count;
	char arguments[32764]; /* each ended by NUL */

	/* The watcher's descriptor of the program before the last upgrade;
	 * 0: none. */
	int32_t fallback_fd;
	uint32_t is_fallback_lossy; /* that program saves no changes */
	int64_t upgraded_raw_ns;
	struct ownership ownership;

	struct saved_session saved_session;

	/* delegation/saved_outbox.h */
	struct checked_word delegation; /* its number; 0: there is none */
	struct checked_word parts_done;
	struct checked_word outbox_count;

	/* The kernel allows MAP_SHARED on a description with direct_io. */
	_Atomic uint32_t maps_direct;

	struct belonging_saved belonging;

	/* revival.h: the next process ends the stop. */
	_Atomic uint64_t is_reviving;
	uint64_t last_old_handle; /* old_opens.h; 0: there was no revival */

	struct mountstate_unsent unsent;
};

struct mountstate {
	union {
		struct mountstate_head head;
		uint8_t head_room[65536];
	};
	struct mountstate_request requests[MOUNTSTATE_REQUESTS_MAX];
	struct mountstate_open opens[MOUNTSTATE_OPENS_MAX];
	struct mountstate_file files[MOUNTSTATE_OPENS_MAX];
	struct mountstate_lockfile lockfiles[MOUNTSTATE_LOCKS_MAX];
	struct mountstate_lock locks[MOUNTSTATE_LOCKS_MAX];
	struct mountstate_inode inodes[MOUNTSTATE_INODES_MAX];
	struct tickets_copy tickets;
	struct losses_copy losses;

	/* The state of release 0.10 ends here. */
	struct mountstate_progress progress[MOUNTSTATE_REQUESTS_MAX];
	struct mountstate_change changes[MOUNTSTATE_CHANGES_MAX];
	uint8_t to_page_boundary[65400];
	uint8_t segments[MOUNTSTATE_SEGMENTS][MOUNTSTATE_SEGMENT_BYTES];
	uint8_t bodies[MOUNTSTATE_BODIES][MOUNTSTATE_BODY_BYTES];
	struct mountstate_note notes[MOUNTSTATE_NOTES_MAX];
	/* The kernel's size of the inode with the same index. */
	uint64_t sizes[MOUNTSTATE_SIZES_MAX];
	struct loss_writers loss_writers;
	struct holders holders;
	struct mountstate_locker lockers[MOUNTSTATE_LOCKS_MAX];
	struct mountstate_generation generations[MOUNTSTATE_GENERATIONS_MAX];
};

/* NULL until one of the next two functions has succeeded. */
extern struct mountstate *mountstate;

/* Makes an empty state, and names it in the environment. If a limit forbids
 * such a file, the state is private and incomplete. NOMEM. */
RFS_MUST_USE enum rfs_err mountstate_create(void);

/* Maps the state that the environment names. NOENT: it names none; NOTSUP: the
 * state is of a later version; INVALID: it is no state; NOMEM. */
RFS_MUST_USE enum rfs_err mountstate_attach(void);

/* For tests: the next call of mountstate_attach() acts as in a new process. */
void mountstate_detach(void);

/* Finds the records that are free. Only the process that serves calls it. */
void mountstate_resume(void);

/* A record that is all zero; set its first word last. NULL: there is no state,
 * or no room. Thread-safe, as is the next function. */
void *mountstate_take(enum mountstate_kind kind);
/* NULL is allowed. */
void mountstate_give(enum mountstate_kind kind, void *record);

/* The next record in use after this one, or with NULL the first. NULL: there is
 * no other. */
void *mountstate_next(enum mountstate_kind kind, const void *after);

#define mountstate_for_each(kind, record)                                      \
	for ((record) = mountstate_next(kind, NULL); (record) != NULL;         \
	     (record) = mountstate_next(kind, record))

/* The command line. The caller frees the array; NULL: out of memory. */
void mountstate_set_arguments(int argc, char **argv);
char **mountstate_arguments(void);

#endif
