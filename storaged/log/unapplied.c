/* Queues the unapplied entries, which are borrowed. Their conflict set is built
 * when a reader first asks after the queue or the state changed. */
#include "storaged/log/unapplied.h"

#include <stdlib.h>

#include "common/check.h"

#define KIND_COMMAND 1 /* of a log entry: raftd/core/raft.h */

/* The set is built again for each change of the queue. Past this many commands
 * that costs a reader more than to wait until they are applied. */
#define COMMANDS_MAX 256u

struct unapplied {
	struct state *state;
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

struct unapplied *unapplied_new(struct state *state)
{
	struct unapplied *unapplied = calloc(1, sizeof(*unapplied));

	if (!unapplied)
		return NULL;
	unapplied->state = state;
	unapplied->capacity = 1024;
	unapplied->ring = calloc(unapplied->capacity, sizeof(*unapplied->ring));
	unapplied->limbo = conflicts_new();
	if (unapplied->ring && unapplied->limbo)
		return unapplied;
	unapplied_free(unapplied);
	return NULL;
}

void unapplied_free(struct unapplied *unapplied)
{
	if (!unapplied)
		return;
	conflicts_free(unapplied->limbo);
	free(unapplied->ring);
	free(unapplied);
}

static struct waiting *waiting_at(const struct unapplied *unapplied,
				  uint32_t at)
{
	return &unapplied->ring[(unapplied->head + at) % unapplied->capacity];
}

static void grow(struct unapplied *unapplied)
{
	struct waiting *ring =
		calloc(2 * (size_t)unapplied->capacity, sizeof(*ring));

	CHECK(ring != NULL);
	for (uint32_t i = 0; i < unapplied->count; i++)
		ring[i] = *waiting_at(unapplied, i);
	free(unapplied->ring);
	unapplied->ring = ring;
	unapplied->head = 0;
	unapplied->capacity *= 2;
}

void unapplied_take(struct unapplied *unapplied, uint64_t term,
		    const DistributedFs__LogEntry *entry)
{
	unapplied->term = term;
	unapplied->last_index = entry->index;
	unapplied->made = false;
	if (entry->kind != KIND_COMMAND)
		return;
	if (unapplied->count == unapplied->capacity)
		grow(unapplied);
	*waiting_at(unapplied, unapplied->count++) = (struct waiting){
		.index = entry->index,
		.command = {.data = entry->data.data, .bytes = entry->data.len},
	};
}

void unapplied_cut(struct unapplied *unapplied, uint64_t term, uint64_t last)
{
	unapplied->term = term;
	unapplied->made = false;
	if (unapplied->last_index > last)
		unapplied->last_index = last;
	while (unapplied->count > 0 &&
	       waiting_at(unapplied, unapplied->count - 1)->index > last)
		unapplied->count--;
}

void unapplied_applied(struct unapplied *unapplied, uint64_t index)
{
	unapplied->made = false;
	while (unapplied->count > 0 &&
	       waiting_at(unapplied, 0)->index <= index) {
		unapplied->head = (unapplied->head + 1) % unapplied->capacity;
		unapplied->count--;
	}
}

void unapplied_forget(struct unapplied *unapplied)
{
	if (!unapplied)
		return;
	unapplied->made = false;
	unapplied->count = 0;
	unapplied->last_index = 0;
}

uint64_t unapplied_last(const struct unapplied *unapplied, uint64_t *term)
{
	*term = unapplied->term;
	return unapplied->last_index;
}

void unapplied_each(const struct unapplied *unapplied, uint64_t after,
		    void (*each)(void *ctx, struct bytes command), void *ctx)
{
	uint32_t at = unapplied->count;

	while (at > 0 && waiting_at(unapplied, at - 1)->index > after)
		at--;
	for (; at < unapplied->count; at++)
		each(ctx, waiting_at(unapplied, at)->command);
}

bool unapplied_reaches(const struct unapplied *unapplied, uint64_t term,
		       uint64_t index)
{
	return unapplied->term == term && unapplied->last_index >= index;
}

static void make_set(struct unapplied *unapplied, struct kv *kv)
{
	conflicts_begin(unapplied->limbo, kv);
	for (uint32_t i = 0; i < unapplied->count; i++)
		conflicts_add(unapplied->limbo, kv,
			      waiting_at(unapplied, i)->command);
	conflicts_end(unapplied->limbo);
	unapplied->made = true;
}

bool unapplied_may_change(struct unapplied *unapplied, uint64_t term,
			  uint64_t index, const struct conflicts_query *query)
{
	struct kv kv;

	if (!unapplied_reaches(unapplied, term, index) ||
	    unapplied->count > COMMANDS_MAX ||
	    state_begin_read(unapplied->state, &kv) != RFS_ERR_OK)
		return true;
	if (!unapplied->made)
		make_set(unapplied, &kv);

	bool answer = conflicts_may_change(unapplied->limbo, &kv, query);

	state_end_read(unapplied->state, &kv);
	return answer;
}
