/* The walks of volumes. They end at their first failure. */
#include "services/volume/tree.h"

#include <linux/limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/volume/reason.h"
#include "client/tree/content.h"
#include "client/tree/walk.h"
#include "common/table.h"

#define THREADS 16u /* their changes share commits */

struct job {
	struct walk_report report; /* first: on_failure() */
	struct walk walk;
	const atomic_bool *is_stopped;
	_Atomic int err;
	char reason[VOLUME_REASON_BYTES];
	pthread_mutex_t links_lock;
	struct table links;
};

/* The copy of a file that has several names. */
struct link {
	struct table_link link;
	uint64_t from, to;
};

enum rfs_err tree_list(struct raftfs *fs, uint64_t dir, struct listing *list)
{
	*list = (struct listing){.count = 0};
	const enum rfs_err err = dir ? listing_read(fs, dir, list) : RFS_ERR_OK;

	return err ? volume_fail_cluster(err, "cannot list a directory") : err;
}

enum rfs_err tree_open_dir(struct raftfs *fs, uint64_t parent, const char *name,
			   bool makes, uint32_t mode, uint64_t *ino)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_lookup(fs, parent, name, &attr);

	if (err == RFS_ERR_NOENT && makes)
		err = raftfs_mkdir(fs, parent, name,
				   &(struct raftfs_new){.mode = mode}, &attr);
	if (err == RFS_ERR_EXIST)
		err = raftfs_lookup(fs, parent, name, &attr);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "directory \"%s\"", name);
	if (!S_ISDIR(attr.mode))
		return volume_fail(RFS_ERR_NOTDIR,
				   "\"%s\" is not a directory; symbolic links "
				   "are not followed",
				   name);
	*ino = attr.ino;
	return RFS_ERR_OK;
}

enum rfs_err tree_open_path(struct raftfs *fs, uint64_t top, const char *path,
			    bool makes, uint64_t *ino)
{
	char copy[PATH_MAX], *rest = NULL;
	enum rfs_err err = RFS_ERR_OK;

	snprintf(copy, sizeof(copy), "%s", path);
	for (const char *name = strtok_r(copy, "/", &rest); name && !err;
	     name = strtok_r(NULL, "/", &rest))
		err = tree_open_dir(fs, top, name, makes, 0755, &top);
	if (err == RFS_ERR_OK)
		*ino = top;
	return err;
}

/* --- walking --- */

static struct handle handle_of(struct raftfs *fs, uint64_t ino)
{
	return handle_of_inode(fs, TREE_ROOT_USER,
			       &(struct raftfs_attr){.ino = ino});
}

static void on_failure(void *report, const char *path, enum rfs_err err)
{
	const char *cause = handle_take_cause(err);
	struct job *job = report;
	int none = RFS_ERR_OK;

	job->walk.is_stopped = true;
	if (!atomic_compare_exchange_strong(&job->err, &none, (int)err))
		return;
	if (cause != NULL)
		volume_fail(err, "at \"%s\": %s", basename(path), cause);
	else
		volume_fail_cluster(err, "at \"%s\"", basename(path));
	snprintf(job->reason, sizeof(job->reason), "%s", volume_reason());
}

static enum rfs_err run_walk(const struct walk_verb *verb, struct handle *from,
			     struct place *to, const atomic_bool *is_stopped)
{
	struct job job = {.report.fail = on_failure,
			  .is_stopped = is_stopped,
			  .links_lock = PTHREAD_MUTEX_INITIALIZER};
	struct link *link;

	if (walk_begin(&job.walk, verb, &job.report, &job)) {
		walk_add(&job.walk, from, to->name, to, to->name);
		walk_end(&job.walk);
	}
	while ((link = table_shift(&job.links)) != NULL)
		free(link);
	table_fini(&job.links);
	return job.err ? volume_fail((enum rfs_err)job.err, "%s", job.reason)
		       : RFS_ERR_OK;
}

/* --- copying --- */

/* Nobody sees the new tree yet, so its files need no drafts. */
static enum rfs_err make_file(struct walk_item *item)
{
	const struct handle *from = &item->from;
	const struct raftfs_new as = {
		.mode = (from->attr.mode & S_IFMT) |
			(S_ISLNK(from->attr.mode) ? 0777 : 0700),
		.rdev = from->attr.rdev};
	char *target = NULL;
	enum rfs_err err = S_ISLNK(as.mode) ? from->ops->readlink(from, &target)
					    : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		err = item->dir->ops->make(item->dir, item->name, &as, target,
					   &item->to);
	free(target);
	return err;
}

/* Does not open item->to if the file has a copy already. */
static enum rfs_err make_or_link(struct job *job, struct walk_item *item)
{
	enum rfs_err err = RFS_ERR_NOMEM;

	pthread_mutex_lock(&job->links_lock);
	struct link *link = table_find(&job->links, item->from.attr.ino);

	if (link != NULL) {
		const struct handle copy = handle_of(item->dir->fs, link->to);

		err = copy.ops->link(&copy, item->dir, item->name);
	} else if ((link = calloc(1, sizeof(*link))) != NULL) {
		err = make_file(item);
		link->from = item->from.attr.ino;
		link->to = item->to.attr.ino;
		if (err ||
		    !table_add(&job->links, link, &link->link, &link->from)) {
			free(link);
			err = err ? err : RFS_ERR_NOMEM;
		}
	}
	pthread_mutex_unlock(&job->links_lock);
	return err;
}

/* Attributes come last, so that no child inherits a default ACL. */
static enum rfs_err copy_attributes(struct walk *walk, struct walk_item *item)
{
	const enum rfs_err err = handle_match_attr(&item->to, &item->from.attr);

	(void)walk;
	return err || item->lacks_xattrs
		       ? err
		       : handle_match_xattrs(&item->from, &item->to, true);
}

static enum rfs_err visit_copy(struct walk *walk, struct walk_item *item)
{
	const struct raftfs_attr *attr = &item->from.attr;
	struct job *job = walk->ctx;
	enum rfs_err err = RFS_ERR_OK;

	if (*job->is_stopped)
		return RFS_ERR_CLOSED;
	if (!S_ISDIR(attr->mode) && attr->nlink > 1)
		err = make_or_link(job, item);
	else if (item->depth > 0)
		err = make_file(item);
	if (err != RFS_ERR_OK || !handle_is_open(&item->to))
		return err;
	item->is_new = true;
	if (S_ISDIR(attr->mode))
		return walk_descend(walk, item);
	if (S_ISREG(attr->mode) && attr->size > 0)
		err = content_copy_file(&item->from, &item->to, false);
	return err ? err : copy_attributes(walk, item);
}

enum rfs_err tree_copy(struct raftfs *fs, uint64_t from, uint64_t to,
		       const atomic_bool *is_stopped)
{
	static const struct walk_verb verb = {.threads = THREADS,
					      .visit = visit_copy,
					      .leave = copy_attributes};
	struct handle source = handle_of(fs, from);
	struct place target = {.name = ".", .file = handle_of(fs, to)};
	const enum rfs_err err = source.ops->refresh(&source);

	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot read the source");
	target.file.attr.mode = S_IFDIR;
	return run_walk(&verb, &source, &target, is_stopped);
}

/* --- removing --- */

static bool is_not_gone(struct walk *walk, const struct walk_item *item,
			enum rfs_err err)
{
	(void)walk;
	(void)item;
	return err != RFS_ERR_NOENT && err != RFS_ERR_STALE;
}

static enum rfs_err visit_remove(struct walk *walk, struct walk_item *item)
{
	const struct job *job = walk->ctx;

	if (*job->is_stopped)
		return RFS_ERR_CLOSED;
	return S_ISDIR(item->to.attr.mode) ? walk_descend(walk, item)
					   : walk_remove(walk, item);
}

enum rfs_err tree_remove(struct raftfs *fs, uint64_t parent, const char *name,
			 const atomic_bool *is_stopped)
{
	static const struct walk_verb verb = {.threads = THREADS,
					      .visits_extra = true,
					      .visit = visit_remove,
					      .leave = walk_remove,
					      .is_failure = is_not_gone};
	struct place place = {.dir = handle_of(fs, parent)};
	const enum rfs_err err = place.dir.ops->open(&place.dir, name, NULL,
						     HANDLE_LOOK, &place.file);

	if (err != RFS_ERR_OK)
		return is_not_gone(NULL, NULL, err)
			       ? volume_fail_cluster(err, "\"%s\"", name)
			       : RFS_ERR_OK;
	snprintf(place.name, sizeof(place.name), "%s", name);
	return run_walk(&verb, &(struct handle){.ops = NULL}, &place,
			is_stopped);
}
