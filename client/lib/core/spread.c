/* The times of searches, the choice among offers, and the rate of reads. */
#include "client/lib/core/spread.h"

#include <sys/param.h>

#define TOLD_NS	     (3 * NS_PER_SEC) /* a notice counts for so long */
#define PAUSE_MIN_NS (100 * NS_PER_MS)
#define PAUSE_MAX_NS (16 * NS_PER_SEC)
#define NEAR_NS	     (2 * NS_PER_MS)
#define RATE_NS	     NS_PER_SEC
#define SHUN_NS	     (30 * NS_PER_SEC)
#define MUCH_SLOWER  3

/* Smaller reads measure the latency. Larger uploads are not sent twice. */
#define LARGE_BYTES (128u * 1024)

/* Less data may be a burst. The first search waits briefly for a sample. */
#define SAMPLE_BYTES (512 * 1024)
#define SAMPLE_NS    (20 * NS_PER_MS)

void spread_told(struct spread *spread, uint32_t older_count, int64_t now_ns)
{
	if (now_ns - spread->told_ns > TOLD_NS) {
		spread->pause_ns = 0;
		spread->search_ns = spread->rate.bytes < SAMPLE_BYTES
					    ? now_ns + SAMPLE_NS
					    : 0;
	}
	spread->older_count = older_count;
	spread->told_ns = now_ns;
}

bool spread_is_search_due(const struct spread *spread,
			  const struct inflight *inflight, int64_t now_ns)
{
	return spread->older_count > 0 && now_ns - spread->told_ns <= TOLD_NS &&
	       now_ns >= spread->search_ns && inflight->node_count > 1 &&
	       inflight->call_bytes < LARGE_BYTES;
}

bool spread_shuns(const struct spread *spread, size_t node, int64_t now_ns)
{
	return now_ns < spread->shunned_until_ns[node];
}

/* A new connection to a node with streams has never seen an empty queue. It is
 * allowed the delay that the queue of the present node causes. */
static bool is_near(const struct spread_place *here,
		    const struct spread_place *offer, int64_t nearest_ns)
{
	const int64_t queue_ns =
		offer->older_count > 0 ? here->rtt_ns - here->min_rtt_ns : 0;

	return offer->min_rtt_ns <= 2 * nearest_ns + NEAR_NS + queue_ns;
}

size_t spread_choose(const struct spread_place *here,
		     const struct spread_place *offers, size_t count)
{
	int64_t nearest_ns = here->min_rtt_ns;
	uint32_t fewest = here->older_count;
	size_t best = count;

	for (size_t i = 0; i < count; i++)
		nearest_ns = MIN(nearest_ns, offers[i].min_rtt_ns);
	for (size_t i = 0; i < count; i++) {
		if (offers[i].older_count >= fewest ||
		    !is_near(here, &offers[i], nearest_ns))
			continue;
		fewest = offers[i].older_count;
		best = i;
	}
	return best;
}

void spread_searched(struct spread *spread, bool has_moved, int64_t now_ns)
{
	spread->pause_ns =
		MIN(2 * spread->pause_ns + PAUSE_MIN_NS, PAUSE_MAX_NS);
	spread->search_ns = now_ns + spread->pause_ns;
	if (!has_moved)
		return;
	if (spread->rate.bytes >= SAMPLE_BYTES)
		spread->rate_before = spread->rate;
	spread->rate = (struct spread_rate){.bytes = 0};
	spread->read_ns = now_ns;
}

void spread_link_lost(struct spread *spread)
{
	spread->older_count = 0;
	spread->rate_before.bytes = 0;
}

void spread_read(struct spread *spread, size_t bytes, int64_t begun_ns,
		 int64_t now_ns)
{
	struct spread_rate *rate = &spread->rate;

	if (bytes < LARGE_BYTES)
		return;
	if (rate->waited_ns >= 2 * RATE_NS) {
		rate->bytes /= 2;
		rate->waited_ns /= 2;
	}
	rate->bytes += (int64_t)bytes;
	rate->waited_ns += now_ns - MAX(begun_ns, spread->read_ns);
	spread->read_ns = now_ns;
}

static int64_t bytes_per_ms(struct spread_rate rate)
{
	return rate.bytes / MAX(rate.waited_ns / NS_PER_MS, 1);
}

bool spread_judge_move(struct spread *spread, size_t node, int64_t now_ns)
{
	if (spread->rate_before.bytes == 0 || spread->rate.waited_ns < RATE_NS)
		return false;
	const bool is_slower = MUCH_SLOWER * bytes_per_ms(spread->rate) <
			       bytes_per_ms(spread->rate_before);

	spread->rate_before.bytes = 0;
	if (is_slower)
		spread->shunned_until_ns[node] = now_ns + SHUN_NS;
	return is_slower;
}
