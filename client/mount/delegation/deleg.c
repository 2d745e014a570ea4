/* Drives the delegation's core: for the FUSE workers, as the barrier of
 * libraftfs, and in the threads that send batches and listen for recalls. */
#include "client/mount/delegation/deleg.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/convert.h"
#include "client/lib/session.h"
#include "client/lib/window.h"
#include "client/mount/core/deleg_core_flush.h"
#include "client/mount/core/deleg_core_full.h"
#include "client/mount/core/deleg_core_ops.h"
#include "client/mount/delegation/deleg_acquire.h"
#include "client/mount/delegation/deleg_deposit.h"
#include "client/mount/delegation/deleg_user.h"
#include "client/mount/file/orphans.h"
#include "client/mount/base/hard.h"
#include "client/mount/base/saved_changes.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/auth/permissions.h"

#define USER_XATTRS "user."	      /* they need the permission to read */
#define GIVE_UP_NS  (500 * NS_PER_MS) /* for the end of an empty delegation */

#define TIMED_BYTES_MAX (64 * KIB) /* more data shows the rate of the link */

/* --- waiting for the cluster: rules H3 and H7 --- */

static enum deleg_core_full_step judge_full(struct deleg_state *deleg,
					    const struct call *call,
					    uint64_t removed_ino)
{
	return deleg_core_full_judge(&deleg->core, &call->request,
				     call->mutation, removed_ino);
}

/* Under the lock. `call` may be NULL. */
static bool must_wait(struct deleg_state *deleg, uint64_t change,
		      const struct call *call)
{
	if (call != NULL && judge_full(deleg, call, 0) != DELEG_CORE_FULL_WAIT)
		return false;
	return !deleg_core_is_settled(&deleg->core, change) ||
	       (call != NULL && call->mutation &&
		deleg_core_flush_bars(&deleg->core, deleg_state_now(deleg)));
}

/* Under the lock, which is given up meanwhile. TIMEDOUT. */
static enum rfs_err settle_without_limit(struct deleg_state *deleg,
					 struct raftfs *fs, uint64_t change,
					 const struct call *call)
{
	int64_t ask_raw_ns = clock_raw_ns() + CHANNEL_ASK_NS;

	while (must_wait(deleg, change, call)) {
		if (deleg_state_wait(deleg, ask_raw_ns))
			continue;
		deleg_state_unlock(deleg);
		const bool gives_up = hard_gives_up(&fs->asker, call);

		deleg_state_lock(deleg);
		if (gives_up)
			return RFS_ERR_TIMEDOUT;
		ask_raw_ns = clock_raw_ns() + CHANNEL_ASK_NS;
	}
	return RFS_ERR_OK;
}

/* Under the lock. TIMEDOUT. `call` waits for this, if it is not NULL. The time
 * begins anew with each batch that arrives, so a slow link fails no call. */
static enum rfs_err settle(struct deleg_state *deleg, struct raftfs *fs,
			   uint64_t change, const struct call *call)
{
	int64_t deadline_raw_ns =
		call != NULL ? call->deadline_ns : session_deadline_ns(fs);

	if (deadline_raw_ns == CHANNEL_NO_LIMIT)
		return settle_without_limit(deleg, fs, change, call);
	const int64_t limit_ns = deadline_raw_ns - clock_raw_ns();

	while (must_wait(deleg, change, call)) {
		const uint64_t done = deleg->core.done;
		const int64_t before_ns = session_slowed_ns(fs);
		const bool is_early = deleg_state_wait(deleg, deadline_raw_ns);
		const int64_t slowed_ns = session_slowed_ns(fs) - before_ns;

		if (deleg->core.done != done)
			deadline_raw_ns =
				units_add_sat(clock_raw_ns(), limit_ns);
		else if (is_early || slowed_ns > 0)
			deadline_raw_ns =
				units_add_sat(deadline_raw_ns, slowed_ns);
		else
			return RFS_ERR_TIMEDOUT;
	}
	return RFS_ERR_OK;
}

static enum rfs_err settle_all(struct deleg_state *deleg, struct raftfs *fs)
{
	const uint64_t change = deleg_core_sync(&deleg->core);

	(void)settle(deleg, fs, change, NULL);
	return deleg_core_barrier_end(&deleg->core, change);
}

enum rfs_err deleg_sync(struct deleg_state *deleg, struct raftfs *fs)
{
	if (!deleg->is_enabled)
		return RFS_ERR_OK;
	deleg_state_lock(deleg);
	const enum rfs_err err = settle_all(deleg, fs);

	deleg_state_unlock(deleg);
	return err;
}

/* Under the lock, which is given up meanwhile. The answer stays true: the
 * kernel locks the name, and other hosts cannot move a held inode there. */
static enum rfs_err find_removed(struct deleg_state *deleg,
				 const struct raftfs *fs,
				 const struct call *call, uint64_t *ino)
{
	const DistributedFs__FileRequest *request = &call->request;
	struct raftfs asking = *deleg->fs;
	char name[RAFTFS_NAME_MAX + 1];
	struct raftfs_attr attr;

	asking.asker = fs->asker;
	snprintf(name, sizeof(name), "%.*s", (int)request->name.len,
		 (const char *)request->name.data);
	deleg_state_unlock(deleg);
	const enum rfs_err err =
		raftfs_lookup(&asking, request->ino, name, &attr);

	deleg_state_lock(deleg);
	if (err == RFS_ERR_OK)
		*ino = attr.ino;
	return err;
}

/* Under the lock. */
static enum rfs_err pass_barrier(struct deleg_state *deleg, struct raftfs *fs,
				 const struct call *call)
{
	const uint64_t change = deleg_core_barrier_begin(
		&deleg->core, &call->request, call->mutation);
	uint64_t removed_ino = 0;

	for (;;) {
		enum rfs_err err = settle(deleg, fs, change, call);
		const enum rfs_err end =
			deleg_core_barrier_end(&deleg->core, change);

		if (end != RFS_ERR_TIMEDOUT)
			return end != RFS_ERR_OK ? end : err;
		switch (judge_full(deleg, call, removed_ino)) {
		case DELEG_CORE_FULL_WAIT:
			return end;
		case DELEG_CORE_FULL_PASS:
			return RFS_ERR_OK;
		case DELEG_CORE_FULL_REFUSE:
			return RFS_ERR_NOSPC;
		case DELEG_CORE_FULL_LOOK_UP:
			err = find_removed(deleg, fs, call, &removed_ino);
		}
		if (err != RFS_ERR_OK)
			return err;
	}
}

enum rfs_err deleg_let_pass(struct deleg_state *deleg, struct raftfs *fs,
			    struct call *call)
{
	if (call->first)
		return RFS_ERR_OK;
	deleg_state_lock(deleg);
	const enum rfs_err err = pass_barrier(deleg, fs, call);

	if (!call->mutation)
		deleg_core_mark_read(&deleg->core, deleg_state_now(deleg),
				     session_known_index(fs), &call->request);
	deleg_state_unlock(deleg);
	return err;
}

void deleg_time_commit(struct deleg_state *deleg, const struct call *call)
{
	if (!call->mutation || call->first || call->err != RFS_ERR_OK ||
	    call->request.data.len > TIMED_BYTES_MAX)
		return;
	deleg_state_lock(deleg);
	deleg->core.commit_cost_ns = deleg_bursts_cost_ns(
		deleg->core.commit_cost_ns, clock_raw_ns() - call->begun_ns);
	deleg_state_unlock(deleg);
}

static bool is_behind(void *ctx, uint64_t ino)
{
	struct deleg_state *deleg = ctx;

	deleg_state_lock(deleg);
	const bool behind = deleg_core_is_behind(&deleg->core, ino);

	deleg_state_unlock(deleg);
	return behind;
}

/* --- batches and recalls --- */

/* False: nothing is to be sent before *due_raw_ns. */
static bool send_next(struct deleg_state *deleg, struct call *call,
		      int64_t *due_raw_ns)
{
	deleg_state_lock(deleg);
	const bool sends =
		deleg_core_flush_next(&deleg->core, deleg_state_now(deleg),
				      &call->request, due_raw_ns);

	deleg_state_unlock(deleg);
	if (!sends)
		return false;
	const enum rfs_err err = session_run(deleg->fs, call);

	/* The parts before one that fails have made their inodes. */
	if (err != RFS_ERR_OK && call->reply != NULL)
		tickets_learn(&deleg->fs->shared->tickets, call->reply);
	deleg_state_lock(deleg);
	deleg_core_flush_heard(&deleg->core, deleg_state_now(deleg), err,
			       call->reply);
	deleg_state_unlock(deleg);
	return true;
}

static void flush(void *ctx, const uint64_t *keys, size_t count)
{
	struct deleg_state *deleg = ctx;
	int64_t due_raw_ns;
	struct call call;
	bool sent;

	(void)keys;
	(void)count;
	do {
		deleg_state_call_init(&call);
		sent = send_next(deleg, &call, &due_raw_ns);
		call_fini(&call);
	} while (sent);
	flush_queue_add(&deleg->files->flushes, &deleg->flush, due_raw_ns);
}

static bool listens(void *ctx)
{
	struct deleg_state *deleg = ctx;

	deleg_state_lock(deleg);
	const bool does = deleg_core_listens(&deleg->core);

	deleg_state_unlock(deleg);
	return does;
}

static int64_t on_recall(void *ctx, const struct recall_notice *notice)
{
	struct deleg_state *deleg = ctx;

	deleg_state_lock(deleg);
	deleg_core_recalled(&deleg->core, deleg_state_now(deleg), notice);
	deleg_state_unlock(deleg);
	return 0;
}

static void stop_sending(struct deleg_state *deleg)
{
	deleg_state_lock(deleg);
	deleg_core_stop(&deleg->core);
	while (!deleg_core_is_idle(&deleg->core))
		(void)deleg_state_wait(deleg, INT64_MAX);
	deleg_state_unlock(deleg);
	flush_queue_stop(&deleg->files->flushes, FLUSH_HELD);
	deleg_deposit_stop(deleg);
}

/* --- beginning and end --- */

void deleg_init(struct deleg_state *deleg, struct cache *cache,
		struct files *files, struct recall_listener *listener,
		int64_t commit_ns)
{
	deleg_state_init(deleg, cache, files, commit_ns);
	if (!deleg->is_enabled)
		return;
	flush_queue_serve(&files->flushes, FLUSH_HELD, flush, deleg);
	deleg_deposit_init(deleg);
	deleg->listener = listener;
	listener->holders[RECALL_HOLDS] =
		(struct recall_holder){listens, on_recall, deleg};
	cache->is_behind = is_behind;
	cache->behind_ctx = deleg;
}

bool deleg_give_up(struct deleg_state *deleg, struct raftfs *fs)
{
	deleg_state_lock(deleg);
	deleg_core_begin_end(&deleg->core);
	const bool sent = settle_all(deleg, fs) != RFS_ERR_TIMEDOUT;
	const int64_t end_raw_ns = clock_raw_ns() + GIVE_UP_NS;

	while (deleg->core.state == DELEG_CORE_ENDING &&
	       deleg_state_wait(deleg, end_raw_ns))
		continue;
	deleg_state_unlock(deleg);
	return sent;
}

bool deleg_has_unsent(struct deleg_state *deleg)
{
	if (!deleg->is_enabled)
		return false;
	deleg_state_lock(deleg);
	const bool has = !outbox_is_empty(&deleg->core.outbox);

	deleg_state_unlock(deleg);
	return has || files_have_older(deleg->files, INT64_MAX);
}

void deleg_return_lost(struct deleg_state *deleg, struct raftfs *other)
{
	const struct deleg_core *core = &deleg->core;
	struct call call;

	deleg_state_call_init(&call);
	call.request.op = DISTRIBUTED_FS__FILE_OP__OP_BATCH;
	call.request.flags = COMMAND_HOLD_END;
	deleg_state_lock(deleg);
	call.request.target_ino =
		core->number != 0 ? core->number : core->given_up;
	deleg_state_unlock(deleg);
	if (call.request.target_ino != 0)
		(void)!session_run(other, &call);
	call_fini(&call);
}

uint64_t deleg_take_lost(struct deleg_state *deleg)
{
	deleg_state_lock(deleg);
	const uint64_t count = deleg->core.lost_changes;

	deleg->core.lost_changes = 0;
	deleg_state_unlock(deleg);
	return count;
}

bool deleg_is_idle(struct deleg_state *deleg)
{
	deleg_state_lock(deleg);
	const bool is_idle = deleg_core_is_idle(&deleg->core);

	deleg_state_unlock(deleg);
	return is_idle;
}

/* The effects wait for deleg_resume(): the session may not be in use yet. */
uint64_t deleg_attach(struct deleg_state *deleg, bool has_crashed)
{
	struct deleg_core *core = &deleg->core;

	deleg_state_lock(deleg);
	saved_outbox_attach(&deleg->saved, core, has_crashed);
	const uint64_t lost_count = core->lost_changes;

	if (lost_count > 0)
		owner_stop(
			&deleg->fs->shared->owner,
			"its process has died, and has left no sound copy of "
			"its unsent changes");
	pthread_mutex_unlock(&deleg->lock);
	return lost_count;
}

/* A dead process may have been acquiring a delegation, or returning one. */
void deleg_resume(struct deleg_state *deleg)
{
	deleg_state_lock(deleg);
	if (deleg->is_enabled && mountstate->head.has_restarted)
		deleg_core_return_unused(&deleg->core, 0);
	deleg_state_unlock(deleg);
}

bool deleg_finish(struct deleg_state *deleg)
{
	struct deleg_core *core = &deleg->core;

	deleg_state_lock(deleg);
	deleg_core_stop(core);
	const uint64_t last = deleg_core_sync(core);

	/* The batch under way ends by its own time limit. */
	while (!deleg_core_is_settled(core, last))
		(void)deleg_state_wait(deleg, INT64_MAX);
	const bool sent = core->loss_err == RFS_ERR_OK;

	deleg_state_unlock(deleg);
	return sent;
}

void deleg_stop(struct deleg_state *deleg)
{
	if (deleg->is_enabled)
		stop_sending(deleg);
}

/* --- changes --- */

/* Under the lock. Repeats deleg_core_change() or deleg_core_write() while it
 * waits. */
static enum deleg_core_step try_change(struct deleg_state *deleg,
				       struct raftfs *fs,
				       struct deleg_core_change *change)
{
	const struct command *asked = change->command;
	struct deleg_user user;

	change->thread = fs->asker.thread;
	for (;;) {
		change->file_ns =
			deleg->core.is_remote || session_is_away(fs)
				? session_file_ns(fs)
				: nodepages_file_ns(&deleg->cache->pages);
		if (change->file_ns == 0)
			change->wall_ns = clock_wall_ns();
		change->cannot_save = !saved_changes_have_room();
		change->command = deleg_user_command(deleg, fs, asked, &user);
		const struct deleg_core_now now = deleg_state_now(deleg);
		const enum deleg_core_step step =
			deleg_core_is_write(asked)
				? deleg_core_write(&deleg->core, now, change)
				: deleg_core_change(&deleg->core, now, change);

		change->command = asked;
		free(user.groups);
		if (step != DELEG_CORE_WAIT)
			return step;
		(void)deleg_state_wait(
			deleg, deleg_core_wait_until_raw_ns(&deleg->core));
	}
}

static enum deleg_core_step next_step(struct deleg_state *deleg,
				      struct raftfs *fs,
				      struct deleg_core_change *change,
				      struct deleg_core_goal *goal)
{
	enum deleg_core_step step;

	deleg_state_lock(deleg);
	do
		step = try_change(deleg, fs, change);
	while ((step == DELEG_CORE_CHOOSE || step == DELEG_CORE_ACQUIRE) &&
	       !deleg_acquire_choose(deleg, fs->asker.thread, change, step,
				     goal));
	if (step == DELEG_CORE_OUTSIDE && deleg_core_is_write(change->command))
		files_bypass(deleg->files, change->command->ino);
	deleg_state_unlock(deleg);
	return step;
}

/* False: the change goes outside. */
static bool run_change(struct deleg_state *deleg, struct raftfs *fs,
		       struct deleg_core_change *change, enum rfs_err *err)
{
	struct deleg_core_goal goal = {.ino = 0};
	enum deleg_core_step step;

	while ((step = next_step(deleg, fs, change, &goal)) !=
	       DELEG_CORE_DONE) {
		if (step == DELEG_CORE_OUTSIDE)
			return false;
		if (step == DELEG_CORE_NUMBERS)
			deleg_acquire_numbers(deleg, fs);
		else if (step == DELEG_CORE_RESERVE)
			deleg_acquire_room(deleg, fs, change);
		else if (step == DELEG_CORE_ROOM)
			deleg_deposit_ask_room(deleg, fs);
		else if (step == DELEG_CORE_BEGIN)
			deleg_acquire_nothing(deleg, fs);
		else if (step == DELEG_CORE_ADOPT)
			deleg_acquire_file(deleg, fs, change->wanted);
		else
			change->was_refused =
				!deleg_acquire_take(deleg, fs, goal);
	}
	*err = change->err;
	return true;
}

static enum rfs_err check(const struct command *command)
{
	struct command whole = *command;

	whole.session = whole.seq = whole.acked_below = 1;
	return command_check(&whole);
}

/* Sends a create with the unsent changes (H28). Returns false if the caller
 * must send a plain create. */
static bool create_loose(struct deleg_state *deleg, struct raftfs *fs,
			 struct deleg_core_change *change, enum rfs_err *err)
{
	const struct command *command = change->command;
	struct raftfs sending = *fs;
	struct raftfs_attr attr = {.ino = 0};
	struct call call;

	sending.saved = change->origin.request;
	sending.fence = change->origin.fence;
	deleg_state_call_init(&call);
	call.request.op = DISTRIBUTED_FS__FILE_OP__OP_CREATE;
	call.request.ino = command->ino;
	call.request.name = (ProtobufCBinaryData){
		command->name.bytes, (uint8_t *)command->name.data};
	deleg_core_create_request(&change->create, &call.request);
	*err = session_run(&sending, &call);
	if (*err == RFS_ERR_OK)
		convert_stat(call.reply->attr, &attr);
	deleg_state_lock(deleg);
	const bool is_over = deleg_core_create_heard(
		&deleg->core, deleg_state_now(deleg), &change->create, *err,
		call.reply, &attr);

	if (is_over)
		deleg_core_leave(&deleg->core);
	deleg_state_unlock(deleg);
	call_fini(&call);
	if (*err == RFS_ERR_OK && change->attr != NULL)
		*change->attr = attr;
	return is_over;
}

bool deleg_change(struct deleg_state *deleg, struct raftfs *fs,
		  const struct command *command, struct deleg_origin origin,
		  struct raftfs_attr *attr, enum rfs_err *err)
{
	struct deleg_core_change change = {
		.command = command, .origin = origin, .attr = attr};

	if (!deleg->is_enabled)
		return false;
	*err = check(command);
	return *err != RFS_ERR_OK || run_change(deleg, fs, &change, err) ||
	       (change.create.data != NULL &&
		create_loose(deleg, fs, &change, err));
}

void deleg_leave(struct deleg_state *deleg)
{
	if (!deleg->is_enabled)
		return;
	deleg_state_lock(deleg);
	deleg_core_leave(&deleg->core);
	deleg_state_unlock(deleg);
}

bool deleg_write(struct deleg_state *deleg, struct raftfs *fs,
		 const struct command *write, struct deleg_origin origin,
		 enum rfs_err *err)
{
	if (!deleg->is_enabled)
		return false;
	struct deleg_core_change change = {.command = write, .origin = origin};

	return run_change(deleg, fs, &change, err);
}

void deleg_send_away(struct deleg_state *deleg, uint64_t ino)
{
	if (!deleg->is_enabled)
		return;
	deleg_state_lock(deleg);
	deleg_core_send_away(&deleg->core, deleg_state_now(deleg), ino);
	files_bypass(deleg->files, ino);
	deleg_state_unlock(deleg);
}

void deleg_note_unnamed(struct deleg_state *deleg, const struct raftfs *fs,
			uint64_t dir)
{
	deleg_state_lock(deleg);
	deleg_core_note_unnamed(&deleg->core, dir, fs->asker.thread);
	deleg_state_unlock(deleg);
}

/* --- reads --- */

static enum deleg_core_lookup_step look_up(struct deleg_state *deleg,
					   struct raftfs *fs,
					   struct deleg_core_lookup *lookup)
{
	enum deleg_core_lookup_step step = DELEG_CORE_LOOKUP_DONE;

	deleg_state_lock(deleg);
	const struct deleg_core_now now = deleg_state_now(deleg);

	if (deleg->core.is_remote &&
	    deleg_core_has(&deleg->core, now, lookup->dir) &&
	    !deleg_user_may(deleg, fs, lookup->dir, PERMISSIONS_SEARCH))
		lookup->err = RFS_ERR_ACCESS;
	else
		step = deleg_core_lookup(&deleg->core, now, lookup);
	deleg_state_unlock(deleg);
	return step;
}

bool deleg_lookup(struct deleg_state *deleg, struct raftfs *fs, uint64_t dir,
		  const char *name, struct raftfs_attr *attr, enum rfs_err *err)
{
	if (!deleg->is_enabled)
		return false;
	struct deleg_core_lookup lookup = {.dir = dir, .name = name};
	enum deleg_core_lookup_step step = look_up(deleg, fs, &lookup);

	if (step == DELEG_CORE_LOOKUP_ATTR) {
		lookup.err = cache_getattr(deleg->cache, fs, lookup.ino,
					   &lookup.attr);
		step = look_up(deleg, fs, &lookup);
	}
	if (step == DELEG_CORE_LOOKUP_NAME) {
		lookup.err =
			cache_lookup(deleg->cache, fs, dir, name, &lookup.attr);
		step = look_up(deleg, fs, &lookup);
	}
	if (step == DELEG_CORE_LOOKUP_AGAIN)
		lookup.err = orphans_look_again(cache_getattr(
			deleg->cache, fs, lookup.ino, &lookup.attr));
	if (step == DELEG_CORE_LOOKUP_PLAIN)
		return false;
	*err = lookup.err;
	if (*err == RFS_ERR_OK)
		*attr = lookup.attr;
	return true;
}

bool deleg_getattr(struct deleg_state *deleg, uint64_t ino,
		   struct raftfs_attr *attr)
{
	if (!deleg->is_enabled)
		return false;
	deleg_state_lock(deleg);
	const bool here = deleg_core_getattr(&deleg->core,
					     deleg_state_now(deleg), ino, attr);

	deleg_state_unlock(deleg);
	return here;
}

/* The tree, with the lock taken, if it has that much of the inode. Else NULL.
 */
static struct deleg_tree *
lock_tree(struct deleg_state *deleg, uint64_t ino,
	  bool (*has)(struct deleg_core *, struct deleg_core_now, uint64_t))
{
	if (!deleg->is_enabled)
		return NULL;
	deleg_state_lock(deleg);
	if (has(&deleg->core, deleg_state_now(deleg), ino))
		return deleg->core.tree;
	deleg_state_unlock(deleg);
	return NULL;
}

bool deleg_has(struct deleg_state *deleg, uint64_t ino)
{
	if (lock_tree(deleg, ino, deleg_core_has) == NULL)
		return false;
	deleg_state_unlock(deleg);
	return true;
}

bool deleg_knows(struct deleg_state *deleg, uint64_t ino)
{
	struct raftfs_attr attr;

	return deleg_getattr(deleg, ino, &attr);
}

bool deleg_has_changed(struct deleg_state *deleg, uint64_t ino)
{
	deleg_state_lock(deleg);
	const bool has = deleg->core.state == DELEG_CORE_ACTIVE &&
			 deleg_tree_has_changed(deleg->core.tree, ino);

	deleg_state_unlock(deleg);
	return has;
}

bool deleg_is_unsent(struct deleg_state *deleg, uint64_t ino)
{
	return deleg->is_enabled && deleg_has(deleg, ino) &&
	       is_behind(deleg, ino);
}

bool deleg_permits(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		   uint32_t wanted, enum rfs_err *err)
{
	if (lock_tree(deleg, ino, deleg_core_shows) == NULL)
		return false;
	*err = deleg_user_may(deleg, fs, ino, wanted) ? RFS_ERR_OK
						      : RFS_ERR_ACCESS;
	deleg_state_unlock(deleg);
	return true;
}

bool deleg_getxattr(struct deleg_state *deleg, struct raftfs *fs, uint64_t ino,
		    const char *name, void *value, size_t bytes, size_t *got,
		    enum rfs_err *err)
{
	struct deleg_tree *tree = lock_tree(deleg, ino, deleg_core_shows);

	if (tree == NULL)
		return false;
	const bool is_shown =
		strncmp(name, USER_XATTRS, strlen(USER_XATTRS)) != 0 ||
		deleg_user_may(deleg, fs, ino, PERMISSIONS_READ);

	*err = is_shown
		       ? deleg_tree_getxattr(tree, ino, name, value, bytes, got)
		       : RFS_ERR_ACCESS;
	deleg_state_unlock(deleg);
	return true;
}

bool deleg_listxattr(struct deleg_state *deleg, uint64_t ino, char *names,
		     size_t bytes, size_t *got, enum rfs_err *err)
{
	struct deleg_tree *tree = lock_tree(deleg, ino, deleg_core_shows);

	if (tree == NULL)
		return false;
	*err = deleg_tree_listxattr(tree, ino, names, bytes, got);
	deleg_state_unlock(deleg);
	return true;
}

bool deleg_readlink(struct deleg_state *deleg, uint64_t ino, char **target,
		    enum rfs_err *err)
{
	struct deleg_tree *tree = lock_tree(deleg, ino, deleg_core_has);

	if (tree == NULL)
		return false;
	*err = deleg_tree_readlink(tree, ino, target);
	deleg_state_unlock(deleg);
	return true;
}

bool deleg_read(struct deleg_state *deleg, uint64_t ino, uint64_t offset,
		void *data, size_t bytes, size_t *got)
{
	struct deleg_tree *tree = lock_tree(deleg, ino, deleg_core_has);

	if (tree == NULL)
		return false;
	const enum rfs_err err =
		deleg_tree_read(tree, ino, offset, data, bytes, got);

	deleg_state_unlock(deleg);
	return err == RFS_ERR_OK;
}

/* The node may refuse by permissions that have changed here. The ordinary read
 * then waits for that change. */
bool deleg_read_adopted(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_read *read, unsigned int flags,
			uint64_t *version)
{
	struct window_answer answer;

	deleg_state_lock(deleg);
	const bool begins = deleg_core_read_begin(&deleg->core,
						  deleg_state_now(deleg), read);

	deleg_state_unlock(deleg);
	if (!begins ||
	    window_read(fs, read->ino, read->offset,
			(struct window_room){read->data, read->bytes, NULL},
			flags | WINDOW_FIRST, &answer) != RFS_ERR_OK)
		return false;
	*version = answer.version;
	deleg_state_lock(deleg);
	const bool ends =
		deleg_core_read_end(&deleg->core, deleg_state_now(deleg), read);

	deleg_state_unlock(deleg);
	return ends;
}

bool deleg_list(struct deleg_state *deleg, struct raftfs *fs, uint64_t dir,
		void (*each)(void *ctx, const struct raftfs_entry *entry),
		void *ctx)
{
	struct deleg_tree *tree = lock_tree(deleg, dir, deleg_core_has);

	if (tree == NULL)
		return false;
	const enum rfs_err err =
		deleg_user_may(deleg, fs, dir, PERMISSIONS_READ)
			? deleg_tree_list(tree, dir, each, ctx)
			: RFS_ERR_ACCESS;

	deleg_state_unlock(deleg);
	return err == RFS_ERR_OK;
}
