/* The steps of an acquire as calls of libraftfs. The inode table keeps each
 * directory's count of recent changes. */
#include "client/mount/delegation/deleg_acquire.h"

#include "client/lib/convert.h"
#include "client/mount/core/holder_acquire.h"
#include "client/mount/delegation/deleg_obstacle.h"
#include "common/os/log.h"

/* --- choosing --- */

/* The directory whose hold would make such changes local; 0: none. */
static uint64_t dir_of(struct deleg_state *hold, const struct command *command)
{
	if (command->op <= COMMAND_RENAME)
		return command->ino;
	if ((command->set_mask & COMMAND_SET_SIZE) ||
	    files_is_open(hold->files, command->ino))
		return 0;
	/* The kernel names no directory when it sets attributes. */
	struct inodes_entry *entry =
		inodes_lock_file(hold->inodes, command->ino);

	if (entry == NULL)
		return 0;
	const uint64_t dir = entry->parent;

	inodes_unlock(hold->inodes, entry);
	return dir;
}

uint64_t deleg_acquire_choose(struct deleg_state *hold,
			      const struct command *command)
{
	const uint64_t dir = dir_of(hold, command);
	struct inodes_entry *entry =
		dir != 0 ? inodes_lock_dir(hold->inodes, dir) : NULL;

	if (entry == NULL)
		return 0;
	const bool pays = holder_acquire_pays(
		&hold->holder, deleg_state_now(hold), dir, &entry->dir.heat);

	inodes_unlock(hold->inodes, entry);
	if (!pays || hold->fs->channel.node_stops)
		return 0;
	if (raftfs_keeps_files(hold->fs))
		return dir;
	deleg_obstacle_tell(hold, HOLDER_NOT_OFFERED, dir);
	return 0;
}

static void cool(struct deleg_state *hold, uint64_t dir,
		 enum holder_obstacle obstacle)
{
	const struct holder_now now = deleg_state_now(hold);
	struct inodes_entry *entry =
		dir != 0 ? inodes_lock_dir(hold->inodes, dir) : NULL;

	if (entry == NULL)
		return;
	holder_acquire_cool(&entry->dir.heat, now, obstacle);
	inodes_unlock(hold->inodes, entry);
}

/* --- acquiring --- */

static void send_request(struct raftfs *fs, struct holder_acquire *acquire,
			 struct call *call)
{
	struct holder_answer answer = {.err = session_run(fs, call)};

	answer.reply = call->reply;
	answer.session = call->request.session;
	answer.session_ns = session_life_ns(fs);
	if (answer.err == RFS_ERR_OK)
		convert_stat(call->reply->attr, &answer.attr);
	holder_acquire_heard(acquire, &answer);
}

static void read_page(struct deleg_state *hold, struct holder_acquire *acquire)
{
	struct raftfs_page page;
	const enum rfs_err err = raftfs_readdir(hold->fs, acquire->dir,
						acquire->cookie, true, &page);

	if (err == RFS_ERR_OK)
		cache_keep_page(hold->cache, acquire->dir, &page);
	holder_acquire_read(acquire, err, &page);
}

/* False: there is no more step. */
static bool take_step(struct deleg_state *hold, struct holder_acquire *acquire)
{
	enum holder_acquire_step step;
	struct call call;

	deleg_state_call_init(&call);
	deleg_state_lock(hold);
	while ((step = holder_acquire_next(&hold->holder, deleg_state_now(hold),
					   acquire, &call.request)) ==
	       HOLDER_ACQUIRE_WAIT)
		(void)deleg_state_wait(hold, INT64_MAX);
	deleg_state_unlock(hold);
	if (step == HOLDER_ACQUIRE_SEND)
		send_request(hold->fs, acquire, &call);
	else if (step == HOLDER_ACQUIRE_READ)
		read_page(hold, acquire);
	call_fini(&call);
	return step != HOLDER_ACQUIRE_END;
}

bool deleg_acquire_take(struct deleg_state *hold, uint64_t dir)
{
	struct holder_acquire acquire;

	if (!flush_queue_start(&hold->files->flushes, FLUSH_HELD))
		return false;
	deleg_state_lock(hold);
	holder_acquire_begin(&hold->holder, &acquire, dir);
	deleg_state_unlock(hold);
	while (take_step(hold, &acquire))
		continue;
	deleg_state_lock(hold);
	const struct holder_now now = deleg_state_now(hold);
	const uint64_t session =
		hold->fs->channel.node_stops ? 0 : raftfs_session(hold->fs);
	const enum holder_acquired acquired =
		holder_acquire_end(&hold->holder, now, &acquire, session);

	/* HELD is for a moment, after a recall (remote_holds.h). */
	if (acquired == HOLDER_REFUSED && acquire.err != RFS_ERR_HELD)
		cool(hold, dir, acquire.obstacle);
	deleg_obstacle_tell(hold, acquire.obstacle, dir);
	deleg_state_unlock(hold);
	for (size_t p = 0; p < acquire.page_count; p++)
		raftfs_page_free(&acquire.pages[p]);
	if (acquire.err != RFS_ERR_OK)
		log_debug("directory %llu cannot be held: %s",
			  (unsigned long long)dir, rfs_err_text(acquire.err));
	return acquired == HOLDER_HELD;
}

void deleg_acquire_numbers(struct deleg_state *hold)
{
	struct call call;

	deleg_state_call_init(&call);
	deleg_state_lock(hold);
	holder_acquire_numbers(&hold->holder, &call.request);
	deleg_state_unlock(hold);
	const enum rfs_err err = session_run(hold->fs, &call);

	deleg_state_lock(hold);
	holder_acquire_numbers_heard(&hold->holder, &call.request, err,
				     call.reply);
	deleg_state_unlock(hold);
	call_fini(&call);
}

/* Without room, a change of names or attributes ends the hold. The directory is
 * not taken again at once, so that the mount's other directories stay held. */
void deleg_acquire_room(struct deleg_state *hold, struct holder_change *change)
{
	const struct command *command = change->command;
	struct call call;

	deleg_state_call_init(&call);
	holder_reserve(change, &call.request);
	const enum rfs_err err = session_run(hold->fs, &call);

	deleg_state_lock(hold);
	holder_reserve_heard(&hold->holder, change, err, call.reply);
	if (err == RFS_ERR_DQUOT)
		deleg_obstacle_tell(hold, HOLDER_QUOTA_FULL, command->ino);
	if (err == RFS_ERR_DQUOT && command->op != COMMAND_WRITE)
		cool(hold, dir_of(hold, command), HOLDER_QUOTA_FULL);
	deleg_state_unlock(hold);
	call_fini(&call);
}
