/* Decides what a leader does when its uploads stall (E9): when it tries again,
 * whether the bucket counts as full, and whether another node should lead. All
 * structures are zero at first. */
#ifndef RAFTFS_STORAGED_CORE_OBJECTS_UPLOAD_STALL_H
#define RAFTFS_STORAGED_CORE_OBJECTS_UPLOAD_STALL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* --- the next attempt --- */

#define UPLOAD_STALL_BACKOFF_MAX_NS (60 * NS_PER_SEC)

struct upload_stall_backoff {
	int64_t pause_ns;
	int64_t until_raw_ns;
};

/* Reports that an upload has failed. The pause before the next attempt doubles,
 * from one second up to max_ns. */
void upload_stall_back_off(struct upload_stall_backoff *backoff, int64_t max_ns,
			   int64_t now_raw_ns);

/* --- a full bucket --- */

#define UPLOAD_STALL_FULL_MAX_NS (300 * NS_PER_SEC)

/* Describes a series of checkpoint uploads that the object store refused,
 * although it served reads. The fields are the times of the first and the last
 * refusal. */
struct upload_stall_refusals {
	int64_t first_raw_ns, last_raw_ns;
};

void upload_stall_note_refusal(struct upload_stall_refusals *refusals,
			       int64_t now_raw_ns);

/* Returns true if the bucket counts as full. Two conditions must hold. The
 * refusals have lasted for two checkpoint intervals, or for
 * UPLOAD_STALL_FULL_MAX_NS. And the newest stored checkpoint is so old that
 * newer ones would normally have replaced it. age_ns is that checkpoint's age,
 * or -1 if there is no checkpoint. */
bool upload_stall_is_full(const struct upload_stall_refusals *refusals,
			  int64_t age_ns, int64_t interval_ns);

/* --- a leader that cannot use the object store ---
 *
 * The leader waits until the other nodes have probed the object store too. It
 * then asks them in turn, and hands over to a node that says twice that it can
 * upload. Each hand-over doubles the pause before the next one.
 */

#define UPLOAD_STALL_WAIT_NS	  (15 * NS_PER_SEC)
#define UPLOAD_STALL_CONFIRM_NS	  (5 * NS_PER_SEC)
#define UPLOAD_STALL_PAUSE_MIN_NS (30 * NS_PER_SEC)
#define UPLOAD_STALL_PAUSE_MAX_NS (3600 * NS_PER_SEC)

struct upload_stall {
	uint32_t turn; /* counts up; it selects the node to ask */
	/* The node that has said once that it can upload, or 0. It must say so
	 * again before it is made leader. */
	uint32_t heir;
	/* The earliest time to ask a node; 0 while uploads do not stall. */
	int64_t ask_raw_ns;
	int64_t pause_ns;
	int64_t paused_until_raw_ns;
};

/* Call this regularly. Returns true if the caller should ask the node that
 * `turn` selects. */
bool upload_stall_should_ask(struct upload_stall *stall, bool is_stalled,
			     int64_t now_raw_ns);

/* Takes the answer of the node that was asked. Returns true if the leader
 * should hand over to that node now. */
bool upload_stall_hear(struct upload_stall *stall, uint32_t node,
		       bool can_upload, int64_t now_raw_ns);

#endif
