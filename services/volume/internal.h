/* The parts of a store, for the files that implement store.h.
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

/* MOMENT and ATTEMPT are random tokens. */
#define STORE_TOKEN_CHARS (VOLUME_TOKEN_BYTES - 1)
#define STORE_NAME_BYTES  (RAFTFS_NAME_MAX + 1)

#define STORE_COPIERS 4
#define STORE_THREADS (STORE_COPIERS + 3)

/* It never changes, so a copy with another handle is the same store. */
struct volume_store {
	struct raftfs *fs;
	char root[VOLUME_PATH_BYTES / 2];
	int64_t abandoned_ns;
	struct store_work *work;
};

struct store_work {
	struct volume_store store, brief;
	struct raftfs brief_fs;
	pthread_mutex_t expand_lock;
	pthread_t threads[STORE_THREADS];
	size_t thread_count;
	atomic_bool is_stopped;
	char *source; /* owned; may be NULL */
	pthread_mutex_t successor_lock;
	struct volume_store
		*successor; /* owned; NULL: the cluster is the same */

	pthread_mutex_t lock; /* for the rest */
	pthread_cond_t changed;
	uint64_t discard_count;
	struct copy_job *jobs; /* in the order of arrival */
};

/* --- layout.c --- */

void layout_token(char token[STORE_TOKEN_CHARS + 1]);

/* Opens a directory of the root; "" is the root. Without `makes`, a missing one
 * is OK, and 0. */
RFS_MUST_USE enum rfs_err layout_open(struct volume_store *store,
				      const char *name, bool makes,
				      uint64_t *ino);
const char *layout_parent(enum volume_kind kind);
const char *layout_noun(enum volume_kind kind);

/* A record is a file, with a copy in an extended attribute. Unlike file data,
 * that is never evicted to the object store. Records of 0.10 have no copy. */
RFS_MUST_USE enum rfs_err
layout_write_record(struct volume_store *store, uint64_t dir,
		    const struct volume_record *record);
RFS_MUST_USE enum rfs_err layout_read_record(struct volume_store *store,
					     uint64_t dir,
					     struct volume_record *record);

/* Whether root has a record there that can only be read from its file. */
bool layout_has_plain_record(struct volume_store *store, uint64_t dir);

/* Moves a name to the trash, and wakes the reaper. OK also if it is gone. */
RFS_MUST_USE enum rfs_err layout_discard(struct volume_store *store,
					 uint64_t dir, const char *name);

/* Returns the MOMENT in a name of .work. NULL: the name is malformed, or `id`
 * is not NULL and the work is for something else. */
const char *layout_work_moment(const char *name, enum volume_kind kind,
			       const char *id);

/* The name of the tree's snapshot for a MOMENT of the .work directory `work`.
 */
void layout_moment_name(uint64_t work, const char *moment,
			char name[STORE_NAME_BYTES]);

/* The same for the cut of a snapshot in the directory `snapshots`. The name
 * ends with TOKEN-ID; if both are "", it is the common prefix. */
void layout_cut_name(uint64_t snapshots, const char *token, const char *id,
		     char name[STORE_NAME_BYTES]);

/* Waits for store->work->changed; the caller has store->work->lock. */
void layout_wait(struct volume_store *store, int64_t wait_ns);

/* --- attempt.c --- */

/* One attempt in .work. The caller sets the first three fields, of `volume` at
 * least the id. */
struct attempt {
	enum volume_kind kind;
	struct volume volume;
	struct volume_spec owner; /* without its strings */
	char name[STORE_NAME_BYTES];
	uint64_t work, dir, data;
	uint64_t from; /* 0: it is no copy */
	/* The cluster's snapshot, if this is the copy of a published cut. */
	char cut_name[STORE_NAME_BYTES];
};

/* Makes all but the content of `data`. A snapshot gets only its cut. */
RFS_MUST_USE enum rfs_err attempt_prepare(struct volume_store *store,
					  const struct volume_spec *spec,
					  struct attempt *attempt);

/* The same for the copy of the published cut attempt->volume. EXIST: no copy is
 * needed any more, or `yields` is set and there is another attempt. CORRUPT:
 * the moment is lost. */
RFS_MUST_USE enum rfs_err attempt_resume(struct volume_store *store,
					 bool yields, struct attempt *attempt);

/* EXIST: the name is taken; BUSY: the attempt was discarded. */
RFS_MUST_USE enum rfs_err attempt_publish(struct volume_store *store,
					  const struct attempt *attempt);

/* After a failure or a copy, with its result. It keeps volume_reason(). */
void attempt_clean_up(struct volume_store *store, const struct attempt *attempt,
		      enum rfs_err err);

/* --- copier.c --- */

/* Threads: STORE_COPIERS of the first, and one of the second. */
void *copier_run(void *store);
void *copier_keep_alive(void *store);

/* Queues the copy of a prepared volume. BUSY: it is queued already. */
RFS_MUST_USE enum rfs_err copier_add_volume(struct volume_store *store,
					    const struct attempt *attempt);

/* Queues the copy of a published cut, unless it is queued. The copy is repeated
 * until it succeeds. `yields`: as in attempt_resume(). */
void copier_add_cut(struct volume_store *store, const struct volume *snapshot,
		    bool yields);

/* Waits for the copy of *volume, if there is one, and returns its error. If the
 * copy outlasts wait_ns, this sets *is_running and *volume. */
RFS_MUST_USE enum rfs_err copier_await(struct volume_store *store,
				       struct volume *volume, int64_t wait_ns,
				       bool *is_running);

/* After the threads have ended. */
void copier_free(struct volume_store *store);

/* --- users.c --- */

/* NOTEMPTY: the volume with this directory is mounted. */
RFS_MUST_USE enum rfs_err users_need_none(struct volume_store *store,
					  uint64_t home);

/* --- reaper.c --- */

/* Two threads, so that a large tree in the trash delays no other work. */
void *reaper_tend_work(void *store);
void *reaper_empty_trash(void *store);

/* --- source_snapshot.c --- */

/* Visits the snapshots with this prefix that no attempt uses. `token` is the
 * rest of the name. */
void source_snapshot_visit_unused(struct volume_store *store, uint64_t work,
				  const char *prefix,
				  void (*visit)(struct volume_store *store,
						const char *name,
						const char *token));

/* A visitor that removes the snapshot. */
void source_snapshot_drop(struct volume_store *store, const char *name,
			  const char *token);

/* Removes the snapshots of the tree that no unfinished work needs. */
void source_snapshot_drop_unused(struct volume_store *store, uint64_t work);

/* --- store.c --- */

/* Says which right is missing, if that is the error. Returns the error. */
enum rfs_err store_explain(const struct volume_store *store, enum rfs_err err);

/* Discards all attempts for this id. */
RFS_MUST_USE enum rfs_err store_cancel_work(struct volume_store *store,
					    enum volume_kind kind,
					    const char *id);

/* Finds the snapshot that waits for a copy of this cut. NOENT: there is none.
 */
RFS_MUST_USE enum rfs_err store_find_cut(struct volume_store *store,
					 const char *id, const char *token,
					 struct volume *snapshot);

/* Ends the deletion of a volume that has lost its data already. */
void store_clear_remains(struct volume_store *store, enum volume_kind kind,
			 const char *id);

#endif
