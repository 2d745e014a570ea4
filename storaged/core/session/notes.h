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
 * A note arrives with the command that changes that record, so it costs no
 * entry of its own. Notes on what a mount decides alone arrive after a roll
 * call, in COMMAND_NOTES.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_NOTES_H
#define RAFTFS_STORAGED_CORE_SESSION_NOTES_H

#include "common/claims.h"
#include "storaged/core/apply.h"
#include "storaged/core/record/keys.h"

/* A waiter has given up if its note is older than this. A request that still
 * waits for the lock delegation repeats its command, which renews the note. */
#define NOTES_WAITER_NS INT64_C(3000000000)

struct note {
	int64_t ts_ns;
	/* Stamp of the first grant of a lock after the note; 0 if there was
	 * none. */
	int64_t granted_ts_ns;
	struct claims_head head;
	struct bytes claims;
};

/* Finds a note, which points into kv like a value of kv_get(). Returns false,
 * with an empty *note, if there is no note. */
bool notes_find(struct kv *kv, enum key_kind kind, uint64_t session,
		uint64_t ino, struct note *note);

/* Writes the record of KEY_LOCKER, with command.note if there is one. */
void notes_put_locker(struct apply *a);

/* Writes the record of KEY_PIN. Without command.note, the old note stays. */
void notes_put_pin(struct apply *a, uint64_t ino, uint32_t opens);

/* Records in the session's note that a lock of this file was granted. */
void notes_grant(struct apply *a, uint64_t session, uint64_t ino);

/* Adds command.note to the record of KEY_RECALL. */
void notes_add_waiter(struct apply *a, uint64_t borrower);

/* Reads the next session that still waits, from a reader over the value of a
 * KEY_RECALL record. Returns false at the end. */
RFS_MUST_USE bool notes_next_waiter(struct reader *r, int64_t now_ts_ns,
				    uint64_t *session, struct note *note);

/* Applies COMMAND_NOTES. */
enum rfs_err notes_take(struct apply *a);

#endif
