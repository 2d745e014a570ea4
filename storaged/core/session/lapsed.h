/*
 * Lets a mount send its changes after it has lost a directory delegation. The
 * delegation has then "lapsed": the cluster broke it, or its session ended
 * (rules H12 and H13, MOUNT.md).
 *
 * A lapsed delegation delays no reader. It delays writers only in the cases of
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

/*
 * The most lapsed delegations. The limit is low because each adds two or three
 * reads to every change in the cluster.
 */
#define LAPSED_MAX     256u
#define LAPSED_KEPT_NS (NS_PER_SEC * 7 * 24 * 3600)

struct lapsed {
	uint64_t number;
	uint64_t session; /* the session that took the delegation */
	uint64_t done;
	int64_t since_ts_ns;
	/*
	 * `done` counts the changes that were applied under the delegation. If
	 * the next change failed, this is its error, and no further changes are
	 * accepted. Otherwise it is OK.
	 */
	enum rfs_err failure;
	/* The label of `session`, padded with zeros. */
	uint8_t label[COMMAND_LABEL_MAX];
	/*
	 * True if another session's change to any of the inodes makes the
	 * cluster refuse all late changes.
	 */
	bool is_whole;
	/*
	 * The session whose late changes other writers must wait for; it may
	 * have ended. 0 if writers never wait for this delegation.
	 */
	uint64_t guardian;
	bool admits_removals;
	/*
	 * Cluster time at which the delegation began; 0 if it was not recorded.
	 */
	int64_t began_file_ns;
};

/*
 * Turns a delegation that is being broken into a lapsed one, by replacing its
 * struct hold with a struct lapsed. Its session must still exist.
 */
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

/*
 * Finds a delegation under which `session` may send changes late. The
 * delegation must have lapsed (been broken) or be able to lapse, and `session`
 * must have the same label as its holder.
 */
RFS_MUST_USE bool lapsed_find(struct kv *kv, uint64_t number, uint64_t session,
			      struct lapsed *lapsed);

/*
 * The range of cluster time to which the file times in a remote client's
 * delegated changes are clamped (X8). It reaches from the start of the
 * delegation to now, with a margin for the error of the client's clock. A
 * delegation whose start is not recorded counts as having begun
 * LAPSED_UNKNOWN_AGE_NS ago.
 */
#define LAPSED_TIME_MARGIN_NS (60 * NS_PER_SEC)
#define LAPSED_UNKNOWN_AGE_NS (540 * NS_PER_SEC)
struct lapsed_times {
	int64_t earliest_ns, latest_ns;
};

/*
 * Returns the allowed range of file times for the delegation `number`, whether
 * it is intact or broken.
 */
struct lapsed_times lapsed_times_of(struct kv *kv, uint64_t number,
				    int64_t now_file_ns);

/* Returns true if changes of other sessions must wait for the delegation
 * now. */
RFS_MUST_USE bool lapsed_guards(struct kv *kv, const struct lapsed *lapsed);

/*
 * Returns true if the command is a removal that need not wait for this broken
 * delegation, because the cluster is full (H22).
 */
RFS_MUST_USE bool lapsed_lets_remove(const struct lapsed *lapsed,
				     const struct command *command);

/*
 * Advances *lapsed to the next broken delegation that a new snapshot must
 * report, because the snapshot may lack its unsent changes (H23). Start with
 * number 0. Returns false at the end.
 */
RFS_MUST_USE bool lapsed_next_unsent(struct kv *kv, int64_t now_ts_ns,
				     struct lapsed *lapsed);

/* Returns the session that is expected to send the remaining changes. */
static inline uint64_t lapsed_sender(const struct lapsed *lapsed)
{
	return lapsed->guardian != 0 ? lapsed->guardian : lapsed->session;
}

/*
 * The existing inodes that a command may change; unused elements are 0. The
 * last two are the directories in which the command changes names.
 */
#define LAPSED_SUBJECTS	     4u
#define LAPSED_FILE_SUBJECTS 2u
struct lapsed_subjects {
	uint64_t inos[LAPSED_SUBJECTS];
};

/*
 * These record changes to the inodes of broken delegations. Call
 * lapsed_subjects_of() before a->command runs, and lapsed_note_change() after
 * it has succeeded.
 */
struct lapsed_subjects lapsed_subjects_of(const struct apply *a);
void lapsed_note_change(struct apply *a,
			const struct lapsed_subjects *subjects);

/*
 * Records that a->command conflicts with the delegation `number`, which must
 * have is_whole and may still be intact. The cluster then refuses all changes
 * that the holder sends after losing the delegation. Set is_excused if the
 * command should have waited for the delegation but could not. An excused
 * conflict has no effect while the session that is to send those changes
 * (lapsed.guardian) exists.
 */
void lapsed_spoil(struct apply *a, uint64_t number, bool is_excused);

/*
 * For a delegation with is_whole: returns true if another session has changed
 * one of its inodes since it was broken.
 */
RFS_MUST_USE bool lapsed_is_spoiled(const struct apply *a,
				    const struct lapsed *lapsed);

/*
 * Returns HELD if a->command writes to a file in a broken delegation of its own
 * session. The mount must first learn that the delegation is broken, and then
 * fail further calls or return the delegation.
 */
RFS_MUST_USE enum rfs_err lapsed_admit_write(const struct apply *a);

/* For a delegation without is_whole: returns true if another session has
 * changed a file that a->command changes. */
RFS_MUST_USE bool lapsed_conflicts(const struct apply *a, uint64_t number);

/*
 * Ends the lapsed (broken) delegations whose `session` or `guardian` is this
 * session, so that they accept no more late changes.
 */
void lapsed_drop_session(struct apply *a, uint64_t session);

#endif
