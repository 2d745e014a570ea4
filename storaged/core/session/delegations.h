/* Directory delegations ("holds"): directories and files that only one session
 * may use.
 *
 * The holder may change these inodes without asking the cluster. It answers its
 * programs at once, and sends the commands later, many in one entry (batch.h).
 * So another session may read or change the inodes only after a recall. The
 * states of a hold:
 *
 *	none -> held      HOLD (hold_dirs.h)
 *	held -> recalled  another session's command, or a RECALL for its read
 *	any  -> none      BATCH with HOLD_END, the end of the session, or
 *	                  silence for DELEGATIONS_SILENCE_NS after a recall
 *
 * In the last two cases, a hold with the trait HOLD_LAPSING does not end but
 * lapses, so that its holder can still send its changes (lapsed.h). A lapsed
 * hold with HOLD_GUARDING also makes changes of other sessions wait (guards.h).
 *
 * A leased hold (HOLD_LEASED) has a guaranteed minimum duration,
 * delegations_lease_ns(). So a holder that is cut off can stop using it in
 * time.
 *
 * A command that waits for a hold gets the result HELD, and is proposed again
 * with the same sequence number.
 *
 * A hold is a set of inode numbers: directories, the files in them, and numbers
 * for new inodes. A recall concerns the whole set, because the client's changes
 * must enter the log in order anyway. With quotas, a holder reserves room:
 * reservations.h.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_DELEGATIONS_H
#define RAFTFS_STORAGED_CORE_SESSION_DELEGATIONS_H

#include "common/oscillator.h"
#include "storaged/core/apply.h"

/* The most names of a directory that one HOLD command examines. */
#define DELEGATIONS_NAMES_MAX 1024u

/* The result's value if a HOLD gets LOCKED only because of leases. Those leases
 * have now been recalled. */
#define DELEGATIONS_LEASED 1u

/* A directory with more names is not delegated, because its holder must know
 * all of them. A command with HOLD_TREE can ask for a higher limit. */
#define DELEGATIONS_DIR_MAX 16384u

/* A hold that has carried this many changes has saved far more time than its
 * recall costs. */
#define DELEGATIONS_PARTS_PAID 64u

/* A holder loses a recalled hold if it sends nothing for this long, by log
 * time. */
#define DELEGATIONS_SILENCE_NS INT64_C(12000000000)

/* Returns how long a holder may count on a leased hold, by its raw clock (H8).
 * The time begins when the holder sends the command that makes the hold, or a
 * batch that is then applied. By log time, the cluster keeps the hold for
 * DELEGATIONS_SILENCE_NS or 7/8 of the session's life, session_ns, whichever is
 * shorter. The result leaves a margin for the rates of clocks, and 0.1 s for
 * attributes that the kernel caches. */
static inline int64_t delegations_lease_ns(int64_t session_ns)
{
	const int64_t limit_ns = session_ns < DELEGATIONS_SILENCE_NS
					 ? session_ns
					 : DELEGATIONS_SILENCE_NS;

	return oscillator_least_ns(limit_ns / 8 * 7) - INT64_C(100000000);
}

/* Call this before the first entry of a new epoch. Log time may jump there, so
 * leased holds restart their count of silence, and their sessions are
 * renewed. */
void delegations_enter_epoch(struct apply *a);

/* COMMAND_HOLD_NUMBERS and _RECALL: see command.h. */
enum rfs_err delegations_take_numbers(struct apply *a);
enum rfs_err delegations_recall(struct apply *a);

/* What a read or change concerns: up to two inodes, and a name in each. Unused
 * fields are 0 or empty. */
struct delegations_ask {
	uint64_t session;
	uint64_t ino;
	struct bytes name;
	uint64_t target;
	struct bytes target_name;
};
struct delegations_ask delegations_ask_of(const struct command *command);

/* Returns the first inode of the request that another session holds, or 0 if
 * there is none. If one is found, *recalled says whether its hold is recalled
 * already. */
RFS_MUST_USE uint64_t delegations_find(struct kv *kv,
				       const struct delegations_ask *ask,
				       bool *recalled);

/* Returns true if a session other than `session` holds an inode number of the
 * run. */
struct hold_run;
RFS_MUST_USE bool delegations_in_way(struct kv *kv, uint64_t session,
				     const struct hold_run *run);

/* Replaces *hold with the next directory delegation; start with number 0.
 * Returns false at the end. */
struct hold;
RFS_MUST_USE bool delegations_next(struct kv *kv, struct hold *hold);

/* delegations_any() returns true if any exclusive hold exists.
 * delegations_older() counts only holds that began at or before the log
 * index. */
RFS_MUST_USE bool delegations_any(struct kv *kv);
RFS_MUST_USE bool delegations_older(struct kv *kv, uint64_t index);

/* Returns OK if a->command may run. Returns HELD if it concerns an inode that
 * another session holds or leases, and recalls that hold or lease. Call it only
 * while meta.hold_count is not 0. */
RFS_MUST_USE enum rfs_err delegations_admit(struct apply *a);

/* Like delegations_admit(), for SET_QUOTA, which has no session and changes the
 * ctime of its directory. Returns BUSY if that directory is leased. */
RFS_MUST_USE enum rfs_err delegations_admit_quota(struct apply *a);

/* Returns OK if no other session has an exclusive hold. Otherwise recalls those
 * holds and returns BUSY. */
RFS_MUST_USE enum rfs_err delegations_need_none(struct apply *a);

/* Recall a hold that has not ended, whoever has it. */
void delegations_recall_one(struct apply *a, uint64_t hold);

/* Recalls the holds of other sessions that include an inode of the lapsed hold,
 * or a directory above it. Returns true if any such hold remains. */
bool delegations_recall_within(struct apply *a, uint64_t lapsed);

/* Recalls the directory delegations of the command's own session that include
 * the inode. Returns true if any such delegation remains. */
bool delegations_recall_own(struct apply *a, uint64_t ino);

/* Returns HOLD_LOST if the session no longer has this hold. Otherwise sets
 * *done to the number of commands that were applied under the hold. */
RFS_MUST_USE enum rfs_err delegations_check(struct kv *kv, uint64_t hold,
					    uint64_t session, uint64_t *done);
void delegations_did(struct apply *a, uint64_t hold, uint64_t done);

/* Is the inode part of the hold? */
RFS_MUST_USE bool delegations_have(struct kv *kv, uint64_t hold, uint64_t ino);

/* Returns true if HOLD_UNUSED gave the hold this inode number, and no inode has
 * had the number yet. Numbers are used in ascending order, so skipped numbers
 * may count as used. */
RFS_MUST_USE bool delegations_is_unused(struct kv *kv, uint64_t hold,
					uint64_t ino);
void delegations_use(struct apply *a, uint64_t hold, uint64_t ino);

void delegations_end(struct apply *a, uint64_t hold);
/* Takes the hold from its holder: it lapses if it can, and otherwise ends. Does
 * nothing to a hold that has lapsed already. */
void delegations_break(struct apply *a, uint64_t hold);
/* Call this when a part of a batch has failed; the hold then accepts no more
 * parts. A leased hold still keeps other sessions out, because its holder may
 * not hear of the failure. */
void delegations_fail(struct apply *a, uint64_t hold);
/* Ends the hold if this session has it, even if the hold has failed. */
void delegations_give_back(struct apply *a, uint64_t hold, uint64_t session);
void delegations_end_session(struct apply *a, uint64_t session);

/* Returns the number of a hold that this session must return, or 0 if there is
 * none. A lapsed hold that the session guards counts too. *wanted becomes the
 * inode that another session wants, or 0 for no particular inode. */
RFS_MUST_USE uint64_t delegations_recalled(struct kv *kv, uint64_t session,
					   uint64_t *wanted);

/* Call this before a session is ended by force. Its mount may still answer
 * programs from its own copy (H8, Q6). So its delegations do not end at once:
 * they are recalled, and end like those of a silent holder. Returns true if one
 * of them is a directory delegation. */
bool delegations_fence(struct apply *a, uint64_t session);

#endif
