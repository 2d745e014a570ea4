/* A node's schedule of windows to search for waste (waste.h).
 *
 * Entries say which ranges they changed. The changed windows of an area are
 * judged once it has been quiet for a while; if it stays busy, now and then:
 *
 *	unknown --> waiting --> in a pass --> unknown
 *	               ^____________|  changed or rewritten meanwhile
 *
 * A window that cannot be rewritten now enters a backlog, and is judged again
 * when the reason has ended. A follower rewrites nothing, so its backlogs have
 * what the leader has left. It continues there when it begins to lead.
 *
 * The state does not say who else uses a chunk. So windows with shared chunks
 * are judged in turn, at a pace that follows the bytes that chunks have lost.
 * An idle cluster does nothing.
 *
 * Times are of any one clock that starts above 0.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_AGENDA_H
#define RAFTFS_STORAGED_CORE_COMPACTION_AGENDA_H

#include "common/units.h"
#include "storaged/core/compaction/waste.h"

#define AGENDA_AREAS_MAX 16384u /* of 64 windows each */
#define AGENDA_QUIET_NS	 (10 * NS_PER_SEC)
#define AGENDA_BUSY_NS	 (30 * NS_PER_SEC)
#define AGENDA_HURRY_NS	 (2 * NS_PER_SEC) /* for an area that has lost much */

/* One small write makes a window WASTE_SEAMS, so such rewrites have an
 * allowance: at most so many bytes at once, and again in so much time. */
#define AGENDA_SEAMS_BYTES GIB
#define AGENDA_SEAMS_NS	   (3600 * NS_PER_SEC)

struct agenda;

/* For an empty state. It allows nothing yet. NULL: out of memory. */
struct agenda *agenda_new(uint32_t window_bytes);
void agenda_free(struct agenda *agenda); /* may be NULL */

/* An entry was applied. */
void agenda_note(struct agenda *agenda, const struct machine_effects *effects,
		 int64_t now_ns);

/* The state has changes that were not noted: any window may have waste. */
void agenda_miss_all(struct agenda *agenda, int64_t now_ns);

/* This node can rewrite for needs from `least` on; WASTE_NEEDS: for none. */
void agenda_allow(struct agenda *agenda, enum waste_need least);

/* Take one step of bounded work. OK: if plan->need is set, agenda_admit()
 * follows. NOENT: nothing is due now. Else the error of waste_look(). */
RFS_MUST_USE enum rfs_err agenda_step(struct agenda *agenda, struct kv *kv,
				      int64_t now_ns, struct waste_plan *plan);

/* True: rewrite now. False: the window has entered a backlog. */
bool agenda_admit(struct agenda *agenda, const struct waste_plan *plan,
		  int64_t now_ns);
/* The rewrite has failed: judge the window again after a while. */
void agenda_failed(struct agenda *agenda, const struct waste_plan *plan,
		   int64_t now_ns);

/* Do windows wait for a lower `least`? */
bool agenda_has_postponed(const struct agenda *agenda);

/* Is there, or will there be, something to do without a further call? */
bool agenda_has_work(const struct agenda *agenda);

/* An image of all that is left to do, so that a restart needs no scan. `index`
 * is the last entry that was noted. All numbers are little-endian.
 *
 *	u32 CRC32C of the rest, u32 version, u32 window_bytes, u64 index
 *	u64 bytes of shared windows that are due
 *	for each backlog: u32 count; for each span, its four numbers as u64
 *
 * Returns the length. Changed windows enter a backlog for this. */
#define AGENDA_IMAGE_MAX_BYTES (200 * KIB)
size_t agenda_encode(struct agenda *agenda, uint64_t index,
		     uint8_t image[AGENDA_IMAGE_MAX_BYTES]);

/* Add the work of an image, and return its index. 0: it is of no use. */
uint64_t agenda_decode(struct agenda *agenda, struct bytes image,
		       int64_t now_ns);

#endif
