/* Drives core/holder_ops.h for the FUSE workers, and the barrier for libraftfs.
 */
#include "client/mount/delegation/deleg.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/answer.h"
#include "client/lib/session.h"
#include "client/mount/core/holder_ops.h"
#include "client/mount/delegation/deleg_acquire.h"
#include "client/mount/delegation/deleg_flush.h"
#include "client/mount/delegation/deleg_obstacle.h"
#include "client/mount/delegation/deleg_user.h"
#include "client/mount/file/orphans.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/auth/permissions.h"

#define USER_XATTRS "user."	      /* they need the permission to read */
#define GIVE_UP_NS  (500 * NS_PER_MS) /* for the end of an empty hold */

/* --- waiting for the cluster: rules H3, H7 and H9 --- */

/* Under the lock. TIMEDOUT. */
static enum rfs_err settle(struct deleg_state *hold, uint64_t change,
			   int64_t deadline_raw_ns)
{
	const int64_t before_ns = session_slowed_ns(hold->fs);

	while (!holder_is_settled(&hold->holder, change)) {
		const int64_t slowed_ns = session_slowed_ns(hold->fs);

		if (!deleg_state_wait(hold,
				      units_add_sat(deadline_raw_ns,
						    slowed_ns - before_ns)) &&
		    session_slowed_ns(hold->fs) == slowed_ns)
			return RFS_ERR_TIMEDOUT;
	}
	return RFS_ERR_OK;
}

static enum rfs_err settle_all(struct deleg_state *hold)
{
	return settle(hold, holder_sync(&hold->holder),
		      session_deadline_ns(hold->fs));
}

enum rfs_err deleg_sync(struct deleg_state *hold)
{
	if (!hold->is_enabled)
		return RFS_ERR_OK;
	deleg_state_lock(hold);
	const enum rfs_err err = settle_all(hold);

	deleg_state_unlock(hold);
	return err;
}

static enum rfs_err before_call(void *ctx, const struct call *call)
{
	struct deleg_state *hold = ctx;

	deleg_state_lock(hold);
	const struct holder_barrier barrier = holder_barrier_begin(
		&hold->holder, &call->request, call->mutation);

	(void)settle(hold, barrier.change, call->deadline_ns);
	const enum rfs_err err = holder_barrier_end(&hold->holder, &barrier);

	deleg_state_unlock(hold);
	return err;
}

static bool is_behind(void *ctx, uint64_t ino)
{
	struct deleg_state *hold = ctx;

	deleg_state_lock(hold);
	const bool behind = holder_is_behind(&hold->holder, ino);

	deleg_state_unlock(hold);
	return behind;
}

/* --- beginning and end --- */

void deleg_init(struct deleg_state *hold, struct cache *cache,
		struct files *files, int64_t commit_ns)
{
	deleg_state_init(hold, cache, files, commit_ns);
	if (!hold->is_enabled)
		return;
	deleg_flush_init(hold);
	hold->fs->before_ctx = hold;
	hold->fs->before_call = before_call;
	hold->fs->is_behind = is_behind;
}

bool deleg_give_up(struct deleg_state *hold)
{
	deleg_state_lock(hold);
	holder_begin_end(&hold->holder);
	const bool sent = settle_all(hold) == RFS_ERR_OK;
	const int64_t end_raw_ns = clock_raw_ns() + GIVE_UP_NS;

	while (hold->holder.state == HOLDER_ENDING &&
	       deleg_state_wait(hold, end_raw_ns))
		continue;
	deleg_state_unlock(hold);
	return sent;
}

bool deleg_finish(struct deleg_state *hold)
{
	struct holder *holder = &hold->holder;

	deleg_state_lock(hold);
	const uint64_t loss_count = holder->losses.count;

	holder_stop(holder);
	(void)settle(hold, holder_sync(holder), INT64_MAX);
	const bool sent = holder->losses.count == loss_count;

	deleg_state_unlock(hold);
	return sent;
}

void deleg_stop(struct deleg_state *hold)
{
	if (hold->is_enabled)
		deleg_flush_stop(hold);
	losses_fini(&hold->holder.losses);
}

/* --- changes --- */

/* Under the lock. Repeats holder_change() or holder_write() while it waits. */
static enum holder_step
try_change(struct deleg_state *hold, struct holder_change *change,
	   enum holder_step (*try)(struct holder *, struct holder_now,
				   struct holder_change *))
{
	const struct command *asked = change->command;
	struct deleg_user user;

	for (;;) {
		change->file_ns =
			hold->holder.is_remote
				? session_file_ns(hold->fs)
				: nodepages_file_ns(&hold->cache->pages);
		if (change->file_ns == 0)
			change->wall_ns = clock_wall_ns();
		change->command = deleg_user_command(hold, asked, &user);
		const enum holder_step step =
			try(&hold->holder, deleg_state_now(hold), change);

		change->command = asked;
		free(user.groups);
		if (step != HOLDER_WAIT)
			return step;
		(void)deleg_state_wait(hold,
				       holder_wait_until_raw_ns(&hold->holder));
	}
}

static enum holder_step next_step(struct deleg_state *hold,
				  struct holder_change *change)
{
	deleg_state_lock(hold);
	enum holder_step step = try_change(hold, change, holder_change);

	if (step == HOLDER_OUTSIDE && change->may_acquire &&
	    (change->dir = deleg_acquire_choose(hold, change->command)) != 0) {
		holder_leave(&hold->holder);
		step = HOLDER_ACQUIRE;
	}
	deleg_state_unlock(hold);
	return step;
}

static enum rfs_err check(const struct command *command)
{
	struct command whole = *command;

	whole.session = whole.seq = whole.acked_below = 1;
	return command_check(&whole);
}

bool deleg_change(struct deleg_state *hold, const struct command *command,
		  struct raftfs_attr *attr, enum rfs_err *err)
{
	struct holder_change change = {.command = command, .attr = attr};
	enum holder_step step;

	if (!hold->is_enabled)
		return false;
	*err = check(command);
	if (*err != RFS_ERR_OK)
		return true;
	while ((step = next_step(hold, &change)) != HOLDER_DONE) {
		if (step == HOLDER_OUTSIDE)
			return false;
		if (step == HOLDER_NUMBERS)
			deleg_acquire_numbers(hold);
		else if (step == HOLDER_RESERVE)
			deleg_acquire_room(hold, &change);
		else
			change.was_refused =
				!deleg_acquire_take(hold, change.dir);
	}
	answer_take(NULL); /* the cluster has said nothing */
	*err = change.err;
	return true;
}

void deleg_leave(struct deleg_state *hold)
{
	if (!hold->is_enabled)
		return;
	deleg_state_lock(hold);
	holder_leave(&hold->holder);
	deleg_state_unlock(hold);
}

bool deleg_write(struct deleg_state *hold, const struct deleg_write *write,
		 enum rfs_err *err)
{
	if (!hold->is_enabled)
		return false;
	const struct command command = {
		.op = COMMAND_WRITE,
		.ino = write->ino,
		.flags = write->drops_set_id ? COMMAND_KILLPRIV : 0,
		.offset = write->offset,
		.data = {write->data, write->bytes},
	};
	struct holder_change change = {.command = &command,
				       .appends = write->append};

	for (;;) {
		deleg_state_lock(hold);
		const enum holder_step step =
			try_change(hold, &change, holder_write);

		deleg_state_unlock(hold);
		if (step == HOLDER_DONE)
			*err = change.err;
		if (step != HOLDER_RESERVE)
			return step == HOLDER_DONE;
		deleg_acquire_room(hold, &change);
	}
}

void deleg_send_away(struct deleg_state *hold, uint64_t ino)
{
	if (!hold->is_enabled)
		return;
	deleg_state_lock(hold);
	holder_send_away(&hold->holder, deleg_state_now(hold), ino);
	deleg_state_unlock(hold);
}

void deleg_enter(struct deleg_state *hold, uint64_t ino)
{
	if (!hold->is_enabled)
		return;
	deleg_state_lock(hold);
	while (!holder_enter(&hold->holder))
		(void)deleg_state_wait(hold, INT64_MAX);
	if (holder_has(&hold->holder, deleg_state_now(hold), ino))
		deleg_obstacle_tell(hold, HOLDER_XATTR, ino);
	holder_send_away(&hold->holder, deleg_state_now(hold), ino);
	deleg_state_unlock(hold);
}

void deleg_disown(struct deleg_state *hold, uint64_t ino)
{
	if (!hold->is_enabled)
		return;
	deleg_state_lock(hold);
	holder_disown(&hold->holder, ino);
	deleg_state_unlock(hold);
}

/* --- reads --- */

static enum holder_lookup_step look_up(struct deleg_state *hold,
				       struct holder_lookup *lookup)
{
	enum holder_lookup_step step = HOLDER_LOOKUP_DONE;

	deleg_state_lock(hold);
	const struct holder_now now = deleg_state_now(hold);

	if (hold->holder.is_remote &&
	    holder_has(&hold->holder, now, lookup->dir) &&
	    !deleg_user_may(hold, lookup->dir, PERMISSIONS_SEARCH))
		lookup->err = RFS_ERR_ACCESS;
	else
		step = holder_lookup(&hold->holder, now, lookup);
	deleg_state_unlock(hold);
	return step;
}

bool deleg_lookup(struct deleg_state *hold, uint64_t dir, const char *name,
		  struct raftfs_attr *attr, enum rfs_err *err)
{
	if (!hold->is_enabled)
		return false;
	struct holder_lookup lookup = {.dir = dir, .name = name};
	enum holder_lookup_step step = look_up(hold, &lookup);

	if (step == HOLDER_LOOKUP_ATTR) {
		lookup.is_open = files_is_open(hold->files, lookup.ino);
		lookup.err =
			cache_getattr(hold->cache, lookup.ino, &lookup.attr);
		step = look_up(hold, &lookup);
	}
	if (step == HOLDER_LOOKUP_NAME) {
		lookup.err = cache_lookup(hold->cache, dir, name, &lookup.attr);
		step = look_up(hold, &lookup);
	}
	if (step == HOLDER_LOOKUP_AGAIN)
		lookup.err = orphans_look_again(
			cache_getattr(hold->cache, lookup.ino, &lookup.attr));
	if (step == HOLDER_LOOKUP_PLAIN)
		return false;
	*err = lookup.err;
	if (*err == RFS_ERR_OK)
		*attr = lookup.attr;
	return true;
}

bool deleg_getattr(struct deleg_state *hold, uint64_t ino,
		   struct raftfs_attr *attr)
{
	if (!hold->is_enabled)
		return false;
	deleg_state_lock(hold);
	const bool here =
		holder_getattr(&hold->holder, deleg_state_now(hold), ino, attr);

	deleg_state_unlock(hold);
	return here;
}

/* The tree, with the lock taken, if it has the inode's content. Else NULL. */
static struct deleg_tree *lock_tree(struct deleg_state *hold, uint64_t ino)
{
	if (!hold->is_enabled)
		return NULL;
	deleg_state_lock(hold);
	if (holder_has(&hold->holder, deleg_state_now(hold), ino))
		return hold->holder.tree;
	deleg_state_unlock(hold);
	return NULL;
}

bool deleg_has(struct deleg_state *hold, uint64_t ino)
{
	if (lock_tree(hold, ino) == NULL)
		return false;
	deleg_state_unlock(hold);
	return true;
}

bool deleg_permits(struct deleg_state *hold, uint64_t ino, uint32_t wanted,
		   enum rfs_err *err)
{
	if (lock_tree(hold, ino) == NULL)
		return false;
	*err = deleg_user_may(hold, ino, wanted) ? RFS_ERR_OK : RFS_ERR_ACCESS;
	deleg_state_unlock(hold);
	return true;
}

bool deleg_getxattr(struct deleg_state *hold, uint64_t ino, const char *name,
		    void *value, size_t bytes, size_t *got, enum rfs_err *err)
{
	struct deleg_tree *tree = lock_tree(hold, ino);

	if (tree == NULL)
		return false;
	const bool is_shown =
		strncmp(name, USER_XATTRS, strlen(USER_XATTRS)) != 0 ||
		deleg_user_may(hold, ino, PERMISSIONS_READ);

	*err = is_shown
		       ? deleg_tree_getxattr(tree, ino, name, value, bytes, got)
		       : RFS_ERR_ACCESS;
	deleg_state_unlock(hold);
	return true;
}

bool deleg_listxattr(struct deleg_state *hold, uint64_t ino, char *names,
		     size_t bytes, size_t *got, enum rfs_err *err)
{
	struct deleg_tree *tree = lock_tree(hold, ino);

	if (tree == NULL)
		return false;
	*err = deleg_tree_listxattr(tree, ino, names, bytes, got);
	deleg_state_unlock(hold);
	return true;
}

bool deleg_readlink(struct deleg_state *hold, uint64_t ino, char **target,
		    enum rfs_err *err)
{
	struct deleg_tree *tree = lock_tree(hold, ino);

	if (tree == NULL)
		return false;
	*err = deleg_tree_readlink(tree, ino, target);
	deleg_state_unlock(hold);
	return true;
}

bool deleg_read(struct deleg_state *hold, uint64_t ino, uint64_t offset,
		void *data, size_t bytes, size_t *got)
{
	struct deleg_tree *tree = lock_tree(hold, ino);

	if (tree == NULL)
		return false;
	const enum rfs_err err =
		deleg_tree_read(tree, ino, offset, data, bytes, got);

	deleg_state_unlock(hold);
	return err == RFS_ERR_OK;
}

bool deleg_list(struct deleg_state *hold, uint64_t dir,
		void (*each)(void *ctx, const struct raftfs_entry *entry),
		void *ctx)
{
	struct deleg_tree *tree = lock_tree(hold, dir);

	if (tree == NULL)
		return false;
	const enum rfs_err err = deleg_user_may(hold, dir, PERMISSIONS_READ)
					 ? deleg_tree_list(tree, dir, each, ctx)
					 : RFS_ERR_ACCESS;

	deleg_state_unlock(hold);
	return err == RFS_ERR_OK;
}

/* --- attributes in the kernel --- */

bool deleg_lend(struct deleg_state *hold, bool renew_only,
		struct raftfs_attr *attr)
{
	struct deleg_tree *tree =
		S_ISDIR(attr->mode) ? lock_tree(hold, attr->ino) : NULL;

	if (tree == NULL)
		return false;
	const bool lends = !renew_only ||
			   dir_attr_leases_may_renew(&hold->lent, attr->ino);

	if (lends) {
		dir_attr_leases_lend(&hold->lent, attr->ino);
		deleg_tree_getattr(tree, attr->ino, attr);
	}
	deleg_state_unlock(hold);
	return lends;
}

/* --- lost changes --- */

struct loss_cursor deleg_open_cursor(struct deleg_state *hold, uint64_t ino)
{
	if (!hold->is_enabled)
		return (struct loss_cursor){.ino = ino};
	deleg_state_lock(hold);
	const struct loss_cursor cursor =
		losses_open(&hold->holder.losses, ino);

	deleg_state_unlock(hold);
	return cursor;
}

enum rfs_err deleg_report(struct deleg_state *hold, struct loss_cursor *cursor)
{
	if (!hold->is_enabled)
		return RFS_ERR_OK;
	deleg_state_lock(hold);
	const enum rfs_err err = losses_report(&hold->holder.losses, cursor);

	deleg_state_unlock(hold);
	return err;
}

enum rfs_err deleg_check(struct deleg_state *hold,
			 const struct loss_cursor *cursor)
{
	if (!hold->is_enabled)
		return RFS_ERR_OK;
	deleg_state_lock(hold);
	const enum rfs_err err = losses_check(&hold->holder.losses, cursor);

	deleg_state_unlock(hold);
	return err;
}

void deleg_emptied(struct deleg_state *hold, uint64_t ino)
{
	if (!hold->is_enabled)
		return;
	deleg_state_lock(hold);
	losses_emptied(&hold->holder.losses, ino);
	deleg_state_unlock(hold);
}

uint64_t deleg_take_lost(struct deleg_state *hold)
{
	deleg_state_lock(hold);
	const uint64_t lost = losses_report_all(&hold->holder.losses);

	deleg_state_unlock(hold);
	return lost;
}

enum rfs_err deleg_may_rename(struct deleg_state *hold, uint64_t dir,
			      const char *name)
{
	struct raftfs_attr attr;
	enum rfs_err err;

	if (deleg_open_cursor(hold, LOSSES_ANY).count == 0)
		return RFS_ERR_OK;
	if (!deleg_lookup(hold, dir, name, &attr, &err))
		err = cache_lookup(hold->cache, dir, name, &attr);
	if (err != RFS_ERR_OK || !S_ISREG(attr.mode))
		return err;
	deleg_state_lock(hold);
	const bool lacks_data =
		losses_lacks_data(&hold->holder.losses, attr.ino);

	deleg_state_unlock(hold);
	return lacks_data ? RFS_ERR_HOLD_LOST : RFS_ERR_OK;
}
