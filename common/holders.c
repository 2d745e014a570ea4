/* Counts copies, and follows a writer from one full disk to the next. */
#include "common/holders.h"

#include <stddef.h>
#include <sys/param.h>

#include "common/check.h"

static int size_of(uint32_t set)
{
	return __builtin_popcount(set);
}

static uint32_t first_of(uint32_t set)
{
	return set & -set;
}

static bool is_majority(const struct holders *holders, uint32_t voters,
			uint32_t set)
{
	const int stand_ins = MIN(size_of(set & holders->joining),
				  size_of(voters & holders->witnesses & ~set));

	return size_of(set & voters) + stand_ins > size_of(voters) / 2;
}

bool holders_suffice(const struct holders *holders, uint32_t set)
{
	return is_majority(holders, holders->voters, set) &&
	       (holders->voters_before == 0 ||
		is_majority(holders, holders->voters_before, set));
}

/* The members that get new data: all data nodes with room, and one witness
 * after the other until they suffice. 0: the data is refused. */
static uint32_t find_takers(const struct holders *holders, uint32_t with_room)
{
	const uint32_t voters = holders->voters | holders->voters_before;
	uint32_t takers = with_room & ~holders->witnesses;
	uint32_t spare =
		(with_room | holders->excused) & holders->witnesses & voters;

	while (!holders_suffice(holders, takers)) {
		if (spare == 0)
			return 0;
		takers |= first_of(spare);
		spare &= ~takers;
	}
	return takers & ~holders->excused;
}

static uint64_t writable_bytes(const struct holders *holders,
			       const struct holders_space *members,
			       uint32_t count)
{
	uint64_t taken_bytes[HOLDERS_MAX] = {0}, written_bytes = 0;

	for (;;) {
		uint64_t step_bytes = UINT64_MAX;
		uint32_t with_room = 0;

		for (uint32_t i = 0; i < count; i++)
			if (taken_bytes[i] < members[i].free_bytes)
				with_room |= UINT32_C(1) << i;
		const uint32_t takers = find_takers(holders, with_room);

		if (takers == 0)
			return written_bytes;
		for (uint32_t i = 0; i < count; i++)
			if (takers >> i & 1)
				step_bytes =
					MIN(step_bytes, members[i].free_bytes -
								taken_bytes[i]);
		for (uint32_t i = 0; i < count; i++)
			if (takers >> i & 1)
				taken_bytes[i] += step_bytes;
		written_bytes += step_bytes;
	}
}

static bool has_more_room(const struct holders_space *a,
			  const struct holders_space *b)
{
	return a->free_bytes != b->free_bytes ? a->free_bytes > b->free_bytes
					      : a->total_bytes > b->total_bytes;
}

/* The data voter with the least room that a majority cannot do without. A
 * witness does not count here, because it holds no old data. Among full voters
 * the size decides, so that the choice stays when they fill up. */
static const struct holders_space *
find_needed(const struct holders *holders, const struct holders_space *members,
	    uint32_t count)
{
	const uint32_t voters = (holders->voters | holders->voters_before) &
				~holders->witnesses;
	const struct holders_space *needed = NULL;
	uint32_t set = 0;

	do {
		uint32_t best = count;

		for (uint32_t i = 0; i < count; i++)
			if ((voters & ~set) >> i & 1 &&
			    members[i].total_bytes > 0 &&
			    (best == count ||
			     has_more_room(&members[i], &members[best])))
				best = i;
		if (best == count)
			break;
		needed = &members[best];
		set |= UINT32_C(1) << best;
	} while (!holders_suffice(holders, set));
	return needed;
}

struct holders_space holders_space(const struct holders *holders,
				   const struct holders_space *members,
				   uint32_t count)
{
	CHECK(count <= HOLDERS_MAX);
	const struct holders_space *needed =
		find_needed(holders, members, count);

	if (needed == NULL)
		return (struct holders_space){0, 0};
	const uint64_t free_bytes = writable_bytes(holders, members, count);
	const uint64_t used_bytes =
		needed->total_bytes -
		MIN(needed->total_bytes, needed->free_bytes);

	return (struct holders_space){used_bytes + free_bytes, free_bytes};
}
