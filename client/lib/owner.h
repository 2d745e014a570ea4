/* The requests of a mount that owns its root or serves a volume. The decisions
 * are those of core/ownership.h.
 *
 * All functions accept a connection without fs->shared->owner.state, except
 * where they say otherwise. A `reason` gets the text of an error.
 */
#ifndef RAFTFS_CLIENT_LIB_OWNER_H
#define RAFTFS_CLIENT_LIB_OWNER_H

#include "client/lib/channel.h"
#include "client/lib/core/ownership.h"
#include "client/lib/tickets.h"

#define OWNER_RELEASED "the volume's driver has released this mount"

/* The exit statuses of raftfs-mount --volume, for drivers. */
enum owner_status {
	OWNER_SERVES = 0,
	OWNER_FAILED = 1,    /* the output says why */
	OWNER_QUIET = 200,   /* it has stopped, and no change is under way */
	OWNER_STOPPED = 201, /* a change can arrive until its session ends */
	OWNER_TOO_OLD = 202, /* it runs 0.10; for a stop, it has committed */
	OWNER_ABSENT = 203,  /* no process has its control socket */
};

struct owner {
	struct ownership *state; /* NULL, except in a mount */
	struct channel *channel;
	struct tickets *tickets;
	uint64_t dir; /* the root of the mount */
	/* session_note.h, under fs->shared->opening; 0: it is not open. */
	int note_fd;
	const char *mountpoint; /* for that note */
	/* The last session that this process has opened. */
	_Atomic uint64_t admitted;
	void (*on_stop)(void *ctx); /* these two: under channel->lock */
	void *stop_ctx;
};

static inline bool owner_is_stopped(const struct owner *owner)
{
	return owner->state != NULL && owner->state->is_stopped;
}

static inline bool owner_has_token(const struct owner *owner)
{
	return owner->state != NULL && owner->state->token != 0;
}

/* Such a mount uses a new session only after the old one has ended. */
static inline bool owner_is_guarded(const struct owner *owner)
{
	return owner->state != NULL &&
	       (owner->state->token != 0 || owner->state->note_id != 0);
}

/* The mount stops when its cluster is replaced (M10). It needs the state. */
void owner_follow_cluster(struct owner *owner);

/* NOT_OWNER if the mount is stopped. Never blocks. */
RFS_MUST_USE enum rfs_err owner_check(const struct owner *owner,
				      char reason[CALL_REASON_MAX]);

/* Takes the root in this session, or confirms the token. It needs the state and
 * fs->shared->opening. `call` is new, with a deadline, and gets the answer. */
RFS_MUST_USE enum rfs_err owner_ask(struct owner *owner, uint64_t session,
				    struct call *call);

/* Under fs->shared->opening, before a session is used. NOT_OWNER: the mount is
 * stopped. After other errors a later session can succeed. */
RFS_MUST_USE enum rfs_err owner_admit(struct owner *owner,
				      const struct asker *asker,
				      uint64_t session, int64_t deadline_ns,
				      char reason[CALL_REASON_MAX]);

/* Ends the calls in flight. From now on, each call fails with NOT_OWNER, except
 * those for the status. It needs the state, and does not wait for a node. */
void owner_stop(struct owner *owner, const char *reason);

/* Calls on_stop() at each stop, and now if the mount has stopped already. That
 * function runs under the channel's lock, and must not block. */
void owner_watch(struct owner *owner, void (*on_stop)(void *ctx), void *ctx);

/* Why the mount has stopped. NULL: it serves, or its driver has released it. */
const char *owner_fault(const struct owner *owner);

/* After a stop: ends the sessions that may still have locks or delegations. */
RFS_MUST_USE enum rfs_err owner_end_last_sessions(struct owner *owner,
						  int64_t deadline_ns);

/* Ends any session of this client in the log. OK also if it has ended, or is 0.
 */
RFS_MUST_USE enum rfs_err owner_end_session(struct channel *channel,
					    const struct asker *asker,
					    uint64_t session,
					    int64_t deadline_ns);

#endif
