/* The write cache of one inode. It merges small writes into a few large
 * commands to the cluster (rules Q1 to Q9, MOUNT.md).
 *
 *	write ----> dirty ranges --+-- seal --> write_queue.h
 *	append ---> a list --------+
 *
 * At any time, either the dirty ranges or the list of appends has data, but not
 * both. To "seal" data is to make a command of it. A full piece of
 * RAFTFS_WINDOW_BYTES is sent at once, and so are the first two full commands
 * of scattered writes. Other data waits for write_cache_drain(), for the timed
 * write-back, or for a size limit. Each write is also copied to shared memory
 * until its command has ended, so it survives a crash of the mount.
 *
 * The data that one write(2) appends is a "record". It is sent as a whole, so
 * that no data of another host lands inside it; record.h finds its end.
 *
 * TIMEDOUT always means that the data stays, and will be sent. Data that is
 * lost is reported to `lost`.
 *
 * Thread-safe. A thread that waits for the cluster does not hold the lock, so
 * others can go on writing.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_CACHE_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_CACHE_H

#include "client/mount/file/record.h"
#include "client/mount/file/write_queue.h"

/* Writers wait while one file has more unsent bytes than
 * WRITE_CACHE_FILE_BYTES, or more separate ranges than WRITE_CACHE_FILE_RANGES.
 * They also wait while all files together have more uncommitted bytes than
 * WRITE_CACHE_MOUNT_BYTES (Q7). */
#define WRITE_CACHE_FILE_BYTES	(UINT64_C(16) << 20)
#define WRITE_CACHE_FILE_RANGES 8192u
#define WRITE_CACHE_MOUNT_BYTES (UINT64_C(256) << 20)

struct write_cache {
	struct raftfs *fs;
	uint64_t ino;
	struct mountstate_file *saved;

	/* Called when written data is lost. It runs under queue.lock, while the
	 * data still counts as dirty, and must not block. is_refusal is true if
	 * the cluster has refused the data, and false if an outage caused the
	 * loss. May be NULL. */
	void (*lost)(void *ctx, uint64_t ino, enum rfs_err err,
		     bool is_refusal);
	void *lost_ctx;

	struct page_bases bases;

	/* queue.lock also protects the fields below */
	struct write_queue queue;

	/* The changes that are in no command yet, oldest first. */
	struct mountstate_change *unsealed;
	/* The merged data of `unsealed`, except for appends. */
	struct rangeset dirty;
	/* Scattered writes normally stay in the cache until a time or size
	 * limit is reached. Only the first few full commands of such writes are
	 * sent at once. This counts those commands. */
	uint32_t early_count;
	uint64_t appended_bytes;
	/* The raw time at which the oldest change in `unsealed` was written. */
	int64_t since_raw_ns;
	int64_t stamp_ns; /* the file time of the latest write */

	struct record record;
	/* The first cached piece of the latest appending write(2); NULL once
	 * that piece is in a command. */
	struct mountstate_change *record_start;

	/* A counter that rises whenever a command is committed or lost, or
	 * cached appends are made into a command. */
	uint64_t progress;
	_Atomic uint64_t loss_count;
	enum rfs_err loss_err; /* the cause of the latest loss */

	/* The kernel's pages reflect all changes of the file up to this log
	 * index. */
	_Atomic uint64_t seen_index;
};

struct write_cache_write {
	struct raftfs_who who;
	pid_t thread;	 /* the thread that calls write(2) */
	uint64_t offset; /* for an append: the offset that the kernel expects */
	bool append;
	enum record_kind kind;
	/* The most that the cluster appends in one piece; 0 for no limit. */
	uint64_t append_bytes_max;
	/* The data comes from pages of mmap(2), so no program would see an
	 * error of this write. */
	bool is_mapped;
	/* True if this data from mmap(2) may exceed the free space or a quota,
	 * so that it must not use the disks' reserve. */
	bool lacks_room;

	/* If true, the write is not cached, and returns only with the cluster's
	 * result. There is one exception: if the kernel has split an append
	 * into several requests, the first ones are cached until the last
	 * comes. They must fit into room_bytes, the file's free space. */
	bool through;
	/* `through` is set because the program asks for durability. */
	bool is_synced;
	uint64_t room_bytes;
	int64_t stamp_ns; /* the present cluster time, for the file's mtime */
	const void *data;
	/* The length of `data`. With `append` or `through`, it is at most
	 * RAFTFS_WINDOW_BYTES. */
	size_t bytes;

	/* The session of the writer's locks, or 0 if it has none. The write
	 * fails unless it is committed in this session, because another client
	 * may have the locks afterwards. */
	uint64_t session;
	/* The FUSE request that this write completes, and that must therefore
	 * not be executed again after a crash; NULL if there is none. */
	struct saved_call *request;
};

/* `saved` is the file's record in the shared memory that survives a crash of
 * the mount. It is either new, or left by the mount's previous process. */
void write_cache_init(struct write_cache *cache, struct raftfs *fs,
		      uint64_t ino, struct mountstate_file *saved);

/* The cache must have no uncommitted data. */
void write_cache_fini(struct write_cache *cache);

/* Takes over the data that the previous process has saved. Call it before any
 * request is sent. Returns false if the saved copy is damaged, so that the data
 * is lost. */
bool write_cache_resume(struct write_cache *cache);

/* --- writing --- */

/* Puts a write into the cache. The caller must have checked with
 * saved_changes_have_room() that there is memory for it. After an error the
 * write is not accepted. Returns FBIG if the write ends beyond the largest file
 * size, or if it would make its append longer than append_bytes_max. */
RFS_MUST_USE enum rfs_err
write_cache_write(struct write_cache *cache, struct raftfs *fs,
		  const struct write_cache_write *write);

/* The kernel may split one appending write(2) with direct_io into several
 * requests. Returns how this request relates to its write(2), whose length is
 * call_bytes. Call it once for each request (record_classify()). */
enum record_kind write_cache_classify(struct write_cache *cache,
				      const struct write_cache_write *write,
				      uint64_t call_bytes);

/* Returns true if the write is an append, and the kernel may send more requests
 * for the same write(2). */
bool write_cache_may_go_on(const struct write_cache_write *write);

/* Notes that the kernel has announced an appending write(2) of `thread`, whose
 * WRITE requests will follow (record.h). */
void write_cache_announce(struct write_cache *cache, pid_t thread);

/* Call it before (begins = true) and after all work on a WRITE request of an
 * append. That work may wait for the node, and the write(2) counts as
 * unfinished meanwhile (record_serve()). */
void write_cache_serve_append(struct write_cache *cache, bool begins);

/* Call when a program syncs the file. Turns all cached data into commands, and
 * marks the last one as a write that a program waits to make durable. An append
 * that the kernel has split counts as complete from now on. The kernel must
 * hold the inode's lock. */
void write_cache_begin_sync(struct write_cache *cache);

/* Returns true if the cache has the beginning of an appending write(2), and the
 * kernel may still send the rest. */
bool write_cache_has_open_record(struct write_cache *cache);

/* Totals over all files: taken_bytes were accepted so far, and ended_bytes of
 * them are committed or lost. */
struct write_cache_totals {
	uint64_t ended_bytes;
	uint64_t taken_bytes;
};
struct write_cache_totals write_cache_totals(void);

/* --- committing --- */

/* Returns the raw time at which the oldest uncommitted byte was written; 0 if
 * there is none. */
int64_t write_cache_since(struct write_cache *cache);

/* Returns the raw time at which the cached data must be sent: delay_ns after
 * its oldest byte was written. If the only cached data is an append whose rest
 * the kernel may still send, it is not due before that append ends. Returns 0
 * if nothing is cached. */
int64_t write_cache_due_raw_ns(struct write_cache *cache, int64_t delay_ns);

/* Turns the cached data into commands and sends them. Returns false if the
 * cluster cannot be reached. Two things stay in the cache: an append whose rest
 * may still come, and ranges younger than age_ns that a sequential writer is
 * still filling. */
bool write_cache_push(struct write_cache *cache, struct raftfs *fs,
		      int64_t age_ns);

/* Waits until all commands made so far have reached `goal`. The limit and the
 * errors are those of write_queue_await(). */
enum rfs_err write_cache_settle(struct write_cache *cache, struct raftfs *fs,
				enum write_queue_goal goal, int64_t limit_ns);

/* Waits until everything written before the call is committed or lost. Returns
 * TIMEDOUT, or the cause of a loss during the call. */
RFS_MUST_USE enum rfs_err write_cache_drain(struct write_cache *cache,
					    struct raftfs *fs);

/* Gives up all uncommitted data as lost, because the mount ends. */
void write_cache_abandon(struct write_cache *cache);

/* Some cached data was written under file locks, and may be sent only in the
 * session that had those locks. This allows such data to be sent in the new
 * `session`. */
void write_cache_move_fence(struct write_cache *cache, uint64_t session);

/* Call before a new session is used. If another client has changed the file
 * meanwhile, the cached data is not sent in the new session (Q9). `version` is
 * the file's version in the cluster. last_index is the log index of the ended
 * session's last command. */
void write_cache_fence_overtaken(struct write_cache *cache, uint64_t version,
				 uint64_t last_index);

/* --- attributes --- */

/* If the cache has a single dirty range, commits it and sets the attributes in
 * one command. If *done is false afterwards, the caller must call
 * write_cache_drain() and set the attributes itself. */
RFS_MUST_USE enum rfs_err write_cache_set(struct write_cache *cache,
					  struct raftfs *fs,
					  const struct change_set *set,
					  struct raftfs_attr *attr, bool *done);

/* --- showing uncommitted data to programs (overlay.h) --- */

/* Normally a write sets the file's times to the time of its commit. After this
 * call, it sets them to the time at which the program wrote the data. So a
 * commit does not change times that programs have already seen (Q4). The call
 * waits for the commands in flight. write_cache_view() works only after this
 * call. */
void write_cache_send_stamps(struct write_cache *cache, struct raftfs *fs);

/* A snapshot of the file's data that the cluster may lack (overlay.h). */
struct write_cache_view {
	/* The caller sets `offset` and `bytes` to the range that it wants. */
	uint64_t offset;
	size_t bytes;
	struct rangeset data;	    /* a copy of the dirty data in that range */
	struct raftfs_stretch next; /* the first dirty range after `offset` */
	uint64_t end;		    /* the end of the last dirty range */
	/* The length of the cached appends, which follow the cluster's end of
	 * the file. */
	uint64_t appended_bytes;
	uint64_t dirty_bytes;
	int64_t stamp_ns;
	uint64_t progress;
};

/* Fills in *view with the file's uncommitted data. Returns false if that data
 * cannot be shown, and must be committed first. For cached appends only the
 * length can be shown, so the call then fails unless view->bytes is 0. */
RFS_MUST_USE bool write_cache_view(struct write_cache *cache, struct raftfs *fs,
				   struct write_cache_view *view);
void write_cache_view_fini(struct write_cache_view *view);
uint64_t write_cache_progress(struct write_cache *cache);

#endif
