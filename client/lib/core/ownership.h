/* A mount's view of its exclusive right to a directory. After another mount has
 * taken the directory (F39), or after a driver has unmounted the volume (F40),
 * no change of this mount takes effect.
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

/* This struct lies in memory that outlives the process, so its layout is
 * fixed. */
struct ownership {
	_Atomic uint64_t token; /* 0 if the mount owns no directory */
	/* see session_note.h; 0 if there is no note */
	_Atomic uint64_t note_id;
	/* The last session that may have carried changes. */
	_Atomic uint64_t session;
	_Atomic uint8_t is_stopped;
	/* Since the stop, no change of this mount can take effect. */
	_Atomic uint8_t is_quiet;
	uint8_t unused; /* releases up to 0.16.0 set it */
	/* The cluster was replaced, so no remount ends the stop (M10). */
	uint8_t is_cluster_lost;
	uint8_t spare[4];
	char reason[CALL_REASON_MAX]; /* why the mount was stopped */
};

_Static_assert(sizeof(struct ownership) == 192, "the layout is fixed");

/* Makes a call without a seq take the directory, or confirm the token. `host`
 * is not empty, and must stay until the call has ended. */
void ownership_ask(const struct ownership *ownership, struct call *call,
		   uint64_t dir, uint64_t session, const char *host);

/* Call when the call of ownership_ask() has ended. Returns true if its session
 * may be used. */
bool ownership_answered(struct ownership *ownership, struct inflight *inflight,
			const struct call *call);

/* Stops the mount and drops the session in use, so that no further change is
 * put in flight. knows_all says that no earlier process of the mount can have a
 * change under way. */
void ownership_stop(struct ownership *ownership, struct inflight *inflight,
		    bool knows_all, const char *reason);

#endif
