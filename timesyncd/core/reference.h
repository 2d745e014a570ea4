/* References outside the cluster, as peers of the core.
 *
 * UTC is a timeline of its own epoch, carried by nobody: each NTP server, and
 * the host's clock where something else keeps it, is a peer with a proven
 * interval for it.
 *
 * The interval of most references has the authority that the
 * leader's word has otherwise (core/select.h): the other nodes, and our own
 * extrapolation, only pass on what references said, so that they confirm or
 * widen it, but cannot outvote (core/utc.h).
 *
 * References count only if most of those that answer agree (RFC 5905, section
 * 11.2). Otherwise the nodes hold over among themselves. So it takes three
 * servers to outvote one liar.
 * A host's own clock is one reference, and checked against the other nodes'.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_REFERENCE_H
#define RAFTFS_TIMESYNCD_CORE_REFERENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/select.h"

/* The epoch of UTC: above every term of Raft, not a number of the mesh's. */
#define REFERENCE_EPOCH (UINT64_C(1) << 62)

/* Ids beyond those of nodes: the host's clock, and server 1, 2, ... */
#define REFERENCE_SYSTEM_ID 2000000u
#define REFERENCE_SERVER_ID(number) (2000000u + (number))

static inline int reference_is_id(uint32_t id)
{
	return id >= REFERENCE_SYSTEM_ID;
}

/* The longest timeout, so it refuses no answer. */
#define REFERENCE_RTT_MAX_NS (60 * NS_PER_SEC)

/* After so many requests in a row without a usable answer, a reference has no
 * vote. */
#define REFERENCE_SILENT_MISSES 3u

/* The state of the references besides their voices; bits by index. */
struct reference_roll {
	/* Not heard, and not yet silent. They vote against a majority of which
	 * none is trusted, so the fastest answer does not decide alone. */
	uint32_t awaited;
	uint32_t resting;  /* they always vote against: another node asks them, or
			    * none has answered since they fell silent */
	uint32_t lost;	   /* they answered once, and are silent now */
	uint32_t trusted;  /* they agreed at the last judgement */
	uint32_t outvoted; /* the silence of others gives them no majority */
	uint32_t least;	   /* a number: a smaller majority does not decide */
};

/* What a majority of the references says becomes the claim of the best of
 * them, whose index this is. -1: there is no such majority, and no reference
 * is heard any more. gap_ns: of struct timesync_config, not 0 for references. */
int reference_choose(struct select_voice *voices, const int64_t *gap_ns,
		     uint32_t count, const struct reference_roll *roll);

/* The interval on which most of the nodes heard agree, if the reference at index
 * `chosen` (heard; it counts as one node) contradicts it; else empty. */
struct interval reference_opposition(const struct select_voice *voices,
				     const int64_t *gap_ns, uint32_t count,
				     int chosen);

/* Whether this host's clock, the reference at index `host` (heard), is not to be
 * believed. The other nodes follow their own hosts' clocks, so each of them is
 * a voice as good as this: not when most of those heard agree on something else.
 * After a disruption of ours (disrupted) only when a majority of all nodes
 * agrees with it: it may be what we were wrong by. */
bool reference_denies_host(const struct select_voice *voices,
			   const int64_t *gap_ns, uint32_t count, int host,
			   bool disrupted);

/* No server is asked more often than this; public ones: core/polling.h. */
#define REFERENCE_SERVER_GAP_NS (2 * NS_PER_SEC)
/* The host's clock costs one system call. */
#define REFERENCE_SYSTEM_GAP_NS (NS_PER_SEC / 4)

#endif
