/* Keeps the notes of clients, which say which processes lock a file or have it
 * open (common/claims.h).
 *
 * A note is stored in a record that exists anyway, and is removed with that
 * record:
 *
 *	KEY_LOCKER  the note of a session's locks on a file
 *	KEY_PIN     that of its pin, after the count
 *	KEY_RECALL  those of the sessions that wait for a lock delegation
 *
 * A note arrives with the command that changes that record, so it costs no log
 * entry of its own. A mount also grants some locks and opens files without a
 * command. It sends the notes on those in COMMAND_NOTES, when the cluster asks.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_NOTES_H
#define RAFTFS_STORAGED_CORE_SESSION_NOTES_H

#include "common/claims.h"
#include "storaged/core/apply.h"
#include "storaged/core/record/keys.h"

/* A session that waits for a file's locks counts as having given up if its
 * report (note) is older than this. While it still waits, it repeats its
 * command, which renews the note. */
#define NOTES_WAITER_NS INT64_C(3000000000)

struct note {
	int64_t ts_ns;
	/* Log time at which the session was first granted a lock on the file
	 * after this note was stored; 0 if it has not been. */
	int64_t granted_ts_ns;
	struct claims_head head;
	struct bytes claims;
};

/* Finds the session's report (note) on its locks (KEY_LOCKER) or opens
 * (KEY_PIN) of a file. The note points into kv like a value of kv_get().
 * Returns false, with an empty *note, if there is none. */
bool notes_find(struct kv *kv, enum key_kind kind, uint64_t session,
		uint64_t ino, struct note *note);

/* Records that the command's session has locks on the command's file
 * (KEY_LOCKER), with command.note if there is one. */
void notes_put_locker(struct apply *a);

/* Records that the command's session has the file open `opens` times (KEY_PIN).
 * Without command.note, the old note stays. */
void notes_put_pin(struct apply *a, uint64_t ino, uint32_t opens);

/* Call it when the session is granted a lock on this file. Records the time in
 * the session's report (note) on the file, unless the note has such a time
 * already. */
void notes_grant(struct apply *a, uint64_t session, uint64_t ino);

/* Adds command.note to the list of sessions that wait for `borrower` to give
 * back the file's locks (KEY_RECALL). */
void notes_add_waiter(struct apply *a, uint64_t borrower);

/* Reads the next session that still waits, from a reader over the value of a
 * KEY_RECALL record. Returns false at the end. */
RFS_MUST_USE bool notes_next_waiter(struct reader *r, int64_t now_ts_ns,
				    uint64_t *session, struct note *note);

/* Applies COMMAND_NOTES: stores the reports that a client sends when the
 * cluster asks for them. */
enum rfs_err notes_take(struct apply *a);

#endif
