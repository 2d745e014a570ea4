/* Directory delegations ("holds"): directories and files that only one session
 * may use.
 *
 * While it holds them, a client may change them without asking, answer its
 * programs at once, and send the commands later, many in one entry (batch.h).
 * So another session may read or change them only after a recall:
 *
 *	none -> held      HOLD (hold_dirs.h)
 *	held -> recalled  another session's command, or a RECALL for its read
 *	any  -> none      BATCH with HOLD_END, the end of the session, or
 *	                  silence for DELEGATIONS_SILENCE_NS after a recall
 *
 * In the last two cases, a hold from HOLD_LAPSING only lapses: lapsed.h. One
 * from HOLD_GUARDING then still makes changes wait: guards.h.
 *
 * A leased hold (HOLD_LEASED) also promises how long it lasts at least, so that
 * a holder that is cut off can stop in time: delegations_lease_ns().
 *
 * A command that waits for a hold is HELD, and proposed again under the same
 * seq.
 *
 * A hold is a set of inode numbers: directories, the files in them, and numbers
 * for new inodes. A recall is for all of it, because what the client did must
 * enter the log in order anyway. With quotas, a holder reserves room:
 * reservations.h.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_DELEGATIONS_H
#define RAFTFS_STORAGED_CORE_SESSION_DELEGATIONS_H

#include "common/oscillator.h"
#include "storaged/core/apply.h"

/* So many files one HOLD looks at, at most. */
#define DELEGATIONS_NAMES_MAX 1024u

/* The value of a HOLD that is LOCKED only by leases, which are recalled now. */
#define DELEGATIONS_LEASED 1u

/* A client has to know all names: with more of them a directory is not held.
 * HOLD_TREE can ask for more. */
#define DELEGATIONS_DIR_MAX 16384u

/* A hold with so many parts has saved far more than its recall costs. */
#define DELEGATIONS_PARTS_PAID 64u

/* A holder that is asked for its hold and sends nothing for so long, by log
 * time, has lost it. */
#define DELEGATIONS_SILENCE_NS INT64_C(12000000000)

/* A leased hold lasts longer than this after its holder has sent the entry that
 * made it, or a batch that was applied; by the holder's raw clock (H8). Log
 * time gives it DELEGATIONS_SILENCE_NS, and 7/8 of the lease of its session.
 * The rest is for the rates of clocks, and 0.1 s for the kernel's attributes.
 */
static inline int64_t delegations_lease_ns(int64_t session_ns)
{
	const int64_t limit_ns = session_ns < DELEGATIONS_SILENCE_NS
					 ? session_ns
					 : DELEGATIONS_SILENCE_NS;

	return oscillator_least_ns(limit_ns / 8 * 7) - INT64_C(100000000);
}

/* Before the first entry of another epoch. Log time may jump there, so for
 * leased holds the silence and the lease of the session begin anew. */
void delegations_enter_epoch(struct apply *a);

/* COMMAND_HOLD_NUMBERS and _RECALL: see command.h. */
enum rfs_err delegations_take_numbers(struct apply *a);
enum rfs_err delegations_recall(struct apply *a);

/* The objects of a read or change: inodes, and the meaning of names in them. 0
 * and empty: none. */
struct delegations_ask {
	uint64_t session;
	uint64_t ino;
	struct bytes name;
	uint64_t target;
	struct bytes target_name;
};
struct delegations_ask delegations_ask_of(const struct command *command);

/* The first of these inodes that another session holds; 0: none. *recalled: it
 * has been asked for it. */
RFS_MUST_USE uint64_t delegations_find(struct kv *kv,
				       const struct delegations_ask *ask,
				       bool *recalled);

/* Does another session hold any of these numbers? */
struct hold_run;
RFS_MUST_USE bool delegations_in_way(struct kv *kv, uint64_t session,
				     const struct hold_run *run);

/* The next directory delegation after *hold; start with number 0. */
struct hold;
RFS_MUST_USE bool delegations_next(struct kv *kv, struct hold *hold);

/* Is there any hold? One that has not ended, and began up to this index? */
RFS_MUST_USE bool delegations_any(struct kv *kv);
RFS_MUST_USE bool delegations_older(struct kv *kv, uint64_t index);

/* May the command go on? HELD: it concerns what another session holds or
 * leases, which is recalled now. Only while there are holds (meta.hold_count).
 */
RFS_MUST_USE enum rfs_err delegations_admit(struct apply *a);

/* The same for SET_QUOTA, which has no session and changes the ctime of its
 * directory. BUSY: that is leased. */
RFS_MUST_USE enum rfs_err delegations_admit_quota(struct apply *a);

/* BUSY: there are holds, which are recalled now. */
RFS_MUST_USE enum rfs_err delegations_need_none(struct apply *a);

/* Recall a hold that has not ended, whoever has it. */
void delegations_recall_one(struct apply *a, uint64_t hold);

/* Recall what other sessions hold in or above a lapsed hold. False: nothing. */
bool delegations_recall_within(struct apply *a, uint64_t lapsed);

/* Recall what the command's own session holds of the inode. False: nothing. */
bool delegations_recall_own(struct apply *a, uint64_t ino);

/* HOLD_LOST: the session does not have this hold any more. *done: the commands
 * that it has had. */
RFS_MUST_USE enum rfs_err delegations_check(struct kv *kv, uint64_t hold,
					    uint64_t session, uint64_t *done);
void delegations_did(struct apply *a, uint64_t hold, uint64_t done);

/* Is the inode part of the hold? */
RFS_MUST_USE bool delegations_have(struct kv *kv, uint64_t hold, uint64_t ino);

/* Is the number from HOLD_UNUSED, and has no inode had it yet? Numbers are used
 * in ascending order: those that were skipped may count as used. */
RFS_MUST_USE bool delegations_is_unused(struct kv *kv, uint64_t hold,
					uint64_t ino);
void delegations_use(struct apply *a, uint64_t hold, uint64_t ino);

void delegations_end(struct apply *a, uint64_t hold);
/* Let the hold lapse now, unless it has. */
void delegations_break(struct apply *a, uint64_t hold);
/* A part of a batch has failed: the hold takes no more. A leased one keeps
 * others away as before, because its holder may not hear of this. */
void delegations_fail(struct apply *a, uint64_t hold);
/* End the hold if this session has it, also one that has failed. */
void delegations_give_back(struct apply *a, uint64_t hold, uint64_t session);
void delegations_end_session(struct apply *a, uint64_t session);

/* The hold that this session is to return, and the inode that somebody wants
 * (0: any). A lapsed one that it guards counts too. 0: none. */
RFS_MUST_USE uint64_t delegations_recalled(struct kv *kv, uint64_t session,
					   uint64_t *wanted);

/* Before a session is ended early. Its mount may still answer from what it has
 * (H8, Q6), so its delegations are recalled, and end as those of a silent
 * holder do. True: one of them has directories. */
bool delegations_fence(struct apply *a, uint64_t session);

#endif
