/* Finds the last deletion in a tree of names, and marks what comes back. */
#include "client/cli/files/undelete_choice.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/files/undelete_reach.h"
#include "client/cli/files/undelete_work.h"
#include "client/tree/draft.h"
#include "common/check.h"
#include "common/pastino.h"
#include "common/volume_layout.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

struct chooser {
	struct undelete_choice *choice;
	struct undelete_tree *tree;
	/* The deletion has the names whose last moment has this stamp, or a
	 * later one. */
	int64_t first_stamp_ns;
	/* The same if work is ignored, and only a long pause ends a deletion.
	 */
	int64_t widest_stamp_ns;
	/* The names from before the deletion that other files have now, and one
	 * of them. */
	uint64_t earlier_taken_count;
	const struct undelete_name *earlier_taken;
};

static bool was_deleted(const struct undelete_name *name)
{
	return name->is_inside && name->then.attr.ino != 0;
}

static bool is_taken(const struct undelete_name *name)
{
	return name->now.ino != 0 && !undelete_tree_is_back(name);
}

/* --- names that programs make and remove all the time --- */

static bool is_temporary(const struct undelete_name *name)
{
	static const char *const patterns[] = {
		".*.sw[a-px]",
		"4913", /* vim */
		".#*",
		"#*#", /* Emacs */
		"*~",  /* both */
		".~lock.*#",
		"~$*", /* office programs */
		".fuse_hidden*",
		".nfs[0-9a-f]*",
	};

	for (size_t i = 0; i < COUNT_OF(patterns); i++)
		if (fnmatch(patterns[i], name->name, 0) == 0)
			return true;
	return false;
}

static bool is_lock_of_git(const struct undelete_name *name)
{
	if (fnmatch("*.lock", name->name, 0) != 0)
		return false;
	for (name = name->parent; name != NULL; name = name->parent)
		if (fnmatch("*.git", name->name, 0) == 0)
			return true;
	return false;
}

/* The file whose name lacks this suffix; NULL: there is none. */
static struct undelete_name *find_stem(const struct undelete_name *name,
				       const char *suffix)
{
	const char *dash = strrchr(name->name, '-');
	char text[RAFTFS_NAME_MAX + 1] = "";

	if (dash == NULL || strcmp(dash, suffix) != 0)
		return NULL;
	memcpy(text, name->name,
	       MIN((size_t)(dash - name->name), RAFTFS_NAME_MAX));
	struct undelete_name *stem = undelete_tree_find(name->parent, text);

	return stem != NULL && (S_ISREG(stem->now.mode) ||
				S_ISREG(stem->then.attr.mode))
		       ? stem
		       : NULL;
}

static struct undelete_name *find_database(const struct undelete_name *journal)
{
	struct undelete_name *database = find_stem(journal, "-journal");

	return database != NULL ? database : find_stem(journal, "-wal");
}

enum kind { KIND_ORDINARY, KIND_TEMPORARY, KIND_JOURNAL, KIND_NEVER };

static enum kind kind_of(const struct chooser *c,
			 const struct undelete_name *name)
{
	if (name == c->tree->target || S_ISDIR(name->then.attr.mode))
		return KIND_ORDINARY;
	if (is_lock_of_git(name) || find_stem(name, "-shm") != NULL ||
	    fnmatch(DRAFT_PREFIX "*", name->name, 0) == 0)
		return KIND_NEVER;
	if (find_database(name) != NULL)
		return KIND_JOURNAL;
	return is_temporary(name) ? KIND_TEMPORARY : KIND_ORDINARY;
}

/* --- the last deletion --- */

/* Names that are back count too. So a second run finds the same deletion. */
static bool marks_deletion(const struct chooser *c,
			   const struct undelete_name *name)
{
	return was_deleted(name) && !is_taken(name) &&
	       kind_of(c, name) == KIND_ORDINARY;
}

/* The latest first, and the names of a directory together. */
static int by_age(const void *a, const void *b)
{
	const struct undelete_name *left = *(struct undelete_name *const *)a;
	const struct undelete_name *right = *(struct undelete_name *const *)b;
	const int64_t left_ns = left->then.stamp_ns,
		      right_ns = right->then.stamp_ns;

	if (left_ns != right_ns)
		return left_ns < right_ns ? 1 : -1;
	return ((uintptr_t)left->parent > (uintptr_t)right->parent) -
	       ((uintptr_t)left->parent < (uintptr_t)right->parent);
}

/* Did the names of one step go less than a pause before `later`? Two snapshots,
 * or two old moments of the window, may be hours apart. Then the mtimes of the
 * directories tell whether names were still going at the later moment. */
static bool continues(struct chooser *c, const struct undelete_name *later,
		      struct undelete_name *const *step, size_t count)
{
	const int64_t limit_ns = later->then.ended_after_ns - UNDELETE_PAUSE_NS;
	const struct version *then = &step[0]->then;
	struct raftfs_attr dir;

	if (then->ended_after_ns >= limit_ns)
		return true;
	if (then->ended_by_ns < limit_ns)
		return false;
	for (size_t i = 0; i < count && c->tree->err == RFS_ERR_OK; i++) {
		if (i > 0 && step[i]->parent == step[i - 1]->parent)
			continue;
		(void)undelete_tree_find_beside(c->tree, later, step[i]->parent,
						&dir);
		if (dir.mtime_ns >= limit_ns)
			return true;
	}
	return false;
}

/* The directory in the target that holds the name, if it was never deleted. */
static const struct undelete_name *live_branch(const struct chooser *c,
					       const struct undelete_name *name)
{
	const struct undelete_name *dir = name->parent;

	while (dir->is_inside && dir->parent != c->tree->target &&
	       dir->parent != NULL)
		dir = dir->parent;
	return dir->parent == c->tree->target && dir->then.attr.ino == 0 ? dir
									 : NULL;
}

/* A program that works in a subdirectory still needs it as it has left it. This
 * takes its removals out of the list, and returns how many names remain. */
static size_t drop_tidied(struct chooser *c, struct undelete_name **names,
			  size_t count)
{
	struct undelete_step step;
	size_t kept = 0;

	for (size_t first = 0; first < count; first += step.count) {
		const struct undelete_name *branch = NULL;
		bool is_tidied = false;

		/* Such a pause ends any deletion. */
		if (kept > 0 && names[first]->then.ended_by_ns <
					names[kept - 1]->then.ended_after_ns -
						UNDELETE_PAUSE_NS)
			break;
		step = undelete_work_step(&names[first], count - first);
		for (size_t i = 0; i < step.count; i++) {
			const struct undelete_name *dir =
				live_branch(c, step.names[i]);

			if (dir != branch)
				is_tidied = dir != NULL &&
					    undelete_work_explains(c->tree,
								   &step, dir);
			branch = dir;
			step.names[i]->is_tidied = is_tidied;
		}
		for (size_t i = 0; i < step.count; i++)
			if (!step.names[i]->is_tidied)
				names[kept++] = step.names[i];
	}
	return kept;
}

static void find_first_step(struct chooser *c, struct undelete_name **names,
			    size_t count)
{
	struct undelete_step step;
	bool has_begun = false;

	for (size_t first = 0; first < count; first += step.count) {
		enum undelete_work work = UNDELETE_WORK_NONE;

		step = undelete_work_step(&names[first], count - first);
		if (first > 0 &&
		    !continues(c, names[first - 1], step.names, step.count))
			break;
		if (first > 0 && !has_begun)
			work = undelete_work_between(c->tree, &step,
						     names[first - 1]);
		has_begun |= work == UNDELETE_WORK_ENDED;
		c->choice->overlaps_work |= work == UNDELETE_WORK_GOES_ON;
		c->widest_stamp_ns = names[first]->then.stamp_ns;
		if (!has_begun)
			c->first_stamp_ns = c->widest_stamp_ns;
	}
}

static void find_last_deletion(struct chooser *c)
{
	struct undelete_name **names =
		calloc(c->tree->name_count, sizeof(struct undelete_name *));
	size_t count = 0;

	CHECK(names != NULL);
	for (struct undelete_name *at = c->tree->root; at != NULL;
	     at = at->next)
		if (marks_deletion(c, at))
			names[count++] = at;
	qsort(names, count, sizeof(struct undelete_name *), by_age);
	undelete_work_sort(c->tree);
	find_first_step(c, names, drop_tidied(c, names, count));
	free(names);
}

static bool is_in_deletion(const struct chooser *c,
			   const struct undelete_name *name)
{
	if (c->choice->since_ns == 0)
		return name->then.stamp_ns >= c->first_stamp_ns &&
		       !name->is_tidied;
	return name->then.ended_by_ns > c->choice->since_ns;
}

/* --- marks --- */

static void choose(struct chooser *c, struct undelete_name *name)
{
	c->choice->chosen_count++;
	for (; name != NULL && !name->is_chosen; name = name->parent)
		name->is_chosen = true;
}

static void count_left_out(struct chooser *c, const struct undelete_name *name)
{
	struct undelete_choice *choice = c->choice;
	const int64_t after_ns = name->then.ended_after_ns;

	if (name->is_tidied || name->then.stamp_ns >= c->widest_stamp_ns) {
		if (choice->tidied_count++ == 0 || after_ns < choice->tidied_ns)
			choice->tidied_ns = after_ns;
	} else {
		choice->earlier_count++;
		choice->earlier_ns = MAX(choice->earlier_ns, after_ns);
	}
}

/* A user would become the owner of what comes back, and so keep the true owner
 * from it. */
static bool is_of_other_user(const struct chooser *c,
			     const struct undelete_name *name)
{
	return !gates_may_change(&c->tree->gates, &name->then.attr);
}

static void judge(struct chooser *c, struct undelete_name *name)
{
	struct undelete_choice *choice = c->choice;
	const enum kind kind = kind_of(c, name);

	if (kind == KIND_NEVER || kind == KIND_JOURNAL)
		return;
	if (!is_in_deletion(c, name)) {
		if (kind == KIND_ORDINARY && name->now.ino == 0) {
			count_left_out(c, name);
		} else if (kind == KIND_ORDINARY && is_taken(name)) {
			c->earlier_taken_count++;
			c->earlier_taken = name;
		}
	} else if (is_taken(name)) {
		choice->taken_count++;
		choice->taken = name;
	} else if (is_of_other_user(c, name)) {
		choice->others_count += name->now.ino == 0;
	} else {
		choose(c, name);
		/* A driver lists a volume as soon as it has its record. */
		name->is_late = name->parent != NULL &&
				name->parent->is_volume &&
				strcmp(name->name, POOL_RECORD) == 0;
	}
}

/* SQLite applies any journal that it finds, and one of another time corrupts
 * the database. So some moment must show both versions together. This takes
 * the journal's version from the database's last moment, if that has one. */
static bool match_journal(struct chooser *c, struct undelete_name *journal,
			  const struct undelete_name *database)
{
	struct raftfs_attr attr;

	if (journal->then.stamp_ns == database->then.stamp_ns)
		return true;
	if (undelete_tree_find_beside(c->tree, database, journal, &attr)) {
		journal->then.attr = attr;
		return true;
	}
	const bool is_recent =
		is_in_deletion(c, journal) ||
		journal->then.ended_by_ns >=
			database->then.ended_after_ns - UNDELETE_PAUSE_NS;

	return is_recent &&
	       undelete_tree_find_beside(c->tree, journal, database, &attr) &&
	       attr.version == database->then.attr.version;
}

static void judge_journal(struct chooser *c, struct undelete_name *journal)
{
	struct undelete_name *database = find_database(journal);

	if (!database->is_chosen || journal->now.ino != 0 ||
	    !match_journal(c, journal, database))
		return;
	choose(c, journal);
	database->is_late = true;
}

/* The removal of its first names has changed the mtime of the directory. */
static void find_earlier_mtime(struct chooser *c, struct undelete_name *dir)
{
	const struct undelete_name *first = dir;
	struct raftfs_attr attr;

	for (size_t i = 0; i < dir->child_count; i++) {
		const struct undelete_name *child = dir->children[i];

		if (child->is_chosen && child->then.attr.ino != 0 &&
		    child->then.stamp_ns < first->then.stamp_ns)
			first = child;
	}
	if (first != dir &&
	    undelete_tree_find_beside(c->tree, first, dir, &attr) &&
	    pastino_own(attr.ino) == pastino_own(dir->then.attr.ino))
		dir->then.attr.mtime_ns = attr.mtime_ns;
}

/* --- hard links --- */

/* The names of one inode together, and the latest first. */
static int by_inode(const void *a, const void *b)
{
	const uint64_t left =
		pastino_own((*(struct undelete_name *const *)a)->then.attr.ino);
	const uint64_t right =
		pastino_own((*(struct undelete_name *const *)b)->then.attr.ino);

	return left != right ? (left > right) - (left < right) : by_age(a, b);
}

/* A link to a file that has changed since would bring back another version, and
 * might show that version to further users. */
static bool is_as_deleted(struct raftfs *fs, const struct raftfs_attr *then)
{
	struct raftfs_attr now;

	return raftfs_getattr(fs, pastino_own(then->ino), &now) == RFS_ERR_OK &&
	       now.size == then->size && now.mtime_ns == then->mtime_ns &&
	       now.mode == then->mode && now.uid == then->uid &&
	       now.gid == then->gid;
}

/* All names get the last version, or link to the file if it exists unchanged.
 */
static void join_links(struct raftfs *fs, struct undelete_name *const *names,
		       size_t count)
{
	struct raftfs_attr last = names[0]->then.attr;
	uint64_t twin = names[0]->then.inode_exists && is_as_deleted(fs, &last)
				? pastino_own(last.ino)
				: 0;

	last.nlink = (uint32_t)count;
	for (size_t i = 0; i < count && twin == 0; i++)
		twin = names[i]->now.ino;
	for (size_t i = 0; i < count; i++) {
		names[i]->then.attr = last;
		names[i]->twin = twin;
	}
}

static void find_links(const struct undelete_tree *tree)
{
	struct undelete_name **names =
		calloc(tree->name_count, sizeof(struct undelete_name *));
	size_t count = 0;

	CHECK(names != NULL);
	for (struct undelete_name *at = tree->root; at != NULL; at = at->next)
		if (at->is_chosen && at->child_count == 0 &&
		    !S_ISDIR(at->then.attr.mode))
			names[count++] = at;
	qsort(names, count, sizeof(struct undelete_name *), by_inode);
	for (size_t first = 0, end = 0; first < count; first = end) {
		const uint64_t ino = pastino_own(names[first]->then.attr.ino);

		while (end < count &&
		       pastino_own(names[end]->then.attr.ino) == ino)
			end++;
		join_links(tree->cli->fs, &names[first], end - first);
	}
	free(names);
}

/* --- the source of a rollback --- */

/* A directory that was never deleted stands for itself. */
static const struct raftfs_attr *source_of(const struct undelete_name *name)
{
	return name->then.attr.ino == 0 || is_taken(name) ? &name->now
							  : &name->then.attr;
}

static enum rfs_err list_chosen(const void *ctx, uint64_t ino, bool is_late,
				struct listing *names)
{
	const struct undelete_choice *choice = ctx;
	const struct undelete_name *dir = table_find(&choice->sources, ino);
	enum rfs_err err = RFS_ERR_OK;

	for (size_t i = 0;
	     dir != NULL && i < dir->child_count && err == RFS_ERR_OK; i++) {
		const struct undelete_name *name = dir->children[i];

		if (name->is_chosen && name->is_late == is_late &&
		    (name->now.ino == 0 || S_ISDIR(name->now.mode)))
			err = listing_add(names, name->name, source_of(name));
	}
	return err;
}

static uint64_t find_twin(const void *ctx, uint64_t ino)
{
	const struct undelete_choice *choice = ctx;
	const struct undelete_name *name = table_find(&choice->sources, ino);

	return name != NULL ? name->twin : 0;
}

static struct rollback_present find_present(const void *ctx, uint64_t dir)
{
	const struct undelete_choice *choice = ctx;
	const struct undelete_name *name = table_find(&choice->sources, dir);

	CHECK(name != NULL);
	return (struct rollback_present){name->now.ino, name->gets_quota,
					 name->gets_attributes};
}

struct rollback_choice
undelete_choice_for_rollback(const struct undelete_choice *choice)
{
	return (struct rollback_choice){list_chosen, find_twin, find_present,
					choice};
}

static void find_first(struct chooser *c)
{
	const struct undelete_name **first = &c->choice->first;

	if (c->first_stamp_ns != c->widest_stamp_ns)
		return;
	for (const struct undelete_name *at = c->tree->root; at != NULL;
	     at = at->next)
		if (at->is_chosen && marks_deletion(c, at) &&
		    is_in_deletion(c, at) &&
		    (*first == NULL ||
		     at->then.stamp_ns < (*first)->then.stamp_ns))
			*first = at;
}

enum rfs_err undelete_choice_make(struct undelete_choice *choice,
				  struct undelete_tree *tree)
{
	struct chooser c = {choice, tree, INT64_MAX, INT64_MAX, 0, NULL};
	struct undelete_name *name;

	if (choice->since_ns == 0)
		find_last_deletion(&c);
	for (name = tree->root; name != NULL; name = name->next)
		if (was_deleted(name))
			judge(&c, name);
	for (name = tree->root; name != NULL; name = name->next)
		if (was_deleted(name) && kind_of(&c, name) == KIND_JOURNAL)
			judge_journal(&c, name);
	/* A name that is taken begins no deletion, but explains an empty
	 * choice. */
	if (choice->chosen_count + choice->taken_count == 0) {
		choice->taken_count = c.earlier_taken_count;
		choice->taken = c.earlier_taken;
	}
	find_first(&c);
	for (name = tree->root; name != NULL; name = name->next)
		if (name->is_chosen && S_ISDIR(name->then.attr.mode))
			find_earlier_mtime(&c, name);
	choice->exposed_count = undelete_reach_check(tree);
	find_links(tree);
	/* The walk always visits the root. */
	for (name = tree->root; name != NULL; name = name->next) {
		const uint64_t *ino = &source_of(name)->ino;

		choice->missing_count +=
			name->is_chosen &&
			(name->now.ino == 0 || name->gets_attributes);
		if ((name->is_chosen || name == tree->root) &&
		    table_find(&choice->sources, *ino) == NULL)
			CHECK(table_add(&choice->sources, name, &name->link,
					ino));
	}
	return tree->err;
}

void undelete_choice_free(struct undelete_choice *choice)
{
	table_fini(&choice->sources);
}
