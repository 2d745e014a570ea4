/* Records the writes that the simulated mounts of cache_queue.h have accepted
 * into their caches, and compares them with the cluster's log. It checks these
 * invariants:
 *
 *  exactly-once    No write is committed twice. Only a write at an offset may
 *                  be repeated after an unknown outcome (Q8, P7).
 *  write-order     No write overtakes one that conflicts with it (Q3).
 *  silent-loss     A write that leaves the cache is committed, or is reported
 *                  as lost (Q8, P7).
 *  needless-loss   Each reported loss has a cause (Q8, Q9).
 *  needless-stop   A write that the cluster refuses would not make a mount
 *                  with -o commit fail all further calls (F50).
 *  missed-stop     Each other loss would make such a mount fail (F50).
 *  needless-doubt  No time-out, crash or expired session leaves an outcome
 *                  unknown (F34, P7).
 *  fenced          A write under a lock is committed only in that lock's
 *                  session (Q9).
 *  overtaken       No write enters a new session if another client has changed
 *                  its file since the mount's last contact (Q9).
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_CACHE_HISTORY_H
#define RAFTFS_TESTS_SIM_CLIENT_CACHE_HISTORY_H

#include "client/lib/core/call.h"
#include "tests/sim/client/cache_truth.h"

#define CACHE_HISTORY_FILES 6u

struct cache_write {
	/* The mount sets the first group of fields, and zeroes the rest. */
	uint32_t mount, file;
	bool is_append;
	uint32_t cell;
	/* The session in which the writing program holds a file lock; 0 if it
	 * holds none. */
	uint64_t lock_session;
	/* The latest log index that the mount knew when it accepted the write
	 * (client/mount/core/resend.h). */
	uint64_t known_index;

	struct cache_write *prev, *next;
	uint32_t number;
	/* The last index of the cluster's log when the mount accepted the
	 * write. */
	uint64_t accepted_index;
	/* log index of the write's command; 0 until it is committed */
	uint64_t committed_index;
	/* If another client changes the file before the mount opens a new
	 * session, this write must not be committed any more. This is that new
	 * session; the ban also holds for all later sessions. 0 if there is no
	 * ban. */
	uint64_t barred_session;
	/* True if an attempt to send the write has ended with an unknown
	 * outcome, for a reason that the rules allow. */
	bool is_unknown;
	bool is_refused; /* a node's disk has refused the write's data */
	bool may_be_overtaken;
	bool has_ended;
};

/* Zero it at first, except for `truth`. */
struct cache_history {
	struct cache_truth *truth;
	uint64_t inos[CACHE_HISTORY_FILES];
	bool is_closed; /* the simulated programs have stopped writing */

	struct cache_write *writes; /* oldest first */
	uint32_t write_count;
	struct cache_session *sessions; /* newest first */
};

/* Call it after each log entry is applied, with the entry's result. */
void cache_history_applied(struct cache_history *history,
			   const struct machine_result *result);

/* Records that a mount has accepted *write from a program into its cache.
 * *write must stay valid until the end of the run. */
void cache_history_accepted(struct cache_history *history,
			    struct cache_write *write);

/* Lets the checker inspect the library call that carries this write. Call it
 * whenever the mount sends the write's command, or a probe that asks whether
 * the command took effect. Call it again when the call is DONE. */
void cache_history_watch(struct cache_history *history,
			 struct cache_write *write, const struct call *call);

/* Call it when the mount's session `ended` is over, and the mount has read the
 * file's version to see whether another client has changed it. */
void cache_history_compared(struct cache_history *history, uint32_t mount,
			    uint32_t file, uint64_t ended);

/* Call it when the mount begins to use a session. `ended` is its previous
 * session, or 0. */
void cache_history_opened(struct cache_history *history, uint32_t mount,
			  uint64_t ended, uint64_t session);

/* Records that the write has left the mount's cache. If `err` is not OK, the
 * mount reports the write as lost. A mount that delays its changes (option -o
 * commit) fails all further calls after some kinds of loss. stops_mount says
 * whether this loss is of such a kind. */
void cache_history_ended(struct cache_history *history,
			 struct cache_write *write, enum rfs_err err,
			 bool stops_mount);

bool cache_history_conflict(const struct cache_write *a,
			    const struct cache_write *b);

#endif
