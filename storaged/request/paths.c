/* A cache of names by inode, and two scans of the directory entries. */
#include "storaged/request/paths.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/pastino.h"
#include "common/path_build.h"
#include "common/table.h"
#include "common/units.h"
#include "storaged/core/record/dirent.h"
#include "storaged/disk/state.h"

#define SLICE_NS   NS_PER_MS
#define PAUSE_SEC  0.004
#define STEP_NAMES 256u

struct name {
	struct table_link link;
	uint64_t ino, dir;
	char text[];
};

struct search {
	struct table_link link;
	uint64_t ino;
	uint64_t dir; /* 0: any */
	uint64_t pass;
};

/* Each pass covers the range of the oldest search, and serves all of them. */
struct scan {
	struct table searches;
	uint64_t pass;
	bool is_begun;
	struct dirent_scan at;
};

struct paths {
	struct ev_loop *loop;
	struct state *state;
	struct table names; /* in order of use */
	struct scan for_dirs, for_files;
	struct ev_timer next_slice;
};

static void forget(struct table *table, void *item)
{
	if (item != NULL)
		table_remove(table, item);
	free(item);
}

void paths_learn(struct paths *paths, uint64_t dir, struct bytes name,
		 uint64_t ino)
{
	if (name.bytes > INODE_NAME_MAX || pastino_is(ino) ||
	    (name.bytes > 0 && name.bytes <= 2 &&
	     memcmp(name.data, "..", name.bytes) == 0))
		return;
	struct name *known = calloc(1, sizeof(*known) + name.bytes + 1);

	if (known == NULL)
		return;
	known->ino = ino;
	known->dir = dir;
	if (name.bytes > 0)
		memcpy(known->text, name.data, name.bytes);
	forget(&paths->names, table_find(&paths->names, ino));
	if (table_count(&paths->names) == PATHS_NAMES_MAX)
		free(table_shift(&paths->names));
	if (!table_add(&paths->names, known, &known->link, &known->ino))
		free(known);
}

/* --- searching --- */

static void want(struct paths *paths, const struct inode *inode)
{
	const bool is_dir = inode_is(inode, INODE_TYPE_DIR);
	struct scan *scan = is_dir ? &paths->for_dirs : &paths->for_files;

	if (table_find(&scan->searches, inode->ino) != NULL ||
	    table_count(&scan->searches) == PATHS_SEARCHES_MAX)
		return;
	struct search *search = malloc(sizeof(*search));

	if (search == NULL)
		return;
	*search = (struct search){.ino = inode->ino,
				  .dir = is_dir ? inode->parent : 0,
				  .pass = scan->pass + 1};
	if (!table_add(&scan->searches, search, &search->link, &search->ino))
		free(search);
	if (!ev_is_active(&paths->next_slice))
		ev_timer_again(paths->loop, &paths->next_slice);
}

/* An inode that a whole pass has missed was renamed or removed meanwhile. */
static void end_pass(struct scan *scan)
{
	struct search *search;

	table_for_each (&scan->searches, search)
		if (search->dir == scan->at.only_dir &&
		    search->pass <= scan->pass)
			forget(&scan->searches, search);
	scan->is_begun = false;
}

struct step {
	struct paths *paths;
	struct scan *scan;
	struct kv *kv;
	uint32_t names_left;
};

static bool take_name(void *ctx, uint64_t dir, struct bytes name, uint64_t ino)
{
	struct step *step = ctx;
	struct search *search = table_find(&step->scan->searches, ino);
	char path[2];

	if (search != NULL) {
		forget(&step->scan->searches, search);
		paths_learn(step->paths, dir, name, ino);
		/* This begins the search for the next missing ancestor. */
		(void)!paths_find(step->paths, step->kv, dir, path,
				  sizeof(path));
	}
	return --step->names_left > 0;
}

/* False: there is nothing to search. */
static bool go_on(struct paths *paths, struct scan *scan, struct kv *kv)
{
	const struct search *oldest = table_first(&scan->searches);
	struct step step = {paths, scan, kv, STEP_NAMES};

	if (oldest == NULL)
		return false;
	if (!scan->is_begun || scan->at.only_dir != oldest->dir) {
		scan->is_begun = true;
		scan->pass++;
		scan->at = (struct dirent_scan){oldest->dir, oldest->dir, 0};
	}
	if (dirent_scan(kv, &scan->at, take_name, &step))
		end_pass(scan);
	return true;
}

static void on_slice(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	const int64_t until_raw_ns = clock_raw_ns() + SLICE_NS;
	struct paths *paths = timer->data;
	bool goes_on;
	struct kv kv;

	(void)events;
	if (state_begin_read(paths->state, &kv) != RFS_ERR_OK)
		return;
	do
		goes_on = go_on(paths, &paths->for_dirs, &kv) ||
			  go_on(paths, &paths->for_files, &kv);
	while (goes_on && clock_raw_ns() < until_raw_ns);
	state_end_read(paths->state, &kv);
	if (!goes_on)
		ev_timer_stop(loop, timer);
}

/* --- asking --- */

static bool is_current(struct kv *kv, const struct name *known)
{
	const struct bytes text = {(const uint8_t *)known->text,
				   strlen(known->text)};
	struct dirent_place place;

	return dirent_find(kv, known->dir, text, &place) == RFS_ERR_OK &&
	       place.ino == known->ino;
}

enum rfs_err paths_find(struct paths *paths, struct kv *kv, uint64_t ino,
			char *path, size_t size)
{
	snprintf(path, size, "/%s", pastino_is(ino) ? PASTINO_TOP_NAME : "");
	for (uint32_t depth = 0; ino != INODE_ROOT && !pastino_is(ino);
	     depth++) {
		struct name *known = table_find(&paths->names, ino);
		struct inode inode;

		if ((known == NULL || !is_current(kv, known)) &&
		    inode_load(kv, ino, &inode) == RFS_ERR_OK &&
		    inode.nlink > 0) {
			want(paths, &inode);
			return RFS_ERR_BUSY;
		}
		if (known == NULL || depth == PATH_BUILD_DEPTH_MAX)
			return RFS_ERR_NOENT;
		table_move_last(&paths->names, known);
		path_build_prepend(path, size, known->text);
		ino = known->dir;
	}
	return RFS_ERR_OK;
}

struct paths *paths_new(struct ev_loop *loop, struct state *state)
{
	struct paths *paths = calloc(1, sizeof(*paths));

	if (paths == NULL)
		return NULL;
	paths->loop = loop;
	paths->state = state;
	ev_timer_init(&paths->next_slice, on_slice, 0., PAUSE_SEC);
	paths->next_slice.data = paths;
	return paths;
}

static void free_items(struct table *table)
{
	while (table_count(table) > 0)
		free(table_shift(table));
	table_fini(table);
}

void paths_free(struct paths *paths)
{
	if (paths == NULL)
		return;
	ev_timer_stop(paths->loop, &paths->next_slice);
	free_items(&paths->names);
	free_items(&paths->for_dirs.searches);
	free_items(&paths->for_files.searches);
	free(paths);
}
