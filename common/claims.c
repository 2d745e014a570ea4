/* Notes to bytes and back. */
#include "common/claims.h"

enum { WHOLE_FILE = 1, EXCLUSIVE = 2, WAITS = 4, IS_NEXT = 8 };

void claims_write_head(struct writer *w, const struct claims_head *head)
{
	writer_u32le(w, head->now_sec);
	writer_u64le(w, head->dir);
	writer_u8(w, head->is_of_pin);
	writer_u8(w, (uint8_t)head->name.bytes);
	writer_put(w, head->name.data, head->name.bytes);
}

bool claims_read_head(struct reader *r, struct claims_head *head)
{
	head->now_sec = reader_u32le(r);
	head->dir = reader_u64le(r);
	head->is_of_pin = reader_u8(r) != 0;
	head->name.bytes = reader_u8(r);
	head->name.data = reader_take(r, head->name.bytes);
	if (r->bad)
		*head = (struct claims_head){.dir = 0};
	return !r->bad;
}

void claims_renumber(uint8_t *note, size_t bytes, uint64_t from, uint64_t to)
{
	struct claims_head head;
	struct reader r;
	struct writer w;

	reader_init(&r, note, bytes);
	if (!claims_read_head(&r, &head) || head.dir != from)
		return;
	writer_init(&w, note + CLAIMS_CLOCK_BYTES, sizeof(to));
	writer_u64le(&w, to);
}

bool claims_write(struct writer *w, const struct claim *claim)
{
	const struct lock *lock = &claim->lock;
	struct writer tried = *w;

	writer_u64le(&tried, lock->owner);
	writer_u64le(&tried, lock->first);
	writer_u64le(&tried, lock->last);
	writer_u32le(&tried, lock->pid);
	writer_u32le(&tried, claim->uid);
	writer_u32le(&tried, claim->since_sec);
	writer_u8(&tried, (uint8_t)((lock->kind == LOCK_FILE ? WHOLE_FILE : 0) |
				    (lock->exclusive ? EXCLUSIVE : 0) |
				    (claim->waits ? WAITS : 0) |
				    (claim->is_next ? IS_NEXT : 0)));
	writer_put(&tried, claim->program, CLAIMS_PROGRAM_BYTES - 1);
	if (!tried.bad)
		*w = tried;
	return !tried.bad;
}

bool claims_read(struct reader *r, struct claim *claim)
{
	*claim = (struct claim){.lock.owner = reader_u64le(r)};
	claim->lock.first = reader_u64le(r);
	claim->lock.last = reader_u64le(r);
	claim->lock.pid = reader_u32le(r);
	claim->uid = reader_u32le(r);
	claim->since_sec = reader_u32le(r);
	const uint8_t bits = reader_u8(r);

	claim->lock.kind = bits & WHOLE_FILE ? LOCK_FILE : LOCK_RANGE;
	claim->lock.exclusive = bits & EXCLUSIVE;
	claim->waits = bits & WAITS;
	claim->is_next = bits & IS_NEXT;
	reader_copy(r, claim->program, CLAIMS_PROGRAM_BYTES - 1);
	return !r->bad;
}

void claims_write_item(struct writer *w, uint64_t number, struct bytes note)
{
	writer_u64le(w, number);
	writer_u32le(w, (uint32_t)note.bytes);
	writer_put(w, note.data, note.bytes);
}

bool claims_read_item(struct reader *r, uint64_t *number, struct bytes *note)
{
	*number = reader_u64le(r);
	note->bytes = reader_u32le(r);
	note->data = reader_take(r, note->bytes);
	return !r->bad;
}
