/* Divides the room on a disk by its growth. */
#include "health/capacity.h"

#include <math.h>
#include <stdio.h>
#include <sys/param.h>

#include "common/fullness.h"
#include "common/output/show.h"
#include "common/units.h"

#define DAY_NS (86400 * NS_PER_SEC)
/* A forecast in words reaches at most so many times the observed time. */
#define REACH 48

double capacity_percent(const DistributedFs__DiskSupply *supply)
{
	return supply == NULL
		       ? 0
		       : fullness_percent(supply->capacity - supply->remaining,
					  supply->capacity);
}

uint64_t capacity_fullest_bytes(const DistributedFs__StorageStatus *storage)
{
	const DistributedFs__DiskSupply *space = storage->disk_space;
	const DistributedFs__DiskSupply *inodes = storage->disk_inodes;

	if (storage->disk_full)
		return 0;
	if (space == NULL || inodes == NULL)
		return storage->free_bytes;
	/* Each MiB of large files needs an inode. */
	if (inodes->capacity > 0 && inodes->remaining < space->remaining / MIB)
		return inodes->remaining * MIB;
	return space->remaining;
}

uint64_t capacity_available_bytes(const DistributedFs__StorageStatus *storage)
{
	if (storage->chunk_disk == NULL || storage->disk_full)
		return capacity_fullest_bytes(storage);
	/* The first leaves out the reserve, but counts an object store. */
	if (capacity_has_two_disks(storage))
		return MIN(storage->available_bytes,
			   storage->chunk_disk->room_bytes);
	return MIN(storage->available_bytes, storage->chunk_disk->free_bytes);
}

bool capacity_has_two_disks(const DistributedFs__StorageStatus *storage)
{
	const DistributedFs__ChunkDiskStatus *disks = storage->chunk_disk;

	return disks != NULL && disks->fault[0] == '\0' &&
	       disks->data_dir != NULL && disks->data_dir[0] != '\0';
}

bool capacity_data_dir_is_short(const DistributedFs__ChunkDiskStatus *disks)
{
	return (double)disks->data_dir_room_bytes * (double)disks->total_bytes <
	       (double)disks->room_bytes * (double)disks->data_dir_total_bytes;
}

static uint64_t beyond(uint64_t bytes, uint64_t limit)
{
	return bytes - MIN(bytes, limit);
}

static bool fits(struct capacity_need *need, const char *where,
		 uint64_t room_bytes, uint64_t needed_bytes)
{
	*need = (struct capacity_need){where, room_bytes, needed_bytes};
	return needed_bytes <= room_bytes;
}

bool capacity_takes_all(const DistributedFs__StorageStatus *storage,
			const DistributedFs__StorageStatus *whole,
			struct capacity_need *need)
{
	const DistributedFs__ChunkDiskStatus *disks = storage->chunk_disk;
	const uint64_t lacking_bytes = beyond(
		whole->bytes, whole->window_bytes + storage->chunk_bytes);
	const uint64_t small_bytes =
		MIN(lacking_bytes,
		    beyond(whole->packed_bytes, storage->packed_bytes));

	if (capacity_has_two_disks(storage))
		return fits(need, " in data_dir", disks->data_dir_room_bytes,
			    small_bytes) &&
		       fits(need, " in chunk_dir", disks->room_bytes,
			    lacking_bytes - small_bytes);
	if (disks != NULL && disks->fault[0] != '\0')
		return fits(need, " in chunk_dir", 0, lacking_bytes);
	/* Its cache stays, so that is no room. */
	return fits(need, "",
		    beyond(capacity_fullest_bytes(storage),
			   storage->disk_space ? storage->disk_space->evictable
					       : 0),
		    lacking_bytes);
}

static double days_of(const DistributedFs__DiskSupply *supply)
{
	if (supply == NULL || supply->growth_span_ns <= 0)
		return NAN;
	if (supply->capacity == 0 || supply->growth_per_day <= 0)
		return INFINITY;
	return (double)supply->remaining / (double)supply->growth_per_day;
}

static const DistributedFs__DiskSupply *
first_to_end(const DistributedFs__StorageStatus *storage)
{
	return days_of(storage->disk_inodes) < days_of(storage->disk_space)
		       ? storage->disk_inodes
		       : storage->disk_space;
}

double capacity_days_left(const DistributedFs__StorageStatus *storage)
{
	return days_of(first_to_end(storage));
}

const char *capacity_outlook(const DistributedFs__StorageStatus *storage,
			     char text[CAPACITY_OUTLOOK_BYTES])
{
	const DistributedFs__DiskSupply *supply = first_to_end(storage);
	const double days = days_of(supply);
	char span[SHOW_SPAN_BYTES], left[32];

	if (isnan(days)) {
		snprintf(text, CAPACITY_OUTLOOK_BYTES,
			 "days left unknown: growth is measured over an hour "
			 "or more");
		return text;
	}
	const double reach_days =
		REACH * (double)supply->growth_span_ns / (double)DAY_NS;

	if (days > reach_days)
		snprintf(left, sizeof(left), "more than %.0f days",
			 floor(reach_days));
	else if (days >= 2)
		snprintf(left, sizeof(left), "about %.0f days", days);
	else if (days * 24 >= 2)
		snprintf(left, sizeof(left), "about %.0f hours", days * 24);
	else
		snprintf(left, sizeof(left), "less than 2 hours");
	show_span(supply->growth_span_ns, span);
	if (isinf(days))
		snprintf(text, CAPACITY_OUTLOOK_BYTES,
			 "no growth over the last %s", span);
	else
		snprintf(text, CAPACITY_OUTLOOK_BYTES,
			 "%s left at the growth of the last %s", left, span);
	return text;
}
