/* Wants the listed inodes, reads other directories in rounds, and waits. */
#include "client/mount/ops/dir_ahead.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/look.h"
#include "common/os/clock.h"
#include "common/treehash.h"

#define WIDTH	    32u	 /* directories that are asked for together */
#define ROUND_NAMES 128u /* of each of them */
#define ROUNDS_MAX  8u
#define WANTED_MIN  8u	  /* fewer are not worth a log entry */
#define WANTED_MAX  1024u /* then no further round begins */
#define LONG_NAMES  128u
#define ROUND_NS    (2 * NS_PER_SEC)

/* About what a look at an inode costs more without the lease, besides the round
 * trips of a remote mount. A listing waits no longer than it can save. */
#define SAVED_NS (100 * NS_PER_US)
/* A remote mount without the lease sends a LOOKUP and a GETATTR. */
#define SAVED_TRIPS 2

/* Returns how many of the entries are wanted. */
static size_t note_entries(struct leases *leases,
			   const struct raftfs_entry *entries, size_t count,
			   bool wants)
{
	size_t wanted = 0;

	leases_lock(leases);
	for (size_t i = 0; i < count; i++) {
		const struct raftfs_entry *entry = &entries[i];

		if (S_ISDIR(entry->mode))
			frontier_add(&leases->frontier, entry->ino);
		wanted += wants && (pastino_is(entry->ino) ||
				    leases_want(leases, entry->ino));
	}
	/* The lessee is not woken: more inodes may join its request. */
	pthread_mutex_unlock(&leases->lock);
	return wanted;
}

/* Waits for a call of look_ahead_begin(), and caches its page. */
static bool take_page(struct mount *mount, struct raftfs *fs, struct call *call,
		      dir_ahead_keep *keep, struct raftfs_page *page)
{
	const uint64_t dir = call->request.ino;
	const bool is_first = call->request.cookie == 0;

	if (!look_ahead_end(fs, call, page))
		return false;
	cache_keep_page(&mount->cache, dir, page);
	if (is_first && page->end)
		keep(mount, dir, page);
	return true;
}

static bool needs_listing(struct mount *mount, struct raftfs *fs, uint64_t dir)
{
	size_t bytes;

	if (deleg_has(&mount->deleg, dir))
		return false;
	if (!mount->remote)
		return true;
	void *listing = cache_listing(&mount->cache, fs, dir, &bytes);
	const bool is_missing = listing == NULL;

	free(listing);
	return is_missing;
}

/* 0: there is none. */
static uint64_t next_dir(struct mount *mount, struct raftfs *fs)
{
	uint64_t dir;

	do {
		leases_lock(&mount->leases);
		dir = frontier_take(&mount->leases.frontier);
		pthread_mutex_unlock(&mount->leases.lock);
	} while (dir != 0 && !needs_listing(mount, fs, dir));
	return dir;
}

/* Returns how many more inodes are wanted. */
static size_t read_round(struct mount *mount, struct raftfs *fs,
			 const struct dir_ahead_part *part, size_t *dirs_left)
{
	struct raftfs brief = session_within(fs, ROUND_NS);
	struct call calls[WIDTH];
	size_t count = 0, wanted = 0;
	uint64_t dir;

	/* The request for the lease would wait behind a renewal (G6). */
	brief.may_wait = true;
	while (count < MIN(WIDTH, *dirs_left) &&
	       (dir = next_dir(mount, fs)) != 0 &&
	       look_ahead_begin(&brief, dir, 0, ROUND_NAMES, &calls[count]))
		count++;
	*dirs_left -= count;
	for (size_t i = 0; i < count; i++) {
		struct raftfs_page page;

		if (!take_page(mount, &brief, &calls[i], part->keep, &page))
			continue;
		wanted += note_entries(&mount->leases, page.entries, page.count,
				       true);
		raftfs_page_free(&page);
	}
	return wanted;
}

bool dir_ahead_helps(struct mount *mount, uint64_t dir)
{
	return !pastino_is(dir) ||
	       (mount->remote && !pastino_is_fixed(dir) &&
		snapshots_attr_ns(&mount->cache.snapshots, dir,
				  clock_boot_ns()) > 0);
}

void dir_ahead(struct mount *mount, struct raftfs *fs,
	       const struct dir_ahead_part *part)
{
	struct leases *leases = &mount->leases;

	leases_lock(leases);
	const enum frontier_guess guess = frontier_enter(
		&leases->frontier, part->dir, mount->cache.changes,
		part->is_missed, clock_raw_ns());

	pthread_mutex_unlock(&leases->lock);
	size_t wanted = note_entries(leases, part->entries, part->count,
				     guess != FRONTIER_CHANGES);
	const bool is_long =
		guess == FRONTIER_WALKS ||
		(guess == FRONTIER_LISTS && part->count >= LONG_NAMES);
	/* So few add little to a long listing, and may save a commit. */
	size_t dirs_left = is_long && mount->remote ? WIDTH : 0;
	size_t more = wanted;

	if (guess == FRONTIER_WALKS)
		dirs_left = SIZE_MAX;
	for (size_t i = 0; i < ROUNDS_MAX && more > 0 && wanted < WANTED_MAX;
	     i++) {
		more = read_round(mount, fs, part, &dirs_left);
		wanted += more;
	}
	if (pastino_is(part->dir))
		return;
	const int64_t saved_ns =
		(int64_t)wanted *
		(SAVED_NS +
		 (mount->remote ? SAVED_TRIPS * leases->trip_ns : 0));
	/* A remote mount asks anyway. */
	const bool is_worth = wanted >= (mount->remote ? 2 : WANTED_MIN);

	leases_lock(leases);
	if (is_long || (mount->remote && wanted >= WANTED_MIN))
		leases_want_path(leases, part->dir);
	if (is_worth)
		leases_await_wanted(leases, saved_ns);
	leases_unlock(leases);
}

/* --- lookups that miss the cache (K18) --- */

static bool is_missing(struct mount *mount, struct raftfs *fs, uint64_t dir,
		       const char *name)
{
	uint64_t ino;

	leases_regain(&mount->leases, dir);
	if (cache_known_name(&mount->cache, dir, name, &ino) && ino != 0)
		leases_regain(&mount->leases, ino);
	return !cache_knows_name(&mount->cache, fs, dir, name);
}

/* Returns true if the page after *cookie is to be listed. */
static bool count_miss(struct mount *mount, uint64_t dir, const char *name,
		       uint64_t *cookie)
{
	const uint64_t name_count = cache_last_size(&mount->cache, dir);
	struct inodes_entry *entry = inodes_lock_dir(&mount->inodes, dir);

	if (entry == NULL)
		return false;
	const bool lists = appetite_lists(
		&entry->dir.misses, treehash_name(dir, name, strlen(name)),
		MIN(name_count, LOOK_PAGE_ENTRIES), mount->leases.trip_ns,
		clock_raw_ns());

	*cookie = entry->dir.misses.cookie;
	inodes_unlock(&mount->inodes, entry);
	return lists;
}

static void note_listed(struct mount *mount, uint64_t dir, uint64_t cookie)
{
	struct inodes_entry *entry = inodes_lock_dir(&mount->inodes, dir);

	if (entry == NULL)
		return;
	appetite_listed(&entry->dir.misses, cookie, clock_raw_ns());
	inodes_unlock(&mount->inodes, entry);
}

void dir_ahead_lookup(struct mount *mount, struct raftfs *fs, uint64_t dir,
		      const char *name, dir_ahead_keep *keep)
{
	struct raftfs brief = session_within(fs, ROUND_NS);
	struct raftfs_page page;
	struct call call;
	uint64_t cookie;

	if (!mount->remote || !mount->leases.is_enabled ||
	    !cache_keeps(&mount->cache, dir) || !dir_ahead_helps(mount, dir) ||
	    deleg_has(&mount->deleg, dir) ||
	    !is_missing(mount, fs, dir, name) ||
	    !count_miss(mount, dir, name, &cookie))
		return;
	if (!look_ahead_begin(&brief, dir, cookie, LOOK_PAGE_ENTRIES, &call) ||
	    !take_page(mount, &brief, &call, keep, &page)) {
		note_listed(mount, dir, 0);
		return;
	}
	note_listed(mount, dir,
		    page.end || page.count == 0
			    ? 0
			    : page.entries[page.count - 1].cookie);
	dir_ahead(mount, fs,
		  &(struct dir_ahead_part){.dir = dir,
					   .entries = page.entries,
					   .count = page.count,
					   .is_missed = true,
					   .keep = keep});
	raftfs_page_free(&page);
}
