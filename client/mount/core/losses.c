/* Records which files have lost acknowledged writes, and which processes made
 * those writes. Decides which calls must fail as a result. */
#include "client/mount/core/losses.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/core/losses_copy.h"
#include "common/check.h"

void losses_fini(struct losses *losses)
{
	free(losses->records);
	if (losses->copy == NULL)
		free(losses->writers);
	*losses = (struct losses){.count = 0};
}

static void copy_records(const struct losses *losses)
{
	struct losses_copy *copy = losses->copy;

	if (copy == NULL)
		return;
	const uint64_t index = copy->image_index ^ 1;
	struct losses_image *image = &copy->images[index];

	image->count = losses->count;
	image->range_first_ino = losses->range.first_ino;
	image->range_last_ino = losses->range.last_ino;
	image->range_number = losses->range.number;
	image->record_count = losses->record_count;
	for (size_t i = 0; i < losses->record_count; i++) {
		const struct loss_record *record = &losses->records[i];

		image->records[i].ino = record->ino;
		image->records[i].number = record->number;
		image->records[i].is_unreported = record->is_unreported;
		image->records[i].is_unheard = record->is_unheard;
		image->records[i].has_unknown_writer =
			record->has_unknown_writer;
		image->records[i].err =
			record->is_unreported ? (uint8_t)record->err : 0;
		image->records[i].lacks_data = record->lacks_data;
	}
	copy->image_index = index;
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

static bool is_in_range(const struct losses *losses, uint64_t ino)
{
	return losses->range.number != 0 && ino >= losses->range.first_ino &&
	       ino <= losses->range.last_ino;
}

static unsigned int count_unheard(const struct losses *losses)
{
	unsigned int count = 0;

	for (size_t i = 0; i < losses->record_count; i++)
		count += losses->records[i].is_unheard;
	return count;
}

struct loss_record losses_get(const struct losses *losses, uint64_t ino)
{
	const size_t index = index_of(losses, ino);
	struct loss_record record = {.ino = ino, .err = RFS_ERR_HOLD_LOST};

	if (ino == LOSSES_ANY) {
		record.number = losses->count;
		record.is_unreported = count_unheard(losses) > 0;
	} else if (is_at(losses, index, ino)) {
		record = losses->records[index];
	} else if (is_in_range(losses, ino)) {
		record.number = losses->range.number;
		record.is_unreported = record.lacks_data = true;
	}
	return record;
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

static void update(struct losses *losses, struct loss_record record)
{
	put(losses, record);
	copy_records(losses);
}

static struct loss_record as_reported(struct loss_record record)
{
	record.is_unreported = record.is_unheard = false;
	record.lacks_data = record.has_unknown_writer = false;
	return record;
}

/* --- writers --- */

/* Returns the next process from *index on that has lost writes to the inode;
 * NULL if there is none. LOSSES_ANY matches all inodes. */
static struct loss_writer *next_writer(const struct losses *losses,
				       uint64_t ino, size_t *index)
{
	while (losses->writers != NULL && *index < losses->writers->used) {
		struct loss_writer *writer = &losses->writers->list[(*index)++];

		if (writer->ino != 0 &&
		    (ino == LOSSES_ANY || writer->ino == ino))
			return writer;
	}
	return NULL;
}

/* Records that the process has lost writes to the inode. Returns false if the
 * list has no room. */
static bool add_writer(struct losses *losses, uint64_t ino, int32_t process)
{
	if (losses->writers == NULL)
		losses->writers = calloc(1, sizeof(*losses->writers));
	struct loss_writers *writers = losses->writers;

	if (writers == NULL)
		return false;
	size_t place = writers->used;

	for (size_t i = place; i-- > 0;) {
		if (writers->list[i].ino == 0)
			place = i;
		if (writers->list[i].ino == ino &&
		    writers->list[i].process == process) {
			place = i;
			break;
		}
	}
	if (place == LOSSES_WRITERS_MAX)
		return false;
	writers->list[place].process = process;
	writers->list[place].holds_back = true;
	writers->list[place].ino = ino;
	writers->used = MAX(writers->used, place + 1);
	return true;
}

void losses_reap(struct losses *losses, uint64_t ino,
		 bool (*is_alive)(int32_t process))
{
	struct loss_writers *writers = losses->writers;
	struct loss_writer *writer;
	int32_t living = LOSSES_ANYBODY;

	for (size_t i = 0; (writer = next_writer(losses, ino, &i)) != NULL;) {
		if (writer->process == living || is_alive(writer->process))
			living = writer->process;
		else
			writer->ino = 0;
	}
	while (writers != NULL && writers->used > 0 &&
	       writers->list[writers->used - 1].ino == 0)
		writers->used--;
}

/* --- a loss --- */

static enum rfs_err err_of(enum rfs_err cause)
{
	return cause == RFS_ERR_DQUOT || cause == RFS_ERR_NOSPC
		       ? cause
		       : RFS_ERR_HOLD_LOST;
}

void losses_add(struct losses *losses, const struct loss *loss)
{
	struct loss_record record = losses_get(losses, loss->ino);

	record.number = ++losses->count;
	record.age_sec = 0;
	record.err = err_of(loss->cause);
	record.is_unreported = record.is_unheard = record.lacks_data = true;
	for (size_t i = 0; i < loss->writer_count; i++)
		if (loss->writers[i] == LOSSES_ANYBODY ||
		    !add_writer(losses, loss->ino, loss->writers[i]))
			record.has_unknown_writer = true;
	update(losses, record);
}

/* --- descriptions --- */

static bool stops_opener(const struct losses *losses,
			 const struct loss_record *record, int32_t process)
{
	const bool is_held_back =
		record->is_unreported && record->age_sec < LOSSES_HOLD_BACK_SEC;
	const struct loss_writer *writer;
	size_t i = 0;

	if (record->ino == LOSSES_ANY || record->number == 0)
		return false;
	while ((writer = next_writer(losses, record->ino, &i)) != NULL)
		if (writer->process == process ||
		    (is_held_back && writer->holds_back))
			return true;
	return record->has_unknown_writer;
}

struct loss_cursor losses_open(const struct losses *losses, uint64_t ino,
			       int32_t process)
{
	const struct loss_record record = losses_get(losses, ino);

	return (struct loss_cursor){
		.ino = ino,
		.count = losses->count,
		.stop = stops_opener(losses, &record, process) ? record.err
							       : RFS_ERR_OK,
		.inherits = record.is_unreported,
	};
}

/* Records that the process gets an error for its lost writes to the inode.
 * Returns true if it was the last such writer, so that all of them have now got
 * an error. */
static bool tell_writer(struct losses *losses, uint64_t ino,
			enum loss_call call, int32_t process)
{
	struct loss_writer *writer;
	bool is_told = false, has_others = false;

	for (size_t i = 0; (writer = next_writer(losses, ino, &i)) != NULL;) {
		if (writer->process != process) {
			has_others = true;
		} else if (call == LOSS_CLOSE) {
			writer->holds_back = false;
		} else {
			writer->ino = 0;
			is_told = true;
		}
	}
	return is_told && !has_others;
}

static void note_error(struct losses *losses, struct loss_record record,
		       enum loss_call call, int32_t process)
{
	if (record.ino == LOSSES_ANY) {
		(void)losses_take_files(losses);
		return;
	}
	if (tell_writer(losses, record.ino, call, process) &&
	    !record.has_unknown_writer)
		record.lacks_data = false;
	if (!record.is_unreported)
		return;
	record.is_unheard = false;
	if (call == LOSS_USE)
		record.has_unknown_writer = false;
	update(losses, call == LOSS_SYNC ? as_reported(record) : record);
}

enum rfs_err losses_check(struct losses *losses, struct loss_cursor *cursor,
			  enum loss_call call, int32_t process)
{
	const struct loss_record record = losses_get(losses, cursor->ino);

	if (record.number > cursor->count) {
		if (cursor->ino == LOSSES_ANY)
			cursor->inherits = true;
		else
			cursor->stop = record.err;
	}
	cursor->count = losses->count;
	enum rfs_err err = cursor->stop;

	if (call == LOSS_SYNC && cursor->inherits) {
		cursor->inherits = false;
		err = record.err;
	}
	if (err != RFS_ERR_OK && call != LOSS_BACKGROUND)
		note_error(losses, record, call, process);
	return err;
}

enum rfs_err losses_rely_on(const struct losses *losses, uint64_t ino)
{
	const struct loss_record record = losses_get(losses, ino);

	return record.lacks_data ? record.err : RFS_ERR_OK;
}

/* --- the end of a loss --- */

void losses_emptied(struct losses *losses, uint64_t ino)
{
	const struct loss_record record = losses_get(losses, ino);
	struct loss_writer *writer;

	for (size_t i = 0; (writer = next_writer(losses, ino, &i)) != NULL;)
		writer->ino = 0;
	if (record.is_unreported)
		update(losses, as_reported(record));
}

unsigned int losses_take_files(struct losses *losses)
{
	const unsigned int count = count_unheard(losses);

	for (size_t i = 0; i < losses->record_count; i++)
		losses->records[i].is_unheard = false;
	copy_records(losses);
	return count;
}

void losses_age(struct losses *losses, uint32_t seconds,
		bool (*stops_any)(void *ctx, uint64_t ino), void *ctx)
{
	size_t kept = 0;

	for (size_t i = 0; i < losses->record_count; i++) {
		struct loss_record record = losses->records[i];

		record.age_sec += seconds;
		if (record.is_unreported || is_in_range(losses, record.ino) ||
		    stops_any(ctx, record.ino) ||
		    next_writer(losses, record.ino, &(size_t){0}) != NULL)
			losses->records[kept++] = record;
	}
	if (kept == losses->record_count)
		return;
	losses->record_count = kept;
	copy_records(losses);
}

/* --- the next process --- */

static void load_records(struct losses *losses,
			 const struct losses_image *image)
{
	losses->count = image->count;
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
			.is_unheard = image->records[i].is_unheard != 0,
			.has_unknown_writer =
				image->records[i].has_unknown_writer != 0,
			.err = err_of((enum rfs_err)image->records[i].err),
			.lacks_data = image->records[i].lacks_data != 0,
		};
}

void losses_attach(struct losses *losses, struct losses_copy *copy,
		   struct loss_writers *writers)
{
	CHECK(losses->count == 0);
	load_records(losses, &copy->images[copy->image_index]);
	losses->copy = copy;
	losses->writers = writers;
}
