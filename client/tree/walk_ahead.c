/* Chooses the next directories of a walk, and reads them in one round. */
#include "client/tree/walk_ahead.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/lib/look.h"
#include "client/lib/session.h"

#define PAGE_NAMES 1024u
/* This bounds the recursion through listings that were read ahead. */
#define LEVELS_MAX 32u

_Static_assert(WALK_AHEAD_DIRS < SESSION_CALLS_MAX, "no call waits for room");

struct round {
	struct raftfs *fs;
	size_t room_names; /* how many more may be asked for */
	size_t looks_left; /* at entries, so that a round is quickly chosen */
	size_t count;
	struct listing_entry *dirs[WALK_AHEAD_DIRS];
	struct call calls[WALK_AHEAD_DIRS];
};

static bool is_full(const struct round *round)
{
	return round->count == WALK_AHEAD_DIRS || round->room_names == 0 ||
	       round->looks_left == 0;
}

/* The size of a directory is the number of its names. */
static void ask(struct round *round, struct listing_entry *dir)
{
	struct call *call = &round->calls[round->count];

	dir->was_asked_ahead = true;
	if (!look_ahead_begin(round->fs, dir->attr.ino, 0, PAGE_NAMES, call)) {
		round->looks_left = 0;
		return;
	}
	round->dirs[round->count++] = dir;
	round->room_names -=
		MIN(round->room_names, MIN(dir->attr.size, PAGE_NAMES));
}

/* Goes through the entries from `first` on, in the order of the walk. */
static void ask_below(struct round *round, struct listing *names, size_t first,
		      unsigned int levels)
{
	for (size_t i = first; i < names->count && !is_full(round); i++) {
		struct listing_entry *entry = &names->entries[i];

		round->looks_left--;
		if (entry->ahead != NULL && levels > 1)
			ask_below(round, &entry->ahead->names, 0, levels - 1);
		else if (S_ISDIR(entry->attr.mode) &&
			 entry->attr.version != 0 && !entry->was_asked_ahead)
			ask(round, entry);
	}
}

static void take_answers(struct round *round, size_t *ahead_names)
{
	for (size_t i = 0; i < round->count; i++) {
		struct raftfs_page page;

		if (!look_ahead_end(round->fs, &round->calls[i], &page))
			continue;
		round->dirs[i]->ahead =
			listing_ahead_new(round->fs, &page, ahead_names);
		raftfs_page_free(&page);
	}
}

enum rfs_err walk_ahead_list(struct walk_item *item, size_t *ahead_names)
{
	struct raftfs *fs = item->to.fs;
	struct listing_entry *entry = item->to_entry;

	if (entry != NULL && entry->ahead != NULL)
		return handle_error_of_cluster(
			listing_read_rest(fs, entry, &item->to_names));
	struct round *round = malloc(sizeof(*round));

	if (round == NULL)
		return RFS_ERR_NOMEM;
	round->fs = fs;
	round->room_names =
		WALK_AHEAD_NAMES - MIN(*ahead_names, WALK_AHEAD_NAMES);
	round->looks_left = WALK_AHEAD_NAMES;
	round->count = 0;
	for (struct walk_item *dir = item->parent;
	     dir != NULL && !is_full(round); dir = dir->parent) {
		round->looks_left--;
		ask_below(round, &dir->to_names, dir->to_next, LEVELS_MAX);
	}
	const enum rfs_err err = item->to.ops->list(&item->to, &item->to_names);

	take_answers(round, ahead_names);
	free(round);
	return err;
}
