/* A hold on the cluster's side first, then all names. */
#include "client/mount/delegation/deleg_acquire.h"

#include "client/lib/holdcalls.h"
#include "client/lib/session.h"
#include "client/mount/delegation/deleg_flush.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/core/session/delegations.h"

#define RECENT_NS      (10 * NS_PER_SEC)
#define REFUSED_NS     (30 * NS_PER_SEC)
#define CHANGES_ENOUGH 2u
#define PAGES_MAX      64u

/* --- is it worth it? --- */

/* The cluster must know all earlier changes, and none may be lost. */
static bool may_take(const struct deleg_state *hold)
{
	return hold->state != HOLD_ENDING && hold->lost_changes == 0;
}

static bool is_worth(struct deleg_state *hold, uint64_t dir)
{
	struct inodes_entry *entry = inodes_lock_dir(hold->inodes, dir);

	if (entry == NULL)
		return false;
	struct inodes_dir *recent = &entry->dir;
	const int64_t now_ns = clock_raw_ns();

	if (now_ns - recent->since_raw_ns > RECENT_NS) {
		recent->since_raw_ns = now_ns;
		recent->changes = 0;
	}
	recent->changes++;
	const bool is_busy = recent->changes >= CHANGES_ENOUGH &&
			     now_ns >= recent->not_before_ns;

	inodes_unlock(hold->inodes, entry);
	return is_busy && now_ns >= hold->not_before_ns && !hold->stopping &&
	       may_take(hold) && !hold->fs->channel.node_stops &&
	       raftfs_keeps_files(hold->fs);
}

static bool is_held(struct deleg_state *hold, uint64_t dir)
{
	uint64_t change;

	return hold->state == HOLD_ACTIVE &&
	       deleg_tree_place(hold->tree, dir, &change) == DELEG_TREE_HERE;
}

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

	return dir != 0 && !is_held(hold, dir) && is_worth(hold, dir) ? dir : 0;
}

static void refuse(struct deleg_state *hold, uint64_t dir)
{
	struct inodes_entry *entry = inodes_lock_dir(hold->inodes, dir);

	if (entry == NULL)
		return;
	entry->dir.not_before_ns = clock_raw_ns() + REFUSED_NS;
	inodes_unlock(hold->inodes, entry);
}

/* --- taking --- */

/* A directory on its way into the tree. */
struct taking {
	uint64_t number; /* of the hold */
	uint64_t first;	 /* inode number, of a new hold */
	struct deleg_lease lease;
	struct raftfs_attr dir;
	struct raftfs_page pages[PAGES_MAX];
	size_t count;
};

static enum rfs_err read_names(struct deleg_state *hold, struct taking *taking)
{
	uint64_t cookie = 0;
	bool end = taking->dir.size == 0;

	while (!end) {
		struct raftfs_page *page = &taking->pages[taking->count];

		if (taking->count == PAGES_MAX)
			return RFS_ERR_FULL;
		enum rfs_err err = raftfs_readdir(hold->fs, taking->dir.ino,
						  cookie, true, page);

		if (err != RFS_ERR_OK)
			return err;
		cache_keep_page(hold->cache, taking->dir.ino, page);
		taking->count++;
		end = page->end;
		if (page->count > 0)
			cookie = page->entries[page->count - 1].cookie;
	}
	return RFS_ERR_OK;
}

static enum rfs_err ask(struct deleg_state *hold, uint64_t dir,
			struct taking *taking)
{
	const bool is_new = taking->number == 0;

	taking->lease.start = deleg_lease_now();
	enum rfs_err err =
		holdcalls_take(hold->fs, dir, &taking->number, &taking->dir);

	taking->lease.whole_ns =
		delegations_lease_ns(holdcalls_session_ns(hold->fs));
	if (err == RFS_ERR_OK && is_new)
		err = holdcalls_numbers(hold->fs, taking->number, HOLD_NUMBERS,
					&taking->first);
	return err == RFS_ERR_OK ? read_names(hold, taking) : err;
}

static void add(struct deleg_tree *tree, const struct taking *taking)
{
	deleg_tree_add_dir(tree, &taking->dir);
	for (size_t p = 0; p < taking->count; p++)
		for (size_t i = 0; i < taking->pages[p].count; i++)
			deleg_tree_add_name(tree, taking->dir.ino,
					    &taking->pages[p].entries[i]);
}

static bool begin(struct deleg_state *hold, const struct taking *taking)
{
	const uint64_t session = raftfs_session(hold->fs);
	struct deleg_tree *tree = deleg_tree_new(hold->change);

	if (tree == NULL)
		return false;
	if (session == 0 || hold->fs->channel.node_stops ||
	    taking->number <= hold->returned ||
	    !outbox_init(&hold->outbox, session)) {
		deleg_tree_free(tree);
		return false;
	}
	deleg_state_begin(hold, taking->number, tree, &taking->lease);
	if (hold->ts_ns < taking->dir.ctime_ns)
		hold->ts_ns = taking->dir.ctime_ns;
	hold->next_ino = taking->first;
	hold->end_ino = taking->first + HOLD_NUMBERS;
	return true;
}

/* Under the lock. */
static bool enter(struct deleg_state *hold, const struct taking *taking)
{
	if (hold->state == HOLD_NONE && taking->first != 0 &&
	    !begin(hold, taking))
		return false;
	if (hold->state != HOLD_ACTIVE || hold->number != taking->number)
		return false;
	add(hold->tree, taking);
	if (deleg_tree_is_broken(hold->tree))
		deleg_state_begin_end(hold);
	return hold->state == HOLD_ACTIVE;
}

static bool take(struct deleg_state *hold, uint64_t dir)
{
	struct taking taking = {.count = 0};

	pthread_mutex_lock(&hold->lock);
	taking.number = hold->state == HOLD_ACTIVE ? hold->number : 0;
	const bool is_new = taking.number == 0;
	const bool taken_meanwhile = is_held(hold, dir);
	const bool may = may_take(hold);

	pthread_mutex_unlock(&hold->lock);
	if (taken_meanwhile || !may)
		return taken_meanwhile;
	enum rfs_err err = ask(hold, dir, &taking);

	pthread_mutex_lock(&hold->lock);
	const bool taken = err == RFS_ERR_OK && enter(hold, &taking);

	pthread_mutex_unlock(&hold->lock);
	for (size_t p = 0; p < taking.count; p++)
		raftfs_page_free(&taking.pages[p]);
	if (!taken && is_new && taking.number != 0)
		deleg_flush_give_back(hold, taking.number, 0);
	if (err != RFS_ERR_OK)
		log_debug("directory %llu cannot be held: %s",
			  (unsigned long long)dir, rfs_err_text(err));
	if (!taken)
		refuse(hold, dir);
	return taken;
}

bool deleg_acquire_take(struct deleg_state *hold, uint64_t dir)
{
	pthread_rwlock_wrlock(&hold->outside);
	deleg_flush_start(hold);
	bool taken = take(hold, dir);

	pthread_rwlock_unlock(&hold->outside);
	return taken;
}

void deleg_acquire_numbers(struct deleg_state *hold)
{
	uint64_t first;

	pthread_mutex_lock(&hold->lock);
	const uint64_t number = hold->number;

	pthread_mutex_unlock(&hold->lock);
	enum rfs_err err =
		holdcalls_numbers(hold->fs, number, HOLD_NUMBERS, &first);

	pthread_mutex_lock(&hold->lock);
	if (hold->number == number && err == RFS_ERR_OK) {
		hold->next_ino = first;
		hold->end_ino = first + HOLD_NUMBERS;
	} else if (hold->number == number) {
		deleg_state_begin_end(hold);
	}
	pthread_mutex_unlock(&hold->lock);
}
