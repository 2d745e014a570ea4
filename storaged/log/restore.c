/* Stages a received checkpoint on a worker, then replaces the state. The flag
 * `restoring` keeps checkpoints and scans away meanwhile. */
#include "storaged/log/restore.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/state_scrub.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"

struct restore {
	struct work work; /* first: a work is its restore */
	const struct restore_deps *deps;
	int fd;
	struct snapshot_meta meta;
	struct packs_sync *sync;
	enum rfs_err sync_err;
	bool is_covered;    /* the own checkpoint is at least as new */
	bool has_replaced;  /* the own checkpoint is gone */
	uint64_t own_bytes; /* about its size */
	struct id_spans changed;
	enum rfs_err err;
};

/* The reserve has room for one base, and raftd has used it. The own checkpoint
 * can give way: no log follows it any more. */
static enum rfs_err take_base(struct restore *restore)
{
	struct snapshots *snapshots = restore->deps->snapshots;
	const enum rfs_err err =
		snapshots_receive(snapshots, restore->fd, &restore->meta);

	restore->has_replaced = err == RFS_ERR_OK;
	if (err != RFS_ERR_NOSPC ||
	    disk_unused_bytes(snapshots_dir_fd(snapshots)) +
			    restore->own_bytes <
		    restore->meta.bytes)
		return err;
	restore->has_replaced = true;
	snapshots_remove_all(snapshots);
	return snapshots_receive(snapshots, restore->fd, &restore->meta);
}

static void stage_snapshot(struct restore *restore)
{
	const struct restore_deps *deps = restore->deps;

	/* raftd gives the log up for this snapshot: what it names of our packs
	 * should be durable by then. What is not, peers have, as all that was
	 * written while this node was away. */
	restore->sync_err = packs_sync_run(restore->sync);
	if (restore->is_covered &&
	    state_stage(deps->state, restore->meta.index) == RFS_ERR_OK)
		return;
	restore->err = take_base(restore);
	if (restore->err == RFS_ERR_OK)
		restore->err = state_stage(deps->state, restore->meta.index);
}

static void receive_snapshot(struct work *work)
{
	struct restore *restore = (struct restore *)work;

	stage_snapshot(restore);
	if (restore->err == RFS_ERR_OK)
		state_compare_staged(restore->deps->state, &restore->changed);
}

/* Requests that waited for entries which the snapshot replaced must ask again.
 */
static void replace_state(const struct restore_deps *deps,
			  const struct id_spans *changed)
{
	const enum rfs_err err = state_restore(deps->state);

	if (err != RFS_ERR_OK) {
		runtime_fail(deps->rt, err);
		return;
	}
	applier_forget(deps->applier);
	deps->restored(deps->ctx, changed);
}

static void on_received(struct work *work)
{
	struct restore *restore = (struct restore *)work;
	const struct restore_deps *deps = restore->deps;
	enum rfs_err err = restore->err;

	close(restore->fd);
	packs_sync_end(deps->packs, restore->sync, restore->sync_err);
	*deps->restoring = false;
	/* A start removes the old state first, and so needs less room. */
	if (err == RFS_ERR_OK)
		replace_state(deps, &restore->changed);
	else if (restore->has_replaced)
		runtime_fail(deps->rt, err);
	if (!*deps->rt->failed)
		raftd_link_restored(deps->raftd_link, restore->meta.index, err);
	free(restore);
}

static void begin(void *ctx)
{
	struct restore *restore = ctx;
	const struct restore_deps *deps = restore->deps;
	const struct deltas *deltas = state_deltas(deps->state);

	restore->is_covered =
		deltas_checkpoint(deltas)->index >= restore->meta.index;
	restore->own_bytes = deltas_tail(deltas)->live_bytes +
			     deltas_tail(deltas)->dead_bytes;
	/* A start from the new base could not compare it with this state. */
	id_spans_add_all(&packs_note(deps->packs)->unproven);
	restore->sync = packs_sync_begin(deps->packs);
	CHECK(restore->sync != NULL);
	work_submit(deps->pool, &restore->work);
}

/* raftd repeats its request after such a start. */
static bool is_restored(const struct restore_deps *deps,
			const struct snapshot_meta *meta)
{
	const struct snapshot_meta *base =
		deltas_base(state_deltas(deps->state));

	return state_applied(deps->state) == meta->index &&
	       memcmp(base->sha256, meta->sha256, HASH_BYTES) == 0;
}

void restore_start(const struct restore_deps *deps,
		   const struct snapshot_meta *meta, int fd)
{
	if (*deps->restoring || is_restored(deps, meta)) {
		close(fd);
		raftd_link_restored(deps->raftd_link, meta->index,
				    *deps->restoring ? RFS_ERR_BUSY
						     : RFS_ERR_OK);
		return;
	}
	struct restore *restore = malloc(sizeof(*restore));

	CHECK(restore != NULL);
	*restore = (struct restore){
		.work = {.run = receive_snapshot, .done = on_received},
		.deps = deps,
		.fd = fd,
		.meta = *meta};
	log_notice("state: replacing it by a snapshot at %" PRIu64,
		   meta->index);
	applier_forget(deps->applier);
	*deps->restoring = true;
	state_scrub_stop(deps->state_scrub);
	checkpoint_when_idle(deps->checkpoint, begin, restore);
}
