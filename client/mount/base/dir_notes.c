/* Stores a value in a list of records. The first record is written last, and
 * freed first. */
#include "client/mount/base/dir_notes.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PART_BYTES sizeof(mountstate->notes[0].part)

/* Each directory has a name, and its loss costs least. So names leave room. */
#define NAMES_RECORDS_MAX (MOUNTSTATE_NOTES_MAX / 2)

static _Atomic size_t record_count;

static struct mountstate_note *next_of(const struct mountstate_note *record)
{
	return record->next == 0 || record->next > MOUNTSTATE_NOTES_MAX
		       ? NULL
		       : &mountstate->notes[record->next - 1];
}

void dir_notes_drop(struct mountstate_note **note)
{
	while (*note != NULL) {
		struct mountstate_note *record = *note;

		*note = next_of(record);
		mountstate_give(MOUNTSTATE_NOTE, record);
		record_count--;
	}
}

/* A full array would make the whole state incomplete. */
static bool reserve(enum dir_notes_kind kind, size_t count)
{
	const size_t count_max = kind == DIR_NOTES_NAME ? NAMES_RECORDS_MAX
							: MOUNTSTATE_NOTES_MAX;

	if (atomic_fetch_add(&record_count, count) + count <= count_max)
		return true;
	record_count -= count;
	return false;
}

void dir_notes_set(struct mountstate_note **note, enum dir_notes_kind kind,
		   uint64_t owner, struct bytes value)
{
	const size_t count = howmany(value.bytes, PART_BYTES);

	dir_notes_drop(note);
	if (mountstate == NULL || !reserve(kind, count))
		return;
	for (size_t i = count; i-- > 0;) {
		struct mountstate_note *record =
			mountstate_take(MOUNTSTATE_NOTE);

		if (*note != NULL)
			record->next =
				(uint32_t)(*note - mountstate->notes) + 1;
		record->bytes = (uint32_t)(value.bytes - i * PART_BYTES);
		record->kind = (uint8_t)kind;
		record->is_first = i == 0;
		memcpy(record->part, value.data + i * PART_BYTES,
		       MIN(record->bytes, PART_BYTES));
		record->owner = owner;
		*note = record;
	}
}

void *dir_notes_value(const struct mountstate_note *note)
{
	uint8_t *value = calloc((size_t)note->bytes + 1, 1);

	for (size_t at = 0; value != NULL && note != NULL; at += PART_BYTES) {
		memcpy(value + at, note->part, MIN(note->bytes, PART_BYTES));
		note = next_of(note);
	}
	return value;
}

/* The process may have died of a stray write. */
static bool is_whole(const struct mountstate_note *record)
{
	while (record->bytes > PART_BYTES) {
		const struct mountstate_note *next = next_of(record);

		if (next == NULL || next->owner != record->owner ||
		    next->kind != record->kind ||
		    next->bytes != record->bytes - PART_BYTES)
			return false;
		record = next;
	}
	return record->next == 0;
}

void dir_notes_resume(dir_notes_adopt *adopt, void *ctx)
{
	struct mountstate_note *record;

	record_count = 0;
	mountstate_for_each (MOUNTSTATE_NOTE, record)
		record->is_adopted = false;
	mountstate_for_each (MOUNTSTATE_NOTE, record) {
		if (!record->is_first || !is_whole(record) ||
		    !adopt(ctx, record))
			continue;
		for (struct mountstate_note *part = record; part != NULL;
		     part = next_of(part))
			part->is_adopted = true;
	}
	mountstate_for_each (MOUNTSTATE_NOTE, record) {
		if (record->is_adopted)
			record_count++;
		else
			mountstate_give(MOUNTSTATE_NOTE, record);
	}
}
