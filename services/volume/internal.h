/* The parts of a store, for store.c, create.c and reaper.c.
 *
 *	ROOT/ID/{record,claims/,data/}		a volume
 *	ROOT/.snapshots/ID/...			a snapshot, in the same form
 *	ROOT/.work/KIND-ID.MOMENT.ATTEMPT/...	either of them, unfinished
 *	ROOT/.trash/RANDOM			to be removed
 */
#ifndef RAFTFS_SERVICES_VOLUME_INTERNAL_H
#define RAFTFS_SERVICES_VOLUME_INTERNAL_H

#include <pthread.h>

#include "services/volume/core/volume.h"
#include "services/volume/reason.h"
#include "services/volume/tree.h"

#define STORE_SNAPSHOTS ".snapshots"
#define STORE_WORK	".work"
#define STORE_TRASH	".trash"
#define STORE_RECORD	"record"
#define STORE_CLAIMS	"claims"
#define STORE_DATA	"data"

/* MOMENT and ATTEMPT are random tokens. */
#define STORE_TOKEN_CHARS 16
#define STORE_NAME_BYTES  (RAFTFS_NAME_MAX + 1)

struct volume_store {
	struct raftfs *fs;
	char root[VOLUME_PATH_BYTES / 2];
	int64_t abandoned_ns;
	pthread_mutex_t expand_lock;
	pthread_t reaper;
	atomic_bool is_stopped;

	pthread_mutex_t lock; /* for the rest */
	pthread_cond_t changed;
	bool has_trash;
	struct job *jobs;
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

RFS_MUST_USE enum rfs_err layout_read_record(struct volume_store *store,
					     uint64_t dir,
					     struct volume_record *record);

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

/* Waits for store->changed; the caller has store->lock. */
void layout_wait(struct volume_store *store, int64_t wait_ns);

/* --- reaper.c --- */

void *reaper_run(void *store);

/* Removes the snapshots of the tree that no unfinished work needs. */
void reaper_drop_moments(struct volume_store *store, uint64_t work);

/* --- store.c --- */

/* Says which right is missing, if that is the error. Returns the error. */
enum rfs_err store_explain(const struct volume_store *store, enum rfs_err err);

/* Ends the deletion of a volume that has lost its data already. */
void store_clear_remains(struct volume_store *store, enum volume_kind kind,
			 const char *id);

#endif
