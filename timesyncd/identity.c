/* Strata and reference ids, from what the clock follows. */
#include "timesyncd/identity.h"

#include <math.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "timesyncd/core/reference.h"

/* Strata of a timeline that nobody outside stands for: a cluster's carrier is
 * what chronyd calls a local reference, which only orphans follow. */
#define STRATUM_LOCAL 9

static uint8_t stratum_below(uint32_t stratum)
{
	return stratum < NTP_STRATUM_MAX ? (uint8_t)(stratum + 1) :
					   NTP_STRATUM_MAX;
}

/* The best of the references that agree. Without one the stratum stays the last:
 * a server that follows this node is then unsynchronised, which ends any loop. */
static void identify_by_references(const struct daemon *daemon,
				   struct ntp_identity *identity)
{
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];
	uint32_t count = timesync_peers(daemon->timesync, views);

	for (uint32_t i = 0; i < count; i++) {
		uint8_t stratum;
		uint32_t refid;

		/* The stratum of what another program or node asks is unknown. */
		if ((views[i].truechimer && views[i].id == REFERENCE_SYSTEM_ID) ||
		    views[i].shared)
			identity->stratum = STRATUM_LOCAL;
		if (!views[i].truechimer ||
		    !references_rank(daemon->references, views[i].id, &stratum,
				     &refid) ||
		    stratum >= identity->stratum)
			continue;
		identity->stratum = stratum_below(stratum);
		identity->refid = refid;
	}
}

/* A follower is no node, and has no vote of its own. */
static bool most_nodes_agree(const struct daemon *daemon)
{
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];
	uint32_t count = timesync_peers(daemon->layers.timeline, views);
	uint32_t asked = daemon->followed == NULL, agreeing = asked;

	for (uint32_t i = 0; i < count; i++) {
		asked += views[i].chosen;
		agreeing += views[i].chosen && views[i].truechimer;
	}
	return agreeing > asked / 2;
}

/* A node that is cut off keeps the last stratum, so that clients prefer the
 * others. A deposed carrier's bound is 0, for a timeline that the others may have
 * left. NTP knows no epochs, so it states how far they may have drifted since. */
static void identify_by_cluster(const struct daemon *daemon,
				struct ntp_identity *identity)
{
	const struct timesync_clock *clock =
		timesync_clock(daemon->layers.timeline);
	int64_t led_ns = clock->void_after_ns - daemon->settings.void_after_ns;

	if (clock->stratum == 1 && led_ns < clock->asof_ns)
		identity->dispersion_ns = units_scale_ppb(
			clock_raw_ns() - led_ns, daemon->settings.max_rate_ppb);
	else if (clock->quality == TIMESYNC_SYNCED || most_nodes_agree(daemon))
		identity->stratum = stratum_below(
			STRATUM_LOCAL - 1 +
			(clock->stratum > 0 ? clock->stratum : 2));
}

void identity_fill(const struct daemon *daemon, struct ntp_identity *identity)
{
	*identity = (struct ntp_identity){
		.stratum = NTP_STRATUM_MAX,
		.refid = NTP_REFID_LOCAL,
		.precision = (int8_t)ceil(
			log2((double)daemon->settings.precision_ns / 1e9)),
	};
	if (daemon->config.time_sync.reference == CONFIG_REFERENCE_CLUSTER ||
	    aim_is_orphan(&daemon->shown.aim, &daemon->shown.fallback))
		identify_by_cluster(daemon, identity);
	else
		identify_by_references(daemon, identity);
}
