/* The write buffer of one inode: merging writes, sending them, and their
 * errors. */
#include "client/mount/file/write_buffer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/answer.h"
#include "client/lib/asker.h"
#include "client/lib/session.h"
#include "client/mount/base/condwait.h"
#include "client/mount/file/lateattr.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

static _Atomic unsigned int in_flight; /* requests of all files */

void write_buffer_init(struct write_buffer *buffer, struct raftfs *fs,
		       uint64_t ino)
{
	memset(buffer, 0, sizeof(*buffer));
	buffer->fs = fs;
	buffer->ino = ino;
	pthread_mutex_init(&buffer->lock, NULL);
	pthread_cond_init(&buffer->changed, NULL);
}

void write_buffer_fini(struct write_buffer *buffer)
{
	CHECK(write_buffer_since(buffer) == 0);
	free(buffer->data);
	buffer->data = NULL;
	free(buffer->sent);
	buffer->sent = NULL;
	pthread_cond_destroy(&buffer->changed);
	pthread_mutex_destroy(&buffer->lock);
}

/* Everything below that is not in the header runs under the lock. */

/* Logged until a program has been told, once. */
static void failed(struct write_buffer *buffer, enum rfs_err err)
{
	const bool is_news =
		errseq_begin(&buffer->failures) == buffer->failures.count;

	errseq_add(&buffer->failures, err);
	if (!is_news)
		return;
	log_warn("inode %llu: data could not be written back: %s: %s",
		 (unsigned long long)buffer->ino, rfs_err_text(err),
		 raftfs_reason());
}

/* --- waiting for answers: the lock is released meanwhile --- */

static void unlock_to_send(struct write_buffer *buffer)
{
	session_fence(buffer->session);
	pthread_mutex_unlock(&buffer->lock);
}

static void lock_after_sending(struct write_buffer *buffer)
{
	session_fence(0);
	pthread_mutex_lock(&buffer->lock);
}

/* After an answer. If nobody else has changed the file since what the kernel
 * has seen, it has now seen this write as well. */
static void note_own_change(struct write_buffer *buffer)
{
	const struct answer *answer = answer_last();

	if (answer->previous_version > 0 &&
	    answer->previous_version <= buffer->seen_index &&
	    answer->index > buffer->seen_index)
		buffer->seen_index = answer->index;
}

static void end_request(struct write_buffer *buffer,
			struct write_buffer_sent *sent, enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		failed(buffer, err);
	else
		note_own_change(buffer);
	*sent = (struct write_buffer_sent){.state = WRITE_BUFFER_FREE};
	in_flight--;
	pthread_cond_broadcast(&buffer->changed);
}

static void fetch(struct write_buffer *buffer, struct write_buffer_sent *sent)
{
	sent->state = WRITE_BUFFER_FETCHING;
	unlock_to_send(buffer);
	enum rfs_err err = sent->large != NULL
				   ? append_commit(sent->large)
				   : raftfs_write_end(sent->pending);

	append_free(sent->large);
	free(sent->data);
	lock_after_sending(buffer);
	end_request(buffer, sent, err);
}

/* Until request `number`, which is or was in this place, has ended. */
static void settle(struct write_buffer *buffer, struct write_buffer_sent *sent,
		   uint64_t number)
{
	while (sent->state != WRITE_BUFFER_FREE && sent->number == number) {
		if (sent->state == WRITE_BUFFER_SENT)
			fetch(buffer, sent);
		else
			pthread_cond_wait(&buffer->changed, &buffer->lock);
	}
}

static struct write_buffer_sent *place_of(struct write_buffer *buffer,
					  uint64_t number)
{
	return &buffer->sent[number % WRITE_BUFFER_WIDTH];
}

/* All requests up to this one; oldest first. */
static void settle_until(struct write_buffer *buffer, uint64_t last)
{
	uint64_t first =
		last < WRITE_BUFFER_WIDTH ? 1 : last - WRITE_BUFFER_WIDTH + 1;

	for (uint64_t number = first; number <= last; number++)
		settle(buffer, place_of(buffer, number), number);
}

/* --- sending --- */

static void begin_sending(struct write_buffer *buffer, int64_t since_raw_ns)
{
	CHECK(!buffer->sending);
	buffer->sending = true;
	buffer->sending_since_raw_ns = since_raw_ns;
}

static void end_sending(struct write_buffer *buffer)
{
	buffer->sending = false;
	pthread_cond_broadcast(&buffer->changed);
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

static void settle_conflicts(struct write_buffer *buffer,
			     const struct write_buffer_sent *next)
{
	for (size_t i = 0; i < WRITE_BUFFER_WIDTH; i++) {
		struct write_buffer_sent *sent = &buffer->sent[i];

		if (sent->state != WRITE_BUFFER_FREE && conflict(sent, next))
			settle_until(buffer, next->number - 1);
	}
}

/* Hand a request to the library, without the lock: that may take until a node
 * can be reached. */
static enum rfs_err hand_over(const struct write_buffer *buffer,
			      struct write_buffer_sent *sent,
			      struct raftfs_who who)
{
	if (sent->large == NULL) {
		sent->pending = raftfs_write_begin(buffer->fs, who, buffer->ino,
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
static void send_next(struct write_buffer *buffer,
		      struct write_buffer_sent next, struct raftfs_who who)
{
	struct write_buffer_sent *sent = place_of(buffer, ++buffer->number);

	begin_sending(buffer, next.since_raw_ns);
	next.number = buffer->number;
	next.state = WRITE_BUFFER_SENDING;
	if (next.number > WRITE_BUFFER_WIDTH)
		settle(buffer, sent, next.number - WRITE_BUFFER_WIDTH);
	if (next.number > WRITE_BUFFER_SHARE && in_flight >= WRITE_BUFFER_WIDTH)
		settle_until(buffer, next.number - WRITE_BUFFER_SHARE);
	settle_conflicts(buffer, &next);
	CHECK(sent->state == WRITE_BUFFER_FREE);
	in_flight++;
	*sent = next;
	unlock_to_send(buffer);
	enum rfs_err err = hand_over(buffer, &next, who);

	lock_after_sending(buffer);
	*sent = next;
	sent->state = WRITE_BUFFER_SENT;
	if (err != RFS_ERR_OK) {
		append_free(sent->large);
		free(sent->data);
		end_request(buffer, sent, err);
	}
	end_sending(buffer);
}

static bool holds_data(const struct write_buffer *buffer)
{
	return buffer->bytes > 0 || buffer->large != NULL;
}

/* Others may fill a new buffer meanwhile. */
static struct write_buffer_sent take_buffer(struct write_buffer *buffer)
{
	const struct write_buffer_sent next = {
		.large = buffer->large,
		.data = buffer->data,
		.offset = buffer->offset,
		.bytes = buffer->bytes,
		.append = buffer->append,
		.since_raw_ns = buffer->since_raw_ns,
	};

	buffer->large = NULL;
	buffer->data = NULL;
	buffer->bytes = 0;
	buffer->record_at = 0;
	return next;
}

static void send_all(struct write_buffer *buffer)
{
	send_next(buffer, take_buffer(buffer), buffer->who);
}

/* Bytes in the buffer before the latest record. */
static void send_before_record(struct write_buffer *buffer)
{
	const size_t first = buffer->record_at;
	uint8_t *rest = malloc(RAFTFS_WINDOW_BYTES);
	const struct write_buffer_sent next = {
		.large = buffer->large,
		.data = buffer->data,
		.offset = buffer->offset,
		.bytes = first,
		.append = true,
		.since_raw_ns = buffer->since_raw_ns,
	};

	if (rest == NULL) {
		send_all(buffer);
		return;
	}
	memcpy(rest, buffer->data + first, buffer->bytes - first);
	buffer->large = NULL;
	buffer->data = rest;
	buffer->bytes -= first;
	buffer->offset += first;
	buffer->record_at = 0;
	send_next(buffer, next, buffer->who);
}

/* --- appended records --- */

static bool has_open_record(const struct write_buffer *buffer)
{
	return buffer->taking ||
	       record_is_open(&buffer->record, clock_raw_ns());
}

static void await_change(struct write_buffer *buffer)
{
	if (buffer->sending || buffer->taking)
		pthread_cond_wait(&buffer->changed, &buffer->lock);
	else
		(void)condwait_until(&buffer->changed, &buffer->lock,
				     buffer->record.open_until_raw_ns);
}

/* Wait until the record that is open now has ended, and nobody else sends. */
static void await_turn(struct write_buffer *buffer)
{
	const uint64_t number = buffer->record.number;

	if (!buffer->taking)
		record_look(&buffer->record, asker_thread());
	while (buffer->sending ||
	       (buffer->record.number == number && has_open_record(buffer)))
		await_change(buffer);
}

static void send_with_late(struct write_buffer *buffer);

/* All but an open record. Nobody else sends. */
static void send_complete(struct write_buffer *buffer)
{
	if (has_open_record(buffer)) {
		if (buffer->record_at > 0)
			send_before_record(buffer);
	} else if (buffer->late.set != 0) {
		send_with_late(buffer);
	} else if (holds_data(buffer)) {
		send_all(buffer);
	}
}

static void send_buffer(struct write_buffer *buffer)
{
	await_turn(buffer);
	send_complete(buffer);
}

void write_buffer_push(struct write_buffer *buffer)
{
	pthread_mutex_lock(&buffer->lock);
	while (buffer->sending)
		await_change(buffer);
	send_complete(buffer);
	pthread_mutex_unlock(&buffer->lock);
}

void write_buffer_settle(struct write_buffer *buffer)
{
	pthread_mutex_lock(&buffer->lock);
	settle_until(buffer, buffer->number);
	pthread_mutex_unlock(&buffer->lock);
}

static enum rfs_err drain(struct write_buffer *buffer)
{
	const uint64_t failures = buffer->failures.count;

	send_buffer(buffer);
	settle_until(buffer, buffer->number);
	return errseq_look(&buffer->failures, failures);
}

void write_buffer_announce(struct write_buffer *buffer, pid_t thread)
{
	pthread_mutex_lock(&buffer->lock);
	record_announce(&buffer->record, thread);
	pthread_cond_broadcast(&buffer->changed);
	pthread_mutex_unlock(&buffer->lock);
}

static void end_record(struct write_buffer *buffer)
{
	record_end(&buffer->record);
	pthread_cond_broadcast(&buffer->changed);
}

void write_buffer_end_record(struct write_buffer *buffer)
{
	pthread_mutex_lock(&buffer->lock);
	end_record(buffer);
	pthread_mutex_unlock(&buffer->lock);
}

/* --- writing --- */

/* Room to the end of the window; an append does not know where it will be. */
static size_t room(const struct write_buffer *buffer)
{
	uint64_t at = buffer->append ? 0 : buffer->offset;

	return RAFTFS_WINDOW_BYTES - (size_t)(at % RAFTFS_WINDOW_BYTES) -
	       buffer->bytes;
}

/* May it join what is in the buffer? */
static bool joins(const struct write_buffer *buffer,
		  const struct write_buffer_write *write)
{
	if (buffer->late.set != 0 || buffer->append != write->append ||
	    buffer->who.uid != write->who.uid ||
	    buffer->who.gid != write->who.gid)
		return false;
	if (write->append)
		return write->bytes <= room(buffer);
	return write->offset == buffer->offset + buffer->bytes;
}

static enum rfs_err start_buffer(struct write_buffer *buffer,
				 const struct write_buffer_write *write)
{
	if (buffer->sent == NULL)
		buffer->sent =
			calloc(WRITE_BUFFER_WIDTH, sizeof(*buffer->sent));
	if (buffer->data == NULL)
		buffer->data = malloc(RAFTFS_WINDOW_BYTES);
	if (buffer->sent == NULL || buffer->data == NULL)
		return RFS_ERR_NOMEM;
	if (buffer->large != NULL)
		return RFS_ERR_OK;
	buffer->offset = write->offset;
	buffer->append = write->append;
	buffer->who = write->who;
	buffer->since_raw_ns = clock_raw_ns();
	return RFS_ERR_OK;
}

/* As much as there is room for. */
static size_t copy(struct write_buffer *buffer,
		   const struct write_buffer_write *write)
{
	size_t part = write->bytes < room(buffer) ? write->bytes : room(buffer);

	memcpy(buffer->data + buffer->bytes, write->data, part);
	buffer->bytes += part;
	return part;
}

static enum rfs_err take_at(struct write_buffer *buffer,
			    struct write_buffer_write write)
{
	while (write.bytes > 0) {
		/* A record that is being taken comes first, too. */
		if ((holds_data(buffer) || buffer->taking) &&
		    !joins(buffer, &write)) {
			send_buffer(buffer);
			continue;
		}
		if (buffer->bytes == 0 &&
		    start_buffer(buffer, &write) != RFS_ERR_OK)
			return RFS_ERR_NOMEM;
		size_t part = copy(buffer, &write);

		write.data = (const uint8_t *)write.data + part;
		write.offset += part;
		write.bytes -= part;
		if (room(buffer) == 0)
			send_buffer(buffer);
	}
	return RFS_ERR_OK;
}

/* The buffer is full of one record: store it, to be appended with the rest.
 * false: the cluster cannot do that. */
static bool gather(struct write_buffer *buffer)
{
	struct append *large = buffer->large;
	uint8_t *data = buffer->data;
	enum rfs_err err = RFS_ERR_OK;

	begin_sending(buffer, buffer->since_raw_ns);
	pthread_mutex_unlock(&buffer->lock);
	if (large == NULL)
		err = append_new(buffer->fs, buffer->who, buffer->ino, &large);
	if (err == RFS_ERR_OK)
		err = append_add(large, data, RAFTFS_WINDOW_BYTES);
	pthread_mutex_lock(&buffer->lock);
	end_sending(buffer);
	if (err != RFS_ERR_OK) {
		log_warn("inode %llu: an append of more than 1 MiB is divided: "
			 "%s",
			 (unsigned long long)buffer->ino, rfs_err_text(err));
		return false;
	}
	buffer->large = large;
	buffer->data = NULL;
	buffer->bytes = 0;
	return true;
}

/* The buffer is full in the middle of a record. The record is divided only if
 * it is too large for one entry of the log. */
static void make_room(struct write_buffer *buffer)
{
	while (buffer->sending)
		pthread_cond_wait(&buffer->changed, &buffer->lock);
	if (buffer->bytes < RAFTFS_WINDOW_BYTES)
		return; /* a look has sent the earlier records */
	if (buffer->record_at > 0)
		send_before_record(buffer);
	else if (buffer->large != NULL && append_left(buffer->large) == 1)
		send_all(buffer);
	else if (!gather(buffer))
		send_all(buffer);
}

static enum rfs_err take_more(struct write_buffer *buffer,
			      struct write_buffer_write write)
{
	while (write.bytes > 0) {
		if (buffer->bytes == RAFTFS_WINDOW_BYTES)
			make_room(buffer);
		if (buffer->bytes == 0 &&
		    start_buffer(buffer, &write) != RFS_ERR_OK)
			return RFS_ERR_NOMEM;
		size_t part = copy(buffer, &write);

		write.data = (const uint8_t *)write.data + part;
		write.offset += part;
		write.bytes -= part;
	}
	return RFS_ERR_OK;
}

/* The first request of a record fits into an empty buffer. */
static enum rfs_err take_record(struct write_buffer *buffer,
				const struct write_buffer_write *write)
{
	while (holds_data(buffer) && !joins(buffer, write))
		send_buffer(buffer);
	if (buffer->bytes == 0 && start_buffer(buffer, write) != RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	buffer->record_at = buffer->bytes;
	(void)copy(buffer, write);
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
static bool goes_on(const struct write_buffer *buffer,
		    const struct write_buffer_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && buffer->append && holds_data(buffer) &&
	       record_goes_on(&buffer->record, &part);
}

static enum rfs_err take_append(struct write_buffer *buffer,
				const struct write_buffer_write *write)
{
	const struct record_part part = part_of(write);
	const bool more = goes_on(buffer, write);

	if (!more)
		end_record(buffer);
	buffer->taking = more;
	enum rfs_err err =
		more ? take_more(buffer, *write) : take_record(buffer, write);

	buffer->taking = false;
	record_add(&buffer->record, &part, more, clock_raw_ns());
	if (err != RFS_ERR_OK)
		record_end(&buffer->record);
	pthread_cond_broadcast(&buffer->changed);
	return err;
}

/* --- writing through --- */

/* The program hears the result, so a failure is nobody else's concern. */
static enum rfs_err write_now(struct write_buffer *buffer,
			      const struct write_buffer_write *write)
{
	if (write->append)
		end_record(buffer);
	enum rfs_err err = drain(buffer);

	if (err != RFS_ERR_OK)
		return err;
	unlock_to_send(buffer);
	err = write->append
		      ? raftfs_append(buffer->fs, write->who, buffer->ino,
				      write->data, write->bytes)
		      : raftfs_write(buffer->fs, write->who, buffer->ino,
				     write->offset, write->data, write->bytes);
	lock_after_sending(buffer);
	if (err == RFS_ERR_OK)
		note_own_change(buffer);
	return err;
}

/* If a record of several parts fails, the kernel counts the earlier parts as
 * written. The failure is then remembered, so the write of the rest fails too.
 */
static enum rfs_err write_through(struct write_buffer *buffer,
				  const struct write_buffer_write *write)
{
	const struct record *record = &buffer->record;
	const bool begins = write_buffer_may_go_on(write) &&
			    write->bytes <= write->room_bytes;

	if (!begins && !goes_on(buffer, write))
		return write_now(buffer, write);
	const enum rfs_err err = take_append(buffer, write);

	if (err != RFS_ERR_OK ||
	    (has_open_record(buffer) &&
	     record->end - record->start <= write->room_bytes))
		return err;
	end_record(buffer);
	return drain(buffer);
}

/* The write is the rest of a record whose beginning has been sent. */
static bool comes_too_late(const struct write_buffer *buffer,
			   const struct write_buffer_write *write)
{
	const struct record_part part = part_of(write);

	return write->append && buffer->record.announced &&
	       record_goes_on(&buffer->record, &part) &&
	       !goes_on(buffer, write);
}

static enum rfs_err take(struct write_buffer *buffer,
			 const struct write_buffer_write *write)
{
	if (comes_too_late(buffer, write))
		log_warn("inode %llu: an append is divided, because its first "
			 "part had to be written before the kernel sent the "
			 "rest",
			 (unsigned long long)buffer->ino);
	if (write->through)
		return write_through(buffer, write);
	return write->append ? take_append(buffer, write)
			     : take_at(buffer, *write);
}

enum rfs_err write_buffer_write(struct write_buffer *buffer,
				struct write_buffer_told *told,
				const struct write_buffer_write *write)
{
	enum rfs_err err = RFS_ERR_OK;

	if (write->offset > RAFTFS_FILE_BYTES_MAX ||
	    write->bytes > RAFTFS_FILE_BYTES_MAX - write->offset)
		return RFS_ERR_FBIG;
	pthread_mutex_lock(&buffer->lock);
	if (told->wrote)
		err = errseq_look(&buffer->failures, told->by_write);
	told->by_write = buffer->failures.count;
	if (err == RFS_ERR_OK) {
		told->wrote = true;
		buffer->session = write->session;
		err = take(buffer, write);
	}
	pthread_mutex_unlock(&buffer->lock);
	return err;
}

/* --- looking and reporting --- */

static void keep_older(int64_t *oldest_ns, int64_t since_ns)
{
	if (*oldest_ns == 0 || since_ns < *oldest_ns)
		*oldest_ns = since_ns;
}

static int64_t sent_since_raw_ns(const struct write_buffer *buffer)
{
	int64_t oldest_ns = 0;

	if (buffer->sending)
		keep_older(&oldest_ns, buffer->sending_since_raw_ns);
	for (size_t i = 0; buffer->sent && i < WRITE_BUFFER_WIDTH; i++)
		if (buffer->sent[i].state != WRITE_BUFFER_FREE)
			keep_older(&oldest_ns, buffer->sent[i].since_raw_ns);
	return oldest_ns;
}

int64_t write_buffer_since(struct write_buffer *buffer)
{
	pthread_mutex_lock(&buffer->lock);
	int64_t oldest_ns = sent_since_raw_ns(buffer);

	if (holds_data(buffer))
		keep_older(&oldest_ns, buffer->since_raw_ns);
	pthread_mutex_unlock(&buffer->lock);
	return oldest_ns;
}

int64_t write_buffer_due_raw_ns(struct write_buffer *buffer, int64_t delay_ns)
{
	pthread_mutex_lock(&buffer->lock);
	int64_t due_ns = sent_since_raw_ns(buffer);

	if (due_ns != 0)
		due_ns += delay_ns;
	if (buffer->taking && buffer->record_at == 0)
		keep_older(&due_ns, clock_raw_ns() + delay_ns);
	else if (has_open_record(buffer) && buffer->record_at == 0)
		keep_older(&due_ns, buffer->record.open_until_raw_ns);
	else if (holds_data(buffer))
		keep_older(&due_ns, buffer->since_raw_ns + delay_ns);
	pthread_mutex_unlock(&buffer->lock);
	return due_ns;
}

enum rfs_err write_buffer_drain(struct write_buffer *buffer)
{
	pthread_mutex_lock(&buffer->lock);
	enum rfs_err err = drain(buffer);

	pthread_mutex_unlock(&buffer->lock);
	return err;
}

/* The cluster said that nothing happened, or that is certain. */
static bool is_refused(enum rfs_err err)
{
	return err != RFS_ERR_OK && err != RFS_ERR_UNKNOWN;
}

static enum rfs_err write_alone(struct write_buffer *buffer,
				const struct write_buffer_sent *sent,
				struct raftfs_who who)
{
	struct raftfs_pending *pending =
		raftfs_write_begin(buffer->fs, who, buffer->ino, sent->offset,
				   false, sent->data, sent->bytes);

	return pending != NULL ? raftfs_write_end(pending) : RFS_ERR_NOMEM;
}

/* Nothing else is in flight. If data and attributes cannot be committed
 * together, each has its own result. */
static enum rfs_err send_with_attributes(struct write_buffer *buffer,
					 const struct change_set *set,
					 struct raftfs_attr *attr, bool *done)
{
	struct write_buffer_sent *sent = place_of(buffer, ++buffer->number);
	const struct raftfs_who who = buffer->who;
	struct write_buffer_sent next = take_buffer(buffer);

	next.state = WRITE_BUFFER_FETCHING;
	next.number = buffer->number;
	in_flight++;
	*sent = next;
	unlock_to_send(buffer);
	enum rfs_err err =
		change_write_set(buffer->fs, buffer->ino, next.offset,
				 next.data, next.bytes, set, attr);

	*done = !is_refused(err);
	if (!*done)
		err = write_alone(buffer, &next, who);
	free(next.data);
	lock_after_sending(buffer);
	end_request(buffer, sent, err);
	return err;
}

/* Later writes wait for it: they must set the modification time again. */
static void send_with_late(struct write_buffer *buffer)
{
	const struct change_set late = buffer->late;
	struct raftfs_attr attr;
	bool done;

	buffer->late = (struct change_set){.set = 0};
	begin_sending(buffer, buffer->since_raw_ns);
	(void)send_with_attributes(buffer, &late, &attr, &done);
	if (!done) {
		unlock_to_send(buffer);
		enum rfs_err err =
			raftfs_setattr(buffer->fs, late.who, buffer->ino,
				       &late.want, late.set, &attr);

		lock_after_sending(buffer);
		if (err != RFS_ERR_OK)
			failed(buffer, err);
	}
	end_sending(buffer);
}

bool write_buffer_set_late(struct write_buffer *buffer,
			   const struct change_set *set,
			   struct raftfs_attr *attr)
{
	pthread_mutex_lock(&buffer->lock);
	const uint64_t end = buffer->offset + buffer->bytes;
	const bool waits = buffer->number == 0 && buffer->bytes > 0 &&
			   !buffer->append &&
			   (set != NULL ? lateattr_add(&buffer->late, set, attr)
					: buffer->late.set != 0);

	if (waits) {
		lateattr_apply(&buffer->late, attr);
		attr->size = MAX(attr->size, end);
		attr->blocks = MAX(attr->blocks, howmany(buffer->bytes, 512));
	}
	pthread_mutex_unlock(&buffer->lock);
	return waits;
}

static bool is_in_flight(const struct write_buffer *buffer)
{
	for (size_t i = 0; i < WRITE_BUFFER_WIDTH; i++)
		if (buffer->sent[i].state != WRITE_BUFFER_FREE)
			return true;
	return false;
}

enum rfs_err write_buffer_set(struct write_buffer *buffer,
			      const struct change_set *set,
			      struct raftfs_attr *attr, bool *done)
{
	enum rfs_err err = RFS_ERR_OK;

	*done = false;
	pthread_mutex_lock(&buffer->lock);
	settle_until(buffer, buffer->number);
	await_turn(buffer);
	if (buffer->bytes > 0 && !buffer->append && buffer->large == NULL &&
	    buffer->late.set == 0 && !is_in_flight(buffer))
		err = send_with_attributes(buffer, set, attr, done);
	pthread_mutex_unlock(&buffer->lock);
	return err;
}

void write_buffer_tell_from_now(struct write_buffer *buffer,
				struct write_buffer_told *told)
{
	pthread_mutex_lock(&buffer->lock);
	*told = (struct write_buffer_told){
		.by_fsync = errseq_begin(&buffer->failures),
		.by_close = buffer->failures.count,
		.by_write = buffer->failures.count,
	};
	pthread_mutex_unlock(&buffer->lock);
}

enum rfs_err write_buffer_report(struct write_buffer *buffer,
				 struct write_buffer_told *told, bool take)
{
	enum rfs_err err;

	pthread_mutex_lock(&buffer->lock);
	(void)drain(buffer);
	if (take) {
		err = errseq_take(&buffer->failures, &told->by_fsync);
		told->by_close = told->by_fsync;
		told->by_write = told->by_fsync;
	} else {
		err = errseq_look(&buffer->failures, told->by_close);
	}
	pthread_mutex_unlock(&buffer->lock);
	return err;
}

uint64_t write_buffer_failures(struct write_buffer *buffer)
{
	pthread_mutex_lock(&buffer->lock);
	uint64_t count = buffer->failures.count;

	pthread_mutex_unlock(&buffer->lock);
	return count;
}
