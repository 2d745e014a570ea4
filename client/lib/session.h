/* Opens and renews a client's session with the cluster, and runs requests in
 * that session. A "conversation" is the client's whole state: its connection
 * (the channel), its session, and the keeper thread.
 *
 * The first request that changes something opens the session. From then on the
 * keeper thread renews the session after a third of its timeout. That thread
 * also drives background writes that no thread waits for, and follows a new
 * leader.
 *
 * If the session expires anyway, a new one replaces it. Requests that never got
 * through are sent again in the new session; the others end with UNKNOWN.
 * core/exchange.h and core/session_lease.h make the decisions.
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

/* A further call waits until one of so many has ended. */
#define SESSION_CALLS_MAX INFLIGHT_CALLS_MAX

/* What another process needs to continue this client's session (succession.h).
 * It lies in memory that outlives the process, so its layout is fixed. */
struct succession {
	_Atomic uint64_t session; /* the session that was opened last */
	uint64_t unused;

	/* These are valid only after succession_freeze(). */
	uint64_t next_seq;
	int64_t life_ns;
	int64_t unused_too;
	uint64_t keeps_files;
};

/* A handle for calls to the cluster. It points to the state that all handles of
 * the client share, and adds a context, such as caller and time limit. A copy
 * of the struct is a handle too, and need not be closed. So a caller with its
 * own context sets it in a copy, and passes the copy. */
struct raftfs {
	struct conversation *shared;
	struct asker asker;
	/* Time limit of each call; 0 for the program's limit. */
	int64_t limit_ns;
	/* If not NULL, a call that changes the file tree records its progress
	 * here, for the process that takes over after a crash. If the call's
	 * own field `saved` is set, that one is used instead. */
	struct saved_call *saved;
	/* If not 0, the id of a session: a change of the file tree takes effect
	 * only while the locks of that session last. A write-back of cached
	 * data has its own fence instead. */
	uint64_t fence;
	/* If not 0, a removal or rename of root obeys the rule of sticky
	 * directories as if this user had made it. */
	uint32_t sticky_uid;
	/* receives the answer of each call; may be NULL */
	struct answer *answer;
	/* True if no program waits for the answer to a read yet, as in
	 * read-ahead. Sent as FileRequest.may_wait. */
	bool may_wait;
	/* Which reads need not wait for another mount's unsent changes. */
	DistributedFs__OldState accepts_old;
	/* Tells the cluster which processes lock a file or keep it open
	 * (common/claims.h). Sent with commands that lock or pin a file. */
	struct bytes note;
};

/* A new session that is open, but not in use yet. */
struct session_change {
	uint64_t session;
	uint64_t previous; /* the session before it; 0 if none or unknown */
	/* session_guard.before_session() sets this if the new session has got
	 * back all locks of the previous one. */
	bool keeps_all;
};

/* Callbacks by which a mount sees each call of this library, even the calls
 * that the library makes by itself. A mount needs them because it may have
 * unsent changes, and because its kernel may cache attributes that a call
 * changes. */
struct session_guard {
	/* Runs before a call is first sent. If it returns an error, the call
	 * fails with that error. */
	enum rfs_err (*before_call)(void *ctx, struct raftfs *fs,
				    struct call *call);
	void (*after_call)(void *ctx, const struct call *call);
	/* Runs before a new session is used. It may call only
	 * session_version(), session_last_index() and session_reclaim(). If it
	 * fails, the new session is not used. */
	enum rfs_err (*before_session)(void *ctx, struct raftfs *fs,
				       struct session_change *change);
	/* Called when the cluster asks its clients to report the files that
	 * they have locked or open. `index` is the log index of that request.
	 * This function must not block. */
	void (*roll_call)(void *ctx, uint64_t index);
	void *ctx;
};

/* How a client reads where another mount has unsent changes (H25). By
 * default a read waits until its time limit, and then fails with BUSY. */
struct session_reading {
	/* If true, a read without asker.wait gives way too. A mount's own
	 * threads serve many files, so none of them may wait for one. */
	bool gives_way;
	/* If not NULL, a read waits without a time limit, unless it has one
	 * from session_within(). This function is called every few seconds of
	 * the wait, by the waiting thread, with the node's reason. */
	void (*still_waits)(const char *reason);
};

struct conversation {
	struct raftfs own; /* the handle of raftfs_open(), without a context */
	struct channel channel;
	struct tickets tickets;
	struct owner owner;
	struct fences fences; /* under channel.lock */
	pthread_mutex_t doubting;
	/* The files on which the session may have a lock that the program does
	 * not know of. Private to filelock.c; protected by `doubting`. */
	struct applock_doubt *doubts;
	/* A hook that releases any locks which unanswered requests may have
	 * left on the files in `doubts`. The thread that renews the session
	 * calls it, but only while the renewals succeed in time. May be NULL.
	 */
	void (*_Atomic end_doubts)(struct raftfs *fs);
	_Atomic int64_t timeout_ns;
	/* How old the data of a read may be, in ms; 0 for linearizable reads.
	 */
	_Atomic uint32_t stale_ms;
	/* The id of the backup view (the tree frozen at one log index) that
	 * reads use; 0 to read the present tree. */
	_Atomic uint64_t view;
	/* The inode at which paths start; 0 for RAFTFS_ROOT_INO. */
	_Atomic uint64_t root;
	/* If not NULL, all calls go through a mount, and the channel has no
	 * connection. `top` is then the directory that stands for the root. */
	struct broker_link *broker;
	uint64_t top;
	pthread_mutex_t opening; /* one OPEN_SESSION at a time */
	bool keeper_started;	 /* protected by `opening` */
	pthread_t keeper;
	int stop_fd;	/* eventfd that stops the keeper thread */
	uint32_t flags; /* enum SessionFlag, for every new session */
	/* The timeout that new sessions ask for: a session ends if it is not
	 * renewed for this long. 0 for the cluster's default. */
	int64_t wanted_life_ns;
	/* A hook for periodic work, which the keeper thread calls twice a
	 * second. May be NULL. */
	void (*_Atomic turn)(struct raftfs *fs);
	struct keep *keep; /* private to keep.c */
	/* A mount's hooks around calls and new sessions. Set them before any
	 * call. Each function may be NULL. */
	struct session_guard guard;
	struct session_reading reading;
	/* Cluster time (as in file timestamps) minus this host's
	 * CLOCK_MONOTONIC_RAW, according to the last answer to a change. */
	_Atomic int64_t file_offset_ns;
	/* Where the session is recorded for the mount's next process; NULL if
	 * the client is not a mount. */
	struct succession *succession;
	/* While guard.before_session() runs, this is the call that has opened
	 * the new session. Otherwise it is NULL. */
	struct call *opened;
	/* A session that was opened, but that guard.before_session() has
	 * refused; 0 if there is none. */
	uint64_t abandoned;
	/* The next three are sent in the FileRequest fields of the same names.
	 * `mounted`: the client is a mount. kernel_checked: its kernel has
	 * checked the caller's permissions. is_auxiliary: this is a second
	 * connection of a client. Set them before any call. */
	bool mounted;
	bool kernel_checked;
	bool is_auxiliary;
	/* The client sends many files, so the node may sync its large writes
	 * together (FileRequest.shares_syncs). It may be set at any time. */
	_Atomic bool shares_syncs;
	/* Shown by `raftfs sessions`. Borrowed; NULL unless the client is a
	 * mount. */
	const char *mount_point;
	const char *_Atomic mount_options;
};

/* Returns a copy of the handle in which each call has the time limit limit_ns.
 */
static inline struct raftfs session_within(const struct raftfs *fs,
					   int64_t limit_ns)
{
	struct raftfs brief = *fs;

	brief.limit_ns = limit_ns;
	return brief;
}

/* Returns a copy of the handle whose reads do not wait for a lapsed delegation,
 * and so may lack its unsent changes (H26). No program may see the answers. */
static inline struct raftfs session_past_guards(const struct raftfs *fs)
{
	struct raftfs passing = *fs;

	passing.accepts_old = DISTRIBUTED_FS__OLD_STATE__OLD_ALWAYS;
	return passing;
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

/* Like raftfs_open(), for mounts and volume drivers. If `where` is the
 * configuration of a node, the client continues through another node while that
 * node is not healthy (guest.h). */
RFS_MUST_USE enum rfs_err open_with_failover(const char *where,
					     struct raftfs **fs);

/* Opens another client with the nodes, key and cluster of a mount's client,
 * which must outlive it. `where` is the mount's source. A request that names a
 * caller (asker_name()) has only that user's rights, also on a node. The client
 * keeps no tickets; each request must bring its own. */
RFS_MUST_USE enum rfs_err open_for_callers(struct raftfs *mount_fs,
					   const char *where,
					   struct raftfs **fs);

/* Opens a client that makes its calls through a mount (broker_call.h). It is
 * like a remote client whose export is the directory at `point`. That directory
 * has the plain path `dir` in the cluster, where "" is the root. The client
 * owns `fd`, an open directory of the mount. fs->asker gets the ids by which
 * the mount knows this process. limit_ns is the time limit of calls. Returns
 * NOTSUP if the mount cannot do this; see raftfs_reason(). */
RFS_MUST_USE enum rfs_err open_through_mount(const char *point, int fd,
					     const char *dir, bool changes,
					     int64_t limit_ns,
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
	return fs->shared->channel.endpoints.tls != NULL ||
	       fs->shared->broker != NULL;
}

/* Returns the path in the cluster of the directory that is exported to this
 * remote client. Returns "" if the client runs on a node. */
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

/* Estimates the present cluster time, which file timestamps use. It serves a
 * client that cannot read the time from a node's shared memory. The result may
 * lag by the duration of the client's last change, but is not earlier than that
 * change. Returns 0 if the time is unknown. */
int64_t session_file_ns(const struct raftfs *fs);

/* Sets the error text that raftfs_reason() returns in this thread. */
void session_set_reason(const char *reason);

/* Returns the session in use. If there is none, it opens one, and returns 0 if
 * it has not succeeded by the deadline. In any case it starts the thread that
 * renews sessions. */
uint64_t session_ensure(struct raftfs *fs, int64_t deadline_ns);

/* Sets *session to the session in use. Opens a session first if there is none.
 */
RFS_MUST_USE enum rfs_err session_open(struct raftfs *fs, uint64_t *session);

/* Copies the access rights of this remote client to *export. They can change
 * when the nodes reload their configuration. Returns false if the client has no
 * connection, so that the rights are unknown. */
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

/* Returns the highest log index that any answer to this client has carried. */
static inline uint64_t session_known_index(const struct raftfs *fs)
{
	return fs->shared->channel.inflight.known_index;
}

/* Gets the version of an inode from the cluster, without first sending the
 * changes that this client keeps back. */
RFS_MUST_USE enum rfs_err session_version(struct raftfs *fs, uint64_t ino,
					  uint64_t *version);

/* Call it while a new session replaces one that has ended. Sets *index to the
 * log index of the ended session's last command. The cluster may have forgotten
 * that index. *index is then that of the last command that was answered. */
RFS_MUST_USE enum rfs_err session_last_index(struct raftfs *fs,
					     uint64_t *index);

/* Asks the cluster to give a new session the locks that the expired session had
 * on a file. `lockcall` is a LOCKCALL_RECLAIM or LOCKCALL_RECLAIM_UNTOUCHED. An
 * error means that the outcome is unknown. */
RFS_MUST_USE enum rfs_err session_reclaim(struct raftfs *fs,
					  struct lockcall *lockcall);

/* These three move, get and set a file's fence, and are thread-safe. The fence
 * is the session that has the file's locks; changes of the file are valid only
 * in that session (core/fences.h). A `session` of 0 removes the fence. */
void session_move_fence(struct raftfs *fs, uint64_t ino, uint64_t session);
uint64_t session_file_fence(struct raftfs *fs, uint64_t ino);
RFS_MUST_USE enum rfs_err session_fence_file(struct raftfs *fs, uint64_t ino,
					     uint64_t session);

/* Like raftfs_session(), but never blocks: it returns 0 for a session that is
 * in doubt after a pause of the machine. */
uint64_t session_valid(struct raftfs *fs);

/* Returns the session in use if it was not renewed since a pause of the
 * machine, and 0 otherwise. Never blocks. */
uint64_t session_doubted(struct raftfs *fs);

/* Checks that `session` is still in use. It asks the cluster only if the
 * session was not renewed in time, or not since a pause. Returns NO_SESSION if
 * the session has ended. After other errors its state is unknown. */
RFS_MUST_USE enum rfs_err session_confirm(struct raftfs *fs, uint64_t session);

/* Checks that the locks that a mount took in `session` are still valid. If that
 * session has ended, a new one is opened, because it may get the locks back.
 * Errors are as for session_confirm(). */
RFS_MUST_USE enum rfs_err session_confirm_locks(struct raftfs *fs,
						uint64_t session);

/* Returns true if a later session has replaced `session`, and has not got back
 * all of its locks. Never blocks. */
bool session_is_superseded(struct raftfs *fs, uint64_t session);

/* Renews the session now. Returns NO_SESSION if it has ended; after other
 * errors its state is unknown. */
RFS_MUST_USE enum rfs_err session_renew(struct raftfs *fs, uint64_t session);

/* Returns the time of clock_boot_ns() before which the cluster does not end the
 * session, or 0 if the session is no longer in use. Never blocks. */
int64_t session_end_boot_ns(struct raftfs *fs, uint64_t session);

/* Renews the session more often from now on, so that it survives a longer
 * outage of the cluster. */
void session_renew_eagerly(struct raftfs *fs);

/* Runs a request that needs no sequence number: a read, or a request that
 * maintains the session. The caller sets the deadline. */
RFS_MUST_USE enum rfs_err session_run_plain(struct raftfs *fs,
					    struct call *call);

/* Tells the cluster which processes lock files or keep them open (OP_NOTES).
 * The cluster may have asked for this report, which can take several calls. In
 * the last call of such a report, roll_call is the log index of the cluster's
 * request; otherwise it is 0. */
RFS_MUST_USE enum rfs_err
session_send_notes(struct raftfs *fs, struct bytes notes, uint64_t roll_call);

/* Returns true, and sets raftfs_reason(), if the node's release is too old for
 * this client. It waits a second at most; later calls judge a silent node. */
bool session_node_is_too_old(struct raftfs *fs);

/* Tells the node at once that this client has no more unsent changes. A node
 * that is about to stop waits for this message. */
void session_flushed(struct raftfs *fs);

/* Makes the client talk to the leader, if the client knows several nodes. */
void session_prefer_leader(struct raftfs *fs);

/* Return the time limit for a call that starts now: the first as a duration,
 * the second as a deadline. */
int64_t session_limit_ns(const struct raftfs *fs);
int64_t session_deadline_ns(const struct raftfs *fs);
/* Gives a call the deadline of session_deadline_ns(). That deadline is extended
 * while the cluster waits for lagging nodes that it needs for a majority. It is
 * not extended if the program or session_within() has chosen the limit. */
void session_limit_call(const struct raftfs *fs, struct call *call);

/* Returns the total time for which nodes have made data wait for a slow object
 * store. Code that waits for calls with data adds the growth of this total to
 * its own time limit. */
int64_t session_slowed_ns(const struct raftfs *fs);

/* Runs one request to its end: opens a session if needed, sends, and resends.
 * The caller fills in call->request, sink and mutation; this function sets the
 * deadline. */
RFS_MUST_USE enum rfs_err session_run(struct raftfs *fs, struct call *call);

/* session_run() in two halves: session_begin() starts the request, and
 * session_end() waits for its result. */
RFS_MUST_USE enum rfs_err session_begin(struct raftfs *fs, struct call *call);
RFS_MUST_USE enum rfs_err session_end(struct raftfs *fs, struct call *call);

/* Stops the keeper thread, and tries for a limited time to close the
 * session. */
void session_close(struct raftfs *fs);

#endif
