/* Tracks a mount's exclusive right to a directory, for which the cluster gives
 * it a *token*. After another mount has taken the directory (F39), or after a
 * driver has unmounted the volume (F40), no change of this mount takes effect.
 *
 *	           take                 a confirmation is refused,
 *	no token --------> a token ---- or a driver stops the mount ---> stopped
 *
 * With a token, the mount confirms it in each new session before it uses that
 * session. A mount without a token can be stopped too. A stop ends only by a
 * remount. storaged/core/session/owners.h has the cluster's side.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_OWNERSHIP_H
#define RAFTFS_CLIENT_LIB_CORE_OWNERSHIP_H

#include "client/lib/core/inflight.h"

/* Whether a mount owns its directory exclusively, and whether it has stopped.
 * The struct lies in memory that outlives the process, so its layout is fixed.
 */
struct ownership {
	/* The cluster's token for this mount's exclusive right to its
	 * directory; 0 if the mount owns none. */
	_Atomic uint64_t token;
	/* Identifies the local file in which a volume's mount records its
	 * session for the volume driver (session_note.h); 0 if there is no such
	 * file. */
	_Atomic uint64_t note_id;
	/* The last session in which this mount may have sent changes. */
	_Atomic uint64_t session;
	_Atomic uint8_t is_stopped;
	/* The mount has stopped, and none of its changes can still take effect.
	 */
	_Atomic uint8_t is_quiet;
	uint8_t unused; /* may have any value */
	/* The mount has stopped because its cluster was replaced, so not even a
	 * remount revives it (M10). */
	uint8_t is_cluster_lost;
	uint8_t spare[4];
	char reason[CALL_REASON_MAX]; /* why the mount was stopped */
};

_Static_assert(sizeof(struct ownership) == 192, "the layout is fixed");

/* Fills a new call with the request to own `dir` exclusively, or to confirm the
 * mount's token for it. The call needs no sequence number. `host` is this
 * host's name; it must not be empty, and must stay valid until the call has
 * ended. */
void ownership_ask(const struct ownership *ownership, struct call *call,
		   uint64_t dir, uint64_t session, const char *host);

/* Call it when the request that ownership_ask() prepared has ended. Returns
 * true if the cluster has granted or confirmed the ownership. Only then may the
 * mount use the session that the request named. */
bool ownership_answered(struct ownership *ownership, struct inflight *inflight,
			const struct call *call);

/* Stops the mount and drops the session in use, so that no further change is
 * sent. Set knows_all if `inflight` has all changes of this mount that may
 * still take effect. That is not so if an earlier process of the mount may have
 * left one in flight. */
void ownership_stop(struct ownership *ownership, struct inflight *inflight,
		    bool knows_all, const char *reason);

#endif
