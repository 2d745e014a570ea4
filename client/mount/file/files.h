/* The inodes that are open through this mount: their descriptions, what waits
 * to be written, and whether their last name has gone. */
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
 * promises. */
#define FILES_DELAY_NS INT64_C(500000000)

#define FILES_WRITERS_MAX 64u /* further ones count as LOSSES_ANYBODY */

#define FILES_BYPASS_SLOTS 256u

/* The processes that have written since the file was last clean. */
struct file_writers {
	pthread_mutex_t lock;	   /* for changes of the list */
	_Atomic unsigned int busy; /* writes under way */
	_Atomic unsigned int count;
	_Atomic pid_t list[FILES_WRITERS_MAX];
};

/* One open inode; all its descriptions share it. */
struct file {
	uint64_t ino;
	unsigned int opens; /* under files.lock, as are the next two */
	unsigned int users; /* looking at it without an open description */
	bool is_bypassed;   /* files_bypass(); under files.lock too */
	_Atomic unsigned int readers;	 /* descriptions that can read */
	_Atomic unsigned int read_backs; /* of uncommitted data */
	_Atomic uint64_t opener; /* the latest: its uid << 32, and process */
	_Atomic uint32_t pinned_sec; /* caller_now_sec(); 0: it has no pin */
	struct table_link in_table;
	struct flush_item flush;
	struct write_cache cache;
	struct headroom headroom;
	struct files *files;
	struct file_writers writers;
	pthread_mutex_t lock; /* the rest */
	bool pinned;	      /* it has no name any more */
};

/* One open file description (open(2)): the object of a handle (opens.h). */
struct handle {
	struct file *file;
	uint64_t number; /* 1, 2, ... in this mount */
	/* Of the file when this description read it; for access times. */
	_Atomic uint64_t read_version;
	_Atomic bool
		is_read; /* by read(2); else its READs may be for a mapping */
	bool direct;	 /* opened with direct_io */
	bool writable;	 /* only then close(2) tells of failed writes */
	bool readable;	 /* counted in file.readers */
};

struct files {
	struct inodes *inodes;
	pthread_mutex_t lock;
	struct table by_ino;
	_Atomic unsigned int count;
	uint64_t handles_made; /* under lock, as is the next */
	/* When a bypassed file last left the table, by its number. */
	int64_t bypassed_raw_ns[FILES_BYPASS_SLOTS];

	bool stops_mount; /* a loss by an outage does: -o commit (F50) */
	struct stops stops;
	/* How often a program has stopped waiting for its data, and how many of
	 * those a later commit has covered (F33). */
	_Atomic uint64_t left_count, left_committed;
	struct flush_queue flushes; /* of the whole mount */

	/* Make the kernel drop the pages it holds of an inode: they show data
	 * that was never written. Called without locks; may wait for reads and
	 * writes of that inode. NULL: there is no kernel (tests). */
	void (*forget_pages)(void *ctx, uint64_t ino);
	void *forget_ctx;
};

void files_init(struct files *files, struct inodes *inodes);
/* After files_drain_all(), and when no file is open. */
void files_fini(struct files *files);

/* One more description of ino. If it is the first, the kernel has seen changes
 * up to seen_index, 0 if that is not known. NULL: out of memory. */
struct handle *files_open(struct files *files, struct raftfs *fs, uint64_t ino,
			  uint64_t seen_index);

/* One description less. After the last: what waits is written, the pin is given
 * back, the file is gone. After a time-out it stays until it is clean. */
void files_close(struct files *files, struct raftfs *fs, struct handle *handle);

/* The same by a handle of opens.h, which ends too. */
void files_close_handle(struct files *files, struct raftfs *fs,
			uint64_t number);

/* Takes the inodes and their data over from the shared state. The caller opens
 * their descriptions, and then calls files_end_resume(). Returns in how many
 * files data is lost. */
unsigned int files_resume(struct files *files, struct raftfs *fs);
void files_end_resume(struct files *files);

/* May the kernel have more of an append to any file? */
bool files_have_open_record(struct files *files);

/* Before so many bytes are added to the file: commits cached data if memory or
 * room is short, and sets write->through if this write must not wait. TIMEDOUT.
 */
RFS_MUST_USE enum rfs_err files_make_room(struct files *files,
					  struct raftfs *fs,
					  struct handle *handle, uint64_t bytes,
					  struct write_cache_write *write);

/* As write_cache_write(); what waits is written back after FILES_DELAY_NS. */
RFS_MUST_USE enum rfs_err files_write(struct files *files, struct raftfs *fs,
				      struct handle *handle, pid_t process,
				      const struct write_cache_write *write);

/* Pages that this process has changed in a mapping could not be taken. */
void files_lose_mapped(struct handle *handle, pid_t process, enum rfs_err err);

/* write_cache_drain(), if ino is open. */
RFS_MUST_USE enum rfs_err files_drain(struct files *files, struct raftfs *fs,
				      uint64_t ino);

/* The same before a look at the cluster, which a loss does not concern.
 * TIMEDOUT: the cluster's state lacks data, so no program may see it. */
RFS_MUST_USE enum rfs_err files_show(struct files *files, struct raftfs *fs,
				     uint64_t ino);

/* Has a program gone on although its data was not committed, after a time-out,
 * a kill, or a crash of the mount? */
bool files_have_left_writes(const struct files *files);

/* May this process have written some of the file's cached data? */
bool files_is_writer(struct handle *handle, pid_t process);

/* Does the file's data wait for another host's delegation (M11)? */
bool files_is_held_up(struct files *files, uint64_t ino);

/* Commits such data. False: it still waits. */
RFS_MUST_USE bool files_commit_left(struct files *files, struct raftfs *fs);

/* Before a new session is used (Q9). */
enum rfs_err files_fence_overtaken(struct files *files, struct raftfs *fs);

/* The new session has some locks of the previous one. The data of the file goes
 * on in it, unless a lost lock may have guarded that data. is_locked: the file
 * has locks that were kept. */
void files_move_fence(struct files *files, const struct session_change *change,
		      uint64_t ino, bool is_locked);

/* Does data wait that was written before this time? */
bool files_have_older(struct files *files, int64_t raw_ns);

/* Commits the data of all files but open records. TIMEDOUT. */
RFS_MUST_USE enum rfs_err files_sync(struct files *files, struct raftfs *fs);

/* False: all that was written to ino through this mount is in the cluster. */
bool files_is_open(struct files *files, uint64_t ino);

/* From now on, changes of the open file bypass a directory delegation. */
void files_bypass(struct files *files, uint64_t ino);

/* No such change was under way after this time. INT64_MAX: one still may be. */
int64_t files_bypassed_raw_ns(struct files *files, uint64_t ino);

/* Is ino open for reading? */
bool files_has_reader(struct files *files, uint64_t ino);

/* write_cache_announce(), if ino is open. */
void files_announce(struct files *files, uint64_t ino, pid_t thread);

/* Does data wait in ino? */
bool files_has_dirty(struct files *files, uint64_t ino);

/* False: no data waits in any file. */
bool files_may_have_dirty(struct files *files);

/* Counts a read of ino if data waits in it. True: data waits, and this is not
 * the first such read. Many programs call fstat(2) once before they close a
 * file, and a delegation would only cost them a commit. */
bool files_is_read_back(struct files *files, uint64_t ino);

/* The calls of write_cache.h, if ino is open. */
void files_send_stamps(struct files *files, struct raftfs *fs, uint64_t ino);
RFS_MUST_USE bool files_view(struct files *files, struct raftfs *fs,
			     uint64_t ino, struct write_cache_view *view);
uint64_t files_progress(struct files *files, uint64_t ino);

/* If data waits in ino, write it and set attributes in one step. *done false:
 * they still have to be set, after files_drain(). */
enum rfs_err files_set(struct files *files, struct raftfs *fs, uint64_t ino,
		       const struct change_set *set, struct raftfs_attr *attr,
		       bool *done);

/* If ino is open here, keep it alive without a name. */
RFS_MUST_USE enum rfs_err files_pin(struct files *files, struct raftfs *fs,
				    uint64_t ino);

/* Whether the open file is known to have no name. The pin comes later than the
 * removal, and stays after a link. */
void files_set_nameless(struct files *files, uint64_t ino, bool is_nameless);
bool files_is_nameless(struct files *files, uint64_t ino);

/* ino is open here, and pinned already. */
void files_are_pinned(struct files *files, uint64_t ino);

/* The pins of a session that has ended are gone. */
void files_forget_pin(struct files *files, uint64_t ino);

/* When it was pinned, by caller_now_sec(); 0: it is not. */
uint32_t files_pinned_sec(struct files *files, uint64_t ino);

/* The numbers of all open inodes, to be freed by the caller. Returns how many;
 * none when out of memory. */
size_t files_list(struct files *files, uint64_t **inos);

/* Open inodes, and up to which log index the kernel has seen their changes; to
 * be freed by the caller. Returns how many; none when out of memory. */
struct files_seen {
	uint64_t ino;
	uint64_t index;
};
size_t files_seen(struct files *files, struct files_seen **seen);

/* Has the kernel seen the changes of an open inode up to this index? */
bool files_has_seen(struct files *files, uint64_t ino, uint64_t index);

/* The latest change of an open inode is at this index. True: the kernel has not
 * seen it; from here on it counts as seen. */
bool files_saw(struct files *files, uint64_t ino, uint64_t index);

/* Write everything that waits anywhere; the mount continues. *lost: in how many
 * files data is lost that neither a program nor this call has reported; NULL
 * leaves that for later. False: the cluster does not answer, and data may still
 * wait. */
bool files_commit(struct files *files, struct raftfs *fs, unsigned int *lost);

/* The mount ends: write everything that waits anywhere. When the cluster does
 * not answer, only the first file waits for the whole time limit. Returns in
 * how many files data is lost that no program was told of (logged). */
unsigned int files_drain_all(struct files *files, struct raftfs *fs);

#endif
