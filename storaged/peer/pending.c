/* Keeps the open requests in a table by id. */
#include "storaged/peer/pending.h"

#include "common/check.h"

uint64_t pending_add(struct pending *pending, void *item,
		     struct pending_link *link)
{
	link->id = ++pending->last_id;
	CHECK(table_add(&pending->items, item, &link->link, &link->id));
	return link->id;
}

void *pending_find(const struct pending *pending, uint64_t id)
{
	return table_find(&pending->items, id);
}

void *pending_take(struct pending *pending, uint64_t id)
{
	void *item = pending_find(pending, id);

	if (item)
		table_remove(&pending->items, item);
	return item;
}

void *pending_take_any(struct pending *pending)
{
	return table_shift(&pending->items);
}

void pending_fini(struct pending *pending)
{
	CHECK(table_count(&pending->items) == 0);
	table_fini(&pending->items);
}
