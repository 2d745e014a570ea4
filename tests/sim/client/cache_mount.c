/* The counterpart of client/mount/file/write_cache.c and overlay.c. */
#include "tests/sim/client/cache_mount.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "storaged/core/record/stamp.h"
#include "storaged/core/session/leases.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define FLUSH_NS	     (500 * NS_PER_MS)
#define WRITE_LIMIT_NS	     (60 * NS_PER_SEC)
#define WAKE_UP_NS	     (100 * NS_PER_US)
#define STALL_CHANCE	     0.005
#define LOOK_NS		     NS_PER_SEC
#define SLOW_LISTENER_CHANCE 0.15

/* A thread that waits until so many writes to a file are committed. */
struct cache_waiter {
	struct cache_waiter *prev, *next;
	uint64_t count;
	void (*call)(void *mount);
};

static struct port *port_of(const struct cache_mount *mount)
{
	return mount->library->port;
}

static int64_t boot_ns(const struct cache_mount *mount)
{
	return port_boot_ns(port_of(mount));
}

/* Shorter and longer than a delegation lasts without its mount. */
static int64_t draw_stall_ns(struct world *world)
{
	return world_between(world, NS_PER_MS, 2 * LEASES_BREAK_NS);
}

/* After a thread's wake-up. Before that the mount may stop or be cut off. */
static void later(struct cache_mount *mount, void (*call)(void *mount))
{
	static void (*const strikes[])(struct port *, int64_t) = {
		port_freeze, port_suspend, port_cut_off};
	struct world *world = mount->world;

	port_after(port_of(mount), world_exponential(world, WAKE_UP_NS), call,
		   mount);
	if (!mount->group->stalls || !world_chance(world, STALL_CHANCE))
		return;
	const int64_t kind = world_between(world, 0, 2);

	strikes[kind](port_of(mount), draw_stall_ns(world));
}

/* --- writing back --- */

static void send_batch(void *ctx);

/* Sends all dirty ranges, unless a command is in flight. */
static void push(struct cache_file *file)
{
	if (file->sent.set.count > 0 || file->dirty.count == 0)
		return;
	CHECK(rangeset_take(&file->dirty, 0, &file->sent) == RFS_ERR_OK);
	CHECK(file->dirty.count == 0);
	file->sent_count = file->write_count;
	file->sent_times.mtime_ns = file->stamp_ns;
	send_batch(file);
}

static void wake_waiters(struct cache_file *file)
{
	struct cache_waiter *waiter, *next;

	DL_FOREACH_SAFE (file->waiters, waiter, next) {
		if (waiter->count > file->committed_count)
			continue;
		later(file->mount, waiter->call);
		DL_DELETE(file->waiters, waiter);
		free(waiter);
	}
	if (file->waiters != NULL)
		push(file);
}

static void await_commit(struct cache_file *file, uint64_t count,
			 void (*call)(void *mount))
{
	struct cache_waiter *waiter = malloc(sizeof(*waiter));

	CHECK(waiter != NULL);
	*waiter = (struct cache_waiter){.count = count, .call = call};
	DL_APPEND(file->waiters, waiter);
	wake_waiters(file);
}

static void drain(struct cache_file *file, void (*call)(void *mount))
{
	await_commit(file, file->write_count, call);
}

static void note_own_change(struct cache_file *file,
			    const DistributedFs__FileAttr *attr)
{
	file->own_version = attr->version;
	file->own_ctime_ns = attr->ctime_ns;
}

static void check_late_time(const struct cache_file *file,
			    const DistributedFs__FileReply *reply)
{
	const int64_t stamp_ns = file->sent_times.mtime_ns;
	struct world *world = file->mount->world;

	if (!file->seen.is_overlaid || file->seen.stamp_ns != stamp_ns ||
	    reply->previous_version != file->own_version ||
	    stamp_ns <= file->own_ctime_ns ||
	    reply->ts_ns - stamp_ns <= STAMP_LATE_NS)
		return;
	world_cover(world, COVER_CACHE_LATE_TIMES);
	if (reply->attr->mtime_ns != file->seen.mtime_ns)
		world_violate(world, 0, "late-time",
			      "the late write of mount%u moves the mtime of "
			      "inode %ju",
			      file->mount->stripe, (uintmax_t)file->truth->ino);
}

static void on_written(void *ctx, struct call *call)
{
	struct cache_file *file = ctx;
	struct cache_mount *mount = file->mount;
	struct cache_group *group = mount->group;

	if (call->err != RFS_ERR_OK) {
		cache_mount_kill(mount);
		return;
	}
	if (file->sent.set.count > 1)
		world_cover(mount->world, COVER_CACHE_SCATTERED);
	if (file->truth->loser == call->request.session) {
		world_cover(mount->world, COVER_CACHE_LATE);
		check_late_time(file, call->reply);
	}
	note_own_change(file, call->reply->attr);
	group->file_ns = MAX(group->file_ns, call->reply->attr->ctime_ns);
	file->committed_count = file->sent_count;
	rangeset_batch_fini(&file->sent);
	wake_waiters(file);
}

static void send_batch(void *ctx)
{
	struct cache_file *file = ctx;
	const struct rangeset_batch *batch = &file->sent;
	struct call *call =
		library_call(file->mount->library, OP(WRITE_RANGES));

	call->mutation = true;
	call->deadline_ns = port_raw_ns(port_of(file->mount)) + WRITE_LIMIT_NS;
	call->request.ino = file->truth->ino;
	call->request.data =
		(ProtobufCBinaryData){batch->set.bytes, batch->data};
	call->request.ranges = (ProtobufCBinaryData){
		batch->table.bytes, (uint8_t *)batch->table.data};
	if (batch->table.bytes == 0)
		call->request.offset = batch->set.list[0].offset;
	call->request.attr = &file->sent_times;
	call->request.attr_mask = DISTRIBUTED_FS__ATTR_MASK__ATTR_MTIME;
	library_run(call, on_written, file);
}

static void flush(void *ctx)
{
	struct cache_mount *mount = ctx;

	for (uint32_t i = 0; i < CACHE_FILES; i++)
		push(&mount->files[i]);
	port_after(port_of(mount), FLUSH_NS, flush, mount);
}

/* --- the listener --- */

static void return_and_listen(void *ctx);

static void on_returned(void *ctx, struct call *call)
{
	struct cache_mount *mount = ctx;

	file_deleg_returned(&mount->deleg, &mount->returning, call->err,
			    boot_ns(mount));
	later(mount, return_and_listen);
}

static void send_return(struct cache_mount *mount)
{
	const struct file_deleg_return *next = &mount->returning;
	struct call *call = library_call(mount->library, OP(LEASE_RETURN));
	struct writer w;

	writer_init(&w, mount->runs, sizeof(mount->runs));
	for (size_t i = 0; i < next->count; i++) {
		writer_u64le(&w, next->inos[i]);
		writer_u64le(&w, next->inos[i]);
	}
	call->mutation = true;
	call->request.flags =
		COMMAND_HOLD_FILES | (next->ends ? COMMAND_HOLD_END : 0);
	call->request.data =
		(ProtobufCBinaryData){writer_bytes(&w), mount->runs};
	library_run(call, on_returned, mount);
}

static void drain_and_return(void *ctx)
{
	struct cache_mount *mount = ctx;

	if (mount->drained_count == mount->returning.count) {
		send_return(mount);
		return;
	}
	const uint64_t ino = mount->returning.inos[mount->drained_count++];

	for (uint32_t i = 0; i < CACHE_FILES; i++)
		if (mount->files[i].truth->ino == ino)
			drain(&mount->files[i], drain_and_return);
}

/* The program goes on while this thread is slow. */
static void wake_returner(struct cache_mount *mount, int64_t pause_ns)
{
	struct world *world = mount->world;

	if (mount->is_returning)
		return;
	if (mount->group->stalls && world_chance(world, SLOW_LISTENER_CHANCE)) {
		mount->is_returning = true;
		pause_ns += draw_stall_ns(world);
	}
	port_cancel(port_of(mount), mount->return_timer);
	mount->return_timer =
		port_after(port_of(mount), pause_ns, return_and_listen, mount);
}

static int64_t on_recall(void *ctx, const struct recall_notice *notice)
{
	struct cache_mount *mount = ctx;

	world_cover(mount->world, COVER_CACHE_RECALLS);
	file_deleg_recall(&mount->deleg, notice->wanted);
	wake_returner(mount, 0);
	return LOOK_NS;
}

static bool listens(void *ctx)
{
	const struct cache_mount *mount = ctx;

	return file_deleg_listens(&mount->deleg);
}

static void return_and_listen(void *ctx)
{
	struct cache_mount *mount = ctx;

	mount->is_returning = file_deleg_next_return(
		&mount->deleg, boot_ns(mount), &mount->returning);
	if (mount->is_returning) {
		mount->drained_count = 0;
		drain_and_return(mount);
	} else if (listens(mount)) {
		listener_wake(&mount->listener);
		wake_returner(mount, LOOK_NS);
	}
}

/* --- reading --- */

static bool holds(struct cache_file *file, uint64_t *version)
{
	return file_deleg_holds(&file->mount->deleg, file->truth->ino,
				boot_ns(file->mount), version);
}

static bool is_dirty(const struct cache_file *file)
{
	return file->committed_count < file->write_count;
}

void cache_mount_check(struct cache_mount *mount)
{
	for (uint32_t i = 0; i < CACHE_FILES && !mount->is_dead; i++) {
		struct cache_file *file = &mount->files[i];

		if (holds(file, &(uint64_t){0}) &&
		    file->truth->holder != file->session)
			world_violate(mount->world, 0, "stale-overlay",
				      "mount%u trusts that session %ju has "
				      "inode %ju; the holder is %ju",
				      mount->stripe, (uintmax_t)file->session,
				      (uintmax_t)file->truth->ino,
				      (uintmax_t)file->truth->holder);
	}
}

static void check_time(struct cache_file *file,
		       const DistributedFs__FileAttr *attr)
{
	struct cache_mount *mount = file->mount;
	const struct cache_seen before = file->seen;
	struct cache_seen now = {.stamp_ns = file->stamp_ns,
				 .mtime_ns = attr->mtime_ns,
				 .is_overlaid = mount->read.is_overlaid};

	if (!holds(file, &now.version))
		return;
	if (now.is_overlaid)
		now.mtime_ns = stamp_apply((struct stamp_times){attr->mtime_ns,
								attr->ctime_ns},
					   now.stamp_ns)
				       .mtime_ns;
	file->seen = now;
	if (now.version != before.version || now.stamp_ns != before.stamp_ns)
		return;
	if (before.is_overlaid && !now.is_overlaid)
		world_cover(mount->world, COVER_CACHE_TIMES);
	if (now.mtime_ns != before.mtime_ns)
		world_violate(mount->world, 0, "time-changed",
			      "mount%u sees the mtime of inode %ju move %jd ns",
			      mount->stripe, (uintmax_t)file->truth->ino,
			      (intmax_t)(now.mtime_ns - before.mtime_ns));
}

static void commit_and_read(struct cache_mount *mount);

static void on_read(void *ctx, struct call *call)
{
	struct cache_mount *mount = ctx;
	struct cache_file *file = mount->file;
	struct cache_read *read = &mount->read;

	if (call->err != RFS_ERR_OK) {
		mount->done(mount->ctx, call->err);
		return;
	}
	if (read->is_overlaid && !holds(file, &(uint64_t){0})) {
		commit_and_read(mount);
		return;
	}
	const ProtobufCBinaryData *data = &call->reply->data;

	CHECK(data->len <= sizeof(read->data));
	memset(read->data, 0, sizeof(read->data));
	if (data->len > 0)
		memcpy(read->data, data->data, data->len);
	if (read->is_overlaid) {
		world_cover(mount->world, COVER_CACHE_OVERLAYS);
		rangeset_lay_over(&mount->view, 0, read->data,
				  sizeof(read->data));
	}
	cache_mount_check(mount);
	cache_truth_check(mount->world, file->truth, read);
	check_time(file, call->reply->attr);
	mount->done(mount->ctx, RFS_ERR_OK);
}

static void read_cluster(void *ctx)
{
	struct cache_mount *mount = ctx;
	struct call *call = library_call(mount->library, OP(READ));

	call->request.ino = mount->file->truth->ino;
	call->request.length = CACHE_FILE_BYTES;
	library_run(call, on_read, mount);
}

static void commit_and_read(struct cache_mount *mount)
{
	mount->read.is_overlaid = false;
	drain(mount->file, read_cluster);
}

static void read_overlaid(struct cache_mount *mount)
{
	const struct cache_file *file = mount->file;

	rangeset_fini(&mount->view);
	CHECK(rangeset_copy(&mount->view, &file->sent.set, 0,
			    CACHE_FILE_BYTES) == RFS_ERR_OK);
	CHECK(rangeset_copy(&mount->view, &file->dirty, 0, CACHE_FILE_BYTES) ==
	      RFS_ERR_OK);
	mount->read.is_overlaid = is_dirty(file);
	later(mount, read_cluster);
}

static void end_take(void *ctx)
{
	struct cache_mount *mount = ctx;

	file_deleg_taken(&mount->deleg, mount->file->truth->ino,
			 mount->began_ns, mount->taken.err, &mount->taken);
	if (!listener_is_awake(&mount->listener))
		listener_wake(&mount->listener);
	wake_returner(mount, 0);
	read_overlaid(mount);
}

/* Data that was sent before the delegation gets the time of its entry. */
static void on_taken(void *ctx, struct call *call)
{
	struct cache_mount *mount = ctx;
	struct cache_file *file = mount->file;

	mount->taken.err = call->err;
	if (call->err != RFS_ERR_OK) {
		end_take(mount);
		return;
	}
	world_cover(mount->world, COVER_CACHE_TAKES);
	mount->taken_attr.version = call->reply->attr->version;
	note_own_change(file, call->reply->attr);
	file->session = call->request.session;
	await_commit(file, file->sent_count, end_take);
}

static void on_confirmed(void *ctx, struct call *call)
{
	struct cache_mount *mount = ctx;

	if (call->err == RFS_ERR_OK && call->reply->value != 0)
		world_cover(mount->world, COVER_CACHE_CONFIRMS);
	file_deleg_confirmed(&mount->deleg, call->request.ino, mount->began_ns,
			     call->err, call->reply);
	read_overlaid(mount);
}

static void ask(struct cache_mount *mount, DistributedFs__FileOp op,
		void (*done)(void *mount, struct call *call))
{
	struct call *call = library_call(mount->library, op);

	mount->began_ns = boot_ns(mount);
	call->mutation = op == OP(HOLD_FILE);
	call->request.ino = mount->file->truth->ino;
	library_run(call, done, mount);
}

/* --- the program's requests --- */

static void begin_request(struct cache_mount *mount, uint32_t file,
			  void (*done)(void *ctx, enum rfs_err err), void *ctx)
{
	mount->file = &mount->files[file];
	mount->done = done;
	mount->ctx = ctx;
}

void cache_mount_read(struct cache_mount *mount, uint32_t file,
		      void (*done)(void *ctx, enum rfs_err err), void *ctx)
{
	begin_request(mount, file, done, ctx);
	mount->read.before = *mount->file->truth;
	const enum file_deleg_step step =
		is_dirty(mount->file) ? file_deleg_look(&mount->deleg,
							mount->file->truth->ino,
							boot_ns(mount))
				      : FILE_DELEG_COMMIT;

	if (step == FILE_DELEG_TAKE)
		ask(mount, OP(HOLD_FILE), on_taken);
	else if (step == FILE_DELEG_CONFIRM)
		ask(mount, OP(LEASES), on_confirmed);
	else if (step == FILE_DELEG_SHOW)
		read_overlaid(mount);
	else
		commit_and_read(mount);
}

static void on_synced(void *ctx)
{
	struct cache_mount *mount = ctx;

	world_cover(mount->world, COVER_CACHE_SYNCS);
	cache_truth_synced(mount->file->truth, mount->stripe);
	mount->done(mount->ctx, RFS_ERR_OK);
}

void cache_mount_sync(struct cache_mount *mount, uint32_t file,
		      void (*done)(void *ctx, enum rfs_err err), void *ctx)
{
	begin_request(mount, file, done, ctx);
	drain(mount->file, on_synced);
}

void cache_mount_write(struct cache_mount *mount, uint32_t file, uint32_t first,
		       uint32_t count)
{
	const uint32_t cell = mount->stripe * CACHE_STRIPE_CELLS + first;
	struct cache_file *to = &mount->files[file];
	uint8_t data[CACHE_STRIPE_CELLS * CACHE_CELL_BYTES];

	CHECK(first + count <= CACHE_STRIPE_CELLS);
	for (uint32_t i = 0; i < count; i++)
		cache_truth_write(to->truth, cell + i,
				  &data[i * CACHE_CELL_BYTES]);
	CHECK(rangeset_put(&to->dirty, cell * CACHE_CELL_BYTES, data,
			   count * CACHE_CELL_BYTES) == RFS_ERR_OK);
	to->stamp_ns = ++mount->group->file_ns;
	to->write_count++;
}

/* --- beginning and end --- */

struct cache_mount *cache_mount_new(struct cache_group *group,
				    struct library *library, uint32_t stripe)
{
	struct cache_mount *mount = calloc(1, sizeof(*mount));

	CHECK(mount != NULL);
	mount->group = group;
	mount->world = library->world;
	mount->library = library;
	mount->stripe = mount->read.stripe = stripe;
	mount->listener = (struct listener){.library = library,
					    .kind = RECALL_FILES,
					    .listens = listens,
					    .heard = on_recall,
					    .ctx = mount};
	listener_reset(&mount->listener);
	mount->taken.attr = &mount->taken_attr;
	for (uint32_t i = 0; i < CACHE_FILES; i++) {
		mount->files[i].mount = mount;
		mount->files[i].truth = &group->truth.files[i];
		distributed_fs__file_attr__init(&mount->files[i].sent_times);
	}
	port_after(library->port, FLUSH_NS, flush, mount);
	return mount;
}

void cache_mount_kill(struct cache_mount *mount)
{
	if (mount->is_dead)
		return;
	world_trace(mount->world, 0, "mount%u is killed", mount->stripe);
	mount->is_dead = true;
	port_kill(port_of(mount));
}
