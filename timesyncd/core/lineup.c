/* Manages the seats, each of which holds one NTP server that is asked. Assigns
 * seats to the configured names, moves seats to other addresses, and finds
 * seats that hold the same server. */
#include "timesyncd/core/lineup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "timesyncd/core/reference.h"

#define NUMBER_MAX 999

#define for_each_seat(seat, lineup)                                            \
	for ((seat) = (lineup)->seats;                                         \
	     (seat) < (lineup)->seats + LINEUP_SEATS; (seat)++)

static const struct lineup_name *name_of(const struct lineup *lineup,
					 const struct lineup_seat *seat)
{
	return &lineup->entries[seat->entry].name;
}

static bool belongs(const struct lineup_seat *seat, uint32_t entry)
{
	return seat->id != 0 && seat->entry == entry;
}

static bool is_at(const struct lineup_endpoint *endpoint, const char *address,
		  uint16_t port)
{
	return endpoint->port == port &&
	       strcmp(endpoint->address, address) == 0;
}

/* Returns true if the seat has no usable NTP server: it has no address,
 * duplicates another seat, or its server gives no answers. */
static bool is_dead(const struct lineup_seat *seat)
{
	return !seat->ring.fetching &&
	       (seat->where.address[0] == '\0' || seat->duplicate ||
		seat->misses >= LINEUP_DEAD_MISSES);
}

static uint32_t seats_of(const struct lineup *lineup, uint32_t entry)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		count += belongs(&lineup->seats[i], entry);
	return count;
}

static uint32_t living_of(const struct lineup *lineup, uint32_t entry)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		count += belongs(&lineup->seats[i], entry) &&
			 !is_dead(&lineup->seats[i]);
	return count;
}

/* Returns an unused peer id for a server. The lowest numbers are only for the
 * servers of the first configuration; the numbering skips them when it wraps
 * around. */
static uint32_t new_id(struct lineup *lineup)
{
	for (;;) {
		bool taken = false;
		uint32_t id;

		if (lineup->last_number >= NUMBER_MAX)
			lineup->last_number = LINEUP_SEATS;
		id = REFERENCE_SERVER_ID(++lineup->last_number);
		for (uint32_t i = 0; i < LINEUP_SEATS; i++)
			taken |= lineup->seats[i].id == id;
		if (!taken)
			return id;
	}
}

static struct lineup_seat *add_seat(struct lineup *lineup, uint32_t entry)
{
	struct lineup_seat *seat = lineup->seats;

	while (seat < lineup->seats + LINEUP_SEATS - 1 && seat->id != 0)
		seat++;
	CHECK(seat->id == 0);
	seat->id = new_id(lineup);
	seat->entry = entry;
	return seat;
}

static void free_seat(struct lineup_seat *seat)
{
	memset(seat, 0, sizeof(*seat));
}

/* -- wrong and slow members ------------------------------------------------ */

static bool is_heard(const struct lineup_seat *seat)
{
	return seat->id != 0 && seat->heard_ns != 0 && !is_dead(seat);
}

static bool is_bad(const struct lineup_seat *seat)
{
	return is_heard(seat) && seat->strikes >= LINEUP_STRIKES;
}

static int64_t error_ns(const struct lineup_seat *seat)
{
	return (seat->claim.high_ns - seat->claim.low_ns) / 2;
}

static bool agree(const struct lineup *lineup, const struct lineup_seat *a,
		  const struct lineup_seat *b)
{
	int64_t apart_ns = b->heard_ns - a->heard_ns;

	return !interval_is_empty(interval_intersect(
		rate_age(a->claim, apart_ns, lineup->rate),
		rate_age(b->claim, -apart_ns, lineup->rate)));
}

/* How one server compares with all servers. `heard` counts the servers that
 * answer, and `agreeing` those whose time agrees with this server's. far_better
 * counts the agreeing servers that have a far smaller error. */
struct standing {
	uint32_t heard, agreeing; /* both include this server itself */
	uint32_t far_better;
};

static struct standing standing_of(const struct lineup *lineup,
				   const struct lineup_seat *seat)
{
	struct standing standing = {0};

	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		const struct lineup_seat *other = &lineup->seats[i];

		if (!is_heard(other))
			continue;
		standing.heard++;
		if (!agree(lineup, seat, other))
			continue;
		standing.agreeing++;
		standing.far_better +=
			3 * error_ns(other) + LINEUP_SLOW_NS < error_ns(seat);
	}
	return standing;
}

/* Returns what is wrong with a server that has this standing; NULL if the
 * server is good. If the servers have no majority, no server is good. */
static const char *fault_of(struct standing standing)
{
	if (2 * standing.agreeing <= standing.heard)
		return "no majority of the servers agrees with it";
	if (2 * standing.far_better >= standing.heard)
		return "its delay or root distance is far above the others'";
	return NULL;
}

/* Returns the server of the pool `entry` that should be replaced; NULL if there
 * is none. The candidates are the faulty servers that agree with the fewest
 * other servers. A candidate counts only after LINEUP_STRIKES bad answers in a
 * row. The candidate with the largest error is chosen. */
static struct lineup_seat *worst_of(struct lineup *lineup, uint32_t entry)
{
	struct lineup_seat *worst = NULL;
	uint32_t fewest = UINT32_MAX;

	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		struct lineup_seat *seat = &lineup->seats[i];
		struct standing standing;

		if (!belongs(seat, entry) || !is_heard(seat))
			continue;
		standing = standing_of(lineup, seat);
		if (fault_of(standing) == NULL || standing.agreeing > fewest)
			continue;
		if (standing.agreeing < fewest)
			worst = NULL;
		fewest = standing.agreeing;
		if (is_bad(seat) &&
		    (worst == NULL || error_ns(seat) > error_ns(worst)))
			worst = seat;
	}
	return worst;
}

static uint32_t good_of(const struct lineup *lineup, uint32_t entry)
{
	uint32_t count = living_of(lineup, entry);

	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		count -= belongs(&lineup->seats[i], entry) &&
			 is_bad(&lineup->seats[i]);
	return count;
}

/* -- one server, one vote -------------------------------------------------- */

static bool precedes(const struct lineup *lineup, const struct lineup_seat *a,
		     const struct lineup_seat *b)
{
	if (name_of(lineup, a)->pool != name_of(lineup, b)->pool)
		return name_of(lineup, b)->pool;
	return a->entry != b->entry ? a->entry < b->entry : a < b;
}

static const struct lineup_seat *original_of(const struct lineup *lineup,
					     const struct lineup_seat *seat)
{
	const struct lineup_seat *other;

	if (seat->id == 0 || seat->target.address[0] == '\0')
		return NULL;
	for_each_seat(other,
		      lineup) if (other->id != 0 &&
				  precedes(lineup, other, seat) &&
				  is_at(&other->target, seat->target.address,
					seat->target.port)) return other;
	return NULL;
}

static void mark_duplicates(struct lineup *lineup)
{
	struct lineup_seat *seat;

	for_each_seat(seat, lineup)
	{
		const struct lineup_seat *original = original_of(lineup, seat);

		if (original != NULL && !seat->duplicate) {
			/* A new id makes the core forget the last answer from
			 * this seat. If that answer were kept, the server would
			 * have two votes. */
			seat->id = new_id(lineup);
			story(&lineup->story,
			      "NTP server %s is the same as %s, %s port %u: "
			      "one server has one vote",
			      name_of(lineup, seat)->host,
			      name_of(lineup, original)->host,
			      seat->target.address, seat->target.port);
		}
		seat->duplicate = original != NULL;
	}
}

bool lineup_counts(const struct lineup *lineup, const struct lineup_seat *seat)
{
	return seat->id != 0 &&
	       (!seat->duplicate || name_of(lineup, seat)->nts);
}

static void set_target(struct lineup *lineup, struct lineup_seat *seat,
		       const struct lineup_endpoint *target)
{
	const struct lineup_name *name = name_of(lineup, seat);

	if (is_at(&seat->target, target->address, target->port))
		return;
	/* Give a new server a new id. The core asks a silent id less and less
	 * often, but asks a new id at once. */
	if (seat->target.address[0] != '\0' ||
	    seat->holds >= LINEUP_DEAD_MISSES)
		seat->id = new_id(lineup);
	seat->holds = seat->strikes = 0;
	seat->heard_ns = 0;
	seat->target = *target;
	seat->duplicate = false;
	if (target->address[0] != '\0' && original_of(lineup, seat) == NULL)
		story(&lineup->story, "NTP server %s: asking %s port %u%s",
		      name->host, target->address, target->port,
		      name->nts ? " with NTS" : "");
}

static void move(struct lineup *lineup, struct lineup_seat *seat,
		 const char *address)
{
	const struct lineup_name *name = name_of(lineup, seat);
	const struct lineup_endpoint none = {.port = 0};

	snprintf(seat->where.address, sizeof(seat->where.address), "%.*s",
		 (int)sizeof(seat->where.address) - 1, address);
	seat->where.port = name->port;
	seat->misses = 0;
	seat->has_answered = false;
	keyring_forget(&seat->ring);
	set_target(lineup, seat, name->nts ? &none : &seat->where);
}

/* -- the configuration ----------------------------------------------------- */

static uint32_t seats_to_fill(const struct lineup *lineup)
{
	const uint32_t wanted = lineup->max_seats != 0
					? lineup->max_seats
					: MAX(lineup->min_seats, LINEUP_FILLED);

	return MIN(wanted, LINEUP_SEATS);
}

/* Marks the configured server names beyond the limit max_seats as spares. A
 * spare is not used until it replaces a dead server. Names that are already in
 * use are counted first, then the other names in their order. */
static void choose_spares(struct lineup *lineup, bool nts)
{
	uint32_t count = 0;

	for (int seated = 1; seated >= 0 && lineup->max_seats != 0; seated--)
		for (uint32_t i = 0; i < lineup->entry_count; i++)
			if (lineup->entries[i].name.nts == nts &&
			    (seats_of(lineup, i) > 0) == seated)
				lineup->entries[i].spare =
					++count > lineup->max_seats;
}

static void share_places(struct lineup *lineup)
{
	const uint32_t filled = seats_to_fill(lineup);
	uint32_t singles = 0, pools = 0, left;
	bool nts = false;

	for (uint32_t i = 0; i < lineup->entry_count; i++)
		nts |= lineup->entries[i].name.nts;
	choose_spares(lineup, nts);
	for (uint32_t i = 0; i < lineup->entry_count; i++) {
		struct lineup_entry *entry = &lineup->entries[i];

		entry->places = entry->name.nts == nts && !entry->spare;
		if (entry->name.pool)
			pools += entry->places;
		else
			singles += entry->places;
	}
	left = singles + pools < filled ? filled - singles : pools;
	for (uint32_t i = 0; i < lineup->entry_count && pools > 0; i++) {
		struct lineup_entry *entry = &lineup->entries[i];

		if (!entry->name.pool || entry->places == 0)
			continue;
		entry->places = (left + pools - 1) / pools;
		left -= entry->places;
		pools--;
	}
}

static bool is_same_name(const struct lineup_name *a,
			 const struct lineup_name *b)
{
	return strcmp(a->host, b->host) == 0 && a->port == b->port &&
	       a->pool == b->pool && a->nts == b->nts;
}

/* Sets new_of[i] to the index of entry i in `names`, or to `count` if its name
 * is gone. */
static void match_names(const struct lineup *lineup,
			const struct lineup_name *names, uint32_t count,
			uint32_t new_of[LINEUP_SEATS])
{
	bool matched[LINEUP_SEATS + 1] = {false};

	for (uint32_t i = 0; i < lineup->entry_count; i++) {
		uint32_t at = 0;

		while (at < count &&
		       (matched[at] ||
			!is_same_name(&lineup->entries[i].name, &names[at])))
			at++;
		matched[at] = true;
		new_of[i] = at;
	}
}

/* Where a configured name has more seats (servers in use) than its `places`
 * allows, frees the excess. Seats without a usable server go first. */
static void trim_seats(struct lineup *lineup)
{
	struct lineup_seat *seat;

	for (int living_too = 0; living_too < 2; living_too++)
		for_each_seat(
			seat,
			lineup) if (seat->id != 0 &&
				    (living_too || is_dead(seat)) &&
				    seats_of(lineup, seat->entry) >
					    lineup->entries[seat->entry].places)
			free_seat(seat);
}

static void seat_new_names(struct lineup *lineup)
{
	bool is_new[LINEUP_SEATS] = {false};

	for (uint32_t i = 0; i < lineup->entry_count; i++) {
		const struct lineup_entry *entry = &lineup->entries[i];
		struct lineup_seat *seat;

		is_new[i] = entry->places > 0 && seats_of(lineup, i) == 0;
		if (entry->places == 0 && !entry->spare)
			story(&lineup->story,
			      "NTP server %s is not used: it has no NTS, and "
			      "others have",
			      entry->name.host);
		if (!is_new[i])
			continue;
		if (lineup->last_number < i)
			lineup->last_number = i;
		seat = add_seat(lineup, i);
		if (entry->name.numeric)
			move(lineup, seat, entry->name.host);
	}
	for (uint32_t i = 0; i < lineup->entry_count; i++)
		while (is_new[i] &&
		       seats_of(lineup, i) < lineup->entries[i].places)
			add_seat(lineup, i);
}

void lineup_configure(struct lineup *lineup, const struct lineup_name *names,
		      uint32_t count)
{
	uint32_t new_of[LINEUP_SEATS] = {0};
	struct lineup_seat *seat;

	CHECK(count <= LINEUP_SEATS);
	match_names(lineup, names, count, new_of);
	for_each_seat(seat, lineup)
	{
		if (seat->id == 0)
			continue;
		seat->entry = new_of[seat->entry];
		seat->ring.pause_ns = 0;
		if (seat->entry == count)
			free_seat(seat);
	}
	lineup->entry_count = count;
	for (uint32_t i = 0; i < count; i++)
		lineup->entries[i] = (struct lineup_entry){.name = names[i]};
	share_places(lineup);
	trim_seats(lineup);
	seat_new_names(lineup);
	mark_duplicates(lineup);
}

uint32_t lineup_places(const struct lineup *lineup)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < lineup->entry_count; i++)
		count += lineup->entries[i].places;
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		count -= lineup->seats[i].duplicate &&
			 !name_of(lineup, &lineup->seats[i])->nts &&
			 !name_of(lineup, &lineup->seats[i])->pool;
	return count;
}

/* -- lookups --------------------------------------------------------------- */

static int64_t pause_of(const struct lineup *lineup, uint32_t index)
{
	int64_t most_ns = good_of(lineup, index) == 0 ? LINEUP_PAUSE_URGENT_NS
						      : LINEUP_PAUSE_MOST_NS;

	return MIN(lineup->entries[index].pause_ns, most_ns);
}

static int64_t lookup_due_ns(const struct lineup *lineup, uint32_t index)
{
	const struct lineup_entry *entry = &lineup->entries[index];

	if (entry->name.numeric || entry->looking ||
	    good_of(lineup, index) == entry->places)
		return INT64_MAX;
	return entry->looked_ns + pause_of(lineup, index);
}

bool lineup_begin_lookup(struct lineup *lineup, uint32_t index, int64_t raw_ns)
{
	struct lineup_entry *entry = &lineup->entries[index];

	if (raw_ns < lookup_due_ns(lineup, index))
		return false;
	entry->looking = true;
	entry->looked_ns = raw_ns;
	entry->pause_ns =
		MAX(2 * pause_of(lineup, index), LINEUP_PAUSE_LEAST_NS);
	return true;
}

void lineup_unresolved(struct lineup *lineup, uint32_t index, const char *why)
{
	struct lineup_entry *entry = &lineup->entries[index];

	entry->looking = false;
	if (entry->unresolved != why)
		story(&lineup->story,
		      "NTP server %s: cannot resolve the name: %s; trying "
		      "again",
		      entry->name.host, why);
	entry->unresolved = why;
}

/* The addresses that one DNS lookup has returned. */
struct offer {
	const char *addresses[2 * LINEUP_SHUNNED_MAX];
	uint32_t count;
	uint16_t port;
	int64_t asked_ns;
};

static bool is_six(const char *address)
{
	return strchr(address, ':') != NULL;
}

static bool is_free(const struct lineup *lineup, const char *address,
		    uint16_t port)
{
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		if (is_at(&lineup->seats[i].where, address, port))
			return false;
	for (uint32_t i = 0; i < LINEUP_SHUNNED_MAX; i++)
		if (is_at(&lineup->shunned[i], address, port))
			return false;
	return true;
}

static bool is_banned(const struct lineup *lineup, const char *address,
		      const struct offer *offer)
{
	for (uint32_t i = 0; i < LINEUP_SHUNNED_MAX; i++)
		if (is_at(&lineup->banned[i].where, address, offer->port) &&
		    offer->asked_ns < lineup->banned[i].until_ns)
			return true;
	return false;
}

static bool offers(const struct offer *offer, const char *address)
{
	for (uint32_t i = 0; i < offer->count; i++)
		if (strcmp(offer->addresses[i], address) == 0)
			return true;
	return false;
}

/* Returns an address of `offer` that is neither in use nor banned; NULL if
 * there is none. If the present address `own` is still offered, returns the
 * next address in alphabetical order. So repeated calls try all addresses in
 * turn, however a name server shuffles them. */
static const char *choose(const struct lineup *lineup,
			  const struct offer *offer, const char *own)
{
	const char *least = NULL, *next = NULL;

	for (uint32_t i = 0; i < offer->count; i++) {
		const char *address = offer->addresses[i];

		if (!is_free(lineup, address, offer->port) ||
		    is_banned(lineup, address, offer))
			continue;
		if (!offers(offer, own))
			return address;
		if (least == NULL || strcmp(address, least) < 0)
			least = address;
		if (strcmp(address, own) > 0 &&
		    (next == NULL || strcmp(address, next) < 0))
			next = address;
	}
	return next != NULL ? next : least;
}

/* Removes the addresses of one IP family from `offer`, because a server with an
 * IPv4 and an IPv6 address would have two votes. The pool keeps the family of
 * its working servers. If none works, the pool tries the other family. */
static void keep_one_family(const struct lineup *lineup, uint32_t entry,
			    struct offer *offer)
{
	const struct lineup_seat *seat;
	bool six = is_six(offer->addresses[0]);
	bool lives = living_of(lineup, entry) > 0;
	uint32_t kept = 0;

	for_each_seat(seat, lineup) if (belongs(seat, entry) &&
					seat->where.address[0] != '\0' &&
					is_dead(seat) != lives) six =
		is_six(seat->where.address) == lives;
	for (uint32_t i = 0; i < offer->count; i++)
		if (is_six(offer->addresses[i]) == six)
			offer->addresses[kept++] = offer->addresses[i];
	if (kept > 0 || lives)
		offer->count = kept;
}

/* Returns true if the lookup lists all servers of the pool that are in use and
 * work. A large pool lists only some of its servers in each answer. */
static bool offers_all_living(const struct lineup *lineup, uint32_t entry,
			      const struct offer *offer)
{
	const struct lineup_seat *seat;

	for_each_seat(
		seat,
		lineup) if (belongs(seat, entry) && !is_dead(seat) &&
			    !offers(offer, seat->where.address)) return false;
	return true;
}

/* Handles a seat (the slot of one NTP server) whose server is unusable, if the
 * DNS lookup offers no replacement. Normally the seat stays, and counts as a
 * server that does not answer. It is freed or moved only if the lookup shows
 * that the pool has become smaller. */
static void strand(struct lineup *lineup, struct lineup_seat *seat,
		   const struct offer *offer)
{
	bool listed = offers(offer, seat->where.address);

	if (!offers_all_living(lineup, seat->entry, offer))
		return;
	if (seats_of(lineup, seat->entry) > 1) {
		if (!listed || !lineup_counts(lineup, seat))
			free_seat(seat);
	} else if (!listed) {
		move(lineup, seat, offer->addresses[0]);
	}
}

/* Replaces the worst server of a pool by another address from `offer`. The new
 * server may change the majority, so each other bad server gets one more chance
 * to answer well before it is replaced. */
static void replace_worst(struct lineup *lineup, uint32_t entry,
			  const struct offer *offer)
{
	struct lineup_seat *seat = worst_of(lineup, entry);
	const char *address = choose(lineup, offer, "");
	uint32_t at = lineup->banned_count % LINEUP_SHUNNED_MAX;

	if (seat == NULL || address == NULL)
		return;
	story(&lineup->story, "NTP server %s: replacing %s: %s",
	      name_of(lineup, seat)->host, seat->where.address,
	      fault_of(standing_of(lineup, seat)));
	lineup->banned[at].where = seat->where;
	lineup->banned[at].until_ns = offer->asked_ns + LINEUP_BAN_NS;
	lineup->banned_count++;
	move(lineup, seat, address);
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		if (lineup->seats[i].strikes >= LINEUP_STRIKES)
			lineup->seats[i].strikes = LINEUP_STRIKES - 1;
}

void lineup_resolved(struct lineup *lineup, uint32_t index,
		     const char addresses[][LINEUP_ADDRESS_BYTES],
		     uint32_t count)
{
	struct lineup_entry *entry = &lineup->entries[index];
	struct offer offer = {.port = entry->name.port,
			      .asked_ns = entry->looked_ns};
	const size_t room = sizeof(offer.addresses) / sizeof(*offer.addresses);
	struct lineup_seat *seat;
	const char *address;

	CHECK(count > 0);
	entry->looking = false;
	entry->unresolved = NULL;
	for (; offer.count < count && offer.count < room; offer.count++)
		offer.addresses[offer.count] = addresses[offer.count];
	if (entry->name.pool)
		keep_one_family(lineup, index, &offer);
	for_each_seat(seat, lineup)
	{
		if (!belongs(seat, index) || !is_dead(seat))
			continue;
		address = choose(lineup, &offer, seat->where.address);
		if (address != NULL)
			move(lineup, seat, address);
		else
			strand(lineup, seat, &offer);
	}
	while (seats_of(lineup, index) < entry->places &&
	       (address = choose(lineup, &offer, "")) != NULL)
		move(lineup, add_seat(lineup, index), address);
	replace_worst(lineup, index, &offer);
	mark_duplicates(lineup);
}

/* -- spares ---------------------------------------------------------------- */

/* Returns a seat whose server is unusable, and may be replaced by a spare name;
 * NULL if there is none. A seat must stay while its name is looked up or its
 * NTS keys are fetched. */
static struct lineup_seat *find_failed(struct lineup *lineup)
{
	for (uint32_t i = 0; i < LINEUP_SEATS; i++) {
		struct lineup_seat *seat = &lineup->seats[i];

		if (seat->id != 0 && is_dead(seat) &&
		    !lineup->entries[seat->entry].looking &&
		    (seat->where.address[0] != '\0' ||
		     seat->holds >= LINEUP_DEAD_MISSES))
			return seat;
	}
	return NULL;
}

/* Returns the next configured name that is a spare (not in use), in round-robin
 * order; NULL if there is none. Advances spare_turn. */
static struct lineup_entry *next_spare(struct lineup *lineup)
{
	for (uint32_t i = 1; i <= lineup->entry_count; i++) {
		uint32_t at = (lineup->spare_turn + i) % lineup->entry_count;
		struct lineup_entry *entry = &lineup->entries[at];

		if (entry->spare &&
		    is_free(lineup, entry->name.host, entry->name.port)) {
			lineup->spare_turn = at;
			return entry;
		}
	}
	return NULL;
}

static bool all_have_answered(const struct lineup *lineup)
{
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		if (lineup->seats[i].id != 0 && !lineup->seats[i].has_answered)
			return false;
	return true;
}

/* Replaces an NTP server that gives no time by a spare one. Each new server
 * gets a burst of requests. So the pause between two replacements doubles until
 * all servers have answered. */
bool lineup_seat_spare(struct lineup *lineup, int64_t raw_ns)
{
	struct lineup_seat *seat = find_failed(lineup);
	struct lineup_entry *spare, *failed;

	if (all_have_answered(lineup))
		lineup->spare_pause_ns = 0;
	if (seat == NULL ||
	    raw_ns - lineup->spare_ns < lineup->spare_pause_ns ||
	    (spare = next_spare(lineup)) == NULL)
		return false;
	failed = &lineup->entries[seat->entry];
	CHECK(failed->places == 1);
	story(&lineup->story, "NTP server %s gives no time: replacing it by %s",
	      failed->name.host, spare->name.host);
	*failed = (struct lineup_entry){.name = failed->name, .spare = true};
	*spare = (struct lineup_entry){.name = spare->name, .places = 1};
	free_seat(seat);
	seat_new_names(lineup);
	mark_duplicates(lineup);
	lineup->spare_ns = raw_ns;
	lineup->spare_pause_ns =
		MIN(2 * lineup->spare_pause_ns + LINEUP_PAUSE_LEAST_NS,
		    LINEUP_PAUSE_MOST_NS);
	return true;
}

/* -- keys and answers ------------------------------------------------------ */

/* Sets the number of unanswered requests in a row. If a server that used to
 * answer reaches LINEUP_DEAD_MISSES, its name is looked up again at once. */
static void set_misses(struct lineup *lineup, struct lineup_seat *seat,
		       uint32_t misses)
{
	seat->misses = misses;
	if (misses < LINEUP_DEAD_MISSES || !seat->has_answered)
		return;
	seat->has_answered = false;
	lineup->entries[seat->entry].pause_ns = 0;
}

static bool may_fetch(const struct lineup *lineup,
		      const struct lineup_seat *seat)
{
	return seat->id != 0 && name_of(lineup, seat)->nts &&
	       seat->where.address[0] != '\0' &&
	       !lineup->entries[seat->entry].looking;
}

bool lineup_begin_fetch(struct lineup *lineup, struct lineup_seat *seat,
			int64_t raw_ns)
{
	return may_fetch(lineup, seat) &&
	       keyring_begin_fetch(&seat->ring, raw_ns);
}

void lineup_fetched(struct lineup *lineup, struct lineup_seat *seat,
		    const struct keyring_keys *keys,
		    const struct lineup_endpoint *target, int64_t raw_ns)
{
	keyring_fetched(&seat->ring, keys, raw_ns);
	seat->fetch_fault[0] = '\0';
	seat->misses = 0;
	if (is_at(&seat->target, target->address, target->port))
		story(&lineup->story, "NTP server %s: new NTS keys",
		      name_of(lineup, seat)->host);
	set_target(lineup, seat, target);
	mark_duplicates(lineup);
}

void lineup_fetch_failed(struct lineup *lineup, struct lineup_seat *seat,
			 const char *why)
{
	keyring_fetched(&seat->ring, NULL, 0);
	if (strcmp(seat->fetch_fault, why) != 0)
		story(&lineup->story,
		      "NTP server %s: no NTS keys from %s port %u: %s",
		      name_of(lineup, seat)->host, seat->where.address,
		      seat->where.port, why);
	snprintf(seat->fetch_fault, sizeof(seat->fetch_fault), "%s", why);
	if (keyring_is_spent(&seat->ring))
		set_misses(lineup, seat, LINEUP_DEAD_MISSES);
}

int64_t lineup_due_ns(const struct lineup *lineup)
{
	int64_t due_ns = INT64_MAX;

	for (uint32_t i = 0; i < lineup->entry_count; i++)
		due_ns = MIN(due_ns, lookup_due_ns(lineup, i));
	for (uint32_t i = 0; i < LINEUP_SEATS; i++)
		if (may_fetch(lineup, &lineup->seats[i]))
			due_ns = MIN(due_ns,
				     keyring_due_ns(&lineup->seats[i].ring));
	return due_ns;
}

void lineup_answered(struct lineup *lineup, struct lineup_seat *seat,
		     struct interval claim, int64_t raw_ns)
{
	seat->misses = seat->holds = 0;
	seat->has_answered = true;
	seat->claim = claim;
	seat->heard_ns = raw_ns;
	if (!name_of(lineup, seat)->pool ||
	    fault_of(standing_of(lineup, seat)) == NULL)
		seat->strikes = 0;
	else if (seat->strikes < LINEUP_STRIKES)
		seat->strikes++;
}

void lineup_held(struct lineup_seat *seat)
{
	if (seat->holds < LINEUP_DEAD_MISSES)
		seat->holds++;
}

void lineup_missed(struct lineup *lineup, struct lineup_seat *seat)
{
	keyring_missed(&seat->ring);
	if (seat->misses < LINEUP_DEAD_MISSES)
		set_misses(lineup, seat, seat->misses + 1);
}

void lineup_denied(struct lineup *lineup, struct lineup_seat *seat)
{
	lineup->shunned[lineup->shunned_count++ % LINEUP_SHUNNED_MAX] =
		seat->where;
	set_misses(lineup, seat, LINEUP_DEAD_MISSES);
}

/* -- reasons --------------------------------------------------------------- */

static const char no_address[] = "its name is not resolved";
static const char no_keys[] = "no NTS keys";

const char *lineup_obstacle(const struct lineup *lineup,
			    const struct lineup_seat *seat)
{
	if (seat->where.address[0] == '\0')
		return no_address;
	if (seat->duplicate)
		return "the same server as another source; remove one from "
		       "time_sync.servers";
	if (name_of(lineup, seat)->nts &&
	    seat->ring.keys.session.cookies.count == 0)
		return no_keys;
	return NULL;
}

void lineup_explain(const struct lineup *lineup, const struct lineup_seat *seat,
		    char *text, size_t size)
{
	const char *obstacle = lineup_obstacle(lineup, seat);
	const char *detail = seat->ring.fault;

	if (obstacle == no_address) {
		detail = lineup->entries[seat->entry].unresolved;
	} else if (seat->duplicate) {
		detail = NULL;
	} else if (seat->fetch_fault[0] != '\0' &&
		   keyring_is_spent(&seat->ring)) {
		obstacle = no_keys;
		detail = seat->fetch_fault;
	} else if (obstacle == no_keys && detail == NULL) {
		detail = seat->target.address[0] != '\0'
				 ? "requests without an answer used all cookies"
				 : "fetching them";
	}
	snprintf(text, size, "%s%s%s", obstacle != NULL ? obstacle : "",
		 obstacle != NULL && detail != NULL ? ": " : "",
		 detail != NULL ? detail : "");
}
