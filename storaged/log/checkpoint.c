/* Makes one checkpoint at a time, in four steps; two of them run on a
 * worker. */
#include "storaged/log/checkpoint.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "storaged/log/throttle.h"
#include "storaged/store/packs.h"
#include "storaged/store/state.h"

struct checkpoint {
	struct work work; /* first: a work is its checkpoint */
	struct checkpoint_deps deps;
	const struct checkpoint_events *events;
	void *ctx;
	bool running;
	bool making; /* it runs, and is more than a sync of the packs */
	bool wanted;
	bool wanted_if_failed;
	bool lacks_data; /* the copy may name data that only the log has */
	struct lmdbkv *env;
	struct packs_sync *sync;
	struct snapshot_meta meta; /* of the one being made */
	struct snapshot_meta newest;
	enum rfs_err err;
	int64_t last_raw_ns;
	uint64_t pack_syncs;
};

static void start_copy(struct checkpoint *cp);

static void end_checkpoint(struct checkpoint *cp)
{
	cp->running = cp->making = false;
	cp->wanted |= cp->wanted_if_failed && cp->err != RFS_ERR_OK;
	cp->wanted_if_failed = false;
	throttle_end(cp->deps.throttle);
	cp->last_raw_ns = clock_raw_ns();
	if (cp->err == RFS_ERR_OK && cp->meta.index > 0) {
		cp->newest = cp->meta;
		log_info("checkpoint at %" PRIu64 ", %" PRIu64 " bytes",
			 cp->meta.index, cp->meta.bytes);
		cp->events->durable(cp->ctx, &cp->meta);
	} else if (cp->err != RFS_ERR_OK) {
		log_warn("checkpoint: %s", rfs_err_text(cp->err));
	}
	if (cp->wanted)
		start_copy(cp);
}

static void publish_run(struct work *work)
{
	struct checkpoint *cp = (struct checkpoint *)work;

	cp->err = packs_sync_run(cp->sync);
	if (cp->err == RFS_ERR_OK && cp->lacks_data)
		cp->err = RFS_ERR_BUSY;
	if (cp->err == RFS_ERR_OK)
		cp->err = snapshots_publish(cp->deps.snapshots, &cp->meta);
	if (cp->err != RFS_ERR_OK)
		snapshots_discard_copy(cp->deps.snapshots);
}

static void publish_done(struct work *work)
{
	struct checkpoint *cp = (struct checkpoint *)work;

	packs_sync_end(cp->deps.packs, cp->sync, cp->err);
	end_checkpoint(cp);
}

static void copy_run(struct work *work)
{
	struct checkpoint *cp = (struct checkpoint *)work;

	cp->err = snapshots_copy(cp->deps.snapshots, cp->env, &cp->meta);
}

/* All data that the copy names was put into the packs before the copy was
 * committed, so a sync that begins now covers it. */
static void copy_done(struct work *work)
{
	struct checkpoint *cp = (struct checkpoint *)work;

	state_set_copying(cp->deps.state, false);
	/* The copy is damaged because the state is. */
	if (cp->err == RFS_ERR_CORRUPT) {
		cp->wanted = cp->wanted_if_failed = false;
		runtime_fail(cp->deps.rt, cp->err);
	}
	if (cp->err == RFS_ERR_OK) {
		cp->sync = packs_sync_begin(cp->deps.packs);
		if (!cp->sync)
			cp->err = RFS_ERR_NOMEM;
	}
	if (cp->err != RFS_ERR_OK) {
		end_checkpoint(cp);
		return;
	}
	/* The copy may include entries applied after start_copy(). */
	cp->lacks_data = state_unkept_count(cp->deps.state) > 0;
	cp->work = (struct work){.run = publish_run, .done = publish_done};
	work_submit(cp->deps.pool, &cp->work);
}

/* Data that an entry brought and that is not kept yet, or that a failed sync
 * left in doubt, is durable in the log alone: no checkpoint before it has been
 * fetched or copied. */
static void start_copy(struct checkpoint *cp)
{
	cp->events->commit(cp->ctx);
	if (*cp->deps.restoring || state_unkept_count(cp->deps.state) > 0 ||
	    packs_must_copy(cp->deps.packs) ||
	    state_applied(cp->deps.state) <= cp->newest.index)
		return;
	cp->wanted = false;
	cp->running = cp->making = true;
	cp->env = state_env(cp->deps.state);
	state_set_copying(cp->deps.state, true);
	cp->work = (struct work){.run = copy_run, .done = copy_done};
	work_submit(cp->deps.pool, &cp->work);
}

struct checkpoint *checkpoint_new(const struct checkpoint_deps *deps,
				  const struct checkpoint_events *events,
				  void *ctx)
{
	struct checkpoint *cp = calloc(1, sizeof(*cp));

	if (!cp)
		return NULL;
	cp->deps = *deps;
	cp->events = events;
	cp->ctx = ctx;
	if (snapshots_newest(deps->snapshots, &cp->newest) != RFS_ERR_OK)
		cp->newest.index = 0;
	return cp;
}

void checkpoint_free(struct checkpoint *cp)
{
	free(cp);
}

void checkpoint_want(struct checkpoint *cp)
{
	cp->wanted = true;
	if (!cp->running)
		start_copy(cp);
}

void checkpoint_want_any(struct checkpoint *cp)
{
	if (cp->making)
		cp->wanted_if_failed = true;
	else
		checkpoint_want(cp);
}

static void sync_run(struct work *work)
{
	struct checkpoint *cp = (struct checkpoint *)work;

	cp->err = packs_sync_run(cp->sync);
}

static void sync_done(struct work *work)
{
	struct checkpoint *cp = (struct checkpoint *)work;

	packs_sync_end(cp->deps.packs, cp->sync, cp->err);
	cp->pack_syncs += cp->err == RFS_ERR_OK;
	cp->running = false;
	throttle_end(cp->deps.throttle);
	if (cp->wanted)
		start_copy(cp);
}

void checkpoint_sync_packs(struct checkpoint *cp)
{
	if (cp->running || *cp->deps.restoring)
		return;
	cp->sync = packs_sync_begin(cp->deps.packs);
	if (!cp->sync)
		return;
	cp->running = true;
	cp->work = (struct work){.run = sync_run, .done = sync_done};
	work_submit(cp->deps.pool, &cp->work);
}

uint64_t checkpoint_pack_syncs(const struct checkpoint *cp)
{
	return cp->pack_syncs;
}

bool checkpoint_is_running(const struct checkpoint *cp)
{
	return cp->running;
}

void checkpoint_received(struct checkpoint *cp,
			 const struct snapshot_meta *meta)
{
	if (meta->index > cp->newest.index)
		cp->newest = *meta;
}

const struct snapshot_meta *checkpoint_newest(const struct checkpoint *cp)
{
	return &cp->newest;
}

int64_t checkpoint_last_raw_ns(const struct checkpoint *cp)
{
	return cp->last_raw_ns;
}
