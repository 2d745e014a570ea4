/* Looks for the traces of a deletion in the oldest tree of the window. */
#include "client/cli/files/undelete_loss.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/files/rollback_reach.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/volume_layout.h"

#define DEPTH_MAX 2048u /* Each level takes room on the stack. */
/* The times that one change gives a name and its directory may differ by this.
 */
#define SAME_NS NS_PER_MS
/* A removal so close to the making of a file is a program's work, if the tree
 * then rests for REST_NS (undelete_work.h). */
#define NEAR_NS (250 * NS_PER_MS)
#define REST_NS NS_PER_SEC
/* A user who does not see all names of a directory cannot tell their arrival
 * from a removal. The change then counts only if the deletion follows so soon.
 */
#define UNSEEN_PAUSE_NS (2 * NS_PER_SEC)
/* `history` reads the trees that were deleted so soon after the window's start,
 * and the one that the user has named. */
#define LISTED_TREE_NS (3600 * NS_PER_SEC)
/* A full window loses its oldest tree at each step. */
#define TRIES_MAX 3u

struct search {
	struct raftfs *fs;
	const char *path; /* in the oldest tree */
	bool is_deep;	  /* the directories below it count too */
	int64_t since_ns; /* earlier removals do not count */
	/* The first kept removal of the deletion; 0 if there is none. */
	int64_t next_ns;
	bool finds_next; /* the walk is to lower next_ns */
	/* A program has made files during the deletion. So a new name does not
	 * show that the deletion had yet to begin, and may hide a removal. */
	bool overlaps_work;

	/* The latest removal; one that no snapshot has comes first. */
	struct undelete_loss found;
	/* The latest change that may hide a removal. */
	struct undelete_loss doubt;
	/* With found.has_snapshot: the first change after that snapshot. */
	int64_t snapshot_ns;
	int64_t made_ns;    /* the latest arrival of a name */
	int64_t changed_ns; /* the latest ctime of a file */
};

/* --- one directory --- */

/* A name that is made or renamed gets the time that its directory gets. A later
 * write hides that ctime, but leaves a new file's atime. */
static bool may_have_arrived(const struct raftfs_attr *file, int64_t time_ns)
{
	return file->ctime_ns >= time_ns - SAME_NS &&
	       (file->atime_ns >= time_ns - SAME_NS ||
		file->mtime_ns <= time_ns + SAME_NS);
}

static bool ends_with_arrival(const struct raftfs_attr *dir,
			      const struct listing *names)
{
	for (size_t i = 0; i < names->count; i++)
		if (may_have_arrived(&names->entries[i].attr, dir->mtime_ns))
			return true;
	return false;
}

/* A directory that has never had a name has the atime of its creation, or a
 * later one. A copy may have got an mtime from long before its ctime. */
static bool has_time_of_names(const struct raftfs_attr *dir)
{
	return (dir->size > 0 ? dir->atime_ns != dir->mtime_ns
			      : dir->atime_ns < dir->mtime_ns) &&
	       llabs(dir->ctime_ns - dir->mtime_ns) <= UNDELETE_PAUSE_NS;
}

static bool is_same(int64_t a_ns, int64_t b_ns)
{
	return llabs(a_ns - b_ns) <= SAME_NS;
}

/* rsync sets a directory's mtime after it has removed names, and chmod -R gives
 * the names the ctime of an arrival. After such a change of attributes, only a
 * time that matches exactly shows that no name has gone last. */
static bool has_lost_its_time(const struct raftfs_attr *dir,
			      const struct listing *names)
{
	const bool is_new =
		dir->size == 0 && dir->atime_ns == dir->mtime_ns &&
		llabs(dir->ctime_ns - dir->mtime_ns) <= UNDELETE_PAUSE_NS;

	if (is_new || dir->ctime_ns == dir->mtime_ns)
		return false;
	for (size_t i = 0; i < names->count; i++) {
		const struct raftfs_attr *file = &names->entries[i].attr;

		if (is_same(file->atime_ns, dir->mtime_ns) ||
		    is_same(file->mtime_ns, dir->mtime_ns))
			return false;
	}
	return true;
}

static void note_doubt(struct search *s, const struct raftfs_attr *dir,
		       const char *path)
{
	if (dir->ctime_ns < MAX(s->since_ns, s->doubt.removed_ns))
		return;
	free(s->doubt.dir);
	s->doubt.dir = strdup(path[0] != '\0' ? path : "/");
	CHECK(s->doubt.dir != NULL);
	s->doubt.removed_ns = dir->ctime_ns;
}

/* If a snapshot has a name that went at the directory's mtime, *snapshot_ns
 * gets the time of the first change after that snapshot. */
static enum rfs_err read_losses(struct search *s, const struct raftfs_attr *dir,
				int64_t *snapshot_ns)
{
	struct version_list lost;
	const enum rfs_err err = versions_lost_by(s->fs, dir->ino, &lost);

	if (err != RFS_ERR_OK)
		return err;
	for (size_t i = 0; i < lost.count; i++) {
		const struct version *name = &lost.versions[i];

		if (name->fate != VERSION_DELETED)
			continue;
		if (name->ended_after_ns <= dir->mtime_ns &&
		    name->ended_by_ns >= dir->mtime_ns)
			*snapshot_ns = name->ended_after_ns;
		if (s->finds_next && name->ended_after_ns >= s->found.oldest_ns)
			s->next_ns = MIN(s->next_ns, name->ended_after_ns);
	}
	versions_free(&lost);
	return RFS_ERR_OK;
}

static bool replaces_found(const struct search *s, int64_t time_ns,
			   bool has_snapshot)
{
	if (s->found.dir != NULL && has_snapshot != s->found.has_snapshot)
		return !has_snapshot;
	return time_ns > s->found.removed_ns;
}

static enum rfs_err judge_dir(struct search *s, const struct raftfs_attr *dir,
			      const char *path, const struct listing *names)
{
	const int64_t time_ns = dir->mtime_ns;
	const bool is_recent = time_ns >= s->since_ns && has_time_of_names(dir);
	const bool is_arrival = is_recent && ends_with_arrival(dir, names);
	const bool is_removal =
		is_recent && !is_arrival &&
		(names->count >= dir->size ||
		 (s->next_ns != 0 && s->next_ns - time_ns <= UNSEEN_PAUSE_NS));
	int64_t snapshot_ns = 0;
	const enum rfs_err err = is_removal || s->finds_next
					 ? read_losses(s, dir, &snapshot_ns)
					 : RFS_ERR_OK;

	if (is_arrival)
		s->made_ns = MAX(s->made_ns, time_ns);
	if ((is_arrival && s->overlaps_work) || has_lost_its_time(dir, names))
		note_doubt(s, dir, path);
	for (size_t i = 0; i < names->count; i++)
		if (!S_ISDIR(names->entries[i].attr.mode))
			s->changed_ns = MAX(s->changed_ns,
					    names->entries[i].attr.ctime_ns);
	if (err != RFS_ERR_OK || !is_removal ||
	    !replaces_found(s, time_ns, snapshot_ns != 0))
		return err;
	s->snapshot_ns = snapshot_ns;
	s->found.has_snapshot = snapshot_ns != 0;
	free(s->found.dir);
	s->found.dir = strdup(path[0] != '\0' ? path : "/");
	s->found.removed_ns = time_ns;
	return s->found.dir != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

/* --- the oldest tree --- */

/* A volume's claims come and go with its containers, and are never restored. */
static bool holds_claims(const struct listing *names, const char *name)
{
	for (size_t i = 0; strcmp(name, POOL_CLAIMS) == 0 && i < names->count;
	     i++)
		if (strcmp(names->entries[i].name, POOL_RECORD) == 0)
			return true;
	return false;
}

static enum rfs_err walk_dir(struct search *s, const struct raftfs_attr *dir,
			     const char *path, unsigned int depth)
{
	const bool descends = s->is_deep && depth < DEPTH_MAX;
	struct listing names;
	enum rfs_err err = listing_read(s->fs, dir->ino, &names);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_ACCESS ? RFS_ERR_OK : err;
	err = judge_dir(s, dir, path, &names);
	for (size_t i = 0; descends && i < names.count && !err; i++) {
		const struct listing_entry *entry = &names.entries[i];
		char *inner;

		if (!S_ISDIR(entry->attr.mode) ||
		    holds_claims(&names, entry->name))
			continue;
		CHECK(asprintf(&inner, "%s/%s", path, entry->name) > 0);
		err = walk_dir(s, &entry->attr, inner, depth + 1);
		free(inner);
	}
	listing_free(&names);
	return err;
}

/* Returns STALE if the oldest tree has ended meanwhile. */
static enum rfs_err walk_oldest(struct search *s)
{
	const char *rest = s->path;
	struct raftfs_snapshot moment;
	struct raftfs_attr dir;
	enum rfs_err err = versions_find_oldest(s->fs, &moment);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_STALE : err;
	s->found.oldest_ns = moment.ts_ns;
	err = raftfs_getattr(s->fs, moment.root, &dir);
	while (err == RFS_ERR_OK && *(rest += strspn(rest, "/")) != '\0') {
		const int bytes = (int)strcspn(rest, "/");
		char name[RAFTFS_NAME_MAX + 1];

		snprintf(name, sizeof(name), "%.*s", bytes, rest);
		rest += bytes;
		err = raftfs_lookup(s->fs, dir.ino, name, &dir);
	}
	if (err == RFS_ERR_OK && S_ISDIR(dir.mode))
		return walk_dir(s, &dir,
				strcmp(s->path, "/") == 0 ? "" : s->path, 0);
	return err == RFS_ERR_NOENT || err == RFS_ERR_NOTDIR ||
			       err == RFS_ERR_ACCESS
		       ? RFS_ERR_OK
		       : err;
}

/* A snapshot is enough, unless the window begins during the deletion and shows
 * that files there were changed after the snapshot. */
static bool is_covered(const struct search *s)
{
	return s->found.has_snapshot &&
	       (s->changed_ns < s->snapshot_ns ||
		s->found.removed_ns < s->found.oldest_ns - UNDELETE_PAUSE_NS);
}

static bool is_part_of_deletion(const struct search *s)
{
	const int64_t pause_ns = s->next_ns - s->found.removed_ns;

	return s->next_ns == 0 || pause_ns < REST_NS ||
	       (pause_ns <= UNDELETE_PAUSE_NS &&
		(s->overlaps_work ||
		 s->made_ns < s->found.removed_ns - NEAR_NS));
}

/* An oldest tree that cannot be read at all is one that this client may not
 * see. */
static enum rfs_err run(struct search s, struct undelete_loss *loss)
{
	enum rfs_err err = RFS_ERR_STALE;

	for (unsigned int i = 0; i < TRIES_MAX && err == RFS_ERR_STALE; i++)
		err = walk_oldest(&s);
	if (err == RFS_ERR_STALE || err == RFS_ERR_ACCESS)
		err = RFS_ERR_OK;
	s.doubt.oldest_ns = s.found.oldest_ns;
	s.doubt.is_doubt = true;
	if (s.found.dir != NULL && (is_covered(&s) || !is_part_of_deletion(&s)))
		undelete_loss_free(&s.found);
	if (s.next_ns == 0 ||
	    s.next_ns - s.doubt.removed_ns > UNDELETE_PAUSE_NS)
		undelete_loss_free(&s.doubt);
	struct undelete_loss *best = s.found.dir != NULL ? &s.found : &s.doubt;

	if (err == RFS_ERR_OK && best->dir != NULL) {
		*loss = *best;
		best->dir = NULL;
	}
	undelete_loss_free(&s.found);
	undelete_loss_free(&s.doubt);
	return err;
}

/* --- undelete --- */

/* The target's path in the last tree of the name, which lies at or below it. A
 * directory above the target may have been renamed since. */
static char *earlier_path(const struct undelete_tree *tree,
			  const struct undelete_name *name)
{
	char *path;

	if (name == NULL || name->then.dir_path == NULL)
		return undelete_tree_path(tree->target);
	CHECK(asprintf(&path, "%s/%s", name->then.dir_path, name->name) > 0);
	for (; name != NULL && name != tree->target; name = name->parent) {
		char *slash = strrchr(path, '/');

		if (slash != NULL)
			*slash = '\0';
	}
	return path;
}

static bool knows_deletion(const struct undelete_tree *tree)
{
	for (const struct undelete_name *at = tree->target; at; at = at->next)
		if (at->is_inside && at->then.attr.ino != 0)
			return true;
	return false;
}

static const struct undelete_name *
find_abandoned(const struct undelete_tree *tree)
{
	const struct undelete_name *at = tree->target;

	while (at != NULL &&
	       !(at->is_inside && at->then.attr.ino == 0 &&
		 S_ISDIR(at->now.mode) && rollback_is_unfinished(&at->now)))
		at = at->next;
	return at;
}

/* A directory that got a new file after its removal was in use, and was not
 * being deleted then. */
static bool has_gained_a_file(const struct undelete_tree *tree,
			      const struct undelete_loss *loss)
{
	for (const struct undelete_name *at = tree->target; at; at = at->next) {
		const struct raftfs_attr *file = &at->then.attr;

		if (file->ino != 0 && at->then.dir_path != NULL &&
		    MIN(file->atime_ns, file->mtime_ns) > loss->oldest_ns &&
		    strcmp(at->then.dir_path, loss->dir) == 0)
			return true;
	}
	return false;
}

enum rfs_err undelete_loss_of_choice(const struct undelete_tree *tree,
				     const struct undelete_choice *choice,
				     struct undelete_loss *loss)
{
	const struct undelete_name *first = choice->first;
	struct search s = {.fs = tree->cli->fs,
			   .is_deep = true,
			   .overlaps_work = choice->overlaps_work};
	struct raftfs_history history;
	const struct undelete_name *abandoned = find_abandoned(tree);

	if (abandoned != NULL) {
		loss->dir = undelete_tree_path(abandoned);
		loss->is_unfinished = true;
		return RFS_ERR_OK;
	}
	if (!S_ISDIR(tree->target->now.mode) &&
	    !S_ISDIR(tree->target->then.attr.mode))
		return RFS_ERR_OK;
	if (choice->since_ns > UNDELETE_SINCE_EVER_NS) {
		s.since_ns = choice->since_ns;
	} else if (first != NULL) {
		s.next_ns = first->then.ended_after_ns;
		s.since_ns = s.next_ns - UNDELETE_PAUSE_NS;
	} else if (knows_deletion(tree)) {
		return RFS_ERR_OK;
	}
	enum rfs_err err = raftfs_history(s.fs, &history);

	if (err != RFS_ERR_OK || history.oldest_ns == 0 ||
	    history.oldest_ns < s.since_ns)
		return err;
	char *path = earlier_path(tree, first);

	s.path = path;
	err = run(s, loss);
	if (loss->dir != NULL && !s.overlaps_work &&
	    has_gained_a_file(tree, loss))
		undelete_loss_free(loss);
	free(path);
	return err;
}

/* --- history --- */

/* The list dates only the end of a deleted tree. So if the oldest tree shows a
 * removal in it, a second walk finds the first kept removal. */
static enum rfs_err check_listed_tree(struct search s, int64_t end_ns,
				      struct undelete_loss *loss)
{
	struct undelete_loss trace = {.dir = NULL};
	struct search first = s;

	first.next_ns = s.since_ns + UNDELETE_PAUSE_NS; /* the window's start */
	const enum rfs_err err = run(first, &trace);
	const bool has_trace = trace.dir != NULL;

	undelete_loss_free(&trace);
	s.next_ns = end_ns;
	s.finds_next = true;
	return err == RFS_ERR_OK && has_trace ? run(s, loss) : err;
}

/* The name was deleted below s.path, or has that path itself. */
static enum rfs_err check_listed(struct search s, const struct version *name,
				 int64_t oldest_ns, struct undelete_loss *loss)
{
	enum rfs_err err = RFS_ERR_OK;
	char *path;

	CHECK(asprintf(&path, "%s/%s", name->dir_path, name->name) > 0);
	const bool is_asked = strcmp(path, s.path) == 0;

	s.path = path;
	if (S_ISDIR(name->attr.mode) &&
	    (is_asked || name->ended_after_ns - oldest_ns <= LISTED_TREE_NS))
		err = check_listed_tree(s, name->ended_after_ns, loss);
	free(path);
	return err;
}

enum rfs_err undelete_loss_of_list(struct raftfs *fs, const char *path,
				   const struct version_list *deleted,
				   struct undelete_loss *loss)
{
	struct search s = {.fs = fs, .path = path};
	struct raftfs_history history;
	enum rfs_err err = raftfs_history(fs, &history);

	if (err != RFS_ERR_OK || history.oldest_ns == 0)
		return err;
	if (deleted->count == 0)
		return run(s, loss);
	s.is_deep = true;
	s.since_ns = history.oldest_ns - UNDELETE_PAUSE_NS;
	for (size_t i = 0; i < deleted->count && !err && !loss->dir; i++) {
		const struct version *name = &deleted->versions[i];

		if (name->dir_path == NULL ||
		    name->ended_after_ns < history.oldest_ns)
			continue;
		/* The first kept removal may continue a deletion anywhere below
		 * the path. */
		if (s.next_ns == 0) {
			s.next_ns = name->ended_after_ns;
			if (s.next_ns - history.oldest_ns <= UNDELETE_PAUSE_NS)
				err = run(s, loss);
		}
		if (err == RFS_ERR_OK && loss->dir == NULL)
			err = check_listed(s, name, history.oldest_ns, loss);
	}
	return err;
}

void undelete_loss_print(const struct undelete_loss *loss)
{
	char removed[SHOW_TIME_BYTES], oldest[SHOW_TIME_BYTES];

	fprintf(stderr, "raftfs: a part of the deletion is %s no longer kept: ",
		loss->is_doubt ? "perhaps" : "probably");
	quote_print(stderr, loss->dir);
	if (loss->is_unfinished) {
		fputs(" has the mode 1700 of an unfinished recovery, and no "
		      "earlier tree has it; set its owner and mode, and get "
		      "the missing files from a backup with \"raftfs restore "
		      "--missing\"\n",
		      stderr);
		return;
	}
	fprintf(stderr, " %s until %.*s, and the window begins at %.*s; %s\n",
		loss->is_doubt ? "was changing" : "lost names",
		SHOW_SECONDS_LENGTH, show_time(loss->removed_ns, removed),
		SHOW_SECONDS_LENGTH, show_time(loss->oldest_ns, oldest),
		loss->has_snapshot
			? "files that are newer than the last snapshot may be "
			  "missing"
			: "get any missing files from a backup with \"raftfs "
			  "restore --missing\"");
}

void undelete_loss_free(struct undelete_loss *loss)
{
	free(loss->dir);
	loss->dir = NULL;
}
