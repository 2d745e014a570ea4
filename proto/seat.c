/* Grants a peer's seat to one process, and remembers the refused ones. */
#include "proto/seat.h"

#include <string.h>

static bool is_at(const struct seat_claim *claim, const char *address)
{
	return strcmp(claim->address, address) == 0;
}

static bool is_holder(const struct seat *seat, const struct seat_claim *claim)
{
	return seat->has_holder &&
	       claim->incarnation == seat->holder.incarnation;
}

static bool is_held(const struct seat *seat, const struct seat_links *links)
{
	return links->out || (links->in != NULL && is_holder(seat, links->in));
}

static bool is_rival(const struct seat_rival *rival,
		     const struct seat_claim *claim)
{
	return rival->claim.incarnation == claim->incarnation &&
	       is_at(claim, rival->claim.address);
}

static struct seat_rival *find_clone(struct seat *seat,
				     const struct seat_claim *claim)
{
	for (size_t i = 0; i < SEAT_RIVALS_MAX; i++)
		if (seat->rivals[i].is_clone &&
		    is_rival(&seat->rivals[i], claim))
			return &seat->rivals[i];
	return NULL;
}

/* NULL: it is new, and the table is full. */
static struct seat_rival *find_or_add_rival(struct seat *seat,
					    const struct seat_claim *claim,
					    int64_t now_raw_ns)
{
	struct seat_rival *unused = NULL;

	for (size_t i = 0; i < SEAT_RIVALS_MAX; i++) {
		struct seat_rival *rival = &seat->rivals[i];

		if (rival->until_raw_ns <= now_raw_ns)
			unused = rival;
		else if (is_rival(rival, claim))
			return rival;
	}
	if (unused != NULL)
		*unused = (struct seat_rival){.claim = *claim,
					      .check = seat->checks_sent};
	return unused;
}

static enum seat_verdict refuse(struct seat *seat,
				const struct seat_links *links,
				const struct seat_claim *claim,
				int64_t now_raw_ns)
{
	seat->checks_sent++;
	struct seat_rival *rival = find_or_add_rival(seat, claim, now_raw_ns);

	if (rival == NULL)
		return SEAT_TAKEN;
	rival->until_raw_ns = now_raw_ns + SEAT_MEMORY_NS;
	rival->is_clone =
		is_held(seat, links) && seat->checks_answered >= rival->check;
	return rival->is_clone ? SEAT_CLONE : SEAT_TAKEN;
}

enum seat_verdict seat_judge_hello(struct seat *seat,
				   const struct seat_links *links,
				   const struct seat_claim *claim,
				   int64_t now_raw_ns)
{
	struct seat_rival *clone = find_clone(seat, claim);

	if (clone != NULL && !is_holder(seat, claim)) {
		seat->checks_sent += is_held(seat, links);
		clone->until_raw_ns = now_raw_ns + SEAT_MEMORY_NS;
		return SEAT_CLONE;
	}
	if (is_held(seat, links) && !is_holder(seat, claim))
		return refuse(seat, links, claim, now_raw_ns);
	/* Incarnations decide nothing before the peer has answered, or for a
	 * copy that includes the memory. */
	if (links->in != NULL && !is_at(claim, links->in->address) &&
	    !is_at(claim, links->dialled_address))
		return refuse(seat, links, claim, now_raw_ns);
	return SEAT_GRANTED;
}

enum seat_verdict seat_judge_answer(struct seat *seat,
				    const struct seat_links *links,
				    const struct seat_claim *claim,
				    int64_t now_raw_ns)
{
	if (!is_holder(seat, claim)) {
		if (is_held(seat, links))
			return refuse(seat, links, claim, now_raw_ns);
		*seat = (struct seat){.has_holder = true};
	}
	seat->holder = *claim;
	return SEAT_GRANTED;
}

void seat_check_answered(struct seat *seat)
{
	if (seat->checks_answered < seat->checks_sent)
		seat->checks_answered++;
}

bool seat_is_contested(const struct seat *seat, int64_t now_raw_ns)
{
	for (size_t i = 0; i < SEAT_RIVALS_MAX; i++)
		if (seat->rivals[i].until_raw_ns > now_raw_ns)
			return true;
	return false;
}

size_t seat_clones(const struct seat *seat, int64_t now_raw_ns,
		   const char *addresses[SEAT_RIVALS_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < SEAT_RIVALS_MAX; i++) {
		const struct seat_rival *rival = &seat->rivals[i];

		if (rival->is_clone && rival->until_raw_ns > now_raw_ns)
			addresses[count++] = rival->claim.address;
	}
	return count;
}
