/* Runs two jobs on workers, one of each at a time: a sync and a copy. */
#include "storaged/log/checkpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"

#define DEAD_LEAST_SHARE 16 /* of raft.snapshot_after, for a small state */
#define READER_NS	 (3 * NS_PER_SEC) /* a reader asks again within this time */
#define RETRY_TIMES	 10 /* the pause after a failed base, in its durations */

struct sync_job {
	struct work work; /* first: a work is its job */
	struct checkpoint *cp;
	bool is_running;
	bool has_changes; /* else only the packs */
	bool begins_base;
	struct packs_sync *packs;
	struct deltas_sync deltas;
	enum rfs_err packs_err;
};

struct copy_job {
	struct work work; /* first: a work is its job */
	struct checkpoint *cp;
	bool is_running; /* from the split on */
	bool has_reader;
	atomic_bool stop;
	struct lmdbkv_pin pin;
	struct snapshot_meta meta;
	int64_t began_raw_ns;
	enum rfs_err err;

	/* Of a copy into memory: */
	struct lmdbkv *env;
	checkpoint_copied *copied;
	void *copied_ctx;
};

struct checkpoint {
	struct checkpoint_deps deps;
	const struct checkpoint_events *events;
	void *ctx;
	struct deltas *deltas;
	struct sync_job sync;
	struct copy_job copy;

	struct deltas_sync plan; /* see follow_plan() */
	bool has_plan;

	bool wanted;
	bool base_wanted;
	bool is_damaged;
	bool has_stopped;
	void (*idle)(void *ctx);
	void *idle_ctx;

	enum rfs_err sync_err;
	enum rfs_err base_err;
	int64_t retry_raw_ns;  /* of a base */
	int64_t reader_raw_ns; /* until then a reader may take the base */
	int64_t last_raw_ns;
	uint64_t released_index;
	uint64_t pack_syncs;
};

static void go_on(struct checkpoint *cp);

static void release_chunks(struct checkpoint *cp)
{
	if (cp->copy.is_running && cp->copy.has_reader)
		cp->released_index =
			MAX(cp->released_index, cp->copy.meta.index);
	else if (clock_raw_ns() >= cp->reader_raw_ns)
		cp->released_index =
			MAX(cp->released_index, checkpoint_newest(cp)->index);
	cp->events->released(
		cp->ctx, MIN(cp->released_index, checkpoint_newest(cp)->index));
}

static void stop_if_damaged(struct checkpoint *cp, enum rfs_err err)
{
	if (err != RFS_ERR_CORRUPT)
		return;
	cp->has_stopped = true;
	runtime_fail(cp->deps.rt, err);
}

/* --- a base --- */

static void base_failed(struct checkpoint *cp, enum rfs_err err)
{
	const int64_t now_ns = clock_raw_ns();

	if (err != cp->base_err)
		log_warn("checkpoint: cannot write a base of about %" PRIu64
			 " bytes: %s",
			 deltas_tail(cp->deltas)->live_bytes,
			 err == RFS_ERR_NOSPC ? "the disk is full"
					      : rfs_err_text(err));
	cp->base_err = err;
	cp->retry_raw_ns =
		now_ns +
		MAX(NS_PER_SEC, RETRY_TIMES * (now_ns - cp->copy.began_raw_ns));
	/* The copy is damaged because the state is. */
	stop_if_damaged(cp, err);
}

static void end_base(struct checkpoint *cp, enum rfs_err err)
{
	struct copy_job *copy = &cp->copy;

	lmdbkv_unpin(&copy->pin);
	state_set_copying(cp->deps.state, false);
	copy->is_running = false;
	if (err == RFS_ERR_OK) {
		cp->base_err = RFS_ERR_OK;
		cp->is_damaged = false;
		if (copy->has_reader)
			cp->reader_raw_ns = clock_raw_ns() + READER_NS;
		if (deltas_have_gap(cp->deltas))
			cp->sync_err = RFS_ERR_OK;
		deltas_rebased(cp->deltas, &copy->meta);
		log_info("base at %" PRIu64 ", %" PRIu64 " bytes",
			 copy->meta.index, copy->meta.bytes);
		cp->events->based(cp->ctx, &copy->meta);
		release_chunks(cp);
	} else if (!atomic_load(&copy->stop)) {
		base_failed(cp, err);
	}
}

static void copy_run(struct work *work)
{
	struct copy_job *copy = (struct copy_job *)work;
	struct snapshots *snapshots = copy->cp->deps.snapshots;
	struct snapshot_meta meta;

	copy->err = snapshots_copy(snapshots, &copy->pin, &copy->stop, &meta);
	if (copy->err == RFS_ERR_OK)
		copy->err = snapshots_publish(snapshots, &meta);
}

static void copy_done(struct work *work)
{
	struct copy_job *copy = (struct copy_job *)work;

	end_base(copy->cp, copy->err
				   ? copy->err
				   : snapshots_newest(copy->cp->deps.snapshots,
						      &copy->meta));
	go_on(copy->cp);
}

/* It needs an inode for itself, and one for its changes. */
static bool base_fits(const struct checkpoint *cp)
{
	const int dir_fd = snapshots_dir_fd(cp->deps.snapshots);
	const uint64_t bytes = deltas_tail(cp->deltas)->live_bytes;

	return disk_unused_bytes(dir_fd) >= bytes + bytes / 32 + 64 * KIB &&
	       (!disk_lacks_inodes(dir_fd) ||
		disk_free_bytes(dir_fd) >= 2 * MIB);
}

static enum rfs_err pin_and_split(struct checkpoint *cp)
{
	if (!base_fits(cp))
		return RFS_ERR_NOSPC;
	enum rfs_err err = lmdbkv_pin(state_env(cp->deps.state), &cp->copy.pin);

	if (err != RFS_ERR_OK)
		return err;
	err = deltas_split(cp->deltas);
	if (err != RFS_ERR_OK)
		lmdbkv_unpin(&cp->copy.pin);
	return err;
}

/* False: no base begins with this checkpoint. */
static bool begin_base(struct checkpoint *cp)
{
	struct copy_job *copy = &cp->copy;

	cp->base_wanted = false;
	copy->began_raw_ns = clock_raw_ns();
	const enum rfs_err err = pin_and_split(cp);

	if (err != RFS_ERR_OK) {
		base_failed(cp, err);
		return false;
	}
	copy->is_running = true;
	copy->has_reader = false;
	copy->meta.index = deltas_tail(cp->deltas)->index;
	atomic_store(&copy->stop, false);
	state_set_copying(cp->deps.state, true);
	return true;
}

/* --- a copy in memory --- */

/* It is scanned like a base, because the state may have an old page (D6). */
static void memory_run(struct work *work)
{
	struct copy_job *copy = (struct copy_job *)work;
	const int fd = memfd_create("view", MFD_CLOEXEC);
	char path[32];

	copy->env = NULL;
	copy->err = RFS_ERR_NOMEM;
	if (fd < 0)
		return;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	copy->err = lmdbkv_copy(&copy->pin, path, &copy->stop);
	if (copy->err == RFS_ERR_OK)
		copy->err = lmdbcheck_file(path, &copy->stop);
	if (copy->err == RFS_ERR_OK)
		copy->err = lmdbkv_open_readonly(path, &copy->env);
	close(fd);
}

static void memory_done(struct work *work)
{
	struct copy_job *copy = (struct copy_job *)work;
	struct checkpoint *cp = copy->cp;

	lmdbkv_unpin(&copy->pin);
	state_set_copying(cp->deps.state, false);
	copy->is_running = false;
	stop_if_damaged(cp, copy->err);
	copy->copied(copy->copied_ctx, copy->env, copy->meta.index);
	go_on(cp);
}

enum rfs_err checkpoint_copy_to_memory(struct checkpoint *cp, uint64_t index,
				       checkpoint_copied *done, void *ctx)
{
	struct copy_job *copy = &cp->copy;

	if (*cp->deps.restoring || cp->has_stopped)
		return RFS_ERR_NOT_WHOLE;
	if (!copy->is_running)
		cp->events->commit(cp->ctx);
	if (copy->is_running)
		return RFS_ERR_BUSY;
	const uint64_t tail_index = deltas_tail(cp->deltas)->index;

	if (tail_index < MAX(index, cp->released_index))
		return RFS_ERR_NOT_WHOLE;
	const enum rfs_err err =
		lmdbkv_pin(state_env(cp->deps.state), &copy->pin);

	if (err != RFS_ERR_OK)
		return err;
	copy->is_running = copy->has_reader = true;
	copy->meta.index = tail_index;
	copy->copied = done;
	copy->copied_ctx = ctx;
	atomic_store(&copy->stop, false);
	state_set_copying(cp->deps.state, true);
	copy->work = (struct work){.run = memory_run, .done = memory_done};
	work_submit(cp->deps.pool, &copy->work);
	return RFS_ERR_OK;
}

/* --- a checkpoint --- */

static void sync_run(struct work *work)
{
	struct sync_job *sync = (struct sync_job *)work;

	sync->packs_err = packs_sync_run(sync->packs);
	if (sync->packs_err == RFS_ERR_OK && sync->has_changes)
		deltas_sync_run(&sync->deltas);
}

static enum rfs_err end_checkpoint(struct checkpoint *cp)
{
	const struct sync_job *sync = &cp->sync;
	const enum rfs_err err = deltas_sync_end(cp->deltas, &sync->deltas);

	cp->last_raw_ns = clock_raw_ns();
	cp->sync_err = sync->packs_err ? sync->packs_err : err;
	if (cp->sync_err != RFS_ERR_OK) {
		log_warn("checkpoint: %s", rfs_err_text(cp->sync_err));
		return cp->sync_err;
	}
	log_info("checkpoint at %" PRIu64, checkpoint_newest(cp)->index);
	cp->events->durable(cp->ctx, checkpoint_newest(cp), sync->begins_base);
	release_chunks(cp);
	return RFS_ERR_OK;
}

static void sync_done(struct work *work)
{
	struct sync_job *sync = (struct sync_job *)work;
	struct checkpoint *cp = sync->cp;
	enum rfs_err err = sync->packs_err;

	packs_sync_end(cp->deps.packs, sync->packs, err);
	cp->pack_syncs += err == RFS_ERR_OK;
	if (sync->has_changes)
		err = end_checkpoint(cp);
	sync->is_running = false;
	if (sync->begins_base && err != RFS_ERR_OK) {
		end_base(cp, RFS_ERR_IO);
	} else if (sync->begins_base) {
		cp->copy.work =
			(struct work){.run = copy_run, .done = copy_done};
		work_submit(cp->deps.pool, &cp->copy.work);
	}
	go_on(cp);
}

/* The packs get their data before the commit, so their sync covers it (D1). */
static void begin_sync(struct checkpoint *cp, bool has_changes,
		       bool begins_base)
{
	cp->sync = (struct sync_job){
		.work = {.run = sync_run, .done = sync_done},
		.cp = cp,
		.is_running = true,
		.has_changes = has_changes,
		.begins_base = begins_base,
		.packs = packs_sync_begin(cp->deps.packs),
		.deltas = cp->plan,
	};
	CHECK(cp->sync.packs != NULL);
	cp->has_plan &= !has_changes && !begins_base;
	work_submit(cp->deps.pool, &cp->sync.work);
}

static void make_plan(struct checkpoint *cp)
{
	deltas_sync_begin(cp->deltas, state_env(cp->deps.state), &cp->plan);
	stop_if_damaged(cp, cp->plan.err);
	cp->has_plan = cp->plan.note.mark.index > checkpoint_newest(cp)->index;
}

/* Unwritten data is durable in the log alone (D4). */
static bool needs_log(const struct checkpoint *cp, uint64_t index)
{
	return packs_least_unwritten(cp->deps.packs) <
	       (MACHINE_CHUNK_INLINE | (index + 1) << 8);
}

/* On a full disk, the newest entries may always have unwritten data. So the
 * checkpoint's index is fixed first, and later entries do not delay it. */
static void follow_plan(struct checkpoint *cp)
{
	if (!cp->wanted || deltas_have_gap(cp->deltas))
		return;
	if (!cp->has_plan)
		make_plan(cp);
	else if (!needs_log(cp, cp->plan.note.mark.index))
		begin_sync(cp, true, false);
}

/* A state that waits for a peer's base is too old. */
static bool may_begin(const struct checkpoint *cp)
{
	return !packs_block_checkpoints(cp->deps.packs) &&
	       deltas_tail(cp->deltas)->index >=
		       MAX(checkpoint_newest(cp)->index, 1);
}

static bool lacks_base(const struct checkpoint *cp)
{
	return deltas_have_gap(cp->deltas) && !cp->copy.is_running &&
	       !base_fits(cp);
}

static void begin_at_tail(struct checkpoint *cp, bool tries_base)
{
	const bool has_gap = deltas_have_gap(cp->deltas);
	const bool begins_base = tries_base && begin_base(cp);
	const bool has_news =
		cp->wanted && !has_gap &&
		deltas_tail(cp->deltas)->index > checkpoint_newest(cp)->index;

	cp->wanted = false;
	cp->last_raw_ns = clock_raw_ns();
	if (!begins_base && (!has_news || cp->has_stopped)) {
		release_chunks(cp);
		return;
	}
	if (!has_gap)
		make_plan(cp);
	begin_sync(cp, !has_gap, begins_base);
}

static void begin_wanted(struct checkpoint *cp)
{
	const bool has_gap = deltas_have_gap(cp->deltas);
	const bool tries_base = (cp->base_wanted || (cp->wanted && has_gap)) &&
				!cp->copy.is_running &&
				clock_raw_ns() >= cp->retry_raw_ns;

	if (!tries_base && (!cp->wanted || has_gap))
		return;
	/* A commit might fail, and undo the entries that free space. */
	if (lacks_base(cp)) {
		cp->copy.began_raw_ns = clock_raw_ns();
		base_failed(cp, RFS_ERR_NOSPC);
		return;
	}
	cp->events->commit(cp->ctx);
	if (tries_base && base_fits(cp))
		packs_write_all(cp->deps.packs);
	if (!may_begin(cp))
		return;
	if (needs_log(cp, deltas_tail(cp->deltas)->index))
		follow_plan(cp);
	else
		begin_at_tail(cp, tries_base);
}

static void go_on(struct checkpoint *cp)
{
	void (*idle)(void *ctx) = cp->idle;

	if (cp->sync.is_running)
		return;
	if (idle && !cp->copy.is_running) {
		cp->idle = NULL;
		idle(cp->idle_ctx);
	} else if (!*cp->deps.restoring && !cp->has_stopped) {
		begin_wanted(cp);
	}
}

/* --- requests --- */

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
	cp->deltas = state_deltas(deps->state);
	cp->copy.cp = cp;
	cp->is_damaged = state_has_bad_checkpoint(deps->state);
	cp->released_index = checkpoint_newest(cp)->index;
	return cp;
}

void checkpoint_free(struct checkpoint *cp)
{
	free(cp);
}

void checkpoint_stop(struct checkpoint *cp)
{
	if (!cp)
		return;
	cp->has_stopped = true;
	atomic_store(&cp->copy.stop, true);
}

void checkpoint_when_idle(struct checkpoint *cp, void (*call)(void *ctx),
			  void *ctx)
{
	CHECK(*cp->deps.restoring && !cp->idle);
	atomic_store(&cp->copy.stop, true);
	cp->has_plan = false;
	cp->idle = call;
	cp->idle_ctx = ctx;
	go_on(cp);
}

/* On a full disk, dead records must not use up the room of the next base. */
static bool base_is_due(const struct checkpoint *cp, bool disk_full)
{
	const struct config *config = cp->deps.rt->config;
	const struct changefile_mark *tail = deltas_tail(cp->deltas);
	const bool is_first = deltas_base(cp->deltas)->index == 0 &&
			      checkpoint_newest(cp)->index > 0;
	uint64_t dead_max =
		MAX(tail->live_bytes,
		    config->raft.snapshot_after_bytes / DEAD_LEAST_SHARE);

	if (disk_full)
		dead_max = MIN(
			dead_max,
			MAX(state_spare_bytes(config->storage.reserve_bytes),
			    tail->live_bytes / 32));
	return is_first || cp->is_damaged || deltas_have_gap(cp->deltas) ||
	       tail->dead_bytes >= dead_max;
}

static bool awaits_room(const struct checkpoint *cp)
{
	return (packs_block_checkpoints(cp->deps.packs) &&
		!cp->copy.is_running) ||
	       lacks_base(cp);
}

void checkpoint_tick(struct checkpoint *cp, bool disk_full)
{
	/* The next checkpoint waits for room, so room cannot wait for it (D17).
	 */
	if (disk_full && awaits_room(cp) && !state_went_back(cp->deps.state)) {
		cp->released_index =
			MAX(cp->released_index, state_applied(cp->deps.state));
		cp->events->released(cp->ctx, cp->released_index);
	}
	if (!cp->copy.is_running && base_is_due(cp, disk_full))
		cp->base_wanted = true;
	if (!cp->copy.is_running && !cp->base_wanted &&
	    clock_raw_ns() > cp->retry_raw_ns + READER_NS)
		cp->base_err = RFS_ERR_OK;
	if (checkpoint_newest(cp)->index == deltas_tail(cp->deltas)->index)
		cp->sync_err = RFS_ERR_OK;
	cp->wanted |= cp->sync_err != RFS_ERR_OK;
	go_on(cp);
}

void checkpoint_want(struct checkpoint *cp)
{
	cp->wanted = true;
	go_on(cp);
}

const struct snapshot_meta *checkpoint_want_base(struct checkpoint *cp,
						 uint64_t index)
{
	const struct snapshot_meta *base = deltas_base(cp->deltas);

	if (base->index >= MAX(index, 1) && !cp->is_damaged)
		return base;
	if (state_applied(cp->deps.state) >= index &&
	    !(cp->copy.is_running && cp->copy.meta.index >= index)) {
		cp->base_wanted = true;
		go_on(cp);
	}
	return NULL;
}

enum rfs_err checkpoint_base_with_chunks(struct checkpoint *cp, uint64_t index,
					 struct snapshot_meta *base)
{
	const uint64_t least_index = MAX(index, cp->released_index);
	/* A worker may be removing the file. */
	const bool is_replaced = cp->copy.is_running || *cp->deps.restoring;
	const struct snapshot_meta *found =
		checkpoint_want_base(cp, least_index);

	if (found && !is_replaced) {
		*base = *found;
		return RFS_ERR_OK;
	}
	cp->copy.has_reader |= cp->copy.meta.index >= least_index;
	if (cp->copy.is_running || cp->sync.is_running)
		return RFS_ERR_BUSY;
	return cp->base_err ? cp->base_err : RFS_ERR_NOT_WHOLE;
}

void checkpoint_replace(struct checkpoint *cp)
{
	cp->is_damaged = true;
	cp->base_wanted |= !cp->copy.is_running;
	go_on(cp);
}

enum rfs_err checkpoint_fault(const struct checkpoint *cp)
{
	return cp->sync_err ? cp->sync_err : cp->base_err;
}

bool checkpoint_is_repairing(const struct checkpoint *cp)
{
	return cp->is_damaged && cp->base_err == RFS_ERR_OK && may_begin(cp);
}

void checkpoint_sync_packs(struct checkpoint *cp)
{
	if (!cp->sync.is_running && !*cp->deps.restoring)
		begin_sync(cp, false, false);
}

uint64_t checkpoint_pack_syncs(const struct checkpoint *cp)
{
	return cp->pack_syncs;
}

bool checkpoint_is_running(const struct checkpoint *cp)
{
	return cp->sync.is_running;
}

const struct snapshot_meta *checkpoint_newest(const struct checkpoint *cp)
{
	return deltas_checkpoint(cp->deltas);
}

int64_t checkpoint_last_raw_ns(const struct checkpoint *cp)
{
	return cp->last_raw_ns;
}
