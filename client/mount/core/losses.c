/* The inodes that held changes put at risk, and the records of their losses. */
#include "client/mount/core/losses.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/core/losses_copy.h"
#include "common/check.h"

void losses_fini(struct losses *losses)
{
	free(losses->records);
	free(losses->risks);
	*losses = (struct losses){.count = 0};
}

/* --- the copy; these do nothing without one --- */

#define COUNT_SHIFT 32

static uint64_t ring_of(uint64_t first, uint64_t count)
{
	return first % LOSSES_COPY_RISKS_MAX | count << COUNT_SHIFT;
}

static void copy_records(const struct losses *losses)
{
	struct losses_copy *copy = losses->copy;

	if (copy == NULL)
		return;
	const uint64_t index = copy->image_index ^ 1;
	struct losses_image *image = &copy->images[index];

	image->count = losses->count;
	image->unreported_changes = losses->unreported_changes;
	image->range_first_ino = losses->range.first_ino;
	image->range_last_ino = losses->range.last_ino;
	image->range_number = losses->range.number;
	image->record_count = losses->record_count;
	for (size_t i = 0; i < losses->record_count; i++) {
		const struct loss_record *record = &losses->records[i];

		image->records[i].ino = record->ino;
		image->records[i].number = record->number;
		image->records[i].is_unreported = record->is_unreported;
		image->records[i].lacks_data = record->lacks_data;
	}
	copy->image_index = index;
}

/* risk NULL: one that has no place in losses->risks. */
static void copy_add_risk(const struct losses *losses,
			  const struct loss_risk *risk)
{
	struct losses_copy *copy = losses->copy;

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
	copy->ring = ring_of(first, count + 1);
}

/* An empty ring starts at the front again, so that few pages are ever used. */
static void copy_drop_risks(const struct losses *losses, size_t count)
{
	struct losses_copy *copy = losses->copy;

	if (copy == NULL)
		return;
	if (losses->risk_count == 0 && losses->unlisted_change == 0) {
		copy->ring = 0;
		copy->has_unlisted = false;
	} else if (!copy->has_unlisted) {
		copy->ring = ring_of((uint32_t)copy->ring + count,
				     (copy->ring >> COUNT_SHIFT) - count);
	}
}

/* --- records --- */

/* The position that this inode's record has, or would have. */
static size_t index_of(const struct losses *losses, uint64_t ino)
{
	size_t low = 0, high = losses->record_count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (losses->records[middle].ino < ino)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool is_at(const struct losses *losses, size_t index, uint64_t ino)
{
	return index < losses->record_count &&
	       losses->records[index].ino == ino;
}

static struct loss_record get(const struct losses *losses, uint64_t ino)
{
	const size_t index = index_of(losses, ino);

	if (ino == LOSSES_ANY)
		return (struct loss_record){
			.number = losses->count,
			.is_unreported = losses->unreported_changes > 0};
	if (is_at(losses, index, ino))
		return losses->records[index];
	if (losses->range.number != 0 && ino >= losses->range.first_ino &&
	    ino <= losses->range.last_ino)
		return (struct loss_record){ino, losses->range.number, true,
					    true};
	return (struct loss_record){.ino = ino};
}

static void widen_range(struct losses *losses, uint64_t first_ino,
			uint64_t last_ino)
{
	if (losses->range.number != 0) {
		first_ino = MIN(first_ino, losses->range.first_ino);
		last_ino = MAX(last_ino, losses->range.last_ino);
	}
	losses->range.first_ino = first_ino;
	losses->range.last_ino = last_ino;
	losses->range.number = losses->count;
}

static void fold_records(struct losses *losses)
{
	if (losses->record_count > 0)
		widen_range(losses, losses->records[0].ino,
			    losses->records[losses->record_count - 1].ino);
	losses->record_count = 0;
}

static void put(struct losses *losses, struct loss_record record)
{
	CHECK(record.ino != LOSSES_ANY && record.number != 0);
	if (losses->records == NULL)
		losses->records = calloc(LOSSES_RECORDS_MAX, sizeof(record));
	if (losses->records == NULL) {
		widen_range(losses, record.ino, record.ino);
		return;
	}
	size_t index = index_of(losses, record.ino);

	if (!is_at(losses, index, record.ino)) {
		if (losses->record_count == LOSSES_RECORDS_MAX) {
			fold_records(losses);
			index = 0;
		}
		memmove(&losses->records[index + 1], &losses->records[index],
			(losses->record_count++ - index) * sizeof(record));
	}
	losses->records[index] = record;
}

/* --- changes --- */

void losses_risk(struct losses *losses, struct loss_risk risk)
{
	const size_t count = losses->risk_count;

	/* Consecutive writes take the room of one, as in the outbox. */
	if (count > 0 && losses->risks[count - 1].ino == risk.ino &&
	    losses->risks[count - 1].is_data == risk.is_data) {
		losses->risks[count - 1] = risk;
		return;
	}
	if (count == losses->risk_room) {
		const size_t room = 2 * count + 64;
		struct loss_risk *more =
			realloc(losses->risks, room * sizeof(risk));

		if (more == NULL) {
			losses->unlisted_change = risk.change;
			copy_add_risk(losses, NULL);
			return;
		}
		losses->risks = more;
		losses->risk_room = room;
	}
	losses->risks[losses->risk_count++] = risk;
	copy_add_risk(losses, &risk);
}

void losses_commit(struct losses *losses, uint64_t change)
{
	size_t safe = 0;

	if (losses->unlisted_change <= change)
		losses->unlisted_change = 0;
	while (safe < losses->risk_count &&
	       losses->risks[safe].change <= change)
		safe++;
	losses->risk_count -= safe;
	if (safe > 0)
		memmove(losses->risks, losses->risks + safe,
			losses->risk_count * sizeof(*losses->risks));
	copy_drop_risks(losses, safe);
}

void losses_add(struct losses *losses, uint64_t change_count)
{
	CHECK(change_count > 0);
	losses->count++;
	losses->unreported_changes += change_count;
	for (size_t i = 0; i < losses->risk_count; i++) {
		const struct loss_risk *risk = &losses->risks[i];
		struct loss_record record = get(losses, risk->ino);

		record.number = losses->count;
		record.is_unreported = true;
		record.lacks_data |= risk->is_data;
		put(losses, record);
	}
	if (losses->unlisted_change != 0) {
		fold_records(losses);
		widen_range(losses, 1, UINT64_MAX);
	}
	copy_records(losses);
	losses_commit(losses, UINT64_MAX);
}

/* --- reports --- */

struct loss_cursor losses_open(const struct losses *losses, uint64_t ino)
{
	return (struct loss_cursor){
		.ino = ino,
		.count = losses->count,
		.inherits = get(losses, ino).is_unreported,
	};
}

bool losses_since(const struct losses *losses, uint64_t ino, uint64_t count)
{
	return get(losses, ino).number > count;
}

enum rfs_err losses_check(const struct losses *losses,
			  const struct loss_cursor *cursor)
{
	return losses_since(losses, cursor->ino, cursor->count)
		       ? RFS_ERR_HOLD_LOST
		       : RFS_ERR_OK;
}

enum rfs_err losses_report(struct losses *losses, struct loss_cursor *cursor)
{
	const uint64_t number = get(losses, cursor->ino).number;
	const bool is_news = cursor->inherits || number > cursor->count;

	cursor->count = losses->count;
	cursor->inherits = false;
	if (!is_news)
		return RFS_ERR_OK;
	if (cursor->ino == LOSSES_ANY)
		(void)losses_report_all(losses);
	else
		put(losses,
		    (struct loss_record){.ino = cursor->ino, .number = number});
	copy_records(losses);
	return RFS_ERR_HOLD_LOST;
}

uint64_t losses_report_all(struct losses *losses)
{
	const uint64_t change_count = losses->unreported_changes;

	losses->unreported_changes = 0;
	copy_records(losses);
	return change_count;
}

bool losses_lacks_data(const struct losses *losses, uint64_t ino)
{
	return get(losses, ino).lacks_data;
}

void losses_emptied(struct losses *losses, uint64_t ino)
{
	struct loss_record record = get(losses, ino);

	if (!record.lacks_data)
		return;
	record.lacks_data = false;
	put(losses, record);
	copy_records(losses);
}

/* --- the next process --- */

static void load_records(struct losses *losses,
			 const struct losses_image *image)
{
	losses->count = image->count;
	losses->unreported_changes = image->unreported_changes;
	losses->range.first_ino = image->range_first_ino;
	losses->range.last_ino = image->range_last_ino;
	losses->range.number = image->range_number;
	if (image->record_count == 0)
		return;
	losses->records = calloc(LOSSES_RECORDS_MAX, sizeof(*losses->records));
	CHECK(losses->records != NULL);
	losses->record_count = image->record_count;
	for (size_t i = 0; i < image->record_count; i++)
		losses->records[i] = (struct loss_record){
			.ino = image->records[i].ino,
			.number = image->records[i].number,
			.is_unreported = image->records[i].is_unreported != 0,
			.lacks_data = image->records[i].lacks_data != 0,
		};
}

uint64_t losses_attach(struct losses *losses, struct losses_copy *copy)
{
	const uint64_t first = (uint32_t)copy->ring;
	const uint64_t count = copy->ring >> COUNT_SHIFT;
	const uint64_t lost_count = count + copy->has_unlisted;

	load_records(losses, &copy->images[copy->image_index]);
	for (uint64_t i = 0; i < count; i++) {
		const uint64_t index = (first + i) % LOSSES_COPY_RISKS_MAX;

		losses_risk(losses,
			    (struct loss_risk){
				    .ino = copy->risks[index].ino,
				    .change = 1,
				    .is_data = copy->risks[index].is_data,
			    });
	}
	if (copy->has_unlisted)
		losses->unlisted_change = 1;
	losses->copy = copy;
	if (lost_count > 0)
		losses_add(losses, lost_count);
	return lost_count;
}
