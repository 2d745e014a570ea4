/* A queue of borrowed entries, and the set of what they touch, made when a
 * reader asks for the first time after the queue or the state changed. */
#include "storaged/log/unapplied.h"

#include <stdlib.h>

#include "common/check.h"

#define KIND_COMMAND 1 /* of a log entry: raftd/core/raft.h */

/* The set is built again for each change of the queue. Past this many commands
 * that costs a reader more than to wait until they are applied. */
#define COMMANDS_MAX 256u

struct unapplied {
	struct storaged *s;
	struct conflicts *limbo; /* meaningful if made */
	bool made;
	uint64_t term;	     /* of the log that the entries belong to */
	uint64_t last_index; /* last one that came; 0: none since the link */
	/* Entries with a command, by index; a ring. */
	struct waiting {
		uint64_t index;
		struct bytes command;
	} *ring;
	uint32_t capacity, head, count;
};

struct unapplied *unapplied_new(struct storaged *s)
{
	struct unapplied *received = calloc(1, sizeof(*received));

	if (!received)
		return NULL;
	received->s = s;
	received->capacity = 1024;
	received->ring = calloc(received->capacity, sizeof(*received->ring));
	received->limbo = conflicts_new();
	if (received->ring && received->limbo)
		return received;
	unapplied_free(received);
	return NULL;
}

void unapplied_free(struct unapplied *received)
{
	if (!received)
		return;
	conflicts_free(received->limbo);
	free(received->ring);
	free(received);
}

static struct waiting *waiting_at(const struct unapplied *received, uint32_t at)
{
	return &received->ring[(received->head + at) % received->capacity];
}

static void grow(struct unapplied *received)
{
	struct waiting *ring =
		calloc(2 * (size_t)received->capacity, sizeof(*ring));

	CHECK(ring != NULL);
	for (uint32_t i = 0; i < received->count; i++)
		ring[i] = *waiting_at(received, i);
	free(received->ring);
	received->ring = ring;
	received->head = 0;
	received->capacity *= 2;
}

void unapplied_take(struct unapplied *received, uint64_t term,
		    const DistributedFs__LogEntry *entry)
{
	received->term = term;
	received->last_index = entry->index;
	received->made = false;
	if (entry->kind != KIND_COMMAND)
		return;
	if (received->count == received->capacity)
		grow(received);
	*waiting_at(received, received->count++) = (struct waiting){
		.index = entry->index,
		.command = {.data = entry->data.data, .bytes = entry->data.len},
	};
}

void unapplied_cut(struct unapplied *received, uint64_t term, uint64_t last)
{
	received->term = term;
	received->made = false;
	if (received->last_index > last)
		received->last_index = last;
	while (received->count > 0 &&
	       waiting_at(received, received->count - 1)->index > last)
		received->count--;
}

void unapplied_applied(struct unapplied *received, uint64_t index)
{
	received->made = false;
	while (received->count > 0 && waiting_at(received, 0)->index <= index) {
		received->head = (received->head + 1) % received->capacity;
		received->count--;
	}
}

void unapplied_forget(struct unapplied *received)
{
	if (!received)
		return;
	received->made = false;
	received->count = 0;
	received->last_index = 0;
}

uint64_t unapplied_last(const struct unapplied *received, uint64_t *term)
{
	*term = received->term;
	return received->last_index;
}

void unapplied_each(const struct unapplied *received, uint64_t after,
		    void (*each)(void *ctx, struct bytes command), void *ctx)
{
	uint32_t at = received->count;

	while (at > 0 && waiting_at(received, at - 1)->index > after)
		at--;
	for (; at < received->count; at++)
		each(ctx, waiting_at(received, at)->command);
}

bool unapplied_reaches(const struct unapplied *received, uint64_t term,
		       uint64_t index)
{
	return received->term == term && received->last_index >= index;
}

static void make_set(struct unapplied *received, struct kv *kv)
{
	conflicts_begin(received->limbo, kv);
	for (uint32_t i = 0; i < received->count; i++)
		conflicts_add(received->limbo, kv,
			      waiting_at(received, i)->command);
	conflicts_end(received->limbo);
	received->made = true;
}

bool unapplied_may_change(struct unapplied *received, uint64_t term,
			  uint64_t index, const struct conflicts_query *query)
{
	struct kv kv;

	if (!unapplied_reaches(received, term, index) ||
	    received->count > COMMANDS_MAX ||
	    state_begin_read(received->s->state, &kv) != RFS_ERR_OK)
		return true;
	if (!received->made)
		make_set(received, &kv);

	bool answer = conflicts_may_change(received->limbo, &kv, query);

	state_end_read(received->s->state, &kv);
	return answer;
}
