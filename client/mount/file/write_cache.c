/* The write cache of one inode: merging writes, sending them, and their
 * errors. */
#include "client/mount/file/write_cache.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/answer.h"
#include "client/lib/asker.h"
#include "client/lib/session.h"
#include "client/mount/base/condwait.h"
#include "client/mount/base/hard.h"
#include "client/mount/file/lateattr.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

/* A cluster that refused ranges is asked again after this time. */
#define PLAIN_NS (10 * NS_PER_SEC)

static _Atomic unsigned int in_flight; /* requests of all files */
static _Atomic uint64_t held_bytes;    /* in the ranges of all files */
static _Atomic int64_t plain_until_raw_ns;

void write_cache_init(struct write_cache *cache, struct raftfs *fs,
		      uint64_t ino)
{
	memset(cache, 0, sizeof(*cache));
	cache->fs = fs;
	cache->ino = ino;
	pthread_mutex_init(&cache->lock, NULL);
	pthread_cond_init(&cache->changed, NULL);
}

void write_cache_fini(struct write_cache *cache)
{
	CHECK(write_cache_since(cache) == 0);
	rangeset_fini(&cache->dirty);
	free(cache->data);
	cache->data = NULL;
	free(cache->sent);
	cache->sent = NULL;
	pthread_cond_destroy(&cache->changed);
	pthread_mutex_destroy(&cache->lock);
}

/* Everything below that is not in the header runs under the lock. */

static int64_t sent_since_raw_ns(const struct write_cache *cache);
static bool holds_data(const struct write_cache *cache);

static void failed(struct write_cache *cache, enum rfs_err err)
{
	cache->loss_count++;
	cache->last_loss = err;
	if (cache->lost != NULL)
		cache->lost(cache->lost_ctx, cache->ino, err);
}

static void save(const struct write_cache *cache)
{
	struct mountstate_file *saved = cache->saved;

	if (saved == NULL)
		return;
	saved->is_dirty = holds_data(cache) || sent_since_raw_ns(cache) != 0;
}

bool write_cache_attach(struct write_cache *cache,
			struct mountstate_file *saved)
{
	const bool is_resumed = saved != NULL && saved->ino != 0;
	const bool has_lost = is_resumed && saved->is_dirty;

	cache->saved = saved;
	if (has_lost)
		failed(cache, RFS_ERR_IO);
	save(cache);
	if (saved != NULL)
		saved->ino = cache->ino;
	return has_lost;
}

/* --- waiting for answers: the lock is released meanwhile --- */

static void unlock_to_send(struct write_cache *cache)
{
	session_fence(cache->session);
	pthread_mutex_unlock(&cache->lock);
}

static void lock_after_sending(struct write_cache *cache)
{
	session_fence(0);
	pthread_mutex_lock(&cache->lock);
}

/* After an answer. If nobody else has changed the file since what the kernel
 * has seen, it has now seen this write as well. */
static void note_own_change(struct write_cache *cache)
{
	const struct answer *answer = answer_last();

	if (answer->previous_version > 0 &&
	    answer->previous_version <= cache->seen_index &&
	    answer->index > cache->seen_index)
		cache->seen_index = answer->index;
}

static void end_request(struct write_cache *cache,
			struct write_cache_sent *sent, enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		failed(cache, err);
	else
		note_own_change(cache);
	held_bytes -= sent->batch.set.bytes;
	rangeset_batch_fini(&sent->batch);
	append_free(sent->large);
	free(sent->data);
	*sent = (struct write_cache_sent){.state = WRITE_CACHE_FREE};
	in_flight--;
	cache->progress++;
	save(cache);
	pthread_cond_broadcast(&cache->changed);
}

static bool must_be_plain(void)
{
	return plain_until_raw_ns != 0 && clock_raw_ns() < plain_until_raw_ns;
}

/* Without the lock: a plain write for each range, several at a time. */
static enum rfs_err write_plainly(const struct write_cache *cache,
				  const struct write_cache_sent *sent)
{
	const struct change_write *write = &sent->write;
	const struct rangeset *set = &sent->batch.set;
	struct raftfs_pending *ring[WRITE_CACHE_SHARE] = {NULL};
	enum rfs_err err = RFS_ERR_OK;

	if (write->append)
		return raftfs_append(cache->fs, write->who, cache->ino,
				     write->data.data, write->data.bytes);
	for (size_t i = 0; i < set->count + WRITE_CACHE_SHARE; i++) {
		struct raftfs_pending **slot = &ring[i % WRITE_CACHE_SHARE];
		const enum rfs_err ended =
			*slot != NULL ? raftfs_write_end(*slot) : RFS_ERR_OK;

		*slot = NULL;
		err = err ? err : ended;
		if (err || i >= set->count)
			continue;
		*slot = raftfs_write_begin(
			cache->fs, write->who, cache->ino, set->list[i].offset,
			false, set->list[i].data, set->list[i].bytes);
		err = *slot != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
	}
	return err;
}

/* Without the lock. */
static enum rfs_err await_answer(const struct write_cache *cache,
				 const struct write_cache_sent *sent)
{
	if (sent->large != NULL)
		return append_commit(sent->large);
	const enum rfs_err err = raftfs_write_end(sent->pending);
	/* An older node gives PERM to a remote client. */
	const bool is_unknown = err == RFS_ERR_NOTSUP ||
				err == RFS_ERR_INVALID || err == RFS_ERR_PERM;

	if (change_write_is_plain(&sent->write) ||
	    (!is_unknown && err != RFS_ERR_LIMIT))
		return err;
	if (is_unknown)
		plain_until_raw_ns = clock_raw_ns() + PLAIN_NS;
	return write_plainly(cache, sent);
}

static void fetch(struct write_cache *cache, struct write_cache_sent *sent)
{
	sent->state = WRITE_CACHE_FETCHING;
	unlock_to_send(cache);
	const enum rfs_err err = await_answer(cache, sent);

	lock_after_sending(cache);
	end_request(cache, sent, err);
}

/* Until request `number`, which is or was in this place, has ended. */
static void settle(struct write_cache *cache, struct write_cache_sent *sent,
		   uint64_t number)
{
	while (sent->state != WRITE_CACHE_FREE && sent->number == number) {
		if (sent->state == WRITE_CACHE_SENT)
			fetch(cache, sent);
		else
			pthread_cond_wait(&cache->changed, &cache->lock);
	}
}

static struct write_cache_sent *place_of(struct write_cache *cache,
					 uint64_t number)
{
	return &cache->sent[number % WRITE_CACHE_WIDTH];
}

/* All requests up to this one; oldest first. */
static void settle_until(struct write_cache *cache, uint64_t last)
{
	uint64_t first =
		last < WRITE_CACHE_WIDTH ? 1 : last - WRITE_CACHE_WIDTH + 1;

	for (uint64_t number = first; number <= last; number++)
		settle(cache, place_of(cache, number), number);
}

/* --- sending --- */

static void begin_sending(struct write_cache *cache, int64_t since_raw_ns)
{
	CHECK(!cache->sending);
	cache->sending = true;
	cache->sending_since_raw_ns = since_raw_ns;
}

static void end_sending(struct write_cache *cache)
{
	cache->sending = false;
	save(cache);
	pthread_cond_broadcast(&cache->changed);
}

/* Only the cluster knows the offset of an append. */
static bool conflict(const struct write_cache_sent *a,
		     const struct write_cache_sent *b)
{
	return a->write.append || b->write.append ||
	       rangeset_overlap(&a->batch.set, &b->batch.set);
}

static void settle_conflicts(struct write_cache *cache,
			     const struct write_cache_sent *next)
{
	for (size_t i = 0; i < WRITE_CACHE_WIDTH; i++) {
		struct write_cache_sent *sent = &cache->sent[i];

		if (sent->state != WRITE_CACHE_FREE && conflict(sent, next))
			settle_until(cache, next->number - 1);
	}
}

/* Hand a request to the library, without the lock: that may take until a node
 * can be reached. */
static enum rfs_err hand_over(const struct write_cache *cache,
			      struct write_cache_sent *sent)
{
	const size_t bytes = sent->write.data.bytes;

	if (sent->large == NULL) {
		sent->pending = change_write_begin(cache->fs, &sent->write);
		return sent->pending != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
	}
	const enum rfs_err err =
		bytes > 0 ? append_add(sent->large, sent->data, bytes)
			  : RFS_ERR_OK;

	if (err == RFS_ERR_OK && bytes > 0)
		sent->data = NULL; /* taken over */
	return err;
}

/* Put a request in flight, after everything that it must follow. One at a time
 * does so, in the order in which the data was taken. */
static void send_next(struct write_cache *cache, struct write_cache_sent next)
{
	struct write_cache_sent *sent = place_of(cache, ++cache->number);

	begin_sending(cache, next.since_raw_ns);
	next.number = cache->number;
	next.state = WRITE_CACHE_SENDING;
	cache->outgoing = &next;
	if (next.number > WRITE_CACHE_WIDTH)
		settle(cache, sent, next.number - WRITE_CACHE_WIDTH);
	if (next.number > WRITE_CACHE_SHARE && in_flight >= WRITE_CACHE_WIDTH)
		settle_until(cache, next.number - WRITE_CACHE_SHARE);
	settle_conflicts(cache, &next);
	CHECK(sent->state == WRITE_CACHE_FREE);
	in_flight++;
	*sent = next;
	cache->outgoing = NULL;
	unlock_to_send(cache);
	const enum rfs_err err = hand_over(cache, &next);

	lock_after_sending(cache);
	*sent = next;
	sent->state = WRITE_CACHE_SENT;
	if (err != RFS_ERR_OK)
		end_request(cache, sent, err);
	end_sending(cache);
}

static bool has_appends(const struct write_cache *cache)
{
	return cache->bytes > 0 || cache->large != NULL;
}

static bool holds_data(const struct write_cache *cache)
{
	return has_appends(cache) || cache->dirty.count > 0;
}

static struct write_cache_sent new_request(const struct write_cache *cache)
{
	return (struct write_cache_sent){
		.write = {.who = cache->who,
			  .ino = cache->ino,
			  .stamp_ns = cache->sends_stamps && !must_be_plain()
					      ? cache->stamp_ns
					      : 0},
		.since_raw_ns = cache->since_raw_ns,
	};
}

/* The ranges from this index on that fit into a command. Without memory, the
 * first one is lost, and *next is not set. */
static bool take_ranges(struct write_cache *cache, size_t index,
			struct write_cache_sent *next)
{
	struct rangeset_batch batch;

	if (rangeset_take(&cache->dirty, index, &batch) != RFS_ERR_OK) {
		held_bytes -= cache->dirty.list[index].bytes;
		rangeset_drop(&cache->dirty, index);
		failed(cache, RFS_ERR_NOMEM);
		return false;
	}
	*next = new_request(cache);
	next->batch = batch;
	next->write.data = (struct bytes){batch.data, batch.set.bytes};
	next->write.ranges = batch.table;
	if (batch.table.bytes == 0)
		next->write.offset = batch.set.list[0].offset;
	return true;
}

/* Sends the ranges that lie between these offsets now. They go in ascending
 * order, so a file that grows gets no hole. Nobody else sends. */
static void send_ranges(struct write_cache *cache, uint64_t from, uint64_t to)
{
	const struct rangeset *dirty = &cache->dirty;
	struct write_cache_sent next;
	size_t index;

	while ((index = rangeset_find(dirty, from)) < dirty->count &&
	       MAX(from, dirty->list[index].offset) < to) {
		if (!take_ranges(cache, index, &next))
			continue;
		from = rangeset_end(&next.batch.set);
		send_next(cache, next);
	}
}

/* Ranges that remain afterwards were written during this call. */
static void send_all_ranges(struct write_cache *cache)
{
	const int64_t began_raw_ns = clock_raw_ns();

	send_ranges(cache, 0, rangeset_end(&cache->dirty));
	if (cache->dirty.count > 0)
		cache->since_raw_ns = MAX(cache->since_raw_ns, began_raw_ns);
}

/* Sends the first bytes of the buffer. `rest` gets the others, and is the new
 * buffer; others may fill it meanwhile. */
static void send_appends(struct write_cache *cache, size_t bytes, uint8_t *rest)
{
	struct write_cache_sent next = new_request(cache);

	next.large = cache->large;
	next.data = cache->data;
	next.write.append = true;
	next.write.data = (struct bytes){cache->data, bytes};
	cache->bytes -= bytes;
	if (cache->bytes > 0)
		memcpy(rest, cache->data + bytes, cache->bytes);
	cache->large = NULL;
	cache->data = rest;
	cache->record_at = 0;
	cache->progress++;
	send_next(cache, next);
}

static void send_all(struct write_cache *cache)
{
	if (has_appends(cache))
		send_appends(cache, cache->bytes, NULL);
	else
		send_all_ranges(cache);
}

/* Bytes in the buffer before the latest record. */
static void send_before_record(struct write_cache *cache)
{
	uint8_t *rest = malloc(RAFTFS_WINDOW_BYTES);

	if (rest == NULL)
		send_all(cache);
	else
		send_appends(cache, cache->record_at, rest);
}

/* --- appended records --- */

static bool has_open_record(const struct write_cache *cache)
{
	return cache->taking || record_is_open(&cache->record, clock_raw_ns());
}

static void await_change(struct write_cache *cache)
{
	if (cache->sending || cache->taking)
		pthread_cond_wait(&cache->changed, &cache->lock);
	else
		(void)condwait_until(&cache->changed, &cache->lock,
				     cache->record.open_until_raw_ns);
}

/* Wait until the record that is open now has ended, and nobody else sends. */
static void await_turn(struct write_cache *cache)
{
	const uint64_t number = cache->record.number;

	if (!cache->taking)
		record_look(&cache->record, asker_thread());
	while (cache->sending ||
	       (cache->record.number == number && has_open_record(cache)))
		await_change(cache);
}

static void send_with_late(struct write_cache *cache);

/* All but an open record. Nobody else sends. */
static void send_complete(struct write_cache *cache)
{
	if (has_open_record(cache) && cache->dirty.count == 0) {
		if (cache->record_at > 0)
			send_before_record(cache);
	} else if (cache->late.set != 0) {
		send_with_late(cache);
	} else if (holds_data(cache)) {
		send_all(cache);
	}
}

static void send_in_turn(struct write_cache *cache)
{
	await_turn(cache);
	send_complete(cache);
}

void write_cache_push(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	while (cache->sending)
		await_change(cache);
	send_complete(cache);
	pthread_mutex_unlock(&cache->lock);
}

void write_cache_settle(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	settle_until(cache, cache->number);
	pthread_mutex_unlock(&cache->lock);
}

static enum rfs_err drain(struct write_cache *cache)
{
	const uint64_t loss_count = cache->loss_count;

	send_in_turn(cache);
	settle_until(cache, cache->number);
	return cache->loss_count == loss_count ? RFS_ERR_OK : cache->last_loss;
}

void write_cache_announce(struct write_cache *cache, pid_t thread)
{
	pthread_mutex_lock(&cache->lock);
	record_announce(&cache->record, thread);
	pthread_cond_broadcast(&cache->changed);
	pthread_mutex_unlock(&cache->lock);
}

static void end_record(struct write_cache *cache)
{
	record_end(&cache->record);
	pthread_cond_broadcast(&cache->changed);
}

void write_cache_end_record(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	end_record(cache);
	pthread_mutex_unlock(&cache->lock);
}

bool write_cache_has_open_record(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	const bool has = has_open_record(cache);

	pthread_mutex_unlock(&cache->lock);
	return has;
}

/* --- writing --- */

/* May it join the data that waits? A cluster that knows no ranges needs a
 * commit for each, so there they do not pile up. */
static bool joins(const struct write_cache *cache,
		  const struct write_cache_write *write)
{
	if (cache->late.set != 0 || has_appends(cache) != write->append ||
	    cache->who.uid != write->who.uid ||
	    cache->who.gid != write->who.gid)
		return false;
	if (write->append)
		return write->bytes <= RAFTFS_WINDOW_BYTES - cache->bytes;
	return !must_be_plain() || write->offset == cache->dirty.next_offset;
}

/* Call before data is added. */
static enum rfs_err prepare(struct write_cache *cache,
			    const struct write_cache_write *write)
{
	if (cache->sent == NULL)
		cache->sent = calloc(WRITE_CACHE_WIDTH, sizeof(*cache->sent));
	if (write->append && cache->data == NULL)
		cache->data = malloc(RAFTFS_WINDOW_BYTES);
	if (cache->sent == NULL || (write->append && cache->data == NULL))
		return RFS_ERR_NOMEM;
	cache->stamp_ns = MAX(write->stamp_ns, cache->stamp_ns + 1);
	if (holds_data(cache))
		return RFS_ERR_OK;
	cache->who = write->who;
	cache->since_raw_ns = clock_raw_ns();
	return RFS_ERR_OK;
}

/* Appends as much as there is room for. */
static size_t copy(struct write_cache *cache,
		   const struct write_cache_write *write)
{
	const size_t part =
		MIN(write->bytes, RAFTFS_WINDOW_BYTES - cache->bytes);

	memcpy(cache->data + cache->bytes, write->data, part);
	cache->bytes += part;
	return part;
}

static bool is_window_full(const struct rangeset *dirty, uint64_t offset)
{
	const size_t index = rangeset_find(dirty, offset);

	return index < dirty->count && dirty->list[index].offset <= offset &&
	       dirty->list[index].bytes == RANGESET_WINDOW_BYTES;
}

/* After a write at this offset: sends what must not wait. */
static void keep_limits(struct write_cache *cache, uint64_t offset)
{
	const struct rangeset *dirty = &cache->dirty;

	for (;;) {
		const bool is_full = is_window_full(dirty, offset);

		if (!is_full && dirty->bytes <= WRITE_CACHE_FILE_BYTES &&
		    dirty->count <= WRITE_CACHE_FILE_RANGES)
			break;
		if (cache->sending)
			await_change(cache);
		else if (is_full)
			send_ranges(
				cache,
				rangeset_run_start(
					dirty, rangeset_find(dirty, offset)),
				offset + 1);
		else
			send_ranges(cache, 0, dirty->list[0].offset + 1);
	}
	if (held_bytes > WRITE_CACHE_MOUNT_BYTES)
		(void)drain(cache);
}

static enum rfs_err take_at(struct write_cache *cache,
			    struct write_cache_write write)
{
	while (write.bytes > 0) {
		const size_t part =
			rangeset_in_window(write.offset, write.bytes);
		const uint64_t before_bytes = cache->dirty.bytes;

		/* A record that is being taken comes first, too. */
		if (cache->taking ||
		    (holds_data(cache) && !joins(cache, &write))) {
			send_in_turn(cache);
			continue;
		}
		if (prepare(cache, &write) != RFS_ERR_OK ||
		    rangeset_put(&cache->dirty, write.offset, write.data,
				 part) != RFS_ERR_OK)
			return RFS_ERR_NOMEM;
		held_bytes += cache->dirty.bytes - before_bytes;
		keep_limits(cache, write.offset);
		write.data = (const uint8_t *)write.data + part;
		write.offset += part;
		write.bytes -= part;
	}
	return RFS_ERR_OK;
}

/* The buffer is full of one record: store it, to be appended with the rest.
 * false: the cluster cannot do that. */
static bool gather(struct write_cache *cache)
{
	struct append *large = cache->large;
	uint8_t *data = cache->data;
	enum rfs_err err = RFS_ERR_OK;

	begin_sending(cache, cache->since_raw_ns);
	pthread_mutex_unlock(&cache->lock);
	if (large == NULL)
		err = append_new(cache->fs, cache->who, cache->ino, &large);
	if (err == RFS_ERR_OK)
		err = append_add(large, data, RAFTFS_WINDOW_BYTES);
	pthread_mutex_lock(&cache->lock);
	end_sending(cache);
	if (err != RFS_ERR_OK) {
		log_warn("inode %llu: an append of more than 1 MiB is divided: "
			 "%s",
			 (unsigned long long)cache->ino, rfs_err_text(err));
		return false;
	}
	cache->large = large;
	cache->data = NULL;
	cache->bytes = 0;
	return true;
}

/* The buffer is full in the middle of a record. The record is divided only if
 * it is too large for one entry of the log. */
static void make_room(struct write_cache *cache)
{
	while (cache->sending)
		pthread_cond_wait(&cache->changed, &cache->lock);
	if (cache->bytes < RAFTFS_WINDOW_BYTES)
		return; /* a look has sent the earlier records */
	if (cache->record_at > 0)
		send_before_record(cache);
	else if (cache->large != NULL && append_left(cache->large) == 1)
		send_all(cache);
	else if (!gather(cache))
		send_all(cache);
}

static enum rfs_err take_more(struct write_cache *cache,
			      struct write_cache_write write)
{
	while (write.bytes > 0) {
		if (cache->bytes == RAFTFS_WINDOW_BYTES)
			make_room(cache);
		if (prepare(cache, &write) != RFS_ERR_OK)
			return RFS_ERR_NOMEM;
		size_t part = copy(cache, &write);

		write.data = (const uint8_t *)write.data + part;
		write.offset += part;
		write.bytes -= part;
	}
	return RFS_ERR_OK;
}

/* The first request of a record fits into an empty buffer. */
static enum rfs_err take_record(struct write_cache *cache,
				const struct write_cache_write *write)
{
	while (holds_data(cache) && !joins(cache, write))
		send_in_turn(cache);
	if (prepare(cache, write) != RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	cache->record_at = cache->bytes;
	(void)copy(cache, write);
	return RFS_ERR_OK;
}

static struct record_part part_of(const struct write_cache_write *write)
{
	return (struct record_part){
		.thread = write->thread,
		.offset = write->offset,
		.bytes = write->bytes,
		.direct = write->direct,
	};
}

bool write_cache_may_go_on(const struct write_cache_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && record_may_go_on(&part);
}

/* False also if the beginning of the record has been sent already. */
static bool goes_on(const struct write_cache *cache,
		    const struct write_cache_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && has_appends(cache) &&
	       record_goes_on(&cache->record, &part);
}

static enum rfs_err take_append(struct write_cache *cache,
				const struct write_cache_write *write)
{
	const struct record_part part = part_of(write);
	const bool more = goes_on(cache, write);

	if (!more)
		end_record(cache);
	cache->taking = more;
	enum rfs_err err =
		more ? take_more(cache, *write) : take_record(cache, write);

	cache->taking = false;
	record_add(&cache->record, &part, more, clock_raw_ns());
	if (err != RFS_ERR_OK)
		record_end(&cache->record);
	pthread_cond_broadcast(&cache->changed);
	return err;
}

/* --- writing through --- */

/* The program hears the result, so a failure is nobody else's concern. */
static enum rfs_err write_now(struct write_cache *cache,
			      const struct write_cache_write *write)
{
	if (write->append)
		end_record(cache);
	enum rfs_err err = drain(cache);

	if (err != RFS_ERR_OK)
		return err;
	unlock_to_send(cache);
	hard_mark_own_calls(true);
	err = write->append
		      ? raftfs_append(cache->fs, write->who, cache->ino,
				      write->data, write->bytes)
		      : raftfs_write(cache->fs, write->who, cache->ino,
				     write->offset, write->data, write->bytes);
	hard_mark_own_calls(false);
	lock_after_sending(cache);
	if (err == RFS_ERR_OK)
		note_own_change(cache);
	return err;
}

/* If a record of several parts fails, the kernel counts the earlier parts as
 * written. The failure is then remembered, so the write of the rest fails too.
 */
static enum rfs_err write_through(struct write_cache *cache,
				  const struct write_cache_write *write)
{
	const struct record *record = &cache->record;
	const bool begins = write_cache_may_go_on(write) &&
			    write->bytes <= write->room_bytes;

	if (!begins && !goes_on(cache, write))
		return write_now(cache, write);
	const enum rfs_err err = take_append(cache, write);

	if (err != RFS_ERR_OK ||
	    (has_open_record(cache) &&
	     record->end - record->start <= write->room_bytes))
		return err;
	end_record(cache);
	return drain(cache);
}

/* The write is the rest of a record whose beginning has been sent. */
static bool comes_too_late(const struct write_cache *cache,
			   const struct write_cache_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && cache->record.announced &&
	       record_goes_on(&cache->record, &part) && !goes_on(cache, write);
}

static enum rfs_err take(struct write_cache *cache,
			 const struct write_cache_write *write)
{
	if (comes_too_late(cache, write))
		log_warn("inode %llu: an append is divided, because its first "
			 "part had to be written before the kernel sent the "
			 "rest",
			 (unsigned long long)cache->ino);
	if (write->through)
		return write_through(cache, write);
	return write->append ? take_append(cache, write)
			     : take_at(cache, *write);
}

enum rfs_err write_cache_write(struct write_cache *cache,
			       const struct write_cache_write *write)
{
	if (write->offset > RAFTFS_FILE_BYTES_MAX ||
	    write->bytes > RAFTFS_FILE_BYTES_MAX - write->offset)
		return RFS_ERR_FBIG;
	pthread_mutex_lock(&cache->lock);
	cache->session = write->session;
	const enum rfs_err err = take(cache, write);

	save(cache);
	pthread_mutex_unlock(&cache->lock);
	return err;
}

/* --- looking and reporting --- */

static void keep_older(int64_t *oldest_ns, int64_t since_ns)
{
	if (*oldest_ns == 0 || since_ns < *oldest_ns)
		*oldest_ns = since_ns;
}

static int64_t sent_since_raw_ns(const struct write_cache *cache)
{
	int64_t oldest_ns = 0;

	if (cache->sending)
		keep_older(&oldest_ns, cache->sending_since_raw_ns);
	for (size_t i = 0; cache->sent && i < WRITE_CACHE_WIDTH; i++)
		if (cache->sent[i].state != WRITE_CACHE_FREE)
			keep_older(&oldest_ns, cache->sent[i].since_raw_ns);
	return oldest_ns;
}

int64_t write_cache_since(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	int64_t oldest_ns = sent_since_raw_ns(cache);

	if (holds_data(cache))
		keep_older(&oldest_ns, cache->since_raw_ns);
	pthread_mutex_unlock(&cache->lock);
	return oldest_ns;
}

int64_t write_cache_due_raw_ns(struct write_cache *cache, int64_t delay_ns)
{
	pthread_mutex_lock(&cache->lock);
	int64_t due_ns = sent_since_raw_ns(cache);

	if (due_ns != 0)
		due_ns += delay_ns;
	if (cache->taking && cache->record_at == 0)
		keep_older(&due_ns, clock_raw_ns() + delay_ns);
	else if (has_open_record(cache) && cache->record_at == 0)
		keep_older(&due_ns, cache->record.open_until_raw_ns);
	else if (holds_data(cache))
		keep_older(&due_ns, cache->since_raw_ns + delay_ns);
	pthread_mutex_unlock(&cache->lock);
	return due_ns;
}

enum rfs_err write_cache_drain(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	enum rfs_err err = drain(cache);

	pthread_mutex_unlock(&cache->lock);
	return err;
}

/* --- waits that a killed program leaves, while its requests go on --- */

static struct write_cache_sent *find_oldest(struct write_cache *cache)
{
	struct write_cache_sent *oldest = NULL;

	for (size_t i = 0; cache->sent != NULL && i < WRITE_CACHE_WIDTH; i++) {
		struct write_cache_sent *sent = &cache->sent[i];

		if (sent->state != WRITE_CACHE_FREE &&
		    (oldest == NULL || sent->number < oldest->number))
			oldest = sent;
	}
	return oldest;
}

/* False: nothing has changed for CHANNEL_ASK_NS. */
static bool try_settle(struct write_cache *cache, struct write_cache_sent *sent)
{
	const int64_t until_raw_ns = clock_raw_ns() + CHANNEL_ASK_NS;

	if (sent->state != WRITE_CACHE_SENT) {
		(void)condwait_until(&cache->changed, &cache->lock,
				     until_raw_ns);
		return clock_raw_ns() < until_raw_ns;
	}
	sent->state = WRITE_CACHE_FETCHING;
	pthread_mutex_unlock(&cache->lock);
	const bool has_ended =
		sent->large != NULL || change_write_try_end(sent->pending);

	pthread_mutex_lock(&cache->lock);
	if (has_ended) {
		fetch(cache, sent);
		return true;
	}
	sent->state = WRITE_CACHE_SENT;
	pthread_cond_broadcast(&cache->changed);
	return false;
}

/* As settle_until(). False: the caller has given up. */
static bool settle_or_leave(struct write_cache *cache, uint64_t last)
{
	struct write_cache_sent *sent;
	bool leaves = false;

	while (!leaves && (sent = find_oldest(cache)) != NULL &&
	       sent->number <= last) {
		if (try_settle(cache, sent))
			continue;
		pthread_mutex_unlock(&cache->lock);
		leaves = hard_gives_up(NULL);
		pthread_mutex_lock(&cache->lock);
	}
	return !leaves;
}

bool write_cache_drain_or_leave(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	const struct write_cache_sent *oldest = find_oldest(cache);
	/* Sending may have to wait for these, and cannot be left. */
	const bool is_stuck =
		oldest != NULL &&
		(cache->sending ||
		 clock_raw_ns() - oldest->since_raw_ns > CHANNEL_ASK_NS ||
		 cache->number - oldest->number + 1 >= WRITE_CACHE_SHARE);
	bool stays = !is_stuck || settle_or_leave(cache, cache->number);

	if (stays) {
		send_in_turn(cache);
		stays = settle_or_leave(cache, cache->number);
	}
	pthread_mutex_unlock(&cache->lock);
	return stays;
}

/* It waits for the request that send_next() would wait for. */
bool write_cache_make_room_or_leave(struct write_cache *cache,
				    const struct write_cache_write *write)
{
	const uint64_t width = in_flight >= WRITE_CACHE_WIDTH
				       ? WRITE_CACHE_SHARE
				       : WRITE_CACHE_WIDTH;

	pthread_mutex_lock(&cache->lock);
	const uint64_t next = cache->number + 1;
	const bool fills = write->append &&
			   write->bytes > RAFTFS_WINDOW_BYTES - cache->bytes;
	const bool stays = settle_or_leave(
		cache, write->through || fills ? cache->number
					       : next - MIN(next, width));

	pthread_mutex_unlock(&cache->lock);
	return stays;
}

/* The cluster said that nothing happened, or that is certain. */
static bool is_refused(enum rfs_err err)
{
	return err != RFS_ERR_OK && err != RFS_ERR_UNKNOWN;
}

/* Nothing else is in flight, and one range waits. If data and attributes cannot
 * be committed together, each has its own result. */
static enum rfs_err send_with_attributes(struct write_cache *cache,
					 const struct change_set *set,
					 struct raftfs_attr *attr, bool *done)
{
	struct write_cache_sent next;

	CHECK(cache->dirty.count == 1);
	*done = false;
	if (!take_ranges(cache, 0, &next))
		return RFS_ERR_NOMEM;
	struct write_cache_sent *sent = place_of(cache, ++cache->number);

	next.state = WRITE_CACHE_FETCHING;
	next.number = cache->number;
	in_flight++;
	*sent = next;
	unlock_to_send(cache);
	enum rfs_err err = change_write_set(
		cache->fs, cache->ino, next.write.offset, next.write.data.data,
		next.write.data.bytes, set, attr);

	*done = !is_refused(err);
	if (!*done)
		err = write_plainly(cache, &next);
	lock_after_sending(cache);
	end_request(cache, sent, err);
	return err;
}

/* Later writes wait for it: they must set the modification time again. */
static void send_with_late(struct write_cache *cache)
{
	const struct change_set late = cache->late;
	struct raftfs_attr attr;
	bool done;

	cache->late = (struct change_set){.set = 0};
	begin_sending(cache, cache->since_raw_ns);
	(void)send_with_attributes(cache, &late, &attr, &done);
	if (!done) {
		unlock_to_send(cache);
		enum rfs_err err =
			raftfs_setattr(cache->fs, late.who, cache->ino,
				       &late.want, late.set, &attr);

		lock_after_sending(cache);
		if (err != RFS_ERR_OK)
			failed(cache, err);
	}
	end_sending(cache);
}

bool write_cache_set_late(struct write_cache *cache,
			  const struct change_set *set,
			  struct raftfs_attr *attr)
{
	pthread_mutex_lock(&cache->lock);
	const struct rangeset *dirty = &cache->dirty;
	const bool waits = cache->number == 0 && dirty->count == 1 &&
			   (set != NULL ? lateattr_add(&cache->late, set, attr)
					: cache->late.set != 0);

	if (waits) {
		lateattr_apply(&cache->late, attr);
		attr->size = MAX(attr->size, rangeset_end(dirty));
		attr->blocks = MAX(attr->blocks, howmany(dirty->bytes, 512));
	}
	pthread_mutex_unlock(&cache->lock);
	return waits;
}

static bool is_in_flight(const struct write_cache *cache)
{
	for (size_t i = 0; i < WRITE_CACHE_WIDTH; i++)
		if (cache->sent[i].state != WRITE_CACHE_FREE)
			return true;
	return false;
}

enum rfs_err write_cache_set(struct write_cache *cache,
			     const struct change_set *set,
			     struct raftfs_attr *attr, bool *done)
{
	enum rfs_err err = RFS_ERR_OK;

	*done = false;
	pthread_mutex_lock(&cache->lock);
	settle_until(cache, cache->number);
	await_turn(cache);
	if (cache->dirty.count == 1 && !cache->sends_stamps &&
	    cache->late.set == 0 && !is_in_flight(cache))
		err = send_with_attributes(cache, set, attr, done);
	pthread_mutex_unlock(&cache->lock);
	return err;
}

/* --- showing (overlay.h) --- */

void write_cache_send_stamps(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	cache->sends_stamps = true;
	await_turn(cache);
	settle_until(cache, cache->number);
	pthread_mutex_unlock(&cache->lock);
}

static bool add_to_view(struct write_cache_view *view,
			const struct rangeset *set)
{
	const size_t index = rangeset_find(set, view->offset);

	view->end = MAX(view->end, rangeset_end(set));
	view->dirty_bytes += set->bytes;
	if (index == set->count)
		return true;
	if (view->next.end == 0 || set->list[index].offset < view->next.start)
		view->next = (struct raftfs_stretch){
			.start = set->list[index].offset,
			.end = range_end(&set->list[index])};
	return rangeset_copy(&view->data, set, view->offset, view->bytes) ==
	       RFS_ERR_OK;
}

/* Nobody knows whether the cluster's size has an append that is in flight. */
static bool add_sent_to_view(struct write_cache_view *view,
			     const struct write_cache_sent *sent)
{
	return sent == NULL || sent->state == WRITE_CACHE_FREE ||
	       (!sent->write.append && add_to_view(view, &sent->batch.set));
}

/* Requests in flight do not overlap. The outgoing one is newer than they are,
 * and the dirty ranges are the newest. */
bool write_cache_view(struct write_cache *cache, struct write_cache_view *view)
{
	pthread_mutex_lock(&cache->lock);
	bool shows = cache->sends_stamps && cache->sent != NULL &&
		     cache->late.set == 0 && cache->large == NULL &&
		     !cache->taking && (cache->bytes == 0 || view->bytes == 0);

	if (!cache->taking)
		record_look(&cache->record, asker_thread());
	for (size_t i = 0; shows && i < WRITE_CACHE_WIDTH; i++)
		shows = add_sent_to_view(view, &cache->sent[i]);
	shows = shows && add_sent_to_view(view, cache->outgoing) &&
		add_to_view(view, &cache->dirty);
	view->appended_bytes = cache->bytes;
	view->dirty_bytes += cache->bytes;
	view->stamp_ns = cache->stamp_ns;
	view->progress = cache->progress;
	pthread_mutex_unlock(&cache->lock);
	if (shows && view->dirty_bytes > 0)
		return true;
	write_cache_view_fini(view);
	return false;
}

void write_cache_view_fini(struct write_cache_view *view)
{
	rangeset_fini(&view->data);
}

uint64_t write_cache_progress(struct write_cache *cache)
{
	pthread_mutex_lock(&cache->lock);
	const uint64_t progress = cache->progress;

	pthread_mutex_unlock(&cache->lock);
	return progress;
}
