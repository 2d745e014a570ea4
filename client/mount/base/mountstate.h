/* The part of a mount's state that outlives its process (MOUNT.md).
 *
 * It is a sparse file in memory, which the mount shares with its watcher. The
 * process may die at any instruction, so every change leaves a valid state: a
 * record is valid from the moment that its first word is written until that
 * word is cleared. A record is written before the kernel gets the reply that
 * needs it.
 *
 * The next release must read this layout, and the previous one reads it after a
 * fall-back. A release may use spare bytes, in which 0 means "not known". Bytes
 * named `unused` may have any value.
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

/* This environment variable has the descriptor of the memory file that holds
 * the mount's state. */
#define MOUNTSTATE_VARIABLE "RAFTFS_MOUNT_STATE"
/* Version 1, which the previous release also writes, has the same layout. */
#define MOUNTSTATE_VERSION 2u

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
	/* The thread that is reading the request or writing its reply; 0 if
	 * there is none. */
	_Atomic int32_t thread;
	uint32_t crash_count; /* crashes while the request was unanswered */
	uint8_t bytes[496];   /* the beginning of the request */
};

/* Extends the mountstate_request that has the same array index. */
struct mountstate_progress {
	/* Whether the request's change was sent, and its outcome. */
	struct saved_call call;
	/* For a request that is too long for mountstate_request.bytes: the
	 * index of the buffer in mountstate.bodies that holds it. */
	struct checked_word body;
};

/* A change that the cluster may lack: saved_changes.h. */
struct mountstate_change {
	_Atomic uint64_t serial;
	/* List links; valid in this process only. */
	struct mountstate_change *prev, *next;

	/* The checksum covers `serial`, the fields from `list` to `bytes`, and
	 * the data. */
	uint64_t list;
	/* The id of the FUSE request that this change completes; 0 if there is
	 * none. */
	uint64_t request;
	uint64_t ino;
	uint8_t head[MOUNTSTATE_CHANGE_HEAD_BYTES];
	uint32_t segment;
	uint32_t at;
	uint32_t bytes;
	uint32_t checksum;

	/* The checksum does not cover the remaining fields, so the owner of the
	 * list may change them. */
	/* The only session in which the change may be sent; 0 if any session
	 * will do. */
	struct checked_word fence;
	/* The `serial` of the first change in the command that has sent this
	 * change to the cluster; one command can carry several changes. 0 if
	 * this change was never sent. */
	struct checked_word sent_with;
	/* If this change is the first in a command to the cluster: whether that
	 * command was sent, and its outcome. */
	struct saved_call call;
};

/* An open file description: opens.h. */
struct mountstate_open {
	_Atomic uint64_t handle;
	void *object; /* valid in the present process only */
	uint64_t ino;
	uint64_t opened_by; /* the id of the request that opened it */
	/* The id of the last fsync request on this description that was
	 * answered with an error. */
	uint64_t told_by;
	/* For a directory: the process that opened it. The value may be wrong
	 * if an earlier release has served the open. */
	int32_t dir_opener;
	/* For a file: its enum program_use (core/program_lock.h). */
	uint32_t program_use;
	uint32_t unused[2];
	/* How many losses of written data the mount had counted when the field
	 * `stop` was last updated. It is a copy of loss_cursor.count. */
	_Atomic uint64_t loss_count;
	uint32_t flags; /* the flags of open(2) */
	uint8_t is_dir;
	/* These two are copies from struct loss_cursor, and matter after
	 * written data was lost. If inherits_loss is set, the next fsync on
	 * this open file must fail. If `stop` is not 0, every call on this open
	 * file fails with that error. */
	_Atomic uint8_t inherits_loss;
	_Atomic uint8_t stop;
	/* True if this open file uses FUSE's direct_io, whether or not the
	 * program gave O_DIRECT. */
	uint8_t is_direct;
	union {
		/* For a directory: a copy of `object`. Always set with a note
		 * (dir_notes.h): the previous release reads it. */
		void *noted_object;
		int32_t opener; /* for a file: the process that opened it */
	};
};

/* An inode that is open: file/files.h. */
struct mountstate_file {
	_Atomic uint64_t ino;
	/* The latest version that this mount knows, if no later one can be its
	 * own work; otherwise 0 (file/page_bases.h). */
	_Atomic uint64_t known_version;
	uint8_t unused[4];
	/* The file is the shared memory of a database (core/walindex.h). */
	_Atomic uint8_t is_index;
	/* The file has written data that the cluster may lack. */
	_Atomic uint8_t is_dirty;
	uint8_t is_pinned;
	_Atomic uint8_t is_nameless;
	/* The number of the file's saved changes (saved_changes.h). */
	struct checked_word change_count;
};

/* A file in the table of locks: lock/saved_locks.h. */
struct mountstate_lockfile {
	_Atomic uint64_t ino;
	/* Only the file's lock records with this generation are valid. */
	_Atomic uint64_t generation;
	uint64_t session;
	uint8_t mode;
	uint8_t is_unwritten;
	uint8_t spare[6];
};

struct mountstate_lock {
	_Atomic uint64_t ino;
	struct mountstate_lock *next; /* valid in the present process only */
	uint64_t generation;
	/* The open file through which the lock's owner made its last lock
	 * request. */
	uint64_t handle;
	uint64_t owner;
	uint64_t first;
	uint64_t last;
	uint32_t pid;
	uint8_t kind;
	uint8_t is_exclusive;
	uint8_t spare[2];
};

/* Extends the mountstate_lock that has the same array index. These fields are
 * only shown to users. */
struct mountstate_locker {
	/* The low bits of the generation in the matching mountstate_lock.
	 * Always set: the previous release reads it. */
	uint32_t generation;
	uint32_t uid;
	/* When the lock was taken, by caller_now_sec(); 0 if unknown. */
	uint32_t since_sec;
};

/* A value of mountstate_inode.is_dir. It means that the mount has removed the
 * directory under a delegation, that is, locally before it told the cluster. */
#define MOUNTSTATE_REMOVED_DIR 2u

/* An inode that the kernel has: cache/inodes.h. */
struct mountstate_inode {
	_Atomic uint64_t ino;
	/* The kernel's lookup count. After a crash this value may be too
	 * high. */
	uint64_t lookups;
	uint16_t unused;
	uint8_t is_dir;
	uint8_t parent_high; /* bits 32 to 39 of the parent's inode number */
	uint32_t parent_low;
};

/* One piece of a note, which is a saved value of any length about a directory
 * (dir_notes.h). */
struct mountstate_note {
	_Atomic uint64_t owner;
	uint32_t next; /* index of the next part plus 1; 0 in the last part */
	/* The number of bytes in this part of the note and in all its later
	 * parts. */
	uint32_t bytes;
	uint8_t kind;
	uint8_t is_first;
	uint8_t is_adopted; /* valid in the present process only */
	uint8_t part[45];
};

/* An inode that was open or removed when a remount revived the stopped mount
 * (old_opens.h). */
struct mountstate_generation {
	_Atomic uint64_t ino;
	/* The highest handle number that was given out before the inode got its
	 * present FUSE generation number. Open files with a handle up to this
	 * one belong to an earlier generation. */
	uint64_t last_earlier_handle;
	uint32_t generation;
	/* How many open file descriptions from before the remount are still
	 * open with this `generation` of the inode. */
	uint32_t old_count;
	uint8_t is_removed_dir;
	uint8_t spare[7];
};

/* A stopped mount saves the files with unsent changes to a local directory
 * (file/unsent.h). This struct records the progress of that. */
struct mountstate_unsent {
	/* The errno of the last attempt to save the files; 0 if no attempt has
	 * failed. */
	_Atomic int32_t eno;
	_Atomic uint8_t is_saved;
	/* 1 if the directory `dir` has been created. If 0, `dir` names the
	 * place where creating it has failed. */
	_Atomic uint8_t has_dir;
	/* True if the saved files lack some changes. The mount's copies of
	 * those changes were damaged, or there was no room for them. */
	_Atomic uint8_t lacks_changes;
	uint8_t spare;
	char dir[256];
	/* heard_ns is the time of the cluster's latest answer, by the clock
	 * that dates files. contact_ns is a copy of heard_ns, taken when the
	 * mount began to have unsent changes (saved_changes.h). */
	_Atomic int64_t heard_ns;
	_Atomic int64_t contact_ns;
};

/* How sync(2) reaches the mount (base/sync_page.h). loop_fd is 0 if the mount
 * has no loop device. */
struct mountstate_sync {
	/* Inherited descriptors: the loop device, the FUSE connection of the
	 * file behind it and its abort file (or -1), and the mount namespace
	 * (setup/blockmount.h). */
	int32_t loop_fd;
	int32_t file_fd;
	int32_t file_abort_fd;
	int32_t namespace_fd;
	int64_t timeout_ns;
	/* The turn selects the present page. That page is dirty, or its write
	 * is on the way to the syncer, if dirty_turn is turn + 1. */
	_Atomic uint64_t turn;
	_Atomic uint64_t dirty_turn;
	/* Counts the saved changes that have ended. */
	_Atomic uint64_t sent_count;
	/* The number of descriptions that allow a writable shared mapping. */
	_Atomic uint32_t mappable_count;
	_Atomic uint32_t end;	     /* enum sync_page_end */
	_Atomic uint8_t has_changes; /* saved changes exist */
	_Atomic uint8_t has_loss;    /* the next write must fail */
	uint8_t has_told_loss;	     /* a write has ever failed for a loss */
	uint8_t has_failed;	     /* the last commit has failed */
	uint8_t spare[4];
	/* The beginning of the request that the syncer serves, or zeros. */
	uint8_t request[80];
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
	/* Set if a record could not be stored for lack of room. No other
	 * process can then take over the mount. */
	_Atomic uint32_t is_incomplete;
	/* For each enum mountstate_kind: the records from this index on were
	 * never used. */
	_Atomic uint32_t used[16];

	/* True if the mount's previous process has ended in good order: it has
	 * committed all changes and saved its session. */
	_Atomic uint32_t is_handed_over;
	_Atomic int32_t server_pid;
	_Atomic int32_t watcher_pid;
	/* The thread that replays events for inotify (inotify/event_replay.h);
	 * 0 if there is none. */
	_Atomic int32_t echo_thread;
	/* Descriptors that the next process inherits; -1 for one that does not
	 * exist. */
	int32_t fuse_fd;
	int32_t control_fd;
	int32_t abort_fd;
	uint8_t is_foreground;
	/* The mount no longer runs under its original process id. */
	uint8_t has_restarted;
	uint8_t is_anonymous;
	/* True during an upgrade, while the new program starts and has not yet
	 * taken over the mount. */
	uint8_t is_upgrading;
	/* The raw times of recent crashes, the latest first. */
	int64_t crash_raw_ns[MOUNTSTATE_CRASHES_MAX];

	uint64_t device;
	uint64_t root_ino;
	_Atomic uint64_t mount_flags;
	/* The counter from which handles and generations are numbered. */
	_Atomic uint64_t serial;
	struct succession session;
	/* watch_index and watch_part are the position in the node's journal up
	 * to which -o inotify has replayed events. */
	uint64_t watch_index;
	uint32_t watch_part;

	/* The length of the kernel's INIT request in `init`; 0 before it has
	 * come. */
	_Atomic uint32_t init_bytes;
	uint8_t init[256];
	char source[PATH_MAX]; /* the argument for raftfs_open() */
	char mountpoint[PATH_MAX];
	char program[PATH_MAX];
	/* The mount's settings, as client/lib/mountctl.h reports them. */
	char settings[2048];
	/* Why the last hand-over to a new program failed; empty if none
	 * failed. */
	char failure[256];
	uint32_t argument_count;
	/* The command line; each argument ends with a NUL. */
	char arguments[32764];

	/* The watcher's descriptor of the program file that ran before the last
	 * upgrade; 0 if there is none. */
	int32_t fallback_fd;
	uint32_t unused;
	int64_t upgraded_raw_ns;
	struct ownership ownership;

	struct saved_session saved_session;

	/* The next three fields record how far the changes made under a
	 * directory delegation have been committed (delegation/saved_outbox.h).
	 */
	/* The delegation's number; 0 if there is no delegation. */
	struct checked_word delegation;
	struct checked_word parts_done; /* number of committed commands */
	/* The number of saved copies of changes (saved_changes.h). */
	struct checked_word outbox_count;

	/* The kernel allows MAP_SHARED on a description with direct_io. */
	_Atomic uint32_t maps_direct;

	struct belonging_saved belonging;

	/* Set while a remount makes the stopped mount serve again. The mount's
	 * next process must complete that work (revival.h). */
	_Atomic uint64_t is_reviving;
	/* A remount can make a stopped mount serve again. Handles up to this
	 * number were opened before the last such remount, and calls on them
	 * fail (old_opens.h). 0 if there was no such remount. */
	uint64_t last_old_handle;

	struct mountstate_unsent unsent;

	/* Signs the tickets of the broker's callers; 0 until it is chosen. */
	uint8_t broker_secret[16];

	struct mountstate_sync sync;
	/* During an upgrade: the descriptor of the old program's file, which
	 * the new program inherits; 0 if there is none. */
	int32_t old_program_fd;
	uint32_t spare;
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
	struct mountstate_progress progress[MOUNTSTATE_REQUESTS_MAX];
	struct mountstate_change changes[MOUNTSTATE_CHANGES_MAX];
	uint8_t to_page_boundary[65400];
	uint8_t segments[MOUNTSTATE_SEGMENTS][MOUNTSTATE_SEGMENT_BYTES];
	uint8_t bodies[MOUNTSTATE_BODIES][MOUNTSTATE_BODY_BYTES];
	struct mountstate_note notes[MOUNTSTATE_NOTES_MAX];
	/* The file size that the kernel knows, for the entry of `inodes` with
	 * the same index. */
	uint64_t sizes[MOUNTSTATE_SIZES_MAX];
	struct loss_writers loss_writers;
	struct holders holders;
	struct mountstate_locker lockers[MOUNTSTATE_LOCKS_MAX];
	struct mountstate_generation generations[MOUNTSTATE_GENERATIONS_MAX];
};

/* NULL until one of the next two functions has succeeded. */
extern struct mountstate *mountstate;

/* Creates an empty state, and puts its descriptor into the environment. If a
 * resource limit forbids such a file, the state is in private memory and marked
 * as incomplete. Returns NOMEM on failure. */
RFS_MUST_USE enum rfs_err mountstate_create(void);

/* Maps the state whose descriptor is in the environment. Returns NOENT if the
 * variable is not set, NOTSUP if the state has a later version, INVALID if the
 * file is not a mount's state, or NOMEM. */
RFS_MUST_USE enum rfs_err mountstate_attach(void);

/* Returns the descriptor of the state, or -1 if it is in private memory. */
int mountstate_fd(void);

/* For tests: the next call of mountstate_attach() acts as in a new process. */
void mountstate_detach(void);

/* Scans the shared state for free records, so that mountstate_take() can reuse
 * them. Only the process that serves the mount's requests calls it. */
void mountstate_resume(void);

/* Allocates a record of this kind, filled with zeros. The caller must set the
 * record's first word last, because that makes the record valid. Returns NULL
 * if there is no shared state, or no room in it. This function and
 * mountstate_give() are thread-safe. */
void *mountstate_take(enum mountstate_kind kind);
/* Frees a record. `record` may be NULL. */
void mountstate_give(enum mountstate_kind kind, void *record);

/* Returns the next record in use after `after`, or the first one if `after` is
 * NULL. Returns NULL at the end. */
void *mountstate_next(enum mountstate_kind kind, const void *after);

#define mountstate_for_each(kind, record)                                      \
	for ((record) = mountstate_next(kind, NULL); (record) != NULL;         \
	     (record) = mountstate_next(kind, record))

/* Save and return the command line. The caller frees the array from
 * mountstate_arguments(), which is NULL if memory runs out. */
void mountstate_set_arguments(int argc, char **argv);
char **mountstate_arguments(void);

#endif
