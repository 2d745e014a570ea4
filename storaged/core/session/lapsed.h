/* Lapsed delegations: those that were broken, or whose session has ended, while
 * their holder may still have changes to send (rules H12 and H13, MOUNT.md).
 *
 * A lapsed delegation delays no reader, and delays writers only while it guards
 * (guards.h). It keeps its inode numbers and its count of parts, and it records
 * whether another session changes any of these inodes. As long as no other
 * session does, any session with the holder's label may send the remaining
 * parts in late batches (batch.h).
 *
 * A delegation without the trait HOLD_WHOLE records changes for each inode, and
 * refuses only the parts that change such an inode. Logs of earlier releases
 * need that rule.
 *
 * A lapsed delegation ends when it is returned, after LAPSED_KEPT_NS, or to
 * make room for another. The last two reasons do not end a delegation that
 * guards.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LAPSED_H
#define RAFTFS_STORAGED_CORE_SESSION_LAPSED_H

#include "common/units.h"
#include "storaged/core/session/hold_records.h"

/* Each lapsed delegation adds two or three reads to every change in the
 * cluster. */
#define LAPSED_MAX     256u
#define LAPSED_KEPT_NS (NS_PER_SEC * 7 * 24 * 3600)

struct lapsed {
	uint64_t number;
	uint64_t session; /* the session that took the delegation */
	uint64_t done;
	int64_t since_ts_ns;
	/* If not OK, the error of part number `done`. No further parts are
	 * accepted. */
	enum rfs_err failure;
	/* The label of `session`, padded with zeros. */
	uint8_t label[COMMAND_LABEL_MAX];
	bool is_whole; /* as in struct hold */
	/* The session for which the delegation guards, which may have ended; 0
	 * if the delegation never guards. */
	uint64_t guardian;
	bool admits_removals;
	int64_t began_file_ns; /* as in struct hold */
};

/* Makes a delegation lapse, by replacing its hold record. Its session must
 * still exist. */
void lapsed_begin(struct apply *a, const struct hold *hold);
void lapsed_save(struct apply *a, const struct lapsed *lapsed);

/* Removes the record of a lapse, if there is one. Call it when a delegation has
 * ended. */
void lapsed_forget(struct apply *a, uint64_t number);

/* Ends at most one lapsed delegation that is older than LAPSED_KEPT_NS. */
void lapsed_reap(struct apply *a);

/* Replaces *lapsed with the next lapsed delegation by number; start with number
 * 0. Returns false at the end. */
RFS_MUST_USE bool lapsed_next(struct kv *kv, struct lapsed *lapsed);

/* Finds the delegation with this number if it has lapsed or can lapse, and if
 * `session` has its holder's label and so may continue it. */
RFS_MUST_USE bool lapsed_find(struct kv *kv, uint64_t number, uint64_t session,
			      struct lapsed *lapsed);

/* The range of cluster time to which the times in a remote client's parts are
 * clamped (X8). It reaches from the start of the delegation to now, with a
 * margin for the error of the client's clock. A delegation whose start is not
 * recorded counts as having begun LAPSED_UNKNOWN_AGE_NS ago. */
#define LAPSED_TIME_MARGIN_NS (60 * NS_PER_SEC)
#define LAPSED_UNKNOWN_AGE_NS (540 * NS_PER_SEC)
struct lapsed_times {
	int64_t earliest_ns, latest_ns;
};

/* The delegation need not have lapsed. */
struct lapsed_times lapsed_times_of(struct kv *kv, uint64_t number,
				    int64_t now_file_ns);

/* Returns true if changes of other sessions must wait for the delegation
 * now. */
RFS_MUST_USE bool lapsed_guards(struct kv *kv, const struct lapsed *lapsed);

/* Returns true if the command is a removal that may pass this guard, because
 * the cluster is full (H22). */
RFS_MUST_USE bool lapsed_lets_remove(const struct lapsed *lapsed,
				     const struct command *command);

/* Like lapsed_next(), but finds only delegations that a snapshot must report,
 * because it may lack their changes (H23). */
RFS_MUST_USE bool lapsed_next_unsent(struct kv *kv, int64_t now_ts_ns,
				     struct lapsed *lapsed);

/* Returns the session that is expected to send the remaining changes. */
static inline uint64_t lapsed_sender(const struct lapsed *lapsed)
{
	return lapsed->guardian != 0 ? lapsed->guardian : lapsed->session;
}

/* The existing inodes that a command may change; unused places are 0. The last
 * two are the directories in which the command changes names. */
#define LAPSED_SUBJECTS	     4u
#define LAPSED_FILE_SUBJECTS 2u
struct lapsed_subjects {
	uint64_t inos[LAPSED_SUBJECTS];
};

/* Call lapsed_subjects_of() before a->command runs, and lapsed_note_change()
 * after it has succeeded. */
struct lapsed_subjects lapsed_subjects_of(const struct apply *a);
void lapsed_note_change(struct apply *a,
			const struct lapsed_subjects *subjects);

/* For a delegation with is_whole: records a->command as another session's
 * change, which refuses all late batches. The delegation need not have lapsed
 * yet. is_excused is for a change that could not wait for a guard; it counts
 * only once the guardian has ended. */
void lapsed_spoil(struct apply *a, uint64_t number, bool is_excused);

/* For a delegation with is_whole: returns true if another session has changed
 * one of its inodes since the lapse. */
RFS_MUST_USE bool lapsed_is_spoiled(const struct apply *a,
				    const struct lapsed *lapsed);

/* Returns HELD if a->command writes to a file of a lapsed delegation of its own
 * session. The holder must first learn of the lapse, and then stop or return
 * the delegation. */
RFS_MUST_USE enum rfs_err lapsed_admit_write(const struct apply *a);

/* For a delegation without is_whole: returns true if another session has
 * changed a file that a->command changes. */
RFS_MUST_USE bool lapsed_conflicts(const struct apply *a, uint64_t number);

/* Ends the lapsed delegations that this session took or guards, so that they
 * accept no more late batches. */
void lapsed_drop_session(struct apply *a, uint64_t session);

#endif
