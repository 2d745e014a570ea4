/* The times of searches, the choice among offers, and the rate of reads. */
#include "client/lib/core/balance.h"

#include <sys/param.h>

#define TOLD_NS	     (3 * NS_PER_SEC) /* a notice counts for so long */
#define PAUSE_MIN_NS (100 * NS_PER_MS)
#define PAUSE_MAX_NS (16 * NS_PER_SEC)
#define NEAR_NS	     (2 * NS_PER_MS)
#define RATE_NS	     NS_PER_SEC
#define SHUN_NS	     (30 * NS_PER_SEC)
#define HOLD_NS	     (3 * NS_PER_SEC)
#define MUCH_SLOWER  3

/* Smaller reads measure the latency. */
#define LARGE_BYTES (128u * 1024)

/* Less data may be a burst. The first search waits briefly for a sample. */
#define SAMPLE_BYTES (512 * 1024)
#define SAMPLE_NS    (20 * NS_PER_MS)

void balance_told(struct balance *balance, uint32_t older_count, int64_t now_ns)
{
	if (now_ns - balance->told_ns > TOLD_NS) {
		balance->pause_ns = 0;
		balance->search_ns = balance->rate.bytes < SAMPLE_BYTES
					     ? now_ns + SAMPLE_NS
					     : 0;
	}
	balance->older_count = older_count;
	balance->told_ns = now_ns;
}

bool balance_is_search_due(const struct balance *balance,
			   const struct inflight *inflight, int64_t now_ns)
{
	return balance->older_count > 0 &&
	       now_ns - balance->told_ns <= TOLD_NS &&
	       now_ns >= balance->search_ns && inflight->node_count > 1 &&
	       inflight->call_bytes + inflight->stream_bytes <
		       INFLIGHT_LARGE_BYTES;
}

bool balance_shuns(const struct balance *balance, size_t node, int64_t now_ns)
{
	return now_ns < balance->shunned_until_ns[node];
}

bool balance_invited(struct balance *balance, struct inflight *inflight,
		     size_t node, int64_t now_ns)
{
	if (now_ns < balance->invitation_ns || node == inflight->node ||
	    balance_shuns(balance, node, now_ns) ||
	    inflight_avoids(inflight, node, now_ns))
		return false;
	balance->invited_node = node;
	balance->invitation_ns = now_ns + SHUN_NS;
	inflight->held_until_ns = now_ns + HOLD_NS;
	return true;
}

bool balance_is_move_due(const struct inflight *inflight,
			 const struct call *call, int64_t now_ns)
{
	return inflight_holds(inflight, call, now_ns) &&
	       !inflight_has_large_sent(inflight);
}

/* A new connection to a node with streams has never seen an empty queue. It is
 * allowed the delay that the queue of the present node causes. */
static bool is_near(const struct balance_place *here,
		    const struct balance_place *offer, int64_t nearest_ns)
{
	const int64_t queue_ns =
		offer->older_count > 0 ? here->rtt_ns - here->min_rtt_ns : 0;

	return offer->min_rtt_ns <= 2 * nearest_ns + NEAR_NS + queue_ns;
}

size_t balance_choose(const struct balance_place *here,
		      const struct balance_place *offers, size_t count)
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

void balance_searched(struct balance *balance, bool has_moved, int64_t now_ns)
{
	balance->pause_ns =
		MIN(2 * balance->pause_ns + PAUSE_MIN_NS, PAUSE_MAX_NS);
	balance->search_ns = now_ns + balance->pause_ns;
	if (!has_moved)
		return;
	if (balance->rate.bytes >= SAMPLE_BYTES)
		balance->rate_before = balance->rate;
	balance->rate = (struct balance_rate){.bytes = 0};
	balance->read_ns = now_ns;
}

void balance_link_lost(struct balance *balance)
{
	balance->older_count = 0;
	balance->rate_before.bytes = 0;
}

void balance_defer_data_search(struct balance *balance, bool is_new_link,
			       int64_t now_ns)
{
	balance->data_pause_ns =
		MIN(BALANCE_SEARCH_NS +
			    (is_new_link ? 0 : 2 * balance->data_pause_ns),
		    PAUSE_MAX_NS);
	balance->data_search_ns = now_ns + balance->data_pause_ns;
}

bool balance_is_data_search_due(const struct balance *balance,
				const struct call *call, int64_t now_ns)
{
	return now_ns >= balance->data_search_ns &&
	       call->deadline_ns - now_ns > 2 * BALANCE_SEARCH_NS;
}

void balance_read(struct balance *balance, size_t bytes, int64_t begun_ns,
		  int64_t now_ns)
{
	struct balance_rate *rate = &balance->rate;

	if (bytes < LARGE_BYTES)
		return;
	if (rate->waited_ns >= 2 * RATE_NS) {
		rate->bytes /= 2;
		rate->waited_ns /= 2;
	}
	rate->bytes += (int64_t)bytes;
	rate->waited_ns += now_ns - MAX(begun_ns, balance->read_ns);
	balance->read_ns = now_ns;
}

static int64_t bytes_per_ms(struct balance_rate rate)
{
	return rate.bytes / MAX(rate.waited_ns / NS_PER_MS, 1);
}

bool balance_judge_move(struct balance *balance, size_t node, int64_t now_ns)
{
	if (balance->rate_before.bytes == 0 ||
	    balance->rate.waited_ns < RATE_NS)
		return false;
	const bool is_slower = MUCH_SLOWER * bytes_per_ms(balance->rate) <
			       bytes_per_ms(balance->rate_before);

	balance->rate_before.bytes = 0;
	if (is_slower)
		balance->shunned_until_ns[node] = now_ns + SHUN_NS;
	return is_slower;
}
