/* Two tables: when the newer one is full it becomes the older one, and what was
 * not used since the last time is forgotten. */
#include "client/lib/tickets.h"

#include <stdbool.h>
#include <stdlib.h>
#include <sys/stat.h>

#define CAPACITY_MIN 64u

void tickets_init(struct tickets *tickets)
{
	*tickets = (struct tickets){.known = 0};
	pthread_mutex_init(&tickets->lock, NULL);
}

void tickets_fini(struct tickets *tickets)
{
	free(tickets->files.recent.slots);
	free(tickets->files.older.slots);
	free(tickets->dirs.recent.slots);
	free(tickets->dirs.older.slots);
	pthread_mutex_destroy(&tickets->lock);
}

/* The slot of ino, or the free one where it belongs. */
static struct ticket *slot_of(const struct tickets_table *table, uint64_t ino)
{
	size_t mask = table->capacity - 1;
	size_t at = (size_t)(ino * UINT64_C(0x9e3779b97f4a7c15) >> 32) & mask;

	while (table->slots[at].ino != 0 && table->slots[at].ino != ino)
		at = (at + 1) & mask;
	return &table->slots[at];
}

static struct ticket *find(const struct tickets_table *table, uint64_t ino)
{
	struct ticket *slot = table->capacity > 0 ? slot_of(table, ino) : NULL;

	return slot != NULL && slot->ino != 0 ? slot : NULL;
}

/* At most half full. */
static bool grow(struct tickets_table *table)
{
	struct tickets_table larger = {.count = table->count};

	if (2 * (table->count + 1) <= table->capacity)
		return true;
	larger.capacity =
		table->capacity > 0 ? 2 * table->capacity : CAPACITY_MIN;
	larger.slots = calloc(larger.capacity, sizeof(*larger.slots));
	if (larger.slots == NULL)
		return false;
	for (size_t i = 0; i < table->capacity; i++)
		if (table->slots[i].ino != 0)
			*slot_of(&larger, table->slots[i].ino) =
				table->slots[i];
	free(table->slots);
	*table = larger;
	return true;
}

/* A ticket to write stays when the inode is looked up again. */
static void keep(struct tickets_set *set, struct ticket ticket)
{
	const struct ticket *before = find(&set->recent, ticket.ino);

	if (before == NULL)
		before = find(&set->older, ticket.ino);
	if (before != NULL && ticket.writer == 0)
		ticket.writer = before->writer;
	if (set->recent.count == TICKETS_KEPT) {
		free(set->older.slots);
		set->older = set->recent;
		set->recent = (struct tickets_table){.count = 0};
	}
	if (!grow(&set->recent))
		return;
	struct ticket *slot = slot_of(&set->recent, ticket.ino);

	set->recent.count += slot->ino == 0;
	*slot = ticket;
}

static struct tickets_set *set_of(struct tickets *tickets, uint32_t mode)
{
	return S_ISDIR(mode) ? &tickets->dirs : &tickets->files;
}

static bool has_ticket(const DistributedFs__FileReply *reply)
{
	if (reply->attr != NULL)
		return reply->attr->ticket != 0;
	return reply->n_entries > 0 && reply->entries[0]->ticket != 0;
}

void tickets_learn(struct tickets *tickets,
		   const DistributedFs__FileReply *reply)
{
	if (!has_ticket(reply))
		return;
	pthread_mutex_lock(&tickets->lock);
	tickets->known = 1;
	if (reply->attr != NULL)
		keep(set_of(tickets, reply->attr->mode),
		     (struct ticket){reply->attr->ino, reply->attr->ticket,
				     reply->writer_ticket});
	for (size_t i = 0; i < reply->n_entries; i++)
		keep(set_of(tickets, reply->entries[i]->mode),
		     (struct ticket){reply->entries[i]->ino,
				     reply->entries[i]->ticket, 0});
	pthread_mutex_unlock(&tickets->lock);
}

static struct ticket look_in(struct tickets_set *set, uint64_t ino)
{
	const struct ticket *found = find(&set->recent, ino);

	if (found != NULL)
		return *found;
	found = find(&set->older, ino);
	if (found == NULL)
		return (struct ticket){.ino = 0};
	struct ticket copy = *found; /* keep() may free it */

	keep(set, copy);
	return copy;
}

static struct ticket look_up(struct tickets *tickets, uint64_t ino)
{
	const struct ticket ticket = look_in(&tickets->dirs, ino);

	return ticket.ino != 0 ? ticket : look_in(&tickets->files, ino);
}

void tickets_show(struct tickets *tickets, DistributedFs__FileRequest *request)
{
	if (tickets->known == 0)
		return;
	pthread_mutex_lock(&tickets->lock);
	if (request->ino != 0) {
		struct ticket ticket = look_up(tickets, request->ino);

		request->ticket = ticket.ticket;
		request->writer_ticket = ticket.writer;
	}
	if (request->target_ino != 0)
		request->target_ticket =
			look_up(tickets, request->target_ino).ticket;
	pthread_mutex_unlock(&tickets->lock);
}
