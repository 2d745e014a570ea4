/* One conversation: a channel, its session, and the thread that renews it.
 *
 * The session is opened by the first mutation. From then on a keeper thread
 * renews it at a third of its life, moves writes behind that nobody waits for,
 * and follows the leader when another node has become it. A session that
 * expired all the same is replaced; requests that never got through are sent
 * again under the new one, the others end UNKNOWN. The decisions are those of
 * core/exchange.h and core/session_lease.h.
 */
#ifndef RAFTFS_CLIENT_LIB_SESSION_H
#define RAFTFS_CLIENT_LIB_SESSION_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/answer.h"
#include "client/lib/asker.h"
#include "client/lib/channel.h"
#include "client/lib/core/fences.h"
#include "client/lib/core/lockcall.h"
#include "client/lib/owner.h"
#include "client/lib/raftfs.h"
#include "client/lib/tickets.h"

/* For succession.h. It lies in memory that outlives the process, so its layout
 * is fixed. */
struct succession {
	_Atomic uint64_t session; /* the latest that was opened */
	uint64_t predecessor;	  /* only release 0.10 uses it */

	/* These are valid only after succession_freeze(). */
	uint64_t next_seq;
	int64_t life_ns;
	int64_t renewed_boot_ns;
	uint64_t keeps_files;
};

/* A handle: the conversation, and the context of the calls that are made
 * through it. A copy is a handle too, and needs no end. So whoever has a
 * context of its own sets it in a copy, and passes that. */
struct raftfs {
	struct conversation *shared;
	struct asker asker;
	int64_t limit_ns; /* of each call; 0: the program's time limit */
	/* Gets the progress of changes of the tree, unless they have their own
	 * record. May be NULL. */
	struct saved_call *saved;
	struct answer *answer; /* gets that of each call; may be NULL */
	bool may_wait;	       /* its reads get FileRequest.may_wait */
	struct bytes note;     /* for its commands on locks and pins */
};

/* A session is open and not used yet. */
struct session_change {
	uint64_t session;
	uint64_t previous; /* 0: there is none, or it is not known */
	bool keeps_all;	   /* the guard's result: no lock is lost */
};

/* A mount keeps changes back, and lends attributes to its kernel. Its rules
 * hold for all calls, also for those that the library makes by itself. */
struct session_guard {
	/* Before a call is first sent. An error ends the call. */
	enum rfs_err (*before_call)(void *ctx, struct raftfs *fs,
				    struct call *call);
	void (*after_call)(void *ctx, const struct call *call);
	/* This may call only session_version(), session_last_index() and
	 * session_reclaim(). After its error, the new session is not used. */
	enum rfs_err (*before_session)(void *ctx, struct raftfs *fs,
				       struct session_change *change);
	/* The cluster wants the notes of its files. This must not block. */
	void (*roll_call)(void *ctx, uint64_t index);
	void *ctx;
};

struct conversation {
	struct raftfs own; /* the handle of raftfs_open(), without a context */
	struct channel channel;
	struct tickets tickets;
	struct owner owner;
	struct fences fences; /* under channel.lock */
	pthread_mutex_t doubting;
	struct applock_doubt *doubts; /* filelock.c's, under doubting */
	/* Called by the keeper thread while the session is fresh. May be NULL.
	 */
	void (*_Atomic end_doubts)(struct raftfs *fs);
	_Atomic int64_t timeout_ns;
	_Atomic uint32_t stale_ms; /* of reads; 0: linearizable */
	_Atomic uint64_t view;	   /* reads are of it; 0: of now */
	_Atomic uint64_t root;	   /* of paths; 0: RAFTFS_ROOT_INO */
	pthread_mutex_t opening;   /* one OPEN_SESSION at a time */
	bool keeper_started;	   /* under opening */
	pthread_t keeper;
	int stop_fd;		/* eventfd: keeper, stop */
	uint32_t flags;		/* enum SessionFlag: of every session opened */
	int64_t wanted_life_ns; /* of every session opened; 0: the cluster's */
	/* Called by the keeper thread, twice a second. NULL: nothing to do. */
	void (*_Atomic turn)(struct raftfs *fs);
	struct keep *keep;	    /* keep.c's */
	struct session_guard guard; /* set before any call; each may be NULL */
	/* File time less the raw clock, by the last answer to a change. */
	_Atomic int64_t file_offset_ns;
	struct succession *succession; /* NULL, except in a mount */
	struct call *opened; /* the opening, during guard.before_session */
	uint64_t abandoned;  /* a session that the guard has refused; or 0 */
	/* As in FileRequest; set before any call. */
	bool mounted;
	bool kernel_checked;
	bool is_auxiliary;
	_Atomic bool shares_syncs; /* of its large writes; set at any time */
	/* Of a mount, for raftfs sessions; borrowed. NULL: it is none. */
	const char *mount_point;
	const char *_Atomic mount_options;
};

/* A handle whose calls have this time limit. */
static inline struct raftfs session_within(const struct raftfs *fs,
					   int64_t limit_ns)
{
	struct raftfs brief = *fs;

	brief.limit_ns = limit_ns;
	return brief;
}

/* A handle whose last answer is in *answer; that is empty until then. */
static inline struct raftfs session_noting(const struct raftfs *fs,
					   struct answer *answer)
{
	struct raftfs noting = *fs;

	answer_take(answer, NULL);
	noting.answer = answer;
	return noting;
}

/* raftfs_open() for mounts and volume drivers. With the configuration of a node
 * they go on through another node while theirs is not well (guest.h). */
RFS_MUST_USE enum rfs_err open_with_failover(const char *where,
					     struct raftfs **fs);

/* Is it a guest of another node now? */
static inline bool session_is_away(const struct raftfs *fs)
{
	return fs->shared->channel.failover.is_away;
}

static inline uint64_t session_root(const struct raftfs *fs)
{
	return fs->shared->root != 0 ? fs->shared->root : RAFTFS_ROOT_INO;
}

static inline bool session_is_remote(const struct raftfs *fs)
{
	return fs->shared->channel.endpoints.tls != NULL;
}

/* The cluster's path of a remote client's directory; "" on a node. */
static inline const char *session_export_path(struct raftfs *fs)
{
	return session_is_remote(fs) ? fs->shared->channel.export.allow.path
				     : "";
}

/* How long the cluster keeps a session that is not renewed. */
static inline int64_t session_life_ns(const struct raftfs *fs)
{
	return fs->shared->channel.inflight.session.life_ns;
}

/* The time of files for a client without a node's pages. It is behind by the
 * duration of the last change, but not before that change. 0: not known. */
int64_t session_file_ns(const struct raftfs *fs);

/* Set this thread's raftfs_reason(). */
void session_set_reason(const char *reason);

/* The session in use; without one, open one before the deadline and start the
 * keeper thread in any case. 0: it could not be opened. */
uint64_t session_ensure(struct raftfs *fs, int64_t deadline_ns);

/* The session in use, which is opened if there is none. */
RFS_MUST_USE enum rfs_err session_open(struct raftfs *fs, uint64_t *session);

/* The rights of a remote client, which a reload of the nodes can change. False:
 * it has no connection, so they are not known. */
RFS_MUST_USE bool session_export(struct raftfs *fs, struct dial_export *export);

/* Might the node take a caller for another user? */
static inline bool session_squashes(struct raftfs *fs)
{
	struct dial_export export;

	return session_is_remote(fs) &&
	       !(session_export(fs, &export) && export.trusts_root);
}

/* 0: none. It may have expired unnoticed. */
uint64_t session_in_use(struct raftfs *fs);

/* The highest log index of any answer so far. */
static inline uint64_t session_known_index(const struct raftfs *fs)
{
	return fs->shared->channel.inflight.known_index;
}

/* The version of an inode, whatever changes wait in this client. */
RFS_MUST_USE enum rfs_err session_version(struct raftfs *fs, uint64_t ino,
					  uint64_t *version);

/* The log index of the last command of the session that has ended. If the
 * cluster has forgotten that, it is the last one that had an answer. */
RFS_MUST_USE enum rfs_err session_last_index(struct raftfs *fs,
					     uint64_t *index);

/* Runs LOCKCALL_RECLAIM or its like. An error: the outcome is not known. */
RFS_MUST_USE enum rfs_err session_reclaim(struct raftfs *fs,
					  struct lockcall *lockcall);

/* The calls of core/fences.h from any thread; session 0 removes the fence. */
void session_move_fence(struct raftfs *fs, uint64_t ino, uint64_t session);
uint64_t session_file_fence(struct raftfs *fs, uint64_t ino);
RFS_MUST_USE enum rfs_err session_fence_file(struct raftfs *fs, uint64_t ino,
					     uint64_t session);

/* Is this still the session in use? It asks the cluster only if the session was
 * not renewed in time. NO_SESSION: it has ended. Other errors: nobody knows. */
RFS_MUST_USE enum rfs_err session_confirm(struct raftfs *fs, uint64_t session);

/* The same for the locks that a mount had in this session. A new session may
 * get them back, so one is opened if necessary. */
RFS_MUST_USE enum rfs_err session_confirm_locks(struct raftfs *fs,
						uint64_t session);

/* Is a later session in use, which lacks locks of this one? Never blocks. */
bool session_is_superseded(struct raftfs *fs, uint64_t session);

/* Renew it now. Errors as above. */
RFS_MUST_USE enum rfs_err session_renew(struct raftfs *fs, uint64_t session);

/* The cluster does not end the session before this time of clock_boot_ns().
 * 0: it is not in use any more. Never blocks. */
int64_t session_end_boot_ns(struct raftfs *fs, uint64_t session);

/* Renews more often from now on, so that the lease outlasts a longer outage. */
void session_renew_eagerly(struct raftfs *fs);

/* Run a request that has no seq: of the session's own upkeep, or a read. The
 * deadline is the caller's. */
RFS_MUST_USE enum rfs_err session_run_plain(struct raftfs *fs,
					    struct call *call);

/* OP_NOTES. roll_call: the one whose answer is complete with this, or 0. */
RFS_MUST_USE enum rfs_err
session_send_notes(struct raftfs *fs, struct bytes notes, uint64_t roll_call);

/* channel_flushed(), and a request that tells the node at once. */
void session_flushed(struct raftfs *fs);

/* With several nodes known, talk to the one that leads. */
void session_prefer_leader(struct raftfs *fs);

/* Time limit for a call that starts now. */
int64_t session_limit_ns(const struct raftfs *fs);
int64_t session_deadline_ns(const struct raftfs *fs);
/* Gives a call that deadline. It moves while a majority catches up, unless the
 * program or session_within() has chosen the limit. */
void session_limit_call(const struct raftfs *fs, struct call *call);

/* How long nodes have made data wait for a slow object store, in all. Who waits
 * for calls with data adds the growth of this to its own time limit. */
int64_t session_slowed_ns(const struct raftfs *fs);

/* Run one request to its end: session, sending, resending. request, sink and
 * mutation are filled in; deadline is set here. */
RFS_MUST_USE enum rfs_err session_run(struct raftfs *fs, struct call *call);

/* The same in two halves. */
RFS_MUST_USE enum rfs_err session_begin(struct raftfs *fs, struct call *call);
RFS_MUST_USE enum rfs_err session_end(struct raftfs *fs, struct call *call);

/* Stop the keeper, give the session back (best effort, bounded). */
void session_close(struct raftfs *fs);

#endif
