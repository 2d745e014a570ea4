/* The consensus page: shared memory in which raftd publishes its Raft state. It
 * says who leads, how far the log is committed, and until when this node has a
 * lease to answer reads by itself.
 *
 * raftd is the only writer of the body, under a seqlock (shm/seqlock.h). The
 * supervisor writes one field of the head, `revoked`, once it has reaped raftd.
 *
 * To check the lease (CONSENSUS.md G3, L4), read this page and then timesyncd's
 * clock page, both BEFORE reading any file state. The lease holds if:
 *
 *	lease_valid && !revoked && !superseded
 *	&& raw now < lease_until_raw_ns
 *	&& clock page's disruptions == lease_disruptions
 *	&& the machine was not suspended since lease_slept_ns (checked last)
 *	&& it was not paused since the clock page's mark (checked last too)
 *	&& (applied >= conspage_read_index()
 *	    || no command in (applied, conspage_read_index()] can change the
 *	       answer)
 *
 * The leader and followers with a lease use the same check; only the read index
 * differs. Commands up to the read index may be committed elsewhere before this
 * node knows. These commands do not change for as long as the page shows this
 * term. raftd sends them to storaged as soon as it has them (LocalCommitted in
 * proto/local.proto). A reader that does not have all of them, of exactly this
 * term, waits until they are applied.
 *
 * A pause between the check and the answer is harmless, because the read
 * linearizes at the check. A pause before the check makes the check fail. A
 * suspend of the machine stops the raw clock, so by that clock an expired lease
 * still looks valid. lease_slept_ns shows the suspend to readers at once,
 * before any daemon has noticed it.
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

/* Bits of conspage.hints, which stand for has_clients and catching_up of struct
 * cons_sample. Older readers treat any nonzero value as CONSPAGE_HINT_CLIENTS.
 * That is harmless: they only poll the time more often. */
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
	uint32_t leader; /* the leader's node id; 0 if unknown */
	bool lease_valid;
	uint32_t lease_disruptions;
	int64_t lease_until_raw_ns;
	/* clock_suspended_ns() when the lease was computed */
	int64_t lease_slept_ns;
	uint64_t commit_index;
	/* On a leader, the end of its log. On other nodes, the last entry that
	 * is known to agree with the leader's log. */
	uint64_t last_index;
	/* A new leader may have entries of earlier leaders, and not know yet
	 * whether they are committed. This is the index of the last such entry,
	 * so it is above commit_index. 0 if there is no such entry. */
	uint64_t limbo_index;
	int64_t lease_ns; /* the duration of leases in force at commit_index */
	/* The epoch of the cluster's internal time scale: a period in which one
	 * node's raw clock defines that scale. 0 before the first epoch. */
	uint64_t epoch;
	/* Leader only: the instant at which the epoch began, on the leader's
	 * raw clock and on the cluster's internal time scale. From this pair,
	 * the leader's timesyncd computes the time that it publishes. */
	int64_t epoch_raw_ns;
	int64_t epoch_ts_ns;
	uint64_t incarnation; /* identifies this run of raftd */
	/* Clients were active recently, so timesyncd polls faster. */
	bool has_clients;
	/* The bytes per second that this node may add to the log (struct
	 * raft_budget). The limit lets a witness, a member without file data,
	 * receive the log in time over a slow link. Below 2^31; 0 means no
	 * limit. */
	uint32_t budget_bytes_per_sec;
	bool budget_slows_writers;
	/* True if commits are delayed because the nodes needed for a majority
	 * are behind, but are making progress. */
	bool catching_up;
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
	/* 2 * budget_bytes_per_sec + budget_slows_writers */
	_Atomic uint32_t budget;
	int64_t reserved_ns;
} __attribute__((aligned(64)));

_Static_assert(sizeof(struct conspage) == 192, "three cache lines");
_Static_assert(offsetof(struct conspage, term) == 72, "layout v3");
_Static_assert(offsetof(struct conspage, lease_until_raw_ns) == 96,
	       "layout v3");
_Static_assert(offsetof(struct conspage, epoch_raw_ns) == 128, "layout v3");
_Static_assert(offsetof(struct conspage, limbo_index) == 152, "layout v3");
_Static_assert(offsetof(struct conspage, lease_ns) == 160, "layout v3");
_Static_assert(offsetof(struct conspage, lease_slept_ns) == 168, "layout v3");

/* Copies one consistent sample out of the page, with the errors of
 * clockpage_read(). Also returns RFS_ERR_STALE if the page is revoked or
 * superseded: its writer is gone, and nothing in the page may be relied on. */
RFS_MUST_USE enum rfs_err conspage_read(const struct conspage *page,
					struct cons_sample *sample);

/* Returns the last log entry that a read must take into account if it relies on
 * the lease in `sample`.
 *
 * On the leader, this is the last committed entry. But a new leader may still
 * use the previous leader's lease. Then it is the last entry from earlier
 * leaders (G4).
 *
 * On another node, it is the last entry received. That suffices, because the
 * leader lets nobody see an entry before every follower with a lease has
 * received it (L2, L4).
 */
static inline uint64_t conspage_read_index(const struct cons_sample *sample)
{
	if (sample->role != CONSPAGE_LEADER)
		return sample->last_index;
	return sample->limbo_index > sample->commit_index ?
		       sample->limbo_index :
		       sample->commit_index;
}

/* Publishes a sample. Only one thread of the writer process may call it. It
 * never fails. */
void conspage_write(struct conspage *page, const struct cons_sample *sample);

/* Marks the page as invalid, because raftd has died. Only the supervisor calls
 * it, after waitpid() has returned raftd's pid, when no thread of raftd can run
 * any more. */
void conspage_revoke(struct conspage *page);

#endif
