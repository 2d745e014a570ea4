/* The writes that the mounts of cache_queue.h have accepted, compared with the
 * log.
 *
 *	exactly-once	no write is committed twice. Only a write at an offset
 *			may be repeated after an unknown outcome (Q8, P7)
 *	write-order	no write overtakes one that conflicts with it (Q3)
 *	silent-loss	a write leaves the cache committed or reported (Q8, P7)
 *	needless-loss	each reported loss has a cause (Q8, Q9)
 *	needless-stop	a refusal would not stop a mount with -o commit (F50)
 *	missed-stop	each other loss would (F50)
 *	needless-doubt	no time-out, crash or expired session leaves an outcome
 *			unknown (F34, P7)
 *	fenced		a write under a lock stays in its session (Q9)
 *	overtaken	no write enters a new session if another client has
 *			changed its file since the mount's last contact (Q9)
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
	/* The session of the writer's lock; 0 if the writer has no lock. */
	uint64_t lock_session;
	/* The latest log index that the mount knew when it accepted the write
	 * (client/mount/core/resend.h). */
	uint64_t known_index;

	struct cache_write *prev, *next;
	uint32_t number;
	/* The end of the log when the mount accepted the write. */
	uint64_t accepted_index;
	uint64_t committed_index; /* 0 until the write is committed */
	/* The write must not be committed in this session or a later one,
	 * because another client has changed the file. 0 if there is no such
	 * limit. */
	uint64_t barred_session;
	/* True if an attempt has ended with an unknown outcome, for a valid
	 * reason. */
	bool is_unknown;
	bool is_refused; /* a node's disk has refused it */
	bool may_be_overtaken;
	bool has_ended;
};

/* Zero it at first, except for `truth`. */
struct cache_history {
	struct cache_truth *truth;
	uint64_t inos[CACHE_HISTORY_FILES];
	bool is_closed; /* programs write no more */

	struct cache_write *writes; /* oldest first */
	uint32_t write_count;
	struct cache_session *sessions; /* newest first */
};

/* Call it after each entry of the log. */
void cache_history_applied(struct cache_history *history,
			   const struct machine_result *result);

/* *write must stay valid until the end of the run. */
void cache_history_accepted(struct cache_history *history,
			    struct cache_write *write);

/* Call it when a command or a probe for this write is sent, and when the call
 * is DONE. */
void cache_history_watch(struct cache_history *history,
			 struct cache_write *write, const struct call *call);

/* Call it when the mount has read a file's version after the end of its session
 * `ended`. */
void cache_history_compared(struct cache_history *history, uint32_t mount,
			    uint32_t file, uint64_t ended);

/* Call it when the mount begins to use a session. `ended` is its previous
 * session, or 0. */
void cache_history_opened(struct cache_history *history, uint32_t mount,
			  uint64_t ended, uint64_t session);

/* The write leaves the cache. An error is reported as a loss, which may stop a
 * mount with -o commit. */
void cache_history_ended(struct cache_history *history,
			 struct cache_write *write, enum rfs_err err,
			 bool stops_mount);

bool cache_history_conflict(const struct cache_write *a,
			    const struct cache_write *b);

#endif
