/* Compares the network links of all members. In this file, a node is identified
 * by its position in the list of members. */
#include "raftd/core/link_map.h"

#include <string.h>
#include <sys/param.h>

#include "common/units.h"

#define SLOW_FACTOR 6
/* A good link loses at most this much. The limit is far below that of a lossy
 * link, so that chance cannot make one of two equal links good and the other
 * bad. */
#define GOOD_LOSS_PERMILLE 3
/* The cluster counts as in use if this many entries were committed between two
 * rounds of probes. */
#define IN_USE_ENTRIES 4
#define ROW_LASTS_NS   (30 * NS_PER_SEC)
/* A node with bad links counts as unfit to lead only after this delay.
 * Meanwhile its peers hear of the change, and measure their own links again. */
#define UNFIT_AFTER_NS (3 * NS_PER_SEC)

static const struct link_reading *find_reading(const struct link_row *row,
					       uint32_t peer)
{
	static const struct link_reading unknown;

	for (uint32_t i = 0; i < row->count; i++)
		if (row->readings[i].peer == peer)
			return &row->readings[i];
	return &unknown;
}

static const struct link_reading *reading_of(const struct link_map *map,
					     uint32_t from, uint32_t to)
{
	return find_reading(&map->nodes[from].row, map->members.ids[to]);
}

/* ---- one link ---- */

static enum link_flaw flaw_of(const struct link_map *map,
			      const struct link_reading *reading)
{
	if (reading->lossy)
		return LINK_FLAW_LOSSY;
	if (reading->dropped_bytes != 0)
		return LINK_FLAW_MTU;
	if (reading->narrow &&
	    reading->bytes_per_sec < map->best_bytes_per_sec / SLOW_FACTOR)
		return LINK_FLAW_SLOW;
	return LINK_FLAW_NONE;
}

/* The quality of a link, worst first. GRADE_DOUBTED is a bad reading that the
 * last round of probes did not confirm. */
enum grade { GRADE_BAD, GRADE_DOUBTED, GRADE_NOT_BAD, GRADE_GOOD };

static enum grade grade_of(const struct link_map *map,
			   const struct link_reading *reading)
{
	if (flaw_of(map, reading) != LINK_FLAW_NONE)
		return reading->settled ? GRADE_BAD : GRADE_DOUBTED;
	return reading->settled && reading->loss_permille <= GOOD_LOSS_PERMILLE
		       ? GRADE_GOOD
		       : GRADE_NOT_BAD;
}

static enum grade link_grade(const struct link_map *map, uint32_t a, uint32_t b)
{
	const enum grade there = grade_of(map, reading_of(map, a, b));
	const enum grade back = grade_of(map, reading_of(map, b, a));

	return a == b ? GRADE_GOOD : MIN(there, back);
}

/* ---- the links of a node ---- */

static enum grade quorum_grade(const struct link_map *map, uint32_t at)
{
	uint64_t grades[RAFT_NODES_MAX] = {0};

	for (uint32_t i = 0; i < map->members.count; i++)
		grades[i] = link_grade(map, at, i);
	return (enum grade)members_reached(&map->members, grades);
}

static uint32_t quorum_bytes_per_sec(const struct link_map *map, uint32_t at)
{
	uint64_t rates[RAFT_NODES_MAX] = {0};

	if (!members_votes(&map->members, at) ||
	    members_is_alone(&map->members, map->members.ids[at]))
		return 0;
	for (uint32_t i = 0; i < map->members.count; i++)
		rates[i] = MIN(reading_of(map, at, i)->bytes_per_sec,
			       reading_of(map, i, at)->bytes_per_sec);
	rates[at] = UINT32_MAX;
	return (uint32_t)members_reached(&map->members, rates);
}

static bool some_voter_has(const struct link_map *map, enum grade grade)
{
	for (uint32_t i = 0; i < map->members.count; i++)
		if (members_votes(&map->members, i) &&
		    quorum_grade(map, i) >= grade)
			return true;
	return false;
}

static uint32_t judge_self(struct link_map *map, uint32_t self, int64_t raw_ns)
{
	const enum grade own = quorum_grade(map, self);

	if (own >= GRADE_NOT_BAD || !some_voter_has(map, GRADE_NOT_BAD)) {
		map->well_raw_ns = raw_ns;
		return own == GRADE_GOOD ? RAFT_LINKS_GOOD : 0;
	}
	if (own == GRADE_BAD && some_voter_has(map, GRADE_GOOD) &&
	    raw_ns - map->well_raw_ns >= UNFIT_AFTER_NS)
		return RAFT_UNFIT_LINK;
	return map->condition & RAFT_UNFIT_LINK;
}

static uint32_t count_bad_links(const struct link_map *map, uint32_t at)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < map->members.count; i++)
		count += link_grade(map, at, i) < GRADE_NOT_BAD;
	return count;
}

struct link_verdict link_map_verdict(const struct link_map *map, uint32_t peer)
{
	const uint32_t self = members_position(&map->members, map->self);
	const uint32_t at = members_position(&map->members, peer);

	if (self == MEMBERS_NONE || at == MEMBERS_NONE)
		return (struct link_verdict){0};
	const struct link_reading *worse = reading_of(map, self, at);

	if (flaw_of(map, reading_of(map, at, self)) > flaw_of(map, worse))
		worse = reading_of(map, at, self);
	return (struct link_verdict){
		.flaw = flaw_of(map, worse),
		.reading = *worse,
		.here = count_bad_links(map, self) > count_bad_links(map, at),
	};
}

/* ---- rows: all readings of one node ---- */

void link_map_own_row(const struct link_map *map, struct link_row *row)
{
	row->count = 0;
	for (uint32_t i = 0; i < map->members.count; i++)
		if (map->nodes[i].echoes)
			row->readings[row->count++] =
				map->nodes[i].gauge.reading;
}

/* Stores a node's readings of its links (its row). A change of one link may be
 * a change of the whole network, so it must not be compared with older readings
 * of other links. After any change, this node therefore measures all its links
 * again. */
static void take_row(struct link_map *map, struct link_map_node *node,
		     const struct link_row *row, int64_t raw_ns)
{
	bool changed = false;

	for (uint32_t i = 0; i < row->count; i++)
		changed |= link_gauge_differ(
			&row->readings[i],
			find_reading(&node->row, row->readings[i].peer));
	for (uint32_t i = 0; changed && i < map->members.count; i++)
		map->nodes[i].gauge.reading.settled = false;
	node->row = *row;
	node->row_raw_ns = raw_ns;
}

void link_map_hear(struct link_map *map, uint32_t peer,
		   const struct link_row *row, int64_t raw_ns)
{
	const uint32_t at = members_position(&map->members, peer);

	if (at == MEMBERS_NONE)
		return;
	map->nodes[at].echoes = true;
	take_row(map, &map->nodes[at], row, raw_ns);
}

/* ---- rounds of probes ---- */

struct link_gauge *link_map_gauge(struct link_map *map, uint32_t peer)
{
	const uint32_t at = members_position(&map->members, peer);

	return at == MEMBERS_NONE ? NULL : &map->nodes[at].gauge;
}

/* Takes over the present membership. The link to a node whose position among
 * the members has changed is measured anew. */
static void follow_members(struct link_map *map,
			   const struct raft_membership *membership)
{
	members_load(&map->members, membership);
	for (uint32_t i = 0; i < map->members.count; i++) {
		struct link_map_node *node = &map->nodes[i];

		if (node->gauge.reading.peer == map->members.ids[i])
			continue;
		memset(node, 0, sizeof(*node));
		node->gauge.reading.peer = map->members.ids[i];
	}
}

/* Begins a round of probes on the link that is most overdue, and returns its
 * gauge; NULL if no round is due. Only one round begins per call, so that this
 * node's bursts of probes do not disturb each other. */
static struct link_gauge *begin_round(struct link_map *map,
				      uint64_t commit_index, int64_t raw_ns)
{
	struct link_map_node *first = NULL;
	int64_t first_ns = raw_ns;

	for (uint32_t i = 0; i < map->members.count; i++) {
		struct link_map_node *node = &map->nodes[i];
		const int64_t due_ns = link_gauge_due_raw_ns(&node->gauge);

		if (node->echoes && due_ns <= first_ns) {
			first = node;
			first_ns = due_ns;
		}
	}
	if (first == NULL)
		return NULL;
	link_gauge_begin(&first->gauge,
			 commit_index >= first->commit_index + IN_USE_ENTRIES,
			 raw_ns);
	first->commit_index = commit_index;
	return &first->gauge;
}

struct link_gauge *link_map_tick(struct link_map *map,
				 const struct raft_membership *membership,
				 uint64_t commit_index, int64_t raw_ns)
{
	struct link_row own = {0};

	follow_members(map, membership);
	const uint32_t self = members_position(&map->members, map->self);

	if (self == MEMBERS_NONE) {
		map->condition = 0;
		return NULL;
	}
	for (uint32_t i = 0; i < map->members.count; i++) {
		link_gauge_tick(&map->nodes[i].gauge, raw_ns);
		if (raw_ns - map->nodes[i].row_raw_ns > ROW_LASTS_NS)
			map->nodes[i].row.count = 0;
	}
	link_map_own_row(map, &own);
	take_row(map, &map->nodes[self], &own, raw_ns);
	map->best_bytes_per_sec = 0;
	for (uint32_t i = 0; i < map->members.count; i++) {
		const uint32_t rate = quorum_bytes_per_sec(map, i);

		map->best_bytes_per_sec = MAX(map->best_bytes_per_sec, rate);
	}
	map->condition = judge_self(map, self, raw_ns);
	return begin_round(map, commit_index, raw_ns);
}
