/* A sorted list that grows at its end and shrinks at its start. */
#include "raftd/timepoints.h"

#include <stdlib.h>
#include <string.h>

struct timepoint {
	struct timepoint *next;
	uint64_t index;
	size_t bytes;
	uint8_t image[];
};

static void drop_first(struct timepoints *points)
{
	struct timepoint *first = points->first;

	points->first = first->next;
	free(first);
}

void timepoints_fini(struct timepoints *points)
{
	while (points->first)
		drop_first(points);
	points->last = NULL;
}

static void prune(struct timepoints *points, uint64_t first_index)
{
	while (points->first && points->first->next &&
	       points->first->next->index < first_index)
		drop_first(points);
}

void timepoints_add(struct timepoints *points, uint64_t first_index,
		    uint64_t index, struct bytes image)
{
	struct timepoint **place = &points->first;

	if (points->last && points->last->index < index)
		place = &points->last->next;
	while (*place && (*place)->index < index)
		place = &(*place)->next;
	if (image.bytes > TIMEPOINTS_BYTES_MAX ||
	    (*place && (*place)->index == index))
		return;
	struct timepoint *point = malloc(sizeof(*point) + image.bytes);

	if (!point)
		return;
	point->next = *place;
	point->index = index;
	point->bytes = image.bytes;
	memcpy(point->image, image.data, image.bytes);
	*place = point;
	if (!point->next)
		points->last = point;
	prune(points, first_index);
}

size_t timepoints_choose(struct timepoints *points, uint64_t first_index,
			 struct bytes chosen[TIMEPOINTS_CHOSEN])
{
	size_t count = 0;

	prune(points, first_index);
	for (const struct timepoint *point = points->first; point;
	     point = count == 2 && point->next ? points->last : point->next)
		chosen[count++] = (struct bytes){point->image, point->bytes};
	return count;
}
