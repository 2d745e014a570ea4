/* uthash with two changes of policy.
 *
 * uthash frees its buckets with the last item. So the first item of each table
 * is an anchor that stays, and a table that is often empty allocates only once.
 *
 * uthash grows when a chain has ten items, and each item of a chain is a cache
 * miss. Here the number of items decides, in both directions.
 */
#include "common/table.h"

#include <limits.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/treehash.h"

#define BUCKETS_KEPT 1024u /* so many are never given back */
#define SPARSE	     16u   /* buckets for each item, when they are */

static struct table_link *link_of(const struct table *table, const void *item)
{
	return (struct table_link *)((const char *)item + table->link_offset);
}

static void *item_of(const struct table *table, struct table_link *link)
{
	return link != NULL ? (char *)link - table->link_offset : NULL;
}

/* No key has the length of the anchor's. */
static struct table_link *anchor_new(void)
{
	struct table_link *anchor = malloc(sizeof(*anchor));
	struct table_link *head = NULL;

	if (anchor == NULL)
		return NULL;
	HASH_ADD_KEYPTR_BYHASHVALUE(hh, head, "", UINT_MAX, 0, anchor);
	if (head == NULL)
		free(anchor);
	else
		head->hh.tbl->noexpand = 1;
	return head;
}

static void anchor_free(struct table_link *anchor)
{
	struct table_link *head = anchor;

	HASH_CLEAR(hh, head);
	free(anchor);
}

void table_fini(struct table *table)
{
	anchor_free(table->anchor);
	table->anchor = NULL;
}

static void grow(UT_hash_table *buckets)
{
	int failed = 0;

	HASH_EXPAND_BUCKETS(hh, buckets, failed);
	(void)failed; /* the next add tries again */
}

static void append(struct table_link *anchor, struct table_link *link,
		   const void *key, unsigned int key_bytes, unsigned int hash)
{
	if (anchor->hh.tbl->num_items >= anchor->hh.tbl->num_buckets)
		grow(anchor->hh.tbl);
	HASH_ADD_KEYPTR_BYHASHVALUE(hh, anchor, key, key_bytes, hash, link);
}

bool table_add_key(struct table *table, void *item, struct table_link *link,
		   const void *key, size_t key_bytes, uint64_t hash)
{
	if (table->anchor == NULL)
		table->anchor = anchor_new();
	if (table->anchor == NULL)
		return false;
	table->link_offset = (size_t)((char *)link - (char *)item);
	append(table->anchor, link, key, (unsigned int)key_bytes,
	       (unsigned int)hash);
	return true;
}

bool table_add(struct table *table, void *item, struct table_link *link,
	       const uint64_t *number)
{
	return table_add_key(table, item, link, number, sizeof(*number),
			     treehash_inode(*number));
}

void *table_find_key(const struct table *table, const void *key,
		     size_t key_bytes, uint64_t hash)
{
	struct table_link *link;

	HASH_FIND_BYHASHVALUE(hh, table->anchor, key, key_bytes,
			      (unsigned int)hash, link);
	return item_of(table, link);
}

/* Not by table_find_key(): with a constant length, keys are compared inline. */
void *table_find(const struct table *table, uint64_t number)
{
	const unsigned int hash = (unsigned int)treehash_inode(number);
	struct table_link *link;

	HASH_FIND_BYHASHVALUE(hh, table->anchor, &number, sizeof(number), hash,
			      link);
	return item_of(table, link);
}

/* uthash cannot shrink: the items move to a new table, in their order. */
static void shrink(struct table *table)
{
	struct table_link *anchor = anchor_new();
	struct table_link *next;

	if (anchor == NULL)
		return;
	for (struct table_link *link = table->anchor->hh.next; link != NULL;
	     link = next) {
		next = link->hh.next;
		append(anchor, link, link->hh.key, link->hh.keylen,
		       link->hh.hashv);
	}
	anchor_free(table->anchor);
	table->anchor = anchor;
}

static void take_out(struct table_link *anchor, struct table_link *link)
{
	CHECK(link->hh.prev != NULL); /* at least the anchor is before it */
	HASH_DELETE(hh, anchor, link);
}

void table_remove(struct table *table, void *item)
{
	const UT_hash_table *buckets = table->anchor->hh.tbl;

	take_out(table->anchor, link_of(table, item));
	if (buckets->num_buckets > BUCKETS_KEPT &&
	    buckets->num_items < buckets->num_buckets / SPARSE)
		shrink(table);
}

/* The item stays in its bucket. */
void table_move_last(struct table *table, void *item)
{
	struct table_link *link = link_of(table, item);
	struct table_link *before = link->hh.prev;
	struct table_link *after = link->hh.next;

	if (after == NULL)
		return;
	before->hh.next = after;
	after->hh.prev = before;
	HASH_APPEND_LIST(hh, table->anchor, link);
}

size_t table_count(const struct table *table)
{
	return table->anchor != NULL ? HASH_COUNT(table->anchor) - 1 : 0;
}

void *table_first(const struct table *table)
{
	if (table->anchor == NULL)
		return NULL;
	return item_of(table, table->anchor->hh.next);
}

void *table_next(const struct table *table, const void *item)
{
	return item_of(table, link_of(table, item)->hh.next);
}

void *table_shift(struct table *table)
{
	void *item = table_first(table);

	if (item != NULL)
		table_remove(table, item);
	return item;
}
