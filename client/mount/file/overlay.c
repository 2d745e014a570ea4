/* Takes and returns file delegations, and shows uncommitted data under them. */
#include "client/mount/file/overlay.h"

#include <sys/param.h>

#include "client/lib/session.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "storaged/core/record/stamp.h"

/* Each try fails only if a write-back ends during it. */
#define GETATTR_TRIES 3u
#define LOOK_NS	      NS_PER_SEC /* for delegations that are not used */

/* --- returning --- */

static enum rfs_err send_return(struct overlay *overlay,
				const struct file_deleg_return *next)
{
	uint8_t runs[FILE_DELEG_FILES_MAX * COMMAND_RUN_BYTES];
	struct writer w;
	struct call call;

	if (!files_commit_left(overlay->files, overlay->fs))
		return RFS_ERR_TIMEDOUT;
	writer_init(&w, runs, sizeof(runs));
	for (size_t i = 0; i < next->count; i++) {
		if (files_show(overlay->files, overlay->fs, next->inos[i]) !=
		    RFS_ERR_OK)
			return RFS_ERR_TIMEDOUT;
		writer_u64le(&w, next->inos[i]);
		writer_u64le(&w, next->inos[i]);
	}
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_LEASE_RETURN);
	call.mutation = true;
	call.request.flags =
		COMMAND_HOLD_FILES | (next->ends ? COMMAND_HOLD_END : 0);
	call.request.data = (ProtobufCBinaryData){writer_bytes(&w), runs};
	const enum rfs_err err = session_run(overlay->fs, &call);

	call_fini(&call);
	return err;
}

static bool listens(void *ctx)
{
	struct overlay *overlay = ctx;

	pthread_mutex_lock(&overlay->lock);
	const bool does = file_deleg_listens(&overlay->deleg);

	pthread_mutex_unlock(&overlay->lock);
	return does;
}

static int64_t return_due(void *ctx)
{
	struct overlay *overlay = ctx;
	struct file_deleg_return next;

	pthread_mutex_lock(&overlay->lock);
	while (file_deleg_next_return(&overlay->deleg, clock_boot_ns(),
				      &next)) {
		pthread_mutex_unlock(&overlay->lock);
		const enum rfs_err err = send_return(overlay, &next);

		pthread_mutex_lock(&overlay->lock);
		file_deleg_returned(&overlay->deleg, &next, err,
				    clock_boot_ns());
	}
	pthread_mutex_unlock(&overlay->lock);
	if (!listens(overlay))
		return -1;
	recall_listener_wake(overlay->listener, RECALL_FILES);
	return LOOK_NS;
}

static void wake_returner(struct overlay *overlay)
{
	CHECK(worker_thread_wake(&overlay->returner) ||
	      overlay->returner.stopping);
}

static int64_t heard(void *ctx, const struct recall_notice *notice)
{
	struct overlay *overlay = ctx;

	pthread_mutex_lock(&overlay->lock);
	file_deleg_recall(&overlay->deleg, notice->wanted);
	pthread_mutex_unlock(&overlay->lock);
	wake_returner(overlay);
	return LOOK_NS;
}

static void exclude(void *ctx, struct raftfs *fs, uint64_t ino);

void overlay_init(struct overlay *overlay, struct raftfs *fs,
		  struct files *files, struct recall_listener *listener)
{
	*overlay = (struct overlay){
		.fs = fs, .files = files, .listener = listener};
	pthread_mutex_init(&overlay->lock, NULL);
	worker_thread_init(&overlay->returner, return_due, overlay);
	files->exclude = exclude;
	files->exclude_ctx = overlay;
	listener->holders[RECALL_FILES] =
		(struct recall_holder){listens, heard, overlay};
}

void overlay_resume(struct overlay *overlay)
{
	(void)heard(overlay, &(struct recall_notice){.wanted = 0});
}

void overlay_stop(struct overlay *overlay)
{
	worker_thread_stop(&overlay->returner);
}

/* --- FUSE workers --- */

/* Data that was sent before the delegation gets the time of its entry, so no
 * program may see its stamp. */
static void take(struct overlay *overlay, struct raftfs *fs, uint64_t ino,
		 bool is_for_reader)
{
	const int64_t began_ns = clock_boot_ns();
	struct call call;

	overlay->is_in_use = true;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_HOLD_FILE);
	call.mutation = true;
	call.request.ino = ino;
	const enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK && is_for_reader)
		files_send_stamps(overlay->files, fs, ino);
	pthread_mutex_lock(&overlay->lock);
	file_deleg_taken(&overlay->deleg, ino, began_ns, err, call.reply);
	pthread_mutex_unlock(&overlay->lock);
	call_fini(&call);
	if (listens(overlay))
		wake_returner(overlay);
}

/* The caller is sending the file's data, and so cannot wait for it. */
static void exclude(void *ctx, struct raftfs *fs, uint64_t ino)
{
	struct overlay *overlay = ctx;

	pthread_mutex_lock(&overlay->lock);
	const enum file_deleg_step step =
		file_deleg_look(&overlay->deleg, ino, clock_boot_ns());

	pthread_mutex_unlock(&overlay->lock);
	if (step == FILE_DELEG_TAKE)
		take(overlay, fs, ino, false);
}

static void confirm(struct overlay *overlay, struct raftfs *fs, uint64_t ino)
{
	const int64_t began_ns = clock_boot_ns();
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_LEASES);
	call.request.ino = ino;
	const enum rfs_err err = session_run(fs, &call);

	pthread_mutex_lock(&overlay->lock);
	file_deleg_confirmed(&overlay->deleg, ino, began_ns, err, call.reply);
	pthread_mutex_unlock(&overlay->lock);
	call_fini(&call);
}

bool overlay_is_alone(struct overlay *overlay, uint64_t ino, uint64_t *version)
{
	if (!overlay->is_in_use)
		return false;
	pthread_mutex_lock(&overlay->lock);
	const bool holds = file_deleg_holds(&overlay->deleg, ino,
					    clock_boot_ns(), version);

	pthread_mutex_unlock(&overlay->lock);
	return holds;
}

bool overlay_is_right(struct overlay *overlay, uint64_t ino)
{
	return overlay_is_alone(overlay, ino, &(uint64_t){0}) ||
	       files_is_held_up(overlay->files, ino);
}

bool overlay_begin(struct overlay *overlay, struct raftfs *fs, uint64_t ino,
		   struct write_cache_view *view)
{
	/* Readers must not wait for a holder, so Q5 pauses as after a break. */
	if (files_is_held_up(overlay->files, ino))
		return files_view(overlay->files, fs, ino, view);
	if (!files_is_read_back(overlay->files, ino))
		return false;
	pthread_mutex_lock(&overlay->lock);
	const enum file_deleg_step step =
		file_deleg_look(&overlay->deleg, ino, clock_boot_ns());

	pthread_mutex_unlock(&overlay->lock);
	if (step == FILE_DELEG_TAKE)
		take(overlay, fs, ino, true);
	else if (step == FILE_DELEG_CONFIRM)
		confirm(overlay, fs, ino);
	return step != FILE_DELEG_COMMIT &&
	       files_view(overlay->files, fs, ino, view);
}

/* The blocks count overwritten data twice, up to the size of the file. Too few
 * would make programs take data for holes. */
static void lay_over(const struct write_cache_view *view,
		     struct raftfs_attr *attr)
{
	const struct stamp_times times = stamp_apply(
		(struct stamp_times){attr->mtime_ns, attr->ctime_ns},
		view->stamp_ns);

	attr->size = MAX(attr->size, view->end) + view->appended_bytes;
	attr->blocks = MIN(attr->blocks + howmany(view->dirty_bytes, 512),
			   MAX(attr->blocks, howmany(attr->size, 512)));
	attr->mtime_ns = times.mtime_ns;
	attr->ctime_ns = times.ctime_ns;
}

/* The commit may remove set-id bits. A truncation, or an append that is counted
 * twice, shows in view.progress. */
bool overlay_getattr(struct overlay *overlay, struct raftfs *fs, uint64_t ino,
		     overlay_get *get, void *ctx, struct raftfs_attr *attr)
{
	for (unsigned int tries = 0; tries < GETATTR_TRIES; tries++) {
		struct write_cache_view view = {.bytes = 0};

		if (!overlay_begin(overlay, fs, ino, &view))
			return false;
		write_cache_view_fini(&view);
		if (get(ctx, fs, ino, attr) != RFS_ERR_OK ||
		    (attr->mode & (S_ISUID | S_ISGID)) ||
		    !overlay_is_right(overlay, ino))
			return false;
		if (files_progress(overlay->files, ino) == view.progress) {
			lay_over(&view, attr);
			return true;
		}
	}
	return false;
}
