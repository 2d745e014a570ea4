/* Stages a received checkpoint on a worker, then replaces the state. The flag
 * `restoring` keeps checkpoints and scans away meanwhile. */
#include "storaged/log/restore.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/state_scrub.h"
#include "storaged/store/packs.h"
#include "storaged/store/state.h"

struct restore {
	struct work work; /* first: a work is its restore */
	const struct restore_deps *deps;
	int fd;
	struct snapshot_meta meta;
	struct packs_sync *sync;
	enum rfs_err sync_err;
	enum rfs_err err;
};

static void receive_snapshot(struct work *work)
{
	struct restore *restore = (struct restore *)work;
	const struct restore_deps *deps = restore->deps;

	/* raftd gives the log up for this snapshot: what it names of our packs
	 * should be durable by then. What is not, peers have, as all that was
	 * written while this node was away. */
	restore->sync_err = packs_sync_run(restore->sync);
	restore->err =
		snapshots_receive(deps->snapshots, restore->fd, &restore->meta);
	if (restore->err == RFS_ERR_OK)
		restore->err = state_stage(deps->state, restore->meta.index);
}

/* Requests that waited for entries which the snapshot replaced must ask again.
 */
static void tell_restored(const struct restore_deps *deps,
			  const struct snapshot_meta *meta)
{
	applier_forget(deps->applier);
	checkpoint_received(deps->checkpoint, meta);
	deps->restored(deps->ctx);
}

static void on_received(struct work *work)
{
	struct restore *restore = (struct restore *)work;
	const struct restore_deps *deps = restore->deps;
	enum rfs_err err = restore->err;

	close(restore->fd);
	packs_sync_end(deps->packs, restore->sync, restore->sync_err);
	*deps->restoring = false;
	if (err == RFS_ERR_OK) {
		state_scrub_stop(deps->state_scrub);
		err = state_restore(deps->state);
		if (err == RFS_ERR_OK)
			tell_restored(deps, &restore->meta);
		else
			runtime_fail(deps->rt, err);
	}
	if (!*deps->rt->failed)
		raftd_link_restored(deps->raftd_link, restore->meta.index, err);
	free(restore);
}

static enum rfs_err begin(struct restore *restore)
{
	const struct restore_deps *deps = restore->deps;

	if (*deps->restoring || checkpoint_is_running(deps->checkpoint))
		return RFS_ERR_BUSY;
	restore->sync = packs_sync_begin(deps->packs);
	return restore->sync ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

void restore_start(const struct restore_deps *deps,
		   const struct snapshot_meta *meta, int fd)
{
	struct restore *restore = malloc(sizeof(*restore));

	CHECK(restore != NULL);
	*restore = (struct restore){
		.work = {.run = receive_snapshot, .done = on_received},
		.deps = deps,
		.fd = fd,
		.meta = *meta};
	enum rfs_err err = begin(restore);
	if (err != RFS_ERR_OK) {
		close(fd);
		free(restore);
		raftd_link_restored(deps->raftd_link, meta->index, err);
		return;
	}
	log_notice("state: replacing it by a snapshot at %" PRIu64,
		   meta->index);
	applier_forget(deps->applier);
	*deps->restoring = true;
	work_submit(deps->pool, &restore->work);
}
