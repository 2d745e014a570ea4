/* The session that a client uses, and how long the client may count on it.
 *
 *	         OPEN_SESSION               NO_SESSION from a node
 *	none  ---------------->  in use  -------------------------> none
 *	                          |   ^
 *	                          +---+  RENEW_SESSION, at a third of its life
 *
 * A session stays in use after its lease has run out, because only the cluster
 * knows whether it has ended. Times are of clock_boot_ns(): sessions also
 * expire while a machine is suspended.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_SESSION_LEASE_H
#define RAFTFS_CLIENT_LIB_CORE_SESSION_LEASE_H

#include "client/lib/core/call.h"
#include "client/lib/core/checked_word.h"
#include "common/units.h"

/* The time limit of a periodic renewal; raftfs_close() may wait for it. */
#define SESSION_LEASE_RENEW_LIMIT_NS (2 * NS_PER_SEC)

/* The latest session, in memory that outlives the process. Its layout is fixed.
 */
struct saved_session {
	struct checked_word id;
	struct checked_word next_seq;
	struct checked_word life_ms;
	struct checked_word keeps_files;
};

struct session_lease {
	uint64_t id;	    /* the session in use; 0 if there is none */
	uint64_t latest_id; /* the last session, even after it has ended */
	/* The session latest_id has got back all locks of the sessions from
	 * this id on (F49). */
	uint64_t inherits_from;
	uint64_t next_seq;
	/* The highest seq that was given up and may still take effect. */
	uint64_t given_up_seq;
	_Atomic int64_t life_ns; /* may be read without the host's lock */
	int64_t renewed_boot_ns;
	/* Time of the next aligned renewal; 0 if renewals are not aligned. */
	int64_t beat_boot_ns;
	_Atomic bool keeps_files; /* may be read without the lock too */
	bool is_eager;		  /* renew after an eighth of life_ns */
	/* An administrator has fenced the client, so no other session follows
	 * (F47). */
	bool is_fenced;
	struct saved_session *saved; /* NULL if no copy is kept */
};

void session_lease_init(struct session_lease *lease);

/* Returns the seq for a new mutation. The saved copy is updated before this
 * returns. */
uint64_t session_lease_take_seq(struct session_lease *lease);

/* Writes all fields of the saved copy. */
void session_lease_save(const struct session_lease *lease);

/* Continues from the saved copy of a process that died. The lease counts as
 * over until the next renewal. Returns false if the copy is damaged; there is
 * no session then. */
bool session_lease_recover(struct session_lease *lease);

/* Make a new call renew this session, or open one if `session` is 0. */
void session_lease_ask(struct call *call, uint64_t session, int64_t boot_ns);

/* A call of session_lease_ask() has succeeded. If it has opened a session, that
 * session replaces the one in use. */
void session_lease_granted(struct session_lease *lease,
			   const struct call *call);

/* Call this after session_lease_granted(), with the time of the answer. Further
 * renewals are due at multiples of a period in cluster time. So all clients ask
 * together, and their node needs one log entry. The lease's end is unchanged.
 */
void session_lease_align(struct session_lease *lease, const struct call *call,
			 int64_t boot_ns);

/* Returns the time before which the cluster does not end this session, or 0 if
 * the session is not in use. */
int64_t session_lease_end_ns(const struct session_lease *lease,
			     uint64_t session);

/* Returns the session in use if it cannot have ended yet, and 0 otherwise. */
uint64_t session_lease_valid(const struct session_lease *lease,
			     int64_t boot_ns);

/* Returns true if the latest session still has the locks of `session`. */
bool session_lease_continues(const struct session_lease *lease,
			     uint64_t session);

/* Records that a newly granted session has got back all locks of `previous`,
 * which is a copy of the lease from before the grant. */
void session_lease_inherit(struct session_lease *lease,
			   const struct session_lease *previous);

/* Returns the session to renew now, or 0. Call it after each pause of
 * session_lease_tick_ns(). */
uint64_t session_lease_due(const struct session_lease *lease, int64_t boot_ns);
int64_t session_lease_tick_ns(const struct session_lease *lease,
			      int64_t boot_ns);

#endif
