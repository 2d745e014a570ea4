/* s->restoring keeps checkpoints and scans away from the state meanwhile. */
#include "storaged/log/restore.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "storaged/data/backfill.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/server/read_barrier.h"
#include "storaged/notify/mountpages.h"
#include "storaged/log/submit.h"
#include "storaged/housekeeping.h"
#include "storaged/log/state_scrub.h"

struct restore {
	struct work work; /* first: a work is its restore */
	struct storaged *s;
	int fd;
	struct snapshot_meta meta;
	struct packs_sync *sync;
	enum rfs_err sync_err;
	enum rfs_err err;
};

static void receive_snapshot(struct work *work)
{
	struct restore *restore = (struct restore *)work;
	struct storaged *s = restore->s;

	/* raftd gives the log up for this snapshot: what it names of our packs
	 * should be durable by then. What is not, peers have, as all that was
	 * written while this node was away. */
	restore->sync_err = packs_sync_run(restore->sync);
	restore->err =
		snapshots_receive(s->snapshots, restore->fd, &restore->meta);
	if (restore->err == RFS_ERR_OK)
		restore->err = state_stage(s->state, restore->meta.index);
}

/* Requests that waited for entries which the snapshot replaced must ask again.
 */
static void tell_parts(struct storaged *s, const struct snapshot_meta *meta)
{
	applier_forget(s->applier);
	checkpoint_received(s->checkpoint, meta);
	mountpages_restored(s->mountpages);
	submit_restart(s->submit);
	read_barrier_look_again(s->read_barrier);
	housekeeping_restart(s->housekeeping);
	backfill_restart(s->backfill);
}

static void on_received(struct work *work)
{
	struct restore *restore = (struct restore *)work;
	struct storaged *s = restore->s;
	enum rfs_err err = restore->err;

	close(restore->fd);
	packs_sync_end(s->packs, restore->sync, restore->sync_err);
	s->restoring = false;
	if (err == RFS_ERR_OK) {
		state_scrub_stop(s->state_scrub);
		err = state_restore(s->state);
		if (err == RFS_ERR_OK)
			tell_parts(s, &restore->meta);
		else
			storaged_fail(s, err);
	}
	if (!s->failed)
		raftd_link_restored(s->raftd_link, restore->meta.index, err);
	free(restore);
}

static enum rfs_err begin(struct restore *restore)
{
	struct storaged *s = restore->s;

	if (s->restoring || checkpoint_is_running(s->checkpoint))
		return RFS_ERR_BUSY;
	restore->sync = packs_sync_begin(s->packs);
	return restore->sync ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

void restore_start(struct storaged *s, const struct snapshot_meta *meta, int fd)
{
	struct restore *restore = malloc(sizeof(*restore));

	CHECK(restore != NULL);
	*restore = (struct restore){
		.work = {.run = receive_snapshot, .done = on_received},
		.s = s,
		.fd = fd,
		.meta = *meta};
	enum rfs_err err = begin(restore);
	if (err != RFS_ERR_OK) {
		close(fd);
		free(restore);
		raftd_link_restored(s->raftd_link, meta->index, err);
		return;
	}
	log_notice("state: replacing it by a snapshot at %" PRIu64,
		   meta->index);
	applier_forget(s->applier);
	s->restoring = true;
	work_submit(s->pool, &restore->work);
}
