/* Two tables of tickets, which forget the least recently used. */
#include "client/lib/tickets.h"

#include <stdbool.h>
#include <stdlib.h>
#include <sys/stat.h>

struct ticket {
	struct table_link link;
	uint64_t ino;
	uint64_t ticket;
	uint64_t writer; /* 0: none */
	size_t place;	 /* in the copy */
};

void tickets_init(struct tickets *tickets)
{
	*tickets = (struct tickets){.known = 0};
	pthread_mutex_init(&tickets->lock, NULL);
}

static void forget_all(struct table *table)
{
	struct ticket *ticket;

	table_for_each (table, ticket)
		free(ticket);
	table_fini(table);
}

void tickets_fini(struct tickets *tickets)
{
	forget_all(&tickets->files);
	forget_all(&tickets->dirs);
	pthread_mutex_destroy(&tickets->lock);
}

static struct ticket *use(struct table *table, uint64_t ino)
{
	struct ticket *ticket = table_find(table, ino);

	if (ticket != NULL)
		table_move_last(table, ticket);
	return ticket;
}

static struct ticket *add(struct table *table, uint64_t ino)
{
	const size_t count = table_count(table);
	struct ticket *ticket = count < TICKETS_KEPT ? malloc(sizeof(*ticket))
						     : table_shift(table);

	if (ticket == NULL)
		return NULL;
	*ticket = (struct ticket){
		.ino = ino,
		.place = count < TICKETS_KEPT ? count : ticket->place,
	};
	if (table_add(table, ticket, &ticket->link, &ticket->ino))
		return ticket;
	free(ticket);
	return NULL;
}

static void write_copy(struct tickets_copy *copy, bool is_dir,
		       const struct ticket *ticket)
{
	struct tickets_record *record = &copy->records[is_dir][ticket->place];

	if (record->ino != ticket->ino)
		record->ino = 0;
	record->ticket = ticket->ticket;
	record->writer = ticket->writer;
	record->ino = ticket->ino;
	if (ticket->place >= copy->counts[is_dir])
		copy->counts[is_dir] = ticket->place + 1;
}

/* A ticket to write stays when the inode is looked up again. */
static void keep(struct tickets *tickets, uint64_t ino, uint32_t mode,
		 uint64_t value, uint64_t writer)
{
	struct table *table = S_ISDIR(mode) ? &tickets->dirs : &tickets->files;
	struct ticket *ticket = use(table, ino);

	if (ticket == NULL) {
		(void)use(table, tickets->pinned);
		ticket = add(table, ino);
	}
	if (ticket == NULL)
		return;
	ticket->ticket = value;
	if (writer != 0)
		ticket->writer = writer;
	if (tickets->copy != NULL)
		write_copy(tickets->copy, S_ISDIR(mode), ticket);
}

/* A ticket gets its old place or an earlier one, so none is overwritten before
 * it is loaded. */
static void load(struct tickets *tickets, uint32_t mode)
{
	const struct tickets_copy *copy = tickets->copy;

	for (size_t i = 0; i < copy->counts[S_ISDIR(mode)]; i++) {
		const struct tickets_record *record =
			&copy->records[S_ISDIR(mode)][i];

		if (record->ino == 0)
			continue;
		tickets->known = 1;
		keep(tickets, record->ino, mode, record->ticket,
		     record->writer);
	}
}

void tickets_attach(struct tickets *tickets, struct tickets_copy *copy)
{
	pthread_mutex_lock(&tickets->lock);
	tickets->copy = copy;
	load(tickets, S_IFREG);
	load(tickets, S_IFDIR);
	pthread_mutex_unlock(&tickets->lock);
}

void tickets_pin(struct tickets *tickets, uint64_t dir, uint64_t ticket)
{
	pthread_mutex_lock(&tickets->lock);
	tickets->pinned = dir;
	if (ticket != 0) {
		tickets->known = 1;
		keep(tickets, dir, S_IFDIR, ticket, 0);
	}
	pthread_mutex_unlock(&tickets->lock);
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
		keep(tickets, reply->attr->ino, reply->attr->mode,
		     reply->attr->ticket, reply->writer_ticket);
	for (size_t i = 0; i < reply->n_entries; i++)
		keep(tickets, reply->entries[i]->ino, reply->entries[i]->mode,
		     reply->entries[i]->ticket, 0);
	pthread_mutex_unlock(&tickets->lock);
}

/* Never NULL: an unknown inode has tickets of 0. */
static const struct ticket *look_up(struct tickets *tickets, uint64_t ino)
{
	static const struct ticket none;
	const struct ticket *ticket = use(&tickets->dirs, ino);

	if (ticket == NULL)
		ticket = use(&tickets->files, ino);
	return ticket != NULL ? ticket : &none;
}

uint64_t tickets_get(struct tickets *tickets, uint64_t ino)
{
	pthread_mutex_lock(&tickets->lock);
	const uint64_t ticket = look_up(tickets, ino)->ticket;

	pthread_mutex_unlock(&tickets->lock);
	return ticket;
}

void tickets_show(struct tickets *tickets, DistributedFs__FileRequest *request)
{
	if (tickets->known == 0)
		return;
	pthread_mutex_lock(&tickets->lock);
	if (request->ino != 0) {
		const struct ticket *ticket = look_up(tickets, request->ino);

		request->ticket = ticket->ticket;
		request->writer_ticket = ticket->writer;
	}
	if (request->target_ino != 0)
		request->target_ticket =
			look_up(tickets, request->target_ino)->ticket;
	pthread_mutex_unlock(&tickets->lock);
}
