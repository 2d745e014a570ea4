/* Walks two trees in a thread pool. A directory stays open until all below it
 * is done. Its task returns to the pool for each of its names, so a name takes
 * the memory of an item only during its visit. */
#include "client/tree/walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "client/lib/session.h"
#include "client/tree/interrupt.h"
#include "client/tree/walk_ahead.h"
#include "common/list.h"

#define OPERANDS_AT_ONCE 256u /* each holds descriptors while it waits */
/* A thread may have a directory of this host open on each level. */
#define THREAD_DESCRIPTORS 64u

static void note_result(struct walk *walk, const struct walk_item *item,
			enum rfs_err err)
{
	if (err != RFS_ERR_OK && (walk->verb->is_failure == NULL ||
				  walk->verb->is_failure(walk, item, err)))
		walk->report->fail(walk->report,
				   item->source_failed ? item->from_path
						       : item->to_path,
				   err);
}

static bool is_dir(const struct handle *file)
{
	return handle_is_open(file) && S_ISDIR(file->attr.mode);
}

/* --- items --- */

static struct walk_item *new_item(const char *name, const char *from_path,
				  const char *to_path)
{
	const size_t bytes =
		strlen(name) + strlen(from_path) + strlen(to_path) + 3;
	struct walk_item *item = calloc(1, sizeof(*item) + bytes);

	if (item == NULL)
		return NULL;
	char *from_text = stpcpy(item->text, name) + 1;
	char *to_text = stpcpy(from_text, from_path) + 1;

	stpcpy(to_text, to_path);
	item->name = item->text;
	item->from_path = from_text;
	item->to_path = to_text;
	item->unfinished = 1;
	return item;
}

/* The operand's path `top`, and the names from there to the item. */
static char *path_of(const struct walk_item *item, const char *top)
{
	size_t length = strlen(top);

	length -= length > 0 && top[length - 1] == '/';
	for (const struct walk_item *at = item; at->parent; at = at->parent)
		length += strlen(at->name) + 1;
	char *path = calloc(1, length + 1);

	if (path == NULL)
		return NULL;
	stpcpy(path, top);
	for (const struct walk_item *at = item; at->parent; at = at->parent) {
		const size_t bytes = strlen(at->name);

		length -= bytes + 1;
		path[length] = '/';
		memcpy(path + length + 1, at->name, bytes);
	}
	return path;
}

/* Calls the verb unless `err` is set. Paths that stayed would take memory by
 * the square of the depth. */
static void call(struct walk *walk, struct walk_item *item, enum rfs_err err,
		 enum rfs_err (*step)(struct walk *walk,
				      struct walk_item *item))
{
	char *from_path = NULL, *to_path = NULL;

	if (item->parent != NULL) {
		item->from_path = from_path =
			path_of(item, item->top->from_path);
		item->to_path = to_path = path_of(item, item->top->to_path);
	}
	if (item->from_path == NULL || item->to_path == NULL)
		note_result(walk, item->top, RFS_ERR_NOMEM);
	else
		note_result(walk, item,
			    err != RFS_ERR_OK ? err : step(walk, item));
	free(from_path);
	free(to_path);
}

/* The latest task is the next to run. */
static void add_task(struct walk *walk, struct walk_item *item)
{
	if (walk->pool != NULL)
		pool_add(walk->pool, &item->task);
	else
		DL_PREPEND(walk->waiting, (&item->task));
}

static void release(struct walk *walk, struct walk_item *item)
{
	while (item != NULL && atomic_fetch_sub(&item->unfinished, 1) == 1) {
		struct walk_item *parent = item->parent;

		if (item->has_descended && !walk->is_stopped &&
		    !walk->report->gives_up && walk->verb->leave != NULL)
			call(walk, item, RFS_ERR_OK, walk->verb->leave);
		handle_close(&item->from);
		handle_close(&item->to);
		handle_close(&item->own_dir);
		listing_free(&item->from_names);
		listing_free(&item->to_names);
		free(item->own);
		free(item);
		item = parent;
	}
}

static void count_found(struct walk *walk, const struct raftfs_attr *attr)
{
	if (S_ISDIR(attr->mode))
		return;
	walk->report->found_files++;
	if (S_ISREG(attr->mode))
		walk->report->found_bytes += attr->size;
}

/* --- visiting --- */

/* The entries of one name. NULL: that listing lacks the name. */
struct seen {
	struct listing_entry *from, *to;
};

static enum rfs_err open_both(const struct walk *walk, struct walk_item *item,
			      struct seen seen)
{
	const struct walk_item *parent = item->parent;
	const struct handle *source = &parent->from, *target = &parent->to;
	enum rfs_err err = RFS_ERR_OK;

	if (seen.from != NULL)
		err = source->ops->open(source, item->name, &seen.from->attr,
					S_ISREG(seen.from->attr.mode)
						? HANDLE_READ
						: HANDLE_LOOK,
					&item->from);
	item->source_failed = err != RFS_ERR_OK;
	if (err != RFS_ERR_OK || parent->is_new ||
	    (walk->verb->visits_extra && seen.to == NULL))
		return err;
	err = target->ops->open(target, item->name,
				seen.to != NULL ? &seen.to->attr : NULL,
				HANDLE_LOOK, &item->to);
	return err == RFS_ERR_NOENT && handle_is_open(&item->from) ? RFS_ERR_OK
								   : err;
}

/* Below an operand, the trees can still meet: by a bind mount, by a directory
 * that is moved, or if the source lies in the target. */
static enum rfs_err check_apart(const struct walk_item *item)
{
	const struct walk_item *top = item->top;

	if (handle_is_same(&item->from, &item->to))
		return handle_refuse(RFS_ERR_INVALID,
				     "source and target are the same file");
	if (!is_dir(&item->from))
		return RFS_ERR_OK;
	if (item == top
		    ? place_lies_in(is_dir(&item->to) ? &item->to : item->dir,
				    &item->from)
		    : handle_is_same(&item->from, &top->to) ||
			      handle_is_same(&item->to, &top->from))
		return handle_refuse(RFS_ERR_INVALID,
				     "cannot copy a directory into itself");
	return RFS_ERR_OK;
}

static void visit(struct walk *walk, struct walk_item *item, enum rfs_err err)
{
	if (err == RFS_ERR_OK && walk->verb->choose == NULL)
		err = check_apart(item);
	call(walk, item, err, walk->verb->visit);
	release(walk, item);
}

static struct seen take_name(struct walk_item *dir)
{
	struct seen seen = {NULL, NULL};

	if (dir->from_next < dir->from_names.count)
		seen.from = &dir->from_names.entries[dir->from_next];
	if (dir->to_next < dir->to_names.count)
		seen.to = &dir->to_names.entries[dir->to_next];
	const int order = seen.from != NULL && seen.to != NULL
				  ? strcmp(seen.from->name, seen.to->name)
				  : 0;

	if (order < 0)
		seen.to = NULL;
	if (order > 0)
		seen.from = NULL;
	dir->from_next += seen.from != NULL;
	dir->to_next += seen.to != NULL;
	return seen;
}

/* The next thread takes the next name, but all below this name comes first. */
static void visit_next_name(struct walk *walk, struct walk_item *dir)
{
	const struct seen seen = take_name(dir);
	const struct listing_entry *any =
		seen.from != NULL ? seen.from : seen.to;
	struct walk_item *item =
		any == NULL ? NULL : new_item(any->name, "", "");

	if (item == NULL) {
		if (any != NULL)
			note_result(walk, dir->top, RFS_ERR_NOMEM);
		release(walk, dir);
		return;
	}
	item->parent = dir;
	item->top = dir->top;
	item->dir = &dir->to;
	item->depth = dir->depth + 1;
	item->lacks_xattrs = any->lacks_xattrs;
	item->to_entry = seen.to;
	dir->unfinished++;
	add_task(walk, dir);
	visit(walk, item, open_both(walk, item, seen));
}

/* walk_descend() has the directory run again, for its next names. */
static void list_next_batch(struct walk *walk, struct walk_item *dir)
{
	dir->to_next = 0;
	call(walk, dir, RFS_ERR_OK, walk_descend);
	release(walk, dir);
}

static void run(void *ctx, struct pool_task *task)
{
	struct walk_item *item = (struct walk_item *)task;
	struct walk *walk = ctx;

	if (interrupt_is_pending() || walk->report->gives_up)
		walk->is_stopped = true;
	if (walk->is_stopped)
		release(walk, item);
	else if (item->to_names.has_more &&
		 item->to_next == item->to_names.count)
		list_next_batch(walk, item);
	else if (item->has_descended)
		visit_next_name(walk, item);
	else
		visit(walk, item, RFS_ERR_OK);
}

enum rfs_err walk_reach_again(const struct walk_item *item)
{
	const char *top = item->top->to_path;
	const char *rest = item->to_path + strlen(top);
	char name[RAFTFS_NAME_MAX + 1];
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_walk(item->to.fs, top, true, &attr);

	while (err == RFS_ERR_OK && *(rest += strspn(rest, "/")) != '\0') {
		const int length = (int)strcspn(rest, "/");

		snprintf(name, sizeof(name), "%.*s", length, rest);
		rest += length;
		err = raftfs_lookup(item->to.fs, attr.ino, name, &attr);
	}
	return handle_error_of_cluster(err);
}

static enum rfs_err list_target(struct walk *walk, struct walk_item *item)
{
	const struct handle *dir = &item->to;
	enum rfs_err err = walk->verb->reads_ahead
				   ? walk_ahead_list(item, &walk->ahead_names)
				   : dir->ops->list(dir, &item->to_names);

	if (err != RFS_ERR_STALE || dir->fs == NULL)
		return err;
	err = walk_reach_again(item);
	return err == RFS_ERR_OK ? dir->ops->list(dir, &item->to_names) : err;
}

enum rfs_err walk_descend(struct walk *walk, struct walk_item *item)
{
	struct listing *names =
		is_dir(&item->from) ? &item->from_names : &item->to_names;
	enum rfs_err err = RFS_ERR_OK;

	if (is_dir(&item->from))
		err = walk->verb->choose != NULL
			      ? walk->verb->choose(walk, item, names)
			      : item->from.ops->list(&item->from, names);
	item->source_failed = err != RFS_ERR_OK;
	if (walk->verb->batch_names > 0)
		err = handle_error_of_cluster(
			listing_read_more(item->to.fs, item->to.attr.ino,
					  walk->verb->batch_names, names));
	else if (err == RFS_ERR_OK && walk->verb->visits_extra && !item->is_new)
		err = list_target(walk, item);
	if (err != RFS_ERR_OK)
		return err;
	if (walk->verb->listed != NULL)
		walk->verb->listed(walk, item, names);
	for (size_t i = 0; i < names->count; i++)
		count_found(walk, &names->entries[i].attr);
	item->has_descended = true;
	item->unfinished++;
	add_task(walk, item);
	return RFS_ERR_OK;
}

enum rfs_err walk_remove(struct walk *walk, struct walk_item *item)
{
	(void)walk;
	return item->dir->ops->remove(item->dir, item->name, is_dir(&item->to));
}

enum rfs_err walk_make_writable(struct handle *dir)
{
	const struct raftfs_attr want = {.mode = dir->attr.mode | S_IRWXU};

	if (dir->who.uid == 0 || dir->who.uid != dir->attr.uid ||
	    want.mode == dir->attr.mode)
		return RFS_ERR_OK;
	return dir->ops->set(dir, &want, RAFTFS_SET_MODE);
}

/* --- the whole --- */

/* Each level of a tree on this host takes a descriptor, for each thread. */
static void allow_all_descriptors(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
		return;
	limit.rlim_cur = limit.rlim_max;
	setrlimit(RLIMIT_NOFILE, &limit);
}

/* More threads than calls in flight would only wait. */
static unsigned int count_threads(const struct walk *walk)
{
	struct rlimit limit;

	if (!walk->report->is_far || getrlimit(RLIMIT_NOFILE, &limit) != 0)
		return walk->verb->threads;
	const rlim_t most =
		MIN(SESSION_CALLS_MAX, limit.rlim_max / THREAD_DESCRIPTORS);

	return MAX(walk->verb->threads, (unsigned int)most);
}

bool walk_begin(struct walk *walk, const struct walk_verb *verb,
		struct walk_report *report, void *ctx)
{
	*walk = (struct walk){.verb = verb, .report = report, .ctx = ctx};
	if (verb->threads == 1 || report->is_in_order)
		return true;
	walk->pool = pool_new(count_threads(walk), run, walk);
	if (walk->pool == NULL)
		report->fail(report, "threads", RFS_ERR_NOMEM);
	return walk->pool != NULL;
}

void walk_add(struct walk *walk, struct handle *from, const char *from_path,
	      struct place *to, const char *to_path)
{
	struct walk_item *item = new_item(to->name, from_path, to_path);

	if (item == NULL) {
		walk->report->fail(walk->report, to_path, RFS_ERR_NOMEM);
		handle_close(from);
		place_close(to);
		return;
	}
	if (handle_is_open(from) &&
	    (from->fs == NULL ||
	     (handle_is_open(&to->file) ? to->file : to->dir).fs == NULL))
		allow_all_descriptors();
	item->top = item;
	item->from = *from;
	item->to = to->file;
	item->own_dir = to->dir;
	item->dir = &item->own_dir;
	count_found(walk, handle_is_open(from) ? &from->attr : &to->file.attr);
	from->ops = to->file.ops = to->dir.ops = NULL;
	add_task(walk, item);
	if (walk->report->is_in_order ||
	    ++walk->operands % OPERANDS_AT_ONCE == 0)
		walk_wait(walk);
}

static void show(void *ctx)
{
	const struct walk *walk = ctx;

	if (walk->report->tick != NULL)
		walk->report->tick(walk->report);
}

void walk_wait(struct walk *walk)
{
	if (walk->pool != NULL)
		pool_drain(walk->pool, show);
	while (walk->waiting != NULL)
		run(walk, DL_SHIFT(walk->waiting));
}

void walk_end(struct walk *walk)
{
	walk_wait(walk);
	pool_free(walk->pool);
}

void walk_tree(const struct walk_verb *verb, struct walk_report *report,
	       void *ctx, struct handle top, const char *path)
{
	struct place place = {.file = top};
	struct walk walk;

	if (walk_begin(&walk, verb, report, ctx)) {
		walk_add(&walk, &(struct handle){.ops = NULL}, "", &place,
			 path);
		walk_end(&walk);
	}
	place_close(&place);
}
