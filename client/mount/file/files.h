/* The inodes that are open through this mount: their descriptions, their unsent
 * data, and whether their last name has gone. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_FILES_H
#define RAFTFS_CLIENT_MOUNT_FILE_FILES_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/session.h"
#include "client/mount/file/stops.h"
#include "client/mount/file/write_cache.h"
#include "client/mount/file/headroom.h"
#include "client/mount/cache/inodes.h"
#include "client/mount/file/flush_queue.h"
#include "common/table.h"

/* Written data waits this long at most before it is sent, as raftfs-mount(8)
 * guarantees. */
#define FILES_DELAY_NS INT64_C(500000000)

/* The most writing processes recorded for a file. Further ones count as unknown
 * (LOSSES_ANYBODY). */
#define FILES_WRITERS_MAX 64u

#define FILES_BYPASS_SLOTS 256u

/* The processes that have written since the file last had no unsent data. */
struct file_writers {
	pthread_mutex_t lock;	   /* held for changes of `list` */
	_Atomic unsigned int busy; /* the number of writes under way */
	_Atomic unsigned int count;
	_Atomic pid_t list[FILES_WRITERS_MAX];
};

/* One open inode; all its descriptions share it. */
struct file {
	uint64_t ino;
	/* The number of open descriptions. files.lock protects this field and
	 * the next two. */
	unsigned int opens;
	/* The number of threads that use the file without an open
	 * description. */
	unsigned int users;
	/* True if changes of the file must go to the cluster, even while its
	 * directory is delegated to this mount. */
	bool is_bypassed;
	_Atomic unsigned int readers; /* descriptions that can read */
	/* Counts the reads that found uncommitted data. */
	_Atomic unsigned int read_backs;
	/* The latest opener: its uid in the high 32 bits, and its process id in
	 * the low ones. */
	_Atomic uint64_t opener;
	/* When the cluster was asked to keep the file even without a name (a
	 * "pin"), by caller_now_sec(); 0 if the file has no pin. */
	_Atomic uint32_t pinned_sec;
	/* cache.loss_count when files_mark_loss() last succeeded. */
	_Atomic uint64_t marked_loss_count;
	struct table_link in_table;
	struct flush_item flush;
	struct write_cache cache;
	struct headroom headroom;
	struct files *files;
	struct file_writers writers;
	/* A program has written to the file under a lock, perhaps another
	 * file's, since files_commit_guarded() last committed it. */
	_Atomic bool is_guarded;
	pthread_mutex_t lock; /* protects the field below */
	/* True if the cluster keeps the file for this session even when it has
	 * no name any more. */
	bool pinned;
};

/* One open file description (open(2)): the object of a handle (opens.h). */
struct handle {
	struct file *file;
	/* Identifies the description in this mount; counted from 1. */
	uint64_t number;
	/* The file's version when this description last read it; used for
	 * access times. */
	_Atomic uint64_t read_version;
	/* True once read(2) or lseek(2) has used this open file description.
	 * Until then, a FUSE READ request on it may come from a page fault in a
	 * memory mapping. */
	_Atomic bool is_read;
	bool direct; /* opened with FUSE's direct_io */
	/* Opened for writing. Only then does close(2) report failed writes. */
	bool writable;
	bool readable; /* counted in file.readers */
	/* The description has found the file's content, and has not written at
	 * its end yet (ops/append_flag.h). */
	_Atomic bool is_unasked;
};

struct files {
	struct inodes *inodes;
	pthread_mutex_t lock;
	struct table by_ino;
	_Atomic unsigned int count;
	uint64_t handles_made; /* `lock` protects this field and the next. */
	/* Changes of a file with is_bypassed go straight to the cluster, even
	 * under a directory delegation. When such a file is removed from
	 * `by_ino`, the time is recorded here, at the index ino %
	 * FILES_BYPASS_SLOTS. So several files share a slot. */
	int64_t bypassed_raw_ns[FILES_BYPASS_SLOTS];

	/* True if the mount commits asynchronously (-o commit). If data is then
	 * lost in an outage, all calls on the mount fail, and not only those on
	 * that file (F50). */
	bool stops_mount;
	struct stops stops;
	/* A program may continue although its data is not committed, for
	 * example after a time-out. left_count counts these events.
	 * left_committed is the value that left_count had before the last
	 * successful commit of all files. While the two differ, such data may
	 * still be uncommitted (F33). */
	_Atomic uint64_t left_count, left_committed;
	struct flush_queue flushes; /* the queue of the whole mount */

	/* Makes the kernel drop its pages of an inode, because they show data
	 * that was lost. It is called without locks, and may wait for reads and
	 * writes of that inode. NULL in tests, which have no kernel. */
	void (*forget_pages)(void *ctx, uint64_t ino);
	void *forget_ctx;
	/* For write_queue.exclude of each file. */
	void (*exclude)(void *ctx, struct raftfs *fs, uint64_t ino);
	void *exclude_ctx;
};

void files_init(struct files *files, struct inodes *inodes);
/* Call after files_drain_all(), when no file is open. */
void files_fini(struct files *files);

/* Opens one more description of `ino`. For the first description, seen_index is
 * the log index up to which the kernel has seen the file's changes, or 0 if
 * unknown. Returns NULL if memory runs out. */
struct handle *files_open(struct files *files, struct raftfs *fs, uint64_t ino,
			  uint64_t seen_index);

/* Closes a description. After the file's last description, its unsent data is
 * committed, the cluster may free the file if it has no name, and the struct
 * file is freed. If that commit times out, the struct stays until its data is
 * committed. */
void files_close(struct files *files, struct raftfs *fs, struct handle *handle);

/* Like files_close(), for a handle of opens.h, which is removed too. */
void files_close_handle(struct files *files, struct raftfs *fs,
			uint64_t number);

/* Call it when a new process takes over the mount. It restores the open inodes
 * and their unsent data from shared memory. The caller then reopens their file
 * descriptions, and calls files_end_resume(). Returns the number of files that
 * have lost data. */
unsigned int files_resume(struct files *files, struct raftfs *fs);
void files_end_resume(struct files *files);

/* The kernel may split one appending write(2) into several requests. Returns
 * true if further requests of such a write may still come for some file. */
bool files_have_open_record(struct files *files);

/* Call before `bytes` are written to the file. Commits cached data if memory,
 * disk space or quota is short, and sets write->through if this write must not
 * be cached. May return TIMEDOUT. */
RFS_MUST_USE enum rfs_err files_make_room(struct files *files,
					  struct raftfs *fs,
					  struct handle *handle, uint64_t bytes,
					  struct write_cache_write *write);

/* Accepts a write of `process` into the file's write cache. Cached data is sent
 * within FILES_DELAY_NS. After an error the write is not accepted. */
RFS_MUST_USE enum rfs_err files_write(struct files *files, struct raftfs *fs,
				      struct handle *handle, pid_t process,
				      const struct write_cache_write *write);

/* Records that data is lost: the mount could not accept pages that this process
 * has changed in a mapping. */
void files_lose_mapped(struct handle *handle, pid_t process, enum rfs_err err);

/* Records in the cluster that mapped data of the file is lost (Q14). Call it if
 * an earlier lack of space makes the mount refuse such data. */
void files_mark_loss(struct handle *handle, struct raftfs *fs);

/* Calls visit() with the bases of the pages of `ino`, if the file is open.
 * visit() runs under files.lock. */
void files_visit_bases(struct files *files, uint64_t ino,
		       void (*visit)(void *ctx, struct page_bases *bases),
		       void *ctx);

/* Returns true if a mapping may have put data into a hole of the file. */
bool files_may_fill_hole(struct files *files, uint64_t ino);

/* If `ino` is open, waits until all data written to it so far is committed or
 * lost. Returns TIMEDOUT, or the cause of a loss during the call. */
RFS_MUST_USE enum rfs_err files_drain(struct files *files, struct raftfs *fs,
				      uint64_t ino);

/* Like files_drain(), before a read from the cluster; a loss of data is not an
 * error here. After TIMEDOUT the cluster still lacks some of the file's data,
 * so the caller must not answer a program from the cluster. */
RFS_MUST_USE enum rfs_err files_show(struct files *files, struct raftfs *fs,
				     uint64_t ino);

/* Returns true if a program has gone on although its data is not committed yet.
 * That happens after a time-out, a kill, or a crash of the mount. */
bool files_have_left_writes(const struct files *files);

/* Returns true if `process` may have written some of the file's cached data. */
bool files_is_writer(struct handle *handle, pid_t process);

/* Returns true if the file's cached data cannot be committed until another host
 * returns its delegation (M11). */
bool files_is_held_up(struct files *files, uint64_t ino);

/* Commits the cached data that programs have written under any lock (F21).
 * Returns false after a time-out. */
RFS_MUST_USE bool files_commit_guarded(struct files *files, struct raftfs *fs);

/* If files_have_left_writes() is true, commits the cached data of all files.
 * Returns false if that data is still uncommitted. */
RFS_MUST_USE bool files_commit_left(struct files *files, struct raftfs *fs);

/* Call before a new session is used. For each file with cached data, checks
 * whether another client has changed the file meanwhile. If so, that data is
 * not sent in the new session (Q9). */
enum rfs_err files_fence_overtaken(struct files *files, struct raftfs *fs);

/* Call it when a new session has got back some locks of the previous session.
 * It allows the file's cached data to be sent in the new session, unless that
 * data may have been written under a lock that is now lost. is_locked is true
 * if the new session has got back locks on this file. */
void files_move_fence(struct files *files, const struct session_change *change,
		      uint64_t ino, bool is_locked);

/* Returns true if any file has uncommitted data that was written before
 * raw_ns. */
bool files_have_older(struct files *files, int64_t raw_ns);

/* Commits the data of all files. An append is left out if the kernel may still
 * send more of its write(2). May return TIMEDOUT. */
RFS_MUST_USE enum rfs_err files_sync(struct files *files, struct raftfs *fs);

/* If this returns false, all data written to `ino` through this mount has left
 * the write cache. */
bool files_is_open(struct files *files, uint64_t ino);

/* From now on, changes of the open file bypass a directory delegation. */
void files_bypass(struct files *files, uint64_t ino);

/* Returns the last time at which the file may have been changed directly in the
 * cluster, bypassing this mount's directory delegation. Returns INT64_MAX if
 * such a change may still be under way. */
int64_t files_bypassed_raw_ns(struct files *files, uint64_t ino);

/* Is ino open for reading? */
bool files_has_reader(struct files *files, uint64_t ino);

/* Before each buffered write(2), the kernel sends a GETXATTR request
 * (record.h). Call this function for that request. It shows that the thread's
 * previous write(2) has ended. So if `ino` is open, the thread's previous
 * append counts as complete. */
void files_announce(struct files *files, uint64_t ino, pid_t thread);

/* Returns true if `ino` has uncommitted data. */
bool files_has_dirty(struct files *files, uint64_t ino);

/* Returns false only if no file has uncommitted data. */
bool files_may_have_dirty(struct files *files);

/* Counts a read of `ino` if the file has uncommitted data. Returns true from
 * the second such read on. The mount should then request the file's delegation,
 * with which it can serve reads without a commit. One read is not enough,
 * because many programs call fstat(2) once before they close a file; a
 * delegation would only cost them a commit. */
bool files_is_read_back(struct files *files, uint64_t ino);

/* These three help file/overlay.h to show uncommitted data to programs. If
 * `ino` is open, they call write_cache_send_stamps(), write_cache_view() and
 * write_cache_progress(). */
void files_send_stamps(struct files *files, struct raftfs *fs, uint64_t ino);
RFS_MUST_USE bool files_view(struct files *files, struct raftfs *fs,
			     uint64_t ino, struct write_cache_view *view);
uint64_t files_progress(struct files *files, uint64_t ino);

/* If `ino` has cached data, tries to commit it and set the attributes in one
 * command. If *done is false afterwards, the caller must call files_drain() and
 * set the attributes itself. */
enum rfs_err files_set(struct files *files, struct raftfs *fs, uint64_t ino,
		       const struct change_set *set, struct raftfs_attr *attr,
		       bool *done);

/* If `ino` is open through this mount, makes the cluster keep it even without a
 * name. */
RFS_MUST_USE enum rfs_err files_pin(struct files *files, struct raftfs *fs,
				    uint64_t ino);

/* These two set and get whether the open file is known to have no name. Whether
 * the file is pinned (files_pin()) does not tell that. A file is pinned only
 * after its removal, and stays pinned if it gets a new name. */
void files_set_nameless(struct files *files, uint64_t ino, bool is_nameless);
bool files_is_nameless(struct files *files, uint64_t ino);

/* Records that the cluster already keeps the open file `ino` even without a
 * name, as after files_pin(). */
void files_are_pinned(struct files *files, uint64_t ino);

/* Records that the cluster no longer keeps the file without a name, because the
 * session that pinned the file has ended. */
void files_forget_pin(struct files *files, uint64_t ino);

/* Returns when the file was pinned (kept by the cluster even without a name),
 * in seconds of caller_now_sec(); 0 if it is not pinned. */
uint32_t files_pinned_sec(struct files *files, uint64_t ino);

/* Sets *inos to the numbers of all open inodes, and returns their count. The
 * caller frees *inos. Returns 0 if memory runs out. */
size_t files_list(struct files *files, uint64_t **inos);

/* An open inode, and the log index up to which the kernel has seen its changes.
 * files_seen() sets *seen to an array of all of them, which the caller frees,
 * and returns their count; 0 if memory runs out. */
struct files_seen {
	uint64_t ino;
	uint64_t index;
};
size_t files_seen(struct files *files, struct files_seen **seen);

/* Returns true if the kernel has seen the changes of the open inode up to this
 * log index. */
bool files_has_seen(struct files *files, uint64_t ino, uint64_t index);

/* `index` is the log index of the latest change of an open inode. Returns true
 * if the kernel has not seen that change. From now on it counts as seen. */
bool files_saw(struct files *files, uint64_t ino, uint64_t index);

/* Commits the cached data of all files; the mount continues. Unless `lost` is
 * NULL, *lost gets the number of files with lost data that was not reported
 * yet, neither to a program nor by an earlier call of this function. Returns
 * false if the cluster does not answer, so that data may still be uncommitted.
 */
bool files_commit(struct files *files, struct raftfs *fs, unsigned int *lost);

/* Commits the cached data of all files when the mount ends. If the cluster does
 * not answer, only the first file waits for the whole time limit. Returns the
 * number of files whose loss no program was told of; those losses are
 * logged. */
unsigned int files_drain_all(struct files *files, struct raftfs *fs);

#endif
