/* The layout of the volumes' directories, and the internal functions for the
 * files that implement pool.h.
 *
 *	ROOT/ID/{record,claims/,data/}		a volume
 *	ROOT/.snapshots/ID/...			a snapshot, in the same form
 *	ROOT/.work/KIND-ID.MOMENT.ATTEMPT/...	either of them, unfinished
 *	ROOT/.trash/RANDOM			to be removed
 */
#ifndef RAFTFS_SERVICES_VOLUME_INTERNAL_H
#define RAFTFS_SERVICES_VOLUME_INTERNAL_H

#include <pthread.h>

#include "client/lib/session.h"
#include "common/volume_layout.h"
#include "services/volume/core/volume.h"
#include "services/volume/reason.h"
#include "services/volume/tree.h"

/* The length of the random tokens in the names of unfinished work,
 * .work/KIND-ID.MOMENT.ATTEMPT. */
#define POOL_TOKEN_CHARS (VOLUME_TOKEN_BYTES - 1)
#define POOL_NAME_BYTES	 (RAFTFS_NAME_MAX + 1)

#define POOL_COPIERS 4
#define POOL_THREADS (POOL_COPIERS + 3)

/* The set of volumes below one root directory. These fields never change, so
 * the struct may be copied. A copy with another handle `fs` still refers to the
 * same volumes. */
struct volume_pool {
	struct raftfs *fs;
	char root[VOLUME_PATH_BYTES / 2];
	int64_t abandoned_ns;
	struct pool_work *work;
};

struct pool_work {
	struct volume_pool pool, brief;
	struct raftfs brief_fs;
	pthread_mutex_t expand_lock;
	pthread_t threads[POOL_THREADS];
	size_t thread_count;
	atomic_bool is_stopped;
	char *source; /* owned; may be NULL */
	pthread_mutex_t successor_lock;
	/* The volume_pool for the new cluster, if the cluster was replaced, as
	 * by a restore. Otherwise NULL. This struct owns it. */
	struct volume_pool *successor;

	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t changed;
	uint64_t discard_count;
	struct copy_job *jobs; /* in the order of arrival */
};

/* --- layout.c --- */

void layout_token(char token[POOL_TOKEN_CHARS + 1]);

/* Opens the directory `name` in the volumes' root, or the root itself if `name`
 * is "". If the directory is missing and `makes` is false, returns OK with *ino
 * 0. */
RFS_MUST_USE enum rfs_err layout_open(struct volume_pool *pool,
				      const char *name, bool makes,
				      uint64_t *ino);
const char *layout_parent(enum volume_kind kind);
const char *layout_noun(enum volume_kind kind);

/* These two write and read the record of the volume in `dir`. The record is a
 * file, with a copy in an extended attribute. Unlike file data, the attribute
 * is never evicted to the object store. Records written by release 0.10 have no
 * such copy. */
RFS_MUST_USE enum rfs_err
layout_write_record(struct volume_pool *pool, uint64_t dir,
		    const struct volume_record *record);
RFS_MUST_USE enum rfs_err layout_read_record(struct volume_pool *pool,
					     uint64_t dir,
					     struct volume_record *record);

/* Returns true if the volume in `dir` has a record file that lacks its copy in
 * an extended attribute. Returns false if that file is missing, or is not owned
 * by root. */
bool layout_has_plain_record(struct volume_pool *pool, uint64_t dir);

/* Moves `name` from `dir` into the trash directory, and wakes the thread that
 * empties the trash. Returns OK also if the name is gone. */
RFS_MUST_USE enum rfs_err layout_discard(struct volume_pool *pool, uint64_t dir,
					 const char *name);

/* Parses the name of an unfinished volume, KIND-ID.MOMENT.ATTEMPT. Returns
 * MOMENT, the token that identifies the file system snapshot from which the
 * volume is copied. Returns NULL if the name is malformed, or if `id` is not
 * NULL and the name has another kind or id. */
const char *layout_work_moment(const char *name, enum volume_kind kind,
			       const char *id);

/* Writes the name of the file system snapshot from which an unfinished volume
 * is copied. `moment` is the MOMENT token in that volume's name, and `work` is
 * the inode of the directory .work. */
void layout_moment_name(uint64_t work, const char *moment,
			char name[POOL_NAME_BYTES]);

/* Builds the name of a file system snapshot in `name`. Such a snapshot keeps
 * the data of a volume snapshot until that data is copied. `token` and `id` are
 * the volume snapshot's volume_record.cut and id; the name ends with TOKEN-ID.
 * `snapshots` is the inode of the directory .snapshots. If `token` and `id` are
 * both "", the result is the common prefix of all such names. */
void layout_cut_name(uint64_t snapshots, const char *token, const char *id,
		     char name[POOL_NAME_BYTES]);

/* Waits for pool->work->changed; the caller has pool->work->lock. */
void layout_wait(struct volume_pool *pool, int64_t wait_ns);

/* --- attempt.c --- */

/* One attempt to build a volume or snapshot in .work. The caller sets the first
 * three fields; in `volume`, at least the id. */
struct attempt {
	enum volume_kind kind;
	struct volume volume;
	/* A copy of the request, without its strings. It gives the new volume's
	 * owner and mode. */
	struct volume_spec owner;
	char name[POOL_NAME_BYTES];
	uint64_t work, dir, data;
	uint64_t from; /* the directory to copy; 0 if nothing is copied */
	/* The name of the file system snapshot from which this attempt copies.
	 * It is set only if the attempt fills a volume snapshot that is already
	 * visible, but has no data yet (volume_record.cut). */
	char cut_name[POOL_NAME_BYTES];
};

/* Creates the new volume or snapshot in .work, without the content of its
 * directory `data`. For a snapshot, it only fixes the point in time
 * (volume_record.cut); the data is copied later. */
RFS_MUST_USE enum rfs_err attempt_prepare(struct volume_pool *pool,
					  const struct volume_spec *spec,
					  struct attempt *attempt);

/* Prepares the copying of data into attempt->volume, a volume snapshot that is
 * already visible but has no data yet. Returns EXIST if no copy is needed any
 * more. If `yields` is set, it also returns EXIST if .work has another attempt
 * to make this copy. Returns CORRUPT if the file system snapshot with the data
 * is lost. */
RFS_MUST_USE enum rfs_err attempt_resume(struct volume_pool *pool, bool yields,
					 struct attempt *attempt);

/* Moves the finished work from .work to its final name. Returns EXIST if the
 * name is taken, and BUSY if the attempt was discarded meanwhile. */
RFS_MUST_USE enum rfs_err attempt_publish(struct volume_pool *pool,
					  const struct attempt *attempt);

/* Cleans up after a failure or a finished copy; `err` is the result. It does
 * not change volume_reason(). */
void attempt_clean_up(struct volume_pool *pool, const struct attempt *attempt,
		      enum rfs_err err);

/* --- copier.c --- */

/* Thread functions. POOL_COPIERS threads run copier_run(), and one thread runs
 * copier_keep_alive(). */
void *copier_run(void *pool);
void *copier_keep_alive(void *pool);

/* Queues the copying of data into a volume from attempt_prepare(). Returns BUSY
 * if that copy is queued already. */
RFS_MUST_USE enum rfs_err copier_add_volume(struct volume_pool *pool,
					    const struct attempt *attempt);

/* A volume snapshot becomes visible before its data is copied. This function
 * queues that copy, unless it is queued already. The copy is repeated until it
 * succeeds. If `yields` is set, the copy is not made while the directory .work
 * has another attempt at the same copy. */
void copier_add_cut(struct volume_pool *pool, const struct volume *snapshot,
		    bool yields);

/* Waits for the copying of data into *volume, if that is under way, and returns
 * the copy's error. If the copy is still running after wait_ns, the function
 * sets *is_running and updates *volume. */
RFS_MUST_USE enum rfs_err copier_await(struct volume_pool *pool,
				       struct volume *volume, int64_t wait_ns,
				       bool *is_running);

/* Frees the queued copies. Call it after the copier threads have ended. */
void copier_free(struct volume_pool *pool);

/* --- users.c --- */

/* Returns NOTEMPTY if the volume whose directory is `home` is mounted. */
RFS_MUST_USE enum rfs_err users_need_none(struct volume_pool *pool,
					  uint64_t home);

/* --- reaper.c --- */

/* Thread functions: the first looks after unfinished work in .work, and the
 * second empties .trash. They are two threads, so that a large tree in the
 * trash delays no other work. */
void *reaper_tend_work(void *pool);
void *reaper_empty_trash(void *pool);

/* --- source_snapshot.c --- */

/* Calls visit() for each file system snapshot whose name begins with `prefix`.
 * It skips the snapshots from which an unfinished volume in the directory
 * `work` is still being copied. `token` is the part of the name after the
 * prefix. */
void source_snapshot_visit_unused(struct volume_pool *pool, uint64_t work,
				  const char *prefix,
				  void (*visit)(struct volume_pool *pool,
						const char *name,
						const char *token));

/* A callback for source_snapshot_visit_unused() that removes the snapshot. */
void source_snapshot_drop(struct volume_pool *pool, const char *name,
			  const char *token);

/* Removes the file system snapshots that were taken for copying volumes, and
 * that no unfinished volume needs any more. */
void source_snapshot_drop_unused(struct volume_pool *pool, uint64_t work);

/* --- pool.c --- */

/* If `err` means that this host lacks a right, names that right in
 * volume_reason(). Returns `err`. */
enum rfs_err pool_explain(const struct volume_pool *pool, enum rfs_err err);

/* Discards all unfinished work in .work for the volume or snapshot with this
 * id. */
RFS_MUST_USE enum rfs_err pool_cancel_work(struct volume_pool *pool,
					   enum volume_kind kind,
					   const char *id);

/* Finds the volume snapshot `id` whose data is not copied yet, and whose
 * volume_record.cut is `token`. Returns NOENT if there is none. */
RFS_MUST_USE enum rfs_err pool_find_cut(struct volume_pool *pool,
					const char *id, const char *token,
					struct volume *snapshot);

/* Finishes an interrupted deletion, if the volume's data is already gone. */
void pool_clear_remains(struct volume_pool *pool, enum volume_kind kind,
			const char *id);

#endif
