/* The steps of an acquire as calls of libraftfs. The inode table keeps each
 * directory's count of recent changes. */
#include "client/mount/delegation/deleg_acquire.h"

#include <inttypes.h>

#include "client/lib/convert.h"
#include "common/os/log.h"
#include "storaged/core/op_table.h"

/* --- obstacles --- */

static const char *const reasons[DELEG_CORE_OBSTACLES] = {
	[DELEG_CORE_NOT_OFFERED] =
		"a node is down or runs an earlier release, or this mount on a "
		"node lacks root's rights",
	[DELEG_CORE_OLD_CLUSTER] =
		"a node is down or runs an earlier release, which allows no "
		"delegation with quotas, extended attributes or more than "
		"16384 names; upgrade all nodes",
	[DELEG_CORE_TOO_MANY_NAMES] = "the directory has more than 16384 names",
	[DELEG_CORE_COUNTING] = "a new quota is still counting the files that "
				"exist; this ends by itself",
	[DELEG_CORE_FOREIGN_FILE] =
		"a file in the directory is a hard link that "
		"counts for another quota; replace it by a copy",
	[DELEG_CORE_SHARED] =
		"another mount is using the directory, or this mount "
		"has lost a lock",
	[DELEG_CORE_DISK_FULL] = "the node's disk is full",
	[DELEG_CORE_QUOTA_FULL] = "a quota is nearly full; see raftfs quota",
	[DELEG_CORE_READ_ONLY] = "the nodes allow this client only to read",
	[DELEG_CORE_NO_ACCESS] =
		"the user may not read, write and search the directory",
	[DELEG_CORE_TOO_MANY_MOUNTS] =
		"too many mounts with this client's key hold "
		"directories; give each host a key of its own",
	[DELEG_CORE_XATTR] =
		"extended attributes and ACLs are set and removed by "
		"the cluster",
};

void deleg_acquire_log_obstacle(struct deleg_state *deleg,
				enum deleg_core_obstacle obstacle, uint64_t ino)
{
	const unsigned int bit = 1u << obstacle;

	if (reasons[obstacle] == NULL || (deleg->told_obstacles & bit))
		return;
	deleg->told_obstacles |= bit;
	log_notice("commit= has no effect on changes of inode %" PRIu64
		   ": %s (logged once)",
		   ino, reasons[obstacle]);
}

/* --- choosing --- */

/* The directory whose delegation would make such changes local; 0: none. */
static uint64_t dir_of(struct deleg_state *deleg, const struct command *command)
{
	if (op_class(command->op) == OP_CLASS_NAME)
		return command->ino;
	if ((command->set_mask & COMMAND_SET_SIZE) ||
	    files_is_open(deleg->files, command->ino))
		return 0;
	/* The kernel names no directory when it sets attributes. */
	struct inodes_entry *entry =
		inodes_lock_file(deleg->inodes, command->ino);

	if (entry == NULL)
		return 0;
	const uint64_t dir = entry->parent;

	inodes_unlock(deleg->inodes, entry);
	return dir;
}

uint64_t deleg_acquire_choose(struct deleg_state *deleg,
			      const struct command *command)
{
	const uint64_t dir = dir_of(deleg, command);
	struct inodes_entry *entry =
		dir != 0 ? inodes_lock_dir(deleg->inodes, dir) : NULL;

	if (entry == NULL)
		return 0;
	const bool pays = deleg_core_acquire_pays(
		&deleg->core, deleg_state_now(deleg), dir, &entry->dir.heat);

	inodes_unlock(deleg->inodes, entry);
	if (!pays || deleg->fs->shared->channel.node_stops)
		return 0;
	if (raftfs_keeps_files(deleg->fs))
		return dir;
	deleg_acquire_log_obstacle(deleg, DELEG_CORE_NOT_OFFERED, dir);
	return 0;
}

static void cool(struct deleg_state *deleg, uint64_t dir,
		 enum deleg_core_obstacle obstacle)
{
	const struct deleg_core_now now = deleg_state_now(deleg);
	struct inodes_entry *entry =
		dir != 0 ? inodes_lock_dir(deleg->inodes, dir) : NULL;

	if (entry == NULL)
		return;
	deleg_core_acquire_cool(&entry->dir.heat, now, obstacle);
	inodes_unlock(deleg->inodes, entry);
}

/* --- acquiring --- */

static void send_request(struct raftfs *fs, struct deleg_core_acquire *acquire,
			 struct call *call)
{
	struct deleg_core_answer answer = {.err = session_run(fs, call)};

	answer.reply = call->reply;
	answer.session = call->request.session;
	answer.session_ns = session_life_ns(fs);
	if (answer.err == RFS_ERR_OK)
		convert_stat(call->reply->attr, &answer.attr);
	deleg_core_acquire_heard(acquire, &answer);
}

static void read_page(struct deleg_state *deleg, struct raftfs *fs,
		      struct deleg_core_acquire *acquire)
{
	struct raftfs_page page;
	const enum rfs_err err =
		raftfs_readdir(fs, acquire->dir, acquire->cookie, true, &page);

	if (err == RFS_ERR_OK)
		cache_keep_page(deleg->cache, acquire->dir, &page);
	deleg_core_acquire_read(acquire, err, &page);
}

/* False: there is no more step. */
static bool take_step(struct deleg_state *deleg, struct raftfs *fs,
		      struct deleg_core_acquire *acquire)
{
	enum deleg_core_acquire_step step;
	struct call call;

	deleg_state_call_init(&call);
	deleg_state_lock(deleg);
	while ((step = deleg_core_acquire_next(
			&deleg->core, deleg_state_now(deleg), acquire,
			&call.request)) == DELEG_CORE_ACQUIRE_WAIT)
		(void)deleg_state_wait(deleg, INT64_MAX);
	deleg_state_unlock(deleg);
	if (step == DELEG_CORE_ACQUIRE_SEND)
		send_request(fs, acquire, &call);
	else if (step == DELEG_CORE_ACQUIRE_READ)
		read_page(deleg, fs, acquire);
	call_fini(&call);
	return step != DELEG_CORE_ACQUIRE_END;
}

bool deleg_acquire_take(struct deleg_state *deleg, struct raftfs *fs,
			uint64_t dir)
{
	struct deleg_core_acquire acquire;

	if (!flush_queue_start(&deleg->files->flushes, FLUSH_HELD))
		return false;
	deleg_state_lock(deleg);
	deleg_core_acquire_begin(&deleg->core, &acquire, dir);
	deleg_state_unlock(deleg);
	while (take_step(deleg, fs, &acquire))
		continue;
	deleg_state_lock(deleg);
	const struct deleg_core_now now = deleg_state_now(deleg);
	const uint64_t session =
		fs->shared->channel.node_stops ? 0 : raftfs_session(fs);
	const enum deleg_core_acquired acquired =
		deleg_core_acquire_end(&deleg->core, now, &acquire, session);

	/* HELD is for a moment, after a recall (remote_holds.h). */
	if (acquired == DELEG_CORE_REFUSED && acquire.err != RFS_ERR_HELD)
		cool(deleg, dir, acquire.obstacle);
	deleg_acquire_log_obstacle(deleg, acquire.obstacle, dir);
	deleg_state_unlock(deleg);
	for (size_t p = 0; p < acquire.page_count; p++)
		raftfs_page_free(&acquire.pages[p]);
	if (acquire.err != RFS_ERR_OK)
		log_debug("directory %llu cannot be held: %s",
			  (unsigned long long)dir, rfs_err_text(acquire.err));
	return acquired == DELEG_CORE_HELD;
}

void deleg_acquire_numbers(struct deleg_state *deleg, struct raftfs *fs)
{
	struct call call;

	deleg_state_call_init(&call);
	deleg_state_lock(deleg);
	deleg_core_acquire_numbers(&deleg->core, &call.request);
	deleg_state_unlock(deleg);
	const enum rfs_err err = session_run(fs, &call);

	deleg_state_lock(deleg);
	deleg_core_acquire_numbers_heard(&deleg->core, &call.request, err,
					 call.reply);
	deleg_state_unlock(deleg);
	call_fini(&call);
}

/* Without room, a change of names or attributes ends the delegation. The
 * directory is not taken again at once, so that the mount's other directories
 * stay delegated. */
void deleg_acquire_room(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_change *change)
{
	const struct command *command = change->command;
	struct call call;

	deleg_state_call_init(&call);
	deleg_core_reserve(change, &call.request);
	const enum rfs_err err = session_run(fs, &call);

	deleg_state_lock(deleg);
	deleg_core_reserve_heard(&deleg->core, change, err, call.reply);
	if (err == RFS_ERR_DQUOT)
		deleg_acquire_log_obstacle(deleg, DELEG_CORE_QUOTA_FULL,
					   command->ino);
	if (err == RFS_ERR_DQUOT && command->op != COMMAND_WRITE)
		cool(deleg, dir_of(deleg, command), DELEG_CORE_QUOTA_FULL);
	deleg_state_unlock(deleg);
	call_fini(&call);
}
