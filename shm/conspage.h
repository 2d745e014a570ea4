/* The consensus page: who leads, how far the log is committed, and until when
 * this node may answer reads by itself.
 *
 * raftd is the only writer of the body (seqlock as in shm/clockpage.h). The
 * supervisor writes one field of the head, `revoked`, once it has reaped raftd.
 *
 * Lease check (CONSENSUS.md G3, L4): read this page, then the clock page,
 * both BEFORE reading any state:
 *	lease_valid && !revoked && !superseded
 *	&& raw now < lease_until_raw_ns
 *	&& clock page's disruptions == lease_disruptions
 *	&& the machine was not suspended since lease_slept_ns (checked last)
 *	&& (applied >= conspage_read_index()
 *	    || no command in (applied, conspage_read_index()] can change the
 *	       answer)
 * The leader and, by a reader lease, the other nodes follow the same check; only
 * the read index differs. Commands behind it may be committed elsewhere before
 * this node knows. They are the same for as long as the page shows this term.
 * raftd sends them to storaged as soon as it has them (LocalCommitted in
 * proto/local.proto). A reader that does not have all of them, of exactly this
 * term, waits until they are applied.
 * A pause between check and answer is harmless: the read linearizes at the
 * check. A pause before the check fails it. A suspend stops the raw clock, so
 * by that clock an expired lease still looks valid. lease_slept_ns shows the
 * suspend to readers at once, before any daemon has noticed it.
 */
#ifndef RAFTFS_SHM_CONSPAGE_H
#define RAFTFS_SHM_CONSPAGE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "shm/page.h"

#define CONSPAGE_MAGIC     0x5246534cu /* "RFSL" */
#define CONSPAGE_VERSION   3u
#define CONSPAGE_RETRY_MAX 64

/* Older readers take any hint for the first one, and only poll faster. */
#define CONSPAGE_HINT_CLIENTS	  1u
#define CONSPAGE_HINT_CATCHING_UP 2u

enum conspage_role {
	CONSPAGE_FOLLOWER = 0,
	CONSPAGE_PRECANDIDATE = 1,
	CONSPAGE_CANDIDATE = 2,
	CONSPAGE_LEADER = 3,
};

struct cons_sample {
	uint64_t term;
	uint32_t node;
	enum conspage_role role;
	uint32_t leader; /* node id; 0: unknown */
	bool lease_valid;
	uint32_t lease_disruptions;
	int64_t lease_until_raw_ns;
	int64_t lease_slept_ns; /* clock_slept_ns() when it was computed */
	uint64_t commit_index;
	uint64_t last_index; /* received: on a leader the end of its log, else the
			      * last entry known to agree with the leader's */
	uint64_t limbo_index; /* 0: nothing in limbo; else above commit_index */
	int64_t lease_ns; /* how long leases last: D at commit_index */
	uint64_t epoch; /* timeline in force; 0: none yet */
	/* Leader only: the epoch's first instant on its raw clock and on the
	 * cluster's. From these its own timesyncd publishes the timeline. */
	int64_t epoch_raw_ns;
	int64_t epoch_ts_ns;
	/* Leader only: wall clocks have moved the epoch's start ahead by this
	 * much, at a cold start. */
	int64_t epoch_guessed_ns;
	uint64_t incarnation; /* of this raftd: changes at every start */
	bool has_clients; /* of late; timesyncd then polls faster */
	uint32_t budget_bytes_per_sec; /* struct raft_budget; below 2^31 */
	bool budget_slows_writers;
	bool catching_up; /* commits wait for a majority that makes progress */
};

struct conspage {
	struct page_head head;
	/* offset 64 */
	_Atomic uint32_t seq;
	_Atomic uint32_t role;
	_Atomic uint64_t term;
	_Atomic uint32_t node;
	_Atomic uint32_t leader;
	_Atomic uint32_t lease_valid;
	_Atomic uint32_t lease_disruptions;
	_Atomic int64_t lease_until_raw_ns;
	_Atomic uint64_t commit_index;
	_Atomic uint64_t last_index;
	_Atomic uint64_t epoch;
	/* offset 128 */
	_Atomic int64_t epoch_raw_ns;
	_Atomic int64_t epoch_ts_ns;
	_Atomic uint64_t incarnation;
	_Atomic uint64_t limbo_index;
	_Atomic int64_t lease_ns;
	_Atomic int64_t lease_slept_ns;
	_Atomic uint32_t hints; /* CONSPAGE_HINT_* */
	_Atomic uint32_t budget; /* twice the rate, plus 1 if it slows writers */
	_Atomic int64_t epoch_guessed_ns;
} __attribute__((aligned(64)));

_Static_assert(sizeof(struct conspage) == 192, "three cache lines");
_Static_assert(offsetof(struct conspage, term) == 72, "layout v3");
_Static_assert(offsetof(struct conspage, lease_until_raw_ns) == 96,
	       "layout v3");
_Static_assert(offsetof(struct conspage, epoch_raw_ns) == 128, "layout v3");
_Static_assert(offsetof(struct conspage, limbo_index) == 152, "layout v3");
_Static_assert(offsetof(struct conspage, lease_ns) == 160, "layout v3");
_Static_assert(offsetof(struct conspage, lease_slept_ns) == 168, "layout v3");

/* As clockpage_read(); also RFS_ERR_STALE when the page is revoked or
 * superseded: its writer is gone, nothing in it may be relied on. */
RFS_MUST_USE enum rfs_err conspage_read(const struct conspage *page,
					struct cons_sample *sample);

/* The last log entry that may matter to a read by the lease shown here.
 *   leader      the last committed one; while it reads by an earlier leader's
 *		 lease, the last one that it inherited (G4)
 *   other node  the last one received: the leader lets nobody see an entry
 *		 before every node with a reader lease has it (L2, L4) */
static inline uint64_t conspage_read_index(const struct cons_sample *sample)
{
	if (sample->role != CONSPAGE_LEADER)
		return sample->last_index;
	return sample->limbo_index > sample->commit_index ?
		       sample->limbo_index :
		       sample->commit_index;
}

/* Writer process only; one thread; never fails. */
void conspage_write(struct conspage *page, const struct cons_sample *sample);

/* Supervisor only, after waitpid() returned raftd: no thread of it can run. */
void conspage_revoke(struct conspage *page);

#endif
