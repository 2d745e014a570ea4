/* The rules for full backups and for expiry. */
#include "client/cli/backup/backup_retention.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"

/* So many backups of a new directory may depend on one full backup. */
#define FIRST_CHAIN_MAX 3u

/* A tree that is smaller in both ways halves too easily. */
#define LARGE_BYTES_MIN (16u * 1024)
#define LARGE_NAMES_MIN 16u
#define LARGE_AGE_SEC	(31 * 24 * 3600)

/* A forecast looks at no more items than this, over all its runs. */
#define FORECAST_ITEMS_MAX 1000000u

/* --- chains --- */

bool backup_retention_has_periods(const struct backup_retention *rules)
{
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		if (rules->periods[kind] > 0)
			return true;
	return false;
}

static size_t chain_start(const struct backup_retention_item *items, size_t at)
{
	while (at > 0 && !items[at].is_full)
		at--;
	return at;
}

static uint32_t chains_wanted(const struct backup_retention *rules)
{
	return MIN(rules->newest, 2);
}

bool backup_retention_lacks_chain(const struct backup_retention *rules,
				  const struct backup_retention_item *items,
				  size_t count)
{
	size_t chain_count = 0;

	for (size_t i = 0; i < count; i++)
		chain_count += items[i].is_full && items[i].is_sound;
	return chain_count < chains_wanted(rules);
}

bool backup_retention_is_young(const struct backup_retention *rules,
			       const struct backup_retention_item *items,
			       size_t count)
{
	return count == 0 || (items[0].number == 1 &&
			      count <= MIN(rules->newest, FIRST_CHAIN_MAX));
}

/* --- the next backup --- */

static bool begins_period(const struct backup_retention_item *items,
			  size_t count, enum schedule_kind kind,
			  int64_t now_sec)
{
	const int64_t start_sec = schedule_period_start(kind, now_sec);

	for (size_t i = count; i-- > 0;)
		if (items[i].is_sound &&
		    schedule_period_start(kind, items[i].made_sec) == start_sec)
			return false;
	return true;
}

/* A chain that is longer than the number of kept backups would keep files only
 * as bases. */
static size_t chain_limit(const struct backup_retention *rules)
{
	const uint32_t kept =
		MAX(rules->newest, MAX(rules->periods[SCHEDULE_HOURLY],
				       rules->periods[SCHEDULE_DAILY]));

	return MIN(kept, BACKUP_RETENTION_CHAIN_MAX);
}

bool backup_retention_needs_full(const struct backup_retention *rules,
				 const struct backup_retention_item *items,
				 size_t count, int64_t now_sec)
{
	if (count == 0)
		return true;
	const struct backup_retention_item *last = &items[count - 1];

	if (!last->is_sound || last->number < rules->first_own ||
	    count - chain_start(items, count - 1) >= chain_limit(rules))
		return true;
	for (enum schedule_kind kind = SCHEDULE_WEEKLY; kind < SCHEDULE_KINDS;
	     kind++)
		if (rules->periods[kind] > 0 &&
		    begins_period(items, count, kind, now_sec))
			return true;
	return last->number >= FIRST_CHAIN_MAX &&
	       backup_retention_lacks_chain(rules, items, count);
}

struct backup_retention_item
backup_retention_next(const struct backup_retention *rules,
		      const struct backup_retention_item *items, size_t count,
		      int64_t now_sec)
{
	struct backup_retention_item next = {.number = 0};

	if (count > 0)
		next = items[count - 1];
	next.number = MAX(next.number + 1, rules->first_own);
	next.made_sec = now_sec;
	next.is_full =
		backup_retention_needs_full(rules, items, count, now_sec);
	next.is_sound = true;
	next.is_absent = false;
	next.held_until_sec = 0;
	return next;
}

/* --- shrinking --- */

static bool is_halved(const struct backup_retention_item *item,
		      const struct backup_retention_item *last)
{
	return (item->data_bytes >= LARGE_BYTES_MIN &&
		(item->data_bytes - 1) / 2 >= last->data_bytes) ||
	       (item->name_count >= LARGE_NAMES_MIN &&
		(item->name_count - 1) / 2 >= last->name_count);
}

static bool is_large(const struct backup_retention_item *item,
		     const struct backup_retention_item *last)
{
	return item->is_sound && last->name_count > 0 && is_halved(item, last);
}

static void subtract(struct backup_retention_item *item,
		     const struct backup_retention_item *part)
{
	item->data_bytes -= MIN(item->data_bytes, part->data_bytes);
	item->name_count -= MIN(item->name_count, part->name_count);
}

bool backup_retention_loses_much(struct backup_retention_item complete,
				 struct backup_retention_item incomplete,
				 struct backup_retention_item next)
{
	if (is_halved(&incomplete, &next))
		return true;
	subtract(&incomplete, &complete);
	subtract(&next, &complete);
	return is_halved(&incomplete, &next);
}

size_t backup_retention_find_large(const struct backup_retention *rules,
				   const struct backup_retention_item *items,
				   size_t count, int64_t now_sec)
{
	for (size_t i = count; i-- > 0;) {
		const struct backup_retention_item *last = &items[count - 1];

		if (is_large(&items[i], last) &&
		    (last->number - items[i].number <= rules->newest ||
		     now_sec - items[i].made_sec <= LARGE_AGE_SEC))
			return i;
	}
	return count;
}

/* --- expiry --- */

int64_t backup_retention_hold_end(const struct backup_retention_item *items,
				  size_t count, int64_t until_sec,
				  int64_t now_sec, int64_t every_sec)
{
	for (size_t i = count; i-- > 0;) {
		if (items[i].made_sec >= until_sec - BACKUP_RETENTION_HELD_SEC)
			continue;
		const unsigned long run_count =
			items[count - 1].number - items[i].number;
		const int64_t left_sec =
			BACKUP_RETENTION_HELD_SEC -
			every_sec * (int64_t)MIN(run_count,
						 BACKUP_RETENTION_HELD_SEC);

		return left_sec > 0 ? MAX(until_sec, now_sec + left_sec)
				    : until_sec;
	}
	return until_sec;
}

static bool is_inherited(const struct backup_retention *rules,
			 const struct backup_retention_item *item,
			 int64_t now_sec)
{
	return item->number < rules->first_own &&
	       now_sec < rules->held_until_sec;
}

enum backup_retention_rank
backup_retention_rank_of(const struct backup_retention *rules,
			 const struct backup_retention_item *item,
			 bool is_last_large, int64_t now_sec)
{
	if (now_sec < item->held_until_sec)
		return BACKUP_RETENTION_BASE;
	if (is_last_large)
		return BACKUP_RETENTION_LARGE;
	return is_inherited(rules, item, now_sec) ? BACKUP_RETENTION_INHERITED
						  : BACKUP_RETENTION_ORDINARY;
}

static void keep_with_bases(struct backup_retention_item *items, size_t at)
{
	for (size_t i = chain_start(items, at); i <= at; i++)
		items[i].stays = true;
}

/* Until enough backups and chains are sound, all stay. */
static void keep_newest(const struct backup_retention *rules,
			struct backup_retention_item *items, size_t count)
{
	uint32_t backup_count = 0, chain_count = 0;
	size_t start = count;
	bool has_enough = false;

	for (size_t at = count; at-- > 0 && !has_enough;) {
		if (!items[at].is_sound)
			continue;
		items[at].is_relied_on = true;
		chain_count += at < start;
		start = chain_start(items, at);
		has_enough = ++backup_count >= rules->newest &&
			     chain_count >= chains_wanted(rules);
	}
	for (size_t i = has_enough ? start : 0; i < count; i++)
		items[i].stays = true;
}

/* A backup in its period. */
struct place {
	int64_t start_sec;
	size_t at;
	bool is_sound;
	bool is_chosen;
};

/* The latest period comes first, and in each the backup that stands for it. */
static int by_period(const void *a, const void *b)
{
	const struct place *left = a, *right = b;

	if (left->start_sec != right->start_sec)
		return left->start_sec > right->start_sec ? -1 : 1;
	if (left->is_sound != right->is_sound)
		return left->is_sound ? -1 : 1;
	return left->at < right->at ? -1 : left->at > right->at;
}

static size_t sort_places(const struct backup_retention_item *items,
			  size_t count, enum schedule_kind kind,
			  struct place *places)
{
	size_t place_count = 0;

	for (size_t i = 0; i < count; i++)
		if (!items[i].is_absent)
			places[place_count++] = (struct place){
				.start_sec = schedule_period_start(
					kind, items[i].made_sec),
				.at = i,
				.is_sound = items[i].is_sound,
			};
	qsort(places, place_count, sizeof(*places), by_period);
	return place_count;
}

/* A period that has only damaged backups keeps one, which still has most files.
 * It counts apart from the sound ones. So do periods after the present one: a
 * clock was wrong, or is, and neither side may displace the other. */
static void keep_periods(struct backup_retention_item *items,
			 struct place *places, size_t place_count,
			 uint32_t wanted, int64_t present_sec)
{
	uint32_t sound_count[2] = {0}, damaged_count[2] = {0};

	for (size_t i = 0; i < place_count; i++) {
		struct place *place = &places[i];
		const bool is_ahead = place->start_sec > present_sec;

		if ((i > 0 && place->start_sec == places[i - 1].start_sec) ||
		    sound_count[is_ahead] >= wanted)
			continue;
		if (place->is_sound)
			sound_count[is_ahead]++;
		else if (damaged_count[is_ahead]++ >= wanted)
			continue;
		place->is_chosen = true;
		keep_with_bases(items, place->at);
	}
}

/* A backup is read while another one could still stand for its period. Reading
 * all of them for each removal would take too long. */
static void rely_on_periods(struct backup_retention_item *items,
			    const struct place *places, size_t place_count)
{
	const struct place *first = places;

	for (size_t i = 0; i < place_count; i++) {
		if (places[i].start_sec != first->start_sec)
			first = &places[i];
		if (first->is_chosen && first->is_sound &&
		    !items[places[i].at].stays)
			items[first->at].is_relied_on = true;
	}
}

static void keep_all_periods(const struct backup_retention *rules,
			     struct backup_retention_item *items, size_t count,
			     int64_t now_sec)
{
	struct place *places = calloc(count * SCHEDULE_KINDS, sizeof(*places));
	size_t place_counts[SCHEDULE_KINDS] = {0};

	CHECK(places != NULL);
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++) {
		if (rules->periods[kind] == 0)
			continue;
		place_counts[kind] =
			sort_places(items, count, kind, places + kind * count);
		keep_periods(items, places + kind * count, place_counts[kind],
			     rules->periods[kind],
			     schedule_period_start(kind, now_sec));
	}
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		rely_on_periods(items, places + kind * count,
				place_counts[kind]);
	free(places);
}

size_t backup_retention_choose(const struct backup_retention *rules,
			       struct backup_retention_item *items,
			       size_t count, int64_t now_sec)
{
	size_t expired_count = 0;

	for (size_t i = 0; i < count; i++) {
		items[i].is_relied_on = false;
		items[i].stays = is_inherited(rules, &items[i], now_sec);
		if (now_sec < items[i].held_until_sec)
			keep_with_bases(items, i);
	}
	keep_newest(rules, items, count);
	/* The run that first warns of shrinking must leave the large backup. */
	if (count > 1 && is_large(&items[count - 2], &items[count - 1]) &&
	    items[count - 2].number + 1 == items[count - 1].number)
		keep_with_bases(items, count - 2);
	if (count > 0 && backup_retention_has_periods(rules))
		keep_all_periods(rules, items, count, now_sec);
	for (size_t i = 0; i < count; i++)
		expired_count += !items[i].stays;
	return expired_count;
}

/* False: the backup with this number is among those that go. */
static bool drop_expired(struct backup_retention_item *items, size_t *count,
			 unsigned long number)
{
	size_t kept_count = 0;
	bool is_kept = false;

	for (size_t i = 0; i < *count; i++) {
		if (!items[i].stays)
			continue;
		is_kept |= items[i].number == number;
		items[kept_count++] = items[i];
	}
	*count = kept_count;
	return is_kept;
}

int64_t backup_retention_expiry(const struct backup_retention *rules,
				const struct backup_retention_item *items,
				size_t count, size_t index, int64_t now_sec,
				int64_t every_sec)
{
	struct backup_retention_item *ahead = calloc(count, sizeof(*ahead));
	int64_t run_sec = now_sec - now_sec % every_sec;
	bool is_kept = true;

	CHECK(ahead != NULL && index < count);
	memcpy(ahead, items, count * sizeof(*ahead));
	for (size_t seen = 0; is_kept && seen < FORECAST_ITEMS_MAX &&
			      run_sec < SCHEDULE_SEC_MAX - every_sec;
	     seen += count) {
		struct backup_retention_item *grown =
			reallocarray(ahead, count + 1, sizeof(*grown));

		CHECK(grown != NULL);
		ahead = grown;
		run_sec += every_sec;
		ahead[count] =
			backup_retention_next(rules, ahead, count, run_sec);
		backup_retention_choose(rules, ahead, ++count, run_sec);
		is_kept = drop_expired(ahead, &count, items[index].number);
	}
	free(ahead);
	return is_kept ? 0 : run_sec;
}
