/* Directory delegations ("holds"): directories and files that only one session
 * may use.
 *
 * The holder may change these inodes without asking the cluster. It answers its
 * programs at once, and sends the commands later, many in one entry (batch.h).
 * So another session may read or change the inodes only after a recall. The
 * states of a hold:
 *
 *	none -> held      HOLD (hold_dirs.h)
 *	held -> recalled  another session's command, or a recall for its read
 *	held -> shown     HOLD_TURN with HOLD_SHOWS: other sessions may read,
 *	                  and a recall by readers alone is over (H27)
 *	shown -> held     HOLD_TURN without that flag
 *	any  -> none      BATCH with HOLD_END, the end of the session, or
 *	                  silence for DELEGATIONS_SILENCE_NS after a recall
 *
 * In the last two cases, a hold with the trait HOLD_LAPSING does not end but
 * lapses, so that its holder can still send its changes (lapsed.h). A lapsed
 * hold with HOLD_GUARDING still makes other sessions wait (guards.h).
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

/* The most names of a directory that one COMMAND_HOLD, the request for a
 * delegation, examines. */
#define DELEGATIONS_NAMES_MAX 1024u

/* COMMAND_HOLD returns this in result.value, with the error LOCKED, if only the
 * leases of other sessions were in its way. The command has recalled those
 * leases. */
#define DELEGATIONS_LEASED 1u

/* A directory with more names is not delegated, because its holder must know
 * all of them. A command with HOLD_TREE can ask for a higher limit. */
#define DELEGATIONS_DIR_MAX 16384u

/* After this many changes, a delegation has paid off: it has saved far more
 * time than its recall costs. */
#define DELEGATIONS_PARTS_PAID 64u

/* A session loses a recalled delegation if it sends nothing for this long, by
 * log time. */
#define DELEGATIONS_SILENCE_NS INT64_C(12000000000)

/* A recall by readers becomes an ordinary recall if they ask again after the
 * holder has been silent for this long. */
#define DELEGATIONS_TURN_SILENCE_NS INT64_C(900000000)

/* Returns how long a mount may rely on a delegation with HOLD_LEASED, by the
 * mount's CLOCK_MONOTONIC_RAW (H8). The time begins when the mount sends the
 * command that makes the delegation, or a batch that is then applied.
 *
 * session_ns is the session's timeout. The cluster keeps the delegation for
 * DELEGATIONS_SILENCE_NS or 7/8 of session_ns, whichever is shorter, by log
 * time. The result leaves a margin for the rates of clocks, and 0.1 s for
 * attributes that the kernel caches.
 */
static inline int64_t delegations_lease_ns(int64_t session_ns)
{
	const int64_t limit_ns = session_ns < DELEGATIONS_SILENCE_NS
					 ? session_ns
					 : DELEGATIONS_SILENCE_NS;

	return oscillator_least_ns(limit_ns / 8 * 7) - INT64_C(100000000);
}

/* Call this before the first log entry of a new clock epoch, where log time may
 * jump. It restarts the timeout of each delegation with HOLD_LEASED, and renews
 * its session. So the jump cannot end them early. */
void delegations_enter_epoch(struct apply *a);

/* The first applies COMMAND_HOLD_NUMBERS, which gives a delegation numbers for
 * new inodes. The second applies COMMAND_RECALL, which asks other sessions to
 * return their delegations (command.h). */
enum rfs_err delegations_take_numbers(struct apply *a);
enum rfs_err delegations_recall(struct apply *a);

/* These apply COMMAND_RECALL_TO_READ and COMMAND_HOLD_TURN. */
enum rfs_err delegations_recall_to_read(struct apply *a);
enum rfs_err delegations_take_turn(struct apply *a);

/* Applies COMMAND_AWAIT_HOLDER. */
enum rfs_err delegations_note_reader(struct apply *a);

/* What a read or change concerns: up to two inodes, and a name in each. Unused
 * fields are 0 or empty. */
struct delegations_ask {
	uint64_t session;
	uint64_t ino;
	struct bytes name;
	uint64_t target;
	struct bytes target_name;
	bool only_reads; /* then a shown delegation is not in the way */
};
struct delegations_ask delegations_ask_of(const struct command *command);

/* Another session's delegation, for which a request must wait. */
struct delegations_obstacle {
	uint64_t ino; /* the first inode of the request that it includes */
	/* The holder's session if the wait has no time limit, because the
	 * delegation guards its inodes (guards.h). Otherwise 0. */
	uint64_t guardian;
	bool is_recalled; /* its holder must return it */
	/* It is a directory delegation whose holder may still give readers a
	 * turn. is_turn_asked says that they have asked for one. */
	bool may_show, is_turn_asked;
	bool has_lapsed; /* only its guard is left */
};

/* Returns true, and fills in *found, if an inode of the request is delegated to
 * another session or guarded for one (H1, H25). An intact delegation is found
 * before a lapsed one. */
RFS_MUST_USE bool delegations_find(struct kv *kv,
				   const struct delegations_ask *ask,
				   struct delegations_obstacle *found);

struct hold_run;

/* Returns true if an inode number in the range *run is delegated to a session
 * other than `session`. */
RFS_MUST_USE bool delegations_in_way(struct kv *kv, uint64_t session,
				     const struct hold_run *run);

struct hold;

/* Replaces *hold with the next directory delegation; start with number 0.
 * Returns false at the end. */
RFS_MUST_USE bool delegations_next(struct kv *kv, struct hold *hold);

/* delegations_any() returns true if any directory or file delegation exists.
 * delegations_older() counts only those that began at or before the log index.
 */
RFS_MUST_USE bool delegations_any(struct kv *kv);
RFS_MUST_USE bool delegations_older(struct kv *kv, uint64_t index);

/* Returns OK if a->command may run. Returns HELD if another session has a
 * delegation or lease on one of its inodes, and recalls that delegation or
 * lease. Call it only while meta.hold_count is not 0. */
RFS_MUST_USE enum rfs_err delegations_admit(struct apply *a);

/* Decides whether COMMAND_SET_QUOTA may run; it has no session and changes the
 * ctime of its directory. If a session has a lease on that directory, recalls
 * the lease and returns BUSY. */
RFS_MUST_USE enum rfs_err delegations_admit_quota(struct apply *a);

/* Returns OK if no other session has a directory or file delegation. Otherwise
 * recalls those delegations and returns BUSY. */
RFS_MUST_USE enum rfs_err delegations_need_none(struct apply *a);

/* Recalls the directory delegation with the number `hold`, whichever session
 * has it. Does nothing if it has ended. */
void delegations_recall_one(struct apply *a, uint64_t hold);

/* `lapsed` is the number of a broken delegation (lapsed.h). Recalls other
 * sessions' delegations that include one of its inodes, or a directory above
 * them. Returns true if any such delegation remains. */
bool delegations_recall_within(struct apply *a, uint64_t lapsed);

/* Recalls the directory delegations of the command's own session that include
 * the inode. Returns true if any such delegation remains. */
bool delegations_recall_own(struct apply *a, uint64_t ino);

/* Returns HOLD_LOST if the session does not have the delegation `hold`.
 * Otherwise sets *done to the number of commands that were applied under that
 * delegation. */
RFS_MUST_USE enum rfs_err delegations_check(struct kv *kv, uint64_t hold,
					    uint64_t session, uint64_t *done);
void delegations_did(struct apply *a, uint64_t hold, uint64_t done);

/* Returns true if the delegation `hold` includes the inode number. */
RFS_MUST_USE bool delegations_have(struct kv *kv, uint64_t hold, uint64_t ino);

/* Returns true if COMMAND_HOLD_UNUSED gave this inode number to the delegation
 * `hold`, and no inode has had the number yet. Numbers are used in ascending
 * order, so skipped numbers may count as used. */
RFS_MUST_USE bool delegations_is_unused(struct kv *kv, uint64_t hold,
					uint64_t ino);
void delegations_use(struct apply *a, uint64_t hold, uint64_t ino);

void delegations_end(struct apply *a, uint64_t hold);
/* Takes the delegation from its holder by force. If it has HOLD_LAPSING it
 * "lapses": the holder may still send its changes later. Otherwise it ends.
 * Does nothing if it has lapsed already. */
void delegations_break(struct apply *a, uint64_t hold);
/* Call this when a change in a batch has failed; the delegation then accepts no
 * more changes. With HOLD_LEASED it still keeps other sessions out, because its
 * holder may not hear of the failure. */
void delegations_fail(struct apply *a, uint64_t hold);
/* Ends the delegation if this session has it, even after delegations_fail(). */
void delegations_give_back(struct apply *a, uint64_t hold, uint64_t session);
void delegations_end_session(struct apply *a, uint64_t session);

/* Returns the number of a delegation that this session must return, or 0 if
 * there is none. That may also be a delegation that the cluster has broken, if
 * it still makes other sessions wait (guards.h). *wanted becomes the
 * inode that another session wants, or 0 for no particular inode. */
RFS_MUST_USE uint64_t delegations_recalled(struct kv *kv, uint64_t session,
					   uint64_t *wanted);

/* Returns true if only readers wait for the recalled delegation `hold`. */
RFS_MUST_USE bool delegations_only_readers(struct kv *kv, uint64_t hold);

/* Call this before a session is ended by force. The session's mount may still
 * answer programs from its own copy of the delegated inodes (H8, Q6). So the
 * delegations must not end at once. This function recalls them, and they end
 * when the recall times out. Returns true if one of them is a directory
 * delegation. */
bool delegations_fence(struct apply *a, uint64_t session);

#endif
