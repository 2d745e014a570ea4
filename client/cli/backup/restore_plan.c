/* Looks at the cluster from the base downwards. After the base it uses inodes,
 * so that no user can redirect a restore by changing a name. */
#include "client/cli/backup/restore_plan.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/restore_content.h"
#include "client/cli/backup/restore_reach.h"
#include "client/cli/backup/restore_target.h"
#include "client/tree/place.h"
#include "common/check.h"

struct restore_top {
	struct restore_node *node;
	struct restore_target target; /* dir is not open until it exists */
	struct place place;	      /* of a top that does not exist */
	char *path;
	bool is_entered;
};

char *restore_plan_path(const struct restore_plan *plan,
			const struct restore_node *node)
{
	const char *into = plan->part->order->into;
	const char *dir = into != NULL ? into : "/";
	const char *rest = node == plan->base ? "" : node->entry->path;
	char *path;

	if (node != plan->base && plan->base->parent != NULL)
		rest += strlen(plan->base->entry->path) + 1;
	const bool needs_slash = rest[0] != '\0' && dir[strlen(dir) - 1] != '/';

	CHECK(asprintf(&path, "%s%s%s", dir, needs_slash ? "/" : "", rest) >=
	      0);
	return path;
}

static void refuse(struct restore_plan *plan, const struct restore_node *node,
		   enum rfs_err err)
{
	char *path = restore_plan_path(plan, node);

	plan->status = cli_worst(plan->status, cli_fail_handle(path, err));
	free(path);
}

static bool adds_missing(const struct restore_plan *plan)
{
	return plan->part->order->adds_missing;
}

static bool is_named(const struct restore_plan *plan,
		     const struct restore_node *node)
{
	const struct restore_path *path =
		restore_part_find(plan->part, node->entry->path);

	return path != NULL && path->is_named;
}

/* 0: no named path lies below it. */
static uint64_t below_key(const struct restore_plan *plan,
			  const struct restore_node *dir)
{
	const struct restore_path *path =
		restore_part_find(plan->part, dir->entry->path);

	return path != NULL ? path->below_key : 0;
}

/* With all that is below it. */
static bool is_wanted(const struct restore_plan *plan,
		      const struct restore_node *node)
{
	return (node->parent != NULL && node->parent->wants_all) ||
	       is_named(plan, node);
}

/* --- directories --- */

static void add_top(struct restore_plan *plan, const struct restore_top *top)
{
	const enum restore_stage found = top->target.found;

	/* The room doubles at each power of two. */
	if ((plan->top_count & (plan->top_count - 1)) == 0)
		plan->tops = reallocarray(plan->tops, 2 * plan->top_count + 1,
					  sizeof(*top));
	CHECK(plan->tops != NULL);
	plan->tops[plan->top_count++] = *top;
	plan->continues |= found != RESTORE_EMPTY;
	if (found > RESTORE_FILLING)
		return;
	plan->needs_filling = true;
	top->node->role = RESTORE_TOP;
	top->node->is_continued = found == RESTORE_FILLING;
	top->node->seen = handle_is_open(&top->target.dir);
}

static void share(struct restore_plan *plan, struct restore_node *dir,
		  const struct raftfs_attr *attr)
{
	dir->present_mode = attr->mode;
	dir->present_uid = attr->uid;
	if (dir != plan->base &&
	    restore_tree_may_be_planted(dir, plan->transfer->cli->who.uid)) {
		refuse(plan, dir,
		       handle_refuse(
			       RFS_ERR_PERM,
			       "belongs to user %u, and in the backup to "
			       "user %u; check that and use chown, or use "
			       "--into DIR",
			       attr->uid, dir->entry->attr.uid));
		return;
	}
	dir->role = RESTORE_SHARED;
	dir->ino = attr->ino;
	plan->needs_filling = true;
}

/* Returns true for an empty directory in the place of the saved one, if this
 * user can give it its saved owner. */
static bool is_made_again(const struct restore_plan *plan,
			  struct restore_node *dir,
			  const struct raftfs_attr *attr)
{
	dir->present_uid = attr->uid;
	return dir != plan->base && attr->size == 0 &&
	       attr->ino != dir->entry->attr.ino &&
	       gates_may_change(&plan->gates, attr) &&
	       gates_may_change(&plan->gates, &dir->entry->attr) &&
	       !restore_tree_may_be_planted(dir, plan->transfer->cli->who.uid);
}

/* True: the directory is a top. */
static bool judge_existing(struct restore_plan *plan, struct restore_top *top)
{
	struct restore_node *dir = top->node;
	const bool is_unfinished = restore_target_is_unfinished(&top->target);

	if (is_unfinished || (dir->wants_all && !adds_missing(plan)) ||
	    is_made_again(plan, dir, &top->target.dir.attr)) {
		const int status = restore_target_check(&top->target);

		plan->status = cli_worst(plan->status, status);
		if (status == CLI_OK)
			return true;
		/* The named paths below it may still be free. */
		dir->wants_all = false;
		if (is_unfinished || plan->part->is_whole ||
		    below_key(plan, dir) == 0)
			return false;
	}
	share(plan, dir, &top->target.dir.attr);
	return false;
}

/* The user's own paths may lead through symbolic links that are safe. */
static enum rfs_err locate(const struct restore_plan *plan,
			   struct restore_top *top)
{
	const struct cli *cli = plan->transfer->cli;
	const struct restore_node *dir = top->node;
	struct place *place = &top->place;
	enum rfs_err err;

	if (dir != plan->base) {
		const struct raftfs_attr parent = {.ino = dir->parent->ino};

		place->dir = handle_of_inode(cli->fs, cli->who, &parent);
		snprintf(place->name, sizeof(place->name), "%s", dir->name);
		err = place->dir.ops->open(&place->dir, dir->name, NULL,
					   HANDLE_LOOK, &place->file);
		if (err != RFS_ERR_OK)
			return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
		if (!S_ISLNK(place->file.attr.mode) ||
		    restore_part_find(plan->part, dir->entry->path) == NULL)
			return RFS_ERR_OK;
	}
	err = place_open(cli->fs, top->path, PLACE_FOLLOW, place);
	return err == RFS_ERR_NOENT && dir == plan->base
		       ? handle_refuse(err, "a directory above it is missing; "
					    "make or restore that first")
		       : err;
}

static struct restore_move move_of(struct restore_plan *plan,
				   struct restore_node *node)
{
	return (struct restore_move){
		.gates = &plan->gates,
		.part = plan->part,
		.node = node,
		.is_base = node == plan->base,
	};
}

static enum rfs_err check_reach(struct restore_plan *plan,
				const struct restore_top *top, bool is_top)
{
	struct restore_node *dir = top->node;
	const struct restore_move move = move_of(plan, dir);

	if (!is_top)
		return dir->role == RESTORE_SHARED
			       ? restore_reach_share(&move, &top->place)
			       : RFS_ERR_OK;
	return restore_reach_top(
		&move, &top->place, top->path,
		handle_is_open(&top->place.file) &&
			restore_target_is_unfinished(&top->target),
		&plan->manifest->entries[dir - plan->tree->nodes]);
}

/* For the base, or a directory in a shared one. */
static void look_at_dir(struct restore_plan *plan, struct restore_node *dir)
{
	struct restore_top top = {.node = dir,
				  .path = restore_plan_path(plan, dir)};
	enum rfs_err err = locate(plan, &top);
	const bool exists = handle_is_open(&top.place.file);

	top.target = (struct restore_target){
		.dir = top.place.file,
		.path = top.path,
		.head = &plan->manifest->head,
		.backups = plan->part->order->backups,
		.only_ino = plan->part->is_whole ? 0 : dir->entry->attr.ino,
		.paths_key = dir->wants_all ? 0 : below_key(plan, dir),
	};
	if (err == RFS_ERR_OK && exists && !S_ISDIR(top.place.file.attr.mode))
		err = handle_refuse(RFS_ERR_NOTDIR,
				    "not a directory, as it is in the backup; "
				    "move it away, or use --into DIR");
	const bool is_top =
		err == RFS_ERR_OK && (!exists || judge_existing(plan, &top));

	if (err == RFS_ERR_OK)
		err = check_reach(plan, &top, is_top);
	if (err == RFS_ERR_OK && is_top) {
		add_top(plan, &top);
		return;
	}
	if (err != RFS_ERR_OK) {
		dir->role = RESTORE_LEFT_OUT;
		refuse(plan, dir, err);
	}
	/* Each further look would wait for the whole time limit again. */
	if (cli_has_timed_out())
		maker_note_error(plan->maker, RFS_ERR_TIMEDOUT);
	free(top.path);
}

static void plan_dir(struct restore_plan *plan, struct restore_node *dir)
{
	const bool is_base =
		strcmp(dir->entry->path, plan->part->base->text) == 0;

	dir->seen = true;
	if (is_base)
		plan->base = dir;
	else if (dir->parent == NULL || dir->parent->role == RESTORE_LEFT_OUT)
		return;
	dir->wants_all = is_wanted(plan, dir);
	if (!dir->wants_all && below_key(plan, dir) == 0)
		return;
	if (is_base || dir->parent->role == RESTORE_SHARED) {
		look_at_dir(plan, dir);
		return;
	}
	dir->role = RESTORE_INNER;
	dir->is_continued = dir->parent->is_continued;
	dir->seen = false;
}

/* --- other files --- */

static void judge_file(struct restore_plan *plan, struct restore_node *node)
{
	const struct restore_move move = move_of(plan, node);
	const enum rfs_err err = node->present_mode == 0
					 ? restore_reach_file(&move)
					 : RFS_ERR_OK;

	if (node->present_mode == 0 && err == RFS_ERR_OK) {
		plan->has_shared_names = true;
		return;
	}
	node->seen = true;
	if (err != RFS_ERR_OK)
		refuse(plan, node, err);
	else if (S_ISDIR(node->present_mode))
		refuse(plan, node,
		       handle_refuse(RFS_ERR_EXIST,
				     "a directory exists in the place of this "
				     "file; move it away, or use --into DIR"));
	else if (!adds_missing(plan))
		refuse(plan, node,
		       handle_refuse(
			       RFS_ERR_EXIST,
			       "the file to restore exists; move it away, "
			       "use --into DIR, or skip it with --missing"));
	else
		plan->existing_count++;
}

static bool needs_look(const struct restore_node *node)
{
	return !S_ISDIR(node->entry->attr.mode) && !node->seen &&
	       node->parent->role == RESTORE_SHARED;
}

static void plan_files(struct restore_plan *plan,
		       const struct restore_tree *tree)
{
	for (size_t i = 0; i < tree->count; i++) {
		struct restore_node *node = &tree->nodes[i];

		if (S_ISDIR(node->entry->attr.mode))
			continue;
		node->seen = node->parent->role == RESTORE_LEFT_OUT ||
			     !is_wanted(plan, node);
		if (needs_look(node))
			maker_look(plan->maker, node);
	}
	maker_wait(plan->maker);
	for (size_t i = 0; i < tree->count; i++)
		if (needs_look(&tree->nodes[i]))
			judge_file(plan, &tree->nodes[i]);
}

/* A file that exists may have changed, so no name is linked to it. A first name
 * in a private directory is best, because a later run can trust it. */
static void plan_links(struct restore_plan *plan)
{
	struct restore_tree *tree = plan->tree;

	for (size_t i = 0; i < tree->count; i++) {
		struct restore_node *node = &tree->nodes[i];

		if (node->entry->again && !node->seen &&
		    (node->first->seen ||
		     (node->first->parent->role == RESTORE_SHARED &&
		      node->parent->role != RESTORE_SHARED)))
			restore_tree_promote(plan->manifest, tree, node);
	}
	for (size_t i = 0; adds_missing(plan) && i < tree->count; i++) {
		const struct restore_node *node = &tree->nodes[i];

		if (node->entry->again && node->present_mode != 0 &&
		    !node->first->seen && !node->first->parent->is_continued)
			backup_say("restore", node->entry->path,
				   "exists, so its missing hard links become a "
				   "separate file");
	}
}

bool restore_plan_begin(struct restore_plan *plan)
{
	const struct restore_tree *tree = plan->tree;

	gates_init(&plan->gates, plan->transfer->cli->fs,
		   plan->transfer->cli->who);
	if (plan->part->lacks_some)
		plan->status = CLI_FAILED;
	for (size_t i = 0; i < tree->dir_count; i++) {
		plan_dir(plan, tree->dirs[i]);
		if (maker_has_stopped(plan->maker))
			return false;
	}
	if (!plan->needs_filling && plan->top_count == 0)
		return false;
	plan->seen_bits = calloc(plan->part->loose_count / CHAR_BIT + 1, 1);
	CHECK(plan->seen_bits != NULL);
	plan_files(plan, tree);
	plan_links(plan);
	return true;
}

void restore_plan_batch(struct restore_plan *plan,
			const struct restore_tree *batch, uint64_t number)
{
	if (number == plan->planned_count) {
		plan_files(plan, batch);
		plan->planned_count += batch->count;
	}
	for (size_t i = 0; i < batch->count; i++, number++) {
		uint8_t *bits = &plan->seen_bits[number / CHAR_BIT];
		const uint8_t bit = (uint8_t)(1u << number % CHAR_BIT);

		if (batch->nodes[i].seen)
			*bits |= bit;
		batch->nodes[i].seen = (*bits & bit) != 0;
	}
}

void restore_plan_free(struct restore_plan *plan)
{
	for (size_t i = 0; i < plan->top_count; i++)
		free(plan->tops[i].path);
	free(plan->tops);
	free(plan->seen_bits);
	gates_free(&plan->gates);
}

/* --- quotas --- */

/* False: the directory counts for none, or this user is not told. */
static bool find_quota(const struct restore_plan *plan, uint64_t dir_ino,
		       struct raftfs_quota *quota)
{
	struct raftfs_quota *quotas = NULL;
	size_t count = 0;
	const bool has_one = raftfs_quotas(plan->transfer->cli->fs, dir_ino,
					   &quotas, &count) == RFS_ERR_OK &&
			     count > 0;

	if (has_one)
		*quota = quotas[0];
	free(quotas);
	return has_one;
}

struct demand {
	struct raftfs_quota quota;
	const struct restore_node *dir; /* one that counts for it */
	uint64_t bytes;
};

struct demands {
	struct demand *items;
	size_t count;
};

static void add_demand(const struct restore_plan *plan, struct demands *all,
		       const struct restore_node *dir, uint64_t dir_ino)
{
	struct raftfs_quota quota;
	size_t i = 0;

	if (dir->new_bytes == 0 || !find_quota(plan, dir_ino, &quota) ||
	    quota.bytes_max == 0)
		return;
	while (i < all->count && all->items[i].quota.ino != quota.ino)
		i++;
	if (i == all->count) {
		all->items = reallocarray(all->items, ++all->count,
					  sizeof(*all->items));
		CHECK(all->items != NULL);
		all->items[i] = (struct demand){.quota = quota, .dir = dir};
	}
	all->items[i].bytes += dir->new_bytes;
}

static bool is_met(const struct restore_plan *plan, const struct demand *demand)
{
	const struct raftfs_quota *quota = &demand->quota;
	char *path = restore_plan_path(plan, demand->dir), *where;

	CHECK(asprintf(&where, "the quota of the target %s", path) > 0);
	const bool fits = restore_content_has_room(
		demand->bytes,
		quota->bytes < quota->bytes_max
			? quota->bytes_max - quota->bytes
			: 0,
		where, "raise it with: raftfs quota set");

	free(where);
	free(path);
	return fits;
}

bool restore_plan_fits_quotas(struct restore_plan *plan)
{
	struct demands all = {.count = 0};
	bool fits = true;

	for (size_t i = plan->tree->dir_count; i-- > 0;) {
		const struct restore_node *dir = plan->tree->dirs[i];

		if (dir->role == RESTORE_INNER)
			dir->parent->new_bytes += dir->new_bytes;
		else if (dir->role == RESTORE_SHARED)
			add_demand(plan, &all, dir, dir->ino);
	}
	for (size_t i = 0; i < plan->top_count; i++) {
		const struct place *place = &plan->tops[i].place;

		add_demand(plan, &all, plan->tops[i].node,
			   handle_is_open(&place->file) ? place->file.attr.ino
							: place->dir.attr.ino);
	}
	for (size_t i = 0; i < all.count; i++)
		fits &= is_met(plan, &all.items[i]);
	free(all.items);
	return fits;
}

bool restore_plan_gives_owner(const struct restore_plan *plan,
			      const struct restore_node *dir)
{
	const uint32_t uid = plan->transfer->cli->who.uid;

	return dir->wants_all || uid == 0 || uid == dir->entry->attr.uid;
}

void restore_plan_keep_quotas(struct restore_plan *plan)
{
	const bool has_quotas = plan->manifest->head.settings.quota_count > 0;
	const bool is_root = plan->transfer->cli->who.uid == 0;
	struct raftfs_quota quota;

	for (size_t i = 0; i < plan->tree->dir_count; i++) {
		struct restore_node *dir = plan->tree->dirs[i];

		if (dir->role == RESTORE_SHARED || !(dir->wants_all || is_root))
			dir->ino = 0;
	}
	for (size_t i = 0; has_quotas && i < plan->top_count; i++) {
		const struct restore_top *top = &plan->tops[i];
		const uint64_t ino = top->node->ino;

		if (ino == 0 || !handle_is_open(&top->place.file) ||
		    (plan->part->is_whole && ino == RAFTFS_ROOT_INO) ||
		    !find_quota(plan, ino, &quota) || quota.ino != ino)
			continue;
		backup_say("restore", top->path,
			   "the target keeps its own quota");
		top->node->ino = 0;
	}
}

/* --- tops --- */

static int enter_top(struct restore_plan *plan, struct restore_top *top)
{
	struct restore_target *target = &top->target;
	const enum restore_stage planned = target->found;
	enum rfs_err err = RFS_ERR_OK;
	int status = CLI_OK;

	if (handle_is_open(&target->dir))
		err = target->dir.ops->refresh(&target->dir);
	else
		status = restore_target_make(target, &top->place.dir,
					     top->place.name);
	if (err == RFS_ERR_OK && status == CLI_OK)
		status = restore_target_enter(target);
	if (err == RFS_ERR_OK && status == CLI_OK && target->found != planned)
		err = handle_refuse(RFS_ERR_EXIST,
				    "has changed meanwhile; does "
				    "another restore use it?");
	if (err != RFS_ERR_OK)
		return cli_fail_handle(top->path, err);
	if (status != CLI_OK)
		return status;
	plan->lacks_mark |= !target->is_marked;
	top->is_entered = true;
	if (planned <= RESTORE_FILLING)
		top->node->ino = target->dir.attr.ino;
	if (planned != RESTORE_PARTIAL)
		return CLI_OK;
	backup_say("restore", top->path,
		   "the interrupted run has left out what it named");
	return CLI_FAILED;
}

bool restore_plan_enter(struct restore_plan *plan)
{
	bool has_work = plan->base->role == RESTORE_SHARED;

	if (plan->continues)
		fprintf(stderr, "restore: continuing an interrupted restore\n");
	for (size_t i = 0; i < plan->top_count; i++) {
		const int status = enter_top(plan, &plan->tops[i]);

		plan->status = cli_worst(plan->status, status);
		has_work |= plan->tops[i].is_entered;
		if (status != CLI_OK && cli_has_timed_out()) {
			maker_note_error(plan->maker, RFS_ERR_TIMEDOUT);
			break;
		}
	}
	return has_work;
}

static bool succeeds(struct restore_plan *plan, int status)
{
	plan->status = cli_worst(plan->status, status);
	return status == CLI_OK;
}

bool restore_plan_end(struct restore_plan *plan)
{
	const bool is_whole = plan->transfer->status == CLI_OK;

	for (size_t i = 0; i < plan->top_count; i++) {
		const struct restore_top *top = &plan->tops[i];

		if (!top->is_entered)
			continue;
		if (top->target.found <= RESTORE_FILLING &&
		    !succeeds(plan,
			      restore_target_filled(&top->target, is_whole)))
			return false;
		top->node->ino = top->target.dir.attr.ino;
	}
	for (size_t i = 0; i < plan->top_count; i++)
		if (restore_plan_gives_owner(plan, plan->tops[i].node))
			maker_finish_dir(plan->maker, plan->tops[i].node);
	maker_wait(plan->maker);
	for (size_t i = 0; i < plan->top_count; i++)
		if (maker_has_stopped(plan->maker) ||
		    (plan->tops[i].is_entered &&
		     !succeeds(plan,
			       restore_target_end(&plan->tops[i].target,
						  plan->tops[i].node->entry))))
			return false;
	return !maker_has_stopped(plan->maker);
}
