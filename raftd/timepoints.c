/* A sorted list that grows at its end and shrinks at its start. */
#include "raftd/timepoints.h"

#include <stdlib.h>
#include <string.h>

#include "common/list.h"

struct timepoint {
	struct timepoint *prev, *next;
	uint64_t index;
	size_t bytes;
	uint8_t image[];
};

void timepoints_fini(struct timepoints *points)
{
	while (points->first)
		free(DL_SHIFT(points->first));
}

static void prune(struct timepoints *points, uint64_t first_index)
{
	while (points->first && points->first->next &&
	       points->first->next->index < first_index)
		free(DL_SHIFT(points->first));
}

void timepoints_add(struct timepoints *points, uint64_t first_index,
		    uint64_t index, struct bytes image)
{
	struct timepoint *before = DL_LAST(points->first);

	while (before && before->index > index)
		before = before == points->first ? NULL : before->prev;
	if (image.bytes > TIMEPOINTS_BYTES_MAX ||
	    (before && before->index == index))
		return;
	struct timepoint *point = malloc(sizeof(*point) + image.bytes);

	if (!point)
		return;
	point->index = index;
	point->bytes = image.bytes;
	memcpy(point->image, image.data, image.bytes);
	DL_APPEND_ELEM(points->first, before, point);
	prune(points, first_index);
}

size_t timepoints_choose(struct timepoints *points, uint64_t first_index,
			 struct bytes chosen[TIMEPOINTS_CHOSEN])
{
	size_t count = 0;

	prune(points, first_index);
	for (const struct timepoint *point = points->first; point;
	     point = count == 2 && point->next ? DL_LAST(points->first)
					       : point->next)
		chosen[count++] = (struct bytes){point->image, point->bytes};
	return count;
}
