/* The write cache of one inode: small writes become few large commands (rules
 * Q1 to Q9, MOUNT.md).
 *
 *	write ----> dirty ranges --+-- seal --> write_queue.h
 *	append ---> a list --------+
 *
 * Only one of the two holds data at a time. A full window is sent at once, and
 * so are the first two full commands of scattered writes. Other data waits for
 * a drain, for the write-back, or for a limit. Each write is also a saved
 * change until its command has ended, so it survives a crash.
 *
 * The data that one write(2) appends (a record) stays together, so that
 * nothing of another node comes between; record.h finds its end.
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

/* Writers wait while a file has more ranges or bytes that are not sent, or all
 * files together have more bytes that are not committed (Q7). */
#define WRITE_CACHE_FILE_BYTES	(UINT64_C(16) << 20)
#define WRITE_CACHE_FILE_RANGES 8192u
#define WRITE_CACHE_MOUNT_BYTES (UINT64_C(256) << 20)

struct write_cache {
	struct raftfs *fs;
	uint64_t ino;
	struct mountstate_file *saved;

	/* Called under the lock, while the data still counts as dirty. It must
	 * not block. May be NULL. is_refusal: as resend_is_refusal(). */
	void (*lost)(void *ctx, uint64_t ino, enum rfs_err err,
		     bool is_refusal);
	void *lost_ctx;

	struct write_queue queue; /* its lock protects the rest too */

	/* The changes that are in no command yet, oldest first. */
	struct mountstate_change *unsealed;
	struct rangeset dirty; /* their data, unless they are appends */
	uint32_t early_count;  /* commands that left it before any limit */
	uint64_t appended_bytes;
	int64_t since_raw_ns; /* when the oldest was written */
	int64_t stamp_ns;     /* of the latest write */

	struct record record;
	struct mountstate_change *record_start; /* NULL: it is sealed */

	uint64_t progress; /* counts commands that ended, and sealed appends */
	_Atomic uint64_t loss_count;
	enum rfs_err loss_err; /* of the latest */

	/* Changes of the file up to this log index are in the kernel's pages,
	 * or came before it read any. */
	_Atomic uint64_t seen_index;
};

struct write_cache_write {
	struct raftfs_who who;
	pid_t thread;	 /* that calls write(2) */
	uint64_t offset; /* append: where the kernel expects it */
	bool append;
	enum record_kind kind;
	bool is_mapped; /* pages of a mapping: no program would hear an error */
	bool lacks_room; /* for these pages, so a quota may refuse them */

	/* Answer with the cluster's result. Only the beginning of a record
	 * waits for its rest, and only while it fits into room_bytes. */
	bool through;
	bool is_synced; /* through, because the program asks for durability */
	uint64_t room_bytes;
	int64_t stamp_ns; /* now, in file time */
	const void *data;
	size_t bytes; /* append or through: at most RAFTFS_WINDOW_BYTES */

	/* Of the writer's locks, or 0. The write fails if it is not committed
	 * in this session, because another node may have the locks by then. */
	uint64_t session;
	struct saved_call *request; /* as in struct saved_changes_new */
};

/* saved: a new record, or one that the last process has left. */
void write_cache_init(struct write_cache *cache, struct raftfs *fs,
		      uint64_t ino, struct mountstate_file *saved);

/* Nothing may be left in it. */
void write_cache_fini(struct write_cache *cache);

/* Takes the data of the last process over, before any request is sent. False:
 * its copy is damaged, so it is lost. */
bool write_cache_resume(struct write_cache *cache);

/* --- writing --- */

/* The caller has seen saved_changes_have_room(). After an error the write is
 * not taken. FBIG: it ends beyond the largest file. */
RFS_MUST_USE enum rfs_err
write_cache_write(struct write_cache *cache, struct raftfs *fs,
		  const struct write_cache_write *write);

/* As record_classify(). */
enum record_kind write_cache_classify(struct write_cache *cache,
				      const struct write_cache_write *write,
				      uint64_t call_bytes);

/* It is an append, and the kernel may have more of the same write(2). */
bool write_cache_may_go_on(const struct write_cache_write *write);

/* As record_announce(). */
void write_cache_announce(struct write_cache *cache, pid_t thread);

/* Call it before and after all work on a WRITE of an append. That work may wait
 * for the node, and the record stays open meanwhile. */
void write_cache_serve_append(struct write_cache *cache, bool begins);

/* Ends an open record, and seals the data that waits as a synced write. The
 * kernel must hold the inode's lock. */
void write_cache_begin_sync(struct write_cache *cache);

/* May the kernel have more of an append that waits? */
bool write_cache_has_open_record(struct write_cache *cache);

/* The bytes that all caches have taken so far, and those of them that are
 * committed or lost. */
struct write_cache_totals {
	uint64_t ended_bytes;
	uint64_t taken_bytes;
};
struct write_cache_totals write_cache_totals(void);

/* --- committing --- */

/* When the oldest byte was written that is not committed; 0: there is none. */
int64_t write_cache_since(struct write_cache *cache);

/* When the write-back is due: delay_ns after write_cache_since(), but not
 * before the end of a record that waits alone. 0: nothing waits. */
int64_t write_cache_due_raw_ns(struct write_cache *cache, int64_t delay_ns);

/* Seals the data that waits, except an open record and ranges younger than
 * age_ns, which a stream is still filling; then write_queue_send(). */
bool write_cache_push(struct write_cache *cache, struct raftfs *fs,
		      int64_t age_ns);

/* Waits for all that is sealed, as write_queue_await(). */
enum rfs_err write_cache_settle(struct write_cache *cache, struct raftfs *fs,
				enum write_queue_goal goal, int64_t limit_ns);

/* Waits until everything written before the call is committed or lost. Returns
 * TIMEDOUT, or the cause of a loss during the call. */
RFS_MUST_USE enum rfs_err write_cache_drain(struct write_cache *cache,
					    struct raftfs *fs);

/* The mount ends: all data that waits is lost. */
void write_cache_abandon(struct write_cache *cache);

/* Data that relies on locks of the previous session may go in this new one. */
void write_cache_move_fence(struct write_cache *cache, uint64_t session);

/* For a new session (Q9): if another client has changed the file, its data gets
 * a fence. The arguments are those of struct resend_file. */
void write_cache_fence_overtaken(struct write_cache *cache, uint64_t version,
				 uint64_t last_index);

/* --- attributes --- */

/* Commit a single dirty range together with attributes that are set now, in
 * one step. *done false: they still have to be set, after write_cache_drain().
 */
RFS_MUST_USE enum rfs_err write_cache_set(struct write_cache *cache,
					  struct raftfs *fs,
					  const struct change_set *set,
					  struct raftfs_attr *attr, bool *done);

/* --- showing (overlay.h) --- */

/* Commands carry the stamp of their latest write from now on. Waits for those
 * in flight. No view is given before this call. */
void write_cache_send_stamps(struct write_cache *cache, struct raftfs *fs);

/* The data that the cluster may lack (overlay.h). */
struct write_cache_view {
	uint64_t offset; /* the caller asks for these bytes of the file */
	size_t bytes;
	struct rangeset data;	    /* a copy of those that are dirty */
	struct raftfs_stretch next; /* the first dirty one after offset */
	uint64_t end;		    /* of the last range */
	uint64_t appended_bytes;    /* they follow the cluster's end */
	uint64_t dirty_bytes;
	int64_t stamp_ns;
	uint64_t progress;
};

/* False: the data must be committed first. Only the size of appends can be
 * shown, so a view of bytes fails for them. */
RFS_MUST_USE bool write_cache_view(struct write_cache *cache, struct raftfs *fs,
				   struct write_cache_view *view);
void write_cache_view_fini(struct write_cache_view *view);
uint64_t write_cache_progress(struct write_cache *cache);

#endif
