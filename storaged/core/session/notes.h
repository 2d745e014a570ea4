/* Keeps the notes of clients (common/claims.h).
 *
 * A note lies in a record that exists anyway, and ends with it:
 *
 *	KEY_LOCKER  the note of a session's locks on a file
 *	KEY_PIN     that of its pin, after the count
 *	KEY_RECALL  those of the sessions that wait for a lock delegation
 *
 * It arrives with the command that changes that record, so it costs no entry.
 * What a mount decides alone arrives after a roll call, in COMMAND_NOTES.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_NOTES_H
#define RAFTFS_STORAGED_CORE_SESSION_NOTES_H

#include "common/claims.h"
#include "storaged/core/apply.h"
#include "storaged/core/record/keys.h"

/* A request repeats its command while the delegation is not returned. */
#define NOTES_WAITER_NS INT64_C(3000000000)

struct note {
	int64_t ts_ns;
	int64_t granted_ts_ns; /* of its first grant since then; 0: none */
	struct claims_head head;
	struct bytes claims;
};

/* Views as from kv_get(). False: there is none, and *note is empty. */
bool notes_find(struct kv *kv, enum key_kind kind, uint64_t session,
		uint64_t ino, struct note *note);

/* Writes the record of KEY_LOCKER, with command.note if there is one. */
void notes_put_locker(struct apply *a);

/* Writes the record of KEY_PIN. Without command.note, the old note stays. */
void notes_put_pin(struct apply *a, uint64_t ino, uint32_t opens);

/* A request of this session has stopped waiting. */
void notes_grant(struct apply *a, uint64_t session, uint64_t ino);

/* Adds command.note to the record of KEY_RECALL. */
void notes_add_waiter(struct apply *a, uint64_t borrower);

/* The next session in the value of KEY_RECALL that still waits. */
RFS_MUST_USE bool notes_next_waiter(struct reader *r, int64_t now_ts_ns,
				    uint64_t *session, struct note *note);

/* COMMAND_NOTES. */
enum rfs_err notes_take(struct apply *a);

#endif
