/* Keeps the least gap between requests to a server, and the reason why its last
 * answer was rejected. */
#include "timesyncd/core/upstream.h"

#include <stdlib.h>
#include <sys/param.h>

#include "timesyncd/core/exchange.h"
#include "timesyncd/core/reference.h"

/* An NTP server sends the kiss of death RATE to ask for a longer gap between
 * requests. The gap is halved again after good_needed good answers. Each kiss
 * doubles good_needed. These are its initial and its largest value. */
#define GOOD_NEEDED_LEAST 2u
#define GOOD_NEEDED_MOST  256u
/* One request without an answer is a lost packet, or its answer is late and
 * still needs the port. After two, one request is left before the server loses
 * its vote. */
#define UNANSWERED_MOST (REFERENCE_SILENT_MISSES - 1)

void upstream_init(struct upstream *upstream)
{
	*upstream = (struct upstream){
		.gap_ns = REFERENCE_SERVER_GAP_NS,
		.good_needed = GOOD_NEEDED_LEAST,
	};
}

void upstream_rebase(struct upstream *upstream, int64_t offset_ns)
{
	if (upstream->bases > 0 &&
	    llabs(offset_ns - upstream->base_ns) < EXCHANGE_RAW_MAX_NS / 2)
		return;
	upstream->base_ns = offset_ns;
	upstream->bases++;
}

static void speed_up(struct upstream *upstream)
{
	if (upstream->gap_ns <= REFERENCE_SERVER_GAP_NS ||
	    ++upstream->good_count < upstream->good_needed)
		return;
	upstream->good_count = 0;
	upstream->gap_ns /= 2;
	if (upstream->gap_ns <= MAX(upstream->poll_ns, REFERENCE_SERVER_GAP_NS))
		upstream->gap_ns = REFERENCE_SERVER_GAP_NS;
}

static void slow_down(struct upstream *upstream, const struct ntp_packet *kiss)
{
	upstream->gap_ns = ntp_slower_gap_ns(
		kiss, MAX(upstream->gap_ns, upstream->poll_ns));
	upstream->good_count = 0;
	if (upstream->good_needed < GOOD_NEEDED_MOST)
		upstream->good_needed *= 2;
}

bool upstream_note(struct upstream *upstream, enum ntp_verdict verdict,
		   const struct ntp_packet *answer)
{
	uint32_t bit = UINT32_C(1) << verdict;
	bool news = (upstream->told_mask & bit) == 0;

	if (verdict == NTP_TAKEN) {
		upstream->why = NULL;
		speed_up(upstream);
		return false;
	}
	if (verdict == NTP_TOO_OFTEN)
		slow_down(upstream, answer);
	upstream->was_late |= verdict == NTP_LATE;
	upstream->denied |= verdict == NTP_UNWELCOME;
	upstream->why = ntp_verdict_text(verdict);
	upstream->told_mask |= bit;
	return news;
}

bool upstream_send(struct upstream *upstream)
{
	const bool moves = upstream->unanswered_count >= UNANSWERED_MOST;

	upstream->unanswered_count = moves ? 1 : upstream->unanswered_count + 1;
	return moves;
}

void upstream_hear(struct upstream *upstream)
{
	upstream->unanswered_count = 0;
}

const char *upstream_fail(struct upstream *upstream)
{
	const char *why = upstream->why;

	upstream->why = NULL;
	return upstream->denied ? ntp_verdict_text(NTP_UNWELCOME) : why;
}
