/* Which operations a holder answers from its tree, and which the cluster must.
 */
#include "client/mount/core/holder_ops.h"

#include <sys/param.h>
#include <sys/stat.h>

#include "common/check.h"
#include "common/filetime.h"

#define WAITING_BYTES_MAX (16u * 1024 * 1024)
/* A remote mount has a limited time to send this much after a recall. */
#define REMOTE_WAITING_BYTES_MAX (4u * 1024 * 1024)

bool holder_has(struct holder *holder, struct holder_now now, uint64_t ino)
{
	uint64_t change;

	return holder_is_active(holder, now) &&
	       deleg_tree_place(holder->tree, ino, &change) == DELEG_TREE_HERE;
}

/* --- held changes --- */

/* Never the same twice, so that the order of changes shows. */
static int64_t next_ts_ns(struct holder *holder,
			  const struct holder_change *change)
{
	int64_t ts_ns = change->file_ns;

	if (ts_ns == 0)
		ts_ns = change->wall_ns;
	else if (ts_ns < holder->ts_ns - FILETIME_WRONG_NS)
		holder->ts_ns = 0; /* file time was stepped back */
	holder->ts_ns = MAX(ts_ns, holder->ts_ns + 1);
	return holder->ts_ns;
}

struct performance {
	struct holder *holder;
	const struct command *command;
	const uint64_t *change; /* the tree sets it before it calls back */
};

static void on_changed(void *ctx, uint64_t ino)
{
	const struct performance *performance = ctx;
	struct holder *holder = performance->holder;
	const bool is_data = performance->command->op == COMMAND_WRITE;

	losses_risk(&holder->losses,
		    (struct loss_risk){ino, *performance->change, is_data});
	if (holder->changed != NULL)
		holder->changed(holder->changed_ctx, ino);
}

/* A change that fails here did not happen, but the tree may be wrong. */
static enum holder_step perform(struct holder *holder, struct holder_now now,
				const struct command *command,
				struct holder_change *change)
{
	const bool makes =
		command->op >= COMMAND_CREATE && command->op <= COMMAND_SYMLINK;
	struct outchange out = {
		.command = command,
		.new_ino = makes ? holder->next_ino : 0,
		.ts_ns = next_ts_ns(holder, change),
		.raw_ns = now.raw_ns,
	};
	struct performance performance = {holder, command, &out.change};
	const struct deleg_tree_change what = {
		.command = command,
		.new_ino = out.new_ino,
		.ts_ns = out.ts_ns,
		.changed = on_changed,
		.ctx = &performance,
	};
	const bool was_full = outbox_has_full(&holder->outbox);

	holder->used_raw_ns = now.raw_ns;
	change->err =
		deleg_tree_do(holder->tree, &what, change->attr, &out.change);
	if (change->err == RFS_ERR_OK) {
		holder->next_ino += makes;
		holder->change = out.change;
		change->err = outbox_add(&holder->outbox, &out);
		if (change->err != RFS_ERR_OK)
			holder_begin_end(holder);
	} else if (deleg_tree_is_broken(holder->tree)) {
		holder_begin_end(holder);
	}
	if (!was_full && outbox_has_full(&holder->outbox))
		holder->effects |= HOLDER_FLUSH;
	return HOLDER_DONE;
}

static bool lacks_room(struct holder *holder, struct holder_now now)
{
	return holder_is_active(holder, now) &&
	       holder->outbox.bytes > (holder->is_remote
					       ? REMOTE_WAITING_BYTES_MAX
					       : WAITING_BYTES_MAX);
}

static bool lacks_reservation(struct holder *holder,
			      const struct command *command,
			      struct holder_change *change)
{
	change->number = holder->number;
	return deleg_tree_lacks_room(holder->tree, command, &change->lack);
}

void holder_reserve(const struct holder_change *change,
		    DistributedFs__FileRequest *request)
{
	const struct reservation *lack = &change->lack;

	request->op = DISTRIBUTED_FS__FILE_OP__OP_RESERVE;
	request->target_ino = change->number;
	request->flags =
		lack->kind == QUOTA_USAGE_USER ? COMMAND_QUOTA_USER : 0;
	request->cookie = lack->number;
	request->offset = lack->bytes;
	request->length = lack->files;
}

/* A reservation ends with its hold, also one whose answer was lost. */
void holder_reserve_heard(struct holder *holder, struct holder_change *change,
			  enum rfs_err err,
			  const DistributedFs__FileReply *reply)
{
	if (holder->number != change->number)
		return;
	change->is_unreserved = err != RFS_ERR_OK;
	if (err == RFS_ERR_OK)
		deleg_tree_add_room(holder->tree, &change->lack, reply->value);
	if (deleg_tree_is_broken(holder->tree))
		holder_begin_end(holder);
}

enum holder_step holder_change(struct holder *holder, struct holder_now now,
			       struct holder_change *change)
{
	enum deleg_tree_verdict verdict = DELEG_TREE_LEAVE;

	if (lacks_room(holder, now) || holder->acquirer_count > 0)
		return HOLDER_WAIT;
	if (holder->state == HOLDER_ACTIVE)
		verdict = deleg_tree_judge(holder->tree, change->command,
					   &change->dir);
	if (verdict == DELEG_TREE_DO &&
	    lacks_reservation(holder, change->command, change)) {
		if (!change->is_unreserved)
			return HOLDER_RESERVE;
		verdict = DELEG_TREE_CANNOT;
	}
	if (verdict == DELEG_TREE_DO)
		return holder->next_ino == holder->end_ino
			       ? HOLDER_NUMBERS
			       : perform(holder, now, change->command, change);
	if (verdict == DELEG_TREE_WANTS && !change->was_refused)
		return HOLDER_ACQUIRE;
	/* Something of it is held, so the tree would miss the change. */
	if (verdict != DELEG_TREE_LEAVE)
		holder_begin_end(holder);
	change->may_acquire =
		verdict == DELEG_TREE_LEAVE && !change->was_refused;
	holder->outside_count++;
	return HOLDER_OUTSIDE;
}

enum holder_step holder_write(struct holder *holder, struct holder_now now,
			      struct holder_change *change)
{
	struct command command = *change->command;
	struct raftfs_attr attr;

	if (lacks_room(holder, now))
		return HOLDER_WAIT;
	if (!holder_has(holder, now, command.ino))
		return HOLDER_OUTSIDE;
	if (change->appends) {
		deleg_tree_getattr(holder->tree, command.ino, &attr);
		command.offset = attr.size;
	}
	if (command.offset <= DELEG_TREE_FILE_BYTES_MAX &&
	    command.data.bytes <= DELEG_TREE_FILE_BYTES_MAX - command.offset &&
	    command.data.bytes <= OUTBOX_WRITE_BYTES_MAX) {
		if (!lacks_reservation(holder, &command, change))
			return perform(holder, now, &command, change);
		if (!change->is_unreserved)
			return HOLDER_RESERVE;
	}
	deleg_tree_send_away(holder->tree, command.ino);
	return HOLDER_OUTSIDE;
}

/* --- changes outside --- */

bool holder_enter(struct holder *holder)
{
	if (holder->acquirer_count > 0)
		return false;
	holder->outside_count++;
	return true;
}

void holder_leave(struct holder *holder)
{
	CHECK(holder->outside_count > 0);
	if (--holder->outside_count == 0 && holder->acquirer_count > 0)
		holder->effects |= HOLDER_WAKE;
}

void holder_send_away(struct holder *holder, struct holder_now now,
		      uint64_t ino)
{
	struct raftfs_attr attr;

	if (!holder_has(holder, now, ino))
		return;
	deleg_tree_getattr(holder->tree, ino, &attr);
	if (S_ISDIR(attr.mode))
		holder_begin_end(holder);
	else
		deleg_tree_send_away(holder->tree, ino);
}

void holder_disown(struct holder *holder, uint64_t ino)
{
	holder->disowned_count++;
	if (holder->tree != NULL)
		deleg_tree_disown(holder->tree, ino);
}

/* --- reads --- */

bool holder_getattr(struct holder *holder, struct holder_now now, uint64_t ino,
		    struct raftfs_attr *attr)
{
	const bool is_here = holder_has(holder, now, ino) ||
			     (holder->state == HOLDER_ACTIVE &&
			      deleg_tree_is_adopted(holder->tree, ino));

	if (is_here)
		deleg_tree_getattr(holder->tree, ino, attr);
	return is_here;
}

/* The name is not held, but its inode may be, with changes that the cluster's
 * answer lacks. */
static enum holder_lookup_step look_outside(const struct holder *holder,
					    struct holder_lookup *lookup)
{
	lookup->committed = holder->committed;
	return holder_is_settled(holder, holder->change) ? HOLDER_LOOKUP_PLAIN
							 : HOLDER_LOOKUP_NAME;
}

static enum holder_lookup_step look_here(struct holder *holder,
					 struct holder_now now,
					 struct holder_lookup *lookup)
{
	if (!holder_has(holder, now, lookup->dir))
		return look_outside(holder, lookup);
	lookup->err = deleg_tree_lookup(holder->tree, lookup->dir, lookup->name,
					&lookup->ino);
	if (lookup->err != RFS_ERR_OK ||
	    holder_getattr(holder, now, lookup->ino, &lookup->attr))
		return HOLDER_LOOKUP_DONE;
	const uint64_t needed = holder_change_of(holder, lookup->ino);

	lookup->number = holder->number;
	lookup->committed = MAX(needed, holder->committed);
	lookup->disowned_count = holder->disowned_count;
	return HOLDER_LOOKUP_ATTR;
}

/* The name is known here, the inode is in the cluster. Both answers count if
 * the hold lasted meanwhile. The attributes are adopted if nothing can have
 * changed them since the cluster answered (H4). */
static enum holder_lookup_step attr_heard(struct holder *holder,
					  struct holder_now now,
					  struct holder_lookup *lookup)
{
	uint64_t change;

	if (!holder_is_active(holder, now) ||
	    holder->number != lookup->number || lookup->err == RFS_ERR_NOENT)
		return look_outside(holder, lookup);
	if (lookup->err == RFS_ERR_OK && !lookup->is_open &&
	    holder->disowned_count == lookup->disowned_count &&
	    deleg_tree_place(holder->tree, lookup->ino, &change) ==
		    DELEG_TREE_AWAY &&
	    change <= lookup->committed)
		deleg_tree_adopt(holder->tree, &lookup->attr);
	return HOLDER_LOOKUP_DONE;
}

/* Changes that the answer lacks may also have been committed since. */
static enum holder_lookup_step name_heard(struct holder *holder,
					  struct holder_now now,
					  struct holder_lookup *lookup)
{
	if (lookup->err != RFS_ERR_OK)
		return HOLDER_LOOKUP_DONE;
	lookup->ino = lookup->attr.ino;
	if (holder_getattr(holder, now, lookup->ino, &lookup->attr))
		return HOLDER_LOOKUP_DONE;
	return holder->committed != lookup->committed ||
			       holder_is_behind(holder, lookup->ino)
		       ? HOLDER_LOOKUP_AGAIN
		       : HOLDER_LOOKUP_DONE;
}

enum holder_lookup_step holder_lookup(struct holder *holder,
				      struct holder_now now,
				      struct holder_lookup *lookup)
{
	if (lookup->step == HOLDER_LOOKUP_ATTR)
		lookup->step = attr_heard(holder, now, lookup);
	else if (lookup->step == HOLDER_LOOKUP_NAME)
		lookup->step = name_heard(holder, now, lookup);
	else
		lookup->step = look_here(holder, now, lookup);
	return lookup->step;
}
