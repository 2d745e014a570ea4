/* Delegations that were broken, or whose session has ended, while their holder
 * may still have changes to send (rules H12 and H13, MOUNT.md).
 *
 * A lapsed delegation keeps no reader away, and writers only while it guards
 * (guards.h). It keeps its inode numbers and its
 * count of parts, and it records whether another session changes any of these
 * inodes. Until then, any session with the holder's label may send the
 * remaining parts in late batches (batch.h).
 *
 * A delegation from an op before HOLD_WHOLE records changes for each inode, and
 * refuses only the parts that meet one. Logs of earlier releases need that
 * rule.
 *
 * It ends when it is returned, after LAPSED_KEPT_NS, or to make room. The last
 * two spare one that guards.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LAPSED_H
#define RAFTFS_STORAGED_CORE_SESSION_LAPSED_H

#include "common/units.h"
#include "storaged/core/session/hold_records.h"

/* Each one costs every change in the cluster two or three reads. */
#define LAPSED_MAX     256u
#define LAPSED_KEPT_NS (NS_PER_SEC * 7 * 24 * 3600)

struct lapsed {
	uint64_t number;
	uint64_t session; /* in which it was granted */
	uint64_t done;
	int64_t since_ts_ns;
	enum rfs_err failure; /* of part `done`: no more parts are taken */
	uint8_t label[COMMAND_LABEL_MAX]; /* of that session; the rest is 0 */
	bool is_whole;			  /* as in struct hold */
	uint64_t guardian; /* a session, which may have ended; 0: it never
			      guards */
	bool admits_removals;
	int64_t began_file_ns; /* as in struct hold */
};

/* Replaces the record of a delegation. Its session must still exist. */
void lapsed_begin(struct apply *a, const struct hold *hold);
void lapsed_save(struct apply *a, const struct lapsed *lapsed);

/* The delegation has ended. It need not have lapsed. */
void lapsed_forget(struct apply *a, uint64_t number);

/* Ends the first one if it is too old. */
void lapsed_reap(struct apply *a);

/* The one after *lapsed, by number; start with number 0. */
RFS_MUST_USE bool lapsed_next(struct kv *kv, struct lapsed *lapsed);

/* Finds a delegation that this session may continue: one that has lapsed, or
 * one that can lapse. */
RFS_MUST_USE bool lapsed_find(struct kv *kv, uint64_t number, uint64_t session,
			      struct lapsed *lapsed);

/* The times that a remote client's parts may have (X8), in file time. Its clock
 * may be off by the margin. A delegation whose start is not recorded counts as
 * having begun LAPSED_UNKNOWN_AGE_NS ago. */
#define LAPSED_TIME_MARGIN_NS (60 * NS_PER_SEC)
#define LAPSED_UNKNOWN_AGE_NS (540 * NS_PER_SEC)
struct lapsed_times {
	int64_t earliest_ns, latest_ns;
};

/* The delegation need not have lapsed. */
struct lapsed_times lapsed_times_of(struct kv *kv, uint64_t number,
				    int64_t now_file_ns);

/* Do changes of other sessions wait for it now? */
RFS_MUST_USE bool lapsed_guards(struct kv *kv, const struct lapsed *lapsed);

/* Is the command a removal that passes although it guards (H22)? */
RFS_MUST_USE bool lapsed_lets_remove(const struct lapsed *lapsed,
				     const struct command *command);

/* The next one after *lapsed whose changes a snapshot may lack (H23). */
RFS_MUST_USE bool lapsed_next_unsent(struct kv *kv, int64_t now_ts_ns,
				     struct lapsed *lapsed);

/* The session that is to send its changes. */
static inline uint64_t lapsed_sender(const struct lapsed *lapsed)
{
	return lapsed->guardian != 0 ? lapsed->guardian : lapsed->session;
}

/* The existing inodes that a command may change; 0: none. The last two are the
 * directories in which it changes names. */
#define LAPSED_SUBJECTS	     4u
#define LAPSED_FILE_SUBJECTS 2u
struct lapsed_subjects {
	uint64_t inos[LAPSED_SUBJECTS];
};

/* Call the first before a->command runs, and the second after its success. */
struct lapsed_subjects lapsed_subjects_of(const struct apply *a);
void lapsed_note_change(struct apply *a,
			const struct lapsed_subjects *subjects);

/* With is_whole: a->command counts as a change of the delegation, which need
 * not have lapsed yet. A change that could not wait for a guard is excused: it
 * counts only once the guardian has ended. */
void lapsed_spoil(struct apply *a, uint64_t number, bool is_excused);

/* With is_whole: has another session changed any inode since the lapse? */
RFS_MUST_USE bool lapsed_is_spoiled(const struct apply *a,
				    const struct lapsed *lapsed);

/* HELD: a->command writes to a file of a lapsed delegation of its own session.
 * The holder must first learn of the lapse, and then stop or return it. */
RFS_MUST_USE enum rfs_err lapsed_admit_write(const struct apply *a);

/* Without is_whole: has another session changed a file that a->command changes?
 */
RFS_MUST_USE bool lapsed_conflicts(const struct apply *a, uint64_t number);

/* The delegations of this session take no late batch any more. */
void lapsed_drop_session(struct apply *a, uint64_t session);

#endif
