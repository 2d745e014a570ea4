/* A node's schedule for compaction: which windows to search for waste, and
 * when. A window is an aligned range of a file (waste.h), and an area is 64
 * adjacent windows.
 *
 * Applied entries report the ranges that they changed. A pass examines the
 * changed windows of an area once the area has been quiet for a while, or
 * periodically if it stays busy. The states of an area:
 *
 *	unknown --> waiting --> in a pass --> unknown
 *	               ^____________|  changed or rewritten meanwhile
 *
 * A window that cannot be rewritten now enters a backlog, and is judged again
 * when the reason has ended. A follower rewrites nothing, so its backlogs hold
 * the work that the leader has not done yet. It continues that work when it
 * becomes leader.
 *
 * The state does not say who else uses a chunk. So windows with shared chunks
 * are examined in rotation, at a rate proportional to the bytes that become
 * dead in chunks. An idle cluster does nothing.
 *
 * All times come from one clock of the caller's choice, and must be above 0.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_AGENDA_H
#define RAFTFS_STORAGED_CORE_COMPACTION_AGENDA_H

#include "common/units.h"
#include "storaged/core/compaction/waste.h"

/* The most changed areas that are tracked. An area consists of 64 adjacent
 * windows, the file ranges that compaction examines at a time. */
#define AGENDA_AREAS_MAX 16384u
#define AGENDA_QUIET_NS	 (10 * NS_PER_SEC)
#define AGENDA_BUSY_NS	 (30 * NS_PER_SEC)
/* An area of a file that keeps changing is examined after this time, instead of
 * AGENDA_BUSY_NS, if much of its chunk data has become unused. */
#define AGENDA_HURRY_NS (2 * NS_PER_SEC)

/* Rewrites that only join a few extents (WASTE_SEAMS) are rate-limited, because
 * one small write can cause such a rewrite. A token bucket holds
 * AGENDA_SEAMS_BYTES, and refills over AGENDA_SEAMS_NS. */
#define AGENDA_SEAMS_BYTES GIB
#define AGENDA_SEAMS_NS	   (3600 * NS_PER_SEC)

struct agenda;

/* Returns an agenda for an empty state, or NULL if out of memory. It allows no
 * rewrite before agenda_allow(). */
struct agenda *agenda_new(uint32_t window_bytes);
void agenda_free(struct agenda *agenda); /* accepts NULL */

/* Notes the ranges that an applied entry has changed. */
void agenda_note(struct agenda *agenda, const struct machine_effects *effects,
		 int64_t now_ns);

/* Schedules a scan of all files, because the state has changes that were not
 * passed to agenda_note(). */
void agenda_miss_all(struct agenda *agenda, int64_t now_ns);

/* Allows rewrites whose urgency is `least` or higher. WASTE_NEEDS allows none.
 */
void agenda_allow(struct agenda *agenda, enum waste_need least);

/* Does one step of bounded work. If it returns OK and plan->need is not
 * WASTE_NONE, the caller must call agenda_admit(). Returns NOENT if nothing is
 * due now, or an error of waste_look(). */
RFS_MUST_USE enum rfs_err agenda_step(struct agenda *agenda, struct kv *kv,
				      int64_t now_ns, struct waste_plan *plan);

/* Returns true if the caller should carry out the planned rewrite now. Returns
 * false if the agenda has postponed it. */
bool agenda_admit(struct agenda *agenda, const struct waste_plan *plan,
		  int64_t now_ns);
/* Reports that the planned rewrite has failed. Its range is examined again
 * after a while. */
void agenda_failed(struct agenda *agenda, const struct waste_plan *plan,
		   int64_t now_ns);

/* Returns true if some rewrites are postponed because agenda_allow() has
 * allowed only more urgent ones. */
bool agenda_has_postponed(const struct agenda *agenda);

/* Returns true if agenda_step() has work, now or when more time has passed. */
bool agenda_has_work(const struct agenda *agenda);

/* Encodes all remaining work, so that a restart needs no scan. `index` is the
 * last entry that was noted. All numbers are little-endian.
 *
 *	u32 CRC32C of the rest, u32 version, u32 window_bytes, u64 index
 *	u64 bytes of shared windows that are due
 *	for each backlog: u32 count; for each span, its four numbers as u64
 *
 * Returns the length in bytes. As a side effect, changed windows enter a
 * backlog.
 */
#define AGENDA_IMAGE_MAX_BYTES (200 * KIB)
size_t agenda_encode(struct agenda *agenda, uint64_t index,
		     uint8_t image[AGENDA_IMAGE_MAX_BYTES]);

/* Adds the work from an image of agenda_encode(). Returns the image's log
 * index, or 0 if the image is damaged or incompatible. */
uint64_t agenda_decode(struct agenda *agenda, struct bytes image,
		       int64_t now_ns);

#endif
