/* Decides whether a FUSE write continues an appending write(2). */
#include "client/mount/file/record.h"

#include <unistd.h>

#include "client/lib/raftfs.h"

/* A request is full at a number of pages. With O_DIRECT these are pages of the
 * program's memory, so it may have up to one page less than a window. */
static bool is_full(const struct record_part *part)
{
	return part->bytes > RAFTFS_WINDOW_BYTES - (size_t)getpagesize();
}

/* Each segment takes one of the request's pages, even for one byte. */
size_t record_full_bytes_min(void)
{
	return RAFTFS_WINDOW_BYTES / (size_t)getpagesize();
}

bool record_may_go_on(const struct record_part *part)
{
	const size_t page_bytes = (size_t)getpagesize();

	if (part->kind == RECORD_DIRECT_MORE ||
	    part->kind == RECORD_DIRECT_LAST)
		return part->kind == RECORD_DIRECT_MORE;
	return is_full(part) ||
	       (part->kind == RECORD_BUFFERED &&
		part->offset % page_bytes != 0 &&
		(part->offset + part->bytes) % page_bytes == 0);
}

/* After a crash, only the saved parts show where a call began. They can include
 * the request that is repeated. */
static bool is_in_saved_call(const struct record *record,
			     const struct record_part *part)
{
	return record->call.thread == 0 && record->thread == part->thread &&
	       part->offset > record->start &&
	       (part->offset < record->end || (part->offset == record->end &&
					       record->open_until_raw_ns != 0));
}

enum record_kind record_classify(struct record *record,
				 const struct record_part *part,
				 uint64_t call_bytes)
{
	struct record_call *call = &record->call;

	if (is_in_saved_call(record, part))
		call->start = record->start;
	else if (call->thread != part->thread || call->bytes != call_bytes ||
		 call->next_offset != part->offset)
		call->start = part->offset;
	call->thread = part->thread;
	call->next_offset = part->offset + part->bytes;
	const bool has_more = call->next_offset - call->start < call_bytes;

	call->bytes = has_more ? call_bytes : 0;
	return has_more ? RECORD_DIRECT_MORE : RECORD_DIRECT_LAST;
}

bool record_goes_on(const struct record *record, const struct record_part *part)
{
	return (record->announced || record->open_until_raw_ns != 0) &&
	       record->thread == part->thread && record->end == part->offset &&
	       !(record->announced && part->kind != RECORD_BUFFERED);
}

static void begin_wait(struct record *record, int64_t now_raw_ns)
{
	record->is_in_first_half = true;
	record->open_until_raw_ns =
		now_raw_ns + (record->is_served ? RECORD_WAIT_SERVED_NS
						: record->wait_ns / 2);
}

void record_add(struct record *record, const struct record_part *part,
		bool goes_on, int64_t now_raw_ns)
{
	if (!goes_on) {
		record->number++;
		record->thread = part->thread;
		record->start = part->offset;
		record->announced = part->kind == RECORD_BUFFERED &&
				    record->next_announced &&
				    record->next_thread == part->thread;
	}
	record->next_announced = false;
	record->end = part->offset + part->bytes;
	record->open_until_raw_ns = 0;
	record->wait_ns = is_full(part) || part->kind == RECORD_DIRECT_MORE
				  ? RECORD_WAIT_FULL_NS
				  : RECORD_WAIT_NS;
	if (record_may_go_on(part))
		begin_wait(record, now_raw_ns);
}

void record_serve(struct record *record, bool begins, int64_t now_raw_ns)
{
	record->is_served = begins;
	if (record->open_until_raw_ns != 0)
		begin_wait(record, now_raw_ns);
}

/* getxattr(2) of another thread looks the same, and comes at any time. */
void record_announce(struct record *record, pid_t thread)
{
	if (thread == record->thread)
		record_end(record);
	record->next_announced = true;
	record->next_thread = thread;
}

void record_look(struct record *record, pid_t thread)
{
	if (thread != 0 && thread == record->thread)
		record_end(record);
}

void record_end(struct record *record)
{
	record->open_until_raw_ns = 0;
	record->announced = false;
}

bool record_is_open(struct record *record, int64_t now_raw_ns)
{
	if (record->open_until_raw_ns != 0 && record->is_in_first_half &&
	    record->open_until_raw_ns <= now_raw_ns) {
		record->is_in_first_half = false;
		record->open_until_raw_ns = now_raw_ns + record->wait_ns / 2;
	}
	return record->open_until_raw_ns > now_raw_ns;
}
