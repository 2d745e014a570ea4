/* Keeps the data of saved changes in segments. A segment is filled from its
 * front, and is used again when its last change has gone. */
#include "client/mount/base/saved_changes.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "client/mount/base/requests.h"
#include "client/mount/base/worker_thread.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "common/list.h"
#include "common/units.h"

/* Left for the requests that have found room, and have not used it yet. */
#define SPARE_SEGMENTS 16u
#define SPARE_CHANGES  256u

/* Small changes wait longer, so they would keep the segments of a stream. */
#define SMALL_BYTES (64u * 1024)

/* The memory of a segment is returned after about so long without a use. */
#define TRIM_NS (5 * NS_PER_SEC)

/* In sent_with: the change is kept, and belongs to no list. */
#define KEPT CHECKED_WORD_MAX

struct segment {
	uint32_t change_count;
	uint32_t used_bytes;
	bool has_memory;
	bool was_used; /* since the last trim */
};

static struct {
	pthread_mutex_t lock;
	struct segment segments[MOUNTSTATE_SEGMENTS];
	struct segment *filling[2];	/* with large and with small changes */
	_Atomic uint32_t segment_count; /* of those with changes */
	_Atomic uint32_t change_count;
	struct worker_thread trimmer;
	bool is_trimming;
	_Atomic bool keeps;

	/* The last process's changes, sorted by list and age. */
	struct left {
		uint64_t list;
		struct mountstate_change *change; /* NULL: it was taken */
	} *left;
	size_t left_count;
} saved = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* --- segments --- */

static int64_t trim(void *ctx)
{
	bool has_memory = false;

	(void)ctx;
	pthread_mutex_lock(&saved.lock);
	for (size_t i = 0; i < MOUNTSTATE_SEGMENTS; i++) {
		struct segment *segment = &saved.segments[i];

		if (segment->has_memory && !segment->was_used &&
		    segment->change_count == 0) {
			(void)madvise(mountstate->segments[i],
				      MOUNTSTATE_SEGMENT_BYTES, MADV_REMOVE);
			segment->has_memory = false;
		}
		segment->was_used = false;
		has_memory |= segment->has_memory;
	}
	saved.is_trimming = has_memory;
	pthread_mutex_unlock(&saved.lock);
	return has_memory ? TRIM_NS : -1;
}

void saved_changes_start(void)
{
	pthread_mutex_lock(&saved.lock);
	worker_thread_init(&saved.trimmer, trim, NULL);
	saved.is_trimming = worker_thread_wake(&saved.trimmer);
	pthread_mutex_unlock(&saved.lock);
}

void saved_changes_stop(void)
{
	worker_thread_stop(&saved.trimmer);
}

/* Under the lock. */
static void count_in(struct segment *segment)
{
	saved.segment_count += segment->change_count++ == 0;
	if (saved.change_count++ == 0)
		mountstate->head.sync.has_changes = true;
	segment->has_memory = segment->was_used = true;
	if (!saved.is_trimming && saved.trimmer.turn != NULL)
		saved.is_trimming = worker_thread_wake(&saved.trimmer);
}

/* Under the lock. The first ones are most likely to have memory. */
static struct segment *find_empty(void)
{
	for (size_t i = 0; i < MOUNTSTATE_SEGMENTS; i++)
		if (saved.segments[i].change_count == 0)
			return &saved.segments[i];
	return NULL;
}

static bool place(struct mountstate_change *change)
{
	struct segment **filling = &saved.filling[change->bytes < SMALL_BYTES];

	pthread_mutex_lock(&saved.lock);
	if (*filling == NULL ||
	    (*filling)->used_bytes + change->bytes > MOUNTSTATE_SEGMENT_BYTES)
		*filling = find_empty();
	struct segment *segment = *filling;

	if (segment != NULL) {
		change->segment = (uint32_t)(segment - saved.segments);
		change->at = segment->used_bytes;
		segment->used_bytes += change->bytes;
		count_in(segment);
	}
	pthread_mutex_unlock(&saved.lock);
	return segment != NULL;
}

/* The lock keeps a change that saved_changes_list_all() has seen. */
static void discard(struct mountstate_change *change)
{
	struct segment *segment = &saved.segments[change->segment];

	pthread_mutex_lock(&saved.lock);
	if (saved_changes_are_kept()) {
		checked_word_set(&change->sent_with, KEPT);
		pthread_mutex_unlock(&saved.lock);
		return;
	}
	mountstate_give(MOUNTSTATE_CHANGE, change);
	mountstate->head.sync.sent_count++;
	if (--saved.change_count == 0)
		mountstate->head.sync.has_changes = false;
	if (--segment->change_count == 0) {
		saved.segment_count--;
		segment->used_bytes = 0;
		for (size_t i = 0; i < 2; i++)
			if (saved.filling[i] == segment)
				saved.filling[i] = NULL;
	}
	pthread_mutex_unlock(&saved.lock);
}

/* --- changes --- */

bool saved_changes_have_room(void)
{
	return saved.segment_count + SPARE_SEGMENTS <= MOUNTSTATE_SEGMENTS &&
	       saved.change_count + SPARE_CHANGES <= MOUNTSTATE_CHANGES_MAX;
}

static uint8_t *data_of(const struct mountstate_change *change)
{
	return mountstate->segments[change->segment] + change->at;
}

struct bytes saved_changes_data(const struct mountstate_change *change)
{
	return (struct bytes){data_of(change), change->bytes};
}

static uint32_t checksum(const struct mountstate_change *change,
			 uint64_t serial)
{
	const size_t from = offsetof(struct mountstate_change, list);
	uint32_t sum = crc32c(0, &serial, sizeof(serial));

	sum = crc32c(sum, (const uint8_t *)change + from,
		     offsetof(struct mountstate_change, checksum) - from);
	return crc32c(sum, data_of(change), change->bytes);
}

static void add_to_count(struct saved_changes_list list, int delta)
{
	const uint64_t count = checked_word_get(list.count);

	if (count != CHECKED_WORD_DAMAGED)
		checked_word_set(list.count, count + (uint64_t)delta);
}

/* The count is never above the number of records. */
struct mountstate_change *
saved_changes_add(struct saved_changes_list list,
		  const struct saved_changes_new *change)
{
	struct mountstate_change *record = mountstate_take(MOUNTSTATE_CHANGE);

	if (!saved_changes_exist() && !saved_changes_are_kept())
		mountstate->head.unsent.contact_ns =
			mountstate->head.unsent.heard_ns;
	CHECK(change->head.bytes <= sizeof(record->head) &&
	      change->data.bytes <= SAVED_CHANGES_DATA_BYTES_MAX);
	if (record == NULL)
		return NULL;
	record->bytes = (uint32_t)change->data.bytes;
	if (!place(record)) {
		mountstate_give(MOUNTSTATE_CHANGE, record);
		return NULL;
	}
	const uint64_t serial = ++mountstate->head.serial;

	record->list = list.id;
	record->ino = change->ino;
	if (change->request != NULL)
		record->request = requests_id_of(change->request);
	if (change->head.bytes > 0)
		memcpy(record->head, change->head.data, change->head.bytes);
	if (record->bytes > 0)
		memcpy(data_of(record), change->data.data, record->bytes);
	record->checksum = checksum(record, serial);
	checked_word_set(&record->fence, change->fence);
	checked_word_set(&record->sent_with, 0);
	saved_call_reset(&record->call);
	record->serial = serial;
	add_to_count(list, 1);
	if (change->request != NULL)
		saved_call_complete(change->request, change->ino);
	return record;
}

void saved_changes_drop(struct saved_changes_list list,
			struct mountstate_change *change)
{
	add_to_count(list, -1);
	discard(change);
}

bool saved_changes_exist(void)
{
	return saved.change_count > 0;
}

/* --- the last contact --- */

static void raise_to(_Atomic int64_t *time_ns, int64_t least_ns)
{
	int64_t old_ns = *time_ns;

	while (old_ns < least_ns &&
	       !atomic_compare_exchange_weak(time_ns, &old_ns, least_ns))
		continue;
}

void saved_changes_hear(int64_t file_ns, bool is_present)
{
	_Atomic int64_t *heard_ns = &mountstate->head.unsent.heard_ns;

	if (is_present && file_ns < *heard_ns - NS_PER_SEC)
		*heard_ns = file_ns;
	raise_to(heard_ns, file_ns);
}

void saved_changes_confirm(int64_t file_ns)
{
	saved_changes_hear(file_ns, false);
	raise_to(&mountstate->head.unsent.contact_ns, file_ns);
}

int64_t saved_changes_contact_ns(void)
{
	return mountstate->head.unsent.contact_ns;
}

/* --- when nothing can be sent any more --- */

void saved_changes_keep(void)
{
	saved.keeps = true;
}

bool saved_changes_are_kept(void)
{
	return saved.keeps || mountstate->head.ownership.is_stopped;
}

void saved_changes_keep_pages(uint64_t ino, uint64_t offset, struct bytes data)
{
	struct checked_word count;
	const struct saved_changes_list list = {ino, &count};
	const struct saved_changes_new pages = {
		.head = {(const uint8_t *)&offset, sizeof(offset)},
		.data = data,
		.ino = ino,
	};

	checked_word_set(&count, 0);
	struct mountstate_change *change = saved_changes_add(list, &pages);

	if (change != NULL)
		saved_changes_drop(list, change);
	else
		mountstate->head.unsent.lacks_changes = true;
}

static int compare_age(const void *a, const void *b)
{
	const uint64_t first = (*(struct mountstate_change *const *)a)->serial;
	const uint64_t second = (*(struct mountstate_change *const *)b)->serial;

	return (first > second) - (first < second);
}

size_t saved_changes_list_all(struct mountstate_change ***changes)
{
	struct mountstate_change *change;
	size_t count = 0;

	*changes = calloc(MOUNTSTATE_CHANGES_MAX, sizeof(void *));
	CHECK(*changes != NULL && saved_changes_are_kept());
	pthread_mutex_lock(&saved.lock);
	mountstate_for_each (MOUNTSTATE_CHANGE, change)
		(*changes)[count++] = change;
	pthread_mutex_unlock(&saved.lock);
	qsort(*changes, count, sizeof(void *), compare_age);
	return count;
}

/* --- the next process --- */

static bool is_sound(const struct mountstate_change *change)
{
	return change->segment < MOUNTSTATE_SEGMENTS &&
	       (uint64_t)change->at + change->bytes <=
		       MOUNTSTATE_SEGMENT_BYTES &&
	       change->checksum == checksum(change, change->serial) &&
	       checked_word_get(&change->fence) != CHECKED_WORD_DAMAGED &&
	       checked_word_get(&change->sent_with) != CHECKED_WORD_DAMAGED;
}

static int compare_left(const void *a, const void *b)
{
	const struct left *first = a, *second = b;

	if (first->list != second->list)
		return first->list < second->list ? -1 : 1;
	return (first->change->serial > second->change->serial) -
	       (first->change->serial < second->change->serial);
}

/* The process may have died before it marked the change's request as done. */
static void keep(struct mountstate_change *change)
{
	struct saved_call *request = requests_find_left(change->request);

	if (request != NULL)
		saved_call_complete(request, change->ino);
	count_in(&saved.segments[change->segment]);
	saved.left[saved.left_count++] = (struct left){change->list, change};
}

/* A mount that has ended its stop has no use for the changes that it kept. */
static void resume_change(struct mountstate_change *change, bool has_crashed)
{
	const bool is_stopped = mountstate->head.ownership.is_stopped;
	const bool is_kept = checked_word_get(&change->sent_with) == KEPT;
	const bool counts = is_stopped || (has_crashed && !is_kept);

	if (!counts || !is_sound(change)) {
		mountstate->head.unsent.lacks_changes |= is_stopped;
		mountstate_give(MOUNTSTATE_CHANGE, change);
	} else if (is_kept || !has_crashed) {
		count_in(&saved.segments[change->segment]);
		discard(change);
	} else {
		keep(change);
	}
}

void saved_changes_resume(bool has_crashed)
{
	struct mountstate_change *change;

	for (size_t i = 0; i < MOUNTSTATE_SEGMENTS; i++)
		saved.segments[i] = (struct segment){.has_memory = true};
	saved.filling[0] = saved.filling[1] = NULL;
	saved.segment_count = saved.change_count = 0;
	saved.left = calloc(mountstate->head.used[MOUNTSTATE_CHANGE] + 1,
			    sizeof(*saved.left));
	CHECK(saved.left != NULL);
	saved.keeps = false;
	mountstate_for_each (MOUNTSTATE_CHANGE, change)
		resume_change(change, has_crashed);
	qsort(saved.left, saved.left_count, sizeof(*saved.left), compare_left);
}

static size_t find_left(uint64_t list)
{
	size_t low = 0, high = saved.left_count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (saved.left[middle].list < list)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

bool saved_changes_take(struct saved_changes_list list,
			struct mountstate_change **changes)
{
	const size_t first = find_left(list.id);
	const size_t count = find_left(list.id + 1) - first;
	const bool is_whole = count >= checked_word_get(list.count);

	*changes = NULL;
	for (size_t i = first; i < first + count; i++) {
		if (is_whole)
			DL_APPEND(*changes, saved.left[i].change);
		else
			discard(saved.left[i].change);
		saved.left[i].change = NULL;
	}
	checked_word_set(list.count, is_whole ? count : 0);
	return is_whole;
}

size_t saved_changes_end_resume(void)
{
	for (size_t i = 0; i < saved.left_count; i++) {
		if (saved.left[i].change != NULL)
			discard(saved.left[i].change);
	}
	free(saved.left);
	saved.left = NULL;
	saved.left_count = 0;
	mountstate->head.sync.has_changes = saved_changes_exist();
	return saved_changes_are_kept() ? 0 : saved.change_count;
}
