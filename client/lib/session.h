/* A client's *conversation* with the cluster: a channel, its session, and the
 * thread that renews the session.
 *
 * The first mutation opens the session. From then on a keeper thread renews it
 * after a third of its life, drives background writes that no thread waits for,
 * and follows a new leader. If the session expires anyway, it is replaced.
 * Requests that never got through are sent again in the new session; the others
 * end with UNKNOWN. core/exchange.h and core/session_lease.h make the
 * decisions.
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
	_Atomic uint64_t session; /* the session that was opened last */
	uint64_t predecessor;	  /* only release 0.10 uses it */

	/* These are valid only after succession_freeze(). */
	uint64_t next_seq;
	int64_t life_ns;
	int64_t renewed_boot_ns;
	uint64_t keeps_files;
};

/* A handle: the shared conversation, plus the context of the calls that are
 * made through this handle. A copy of the struct is a handle too, and need not
 * be closed. So a caller with its own context sets it in a copy, and passes the
 * copy. */
struct raftfs {
	struct conversation *shared;
	struct asker asker;
	/* Time limit of each call; 0 for the program's limit. */
	int64_t limit_ns;
	/* Records the progress of each change of the tree whose call has no
	 * `saved` of its own. May be NULL. */
	struct saved_call *saved;
	/* receives the answer of each call; may be NULL */
	struct answer *answer;
	bool may_wait; /* set FileRequest.may_wait in reads */
	/* Sent with lock and pin commands; see common/claims.h. */
	struct bytes note;
};

/* A new session that is open, but not in use yet. */
struct session_change {
	uint64_t session;
	uint64_t previous; /* the session before it; 0 if none or unknown */
	bool keeps_all;	   /* set by the guard if no lock was lost */
};

/* Callbacks of a mount, which keeps changes back and lends attributes to its
 * kernel. They apply the mount's rules to all calls, even to those that the
 * library makes by itself. */
struct session_guard {
	/* Before a call is first sent. An error ends the call. */
	enum rfs_err (*before_call)(void *ctx, struct raftfs *fs,
				    struct call *call);
	void (*after_call)(void *ctx, const struct call *call);
	/* Runs before a new session is used. It may call only
	 * session_version(), session_last_index() and session_reclaim(). If it
	 * fails, the new session is not used. */
	enum rfs_err (*before_session)(void *ctx, struct raftfs *fs,
				       struct session_change *change);
	/* The cluster asks for notes about the files that the mount holds. This
	 * function must not block. */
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
	/* Private to filelock.c; guarded by `doubting`. */
	struct applock_doubt *doubts;
	/* Called by the keeper thread while the session is fresh. May be NULL.
	 */
	void (*_Atomic end_doubts)(struct raftfs *fs);
	_Atomic int64_t timeout_ns;
	/* Allowed age of read data; 0 for linearizable reads. */
	_Atomic uint32_t stale_ms;
	/* The backup view to read from; 0 for the present. */
	_Atomic uint64_t view;
	/* Where paths start; 0 for RAFTFS_ROOT_INO. */
	_Atomic uint64_t root;
	pthread_mutex_t opening; /* one OPEN_SESSION at a time */
	bool keeper_started;	 /* under opening */
	pthread_t keeper;
	int stop_fd;	/* eventfd that stops the keeper thread */
	uint32_t flags; /* enum SessionFlag, for every new session */
	/* The life that new sessions ask for; 0 for the cluster's default. */
	int64_t wanted_life_ns;
	/* Called by the keeper thread, twice a second. May be NULL. */
	void (*_Atomic turn)(struct raftfs *fs);
	struct keep *keep; /* private to keep.c */
	/* Set before any call. Each function may be NULL. */
	struct session_guard guard;
	/* File time minus raw time, according to the last answer to a
	 * change. */
	_Atomic int64_t file_offset_ns;
	struct succession *succession; /* NULL, except in a mount */
	/* The call that opened the new session, during
	 * guard.before_session(). */
	struct call *opened;
	uint64_t abandoned; /* a session that the guard has refused; or 0 */
	/* The next three are sent as the fields of FileRequest with these
	 * names. Set them before any call. */
	bool mounted;
	bool kernel_checked;
	bool is_auxiliary;
	/* FileRequest.shares_syncs of large writes. It may be set at any
	 * time. */
	_Atomic bool shares_syncs;
	/* Shown by `raftfs sessions`. Borrowed; NULL unless the client is a
	 * mount. */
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

/* Returns a handle that stores each call's answer in *answer. *answer is empty
 * until the first call. */
static inline struct raftfs session_noting(const struct raftfs *fs,
					   struct answer *answer)
{
	struct raftfs noting = *fs;

	answer_take(answer, NULL);
	noting.answer = answer;
	return noting;
}

/* raftfs_open() for mounts and volume drivers. With the configuration of a node
 * these clients continue through another node while their own is not well
 * (guest.h). */
RFS_MUST_USE enum rfs_err open_with_failover(const char *where,
					     struct raftfs **fs);

/* Returns true if the client now uses another node than its own. */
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

/* Estimates the present file time, for a client that cannot read a node's
 * shared pages. The result may lag by the duration of the last change, but is
 * not earlier than that change. Returns 0 if the time is unknown. */
int64_t session_file_ns(const struct raftfs *fs);

/* Set this thread's raftfs_reason(). */
void session_set_reason(const char *reason);

/* Returns the session in use. If there is none, it opens one, and returns 0 if
 * that fails before the deadline. The keeper thread is started in any case. */
uint64_t session_ensure(struct raftfs *fs, int64_t deadline_ns);

/* The session in use, which is opened if there is none. */
RFS_MUST_USE enum rfs_err session_open(struct raftfs *fs, uint64_t *session);

/* The rights of a remote client, which a reload of the nodes can change.
 * Returns false if the client has no connection, so that they are unknown. */
RFS_MUST_USE bool session_export(struct raftfs *fs, struct dial_export *export);

/* Returns true if the node may map a caller to another user, as with root
 * squashing. */
static inline bool session_squashes(struct raftfs *fs)
{
	struct dial_export export;

	return session_is_remote(fs) &&
	       !(session_export(fs, &export) && export.trusts_root);
}

/* Returns the session in use, or 0. The session may have expired unnoticed. */
uint64_t session_in_use(struct raftfs *fs);

/* The highest log index of any answer so far. */
static inline uint64_t session_known_index(const struct raftfs *fs)
{
	return fs->shared->channel.inflight.known_index;
}

/* Gets the version of an inode from the cluster, without first sending the
 * changes that this client keeps back. */
RFS_MUST_USE enum rfs_err session_version(struct raftfs *fs, uint64_t ino,
					  uint64_t *version);

/* Gets the log index of the last command of the session that has ended. If the
 * cluster has forgotten it, the result is the index of the last command that
 * was answered. */
RFS_MUST_USE enum rfs_err session_last_index(struct raftfs *fs,
					     uint64_t *index);

/* Runs LOCKCALL_RECLAIM or LOCKCALL_RECLAIM_UNTOUCHED. An error means that the
 * outcome is unknown. */
RFS_MUST_USE enum rfs_err session_reclaim(struct raftfs *fs,
					  struct lockcall *lockcall);

/* Thread-safe forms of the calls of core/fences.h. A session of 0 removes the
 * fence. */
void session_move_fence(struct raftfs *fs, uint64_t ino, uint64_t session);
uint64_t session_file_fence(struct raftfs *fs, uint64_t ino);
RFS_MUST_USE enum rfs_err session_fence_file(struct raftfs *fs, uint64_t ino,
					     uint64_t session);

/* Checks that `session` is still in use. It asks the cluster only if the
 * session was not renewed in time. Returns NO_SESSION if the session has ended.
 * After other errors its state is unknown. */
RFS_MUST_USE enum rfs_err session_confirm(struct raftfs *fs, uint64_t session);

/* Like session_confirm(), for the locks that a mount had in this session. A new
 * session may get them back, so one is opened if necessary. */
RFS_MUST_USE enum rfs_err session_confirm_locks(struct raftfs *fs,
						uint64_t session);

/* Returns true if a later session is in use that lacks locks of this session.
 * Never blocks. */
bool session_is_superseded(struct raftfs *fs, uint64_t session);

/* Renews the session now. Errors are as for session_confirm(). */
RFS_MUST_USE enum rfs_err session_renew(struct raftfs *fs, uint64_t session);

/* Returns the time of clock_boot_ns() before which the cluster does not end the
 * session, or 0 if the session is no longer in use. Never blocks. */
int64_t session_end_boot_ns(struct raftfs *fs, uint64_t session);

/* Renews more often from now on, so that the lease outlasts a longer outage. */
void session_renew_eagerly(struct raftfs *fs);

/* Runs a request that has no seq: a read, or a request that maintains the
 * session. The caller sets the deadline. */
RFS_MUST_USE enum rfs_err session_run_plain(struct raftfs *fs,
					    struct call *call);

/* Sends OP_NOTES. roll_call is the log index of the roll call whose answer
 * these notes complete, or 0. */
RFS_MUST_USE enum rfs_err
session_send_notes(struct raftfs *fs, struct bytes notes, uint64_t roll_call);

/* channel_flushed(), and a request that tells the node at once. */
void session_flushed(struct raftfs *fs);

/* With several nodes known, talk to the one that leads. */
void session_prefer_leader(struct raftfs *fs);

/* Time limit for a call that starts now. */
int64_t session_limit_ns(const struct raftfs *fs);
int64_t session_deadline_ns(const struct raftfs *fs);
/* Gives a call the deadline of session_deadline_ns(). The deadline is extended
 * while a lagging majority catches up, unless the program or session_within()
 * has chosen the limit. */
void session_limit_call(const struct raftfs *fs, struct call *call);

/* Returns the total time for which nodes have made data wait for a slow object
 * store. Code that waits for calls with data adds the growth of this total to
 * its own time limit. */
int64_t session_slowed_ns(const struct raftfs *fs);

/* Runs one request to its end: opens a session if needed, sends, and resends.
 * The caller fills in call->request, sink and mutation; this function sets the
 * deadline. */
RFS_MUST_USE enum rfs_err session_run(struct raftfs *fs, struct call *call);

/* session_run() in two halves. */
RFS_MUST_USE enum rfs_err session_begin(struct raftfs *fs, struct call *call);
RFS_MUST_USE enum rfs_err session_end(struct raftfs *fs, struct call *call);

/* Stops the keeper thread, and tries for a limited time to close the
 * session. */
void session_close(struct raftfs *fs);

#endif
