/* A ring of processes, in which a new one replaces the oldest. */
#include "client/mount/lock/lock_takers.h"

static struct lock_taker *slot_of(struct lock_takers *takers, pid_t process)
{
	for (unsigned int i = 0; i < LOCK_TAKERS_MAX; i++)
		if (takers->slots[i].process == process)
			return &takers->slots[i];
	struct lock_taker *slot =
		&takers->slots[takers->count++ % LOCK_TAKERS_MAX];

	*slot = (struct lock_taker){.process = process};
	return slot;
}

bool lock_takers_add(struct lock_takers *takers, pid_t process,
		     bool is_exclusive)
{
	struct lock_taker *slot = slot_of(takers, process);
	const bool was_current = slot->is_current;

	slot->is_current = true;
	slot->was_exclusive |= is_exclusive;
	return !was_current;
}

void lock_takers_outdate(struct lock_takers *takers)
{
	for (unsigned int i = 0; i < LOCK_TAKERS_MAX; i++)
		takers->slots[i].is_current = false;
}
