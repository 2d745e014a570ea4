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

bool record_may_go_on(const struct record_part *part)
{
	const size_t page_bytes = (size_t)getpagesize();

	return is_full(part) ||
	       (!part->direct && part->offset % page_bytes != 0 &&
		(part->offset + part->bytes) % page_bytes == 0);
}

bool record_goes_on(const struct record *record, const struct record_part *part)
{
	return (record->announced || record->open_until_raw_ns != 0) &&
	       record->thread == part->thread && record->end == part->offset &&
	       !(record->announced && part->direct);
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
		record->announced = !part->direct && record->next_announced &&
				    record->next_thread == part->thread;
	}
	record->next_announced = false;
	record->end = part->offset + part->bytes;
	record->open_until_raw_ns = 0;
	record->wait_ns = is_full(part) ? RECORD_WAIT_FULL_NS : RECORD_WAIT_NS;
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
