/* Maps handles to their records. */
#include "client/mount/base/opens.h"

#include <fcntl.h>
#include <pthread.h>

#include "client/mount/base/requests.h"

static pthread_mutex_t removing = PTHREAD_MUTEX_INITIALIZER;

/* Its mappings get dirty without a request, and outlast no RELEASE. */
static bool is_mappable(const struct mountstate_open *open)
{
	return open != NULL && (open->flags & O_ACCMODE) == O_RDWR;
}

uint64_t opens_add(const struct mountstate_open *open)
{
	struct mountstate_open *record = mountstate_take(MOUNTSTATE_OPEN);

	if (record == NULL)
		return 0;
	const uint64_t index = (uint64_t)(record - mountstate->opens);

	record->object = open->object;
	record->ino = open->ino;
	record->flags = open->flags;
	record->opener = open->opener;
	record->dir_opener = open->dir_opener;
	record->is_dir = open->is_dir;
	record->is_direct = open->is_direct;
	record->program_use = open->program_use;
	record->opened_by = open->opened_by;
	record->handle =
		++mountstate->head.serial * MOUNTSTATE_OPENS_MAX + index;
	if (is_mappable(record))
		mountstate->head.sync.mappable_count++;
	return record->handle;
}

uint64_t opens_last_handle(void)
{
	return (mountstate->head.serial + 1) * MOUNTSTATE_OPENS_MAX - 1;
}

struct mountstate_open *opens_find(uint64_t handle)
{
	struct mountstate_open *record =
		&mountstate->opens[handle % MOUNTSTATE_OPENS_MAX];

	return handle != 0 && record->handle == handle ? record : NULL;
}

void opens_remove(uint64_t handle)
{
	pthread_mutex_lock(&removing);
	struct mountstate_open *record = opens_find(handle);

	if (is_mappable(record))
		mountstate->head.sync.mappable_count--;
	mountstate_give(MOUNTSTATE_OPEN, record);
	pthread_mutex_unlock(&removing);
}

bool opens_describe(uint64_t handle, uint64_t *ino, int32_t *opener)
{
	pthread_mutex_lock(&removing);
	const struct mountstate_open *record = opens_find(handle);

	if (record != NULL) {
		*ino = record->ino;
		*opener = opens_opener(record);
	}
	pthread_mutex_unlock(&removing);
	return record != NULL;
}

void opens_visit(void (*visit)(void *ctx, struct mountstate_open *open),
		 void *ctx)
{
	struct mountstate_open *record;

	pthread_mutex_lock(&removing);
	mountstate_for_each (MOUNTSTATE_OPEN, record)
		visit(ctx, record);
	pthread_mutex_unlock(&removing);
}

void opens_resume(void)
{
	struct mountstate_open *record;
	uint32_t mappable_count = 0;

	mountstate_for_each (MOUNTSTATE_OPEN, record) {
		if (requests_was_unanswered(record->opened_by)) {
			mountstate_give(MOUNTSTATE_OPEN, record);
			continue;
		}
		if (requests_was_unanswered(record->told_by))
			record->inherits_loss = true;
		mappable_count += is_mappable(record);
	}
	mountstate->head.sync.mappable_count = mappable_count;
}
