/* Maps handles to their records. */
#include "client/mount/base/opens.h"

#include <stdatomic.h>

#include "client/mount/base/requests.h"

uint64_t opens_add(const struct mountstate_open *open)
{
	struct mountstate_open *record = mountstate_take(MOUNTSTATE_OPEN);

	if (record == NULL)
		return 0;
	const uint64_t index = (uint64_t)(record - mountstate->opens);

	record->object = open->object;
	record->ino = open->ino;
	record->flags = open->flags;
	record->is_dir = open->is_dir;
	record->opened_by = requests_current();
	record->handle =
		++mountstate->head.serial * MOUNTSTATE_OPENS_MAX + index;
	return record->handle;
}

struct mountstate_open *opens_find(uint64_t handle)
{
	struct mountstate_open *record =
		&mountstate->opens[handle % MOUNTSTATE_OPENS_MAX];

	return handle != 0 && record->handle == handle ? record : NULL;
}

void opens_remove(uint64_t handle)
{
	mountstate_give(MOUNTSTATE_OPEN, opens_find(handle));
}

void opens_note_losses(uint64_t handle, const struct loss_cursor *cursor,
		       bool is_report)
{
	struct mountstate_open *record = opens_find(handle);

	if (is_report)
		record->told_by = requests_current();
	atomic_signal_fence(memory_order_release);
	record->told_losses = cursor->count;
	record->inherits_loss = cursor->inherits;
}

struct loss_cursor opens_losses(const struct mountstate_open *record,
				uint64_t ino)
{
	return (struct loss_cursor){ino, record->told_losses,
				    record->inherits_loss};
}

void opens_resume(void)
{
	struct mountstate_open *record;

	mountstate_for_each (MOUNTSTATE_OPEN, record) {
		if (requests_was_unanswered(record->opened_by)) {
			mountstate_give(MOUNTSTATE_OPEN, record);
		} else if (requests_was_unanswered(record->told_by)) {
			record->told_by_fsync = record->told_by_close = 0;
			record->told_losses = 0;
		}
	}
}
