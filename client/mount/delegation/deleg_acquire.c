/* The steps of an acquire as calls of libraftfs. The inode table keeps each
 * directory's count of recent changes. */
#include "client/mount/delegation/deleg_acquire.h"

#include <inttypes.h>
#include <unistd.h>

#include "client/lib/convert.h"
#include "client/lib/look.h"
#include "client/mount/base/caller.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/pastino.h"

#define SOON_US	   10000u
#define DESCENT_NS (500 * NS_PER_MS)

/* --- obstacles --- */

static const char *const reasons[DELEG_CORE_OBSTACLES] = {
	[DELEG_CORE_NOT_OFFERED] =
		"the node refuses it; a mount on a node needs root's rights",
	[DELEG_CORE_TOO_MANY_NAMES] =
		"the directory has more than 16384 names; one with up to "
		"131072 is held after more changes",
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
};

/* Call with deleg->lock held. Logs why -o commit has no effect on the inode,
 * each reason once in the life of the mount. MOUNT.md lists the reasons. */
static void deleg_acquire_log_obstacle(struct deleg_state *deleg,
				       enum deleg_core_obstacle obstacle,
				       uint64_t ino)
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

/* The inode itself if it is a directory, else the one in which the kernel got
 * it last; 0: not known. */
static uint64_t dir_of(struct deleg_state *deleg, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_file(deleg->inodes, ino);

	if (entry == NULL)
		return ino;
	const uint64_t dir = entry->parent;

	inodes_unlock(deleg->inodes, entry);
	return dir;
}

static void find_path(struct inodes *inodes, uint64_t dir,
		      struct deleg_path *path)
{
	struct inodes_entry *entry;

	while (dir != 0 && path->count < DELEG_PATH_MAX &&
	       (entry = inodes_lock_dir(inodes, dir)) != NULL) {
		path->dirs[path->count++] = dir;
		dir = entry != &inodes->root ? entry->parent : 0;
		inodes_unlock(inodes, entry);
	}
}

/* A program that only lists a directory has closed it before its changes. */
static bool is_inside(struct inodes *inodes, pid_t thread, uint64_t dir)
{
	struct inodes_entry *entry = inodes_lock_dir(inodes, dir);

	if (entry == NULL)
		return false;
	const bool has = thread != 0 && entry->dir.opener == thread &&
			 clock_raw_ns() < entry->dir.opened_raw_ns + DESCENT_NS;

	inodes_unlock(inodes, entry);
	return has;
}

/* chmod -R changes a directory before it opens it. */
static uint32_t count_descended(struct inodes *inodes, pid_t thread,
				const struct deleg_core_visit *visit)
{
	const struct deleg_path *path = &visit->path;
	uint32_t count = visit->command->op == COMMAND_SETATTR &&
			 visit->command->ino == path->dirs[0];

	if (path->count == 0 || !deleg_core_acquire_is_upkeep(visit))
		return 0;
	while (count < path->count &&
	       is_inside(inodes, thread, path->dirs[count]))
		count++;
	return count;
}

static bool pays(struct deleg_state *deleg, pid_t thread,
		 const struct deleg_core_change *change,
		 struct deleg_core_goal *goal)
{
	const struct command *command = change->command;
	struct deleg_core_visit visit = {
		.command = command,
		.description = change->origin.description,
		.path.process = caller_process(thread),
		.thread = thread,
		.is_open = files_is_open(deleg->files, command->ino)};

	find_path(deleg->inodes, goal->ino, &visit.path);
	visit.path.descended = count_descended(deleg->inodes, thread, &visit);
	struct inodes_entry *entry =
		visit.path.count > 0 ? inodes_lock_dir(deleg->inodes, goal->ino)
				     : NULL;

	if (entry == NULL)
		return false;
	visit.heat = &entry->dir.heat;
	const bool does = deleg_core_acquire_pays(
		&deleg->core, deleg_state_now(deleg), &visit, goal);

	inodes_unlock(deleg->inodes, entry);
	if (visit.path.descended > 0 && goal->levels > 0)
		deleg->walker = thread;
	return does;
}

bool deleg_acquire_choose(struct deleg_state *deleg, pid_t thread,
			  struct deleg_core_change *change,
			  enum deleg_core_step step,
			  struct deleg_core_goal *goal)
{
	const bool is_needed = step == DELEG_CORE_ACQUIRE;
	const uint64_t dir = dir_of(deleg, is_needed ? change->wanted
						     : change->command->ino);

	*goal = (struct deleg_core_goal){.ino = dir};
	const bool does_pay = pays(deleg, thread, change, goal);

	/* The target of a link may have left that directory. */
	if (is_needed) {
		change->was_refused =
			dir == 0 || deleg_core_has(&deleg->core,
						   deleg_state_now(deleg), dir);
		return !change->was_refused;
	}
	return does_pay && !deleg->fs->shared->channel.node_stops;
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
	/* The successor of an owner or of a pod must not wait longer. */
	call->request.guards =
		call->request.stops && !owner_is_guarded(&fs->shared->owner);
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
	const enum rfs_err err = raftfs_readdir(fs, acquire->goal.ino,
						acquire->cookie, true, &page);

	if (err == RFS_ERR_OK)
		cache_keep_page(deleg->cache, acquire->goal.ino, &page);
	deleg_core_acquire_read(acquire, err, &page);
}

static void probe(struct deleg_state *deleg, struct raftfs *fs,
		  struct deleg_core_acquire *acquire)
{
	struct raftfs_page page = {.reply = NULL};
	struct deleg_core_answer answer = {
		.err = look_held_page(fs, acquire->goal.ino, acquire->number,
				      &page)};

	answer.reply = page.reply;
	if (answer.err == RFS_ERR_OK)
		convert_stat(answer.reply->attr, &answer.attr);
	if (deleg_core_acquire_probed(acquire, &answer)) {
		cache_keep_page(deleg->cache, acquire->goal.ino, &page);
		deleg_core_acquire_read(acquire, RFS_ERR_OK, &page);
	} else if (answer.err == RFS_ERR_OK) {
		raftfs_page_free(&page);
	}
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
	call.mutation = call.first = step == DELEG_CORE_ACQUIRE_SEND;
	if (step == DELEG_CORE_ACQUIRE_SEND || step == DELEG_CORE_ACQUIRE_ASK)
		send_request(fs, acquire, &call);
	else if (step == DELEG_CORE_ACQUIRE_PROBE)
		probe(deleg, fs, acquire);
	else if (step == DELEG_CORE_ACQUIRE_READ)
		read_page(deleg, fs, acquire);
	call_fini(&call);
	return step != DELEG_CORE_ACQUIRE_END;
}

static enum deleg_core_acquired
take(struct deleg_state *deleg, struct raftfs *fs, struct deleg_core_goal goal)
{
	struct deleg_core_acquire acquire;

	deleg_state_lock(deleg);
	deleg_core_acquire_begin(&deleg->core, &acquire, goal);
	deleg_state_unlock(deleg);
	while (take_step(deleg, fs, &acquire))
		continue;
	deleg_state_lock(deleg);
	const struct deleg_core_now now = deleg_state_now(deleg);
	const uint64_t session =
		fs->shared->channel.node_stops ? 0 : session_valid(fs);
	const enum deleg_core_acquired acquired =
		deleg_core_acquire_end(&deleg->core, now, &acquire, session);

	if (acquired == DELEG_CORE_REFUSED && !goal.only_asks)
		cool(deleg, goal.ino, acquire.obstacle);
	deleg_acquire_log_obstacle(deleg, acquire.obstacle, goal.ino);
	deleg_state_unlock(deleg);
	for (size_t p = 0; p < acquire.page_count; p++)
		raftfs_page_free(&acquire.pages[p]);
	if (acquire.err != RFS_ERR_OK)
		log_debug("inode %" PRIu64 " cannot be held: %s", goal.ino,
			  rfs_err_text(acquire.err));
	return acquired;
}

bool deleg_acquire_take(struct deleg_state *deleg, struct raftfs *fs,
			struct deleg_core_goal goal)
{
	enum deleg_core_acquired acquired;

	if (!flush_queue_start(&deleg->files->flushes, FLUSH_HELD))
		return false;
	while ((acquired = take(deleg, fs, goal)) == DELEG_CORE_SOON)
		usleep(SOON_US);
	return acquired == DELEG_CORE_HELD;
}

void deleg_acquire_nothing(struct deleg_state *deleg, struct raftfs *fs)
{
	if (!fs->shared->channel.node_stops)
		(void)deleg_acquire_take(
			deleg, fs,
			(struct deleg_core_goal){.skips_numbers = true});
}

void deleg_acquire_file(struct deleg_state *deleg, struct raftfs *fs,
			uint64_t ino)
{
	(void)take(deleg, fs,
		   (struct deleg_core_goal){.ino = ino, .is_file = true});
}

/* Under the lock. Is the caller changing a tree, of which `dir` is in use? */
static bool walks_in(struct deleg_state *deleg, const struct raftfs *fs,
		     uint64_t dir)
{
	struct deleg_core *core = &deleg->core;

	if (deleg->walker == 0 || deleg->walker != fs->asker.thread)
		return false;
	const struct deleg_core_now now = deleg_state_now(deleg);

	return core->is_ahead && now.raw_ns < core->used_raw_ns + DESCENT_NS &&
	       deleg_core_has(core, now, dir);
}

void deleg_acquire_met(struct deleg_state *deleg, struct raftfs *fs,
		       uint64_t ino)
{
	struct inodes_entry *entry =
		deleg->is_enabled ? inodes_lock_dir(deleg->inodes, ino) : NULL;

	if (entry == NULL)
		return;
	const uint64_t parent = entry->parent;

	inodes_unlock(deleg->inodes, entry);
	deleg_state_lock(deleg);
	const bool is_next =
		walks_in(deleg, fs, parent) && !walks_in(deleg, fs, ino);

	deleg_state_unlock(deleg);
	if (is_next && !pastino_is(ino))
		(void)take(deleg, fs,
			   (struct deleg_core_goal){.ino = ino,
						    .only_asks = true});
}

void deleg_acquire_named(struct deleg_state *deleg, struct raftfs *fs,
			 uint64_t dir, const char *name)
{
	uint64_t ino = 0;

	if (!deleg->is_enabled)
		return;
	deleg_state_lock(deleg);
	const bool is_found = walks_in(deleg, fs, dir) &&
			      deleg_tree_lookup(deleg->core.tree, dir, name,
						&ino) == RFS_ERR_OK;

	deleg_state_unlock(deleg);
	if (is_found)
		deleg_acquire_met(deleg, fs, ino);
}

void deleg_acquire_opened(struct deleg_state *deleg, struct raftfs *fs,
			  uint64_t dir, uint64_t handle)
{
	struct inodes_entry *entry =
		deleg->is_enabled ? inodes_lock_dir(deleg->inodes, dir) : NULL;

	if (entry == NULL)
		return;
	entry->dir.opener = fs->asker.thread;
	entry->dir.opener_handle = handle;
	entry->dir.opened_raw_ns = clock_raw_ns();
	inodes_unlock(deleg->inodes, entry);
}

void deleg_acquire_closed(struct deleg_state *deleg, uint64_t dir,
			  uint64_t handle)
{
	struct inodes_entry *entry =
		deleg->is_enabled ? inodes_lock_dir(deleg->inodes, dir) : NULL;

	if (entry == NULL)
		return;
	if (entry->dir.opener_handle == handle)
		entry->dir.opener = 0;
	inodes_unlock(deleg->inodes, entry);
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
	if (err == RFS_ERR_DQUOT && !deleg_core_is_write(command))
		cool(deleg, dir_of(deleg, command->ino), DELEG_CORE_QUOTA_FULL);
	deleg_state_unlock(deleg);
	call_fini(&call);
}
