/* Measures the link to one peer, by rounds of datagrams that the peer echoes
 * (CONSENSUS.md E17). A lost datagram holds up no message, as a lost probe over
 * TCP would. Each round sends these probes:
 *
 *	small, large, small, small, and in some rounds a train of medium ones
 *
 * The large probe has the size of TCP's full packets. If it alone is lost, the
 * path is an MTU black hole (RFC 2923). The train is sent at once, and arrives
 * spaced by the rate of the narrowest hop (packet dispersion).
 *
 * A busy link or host is not a bad one. Other traffic delays a train, but
 * hardly spreads it. A loss counts only if no queue explains it. The times of
 * arrival are the kernels', so they do not include a wait for the processor.
 *
 * A round that contradicts the reading is repeated at once, unless only the
 * rate differs and both rates are ample. Behind a traffic shaper, the rate
 * changes with each change of the load. Repeated trains would then take several
 * percent of the link from a stream.
 *
 * Probes carry wall times, of which only differences on one host are used. A
 * step of such a clock spoils one round, and no result rests on one round.
 */
#ifndef RAFTFS_RAFTD_CORE_LINK_GAUGE_H
#define RAFTFS_RAFTD_CORE_LINK_GAUGE_H

#include <stdbool.h>
#include <stdint.h>

#define LINK_GAUGE_PROBES_MAX  60u
#define LINK_GAUGE_SMALL_BYTES 40u
/* Losses are counted over this many bursts of probes (trains). */
#define LINK_GAUGE_TRAINS 8u

/* The measured quality of the link from this node to one peer. Losses include
 * those of the echoes on the way back. */
struct link_reading {
	uint32_t peer;
	bool settled; /* the last round of probes agreed with this reading */
	bool lossy;
	/* True if bytes_per_sec is the link's rate; false if it is only a lower
	 * bound. */
	bool narrow;
	uint32_t loss_permille;
	/* A payload size that the link always drops; 0 if all sizes arrive. */
	uint32_t dropped_bytes;
	uint32_t bytes_per_sec; /* 0 if not known */
};

struct link_echo {
	uint32_t round;
	uint32_t index;
	/* when the probe arrived, by the peer's clock */
	int64_t arrived_wall_ns;
	/* time from that arrival until the echo left */
	int64_t held_ns;
	/* when the echo arrived, by this host's clock */
	int64_t returned_wall_ns;
};

/* Begins as all zero, except for reading.peer. */
struct link_gauge {
	struct link_reading reading;

	uint32_t round;
	uint32_t probe_count; /* probes in this round; 0 once it has ended */
	uint32_t echo_count, echo_count_at_tick;
	uint32_t large_bytes;
	int64_t began_raw_ns;
	struct link_probe {
		bool echoed;
		int64_t sent_wall_ns, arrived_wall_ns, rtt_ns;
	} probes[LINK_GAUGE_PROBES_MAX];

	/* The round trip without any queue; 0 if it is not known. */
	int64_t base_rtt_ns;
	/* True if the last round of probes has measured a different rate than
	 * `reading` has, but both rates are high and all else agrees. The
	 * measurement is then not repeated at once. */
	bool doubt_can_wait;
	uint32_t train_length;
	uint32_t train_count;
	struct link_losses {
		uint32_t echo_count, hole_count;
	} trains[LINK_GAUGE_TRAINS];
	/* Each field counts consecutive rounds of probes: silent_rounds those
	 * without any echo, and unsettled_rounds those that disagreed with
	 * `reading`. large_lost_rounds counts those that lost the large probe,
	 * and other_rate_rounds those that measured a different rate. */
	uint32_t silent_rounds, unsettled_rounds;
	uint32_t large_lost_rounds, other_rate_rounds;
};

/* Returns the raw time from which the next round may begin; INT64_MAX while a
 * round is under way. */
int64_t link_gauge_due_raw_ns(const struct link_gauge *gauge);

/* Begins a round of gauge->probe_count probes. Pass in_use if clients are
 * writing. The round then includes a burst of probes that measures the rate; on
 * an unused link, that traffic is mostly avoided. */
void link_gauge_begin(struct link_gauge *gauge, bool in_use, int64_t raw_ns);

/* Records that the host sends probe `index` now. Returns the size of its
 * payload. full_bytes is the payload that makes a packet as large as TCP's. */
uint32_t link_gauge_send(struct link_gauge *gauge, uint32_t index,
			 uint32_t full_bytes, int64_t wall_ns);

/* Records the echo of a probe. Late, repeated and impossible echoes are
 * ignored. */
void link_gauge_echo(struct link_gauge *gauge, const struct link_echo *echo);

/* Call this a few times a second. It ends a round whose echoes have ceased. */
void link_gauge_tick(struct link_gauge *gauge, int64_t raw_ns);

/* Returns true if the readings differ by more than noise. */
bool link_gauge_differ(const struct link_reading *a,
		       const struct link_reading *b);

#endif
