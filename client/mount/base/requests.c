/* Records unanswered requests, pauses the reading, and repeats or fails the
 * requests of an earlier process. */
#include "client/mount/base/requests.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <unistd.h>

#include "client/lib/succession.h"
#include "client/mount/base/caller.h"
#include "client/mount/base/mountstate.h"
#include "client/mount/base/worker_thread.h"
#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/process.h"
#include "common/table.h"
#include "common/units.h"

#define PAUSE_LOOK_US 1000u
/* A request that has met so many crashes may be their cause. */
#define CRASHES_MAX 3u

/* Each attempt of a request that was set aside can be a log entry. */
#define ASIDE_NS      NS_PER_SEC
#define ASIDE_GAP_NS  (250 * NS_PER_MS) /* between any two attempts */
#define ASIDE_LOOK_NS (20 * NS_PER_MS)
/* An attempt of a read costs no log entry. At most ASIDE_READS are repeated in
 * each ASIDE_LOOK_NS. */
#define ASIDE_READ_NS (500 * NS_PER_MS)
#define ASIDE_READS   4u
/* rm is recognized when one of its requests is set aside. Its next requests
 * need not go that way again for this time. */
#define REMOVER_NS   (5 * NS_PER_SEC)
#define REMOVERS_MAX 16u
/* The workers need the other shared bodies. */
#define ASIDE_BODIES (MOUNTSTATE_BODIES / 3)

#define INTERRUPT_BIT 1u  /* in the id of a request's INTERRUPT */
#define OPCODE_STATX  52u /* Linux 6.6 */

/* No thread has such an id, so a tag cannot be mistaken for one. */
#define FIRST_TAG (1 << 30)

/* The private part of the record with the same index. */
struct request_entry {
	struct table_link in_table;
	struct request_info info;
	bool may_stay;	       /* unanswered during a hand-over */
	uint8_t *body;	       /* all of a long request; else NULL */
	bool has_private_body; /* it is lost with this process */
	struct requests_writer writer;
	struct holder_wait wait;
	bool is_interrupted; /* by any signal */
	bool is_asked_to_end;
	bool is_killed;
	bool is_for_removal;  /* as in struct holder_wait */
	int64_t look_raw_ns;  /* when its program's signals were last read */
	int64_t aside_raw_ns; /* when it was last set aside; 0: never */
	uint64_t number;      /* of the read(2) that has got it */
	/* requests.lock_round when it began to wait for a lock; 0 if it does
	 * not wait for one. */
	uint64_t lock_round;
	struct request_entry *prev, *next;
};

static struct request_entry entries[MOUNTSTATE_REQUESTS_MAX];

static struct {
	pthread_mutex_t lock;
	struct table unanswered; /* by id */
	struct request_entry *reading;
	struct request_entry *to_repeat;
	struct request_entry *aside; /* oldest first */
	int64_t next_try_raw_ns;     /* of one of those */
	uint64_t lock_round;	     /* requests_end_lock_waits() raises it */
	struct remover {
		pid_t thread;
		int64_t until_raw_ns;
	} removers[REMOVERS_MAX]; /* by the thread's id */
	struct worker_thread repeater;
	int64_t paused_until_raw_ns;
	uint64_t used_bodies; /* a bit for each */
	uint64_t mapped_bodies;
	_Atomic uint64_t read_count;
	bool admits_one;		 /* in spite of the pause */
	_Atomic unsigned int busy_count; /* of requests that may not stay */
	requests_observer *_Atomic observer;

	/* These are set before any thread reads. */
	uint64_t *left_ids;
	size_t left_count;
	bool has_left_change;
	pid_t distrusted_process;
	pid_t distrusted_thread;
} requests = {.lock = PTHREAD_MUTEX_INITIALIZER, .lock_round = 1};

/* gettid() of a thread that reads requests; else 0. */
static _Thread_local pid_t worker_id;

static struct mountstate_request *record_of(const struct request_entry *entry)
{
	return &mountstate->requests[entry - entries];
}

static struct request_entry *entry_of(const struct mountstate_request *record)
{
	return &entries[record - mountstate->requests];
}

static struct mountstate_progress *
progress_of(const struct request_entry *entry)
{
	return &mountstate->progress[entry - entries];
}

static struct fuse_in_header head_of(const struct mountstate_request *record)
{
	struct fuse_in_header head;

	memcpy(&head, record->bytes, sizeof(head));
	return head;
}

/* --- kinds of requests --- */

static bool has_reply(uint32_t opcode)
{
	return opcode != FUSE_FORGET && opcode != FUSE_BATCH_FORGET &&
	       opcode != FUSE_INTERRUPT && opcode != FUSE_NOTIFY_REPLY;
}

static bool truncates(const struct mountstate_request *record)
{
	struct fuse_open_in open;

	memcpy(&open, record->bytes + sizeof(struct fuse_in_header),
	       sizeof(open));
	return (open.flags & O_TRUNC) != 0;
}

/* A lock that is taken or released twice is the same lock. */
static bool changes_nothing(const struct mountstate_request *record)
{
	const struct fuse_in_header head = head_of(record);

	if (head.len > sizeof(record->bytes))
		return false;
	switch (head.opcode) {
	case FUSE_OPEN:
		return !truncates(record);
	case FUSE_ACCESS:
	case FUSE_DESTROY:
	case FUSE_FLUSH:
	case FUSE_FSYNC:
	case FUSE_FSYNCDIR:
	case FUSE_GETATTR:
	case FUSE_GETLK:
	case FUSE_GETXATTR:
	case FUSE_INIT:
	case FUSE_IOCTL:
	case FUSE_LISTXATTR:
	case FUSE_LOOKUP:
	case FUSE_LSEEK:
	case FUSE_OPENDIR:
	case FUSE_POLL:
	case FUSE_READ:
	case FUSE_READDIR:
	case FUSE_READDIRPLUS:
	case FUSE_READLINK:
	case FUSE_RELEASE:
	case FUSE_RELEASEDIR:
	case FUSE_SETLK:
	case FUSE_SETLKW:
	case FUSE_STATFS:
	case FUSE_SYNCFS:
	case OPCODE_STATX:
		return true;
	default:
		return false;
	}
}

/* Returns an errno. */
static int reply_with(int fd, uint64_t id, int eno)
{
	const struct fuse_out_header head = {
		.len = sizeof(head), .error = -eno, .unique = id};

	return write(fd, &head, sizeof(head)) < 0 ? errno : 0;
}

/* --- the buffers of long requests, under the lock --- */

static bool has_free_body(void)
{
	return requests.used_bodies != (UINT64_C(1) << MOUNTSTATE_BODIES) - 1;
}

/* Linux serves no page fault of a killed process. It would fail the request
 * that it is copying with EIO, so the pages are mapped beforehand.
 * MADV_POPULATE_WRITE would need Linux 5.14. A body keeps its content. */
static void map_body(volatile uint8_t *body)
{
	const size_t least_page_bytes = 4096;

	for (size_t i = 0; i < MOUNTSTATE_BODY_BYTES; i += least_page_bytes) {
		const uint8_t byte = body[i];

		body[i] = byte;
	}
}

static void take_body(struct request_entry *entry, uint64_t index)
{
	if (!(requests.mapped_bodies >> index & 1))
		map_body(mountstate->bodies[index]);
	requests.mapped_bodies |= UINT64_C(1) << index;
	requests.used_bodies |= UINT64_C(1) << index;
	entry->body = mountstate->bodies[index];
	checked_word_set(&progress_of(entry)->body, index);
}

static void give_body(const uint8_t *body)
{
	const size_t at = (size_t)(body - mountstate->bodies[0]);

	requests.used_bodies &= ~(UINT64_C(1) << at / MOUNTSTATE_BODY_BYTES);
}

/* --- reading --- */

static bool is_paused(void)
{
	return requests.paused_until_raw_ns != 0 &&
	       clock_raw_ns() < requests.paused_until_raw_ns;
}

/* Under the lock, which is given up meanwhile. NULL: a request is to be
 * repeated first. */
static struct mountstate_request *await_turn(void)
{
	struct mountstate_request *record;

	for (;;) {
		const bool may_read = !is_paused() || requests.admits_one;

		requests.admits_one = false;
		if (may_read && requests.to_repeat != NULL)
			return NULL;
		if (may_read && has_free_body() &&
		    (record = mountstate_take(MOUNTSTATE_REQUEST)) != NULL)
			return record;
		pthread_mutex_unlock(&requests.lock);
		usleep(PAUSE_LOOK_US);
		pthread_mutex_lock(&requests.lock);
	}
}

/* After EINTR, a program would append once more what the mount has taken. */
static bool ends_wait(const struct request_entry *entry)
{
	return entry->is_killed ||
	       (entry->is_asked_to_end &&
		saved_call_state(&progress_of(entry)->call) ==
			SAVED_CALL_UNDONE);
}

/* Under the lock. */
static bool is_known_remover(pid_t thread)
{
	const struct remover *remover =
		&requests.removers[(uint32_t)thread % REMOVERS_MAX];

	return thread != 0 && remover->thread == thread &&
	       clock_raw_ns() < remover->until_raw_ns;
}

/* Under the lock. A lock can be held for days, and a read can wait for the
 * object store. */
static void enter(struct request_entry *entry, void *buffer)
{
	const struct mountstate_request *record = record_of(entry);
	const struct fuse_in_header head = head_of(record);
	const uint32_t tag = FIRST_TAG + (uint32_t)(entry - entries);

	memcpy((char *)buffer + offsetof(struct fuse_in_header, pid), &tag,
	       sizeof(tag));
	entry->info = (struct request_info){
		.id = head.unique,
		.caller = {.is_other = true,
			   .uid = head.uid,
			   .gid = head.gid,
			   .thread = (pid_t)head.pid,
			   .has_groups = true,
			   .wait = &entry->wait},
		.saved = &progress_of(entry)->call,
	};
	entry->wait = (struct holder_wait){
		.is_known = entry->aside_raw_ns != 0 && entry->lock_round == 0,
		.is_last = ends_wait(entry),
		.is_for_removal = entry->is_for_removal ||
				  is_known_remover((pid_t)head.pid),
	};
	entry->lock_round = 0;
	if (entry->body != NULL)
		entry->info.long_data = (const char *)entry->body +
					sizeof(head) +
					sizeof(struct fuse_write_in);
	entry->writer.write = NULL;
	requests.busy_count -= entry->has_private_body;
	entry->may_stay =
		head.opcode == FUSE_SETLKW || head.opcode == FUSE_READ;
	CHECK(table_add(&requests.unanswered, entry, &entry->in_table,
			&entry->info.id));
	requests.busy_count += !entry->may_stay;
	if (head.opcode == FUSE_INIT &&
	    head.len <= sizeof(mountstate->head.init)) {
		memcpy(mountstate->head.init, record->bytes, head.len);
		mountstate->head.init_bytes = head.len;
	}
}

/* Gives the request to libfuse. The data of a WRITE is not copied. */
static void copy_out(const struct request_entry *entry, void *buffer,
		     size_t bytes)
{
	const struct mountstate_request *record = record_of(entry);

	memcpy(buffer, record->bytes, MIN(bytes, sizeof(record->bytes)));
	if (bytes <= sizeof(record->bytes))
		return;
	memcpy(entry->body, record->bytes, sizeof(record->bytes));
	if (head_of(record).opcode != FUSE_WRITE)
		memcpy(buffer, entry->body, bytes);
}

/* Under the lock. */
static ssize_t repeat_next(void *buffer)
{
	struct request_entry *entry = DL_SHIFT(requests.to_repeat);
	const uint32_t bytes = head_of(record_of(entry)).len;

	copy_out(entry, buffer, bytes);
	enter(entry, buffer);
	return bytes;
}

static bool is_distrusted(const struct mountstate_request *record)
{
	const struct fuse_in_header head = head_of(record);

	return head.pid != 0 && (pid_t)head.pid == requests.distrusted_thread &&
	       has_reply(head.opcode) && !changes_nothing(record) &&
	       tgkill(requests.distrusted_process, (pid_t)head.pid, 0) == 0;
}

/* Returns the bytes, or a negative errno. */
static ssize_t read_into(int fd, struct mountstate_request *record,
			 char *buffer, size_t room)
{
	const size_t head_room = sizeof(record->bytes);
	const struct iovec parts[] = {
		{record->bytes, head_room},
		{entry_of(record)->body + head_room,
		 MIN(room, MOUNTSTATE_BODY_BYTES) - head_room}};
	const ssize_t bytes = readv(fd, parts, 2);

	if (bytes < 0)
		return -errno;
	if (is_distrusted(record)) {
		(void)reply_with(fd, head_of(record).unique, EIO);
		return -EINTR;
	}
	copy_out(entry_of(record), buffer, (size_t)bytes);
	return bytes;
}

/* Under the lock. */
static void end_reading(struct request_entry *entry)
{
	/* NOLINTNEXTLINE(*.NullDereference): the list is well formed */
	DL_DELETE(requests.reading, entry);
	record_of(entry)->thread = 0;
}

/* Under the lock. A worker that waits for the kernel must return first. */
static void wake_reader(void)
{
	if (requests.to_repeat != NULL && requests.reading != NULL)
		(void)tgkill(getpid(), record_of(requests.reading)->thread,
			     REQUESTS_WAKE_SIGNAL);
}

/* Under the lock. */
static void take_back(struct request_entry *entry)
{
	DL_DELETE(requests.aside, entry);
	DL_APPEND(requests.to_repeat, entry);
}

/* Under the lock. True: libfuse does not know the request now, and would ask
 * the kernel to repeat the INTERRUPT. */
static bool note_interrupt(const struct mountstate_request *record)
{
	const uint64_t id = head_of(record).unique & ~(uint64_t)INTERRUPT_BIT;
	struct request_entry *entry = table_find(&requests.unanswered, id);

	if (entry != NULL) {
		entry->is_interrupted = true;
		return false;
	}
	DL_FOREACH (requests.aside, entry)
		if (entry->info.id == id) {
			entry->is_interrupted = true;
			return true;
		}
	return false;
}

/* libfuse cancels its threads at the end. That happens only without the lock.
 */
ssize_t requests_read(int fd, void *buffer, size_t room)
{
	if (!requests_is_worker()) {
		worker_id = gettid();
		/* A program waits for each request, and most are short. */
		process_wake_soon();
	}
	pthread_mutex_lock(&requests.lock);
	struct mountstate_request *record = await_turn();
	ssize_t bytes;

	if (record == NULL) {
		bytes = repeat_next(buffer);
		pthread_mutex_unlock(&requests.lock);
		return bytes;
	}
	struct request_entry *entry = entry_of(record);

	take_body(entry, (uint64_t)__builtin_ctzll(~requests.used_bodies));
	saved_call_reset(&progress_of(entry)->call);
	entry->is_interrupted = entry->is_asked_to_end = entry->is_killed =
		false;
	entry->is_for_removal = false;
	entry->aside_raw_ns = 0;
	entry->number = requests.read_count++;
	record->thread = worker_id;
	record->is_used = true;
	DL_APPEND(requests.reading, entry);
	pthread_mutex_unlock(&requests.lock);

	bytes = read_into(fd, record, buffer, room);

	pthread_mutex_lock(&requests.lock);
	end_reading(entry);
	const bool stays = bytes > 0 && has_reply(head_of(record).opcode);

	if (bytes > 0 && head_of(record).opcode == FUSE_INTERRUPT &&
	    note_interrupt(record))
		bytes = -EINTR;
	if (!stays || (size_t)bytes <= sizeof(record->bytes)) {
		give_body(entry->body);
		entry->body = NULL;
	}
	if (stays)
		enter(entry, buffer);
	else
		mountstate_give(MOUNTSTATE_REQUEST, record);
	pthread_mutex_unlock(&requests.lock);
	if (bytes >= 0)
		return bytes;
	errno = (int)-bytes;
	return -1;
}

const struct request_info *requests_find(pid_t tag)
{
	CHECK(tag >= FIRST_TAG &&
	      tag < FIRST_TAG + (pid_t)MOUNTSTATE_REQUESTS_MAX);
	return &entries[tag - FIRST_TAG].info;
}

bool requests_is_worker(void)
{
	return worker_id != 0;
}

size_t requests_list(struct fuse_in_header *heads, size_t room)
{
	const struct request_entry *entry;
	size_t count = 0;

	pthread_mutex_lock(&requests.lock);
	table_for_each (&requests.unanswered, entry)
		if (!entry->may_stay && count < room)
			heads[count++] = head_of(record_of(entry));
	pthread_mutex_unlock(&requests.lock);
	return count;
}

uint64_t requests_read_count(void)
{
	return requests.read_count;
}

static bool is_mapped_before(const struct request_entry *entry, uint64_t count)
{
	const struct mountstate_request *record = record_of(entry);
	struct fuse_write_in write;

	memcpy(&write, record->bytes + sizeof(struct fuse_in_header),
	       sizeof(write));
	return entry->number < count && head_of(record).opcode == FUSE_WRITE &&
	       (write.write_flags & FUSE_WRITE_CACHE);
}

/* A thread that reads may have taken such a request from the kernel already. */
bool requests_have_mapped(uint64_t read_count)
{
	const struct request_entry *entry;
	bool has = false;

	pthread_mutex_lock(&requests.lock);
	DL_FOREACH (requests.reading, entry)
		if (entry->number < read_count) {
			(void)tgkill(getpid(), record_of(entry)->thread,
				     REQUESTS_WAKE_SIGNAL);
			has = true;
		}
	table_for_each (&requests.unanswered, entry)
		has |= is_mapped_before(entry, read_count);
	DL_FOREACH (requests.aside, entry)
		has |= is_mapped_before(entry, read_count);
	DL_FOREACH (requests.to_repeat, entry)
		has |= is_mapped_before(entry, read_count);
	pthread_mutex_unlock(&requests.lock);
	return has;
}

uint64_t requests_id_of(const struct saved_call *call)
{
	const struct mountstate_progress *progress = (const void *)call;

	return entries[progress - mountstate->progress].info.id;
}

/* --- replying --- */

void requests_reply_through(uint64_t id, const struct requests_writer *writer)
{
	pthread_mutex_lock(&requests.lock);
	struct request_entry *entry = table_find(&requests.unanswered, id);

	if (entry != NULL)
		entry->writer =
			writer != NULL ? *writer : (struct requests_writer){0};
	pthread_mutex_unlock(&requests.lock);
}

static struct request_entry *begin_reply(uint64_t id)
{
	pthread_mutex_lock(&requests.lock);
	struct request_entry *entry = table_find(&requests.unanswered, id);

	if (entry != NULL) {
		table_remove(&requests.unanswered, entry);
		/* The next one has probably waited for the same holder. */
		if (entry->aside_raw_ns != 0 && !entry->wait.is_met &&
		    requests.aside != NULL) {
			take_back(requests.aside);
			wake_reader();
		}
		record_of(entry)->thread =
			requests_is_worker() ? worker_id : gettid();
	}
	pthread_mutex_unlock(&requests.lock);
	return entry;
}

static void end_reply(struct request_entry *entry)
{
	if (entry->has_private_body) {
		free(entry->body);
		entry->body = NULL;
		entry->has_private_body = false;
	} else if (entry->body != NULL) {
		pthread_mutex_lock(&requests.lock);
		give_body(entry->body);
		entry->body = NULL;
		pthread_mutex_unlock(&requests.lock);
	}
	requests.busy_count -= !entry->may_stay;
	mountstate_give(MOUNTSTATE_REQUEST, record_of(entry));
}

void requests_observe(requests_observer *observer)
{
	requests.observer = observer;
}

ssize_t requests_reply(int fd, struct iovec *parts, int count)
{
	const struct fuse_out_header *head = parts[0].iov_base;
	struct request_entry *entry = begin_reply(head->unique);

	if (entry == NULL)
		return writev(fd, parts, count);
	requests_observer *const observer = requests.observer;

	if (observer != NULL)
		observer(record_of(entry)->bytes,
			 !changes_nothing(record_of(entry)), parts, count);
	const struct requests_writer *writer = &entry->writer;
	const ssize_t bytes =
		writer->write != NULL
			? writer->write(writer->ctx, fd, parts, count)
			: writev(fd, parts, count);
	const int eno = errno;

	end_reply(entry);
	errno = eno;
	return bytes;
}

/* --- requests that wait for another host --- */

/* A failed READ of a page raises SIGBUS in a program that maps the page. The
 * kernel names an owner for each direct read. */
static bool fills_pages(const struct mountstate_request *record)
{
	struct fuse_read_in read;

	if (head_of(record).opcode != FUSE_READ)
		return false;
	memcpy(&read, record->bytes + sizeof(struct fuse_in_header),
	       sizeof(read));
	return !(read.read_flags & FUSE_READ_LOCKOWNER);
}

/* Under the lock, which is given up meanwhile. The kernel sends INTERRUPT only
 * for the first signal, which may be harmless. So the interrupted requests take
 * turns to have their program's signals read. */
static void look_at_signals(void)
{
	struct request_entry *entry, *next = NULL;

	DL_FOREACH (requests.aside, entry)
		if (entry->is_interrupted &&
		    (next == NULL || entry->look_raw_ns < next->look_raw_ns))
			next = entry;
	if (next == NULL)
		return;
	const uint64_t id = next->info.id;
	const pid_t thread = next->info.caller.thread;
	const bool needs_kill = fills_pages(record_of(next));

	next->look_raw_ns = clock_raw_ns();
	pthread_mutex_unlock(&requests.lock);
	const bool is_asked_to_end = needs_kill
					     ? caller_is_killed(thread)
					     : caller_is_asked_to_end(thread);

	pthread_mutex_lock(&requests.lock);
	DL_FOREACH (requests.aside, entry)
		if (entry->info.id == id)
			break;
	if (entry == NULL)
		return;
	entry->is_asked_to_end = is_asked_to_end;
	if (ends_wait(entry))
		take_back(entry);
}

/* Under the lock. */
static void take_back_due(int64_t now_ns)
{
	struct request_entry *entry, *next;
	unsigned int read_count = 0;

	DL_FOREACH_SAFE (requests.aside, entry, next) {
		const int64_t waited_ns = now_ns - entry->aside_raw_ns;

		if (entry->wait.is_read) {
			if (waited_ns >= ASIDE_READ_NS &&
			    read_count++ < ASIDE_READS)
				take_back(entry);
		} else if (waited_ns >= ASIDE_NS &&
			   now_ns >= requests.next_try_raw_ns) {
			requests.next_try_raw_ns = now_ns + ASIDE_GAP_NS;
			take_back(entry);
		}
	}
}

static int64_t repeat_due(void *ctx)
{
	const int64_t now_ns = clock_raw_ns();

	(void)ctx;
	pthread_mutex_lock(&requests.lock);
	look_at_signals();
	take_back_due(now_ns);
	wake_reader();
	const bool has_work =
		requests.aside != NULL || requests.to_repeat != NULL;

	pthread_mutex_unlock(&requests.lock);
	return has_work ? ASIDE_LOOK_NS : -1;
}

/* Under the lock. After a crash this request fails, and an upgrade waits for
 * it. */
static void make_body_private(struct request_entry *entry)
{
	const size_t bytes = head_of(record_of(entry)).len;
	uint8_t *copy = malloc(bytes);

	if (copy == NULL)
		return;
	checked_word_set(&progress_of(entry)->body, MOUNTSTATE_BODIES);
	memcpy(copy, entry->body, bytes);
	give_body(entry->body);
	entry->body = copy;
	entry->has_private_body = true;
}

/* Under the lock. */
static bool are_bodies_scarce(void)
{
	const struct request_entry *entry;
	unsigned int count = 0;

	DL_FOREACH (requests.aside, entry)
		count += entry->body != NULL && !entry->has_private_body;
	return count >= ASIDE_BODIES;
}

/* Under the lock. */
static bool has_lock_answer(const struct request_entry *entry)
{
	return entry->lock_round != 0 &&
	       entry->lock_round != requests.lock_round;
}

void requests_await_lock(const struct request_info *request)
{
	pthread_mutex_lock(&requests.lock);
	struct request_entry *entry =
		table_find(&requests.unanswered, request->id);

	CHECK(entry != NULL);
	entry->lock_round = requests.lock_round;
	entry->wait.is_met = true;
	pthread_mutex_unlock(&requests.lock);
}

void requests_end_lock_waits(void)
{
	struct request_entry *entry, *next;

	pthread_mutex_lock(&requests.lock);
	requests.lock_round++;
	DL_FOREACH_SAFE (requests.aside, entry, next)
		if (has_lock_answer(entry))
			take_back(entry);
	wake_reader();
	pthread_mutex_unlock(&requests.lock);
}

/* A thread that closes its files after a fatal signal causes no INTERRUPT. */
void requests_set_aside(uint64_t id, bool is_interrupted)
{
	pthread_mutex_lock(&requests.lock);
	struct request_entry *entry = table_find(&requests.unanswered, id);

	pthread_mutex_unlock(&requests.lock);
	CHECK(entry != NULL);
	const pid_t thread = entry->info.caller.thread;
	const bool may_remove = entry->aside_raw_ns == 0 &&
				entry->wait.is_read &&
				!entry->wait.is_for_removal;
	const bool is_remover = may_remove && caller_is_remover(thread);
	const bool is_found_removing =
		is_remover || (may_remove && caller_removes(thread));

	entry->is_killed = caller_is_killed(thread);
	entry->is_for_removal = entry->wait.is_for_removal || is_found_removing;

	pthread_mutex_lock(&requests.lock);
	if (is_remover)
		requests.removers[(uint32_t)thread % REMOVERS_MAX] =
			(struct remover){thread, clock_raw_ns() + REMOVER_NS};
	table_remove(&requests.unanswered, entry);
	if (entry->body != NULL && !entry->has_private_body &&
	    are_bodies_scarce())
		make_body_private(entry);
	requests.busy_count += entry->has_private_body;
	requests.busy_count -= !entry->may_stay;
	entry->is_interrupted |= is_interrupted;
	entry->aside_raw_ns = clock_raw_ns();
	DL_APPEND(requests.aside, entry);
	if (ends_wait(entry) || is_found_removing || has_lock_answer(entry))
		take_back(entry);
	if (requests.repeater.turn == NULL)
		worker_thread_init(&requests.repeater, repeat_due, NULL);
	pthread_mutex_unlock(&requests.lock);
	CHECK(worker_thread_wake(&requests.repeater));
}

/* --- a pause --- */

void requests_pause(int64_t until_raw_ns)
{
	pthread_mutex_lock(&requests.lock);
	requests.paused_until_raw_ns = until_raw_ns;
	requests.admits_one = false;
	pthread_mutex_unlock(&requests.lock);
}

void requests_admit_one(void)
{
	pthread_mutex_lock(&requests.lock);
	requests.admits_one = true;
	pthread_mutex_unlock(&requests.lock);
}

/* A signal may come just before its thread begins to read, so each call sends
 * another. */
bool requests_are_quiet(void)
{
	const struct request_entry *entry;

	pthread_mutex_lock(&requests.lock);
	DL_FOREACH (requests.reading, entry)
		(void)tgkill(getpid(), record_of(entry)->thread,
			     REQUESTS_WAKE_SIGNAL);
	const bool are_quiet = !requests.admits_one &&
			       requests.reading == NULL &&
			       requests.busy_count == 0;

	pthread_mutex_unlock(&requests.lock);
	return are_quiet;
}

bool requests_seal(void)
{
	pthread_mutex_lock(&requests.lock);
	const bool lasts = is_paused();

	if (lasts)
		requests.paused_until_raw_ns = INT64_MAX;
	pthread_mutex_unlock(&requests.lock);
	return lasts;
}

/* --- the next process --- */

bool requests_are_touched_by(pid_t process)
{
	const struct mountstate_request *record;

	mountstate_for_each (MOUNTSTATE_REQUEST, record)
		if (record->thread != 0 && record->thread != process &&
		    tgkill(process, record->thread, 0) == 0)
			return true;
	return false;
}

/* The process may have died between a reply and the end of its record. The
 * kernel answers ENOENT to this message only if the request has ended. If the
 * request's program has had a signal, the message also makes the kernel send
 * that INTERRUPT again. */
static bool is_unanswered(int fd, const struct mountstate_request *record)
{
	const struct fuse_in_header head = head_of(record);

	/* The saved INIT gets a reply in any case. */
	if (head.opcode == FUSE_INIT && mountstate->head.init_bytes != 0)
		return false;
	return head.unique != 0 && has_reply(head.opcode) &&
	       reply_with(fd, head.unique | INTERRUPT_BIT, EAGAIN) != ENOENT;
}

static bool recover_body(struct request_entry *entry)
{
	const uint32_t bytes = head_of(record_of(entry)).len;
	const uint64_t index = checked_word_get(&progress_of(entry)->body);

	if (bytes <= sizeof(record_of(entry)->bytes))
		return true;
	if (index >= MOUNTSTATE_BODIES || bytes > MOUNTSTATE_BODY_BYTES)
		return false;
	take_body(entry, index);
	return true;
}

static bool prepare_repeat(struct mountstate_request *record, bool has_crashed,
			   struct raftfs *fs)
{
	const struct fuse_in_header head = head_of(record);

	if (has_crashed && head.opcode != FUSE_SETLKW)
		record->crash_count++;
	if (record->crash_count >= CRASHES_MAX)
		return false;
	if (changes_nothing(record))
		return true;
	if (fs == NULL ||
	    (head.pid != 0 && (pid_t)head.pid == requests.distrusted_thread) ||
	    !recover_body(entry_of(record)))
		return false;
	succession_ask(fs, &progress_of(entry_of(record))->call);
	return true;
}

static int compare_ids(const void *a, const void *b)
{
	const uint64_t first = *(const uint64_t *)a;
	const uint64_t second = *(const uint64_t *)b;

	return (first > second) - (first < second);
}

static int compare_entries(const struct request_entry *a,
			   const struct request_entry *b)
{
	return compare_ids(&a->info.id, &b->info.id);
}

/* Requests are repeated in the kernel's order, so that those which wait for a
 * lock keep theirs. */
struct requests_resumed requests_resume(int fd, bool has_crashed,
					struct raftfs *fs)
{
	struct requests_resumed resumed = {.repeated = 0};
	struct mountstate_request *record;

	free(requests.left_ids);
	requests.left_count = 0;
	requests.has_left_change = false;
	requests.left_ids =
		calloc(mountstate->head.used[MOUNTSTATE_REQUEST] + 1,
		       sizeof(*requests.left_ids));
	CHECK(requests.left_ids != NULL);
	mountstate_for_each (MOUNTSTATE_REQUEST, record) {
		struct request_entry *entry = entry_of(record);
		const bool is_left = is_unanswered(fd, record);

		record->thread = 0;
		entry->info.id = head_of(record).unique;
		if (is_left)
			requests.left_ids[requests.left_count++] =
				entry->info.id;
		requests.has_left_change |= is_left && !changes_nothing(record);
		if (is_left && prepare_repeat(record, has_crashed, fs)) {
			DL_APPEND(requests.to_repeat, entry);
			resumed.repeated++;
			continue;
		}
		if (is_left)
			resumed.failed +=
				reply_with(fd, entry->info.id, EIO) == 0;
		mountstate_give(MOUNTSTATE_REQUEST, record);
	}
	DL_SORT(requests.to_repeat, compare_entries);
	qsort(requests.left_ids, requests.left_count, sizeof(uint64_t),
	      compare_ids);
	return resumed;
}

bool requests_have_left_change(void)
{
	return requests.has_left_change;
}

bool requests_was_unanswered(uint64_t id)
{
	return requests.left_count > 0 &&
	       bsearch(&id, requests.left_ids, requests.left_count, sizeof(id),
		       compare_ids) != NULL;
}

struct saved_call *requests_find_left(uint64_t id)
{
	const struct request_entry *entry;

	if (!requests_was_unanswered(id))
		return NULL;
	DL_FOREACH (requests.to_repeat, entry)
		if (entry->info.id == id)
			return &progress_of(entry)->call;
	return NULL;
}

void requests_distrust(pid_t process, pid_t thread)
{
	requests.distrusted_process = process;
	requests.distrusted_thread = thread;
}
