/* The write buffer of one inode: merging writes, sending them, and their
 * errors. */
#include "client/mount/file/write_buffer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/answer.h"
#include "client/lib/asker.h"
#include "client/lib/session.h"
#include "client/mount/condwait.h"
#include "client/mount/file/lateattr.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

static _Atomic unsigned int in_flight; /* requests of all files */

void write_buffer_init(struct write_buffer *behind, struct raftfs *fs,
		       uint64_t ino)
{
	memset(behind, 0, sizeof(*behind));
	behind->fs = fs;
	behind->ino = ino;
	pthread_mutex_init(&behind->lock, NULL);
	pthread_cond_init(&behind->changed, NULL);
}

void write_buffer_fini(struct write_buffer *behind)
{
	CHECK(write_buffer_since(behind) == 0);
	free(behind->data);
	behind->data = NULL;
	free(behind->sent);
	behind->sent = NULL;
	pthread_cond_destroy(&behind->changed);
	pthread_mutex_destroy(&behind->lock);
}

/* Everything below that is not in the header runs under the lock. */

/* Logged until a program has been told, once. */
static void failed(struct write_buffer *behind, enum rfs_err err)
{
	const bool is_news =
		errseq_begin(&behind->failures) == behind->failures.count;

	errseq_add(&behind->failures, err);
	if (!is_news)
		return;
	log_warn("inode %llu: data could not be written back: %s: %s",
		 (unsigned long long)behind->ino, rfs_err_text(err),
		 raftfs_reason());
}

/* --- waiting for answers: the lock is released meanwhile --- */

static void unlock_to_send(struct write_buffer *behind)
{
	session_fence(behind->session);
	pthread_mutex_unlock(&behind->lock);
}

static void lock_after_sending(struct write_buffer *behind)
{
	session_fence(0);
	pthread_mutex_lock(&behind->lock);
}

/* After an answer. If nobody else has changed the file since what the kernel
 * has seen, it has now seen this write as well. */
static void note_own_change(struct write_buffer *behind)
{
	const struct answer *answer = answer_last();

	if (answer->previous_version > 0 &&
	    answer->previous_version <= behind->seen_index &&
	    answer->index > behind->seen_index)
		behind->seen_index = answer->index;
}

static void end_request(struct write_buffer *behind,
			struct write_buffer_sent *sent, enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		failed(behind, err);
	else
		note_own_change(behind);
	*sent = (struct write_buffer_sent){.state = WRITE_BUFFER_FREE};
	in_flight--;
	pthread_cond_broadcast(&behind->changed);
}

static void fetch(struct write_buffer *behind, struct write_buffer_sent *sent)
{
	sent->state = WRITE_BUFFER_FETCHING;
	unlock_to_send(behind);
	enum rfs_err err = sent->large != NULL
				   ? append_commit(sent->large)
				   : raftfs_write_end(sent->pending);

	append_free(sent->large);
	free(sent->data);
	lock_after_sending(behind);
	end_request(behind, sent, err);
}

/* Until request `number`, which is or was in this place, has ended. */
static void settle(struct write_buffer *behind, struct write_buffer_sent *sent,
		   uint64_t number)
{
	while (sent->state != WRITE_BUFFER_FREE && sent->number == number) {
		if (sent->state == WRITE_BUFFER_SENT)
			fetch(behind, sent);
		else
			pthread_cond_wait(&behind->changed, &behind->lock);
	}
}

static struct write_buffer_sent *place_of(struct write_buffer *behind,
					  uint64_t number)
{
	return &behind->sent[number % WRITE_BUFFER_WIDTH];
}

/* All requests up to this one; oldest first. */
static void settle_until(struct write_buffer *behind, uint64_t last)
{
	uint64_t first =
		last < WRITE_BUFFER_WIDTH ? 1 : last - WRITE_BUFFER_WIDTH + 1;

	for (uint64_t number = first; number <= last; number++)
		settle(behind, place_of(behind, number), number);
}

/* --- sending --- */

static void begin_sending(struct write_buffer *behind, int64_t since_raw_ns)
{
	CHECK(!behind->sending);
	behind->sending = true;
	behind->sending_since_raw_ns = since_raw_ns;
}

static void end_sending(struct write_buffer *behind)
{
	behind->sending = false;
	pthread_cond_broadcast(&behind->changed);
}

/* Only the cluster knows the offset of an append. */
static bool conflict(const struct write_buffer_sent *a,
		     const struct write_buffer_sent *b)
{
	if (a->append || b->append)
		return true;
	return a->offset < b->offset + b->bytes &&
	       b->offset < a->offset + a->bytes;
}

static void settle_conflicts(struct write_buffer *behind,
			     const struct write_buffer_sent *next)
{
	for (size_t i = 0; i < WRITE_BUFFER_WIDTH; i++) {
		struct write_buffer_sent *sent = &behind->sent[i];

		if (sent->state != WRITE_BUFFER_FREE && conflict(sent, next))
			settle_until(behind, next->number - 1);
	}
}

/* Hand a request to the library, without the lock: that may take until a node
 * can be reached. */
static enum rfs_err hand_over(const struct write_buffer *behind,
			      struct write_buffer_sent *sent,
			      struct raftfs_who who)
{
	if (sent->large == NULL) {
		sent->pending = raftfs_write_begin(behind->fs, who, behind->ino,
						   sent->offset, sent->append,
						   sent->data, sent->bytes);
		return sent->pending != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
	}
	enum rfs_err err = sent->bytes > 0 ? append_add(sent->large, sent->data,
							sent->bytes)
					   : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		sent->data = NULL; /* taken over */
	return err;
}

/* Put a request in flight, after everything that it must follow. One at a time
 * does so, in the order in which the buffer was taken. */
static void send_next(struct write_buffer *behind,
		      struct write_buffer_sent next, struct raftfs_who who)
{
	struct write_buffer_sent *sent = place_of(behind, ++behind->number);

	begin_sending(behind, next.since_raw_ns);
	next.number = behind->number;
	next.state = WRITE_BUFFER_SENDING;
	if (next.number > WRITE_BUFFER_WIDTH)
		settle(behind, sent, next.number - WRITE_BUFFER_WIDTH);
	if (next.number > WRITE_BUFFER_SHARE && in_flight >= WRITE_BUFFER_WIDTH)
		settle_until(behind, next.number - WRITE_BUFFER_SHARE);
	settle_conflicts(behind, &next);
	CHECK(sent->state == WRITE_BUFFER_FREE);
	in_flight++;
	*sent = next;
	unlock_to_send(behind);
	enum rfs_err err = hand_over(behind, &next, who);

	lock_after_sending(behind);
	*sent = next;
	sent->state = WRITE_BUFFER_SENT;
	if (err != RFS_ERR_OK) {
		append_free(sent->large);
		free(sent->data);
		end_request(behind, sent, err);
	}
	end_sending(behind);
}

static bool holds_data(const struct write_buffer *behind)
{
	return behind->bytes > 0 || behind->large != NULL;
}

/* Others may fill a new buffer meanwhile. */
static struct write_buffer_sent take_buffer(struct write_buffer *behind)
{
	const struct write_buffer_sent next = {
		.large = behind->large,
		.data = behind->data,
		.offset = behind->offset,
		.bytes = behind->bytes,
		.append = behind->append,
		.since_raw_ns = behind->since_raw_ns,
	};

	behind->large = NULL;
	behind->data = NULL;
	behind->bytes = 0;
	behind->record_at = 0;
	return next;
}

static void send_all(struct write_buffer *behind)
{
	send_next(behind, take_buffer(behind), behind->who);
}

/* Bytes in the buffer before the latest record. */
static void send_before_record(struct write_buffer *behind)
{
	const size_t first = behind->record_at;
	uint8_t *rest = malloc(RAFTFS_WINDOW_BYTES);
	const struct write_buffer_sent next = {
		.large = behind->large,
		.data = behind->data,
		.offset = behind->offset,
		.bytes = first,
		.append = true,
		.since_raw_ns = behind->since_raw_ns,
	};

	if (rest == NULL) {
		send_all(behind);
		return;
	}
	memcpy(rest, behind->data + first, behind->bytes - first);
	behind->large = NULL;
	behind->data = rest;
	behind->bytes -= first;
	behind->offset += first;
	behind->record_at = 0;
	send_next(behind, next, behind->who);
}

/* --- appended records --- */

static bool has_open_record(const struct write_buffer *behind)
{
	return behind->taking ||
	       record_is_open(&behind->record, clock_raw_ns());
}

static void await_change(struct write_buffer *behind)
{
	if (behind->sending || behind->taking)
		pthread_cond_wait(&behind->changed, &behind->lock);
	else
		(void)condwait_until(&behind->changed, &behind->lock,
				     behind->record.open_until_raw_ns);
}

/* Wait until the record that is open now has ended, and nobody else sends. */
static void await_turn(struct write_buffer *behind)
{
	const uint64_t number = behind->record.number;

	if (!behind->taking)
		record_look(&behind->record, asker_thread());
	while (behind->sending ||
	       (behind->record.number == number && has_open_record(behind)))
		await_change(behind);
}

static void send_with_late(struct write_buffer *behind);

/* All but an open record. Nobody else sends. */
static void send_complete(struct write_buffer *behind)
{
	if (has_open_record(behind)) {
		if (behind->record_at > 0)
			send_before_record(behind);
	} else if (behind->late.set != 0) {
		send_with_late(behind);
	} else if (holds_data(behind)) {
		send_all(behind);
	}
}

static void send_buffer(struct write_buffer *behind)
{
	await_turn(behind);
	send_complete(behind);
}

void write_buffer_push(struct write_buffer *behind)
{
	pthread_mutex_lock(&behind->lock);
	while (behind->sending)
		await_change(behind);
	send_complete(behind);
	pthread_mutex_unlock(&behind->lock);
}

void write_buffer_settle(struct write_buffer *behind)
{
	pthread_mutex_lock(&behind->lock);
	settle_until(behind, behind->number);
	pthread_mutex_unlock(&behind->lock);
}

static enum rfs_err drain(struct write_buffer *behind)
{
	const uint64_t failures = behind->failures.count;

	send_buffer(behind);
	settle_until(behind, behind->number);
	return errseq_look(&behind->failures, failures);
}

void write_buffer_announce(struct write_buffer *behind, pid_t thread)
{
	pthread_mutex_lock(&behind->lock);
	record_announce(&behind->record, thread);
	pthread_cond_broadcast(&behind->changed);
	pthread_mutex_unlock(&behind->lock);
}

static void end_record(struct write_buffer *behind)
{
	record_end(&behind->record);
	pthread_cond_broadcast(&behind->changed);
}

void write_buffer_end_record(struct write_buffer *behind)
{
	pthread_mutex_lock(&behind->lock);
	end_record(behind);
	pthread_mutex_unlock(&behind->lock);
}

/* --- writing --- */

/* Room to the end of the window; an append does not know where it will be. */
static size_t room(const struct write_buffer *behind)
{
	uint64_t at = behind->append ? 0 : behind->offset;

	return RAFTFS_WINDOW_BYTES - (size_t)(at % RAFTFS_WINDOW_BYTES) -
	       behind->bytes;
}

/* May it join what is in the buffer? */
static bool joins(const struct write_buffer *behind,
		  const struct write_buffer_write *write)
{
	if (behind->late.set != 0 || behind->append != write->append ||
	    behind->who.uid != write->who.uid ||
	    behind->who.gid != write->who.gid)
		return false;
	if (write->append)
		return write->bytes <= room(behind);
	return write->offset == behind->offset + behind->bytes;
}

static enum rfs_err start_buffer(struct write_buffer *behind,
				 const struct write_buffer_write *write)
{
	if (behind->sent == NULL)
		behind->sent =
			calloc(WRITE_BUFFER_WIDTH, sizeof(*behind->sent));
	if (behind->data == NULL)
		behind->data = malloc(RAFTFS_WINDOW_BYTES);
	if (behind->sent == NULL || behind->data == NULL)
		return RFS_ERR_NOMEM;
	if (behind->large != NULL)
		return RFS_ERR_OK;
	behind->offset = write->offset;
	behind->append = write->append;
	behind->who = write->who;
	behind->since_raw_ns = clock_raw_ns();
	return RFS_ERR_OK;
}

/* As much as there is room for. */
static size_t copy(struct write_buffer *behind,
		   const struct write_buffer_write *write)
{
	size_t part = write->bytes < room(behind) ? write->bytes : room(behind);

	memcpy(behind->data + behind->bytes, write->data, part);
	behind->bytes += part;
	return part;
}

static enum rfs_err take_at(struct write_buffer *behind,
			    struct write_buffer_write write)
{
	while (write.bytes > 0) {
		/* A record that is being taken comes first, too. */
		if ((holds_data(behind) || behind->taking) &&
		    !joins(behind, &write)) {
			send_buffer(behind);
			continue;
		}
		if (behind->bytes == 0 &&
		    start_buffer(behind, &write) != RFS_ERR_OK)
			return RFS_ERR_NOMEM;
		size_t part = copy(behind, &write);

		write.data = (const uint8_t *)write.data + part;
		write.offset += part;
		write.bytes -= part;
		if (room(behind) == 0)
			send_buffer(behind);
	}
	return RFS_ERR_OK;
}

/* The buffer is full of one record: store it, to be appended with the rest.
 * false: the cluster cannot do that. */
static bool gather(struct write_buffer *behind)
{
	struct append *large = behind->large;
	uint8_t *data = behind->data;
	enum rfs_err err = RFS_ERR_OK;

	begin_sending(behind, behind->since_raw_ns);
	pthread_mutex_unlock(&behind->lock);
	if (large == NULL)
		err = append_new(behind->fs, behind->who, behind->ino, &large);
	if (err == RFS_ERR_OK)
		err = append_add(large, data, RAFTFS_WINDOW_BYTES);
	pthread_mutex_lock(&behind->lock);
	end_sending(behind);
	if (err != RFS_ERR_OK) {
		log_warn("inode %llu: an append of more than 1 MiB is divided: "
			 "%s",
			 (unsigned long long)behind->ino, rfs_err_text(err));
		return false;
	}
	behind->large = large;
	behind->data = NULL;
	behind->bytes = 0;
	return true;
}

/* The buffer is full in the middle of a record. The record is divided only if
 * it is too large for one entry of the log. */
static void make_room(struct write_buffer *behind)
{
	while (behind->sending)
		pthread_cond_wait(&behind->changed, &behind->lock);
	if (behind->bytes < RAFTFS_WINDOW_BYTES)
		return; /* a look has sent the earlier records */
	if (behind->record_at > 0)
		send_before_record(behind);
	else if (behind->large != NULL && append_left(behind->large) == 1)
		send_all(behind);
	else if (!gather(behind))
		send_all(behind);
}

static enum rfs_err take_more(struct write_buffer *behind,
			      struct write_buffer_write write)
{
	while (write.bytes > 0) {
		if (behind->bytes == RAFTFS_WINDOW_BYTES)
			make_room(behind);
		if (behind->bytes == 0 &&
		    start_buffer(behind, &write) != RFS_ERR_OK)
			return RFS_ERR_NOMEM;
		size_t part = copy(behind, &write);

		write.data = (const uint8_t *)write.data + part;
		write.offset += part;
		write.bytes -= part;
	}
	return RFS_ERR_OK;
}

/* The first request of a record fits into an empty buffer. */
static enum rfs_err take_record(struct write_buffer *behind,
				const struct write_buffer_write *write)
{
	while (holds_data(behind) && !joins(behind, write))
		send_buffer(behind);
	if (behind->bytes == 0 && start_buffer(behind, write) != RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	behind->record_at = behind->bytes;
	(void)copy(behind, write);
	return RFS_ERR_OK;
}

static struct record_part part_of(const struct write_buffer_write *write)
{
	return (struct record_part){
		.thread = write->thread,
		.offset = write->offset,
		.bytes = write->bytes,
		.direct = write->direct,
	};
}

bool write_buffer_may_go_on(const struct write_buffer_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && record_may_go_on(&part);
}

/* False also if the beginning of the record has been sent already. */
static bool goes_on(const struct write_buffer *behind,
		    const struct write_buffer_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && behind->append && holds_data(behind) &&
	       record_goes_on(&behind->record, &part);
}

static enum rfs_err take_append(struct write_buffer *behind,
				const struct write_buffer_write *write)
{
	const struct record_part part = part_of(write);
	const bool more = goes_on(behind, write);

	if (!more)
		end_record(behind);
	behind->taking = more;
	enum rfs_err err =
		more ? take_more(behind, *write) : take_record(behind, write);

	behind->taking = false;
	record_add(&behind->record, &part, more, clock_raw_ns());
	if (err != RFS_ERR_OK)
		record_end(&behind->record);
	pthread_cond_broadcast(&behind->changed);
	return err;
}

/* --- writing through --- */

/* The program hears the result, so a failure is nobody else's concern. */
static enum rfs_err write_now(struct write_buffer *behind,
			      const struct write_buffer_write *write)
{
	if (write->append)
		end_record(behind);
	enum rfs_err err = drain(behind);

	if (err != RFS_ERR_OK)
		return err;
	unlock_to_send(behind);
	err = write->append
		      ? raftfs_append(behind->fs, write->who, behind->ino,
				      write->data, write->bytes)
		      : raftfs_write(behind->fs, write->who, behind->ino,
				     write->offset, write->data, write->bytes);
	lock_after_sending(behind);
	if (err == RFS_ERR_OK)
		note_own_change(behind);
	return err;
}

/* If a record of several parts fails, the kernel counts the earlier parts as
 * written. The failure is then remembered, so the write of the rest fails too.
 */
static enum rfs_err write_through(struct write_buffer *behind,
				  const struct write_buffer_write *write)
{
	const struct record *record = &behind->record;
	const bool begins = write_buffer_may_go_on(write) &&
			    write->bytes <= write->room_bytes;

	if (!begins && !goes_on(behind, write))
		return write_now(behind, write);
	const enum rfs_err err = take_append(behind, write);

	if (err != RFS_ERR_OK ||
	    (has_open_record(behind) &&
	     record->end - record->start <= write->room_bytes))
		return err;
	end_record(behind);
	return drain(behind);
}

/* The write is the rest of a record whose beginning has been sent. */
static bool comes_too_late(const struct write_buffer *behind,
			   const struct write_buffer_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && behind->record.announced &&
	       record_goes_on(&behind->record, &part) &&
	       !goes_on(behind, write);
}

static enum rfs_err take(struct write_buffer *behind,
			 const struct write_buffer_write *write)
{
	if (comes_too_late(behind, write))
		log_warn("inode %llu: an append is divided, because its first "
			 "part had to be written before the kernel sent the "
			 "rest",
			 (unsigned long long)behind->ino);
	if (write->through)
		return write_through(behind, write);
	return write->append ? take_append(behind, write)
			     : take_at(behind, *write);
}

enum rfs_err write_buffer_write(struct write_buffer *behind,
				struct write_buffer_told *told,
				const struct write_buffer_write *write)
{
	enum rfs_err err = RFS_ERR_OK;

	if (write->offset > RAFTFS_FILE_BYTES_MAX ||
	    write->bytes > RAFTFS_FILE_BYTES_MAX - write->offset)
		return RFS_ERR_FBIG;
	pthread_mutex_lock(&behind->lock);
	if (told->wrote)
		err = errseq_look(&behind->failures, told->by_write);
	told->by_write = behind->failures.count;
	if (err == RFS_ERR_OK) {
		told->wrote = true;
		behind->session = write->session;
		err = take(behind, write);
	}
	pthread_mutex_unlock(&behind->lock);
	return err;
}

/* --- looking and reporting --- */

static void keep_older(int64_t *oldest_ns, int64_t since_ns)
{
	if (*oldest_ns == 0 || since_ns < *oldest_ns)
		*oldest_ns = since_ns;
}

static int64_t sent_since_raw_ns(const struct write_buffer *behind)
{
	int64_t oldest_ns = 0;

	if (behind->sending)
		keep_older(&oldest_ns, behind->sending_since_raw_ns);
	for (size_t i = 0; behind->sent && i < WRITE_BUFFER_WIDTH; i++)
		if (behind->sent[i].state != WRITE_BUFFER_FREE)
			keep_older(&oldest_ns, behind->sent[i].since_raw_ns);
	return oldest_ns;
}

int64_t write_buffer_since(struct write_buffer *behind)
{
	pthread_mutex_lock(&behind->lock);
	int64_t oldest_ns = sent_since_raw_ns(behind);

	if (holds_data(behind))
		keep_older(&oldest_ns, behind->since_raw_ns);
	pthread_mutex_unlock(&behind->lock);
	return oldest_ns;
}

int64_t write_buffer_due_raw_ns(struct write_buffer *behind, int64_t delay_ns)
{
	pthread_mutex_lock(&behind->lock);
	int64_t due_ns = sent_since_raw_ns(behind);

	if (due_ns != 0)
		due_ns += delay_ns;
	if (behind->taking && behind->record_at == 0)
		keep_older(&due_ns, clock_raw_ns() + delay_ns);
	else if (has_open_record(behind) && behind->record_at == 0)
		keep_older(&due_ns, behind->record.open_until_raw_ns);
	else if (holds_data(behind))
		keep_older(&due_ns, behind->since_raw_ns + delay_ns);
	pthread_mutex_unlock(&behind->lock);
	return due_ns;
}

enum rfs_err write_buffer_drain(struct write_buffer *behind)
{
	pthread_mutex_lock(&behind->lock);
	enum rfs_err err = drain(behind);

	pthread_mutex_unlock(&behind->lock);
	return err;
}

/* The cluster said that nothing happened, or that is certain. */
static bool is_refused(enum rfs_err err)
{
	return err != RFS_ERR_OK && err != RFS_ERR_UNKNOWN;
}

static enum rfs_err write_alone(struct write_buffer *behind,
				const struct write_buffer_sent *sent,
				struct raftfs_who who)
{
	struct raftfs_pending *pending =
		raftfs_write_begin(behind->fs, who, behind->ino, sent->offset,
				   false, sent->data, sent->bytes);

	return pending != NULL ? raftfs_write_end(pending) : RFS_ERR_NOMEM;
}

/* Nothing else is in flight. If data and attributes cannot be committed
 * together, each has its own result. */
static enum rfs_err send_with_attributes(struct write_buffer *behind,
					 const struct change_set *set,
					 struct raftfs_attr *attr, bool *done)
{
	struct write_buffer_sent *sent = place_of(behind, ++behind->number);
	const struct raftfs_who who = behind->who;
	struct write_buffer_sent next = take_buffer(behind);

	next.state = WRITE_BUFFER_FETCHING;
	next.number = behind->number;
	in_flight++;
	*sent = next;
	unlock_to_send(behind);
	enum rfs_err err =
		change_write_set(behind->fs, behind->ino, next.offset,
				 next.data, next.bytes, set, attr);

	*done = !is_refused(err);
	if (!*done)
		err = write_alone(behind, &next, who);
	free(next.data);
	lock_after_sending(behind);
	end_request(behind, sent, err);
	return err;
}

/* Later writes wait for it: they must set the modification time again. */
static void send_with_late(struct write_buffer *behind)
{
	const struct change_set late = behind->late;
	struct raftfs_attr attr;
	bool done;

	behind->late = (struct change_set){.set = 0};
	begin_sending(behind, behind->since_raw_ns);
	(void)send_with_attributes(behind, &late, &attr, &done);
	if (!done) {
		unlock_to_send(behind);
		enum rfs_err err =
			raftfs_setattr(behind->fs, late.who, behind->ino,
				       &late.want, late.set, &attr);

		lock_after_sending(behind);
		if (err != RFS_ERR_OK)
			failed(behind, err);
	}
	end_sending(behind);
}

bool write_buffer_set_late(struct write_buffer *behind,
			   const struct change_set *set,
			   struct raftfs_attr *attr)
{
	pthread_mutex_lock(&behind->lock);
	const uint64_t end = behind->offset + behind->bytes;
	const bool waits = behind->number == 0 && behind->bytes > 0 &&
			   !behind->append &&
			   (set != NULL ? lateattr_add(&behind->late, set, attr)
					: behind->late.set != 0);

	if (waits) {
		lateattr_apply(&behind->late, attr);
		attr->size = MAX(attr->size, end);
		attr->blocks = MAX(attr->blocks, howmany(behind->bytes, 512));
	}
	pthread_mutex_unlock(&behind->lock);
	return waits;
}

static bool is_in_flight(const struct write_buffer *behind)
{
	for (size_t i = 0; i < WRITE_BUFFER_WIDTH; i++)
		if (behind->sent[i].state != WRITE_BUFFER_FREE)
			return true;
	return false;
}

enum rfs_err write_buffer_set(struct write_buffer *behind,
			      const struct change_set *set,
			      struct raftfs_attr *attr, bool *done)
{
	enum rfs_err err = RFS_ERR_OK;

	*done = false;
	pthread_mutex_lock(&behind->lock);
	settle_until(behind, behind->number);
	await_turn(behind);
	if (behind->bytes > 0 && !behind->append && behind->large == NULL &&
	    behind->late.set == 0 && !is_in_flight(behind))
		err = send_with_attributes(behind, set, attr, done);
	pthread_mutex_unlock(&behind->lock);
	return err;
}

void write_buffer_tell_from_now(struct write_buffer *behind,
				struct write_buffer_told *told)
{
	pthread_mutex_lock(&behind->lock);
	*told = (struct write_buffer_told){
		.by_fsync = errseq_begin(&behind->failures),
		.by_close = behind->failures.count,
		.by_write = behind->failures.count,
	};
	pthread_mutex_unlock(&behind->lock);
}

enum rfs_err write_buffer_report(struct write_buffer *behind,
				 struct write_buffer_told *told, bool take)
{
	enum rfs_err err;

	pthread_mutex_lock(&behind->lock);
	(void)drain(behind);
	if (take) {
		err = errseq_take(&behind->failures, &told->by_fsync);
		told->by_close = told->by_fsync;
		told->by_write = told->by_fsync;
	} else {
		err = errseq_look(&behind->failures, told->by_close);
	}
	pthread_mutex_unlock(&behind->lock);
	return err;
}

uint64_t write_buffer_failures(struct write_buffer *behind)
{
	pthread_mutex_lock(&behind->lock);
	uint64_t count = behind->failures.count;

	pthread_mutex_unlock(&behind->lock);
	return count;
}
