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
	return MIN(storage->available_bytes, storage->chunk_disk->free_bytes);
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
