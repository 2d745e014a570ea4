/* Storage of the change journal.
 *
 * A ring of records, and a ring of their offsets for binary search. Offsets
 * only grow; a record never wraps around the end of the ring. */
#include "storaged/core/journal/journal.h"

#include <stdlib.h>

#include "common/check.h"

struct journal {
	uint8_t *ring;
	size_t ring_bytes;
	uint64_t *offsets; /* each record's offset, by its number */
	size_t offset_count;
	/* The journal holds the records with the numbers in [first, end). */
	uint64_t first;
	uint64_t end;
	uint64_t end_offset;
	uint64_t floor;
	uint64_t index;
	uint64_t generation;
	uint64_t emptied_count;
};

static size_t padded(size_t bytes)
{
	return (bytes + 7) & ~(size_t)7;
}

size_t journal_record_bytes(const struct journal_record *record)
{
	return padded(sizeof(*record) + record->name_bytes +
		      record->to_name_bytes);
}

struct bytes journal_name(const struct journal_record *record)
{
	return (struct bytes){(const uint8_t *)(record + 1),
			      record->name_bytes};
}

struct bytes journal_to_name(const struct journal_record *record)
{
	return (struct bytes){journal_name(record).data + record->name_bytes,
			      record->to_name_bytes};
}

struct journal *journal_new(size_t bytes)
{
	struct journal *journal = calloc(1, sizeof(*journal));

	if (!journal)
		return NULL;
	bytes = bytes < JOURNAL_BYTES_MIN ? JOURNAL_BYTES_MIN : padded(bytes);
	journal->ring_bytes = bytes;
	journal->ring = malloc(bytes);
	journal->offset_count = bytes / sizeof(struct journal_record);
	journal->offsets = calloc(journal->offset_count, sizeof(uint64_t));
	journal->floor = journal_position(0, 0);
	if (journal->ring && journal->offsets)
		return journal;
	journal_free(journal);
	return NULL;
}

void journal_free(struct journal *journal)
{
	if (!journal)
		return;
	free(journal->ring);
	free(journal->offsets);
	free(journal);
}

static uint64_t offset_of(const struct journal *journal, uint64_t number)
{
	return journal->offsets[number % journal->offset_count];
}

static struct journal_record *record_of(const struct journal *journal,
					uint64_t number)
{
	return (void *)(journal->ring +
			offset_of(journal, number) % journal->ring_bytes);
}

const struct journal_record *journal_at(const struct journal *journal,
					uint64_t number)
{
	if (number < journal->first || number >= journal->end)
		return NULL;
	return record_of(journal, number);
}

uint64_t journal_seek(const struct journal *journal, uint64_t position)
{
	uint64_t low = journal->first, high = journal->end;

	while (low < high) {
		uint64_t middle = low + (high - low) / 2;

		if (record_of(journal, middle)->position <= position)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void journal_align(struct journal *journal, uint64_t index)
{
	const uint64_t position = journal_position(index, 0);

	if (index == journal->index)
		return;
	if (index > journal->index || position < journal->floor) {
		journal->first = journal->end;
		journal->floor = position;
		journal->emptied_count++;
	}
	const uint64_t end = journal_seek(journal, position);

	if (end < journal->end)
		journal->end_offset = offset_of(journal, end);
	journal->end = end;
	journal->index = index;
	journal->generation++;
}

void journal_begin(struct journal *journal, uint64_t after, uint64_t last)
{
	journal_align(journal, after);
	journal->index = last;
}

void journal_forget(struct journal *journal)
{
	if (journal->first < journal->end)
		journal->floor = record_of(journal, journal->end - 1)->position;
	journal->first = journal->end;
	journal->emptied_count++;
}

static void *append(struct journal *journal, size_t bytes)
{
	const size_t left =
		journal->ring_bytes - journal->end_offset % journal->ring_bytes;
	const uint64_t offset = journal->end_offset + (bytes > left ? left : 0);

	CHECK(bytes <= journal->ring_bytes);
	journal->end_offset = offset + bytes;
	while (journal->first < journal->end &&
	       journal->end_offset - offset_of(journal, journal->first) >
		       journal->ring_bytes)
		journal->floor = record_of(journal, journal->first++)->position;
	journal->offsets[journal->end % journal->offset_count] = offset;
	return record_of(journal, journal->end++);
}

void journal_add(struct journal *journal, const struct journal_record *record,
		 struct bytes name, struct bytes to_name)
{
	static const uint8_t zeros[8];
	struct journal_record head = *record;
	struct writer w;

	head.name_bytes = (uint16_t)name.bytes;
	head.to_name_bytes = (uint8_t)to_name.bytes;
	const size_t bytes = journal_record_bytes(&head);

	writer_init(&w, append(journal, bytes), bytes);
	writer_put(&w, &head, sizeof(head));
	writer_put(&w, name.data, name.bytes);
	writer_put(&w, to_name.data, to_name.bytes);
	writer_put(&w, zeros, (bytes - writer_bytes(&w)) % sizeof(zeros));
}

uint64_t journal_floor(const struct journal *journal)
{
	return journal->floor;
}

uint64_t journal_index(const struct journal *journal)
{
	return journal->index;
}

uint64_t journal_generation(const struct journal *journal)
{
	return journal->generation;
}

uint64_t journal_emptied_count(const struct journal *journal)
{
	return journal->emptied_count;
}
