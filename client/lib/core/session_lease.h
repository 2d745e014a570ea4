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
	uint64_t id;	    /* 0: none */
	uint64_t latest_id; /* it stays when the session has ended */
	/* latest_id has all locks of the sessions from this one on (F49). */
	uint64_t inherits_from;
	uint64_t next_seq;
	uint64_t given_up_seq;	 /* the highest that may still take effect */
	_Atomic int64_t life_ns; /* may be read without the host's lock */
	int64_t renewed_boot_ns;
	int64_t beat_boot_ns;	     /* of the next renewal; 0: not aligned */
	_Atomic bool keeps_files;    /* may be read without the lock too */
	bool is_eager;		     /* renews at an eighth of its life */
	bool is_fenced;		     /* F47: no other session follows */
	struct saved_session *saved; /* NULL: there is no copy */
};

void session_lease_init(struct session_lease *lease);

/* The seq of a new mutation. The copy has it before this returns. */
uint64_t session_lease_take_seq(struct session_lease *lease);

/* Writes the whole copy. */
void session_lease_save(const struct session_lease *lease);

/* Continues from the copy of a process that died. The lease counts as over
 * until the next renewal. False: the copy is damaged, and there is no session.
 */
bool session_lease_recover(struct session_lease *lease);

/* Make a new call renew this session, or open one if `session` is 0. */
void session_lease_ask(struct call *call, uint64_t session, int64_t boot_ns);

/* Such a call has succeeded. A session that it has opened replaces the one in
 * use. */
void session_lease_granted(struct session_lease *lease,
			   const struct call *call);

/* Call this after session_lease_granted(), with the time of the answer. Further
 * renewals are due at multiples of a period in cluster time. So all clients ask
 * together, and their node needs one log entry. The lease's end is unchanged.
 */
void session_lease_align(struct session_lease *lease, const struct call *call,
			 int64_t boot_ns);

/* The cluster does not end this session before that time. 0: it is not in use.
 */
int64_t session_lease_end_ns(const struct session_lease *lease,
			     uint64_t session);

/* The session in use, if it cannot have ended; else 0. */
uint64_t session_lease_valid(const struct session_lease *lease,
			     int64_t boot_ns);

/* Do the locks of this session hold in the latest one? */
bool session_lease_continues(const struct session_lease *lease,
			     uint64_t session);

/* After a new session was granted: it has got back all locks of `previous`,
 * which is a copy of the lease from before that. */
void session_lease_inherit(struct session_lease *lease,
			   const struct session_lease *previous);

/* The session to renew now; 0: none. Ask after each session_lease_tick_ns(). */
uint64_t session_lease_due(const struct session_lease *lease, int64_t boot_ns);
int64_t session_lease_tick_ns(const struct session_lease *lease,
			      int64_t boot_ns);

#endif
