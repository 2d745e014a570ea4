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
 *
 * After a pause of the virtual machine the session is in doubt: it stays in
 * use, but only a renewal that was asked for afterwards makes it valid again.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_SESSION_LEASE_H
#define RAFTFS_CLIENT_LIB_CORE_SESSION_LEASE_H

#include "client/lib/core/call.h"
#include "client/lib/core/checked_word.h"
#include "common/units.h"

/* The time limit of one periodic renewal of the session. raftfs_close() may
 * have to wait this long for a renewal to end. */
#define SESSION_LEASE_RENEW_LIMIT_NS (2 * NS_PER_SEC)

/* A copy of the latest session's state, from which a new process continues
 * after a crash. It lies in memory that outlives the process, so its layout is
 * fixed. */
struct saved_session {
	struct checked_word id;
	struct checked_word next_seq;
	struct checked_word life_ms;
	struct checked_word keeps_files;
};

struct session_lease {
	uint64_t id;	    /* the session in use; 0 if there is none */
	uint64_t latest_id; /* the last session, even after it has ended */
	/* The id of the oldest session whose locks the session latest_id has
	 * taken over; 0 if it has taken over none. The locks of this client's
	 * sessions in between were taken over too. A new session can do that
	 * when the previous one has expired (F49). */
	uint64_t inherits_from;
	uint64_t next_seq;
	/* The highest sequence number of a change that the client has given up,
	 * and that may still take effect. */
	uint64_t given_up_seq;
	/* How long the session lasts without a renewal. May be read without the
	 * lock that guards this struct. */
	_Atomic int64_t life_ns;
	int64_t renewed_boot_ns;
	/* The sum of the machine's pauses, and when it was last seen to grow.
	 */
	int64_t paused_ns;
	int64_t doubted_boot_ns;
	/* Clients can time their renewals to coincide, so that they share one
	 * log entry (session_lease_align()). This is when the next such renewal
	 * is due; 0 if renewals are not timed in that way. */
	int64_t beat_boot_ns;
	/* True if the cluster keeps each removed file until this session has
	 * acknowledged the removal, because the client may have the file open.
	 * May be read without the lock that guards this struct. */
	_Atomic bool keeps_files;
	/* If true, the session is renewed after an eighth of life_ns, and not
	 * after a third. */
	bool is_eager;
	/* An administrator has banned the client, so it opens no further
	 * session (F47). */
	bool is_fenced;
	/* A copy of the session that survives a crash; NULL if none is kept. */
	struct saved_session *saved;
};

void session_lease_init(struct session_lease *lease);

/* Returns the sequence number for a new mutation. lease->saved is updated
 * before the function returns. */
uint64_t session_lease_take_seq(struct session_lease *lease);

/* Copies the session's state to lease->saved, which survives a crash. */
void session_lease_save(const struct session_lease *lease);

/* Continues the session that a crashed process has left in lease->saved. The
 * lease counts as expired until the next renewal. Returns false if the saved
 * copy is damaged; there is no session then. */
bool session_lease_recover(struct session_lease *lease);

/* Make a new call renew this session, or open one if `session` is 0. */
void session_lease_ask(struct call *call, uint64_t session, int64_t boot_ns);

/* Call when the request from session_lease_ask() has succeeded. If it has
 * opened a session, that session replaces the one in use. */
void session_lease_granted(struct session_lease *lease,
			   const struct call *call);

/* Schedules further renewals at multiples of a period in cluster time. So all
 * clients renew together, and their node needs only one log entry for them. The
 * end of the lease does not change. Call it after session_lease_granted(), with
 * the time of the answer. */
void session_lease_align(struct session_lease *lease, const struct call *call,
			 int64_t boot_ns);

/* Returns the time before which the cluster does not end this session, or 0 if
 * the session is not in use. */
int64_t session_lease_end_ns(const struct session_lease *lease,
			     uint64_t session);

/* Reports the sum of the machine's pauses (clock_paused_ns()) at boot_ns. If it
 * has grown, the session is in doubt, and its renewal is due. */
void session_lease_note_pauses(struct session_lease *lease, int64_t paused_ns,
			       int64_t boot_ns);

/* Returns the session in use if it is in doubt, and 0 otherwise. */
uint64_t session_lease_doubted(const struct session_lease *lease);

/* Returns the session in use if it cannot have ended yet, and 0 otherwise. */
uint64_t session_lease_valid(const struct session_lease *lease,
			     int64_t boot_ns);

/* Returns true if the locks taken in `session` have not been lost to a change
 * of session. That is so if `session` is the client's latest session, or if the
 * latest session has got back all locks of `session`. */
bool session_lease_continues(const struct session_lease *lease,
			     uint64_t session);

/* Records that a newly granted session has got back all locks of `previous`,
 * which is a copy of the lease from before the grant. */
void session_lease_inherit(struct session_lease *lease,
			   const struct session_lease *previous);

/* Returns the session that must be renewed now, or 0. The caller sleeps for
 * session_lease_tick_ns() between calls. */
uint64_t session_lease_due(const struct session_lease *lease, int64_t boot_ns);
int64_t session_lease_tick_ns(const struct session_lease *lease,
			      int64_t boot_ns);

#endif
