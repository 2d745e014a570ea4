/* Changes and looks, under the lock of the hold. */
#include "client/mount/delegation/deleg.h"

#include "client/lib/answer.h"
#include "client/lib/session.h"
#include "client/mount/file/orphans.h"
#include "client/mount/delegation/deleg_flush.h"
#include "client/mount/delegation/deleg_acquire.h"
#include "common/filetime.h"
#include "common/os/clock.h"
#include "common/units.h"

#define WAITING_BYTES_MAX (16u * 1024 * 1024)
#define GIVE_UP_NS	  (500 * NS_PER_MS) /* for the end of an empty hold */

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* Under the lock. */
static enum rfs_err settle_all(struct deleg_state *hold)
{
	return hold_settle(hold, hold->change, session_deadline_ns(hold->fs));
}

enum rfs_err holding_sync(struct deleg_state *hold)
{
	if (hold->commit_ns == 0)
		return RFS_ERR_OK;
	pthread_mutex_lock(&hold->lock);
	enum rfs_err err = settle_all(hold);

	pthread_mutex_unlock(&hold->lock);
	return err;
}

/* --- the way to the cluster: rules H3, H7 and H9 --- */

/* Reading needs pins, locks and access times, so they work after a loss. */
static bool changes_tree(const struct call *call)
{
	switch (call->request.op) {
	case OP(OPEN):
	case OP(RELEASE):
	case OP(LOCK):
	case OP(LOCK_BORROW):
	case OP(LOCK_RETURN):
	case OP(LOCK_RESET):
	case OP(ACCESSED):
		return false;
	default:
		return call->mutation;
	}
}

/* The last change that the cluster must have before this call. */
static uint64_t needed_by(struct deleg_state *hold, const struct call *call)
{
	const DistributedFs__FileRequest *request = &call->request;

	if (call->mutation || request->ino == 0 || request->op == OP(STATFS))
		return hold->change;
	return deleg_state_change_of(hold, request->ino);
}

static enum rfs_err before_call(void *ctx, const struct call *call)
{
	struct deleg_state *hold = ctx;

	pthread_mutex_lock(&hold->lock);
	const uint64_t losses = hold->failures.count;
	enum rfs_err err =
		hold_settle(hold, needed_by(hold, call), call->deadline_ns);

	/* A loss during the wait counts also if an fsync has reported it. */
	if (changes_tree(call) &&
	    (hold->lost_changes > 0 || hold->failures.count != losses))
		err = RFS_ERR_HOLD_LOST;
	pthread_mutex_unlock(&hold->lock);
	return err;
}

static bool is_behind(void *ctx, uint64_t ino)
{
	struct deleg_state *hold = ctx;

	pthread_mutex_lock(&hold->lock);
	const bool behind =
		!deleg_state_is_settled(hold, deleg_state_change_of(hold, ino));

	pthread_mutex_unlock(&hold->lock);
	return behind;
}

/* --- beginning and end --- */

void deleg_init(struct deleg_state *hold, struct cache *cache,
		struct files *files, int64_t commit_ns)
{
	deleg_state_init(hold, cache, files, commit_ns);
	if (commit_ns == 0)
		return;
	hold->fs->before_ctx = hold;
	hold->fs->before_call = before_call;
	hold->fs->is_behind = is_behind;
}

bool deleg_give_up(struct deleg_state *hold)
{
	pthread_mutex_lock(&hold->lock);
	deleg_state_begin_end(hold);
	const bool sent = settle_all(hold) == RFS_ERR_OK;
	const int64_t end_raw_ns = clock_raw_ns() + GIVE_UP_NS;

	while (hold->state == HOLD_ENDING && deleg_state_wait(hold, end_raw_ns))
		;
	pthread_mutex_unlock(&hold->lock);
	return sent;
}

bool deleg_finish(struct deleg_state *hold)
{
	pthread_mutex_lock(&hold->lock);
	const uint64_t failures = hold->failures.count;

	hold->stopping = true;
	pthread_cond_broadcast(&hold->changed);
	while (!outbox_is_empty(&hold->outbox))
		pthread_cond_wait(&hold->changed, &hold->lock);
	const bool sent = hold->failures.count == failures;

	pthread_mutex_unlock(&hold->lock);
	return sent;
}

void deleg_stop(struct deleg_state *hold)
{
	if (hold->commit_ns != 0)
		deleg_flush_stop(hold);
}

/* --- changes --- */

/* Never the same twice, so that the order of changes shows. */
static int64_t next_ts_ns(struct deleg_state *hold)
{
	int64_t ts_ns = nodepages_file_ns(&hold->cache->pages);

	if (ts_ns == 0)
		ts_ns = clock_wall_ns();
	else if (ts_ns < hold->ts_ns - FILETIME_WRONG_NS)
		hold->ts_ns = 0; /* file time was stepped back */
	if (ts_ns <= hold->ts_ns)
		ts_ns = hold->ts_ns + 1;
	hold->ts_ns = ts_ns;
	return ts_ns;
}

static void on_changed(void *lent, uint64_t ino)
{
	dir_attr_leases_changed(lent, ino);
}

/* Carry it out. What fails here did not happen, but the copy may be wrong. */
static enum rfs_err perform(struct deleg_state *hold,
			    const struct command *command,
			    struct raftfs_attr *attr)
{
	const bool makes =
		command->op >= COMMAND_CREATE && command->op <= COMMAND_SYMLINK;
	const struct deleg_tree_change what = {
		.command = command,
		.new_ino = makes ? hold->next_ino : 0,
		.ts_ns = next_ts_ns(hold),
		.changed = on_changed,
		.ctx = &hold->lent,
	};
	struct outchange change = {
		.command = command,
		.new_ino = what.new_ino,
		.ts_ns = what.ts_ns,
		.raw_ns = clock_raw_ns(),
	};

	hold->used_raw_ns = change.raw_ns;
	enum rfs_err err = heldtree_do(hold->tree, &what, attr, &change.change);

	if (err == RFS_ERR_OK) {
		hold->next_ino += makes;
		hold->change = change.change;
		err = outbox_add(&hold->outbox, &change);
		if (err != RFS_ERR_OK)
			deleg_state_begin_end(hold);
	} else if (deleg_tree_is_broken(hold->tree)) {
		deleg_state_begin_end(hold);
	}
	if (outbox_has_full(&hold->outbox))
		pthread_cond_broadcast(&hold->changed);
	return err;
}

enum step { LEAVE, DONE, TAKE, NUMBERS };

/* Something of it is held, and stands in the way of doing it outside. */
static enum step leave_after_end(struct deleg_state *hold)
{
	deleg_state_begin_end(hold);
	return LEAVE;
}

static void await_room(struct deleg_state *hold)
{
	while (hold->outbox.bytes > WAITING_BYTES_MAX &&
	       deleg_state_is_active(hold))
		(void)deleg_state_wait(hold, deleg_lease_end_ns(&hold->lease));
}

static enum step try(struct deleg_state *hold, const struct command *command,
		     struct raftfs_attr *attr, enum rfs_err *err, uint64_t *dir)
{
	const uint64_t refused = *dir;
	enum deleg_tree_verdict verdict = DELEG_TREE_LEAVE;

	await_room(hold);
	if (deleg_state_is_active(hold))
		verdict = deleg_tree_judge(hold->tree, command, dir);
	if (verdict == DELEG_TREE_DO) {
		if (hold->next_ino == hold->end_ino)
			return NUMBERS;
		*err = perform(hold, command, attr);
		return DONE;
	}
	if (verdict == DELEG_TREE_CANNOT ||
	    (verdict == DELEG_TREE_WANTS && refused != 0))
		return leave_after_end(hold);
	if (verdict == DELEG_TREE_WANTS)
		return TAKE;
	*dir = refused == 0 ? deleg_acquire_choose(hold, command) : 0;
	return *dir != 0 ? TAKE : LEAVE;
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
	uint64_t dir = 0;

	if (hold->commit_ns == 0)
		return false;
	*err = check(command);
	if (*err != RFS_ERR_OK)
		return true;
	for (;;) {
		pthread_rwlock_rdlock(&hold->outside);
		pthread_mutex_lock(&hold->lock);
		enum step step = try(hold, command, attr, err, &dir);

		pthread_mutex_unlock(&hold->lock);
		if (step == LEAVE)
			return false;
		pthread_rwlock_unlock(&hold->outside);
		if (step == DONE) {
			answer_take(NULL); /* the cluster has said nothing */
			return true;
		}
		if (step == NUMBERS)
			deleg_acquire_numbers(hold);
		else if (deleg_acquire_take(hold, dir))
			dir = 0;
	}
}

void deleg_leave(struct deleg_state *hold)
{
	if (hold->commit_ns != 0)
		pthread_rwlock_unlock(&hold->outside);
}

/* Under the lock. */
static enum deleg_tree_place place_of(struct deleg_state *hold, uint64_t ino,
				      uint64_t *change)
{
	*change = 0;
	return deleg_state_is_active(hold)
		       ? deleg_tree_place(hold->tree, ino, change)
		       : DELEG_TREE_OUTSIDE;
}

bool deleg_write(struct deleg_state *hold, const struct deleg_write *write,
		 enum rfs_err *err)
{
	struct command command = {
		.op = COMMAND_WRITE,
		.ino = write->ino,
		.flags = write->drops_set_id ? COMMAND_KILLPRIV : 0,
		.offset = write->offset,
		.data = {write->data, write->bytes},
	};
	struct raftfs_attr attr;
	uint64_t change;
	bool here;

	if (hold->commit_ns == 0)
		return false;
	pthread_mutex_lock(&hold->lock);
	await_room(hold);
	here = place_of(hold, write->ino, &change) == DELEG_TREE_HERE;
	if (here && write->append) {
		deleg_tree_getattr(hold->tree, write->ino, &attr);
		command.offset = attr.size;
	}
	if (here &&
	    (command.offset > DELEG_TREE_FILE_BYTES_MAX ||
	     write->bytes > DELEG_TREE_FILE_BYTES_MAX - command.offset ||
	     write->bytes > OUTBOX_WRITE_BYTES_MAX)) {
		deleg_tree_send_away(hold->tree, write->ino);
		here = false;
	}
	if (here)
		*err = perform(hold, &command, NULL);
	pthread_mutex_unlock(&hold->lock);
	return here;
}

void deleg_send_away(struct deleg_state *hold, uint64_t ino)
{
	struct raftfs_attr attr;
	uint64_t change;

	if (hold->commit_ns == 0)
		return;
	pthread_mutex_lock(&hold->lock);
	if (place_of(hold, ino, &change) == DELEG_TREE_HERE) {
		deleg_tree_getattr(hold->tree, ino, &attr);
		if (S_ISDIR(attr.mode))
			(void)leave_after_end(hold);
		else
			deleg_tree_send_away(hold->tree, ino);
	}
	pthread_mutex_unlock(&hold->lock);
}

void deleg_enter(struct deleg_state *hold, uint64_t ino)
{
	if (hold->commit_ns == 0)
		return;
	pthread_rwlock_rdlock(&hold->outside);
	deleg_send_away(hold, ino);
}

void deleg_disown(struct deleg_state *hold, uint64_t ino)
{
	if (hold->commit_ns == 0)
		return;
	pthread_mutex_lock(&hold->lock);
	hold->disowned_count++;
	if (hold->tree != NULL)
		deleg_tree_disown(hold->tree, ino);
	pthread_mutex_unlock(&hold->lock);
}

/* --- looks --- */

/* Under the lock. */
static bool is_here(struct deleg_state *hold, uint64_t ino)
{
	uint64_t change;

	return place_of(hold, ino, &change) == DELEG_TREE_HERE;
}

/* The same for its attributes alone. */
static bool has_attributes(struct deleg_state *hold, uint64_t ino)
{
	return is_here(hold, ino) || (hold->state == HOLD_ACTIVE &&
				      deleg_tree_is_adopted(hold->tree, ino));
}

/* The name is known here, the inode is in the cluster. What both said counts if
 * the hold lasted meanwhile. The attributes are adopted if nothing can have
 * changed them since the cluster answered (H4). */
static bool look_away(struct deleg_state *hold, uint64_t number, uint64_t ino,
		      struct raftfs_attr *attr, enum rfs_err *err)
{
	const uint64_t needed = deleg_state_change_of(hold, ino);
	const uint64_t committed =
		needed > hold->committed ? needed : hold->committed;
	const uint64_t disowned_count = hold->disowned_count;
	uint64_t change;

	pthread_mutex_unlock(&hold->lock);
	const bool is_open = files_is_open(hold->files, ino);

	*err = cache_getattr(hold->cache, ino, attr);
	pthread_mutex_lock(&hold->lock);
	if (!deleg_state_is_active(hold) || hold->number != number)
		return false;
	if (*err == RFS_ERR_OK && !is_open &&
	    hold->disowned_count == disowned_count &&
	    deleg_tree_place(hold->tree, ino, &change) == DELEG_TREE_AWAY &&
	    change <= committed)
		deleg_tree_adopt(hold->tree, attr);
	return *err != RFS_ERR_NOENT;
}

static bool lookup(struct deleg_state *hold, uint64_t dir, const char *name,
		   struct raftfs_attr *attr, enum rfs_err *err)
{
	uint64_t ino;

	if (!is_here(hold, dir))
		return false;
	const uint64_t number = hold->number;

	*err = heldtree_lookup(hold->tree, dir, name, &ino);
	if (*err != RFS_ERR_OK)
		return true;
	if (!has_attributes(hold, ino))
		return look_away(hold, number, ino, attr, err);
	deleg_tree_getattr(hold->tree, ino, attr);
	return true;
}

/* The name is not held, but its inode may be, with changes that the answer
 * lacks. They may also have been committed since. */
static enum rfs_err lookup_outside(struct deleg_state *hold, uint64_t dir,
				   const char *name, struct raftfs_attr *attr)
{
	const uint64_t committed = hold->committed;

	pthread_mutex_unlock(&hold->lock);
	enum rfs_err err = cache_lookup(hold->cache, dir, name, attr);

	pthread_mutex_lock(&hold->lock);
	if (err != RFS_ERR_OK)
		return err;
	if (has_attributes(hold, attr->ino)) {
		deleg_tree_getattr(hold->tree, attr->ino, attr);
	} else if (hold->committed != committed ||
		   !deleg_state_is_settled(
			   hold, deleg_state_change_of(hold, attr->ino))) {
		pthread_mutex_unlock(&hold->lock);
		err = orphans_look_again(
			cache_getattr(hold->cache, attr->ino, attr));
		pthread_mutex_lock(&hold->lock);
	}
	return err;
}

bool deleg_lookup(struct deleg_state *hold, uint64_t dir, const char *name,
		  struct raftfs_attr *attr, enum rfs_err *err)
{
	if (hold->commit_ns == 0)
		return false;
	pthread_mutex_lock(&hold->lock);
	bool known = lookup(hold, dir, name, attr, err);

	if (!known && !deleg_state_is_settled(hold, hold->change)) {
		*err = lookup_outside(hold, dir, name, attr);
		known = true;
	}
	pthread_mutex_unlock(&hold->lock);
	return known;
}

bool deleg_getattr(struct deleg_state *hold, uint64_t ino,
		   struct raftfs_attr *attr)
{
	if (hold->commit_ns == 0)
		return false;
	pthread_mutex_lock(&hold->lock);
	bool here = has_attributes(hold, ino);

	if (here)
		deleg_tree_getattr(hold->tree, ino, attr);
	pthread_mutex_unlock(&hold->lock);
	return here;
}

/* An inode that gets an extended attribute is sent away. */
bool deleg_lacks_xattrs(struct deleg_state *hold, uint64_t ino)
{
	return deleg_has(hold, ino);
}

bool deleg_has(struct deleg_state *hold, uint64_t ino)
{
	if (hold->commit_ns == 0)
		return false;
	pthread_mutex_lock(&hold->lock);
	bool here = is_here(hold, ino);

	pthread_mutex_unlock(&hold->lock);
	return here;
}

bool deleg_readlink(struct deleg_state *hold, uint64_t ino, char **target,
		    enum rfs_err *err)
{
	if (hold->commit_ns == 0)
		return false;
	pthread_mutex_lock(&hold->lock);
	bool here = is_here(hold, ino);

	if (here)
		*err = heldtree_readlink(hold->tree, ino, target);
	pthread_mutex_unlock(&hold->lock);
	return here;
}

bool deleg_read(struct deleg_state *hold, uint64_t ino, uint64_t offset,
		void *data, size_t bytes, size_t *got)
{
	if (hold->commit_ns == 0)
		return false;
	pthread_mutex_lock(&hold->lock);
	bool here = is_here(hold, ino) &&
		    heldtree_read(hold->tree, ino, offset, data, bytes, got) ==
			    RFS_ERR_OK;

	pthread_mutex_unlock(&hold->lock);
	return here;
}

bool deleg_list(struct deleg_state *hold, uint64_t dir,
		void (*each)(void *ctx, const struct raftfs_entry *entry),
		void *ctx)
{
	if (hold->commit_ns == 0)
		return false;
	pthread_mutex_lock(&hold->lock);
	bool here = is_here(hold, dir) &&
		    deleg_tree_list(hold->tree, dir, each, ctx) == RFS_ERR_OK;

	pthread_mutex_unlock(&hold->lock);
	return here;
}

/* --- attributes in the kernel --- */

bool deleg_lend(struct deleg_state *hold, bool renew_only,
		struct raftfs_attr *attr)
{
	uint64_t change;

	if (hold->commit_ns == 0 || !S_ISDIR(attr->mode))
		return false;
	pthread_mutex_lock(&hold->lock);
	const bool lends =
		place_of(hold, attr->ino, &change) == DELEG_TREE_HERE &&
		(!renew_only ||
		 dir_attr_leases_may_renew(&hold->lent, attr->ino));

	if (lends) {
		dir_attr_leases_lend(&hold->lent, attr->ino);
		deleg_tree_getattr(hold->tree, attr->ino, attr);
	}
	pthread_mutex_unlock(&hold->lock);
	return lends;
}

/* --- what was lost --- */

uint64_t deleg_tell_from_now(struct deleg_state *hold)
{
	if (hold->commit_ns == 0)
		return 0;
	pthread_mutex_lock(&hold->lock);
	uint64_t told = hold->failures.count;

	pthread_mutex_unlock(&hold->lock);
	return told;
}

enum rfs_err holding_report(struct deleg_state *hold, uint64_t *told, bool take)
{
	if (hold->commit_ns == 0)
		return RFS_ERR_OK;
	pthread_mutex_lock(&hold->lock);
	enum rfs_err err = take ? errseq_take(&hold->failures, told)
				: errseq_look(&hold->failures, *told);

	if (take && deleg_state_take_lost(hold) > 0)
		err = RFS_ERR_HOLD_LOST;
	pthread_mutex_unlock(&hold->lock);
	return err;
}

enum rfs_err holding_may_write(struct deleg_state *hold, const uint64_t *told)
{
	if (hold->commit_ns == 0)
		return RFS_ERR_OK;
	pthread_mutex_lock(&hold->lock);
	enum rfs_err err = hold->lost_changes > 0
				   ? RFS_ERR_HOLD_LOST
				   : errseq_look(&hold->failures, *told);

	pthread_mutex_unlock(&hold->lock);
	return err;
}

uint64_t deleg_take_lost(struct deleg_state *hold)
{
	pthread_mutex_lock(&hold->lock);
	const uint64_t lost = deleg_state_take_lost(hold);

	pthread_mutex_unlock(&hold->lock);
	return lost;
}
