/* Walks two trees in a thread pool. A directory stays open until all below it
 * is done. */
#include "client/tree/walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "client/tree/interrupt.h"

#define OPERANDS_AT_ONCE 256u /* each holds descriptors while it waits */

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

/* Returns the place after the text. */
static char *join(char *to, const char *dir, const char *name)
{
	char *end = stpcpy(to, dir);

	if (name[0] != '\0' && end > to && end[-1] != '/')
		*end++ = '/';
	return stpcpy(end, name) + 1;
}

/* `below` is added to both paths. */
static struct walk_item *new_item(const char *from_path, const char *to_path,
				  const char *below, const char *name)
{
	const size_t bytes = strlen(from_path) + strlen(to_path) +
			     2 * strlen(below) + strlen(name) + 5;
	struct walk_item *item = calloc(1, sizeof(*item) + bytes);

	if (item == NULL)
		return NULL;
	char *to_text = join(item->text, from_path, below);
	char *name_text = join(to_text, to_path, below);

	join(name_text, name, "");
	item->from_path = item->text;
	item->to_path = to_text;
	item->name = name_text;
	item->unfinished = 1;
	return item;
}

static void release(struct walk *walk, struct walk_item *item)
{
	while (item != NULL && atomic_fetch_sub(&item->unfinished, 1) == 1) {
		struct walk_item *parent = item->parent;

		if (item->has_descended && !walk->is_stopped)
			note_result(walk, item, walk->verb->leave(walk, item));
		handle_close(&item->from);
		handle_close(&item->to);
		handle_close(&item->own_dir);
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

static enum rfs_err open_both(const struct walk *walk, struct walk_item *item)
{
	const struct walk_item *parent = item->parent;
	const struct handle *source = &parent->from, *target = &parent->to;
	enum rfs_err err = RFS_ERR_OK;

	if (item->from_seen.mode != 0)
		err = source->ops->open(source, item->name, &item->from_seen,
					S_ISREG(item->from_seen.mode)
						? HANDLE_READ
						: HANDLE_LOOK,
					&item->from);
	item->source_failed = err != RFS_ERR_OK;
	if (err != RFS_ERR_OK || parent->is_new ||
	    (walk->verb->visits_extra && item->to_seen.mode == 0))
		return err;
	err = target->ops->open(target, item->name,
				item->to_seen.mode != 0 ? &item->to_seen : NULL,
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

static void run(void *ctx, struct pool_task *task)
{
	struct walk_item *item = (struct walk_item *)task;
	struct walk *walk = ctx;

	if (interrupt_is_pending())
		walk->is_stopped = true;
	if (!walk->is_stopped) {
		enum rfs_err err = item->parent != NULL ? open_both(walk, item)
							: RFS_ERR_OK;

		if (err == RFS_ERR_OK)
			err = check_apart(item);
		if (err == RFS_ERR_OK)
			err = walk->verb->visit(walk, item);
		note_result(walk, item, err);
	}
	release(walk, item);
}

/* One of the entries may be NULL. */
static enum rfs_err add_child(struct walk *walk, struct walk_item *parent,
			      const struct listing_entry *from,
			      const struct listing_entry *to)
{
	const struct listing_entry *any = from != NULL ? from : to;

	if (any == NULL)
		return RFS_ERR_INVALID;
	struct walk_item *item = new_item(parent->from_path, parent->to_path,
					  any->name, any->name);

	if (item == NULL)
		return RFS_ERR_NOMEM;
	item->parent = parent;
	item->top = parent->top;
	item->dir = &parent->to;
	if (from != NULL)
		item->from_seen = from->attr;
	if (to != NULL)
		item->to_seen = to->attr;
	count_found(walk, &any->attr);
	parent->unfinished++;
	pool_add(walk->pool, &item->task);
	return RFS_ERR_OK;
}

static enum rfs_err add_children(struct walk *walk, struct walk_item *parent,
				 const struct listing *from,
				 const struct listing *to)
{
	enum rfs_err err = RFS_ERR_OK;
	size_t i = 0, j = 0;

	while (err == RFS_ERR_OK && (i < from->count || j < to->count)) {
		const int order = i == from->count ? 1
				  : j == to->count
					  ? -1
					  : strcmp(from->entries[i].name,
						   to->entries[j].name);

		err = add_child(walk, parent,
				order <= 0 ? &from->entries[i] : NULL,
				order >= 0 ? &to->entries[j] : NULL);
		i += order <= 0;
		j += order >= 0;
	}
	return err;
}

enum rfs_err walk_descend(struct walk *walk, struct walk_item *item)
{
	struct listing from = {.count = 0}, to = {.count = 0};
	enum rfs_err err = RFS_ERR_OK;

	if (is_dir(&item->from))
		err = item->from.ops->list(&item->from, &from);
	item->source_failed = err != RFS_ERR_OK;
	if (err == RFS_ERR_OK && walk->verb->visits_extra && !item->is_new)
		err = item->to.ops->list(&item->to, &to);
	if (err == RFS_ERR_OK)
		err = add_children(walk, item, &from, &to);
	item->has_descended = err == RFS_ERR_OK;
	listing_free(&from);
	listing_free(&to);
	return err;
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

/* Each level of a tree takes a descriptor, for each thread. */
static void allow_all_descriptors(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
		return;
	limit.rlim_cur = limit.rlim_max;
	setrlimit(RLIMIT_NOFILE, &limit);
}

bool walk_begin(struct walk *walk, const struct walk_verb *verb,
		struct walk_report *report, void *ctx)
{
	*walk = (struct walk){.verb = verb, .report = report, .ctx = ctx};
	allow_all_descriptors();
	walk->pool = pool_new(verb->threads, run, walk);
	if (walk->pool == NULL)
		report->fail(report, "threads", RFS_ERR_NOMEM);
	return walk->pool != NULL;
}

void walk_add(struct walk *walk, struct handle *from, const char *from_path,
	      struct place *to, const char *to_path)
{
	struct walk_item *item = new_item(from_path, to_path, "", to->name);

	if (item == NULL) {
		walk->report->fail(walk->report, to_path, RFS_ERR_NOMEM);
		handle_close(from);
		place_close(to);
		return;
	}
	item->top = item;
	item->from = *from;
	item->to = to->file;
	item->own_dir = to->dir;
	item->dir = &item->own_dir;
	count_found(walk, handle_is_open(from) ? &from->attr : &to->file.attr);
	from->ops = to->file.ops = to->dir.ops = NULL;
	pool_add(walk->pool, &item->task);
	if (++walk->operands % OPERANDS_AT_ONCE == 0)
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
	pool_drain(walk->pool, show);
}

void walk_end(struct walk *walk)
{
	walk_wait(walk);
	pool_free(walk->pool);
}
