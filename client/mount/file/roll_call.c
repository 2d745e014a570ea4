/* Collects the notes of locks and pins, and sends them in lists. */
#include "client/mount/file/roll_call.h"

#include <stdlib.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/base/opens.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "storaged/core/command.h"

#define CLAIMS_MAX   2500u /* about as many as fit into a note */
#define SEARCHES_MAX 16u
/* A file that is busy for longer is in a command, which has a note. */
#define BUSY_TRIES    20u
#define BUSY_PAUSE_US 1000u

struct sending {
	struct roll_call *call;
	bool has_failed;
	struct file_note note;
	struct writer list;
	uint32_t list_count;
	struct file_claim claims[CLAIMS_MAX];
	uint8_t note_image[CLAIMS_FULL_BYTES];
	uint8_t list_image[CLAIMS_FULL_BYTES + CLAIMS_ITEM_HEAD_BYTES];
};

static void send_list(struct sending *s, uint64_t index)
{
	const struct bytes list = {s->list_image, writer_bytes(&s->list)};

	s->has_failed = s->has_failed || s->call->thread.stopping ||
			session_send_notes(s->call->locks->fs, list, index);
	writer_init(&s->list, s->list_image, sizeof(s->list_image));
	s->list_count = 0;
}

/* A failure changes all checksums, so every note is sent again. */
static void add_note(struct sending *s)
{
	struct locks *locks = s->call->locks;
	const struct bytes note = file_note_write(
		&s->note, locks->inodes, s->note_image, sizeof(s->note_image));
	const uint32_t sum =
		crc32c(s->call->failure_count, note.data + CLAIMS_CLOCK_BYTES,
		       note.bytes - CLAIMS_CLOCK_BYTES);

	if (!s->note.is_of_pin && !locks_note_is_new(locks, s->note.ino, sum))
		return;
	if (s->list_count == COMMAND_NOTES_MAX ||
	    writer_bytes(&s->list) + note.bytes > CLAIMS_FULL_BYTES)
		send_list(s, 0);
	claims_write_item(&s->list, s->note.ino, note);
	s->list_count++;
}

static void add_locks(struct sending *s)
{
	uint64_t *inos;
	size_t count = locks_list(s->call->locks, &inos);

	for (uint32_t tries = 0; count > 0 && tries < BUSY_TRIES; tries++) {
		size_t busy_count = 0;

		if (tries > 0)
			usleep(BUSY_PAUSE_US);
		for (size_t i = 0; i < count && !s->has_failed; i++) {
			s->note.ino = inos[i];
			if (locks_claims(s->call->locks, &s->note))
				add_note(s);
			else
				inos[busy_count++] = inos[i];
		}
		count = busy_count;
	}
	free(inos);
}

struct openers {
	struct opener {
		uint64_t ino;
		uint32_t pid;
	} *list;
	size_t count;
	size_t count_max;
};

static void list_opener(void *ctx, struct mountstate_open *open)
{
	struct openers *openers = ctx;

	if (!open->is_dir && openers->count < openers->count_max)
		openers->list[openers->count++] =
			(struct opener){open->ino, (uint32_t)open->opener};
}

static int compare_openers(const void *a, const void *b)
{
	const struct opener *x = a, *y = b;

	if (x->ino != y->ino)
		return x->ino < y->ino ? -1 : 1;
	return (x->pid > y->pid) - (x->pid < y->pid);
}

/* Returns the first opener of the next file. */
static const struct opener *
add_pin(struct sending *s, const struct opener *first, const struct opener *end)
{
	const uint32_t since_sec = files_pinned_sec(s->call->files, first->ino);
	const struct opener *at;

	s->note.ino = first->ino;
	s->note.count = 0;
	for (at = first; at < end && at->ino == first->ino; at++)
		if (s->note.count < CLAIMS_MAX &&
		    (at == first || at->pid != at[-1].pid))
			s->claims[s->note.count++] = (struct file_claim){
				.claim = {.lock.pid = at->pid,
					  .uid = CLAIMS_NO_UID,
					  .since_sec = since_sec}};
	if (since_sec != 0)
		add_note(s);
	return at;
}

static void add_pins(struct sending *s)
{
	struct openers openers = {
		.count_max = mountstate->head.used[MOUNTSTATE_OPEN]};

	openers.list = calloc(openers.count_max + 1, sizeof(*openers.list));
	CHECK(openers.list != NULL);
	opens_visit(list_opener, &openers);
	qsort(openers.list, openers.count, sizeof(*openers.list),
	      compare_openers);
	const struct opener *at = openers.list, *end = at + openers.count;

	s->note.is_of_pin = true;
	while (at < end && !s->has_failed)
		at = add_pin(s, at, end);
	free(openers.list);
}

/* The node repeats its call until it has the answer. */
static int64_t send_all(void *ctx)
{
	struct roll_call *call = ctx;
	const uint64_t index = call->index;
	struct sending *s =
		index != call->answered_index ? calloc(1, sizeof(*s)) : NULL;

	if (s == NULL)
		return -1;
	s->call = call;
	s->note = (struct file_note){.claims = s->claims,
				     .count_max = CLAIMS_MAX,
				     .searches_left = SEARCHES_MAX};
	writer_init(&s->list, s->list_image, sizeof(s->list_image));
	add_locks(s);
	add_pins(s);
	send_list(s, index);
	if (s->has_failed)
		call->failure_count++;
	else
		call->answered_index = index;
	free(s);
	return -1;
}

void roll_call_init(struct roll_call *call, struct locks *locks,
		    struct files *files)
{
	*call = (struct roll_call){.locks = locks, .files = files};
	worker_thread_init(&call->thread, send_all, call);
}

void roll_call_answer(struct roll_call *call, uint64_t index)
{
	call->index = index;
	(void)worker_thread_wake(&call->thread);
}
