/* The list of risks, and its copy for the next process. */
#include "client/mount/core/risks.h"

#include <stdlib.h>
#include <string.h>

#include "client/mount/core/losses_copy.h"
#include "common/check.h"

void risks_fini(struct risks *risks)
{
	free(risks->list);
	free(risks->latest.risks);
	*risks = (struct risks){.count = 0};
}

/* --- the copy; these do nothing without one --- */

#define COUNT_SHIFT 32

static uint64_t ring_of(uint64_t first, uint64_t count)
{
	return first % LOSSES_COPY_RISKS_MAX | count << COUNT_SHIFT;
}

/* risk NULL: one that has no place in risks->list. */
static void copy_add_risk(const struct risks *risks,
			  const struct loss_risk *risk)
{
	struct losses_copy *copy = risks->copy;

	if (copy == NULL || copy->has_unlisted)
		return;
	const uint64_t first = (uint32_t)copy->ring;
	const uint64_t count = copy->ring >> COUNT_SHIFT;
	const uint64_t index = (first + count) % LOSSES_COPY_RISKS_MAX;

	if (risk == NULL || count == LOSSES_COPY_RISKS_MAX) {
		copy->has_unlisted = true;
		return;
	}
	copy->risks[index].ino = risk->ino;
	copy->risks[index].is_data = risk->is_data;
	copy->risks[index].is_new_file = risk->is_new_file;
	copy->risks[index].writer = risk->writer;
	copy->ring = ring_of(first, count + 1);
}

/* An empty ring starts at the front again, so that few pages are ever used. */
static void copy_drop_risks(const struct risks *risks, size_t count)
{
	struct losses_copy *copy = risks->copy;

	if (copy == NULL)
		return;
	if (risks->count == 0 && risks->unlisted_change == 0) {
		copy->ring = 0;
		copy->has_unlisted = false;
	} else if (!copy->has_unlisted) {
		copy->ring = ring_of((uint32_t)copy->ring + count,
				     (copy->ring >> COUNT_SHIFT) - count);
	}
}

/* --- changes --- */

void risks_add(struct risks *risks, struct loss_risk risk)
{
	const size_t count = risks->count;

	/* Consecutive writes take the room of one, as in the outbox. */
	if (count > 0 && risks->list[count - 1].ino == risk.ino &&
	    risks->list[count - 1].is_data == risk.is_data &&
	    risks->list[count - 1].is_new_file == risk.is_new_file &&
	    risks->list[count - 1].writer == risk.writer) {
		risks->list[count - 1] = risk;
		return;
	}
	if (count == risks->room) {
		const size_t room = 2 * count + 64;
		struct loss_risk *more =
			realloc(risks->list, room * sizeof(risk));

		if (more == NULL) {
			risks->unlisted_change = risk.change;
			copy_add_risk(risks, NULL);
			return;
		}
		risks->list = more;
		risks->room = room;
	}
	risks->list[risks->count++] = risk;
	copy_add_risk(risks, &risk);
}

void risks_commit(struct risks *risks, uint64_t change)
{
	size_t safe = 0;

	if (risks->unlisted_change <= change)
		risks->unlisted_change = 0;
	while (safe < risks->count && risks->list[safe].change <= change)
		safe++;
	risks->count -= safe;
	if (safe > 0)
		memmove(risks->list, risks->list + safe,
			risks->count * sizeof(*risks->list));
	copy_drop_risks(risks, safe);
}

void risks_lose(struct risks *risks, uint64_t change_count)
{
	CHECK(change_count > 0);
	free(risks->latest.risks);
	risks->latest = (struct loss){
		.risks = risks->list,
		.risk_count = risks->count,
		.has_unlisted = risks->unlisted_change != 0,
		.change_count = change_count,
	};
	risks->loss_count++;
	if (risks->lost != NULL)
		risks->lost(risks->lost_ctx, &risks->latest);
	risks->list = NULL;
	risks->count = risks->room = 0;
	risks_commit(risks, UINT64_MAX);
}

bool risks_lost_since(const struct risks *risks, uint64_t ino,
		      uint64_t loss_count)
{
	const struct loss *latest = &risks->latest;

	if (loss_count == risks->loss_count)
		return false;
	for (size_t i = 0; i < latest->risk_count; i++)
		if (latest->risks[i].ino == ino)
			return true;
	return ino == LOSSES_ANY || latest->has_unlisted ||
	       loss_count + 1 < risks->loss_count;
}

uint64_t risks_attach(struct risks *risks, struct losses_copy *copy,
		      bool are_saved)
{
	const uint64_t first = (uint32_t)copy->ring;
	const uint64_t count = copy->ring >> COUNT_SHIFT;
	const uint64_t lost_count = are_saved ? 0 : count + copy->has_unlisted;

	for (uint64_t i = 0; i < count; i++) {
		const uint64_t index = (first + i) % LOSSES_COPY_RISKS_MAX;

		risks_add(risks,
			  (struct loss_risk){
				  .ino = copy->risks[index].ino,
				  .change = 1,
				  .is_data = copy->risks[index].is_data,
				  .is_new_file = copy->risks[index].is_new_file,
				  .writer = copy->risks[index].writer,
			  });
	}
	if (copy->has_unlisted)
		risks->unlisted_change = 1;
	risks->copy = copy;
	if (lost_count > 0)
		risks_lose(risks, lost_count);
	return lost_count;
}
