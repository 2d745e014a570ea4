/* The mutex around the losses, and the thread that cleans up after them. */
#include "client/mount/file/stops.h"

#include <stdlib.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "client/mount/base/requests.h"
#include "client/mount/base/subdir.h"
#include "common/os/clock.h"
#include "common/units.h"

#define SWEEP_NS NS_PER_SEC

/* --- descriptions --- */

/* FUSE does not pass syncfs(2) on, so the root stands for the mount. */
static uint64_t subject_of(const struct mountstate_open *open)
{
	return open->is_dir && open->ino == subdir_root() ? LOSSES_ANY
							  : open->ino;
}

/* The count comes last: stops_check() reads it first, without the mutex. */
static void save_cursor(struct mountstate_open *open, struct loss_cursor cursor)
{
	open->stop = (uint8_t)cursor.stop;
	open->inherits_loss = cursor.inherits;
	open->loss_count = cursor.count;
}

static enum rfs_err check(struct stops *stops, struct mountstate_open *open,
			  enum loss_call call, pid_t process)
{
	struct loss_cursor cursor = {
		.ino = subject_of(open),
		.count = open->loss_count,
		.stop = (enum rfs_err)open->stop,
		.inherits = open->inherits_loss,
	};
	const enum rfs_err err =
		losses_check(&stops->losses, &cursor, call, process);

	if (err != RFS_ERR_OK && call == LOSS_SYNC)
		open->told_by = requests_current();
	save_cursor(open, cursor);
	return err;
}

void stops_open(struct stops *stops, struct mountstate_open *open)
{
	const uint64_t ino = subject_of(open);

	if (!stops_any(stops))
		return;
	pthread_mutex_lock(&stops->lock);
	if (!open->is_dir)
		losses_reap(&stops->losses, ino, caller_is_alive);
	struct loss_cursor cursor =
		losses_open(&stops->losses, ino, open->opener);

	save_cursor(open, cursor);
	pthread_mutex_unlock(&stops->lock);
}

enum rfs_err stops_check(struct stops *stops, struct mountstate_open *open,
			 enum loss_call call, pid_t thread)
{
	if (open->loss_count == stops->losses.count && open->stop == 0 &&
	    !(call == LOSS_SYNC && open->inherits_loss))
		return RFS_ERR_OK;
	const pid_t process = caller_process(thread);

	pthread_mutex_lock(&stops->lock);
	const enum rfs_err err = check(stops, open, call, process);

	pthread_mutex_unlock(&stops->lock);
	return err;
}

/* --- inodes --- */

void stops_add(struct stops *stops, const struct loss *loss)
{
	pthread_mutex_lock(&stops->lock);
	losses_add(&stops->losses, loss);
	pthread_mutex_unlock(&stops->lock);
	if (!stops->is_started)
		return;
	for (size_t i = 0; i < loss->risk_count; i++)
		stops->effects.drop_attributes(stops->effects.ctx,
					       loss->risks[i].ino);
	(void)worker_thread_wake(&stops->sweeper);
}

bool stops_has_loss(struct stops *stops, uint64_t ino)
{
	if (!stops_any(stops))
		return false;
	pthread_mutex_lock(&stops->lock);
	const bool has = losses_get(&stops->losses, ino).number != 0;

	pthread_mutex_unlock(&stops->lock);
	return has;
}

enum rfs_err stops_rely_on(struct stops *stops, uint64_t ino, bool is_dir)
{
	if (!stops_any(stops))
		return RFS_ERR_OK;
	pthread_mutex_lock(&stops->lock);
	const enum rfs_err err = losses_rely_on(&stops->losses, ino, is_dir);

	pthread_mutex_unlock(&stops->lock);
	return err;
}

void stops_emptied(struct stops *stops, uint64_t ino)
{
	if (!stops_any(stops))
		return;
	pthread_mutex_lock(&stops->lock);
	losses_emptied(&stops->losses, ino);
	pthread_mutex_unlock(&stops->lock);
}

uint64_t stops_take_changes(struct stops *stops)
{
	pthread_mutex_lock(&stops->lock);
	const uint64_t count = losses_take_changes(&stops->losses);

	pthread_mutex_unlock(&stops->lock);
	return count;
}

unsigned int stops_take_files(struct stops *stops)
{
	pthread_mutex_lock(&stops->lock);
	const unsigned int count = losses_take_files(&stops->losses);

	pthread_mutex_unlock(&stops->lock);
	return count;
}

/* --- the sweeper --- */

struct ino_list {
	uint64_t *inos;
	size_t count, room;
	bool is_incomplete;
};

static void append(struct ino_list *list, uint64_t ino)
{
	if (list->count == list->room) {
		const size_t room = 2 * list->room + 16;
		uint64_t *more = reallocarray(list->inos, room, sizeof(ino));

		if (more == NULL) {
			list->is_incomplete = true;
			return;
		}
		list->inos = more;
		list->room = room;
	}
	list->inos[list->count++] = ino;
}

static int compare_inos(const void *a, const void *b)
{
	const uint64_t *left = a, *right = b;

	return (*left > *right) - (*left < *right);
}

static bool may_contain(void *sorted, uint64_t ino)
{
	const struct ino_list *list = sorted;

	return list->is_incomplete ||
	       (list->count > 0 && bsearch(&ino, list->inos, list->count,
					   sizeof(ino), compare_inos) != NULL);
}

struct sweep {
	struct stops *stops;
	struct ino_list stopped; /* inodes with a stopped description */
	struct ino_list fresh;	 /* inodes whose pages show lost data */
};

static void sweep_description(void *ctx, struct mountstate_open *open)
{
	struct sweep *sweep = ctx;

	if (check(sweep->stops, open, LOSS_BACKGROUND, 0) != RFS_ERR_OK)
		append(&sweep->stopped, open->ino);
}

/* Under the mutex. */
static void sweep_losses(struct sweep *sweep)
{
	struct stops *stops = sweep->stops;
	struct losses *losses = &stops->losses;
	const int64_t now_ns = clock_raw_ns();

	if (stops->aged_raw_ns == 0)
		stops->aged_raw_ns = now_ns;
	const int64_t seconds = (now_ns - stops->aged_raw_ns) / NS_PER_SEC;

	for (size_t i = 0; i < losses->record_count; i++)
		if (losses->records[i].number > stops->dropped_count)
			append(&sweep->fresh, losses->records[i].ino);
	stops->dropped_count = losses->count;
	opens_visit(sweep_description, sweep);
	if (sweep->stopped.count > 0)
		qsort(sweep->stopped.inos, sweep->stopped.count,
		      sizeof(uint64_t), compare_inos);
	losses_reap(losses, LOSSES_ANY, caller_is_alive);
	losses_age(losses, (uint32_t)seconds, may_contain, &sweep->stopped);
	stops->aged_raw_ns = losses->record_count > 0
				     ? stops->aged_raw_ns + seconds * NS_PER_SEC
				     : 0;
}

static int64_t sweep_once(void *ctx)
{
	struct stops *stops = ctx;
	const struct stops_effects *effects = &stops->effects;
	struct sweep sweep = {.stops = stops};

	pthread_mutex_lock(&stops->lock);
	sweep_losses(&sweep);
	pthread_mutex_unlock(&stops->lock);
	for (size_t i = 0; i < sweep.fresh.count; i++)
		effects->drop_pages(effects->ctx, sweep.fresh.inos[i]);
	free(sweep.fresh.inos);
	free(sweep.stopped.inos);
	return stops->aged_raw_ns != 0 ? SWEEP_NS : -1;
}

/* --- failed write-backs that release 0.10.0 has recorded --- */

static void import_unreported(struct stops *stops, uint64_t ino, uint32_t cause)
{
	struct loss_risk risk = {.ino = ino, .is_data = true};

	losses_add(&stops->losses,
		   &(struct loss){.risks = &risk,
				  .risk_count = 1,
				  .cause = (enum rfs_err)cause});
}

static void import_file(struct stops *stops, struct mountstate_file *file)
{
	struct mountstate_open *open;

	import_unreported(stops, file->ino, file->last_failure);
	if (file->is_failure_seen)
		losses_emptied(&stops->losses, file->ino);
	mountstate_for_each (MOUNTSTATE_OPEN, open) {
		if (open->ino != file->ino)
			continue;
		if (open->told_by_fsync == file->failure_count)
			open->loss_count = stops->losses.count;
		open->told_by_fsync = open->told_by_close = 0;
	}
	file->failure_count = 0;
}

/* --- beginning and end --- */

void stops_init(struct stops *stops)
{
	*stops = (struct stops){.is_started = false};
	pthread_mutex_init(&stops->lock, NULL);
	worker_thread_init(&stops->sweeper, sweep_once, stops);
}

void stops_attach(struct stops *stops)
{
	struct mountstate_file *file;
	struct mountstate_inode *inode;

	losses_attach(&stops->losses, &mountstate->losses,
		      &mountstate->loss_writers);
	mountstate_for_each (MOUNTSTATE_FILE, file)
		if (file->failure_count != 0)
			import_file(stops, file);
	mountstate_for_each (MOUNTSTATE_INODE, inode) {
		if (inode->untold != 0)
			import_unreported(stops, inode->ino, inode->untold);
		inode->untold = 0;
	}
}

void stops_start(struct stops *stops, const struct stops_effects *effects)
{
	stops->effects = *effects;
	stops->is_started = true;
	if (stops_any(stops))
		(void)worker_thread_wake(&stops->sweeper);
}

void stops_stop(struct stops *stops)
{
	stops->is_started = false;
	worker_thread_stop(&stops->sweeper);
}

void stops_fini(struct stops *stops)
{
	losses_fini(&stops->losses);
}
