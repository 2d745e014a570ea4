/* The one path of all changes. Read changes_serve() first. */
#include "client/mount/ops/changes.h"

#include <errno.h>

#include "client/lib/succession.h"
#include "client/mount/base/requests.h"
#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "client/mount/lease/own.h"
#include "client/mount/ops/dentries.h"
#include "client/mount/ops/holder_waits.h"
#include "client/mount/ops/reply.h"

/* --- commands that several operations use --- */

#define SAME_NUMBER(op)                                                        \
	_Static_assert((int)DISTRIBUTED_FS__FILE_OP__OP_##op ==                \
			       (int)COMMAND_##op,                              \
		       "one number")
SAME_NUMBER(CREATE);
SAME_NUMBER(MKDIR);
SAME_NUMBER(MKNOD);
_Static_assert((int)COMMAND_SET_MTIME_NOW == (int)RAFTFS_SET_MTIME_NOW, "mask");

struct command changes_make_command(fuse_req_t req, enum command_op op,
				    uint64_t parent, const char *name,
				    uint32_t mode)
{
	const struct fuse_ctx *ctx = fuse_req_ctx(req);
	const uint32_t masked = mode & ctx->umask & 0777;

	return (struct command){
		.op = op,
		.ino = parent,
		.name = name != NULL ? bytes_of_text(name) : (struct bytes){0},
		.flags = op == COMMAND_CREATE ? COMMAND_EXCL : 0,
		.mode = (op == COMMAND_MKNOD ? mode : mode & 07777) & ~masked,
		.masked = masked,
		.uid = ctx->uid,
		.gid = ctx->gid,
	};
}

enum rfs_err changes_make_at_node(struct change *change, struct raftfs *fs)
{
	const struct command *command = &change->command;
	const bool is_unnamed = command->op == COMMAND_MAKE_UNNAMED;
	const char *name = changes_string(command->name);
	const struct raftfs_new as = {
		.who = change->who,
		.mode = command->mode,
		.rdev = command->rdev,
		.exclusive = !is_unnamed || (command->flags & COMMAND_EXCL),
	};

	if (command->op == COMMAND_SYMLINK)
		return raftfs_symlink(fs, command->ino, name,
				      changes_string(command->data), &as,
				      &change->attr);
	return change_make(fs,
			   is_unnamed ? DISTRIBUTED_FS__FILE_OP__OP_MAKE_UNNAMED
				      : (DistributedFs__FileOp)command->op,
			   command->ino, name, command->masked, &as,
			   &change->attr);
}

/* A truncation by a user other than root drops the set-id bits, as in storaged.
 */
struct command changes_set_command(uint64_t ino, const struct change_set *set)
{
	const struct raftfs_attr *want = &set->want;
	const uint32_t mask = set->set;
	const bool drops = (mask & RAFTFS_SET_SIZE) && set->who.uid != 0;

	return (struct command){
		.op = COMMAND_SETATTR,
		.ino = ino,
		.flags = drops ? COMMAND_KILLPRIV : 0,
		.set_mask = mask,
		.mode = mask & RAFTFS_SET_MODE ? want->mode & 07777 : 0,
		.uid = mask & RAFTFS_SET_UID ? want->uid : 0,
		.gid = mask & RAFTFS_SET_GID ? want->gid : 0,
		.size_bytes = mask & RAFTFS_SET_SIZE ? want->size : 0,
		.atime_ns = mask & RAFTFS_SET_ATIME ? want->atime_ns : 0,
		.mtime_ns = mask & RAFTFS_SET_MTIME ? want->mtime_ns : 0,
	};
}

struct change_set changes_set_of(const struct change *change)
{
	const struct command *command = &change->command;

	return (struct change_set){
		.who = change->who,
		.want = {.mode = command->mode,
			 .uid = command->uid,
			 .gid = command->gid,
			 .size = command->size_bytes,
			 .atime_ns = command->atime_ns,
			 .mtime_ns = command->mtime_ns},
		.set = command->set_mask,
		.fence = change->open != NULL ? change->fence : 0,
		/* The kernel names a description only in ftruncate(2). */
		.by_descriptor = change->fi != NULL &&
				 change->kind->reply == CHANGE_REPLY_ATTR,
	};
}

/* --- the path --- */

/* A copy may take several commands, and an unnamed file cannot be found again.
 * Both can be repeated without harm. */
static enum rfs_err send_once(struct change *change)
{
	const enum command_op op = change->command.op;
	struct raftfs fs = session_noting(change->fs, &change->answer);

	change->is_at_node = true;
	if (op != COMMAND_COPY && op != COMMAND_MAKE_UNNAMED)
		fs.saved = change->saved;
	if (change->open == NULL)
		fs.fence = change->fence;
	return change->kind->at_node(change, &fs);
}

static enum rfs_err find_job_fence(struct change *change, bool is_exact)
{
	change->fence = 0;
	if (mountstate->holders.used == 0)
		return RFS_ERR_OK;
	return stops_fence(&change->mount->files.stops, change->fs, NULL,
			   caller_process(change->fs->asker.thread), is_exact,
			   &change->fence);
}

/* A change without a description first has the fence of any job's lock. If that
 * fence has refused the change, the lost lock may be another job's (F37). */
static enum rfs_err at_node(struct change *change)
{
	enum rfs_err err = send_once(change);

	if (err != RFS_ERR_IO || change->open != NULL || change->fence == 0 ||
	    !session_is_superseded(change->fs, change->fence))
		return err;
	err = find_job_fence(change, true);
	return err != RFS_ERR_OK ? err : send_once(change);
}

static struct deleg_origin origin_of(const struct change *change)
{
	struct locks *locks = &change->mount->locks;
	const uint64_t of_file = locks_session(locks, change->command.ino);
	const struct handle *handle =
		change->open != NULL ? change->open->object : NULL;

	return (struct deleg_origin){
		.fence = of_file != 0 ? of_file : change->fence,
		.is_background = change->fi != NULL && change->fi->writepage,
		.description = handle != NULL ? handle->number : 0,
		.request = change->saved,
	};
}

/* NULL: the change goes through no description, or makes one. */
static struct mountstate_open *description_of(const struct change *change)
{
	const enum change_reply reply = change->kind->reply;

	return change->fi == NULL || reply == CHANGE_REPLY_CREATE ||
			       reply == CHANGE_REPLY_OPEN
		       ? NULL
		       : opens_find(change->fi->fh);
}

enum rfs_err changes_unless_stopped(const struct change *change,
				    enum rfs_err err)
{
	if (change->open == NULL ||
	    (change->from_fi == NULL &&
	     stops_is_clear(&change->mount->files.stops, change->open)))
		return err;
	enum rfs_err stop = mount_check(change->req, change->fi, LOSS_USE);

	if (stop == RFS_ERR_OK)
		stop = mount_check(change->req, change->from_fi, LOSS_USE);
	return stop != RFS_ERR_OK ? stop : err;
}

static enum rfs_err delegation_or_node(struct change *change)
{
	struct deleg_state *deleg = &change->mount->deleg;
	const struct command *command = &change->command;
	const struct change_kind *kind = change->kind;
	enum rfs_err err;

	if (!deleg->is_enabled)
		return at_node(change);
	switch (kind->route) {
	case CHANGE_WRITE:
		return deleg_write(deleg, change->fs, command,
				   origin_of(change), &err)
			       ? err
			       : at_node(change);
	case CHANGE_NODE_ONLY:
		deleg_send_away(deleg, command->ino);
		return at_node(change);
	case CHANGE_UNNAMED:
		deleg_note_unnamed(deleg, change->fs, command->ino);
		return at_node(change);
	case CHANGE_NAMES:
	case CHANGE_ATTRIBUTES:
		if (deleg_change(deleg, change->fs, command, origin_of(change),
				 &change->attr, &err))
			return err;
		break;
	}
	err = at_node(change);
	deleg_leave(deleg);
	return err;
}

/* The write-back of a mapping has no caller. Most other callers are the
 * opener's main thread, which saves a system call. */
static pid_t process_of(const struct change *change)
{
	const struct mountstate_open *open = change->open;

	if (open == NULL)
		return 0;
	const pid_t thread = change->fs->asker.thread;

	return change->fi->writepage || thread == open->opener
		       ? open->opener
		       : caller_process(thread);
}

static bool has_entry(const struct change_kind *kind)
{
	return kind->reply == CHANGE_REPLY_ENTRY ||
	       kind->reply == CHANGE_REPLY_CREATE;
}

/* The lookup gives the ticket that the lost answer had. */
static enum rfs_err find_result(struct change *change, uint64_t ino)
{
	const struct command *command = &change->command;
	const enum change_reply reply = change->kind->reply;

	change->has_found = true;
	if (reply == CHANGE_REPLY_EMPTY || reply == CHANGE_REPLY_BYTES)
		return RFS_ERR_OK;
	if (!has_entry(change->kind))
		return mount_getattr(change->mount, change->fs, command->ino,
				     &change->attr);
	if (dentries_find(change->mount, change->fs, command->ino,
			  changes_string(command->name),
			  &change->attr) == RFS_ERR_OK &&
	    change->attr.ino == ino)
		return RFS_ERR_OK;
	return mount_getattr(change->mount, change->fs, ino, &change->attr);
}

/* P1: a request that is repeated after a crash may have had its effect. */
static enum rfs_err recover(struct change *change, bool *was_done)
{
	struct raftfs *fs = change->fs;

	if (change->saved == NULL)
		return RFS_ERR_OK;
	if (saved_call_state(change->saved) == SAVED_CALL_IN_FLIGHT)
		(void)succession_await(fs, session_limit_ns(fs));
	const enum saved_call_state state =
		succession_outcome(fs, change->saved);

	if (state != SAVED_CALL_DONE)
		return state == SAVED_CALL_UNDONE ? RFS_ERR_OK
						  : RFS_ERR_UNKNOWN;
	*was_done = true;
	const enum rfs_err err =
		find_result(change, checked_word_get(&change->saved->ino));

	if (err == RFS_ERR_TIMEDOUT && asker_will_repeat(&fs->asker))
		return err;
	return err == RFS_ERR_OK ? err : RFS_ERR_UNKNOWN;
}

/* A change relies on the locks of its file (F19) and of its process (F37).
 * The kernel gives the pages of a mapping only once, so they must not meet a
 * time limit here. Their fence is enough. */
enum rfs_err changes_find_fence(struct change *change)
{
	const struct mountstate_open *open = change->open;
	struct mount *mount = change->mount;

	if (open == NULL)
		return find_job_fence(change, false);
	if (mount->locks.count == 0 && mountstate->holders.used == 0)
		return RFS_ERR_OK;
	const bool may_wait = !change->fi->writepage;
	enum rfs_err err =
		may_wait ? locks_confirm(&mount->locks, change->fs, open->ino)
			 : RFS_ERR_OK;

	if (err != RFS_ERR_OK)
		return err;
	err = stops_fence(&mount->files.stops, change->fs, open,
			  change->process, may_wait, &change->fence);
	if (mount->locks.count == 0)
		return err;
	/* The session can end at any step. The file's error has precedence. */
	if (locks_have_ended(&mount->locks, open->ino)) {
		session_set_reason(FENCES_REASON);
		return RFS_ERR_IO;
	}
	if (change->fence == 0)
		change->fence = locks_session(&mount->locks, open->ino);
	return err;
}

static enum rfs_err run_steps(struct change *change, enum rfs_err err)
{
	const struct change_kind *kind = change->kind;
	bool was_done = false;
	const enum rfs_err unknown = recover(change, &was_done);

	change->open = description_of(change);
	change->process = process_of(change);
	err = changes_unless_stopped(change,
				     unknown != RFS_ERR_OK ? unknown : err);
	if (err == RFS_ERR_OK && !was_done && change->fs->asker.wait != NULL)
		err = mount_admit(change->req,
				  kind->reply == CHANGE_REPLY_OPEN);
	if (err == RFS_ERR_OK && !was_done)
		err = changes_find_fence(change);
	/* The names of a change that is done are not those that it expects. */
	if (err == RFS_ERR_OK && kind->prepare != NULL &&
	    !(was_done && kind->route == CHANGE_NAMES))
		err = kind->prepare(change);
	if (err == RFS_ERR_OK && !was_done)
		err = changes_unless_stopped(change,
					     delegation_or_node(change));
	return kind->finish != NULL ? kind->finish(change, err) : err;
}

enum rfs_err changes_repeat(struct change *change)
{
	change->is_at_node = false;
	answer_take(&change->answer, NULL);
	return delegation_or_node(change);
}

enum rfs_err changes_run_within(const struct change *outer,
				struct change *change)
{
	struct own own;

	change->req = outer->req;
	change->mount = outer->mount;
	change->fs = outer->fs;
	change->who = outer->who;
	if (!change->mount->leases.is_enabled)
		return run_steps(change, RFS_ERR_OK);
	enum rfs_err err =
		own_begin(&own, change->fs, &change->mount->leases,
			  &change->command, mount_request(change->req));

	err = run_steps(change, err);
	own_end(&own, err, &change->attr, NULL);
	own_replied(&own);
	return err;
}

/* Counts the inode that the reply gives to the kernel, and fills in *entry. */
static bool prepare_entry(const struct change *change,
			  struct fuse_entry_param *entry)
{
	struct mount *mount = change->mount;

	return reply_prepare_entry(mount, change->fs, change->command.ino,
				   &change->attr, mount->attr_timeout_s, entry);
}

/* False: the kernel did not get the entry or the description. */
static bool reply_success(const struct change *change,
			  const struct fuse_entry_param *entry)
{
	fuse_req_t req = change->req;

	switch (change->kind->reply) {
	case CHANGE_REPLY_ENTRY:
		return fuse_reply_entry(req, entry) == 0;
	case CHANGE_REPLY_CREATE:
		return fuse_reply_create(req, entry, change->fi) == 0;
	case CHANGE_REPLY_OPEN:
		return fuse_reply_open(req, change->fi) != -ENOENT;
	case CHANGE_REPLY_ATTR:
		reply_setattr(req, &change->attr, change->attr_timeout_s);
		break;
	case CHANGE_REPLY_BYTES:
		if (change->ends_direct_write)
			reply_direct_write(req, &change->command);
		else
			fuse_reply_write(req, (size_t)change->bytes);
		break;
	case CHANGE_REPLY_EMPTY:
		fuse_reply_err(req, 0);
		break;
	}
	return true;
}

void changes_serve(fuse_req_t req, struct change *change)
{
	const struct change_kind *kind = change->kind;
	struct mount *mount = mount_of(req);
	const struct request_info *request = mount_request(req);
	struct raftfs fs = mount_fs(req);
	const bool has_lease = mount->leases.is_enabled;
	const bool may_lock_dir =
		kind->route == CHANGE_NAMES || kind->route == CHANGE_ATTRIBUTES;
	enum rfs_err err = RFS_ERR_OK;
	struct fuse_entry_param entry;
	struct own own;

	change->req = req;
	change->mount = mount;
	change->fs = &fs;
	change->who = mount_who(req);
	change->saved = request->saved;
	/* The kernel gives the pages of a mapping only once. */
	if (change->fi != NULL && change->fi->writepage)
		fs.asker.wait = NULL;
	if (may_lock_dir)
		holder_waits_expect(req, change->command.ino);
	if (has_lease)
		err = own_begin(&own, &fs, &mount->leases, &change->command,
				request);
	err = run_steps(change, err);
	const bool is_opened =
		err == RFS_ERR_OK && (kind->reply == CHANGE_REPLY_CREATE ||
				      kind->reply == CHANGE_REPLY_OPEN);

	if (err == RFS_ERR_OK && has_entry(kind) &&
	    !prepare_entry(change, &entry))
		err = RFS_ERR_NOMEM;

	if (err == RFS_ERR_OK && has_entry(kind) &&
	    change->command.name.bytes > 0)
		dentries_note_name(mount, change->attr.ino,
				   changes_string(change->command.name));

	/* K12: the change ends before its reply, because the program's next
	 * request can overtake this thread. Its names end after the reply. */
	if (has_lease)
		own_end(&own, err, &change->attr, &entry);
	if (has_lease && err == RFS_ERR_OK &&
	    (has_entry(kind) || kind->reply == CHANGE_REPLY_ATTR))
		lend_note_told(&own.lend, &change->attr);
	if (change->has_found)
		entry.attr_timeout = entry.entry_timeout = 0;
	const bool restarts =
		may_lock_dir &&
		holder_waits_restart(req, &change->command,
				     kind->route == CHANGE_NAMES, err);
	const bool arrived = err == RFS_ERR_OK && reply_success(change, &entry);

	if (err != RFS_ERR_OK && !restarts)
		mount_reply(req, kind->name, change->command.ino, err);
	if (has_lease)
		own_replied(&own);

	if (!arrived && err == RFS_ERR_OK && has_entry(kind))
		inodes_forget(&mount->inodes, change->attr.ino, 1);
	if (!arrived && is_opened)
		mount_close(mount, &fs, change->attr.ino, change->fi->fh);
	change->fs = NULL;
}
