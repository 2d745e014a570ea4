/* Decides how long the upload of a checkpoint waits for the "backlog": the
 * chunks that are not yet in the object store.
 *
 * A checkpoint includes all chunks of the backlog, so those chunks cross the
 * link twice. The checkpoint therefore waits, in rounds. A round ends when as
 * many bytes were uploaded as the backlog had at its start. A round fails if
 * the backlog has not shrunk by a quarter. One failed round may be a burst of
 * writes; the second ends the wait. The rule needs no clock, and works at any
 * rate.
 *
 * A checkpoint does not wait for uploads that keep failing.
 */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_BACKLOG_WAIT_H
#define RAFTFS_STORAGED_CORE_OBJECTS_BACKLOG_WAIT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* A checkpoint does not wait if at most this many bytes of chunks still need to
 * be uploaded. */
#define BACKLOG_WAIT_CARRIED_BYTES (4 * MIB)

/* The state of the wait. It is all zero initially, after an outage, and on a
 * follower. */
struct backlog_wait {
	/* Bytes that waited for upload when the present round of waiting began;
	 * 0 if no round is running. */
	uint64_t round_bytes;
	uint64_t uploaded_bytes; /* bytes uploaded in this round */
	uint32_t failed_rounds;
	uint32_t failure_score;
	bool was_cut_short; /* failing uploads have ended the wait */
};

/* Report that an upload of waiting chunks has succeeded, or has failed. */
void backlog_wait_note_stored(struct backlog_wait *wait, uint64_t bytes);
void backlog_wait_note_failed(struct backlog_wait *wait);

/* Call this while a checkpoint is due. Returns true if the checkpoint must
 * wait, or false if it should begin now. */
bool backlog_wait_holds(struct backlog_wait *wait, uint64_t backlog_bytes);

/* A checkpoint normally waits for the uploads of chunks, but begins at once if
 * those keep failing. Returns true if the checkpoint began for that reason, and
 * the uploads now work again. The caller should then abandon the checkpoint and
 * wait again, which is cheaper than finishing it. */
bool backlog_wait_resumes(const struct backlog_wait *wait);

#endif
