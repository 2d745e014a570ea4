/* The list of processes that have exclusive locks. The list is short: a process
 * has few entries, however many locks it has. */
#include "client/mount/core/holders.h"

#include <stddef.h>

#include "common/check.h"

static struct holder *find(struct holders *holders, uint64_t session,
			   int32_t process, uint64_t shared_handle)
{
	unsigned int count = 0;

	for (size_t i = 0; i < holders->used; i++) {
		struct holder *holder = &holders->list[i];

		if (holder->session == session && holder->process == process &&
		    (holder->shared_handle == shared_handle ||
		     ++count == HOLDERS_SHARED_MAX))
			return holder;
	}
	return NULL;
}

struct holder *holders_add(struct holders *holders, uint64_t session,
			   int32_t process, uint64_t shared_handle)
{
	CHECK(session != 0);
	struct holder *holder = find(holders, session, process, shared_handle);
	size_t i = 0;

	if (holder != NULL) {
		holder->lock_count++;
		return holder;
	}
	while (i < holders->used && holders->list[i].session != 0)
		i++;
	if (i == HOLDERS_MAX)
		return NULL;
	holder = &holders->list[i];
	holder->last_handle = 0;
	holder->shared_handle = shared_handle;
	holder->process = process;
	holder->lock_count = 1;
	holder->session = session;
	if (i == holders->used)
		holders->used++;
	return holder;
}

void holders_forget(struct holders *holders, struct holder *holder)
{
	CHECK(holder->lock_count == 0);
	holder->session = 0;
	while (holders->used > 0 &&
	       holders->list[holders->used - 1].session == 0)
		holders->used--;
}

void holders_release(struct holders *holders, struct holder *holder)
{
	CHECK(holder->lock_count > 0);
	if (--holder->lock_count == 0 && holder->last_handle == 0)
		holders_forget(holders, holder);
}

void holders_lose(struct holder *holder, uint64_t last_handle)
{
	if (holder->last_handle == 0)
		holder->last_handle = last_handle;
}

void holders_move(struct holders *holders, uint64_t session)
{
	for (size_t i = 0; i < holders->used; i++)
		if (holders->list[i].session != 0 &&
		    holders->list[i].last_handle == 0)
			holders->list[i].session = session;
}

/* The locks of the process that opened the description count too, which covers
 * its mappings and its loop devices. */
static bool is_own(const struct holder *holder,
		   const struct holders_change *change)
{
	return holder->process == change->process ||
	       (change->handle != 0 && holder->process == change->opener);
}

static bool is_of_job(const struct holder *holder,
		      const struct holders_kin *kin,
		      const struct holders_change *change)
{
	return is_own(holder, change) ||
	       kin->works_for(change->process, holder);
}

/* Returns the holder's verdict, in the form of holders_fence(). */
static uint64_t fence_of(const struct holder *holder,
			 const struct holders_kin *kin,
			 const struct holders_change *change)
{
	if (holder->last_handle == 0)
		return change->is_repeatable || is_of_job(holder, kin, change)
			       ? holder->session
			       : 0;
	if (holder->lock_count > 0 && is_of_job(holder, kin, change) &&
	    !kin->is_file_server(holder->process))
		return HOLDERS_STOPPED;
	const bool is_old =
		change->handle != 0 && change->handle <= holder->last_handle;

	return is_old && is_own(holder, change) ? HOLDERS_STALE : 0;
}

uint64_t holders_fence(const struct holders *holders,
		       const struct holders_kin *kin,
		       const struct holders_change *change)
{
	uint64_t fence = 0;
	bool is_stale = false;

	for (size_t i = 0; i < holders->used; i++) {
		const struct holder *holder = &holders->list[i];

		/* A holder in the session of the fence can add nothing. */
		if (holder->session == 0 ||
		    (holder->session == fence && holder->last_handle == 0))
			continue;
		const uint64_t verdict = fence_of(holder, kin, change);

		if (verdict == HOLDERS_STOPPED)
			return verdict;
		is_stale |= verdict == HOLDERS_STALE;
		if (verdict != 0 && (fence == 0 || verdict < fence))
			fence = verdict;
	}
	return is_stale ? HOLDERS_STALE : fence;
}

void holders_resume(struct holders *holders)
{
	for (size_t i = 0; i < holders->used; i++) {
		holders->list[i].lock_count = 0;
		if (holders->list[i].last_handle == 0)
			holders_forget(holders, &holders->list[i]);
	}
}
