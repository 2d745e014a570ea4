/* Fetching ahead is paid for by what programs have asked, so a wrong guess
 * costs a bounded multiple of their own requests. */
#include "client/mount/core/appetite.h"

#include <sys/param.h>

#include "common/units.h"

#define PAUSE_NS (2 * NS_PER_SEC) /* ends a streak, or a series of misses */

/* --- names --- */

/* About what a listed name costs: its attributes, and its lease. */
#define NAME_NS	   (10 * NS_PER_US)
#define MISSES_MIN 2
#define PASSES_MAX 20u

bool appetite_lists(struct appetite_dir *dir, uint64_t name_hash,
		    size_t page_count, int64_t trip_ns, int64_t now_ns)
{
	const int64_t page_ns = (int64_t)page_count * NAME_NS;
	const int64_t needed = MAX(page_ns / MAX(trip_ns, NAME_NS), MISSES_MIN);

	if (now_ns - dir->missed_ns > PAUSE_NS)
		dir->miss_count = dir->pass_count = 0;
	else if (name_hash == dir->missed_hash)
		return false;
	dir->missed_hash = name_hash;
	dir->missed_ns = now_ns;
	if (++dir->miss_count < needed << dir->pass_count)
		return false;
	dir->miss_count = 0;
	return true;
}

/* A directory may keep changing, or be larger than the cache. So each pass
 * through it takes twice as many misses as the one before. */
void appetite_listed(struct appetite_dir *dir, uint64_t cookie, int64_t now_ns)
{
	dir->cookie = cookie;
	dir->missed_ns = now_ns;
	if (cookie == 0)
		dir->pass_count = MIN(dir->pass_count + 1, PASSES_MAX);
}

/* --- values --- */

#define STREAK_MIN   3u /* an editor reads fewer files in a row */
#define FIRST_CREDIT 32u
#define HIT_CREDIT   8u
#define ROUND_MIN    8u

/* A reader in random order earns no hits at first. The longer the round trip,
 * the more guesses a miss is worth. */
static uint32_t miss_credit(int64_t trip_ns)
{
	return 1 + (uint32_t)MIN(trip_ns / (5 * NS_PER_MS), 3);
}

void appetite_note(struct appetite *appetite, uint64_t ino, bool is_hit,
		   int64_t trip_ns, int64_t now_ns)
{
	if (appetite->length == 0 || now_ns - appetite->asked_ns > PAUSE_NS)
		*appetite = (struct appetite){.began_ns = now_ns};
	appetite->asked_ns = now_ns;
	if (ino == appetite->last_ino)
		return;
	appetite->last_ino = ino;
	if (appetite->length < STREAK_MIN && ++appetite->length == STREAK_MIN)
		appetite->credit += FIRST_CREDIT;
	appetite->credit = MIN(
		appetite->credit + (is_hit ? HIT_CREDIT : miss_credit(trip_ns)),
		APPETITE_ROUND_MAX);
}

size_t appetite_round(const struct appetite *appetite)
{
	return appetite->length == STREAK_MIN && appetite->credit >= ROUND_MIN
		       ? appetite->credit
		       : 0;
}

void appetite_spend(struct appetite *appetite, size_t looked, size_t fetched)
{
	const size_t cost = MAX(fetched, looked / APPETITE_LOOKS);

	appetite->credit -= (uint32_t)MIN(cost, appetite->credit);
}

#define BYTES_MIN   ((size_t)16 * 1024)
#define BYTES_FIRST ((size_t)128 * 1024)
#define BYTES_MAX   ((size_t)4 * 1024 * 1024)
#define CACHE_SHARE 16u
/* A round should take four round trips and this time. */
#define ROUND_NS (50 * NS_PER_MS)

size_t appetite_link_bytes(const struct appetite_link *link, size_t cache_bytes)
{
	return MIN(link->bytes != 0 ? link->bytes : BYTES_FIRST,
		   cache_bytes / CACHE_SHARE);
}

/* A short round that was small says nothing against a larger one. */
void appetite_link_measure(struct appetite_link *link, size_t bytes,
			   int64_t took_ns, int64_t trip_ns)
{
	const size_t before = appetite_link_bytes(link, SIZE_MAX);
	const int64_t goal_ns = 4 * trip_ns + ROUND_NS;
	const size_t fitting =
		(size_t)((int64_t)bytes * goal_ns / MAX(took_ns, goal_ns / 4));

	link->bytes = took_ns > goal_ns ? MAX(MIN(fitting, before), BYTES_MIN)
					: MIN(MAX(fitting, before), BYTES_MAX);
}
