/* Compares the times at which files were made with those of removals. */
#include "client/cli/files/undelete_work.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/pastino.h"
#include "common/units.h"

/* A removal and work that are so close in time belong together. */
#define NEAR_NS (250 * NS_PER_MS)
/* The shortest rest. The window dates a removal up to 500 ms too early, so a
 * rest of one second always counts. */
#define REST_NS (400 * NS_PER_MS)
/* Changes with shorter gaps than RUN_GAP_NS form a run. A run that lasts for
 * RUN_STEADY_NS comes from a program that keeps running. */
#define RUN_GAP_NS     (2 * NS_PER_SEC)
#define RUN_STEADY_NS  (3 * NS_PER_SEC)
#define USUAL_GAPS_MIN 3u

struct undelete_step undelete_work_step(struct undelete_name *const *names,
					size_t count)
{
	const struct version *first = &names[0]->then;
	struct undelete_step step = {names, 0, first->ended_after_ns};

	for (; step.count < count &&
	       names[step.count]->then.stamp_ns == first->stamp_ns;
	     step.count++) {
		const struct undelete_name *name = names[step.count];

		/* Only a directory that outlives the step dates its losses. */
		if (name->parent->then.stamp_ns != first->stamp_ns)
			step.end_ns = MAX(step.end_ns, name->then.ended_by_ns);
	}
	return step;
}

/* --- runs --- */

static int by_time(const void *a, const void *b)
{
	const int64_t left = ((const struct undelete_change *)a)->ctime_ns;
	const int64_t right = ((const struct undelete_change *)b)->ctime_ns;

	return (left > right) - (left < right);
}

void undelete_work_sort(struct undelete_tree *tree)
{
	struct undelete_change *all = tree->changes;
	const size_t count = tree->change_count;

	if (count > 0)
		qsort(all, count, sizeof(*all), by_time);
	for (size_t first = 0, end = 1; first < count; first = end++) {
		while (end < count &&
		       all[end].ctime_ns - all[end - 1].ctime_ns < RUN_GAP_NS)
			end++;
		for (size_t i = first; i < end; i++) {
			all[i].run_start_ns = all[first].ctime_ns;
			all[i].run_end_ns = all[end - 1].ctime_ns;
		}
	}
}

/* Has a file that is older than the run gone during it, up to this step? Else
 * the program has removed only files that it had made itself. */
static bool removes_old_files(const struct undelete_tree *tree,
			      const struct undelete_step *step,
			      int64_t run_start_ns)
{
	for (size_t i = 0; tree->changes[i].ctime_ns < run_start_ns; i++)
		if (tree->changes[i].deleted_by_ns >= run_start_ns - NEAR_NS &&
		    tree->changes[i].stamp_ns <= step->names[0]->then.stamp_ns)
			return true;
	return false;
}

static bool is_steady(const struct undelete_change *work)
{
	return work->run_end_ns - work->run_start_ns >= RUN_STEADY_NS;
}

/* Does the program make files at intervals of about this length? Then such gaps
 * fill nine tenths of the time before its last work. */
static bool is_usual_gap(const struct undelete_change *last, int64_t gap_ns)
{
	const struct undelete_change *at = last;
	unsigned int count = 0;
	int64_t idle_ns = 0;

	for (; at->ctime_ns > at->run_start_ns && count < USUAL_GAPS_MIN;
	     at--) {
		const int64_t before_ns = at->ctime_ns - at[-1].ctime_ns;

		if (before_ns < gap_ns - gap_ns / 4)
			continue;
		count++;
		idle_ns += before_ns;
	}
	return count == USUAL_GAPS_MIN &&
	       10 * idle_ns >= 9 * (last->ctime_ns - at->ctime_ns);
}

/* --- work --- */

static size_t count_up_to(const struct undelete_tree *tree, int64_t time_ns)
{
	size_t low = 0;

	for (size_t high = tree->change_count; low < high;) {
		const size_t middle = low + (high - low) / 2;

		if (tree->changes[middle].ctime_ns <= time_ns)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool is_below(const struct undelete_name *name,
		     const struct undelete_name *dir)
{
	while (name != NULL && name != dir)
		name = name->parent;
	return name != NULL;
}

/* A change that precedes the step has no moment to be compared with. Its mtime
 * at least tells a write from the removal of a hard link. */
static bool is_new(struct undelete_tree *tree, const struct undelete_step *step,
		   const struct undelete_change *change)
{
	const struct undelete_name *lost = step->names[0];
	struct raftfs_attr attr;

	if (change->ctime_ns <= lost->then.ended_after_ns)
		return change->mtime_ns >= step->end_ns - NEAR_NS;
	return !undelete_tree_find_beside(tree, lost, change->name, &attr) ||
	       pastino_own(attr.ino) != change->ino;
}

/* The last work below `dir` from the end of the step up to a time, of which the
 * file has outlived the step. NULL: there is none. */
static const struct undelete_change *find_work(struct undelete_tree *tree,
					       const struct undelete_step *step,
					       const struct undelete_name *dir,
					       int64_t until_ns)
{
	for (size_t i = count_up_to(tree, until_ns); i > 0; i--) {
		const struct undelete_change *change = &tree->changes[i - 1];

		if (change->ctime_ns < step->end_ns - NEAR_NS)
			break;
		if (change->stamp_ns > step->names[0]->then.stamp_ns &&
		    is_below(change->name, dir) && is_new(tree, step, change))
			return change;
	}
	return NULL;
}

enum undelete_work undelete_work_between(struct undelete_tree *tree,
					 const struct undelete_step *step,
					 const struct undelete_name *later)
{
	const int64_t later_ns = later->then.ended_after_ns;
	const struct undelete_change *work =
		find_work(tree, step, tree->target, later_ns);

	if (work == NULL)
		return UNDELETE_WORK_NONE;
	if (later_ns - MAX(work->ctime_ns, step->end_ns) < REST_NS)
		return UNDELETE_WORK_GOES_ON;
	const int64_t gap_ns = later_ns - work->ctime_ns;
	const bool may_still_run =
		work->run_end_ns > later_ns || is_usual_gap(work, gap_ns);

	return may_still_run &&
			       removes_old_files(tree, step, work->run_start_ns)
		       ? UNDELETE_WORK_GOES_ON
		       : UNDELETE_WORK_ENDED;
}

bool undelete_work_explains(struct undelete_tree *tree,
			    const struct undelete_step *step,
			    const struct undelete_name *dir)
{
	const struct undelete_change *work =
		find_work(tree, step, dir, step->end_ns + NEAR_NS);

	return work != NULL &&
	       !(is_steady(work) &&
		 removes_old_files(tree, step, work->run_start_ns));
}
