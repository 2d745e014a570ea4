/* Wants the listed inodes, reads other directories in rounds, and waits. */
#include "client/mount/ops/dir_ahead.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/lib/look.h"
#include "common/os/clock.h"

#define WIDTH	    32u /* directories that are asked for together */
#define ROUNDS_MAX  8u
#define WANTED_MIN  8u	  /* fewer are not worth a log entry */
#define WANTED_MAX  1024u /* then no further round begins */
#define LONG_NAMES  128u
#define ROUND_NS    (2 * NS_PER_SEC)
#define WAIT_MAX_NS (100 * NS_PER_MS)

/* About what a look at an inode costs more without the lease. A listing waits
 * no longer than it can save. */
#define SAVED_NS	(100 * NS_PER_US)
#define SAVED_REMOTE_NS (500 * NS_PER_US)

/* Returns how many of the entries are wanted. */
static size_t note_entries(struct leases *leases,
			   const struct raftfs_entry *entries, size_t count,
			   bool wants)
{
	size_t wanted = 0;

	leases_lock(leases);
	for (size_t i = 0; i < count; i++) {
		if (S_ISDIR(entries[i].mode))
			frontier_add(&leases->frontier, entries[i].ino);
		wanted += wants && leases_want(leases, entries[i].ino);
	}
	/* The lessee is not woken: more inodes may join its request. */
	pthread_mutex_unlock(&leases->lock);
	return wanted;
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
	       look_ahead_begin(&brief, dir, &calls[count]))
		count++;
	*dirs_left -= count;
	for (size_t i = 0; i < count; i++) {
		struct raftfs_page page;

		dir = calls[i].request.ino;
		if (!look_ahead_end(&brief, &calls[i], &page))
			continue;
		cache_keep_page(&mount->cache, dir, &page);
		if (page.end)
			part->keep(mount, dir, &page);
		wanted += note_entries(&mount->leases, page.entries, page.count,
				       true);
		raftfs_page_free(&page);
	}
	return wanted;
}

void dir_ahead(struct mount *mount, struct raftfs *fs,
	       const struct dir_ahead_part *part)
{
	struct leases *leases = &mount->leases;

	leases_lock(leases);
	const enum frontier_guess guess =
		frontier_enter(&leases->frontier, part->dir,
			       mount->cache.changes, clock_raw_ns());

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
	const int64_t saved_ns =
		(int64_t)wanted * (mount->remote ? SAVED_REMOTE_NS : SAVED_NS);

	leases_lock(leases);
	/* A remote mount asks anyway, and saves two round trips for each file.
	 */
	if (is_long || (mount->remote && wanted >= WANTED_MIN))
		leases_want_path(leases, part->dir);
	if (wanted >= WANTED_MIN)
		leases_await_wanted(leases, MIN(saved_ns, WAIT_MAX_NS));
	leases_unlock(leases);
}
