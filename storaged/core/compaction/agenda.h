/* The leader's schedule of places to search for waste (waste.h). In memory
 * only.
 *
 * Entries say which ranges they changed. Such a file is looked at once it has
 * been quiet for a while; a file that stays busy, now and then:
 *
 *	unknown --> waiting --> in a pass --> unknown
 *	               ^____________|  changed or rewritten meanwhile
 *
 * A scan of all extents finds the rest. There is one at the start, and another
 * only if the agenda knows that it has missed something: the table was full, or
 * waste had to stay and the reason may be gone. So an idle cluster does
 * nothing.
 *
 * Times are of any one clock that starts above 0.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_AGENDA_H
#define RAFTFS_STORAGED_CORE_COMPACTION_AGENDA_H

#include "common/units.h"
#include "storaged/core/compaction/waste.h"

#define AGENDA_FILES_MAX 16384u
#define AGENDA_QUIET_NS	 (10 * NS_PER_SEC)
#define AGENDA_BUSY_NS	 (30 * NS_PER_SEC)

/* One small write makes a window WASTE_SEAMS, so such rewrites have an
 * allowance: at most so many bytes at once, and again in so much time. */
#define AGENDA_SEAMS_BYTES GIB
#define AGENDA_SEAMS_NS	   (3600 * NS_PER_SEC)

struct agenda;

/* NULL: out of memory. Allocates nothing later. */
struct agenda *agenda_new(uint32_t window_bytes, int64_t now_ns);
void agenda_free(struct agenda *agenda); /* may be NULL */

/* An entry was applied. */
void agenda_note(struct agenda *agenda, const struct machine_effects *effects,
		 int64_t now_ns);

/* Take one step of bounded work. OK: plan->need says whether to rewrite; then
 * one of the three calls below follows. NOENT: nothing is due now. Else the
 * error of the engine. */
RFS_MUST_USE enum rfs_err agenda_step(struct agenda *agenda, struct kv *kv,
				      int64_t now_ns, struct waste_plan *plan);

/* Extents have moved. */
void agenda_done(struct agenda *agenda, const struct waste_plan *plan,
		 int64_t now_ns);
/* Try again after a while. */
void agenda_failed(struct agenda *agenda, const struct waste_plan *plan,
		   int64_t now_ns);
/* The cluster cannot afford it now. */
void agenda_postpone(struct agenda *agenda, const struct waste_plan *plan);

/* The cluster can afford needs from this one on. */
void agenda_allow(struct agenda *agenda, enum waste_need least);
bool agenda_has_postponed(const struct agenda *agenda);

/* Is there, or will there be, something to do without a further call? */
bool agenda_has_work(const struct agenda *agenda);

#endif
