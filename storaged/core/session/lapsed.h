/* Lets a mount send its changes after it has lost a directory delegation. The
 * delegation has then "lapsed": the cluster broke it, or its session ended
 * (rules H12 and H13, MOUNT.md).
 *
 * A lapsed delegation delays readers and writers only in the cases of
 * guards.h, where it "guards" its inodes. It keeps its inode numbers and its
 * count of applied changes. It records whether another session changes any of
 * these inodes. Until that happens, the mount may send its remaining changes in
 * "late batches" (batch.h). It may do so from any session with the same label
 * (client name).
 *
 * Without the flag HOLD_WHOLE, conflicts are recorded for each inode, and only
 * the changes of such an inode are refused. Logs of earlier releases need that
 * rule.
 *
 * A lapsed delegation ends when it is returned, after LAPSED_KEPT_NS, or to
 * make room for another. The last two reasons do not end a delegation that
 * guards.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LAPSED_H
#define RAFTFS_STORAGED_CORE_SESSION_LAPSED_H

#include "common/units.h"
#include "storaged/core/session/hold_records.h"

/* The most lapsed delegations. The limit is low because each adds two or three
 * reads to every change in the cluster. */
#define LAPSED_MAX     256u
#define LAPSED_KEPT_NS (NS_PER_SEC * 7 * 24 * 3600)

struct lapsed {
	uint64_t number;
	uint64_t session; /* the session that took the delegation */
	uint64_t done;
	int64_t since_ts_ns;
	/* The error of the delegation's first failed change; OK if none has
	 * failed. That change follows the `done` changes that were applied.
	 * After a failure, no further changes are accepted. */
	enum rfs_err failure;
	/* The label of `session`, padded with zeros. */
	uint8_t label[COMMAND_LABEL_MAX];
	/* A mount may still send changes after it has lost its delegation. If
	 * is_whole is true, the cluster refuses all of them once another
	 * session has changed any of the delegation's inodes. */
	bool is_whole;
	/* After a mount has lost its delegation, other writers may have to wait
	 * until it has sent its remaining changes. This is the session that is
	 * to send them; it may have ended. It is 0 if writers never wait for
	 * this delegation. */
	uint64_t guardian;
	bool admits_removals;
	/* Cluster time at which the delegation began; 0 if it was not recorded.
	 */
	int64_t began_file_ns;
};

/* Turns a delegation that is being broken into a lapsed one, by replacing its
 * struct hold with a struct lapsed. Its session must still exist. */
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

/* Finds the delegation `number`, if `session` may send the changes that were
 * left when that delegation was broken. There are two conditions. The
 * delegation has lapsed (been broken), or is able to lapse. And `session` has
 * the same label (client name) as the delegation's holder. */
RFS_MUST_USE bool lapsed_find(struct kv *kv, uint64_t number, uint64_t session,
			      struct lapsed *lapsed);

/* A remote client chooses the file times of the changes that it makes under a
 * delegation. The cluster clamps those times to the range from the delegation's
 * start to now (X8). The range has a margin for the error of the client's
 * clock. A delegation whose start is not recorded counts as having begun
 * LAPSED_UNKNOWN_AGE_NS ago. */
#define LAPSED_TIME_MARGIN_NS (60 * NS_PER_SEC)
#define LAPSED_UNKNOWN_AGE_NS (540 * NS_PER_SEC)
struct lapsed_times {
	int64_t earliest_ns, latest_ns;
};

/* Returns the allowed range of file times for the delegation `number`, whether
 * it is intact or broken. */
struct lapsed_times lapsed_times_of(struct kv *kv, uint64_t number,
				    int64_t now_file_ns);

/* Returns true if other sessions must wait for the delegation now. */
RFS_MUST_USE bool lapsed_guards(struct kv *kv, const struct lapsed *lapsed);

/* Returns true if the command is a removal that need not wait for this broken
 * delegation, because the cluster is full (H22). */
RFS_MUST_USE bool lapsed_lets_remove(const struct lapsed *lapsed,
				     const struct command *command);

/* Advances *lapsed to the next broken delegation that a new snapshot must
 * report, because the snapshot may lack its unsent changes (H23). Start with
 * number 0. Returns false at the end. */
RFS_MUST_USE bool lapsed_next_unsent(struct kv *kv, int64_t now_ts_ns,
				     struct lapsed *lapsed);

/* Returns the session that is expected to send the remaining changes. */
static inline uint64_t lapsed_sender(const struct lapsed *lapsed)
{
	return lapsed->guardian != 0 ? lapsed->guardian : lapsed->session;
}

/* The existing inodes that a command may change; unused elements are 0. The
 * last two are the directories in which the command changes names. */
#define LAPSED_SUBJECTS	     4u
#define LAPSED_FILE_SUBJECTS 2u
struct lapsed_subjects {
	uint64_t inos[LAPSED_SUBJECTS];
};

/* These record changes to the inodes of broken delegations. Call
 * lapsed_subjects_of() before a->command runs, and lapsed_note_change() after
 * it has succeeded. */
struct lapsed_subjects lapsed_subjects_of(const struct apply *a);
void lapsed_note_change(struct apply *a,
			const struct lapsed_subjects *subjects);

/* Records that a->command conflicts with the delegation `number`. If the holder
 * loses that delegation, or has lost it, the cluster refuses all changes that
 * the holder sends afterwards. The delegation must have is_whole.
 *
 * Set is_excused if the command should have waited for the delegation but could
 * not. The holder's changes are then still accepted while their sending session
 * (lapsed.guardian) exists.
 */
void lapsed_spoil(struct apply *a, uint64_t number, bool is_excused);

/* For a delegation with is_whole: returns true if another session has changed
 * one of its inodes since it was broken. */
RFS_MUST_USE bool lapsed_is_spoiled(const struct apply *a,
				    const struct lapsed *lapsed);

/* Returns HELD if a->command writes to a file in a broken delegation of its own
 * session. The mount must first learn that the delegation is broken, and then
 * fail further calls or return the delegation. */
RFS_MUST_USE enum rfs_err lapsed_admit_write(const struct apply *a);

/* Returns true if a->command changes a file that another session has changed
 * since the delegation `number` was broken. Use it for delegations that record
 * conflicts for each inode (is_whole is false). */
RFS_MUST_USE bool lapsed_conflicts(const struct apply *a, uint64_t number);

/* Ends each lapsed (broken) delegation that this session held, or whose
 * remaining changes it was to send (`guardian`). The cluster then accepts no
 * more changes under those delegations. */
void lapsed_drop_session(struct apply *a, uint64_t session);

#endif
