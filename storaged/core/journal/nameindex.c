/* An index from inodes to their past and present names, for clients that watch
 * for changes. It is a hash table of facts about inodes, and a stack of
 * directories that must still be listed.
 *
 * This file has its own hash table instead of common/table.h, for three
 * reasons. An inode has many facts. That table's links would halve the names
 * that fit into watch_memory. And growing that table takes too long for one
 * step.
 */
#include "storaged/core/journal/nameindex.h"

#include <stdlib.h>

#include "common/list.h"
#include "common/treehash.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/query.h"

#define BYTES_PER_BUCKET 512u
#define MALLOC_BYTES	 16u /* overhead of an allocation */
/* For each journal record that is read, this many hash buckets are cleared of
 * outdated facts. */
#define SWEPT_PER_RECORD 4u
#define STEPS_PER_CALL	 4096u
#define FOR_EVER	 UINT64_MAX

enum fact_kind { FACT_NAME, FACT_RIGHTS, FACT_COVERED };

/* A fact that is true of the inode at the journal positions in (from,
 * until]. */
struct fact {
	struct fact *next; /* in its bucket; newest first */
	uint64_t ino;
	uint64_t from;
	uint64_t until;
	/* FACT_NAME: the directory that has the name. FACT_RIGHTS: the number
	 * of the journal record with the old permissions. */
	uint64_t value;
	uint8_t kind;
	uint8_t name_bytes;
	uint8_t name[];
};

struct listing {
	struct listing *next;
	uint64_t dir;
	uint64_t cookie;
};

struct nameindex {
	const struct journal *journal;
	uint64_t generation;
	uint64_t next_record;
	struct fact **buckets;
	size_t bucket_count;
	size_t next_swept;
	struct listing *listings;
	/* The watched directory whose tree is being read into the index. It is
	 * 0 if `listings` has only directories that were queued because of a
	 * rename. */
	uint64_t listed_for;
	size_t bytes;
	size_t bytes_max;
	/* True if a fact was dropped for lack of memory. */
	bool overflowed;
	/* The value of `bytes` when nameindex_cover() last completed. */
	size_t complete_bytes;
	/* The root directory of a watched tree that did not fit into bytes_max,
	 * or 0. The next nameindex_cover() for that directory returns LIMIT. */
	uint64_t refused;
	uint64_t steps;
	/* The value of `steps` at which the present nameindex_cover() stops. */
	uint64_t steps_end;
};

static const struct bytes no_name;

/* --- facts --- */

static struct fact **bucket_of(struct nameindex *index, uint64_t ino)
{
	index->steps++;
	return &index->buckets[treehash_inode(ino) % index->bucket_count];
}

/* Returns the first fact of this kind about `ino` in the hash chain that begins
 * at `fact`, or NULL. */
static struct fact *search(struct nameindex *index, struct fact *fact,
			   enum fact_kind kind, uint64_t ino)
{
	for (; fact; fact = fact->next) {
		index->steps++;
		if (fact->ino == ino && fact->kind == kind)
			break;
	}
	return fact;
}

static size_t cost_of(size_t name_bytes)
{
	return sizeof(struct fact) + name_bytes + MALLOC_BYTES;
}

static struct fact *add_fact(struct nameindex *index, enum fact_kind kind,
			     uint64_t ino, uint64_t value, struct bytes name)
{
	struct fact **bucket = bucket_of(index, ino);
	struct fact *fact = NULL;

	if (index->bytes + cost_of(name.bytes) <= index->bytes_max)
		fact = malloc(sizeof(*fact) + name.bytes);
	if (!fact) {
		index->overflowed = true;
		return NULL;
	}
	*fact = (struct fact){.ino = ino,
			      .until = FOR_EVER,
			      .value = value,
			      .kind = (uint8_t)kind,
			      .name_bytes = (uint8_t)name.bytes};
	if (name.bytes > 0)
		memcpy(fact->name, name.data, name.bytes);
	index->bytes += cost_of(name.bytes);
	LL_PREPEND(*bucket, fact);
	return fact;
}

static void end_fact(struct fact *fact, uint64_t position)
{
	if (fact)
		fact->until = position;
}

/* In the next `buckets` buckets, free the facts that ended at or before this
 * position. */
static void sweep(struct nameindex *index, size_t buckets, uint64_t position)
{
	while (buckets-- > 0 && index->bytes > 0) {
		struct fact **at = &index->buckets[index->next_swept++ %
						   index->bucket_count];

		for (struct fact *fact; (fact = *at);) {
			if (fact->until > position) {
				at = &fact->next;
				continue;
			}
			*at = fact->next;
			index->bytes -= cost_of(fact->name_bytes);
			free(fact);
		}
	}
}

/* Finds or adds the fact that the inode has this name now. If the index does
 * not know the name yet, the name was made before the journal's first record.
 * The new fact is therefore valid from the journal's start. */
static struct fact *learn_name(struct nameindex *index, uint64_t ino,
			       uint64_t dir, struct bytes name)
{
	struct fact *fact = *bucket_of(index, ino);

	for (; (fact = search(index, fact, FACT_NAME, ino)); fact = fact->next)
		if (fact->until == FOR_EVER && fact->value == dir &&
		    fact->name_bytes == name.bytes &&
		    memcmp(fact->name, name.data, name.bytes) == 0)
			return fact;
	return add_fact(index, FACT_NAME, ino, dir, name);
}

/* --- listings --- */

static bool is_dir(uint32_t mode)
{
	return (mode & INODE_TYPE_MASK) == INODE_TYPE_DIR;
}

static struct fact *find_covered(struct nameindex *index, uint64_t dir)
{
	return search(index, *bucket_of(index, dir), FACT_COVERED, dir);
}

static void push_listing(struct nameindex *index, uint64_t dir, uint64_t cookie)
{
	struct listing *listing = malloc(sizeof(*listing));

	if (!listing) {
		index->overflowed = true;
		return;
	}
	*listing = (struct listing){.dir = dir, .cookie = cookie};
	LL_PREPEND(index->listings, listing);
}

static struct listing pop_listing(struct nameindex *index)
{
	struct listing *top = index->listings;
	const struct listing listing = *top;

	LL_DELETE(index->listings, top);
	free(top);
	return listing;
}

static void want_tree(struct nameindex *index, uint64_t dir)
{
	if (!find_covered(index, dir) &&
	    add_fact(index, FACT_COVERED, dir, 0, no_name))
		push_listing(index, dir, 0);
}

static bool may_go_on(const struct nameindex *index)
{
	return !index->overflowed && index->steps < index->steps_end;
}

struct lister {
	struct nameindex *index;
	struct listing listing;
};

static bool take_listed(void *ctx, const struct query_name *name)
{
	struct lister *lister = ctx;

	learn_name(lister->index, name->ino, lister->listing.dir, name->name);
	if (is_dir(name->mode))
		want_tree(lister->index, name->ino);
	lister->listing.cookie = name->cookie;
	return may_go_on(lister->index);
}

/* Reads the queued directories into the index, until the limit of work for this
 * call is reached. Returns true if no directory is left. A removed directory is
 * skipped, because the journal has its names. */
static bool list_some(struct nameindex *index, struct kv *kv)
{
	for (; index->listings && may_go_on(index); index->steps++) {
		struct lister lister = {index, pop_listing(index)};
		const struct listing *at = &lister.listing;
		bool end;

		if (!query_readdir(kv, at->dir, at->cookie, take_listed,
				   &lister, &end) &&
		    !end)
			push_listing(index, at->dir, at->cookie);
	}
	return !index->listings;
}

/* --- the journal --- */

static void begin_name(struct nameindex *index, uint64_t ino, uint64_t dir,
		       struct bytes name, uint64_t position)
{
	struct fact *fact = add_fact(index, FACT_NAME, ino, dir, name);

	if (fact)
		fact->from = position;
}

static void take_rename(struct nameindex *index, const struct journal_record *r)
{
	const struct bytes name = journal_name(r), to_name = journal_to_name(r);

	end_fact(learn_name(index, r->ino, r->dir, name), r->position);
	begin_name(index, r->ino, r->to_dir, to_name, r->position);
	if (is_dir(r->mode))
		want_tree(index, r->ino);
	if (r->other)
		end_fact(learn_name(index, r->other, r->to_dir, to_name),
			 r->position);
	if (r->kind != JOURNAL_EXCHANGE)
		return;
	begin_name(index, r->other, r->dir, name, r->position);
	if (is_dir(r->other_mode))
		want_tree(index, r->other);
}

static void take_record(struct nameindex *index, const struct journal_record *r)
{
	switch (r->kind) {
	case JOURNAL_CREATE:
		begin_name(index, r->ino, r->dir, journal_name(r), r->position);
		break;
	case JOURNAL_REMOVE:
		end_fact(learn_name(index, r->ino, r->dir, journal_name(r)),
			 r->position);
		if (is_dir(r->mode))
			end_fact(find_covered(index, r->ino), r->position);
		break;
	case JOURNAL_MOVE:
	case JOURNAL_EXCHANGE:
		take_rename(index, r);
		break;
	case JOURNAL_RIGHTS:
		end_fact(add_fact(index, FACT_RIGHTS, r->ino,
				  index->next_record, no_name),
			 r->position);
		break;
	default:
		break;
	}
}

static bool follow_journal(struct nameindex *index)
{
	const struct journal_record *record;

	while ((record = journal_at(index->journal, index->next_record)) &&
	       may_go_on(index)) {
		take_record(index, record);
		sweep(index, SWEPT_PER_RECORD, journal_floor(index->journal));
		index->next_record++;
		index->steps++;
	}
	return !record;
}

/* --- the whole --- */

static void start_over(struct nameindex *index)
{
	sweep(index, index->bucket_count, FOR_EVER);
	while (index->listings)
		pop_listing(index);
	index->generation = journal_generation(index->journal);
	index->next_record = journal_seek(index->journal, 0);
	index->listed_for = 0;
	index->complete_bytes = 0;
	index->overflowed = false;
}

/* Does a limited amount of the work to index the names below `dir`. Returns
 * true when the index is complete. Only one watched tree is listed at a time,
 * so that a lack of memory can be blamed on that tree. */
static bool cover_some(struct nameindex *index, struct kv *kv, uint64_t dir,
		       struct bytes name)
{
	struct dirent_place place;

	if (!follow_journal(index) || !list_some(index, kv) ||
	    index->overflowed)
		return false;
	index->listed_for = dir;
	if (name.bytes == 0)
		want_tree(index, dir);
	else if (dirent_find(kv, dir, name, &place) == RFS_ERR_OK)
		learn_name(index, place.ino, dir, name);
	if (!list_some(index, kv) || index->overflowed)
		return false;
	index->listed_for = 0;
	return true;
}

enum rfs_err nameindex_cover(struct nameindex *index, struct kv *kv,
			     uint64_t dir, struct bytes name)
{
	if (index->refused == dir) {
		index->refused = 0;
		return RFS_ERR_LIMIT;
	}
	if (index->generation != journal_generation(index->journal) ||
	    index->next_record < journal_seek(index->journal, 0))
		start_over(index);
	index->steps_end = index->steps + STEPS_PER_CALL;
	const bool covered = cover_some(index, kv, dir, name);

	if (covered)
		index->complete_bytes = index->bytes;
	/* The index is out of memory, and will be emptied. Refuse the tree that
	 * was being listed only if at least half of the memory was available
	 * for it. Otherwise the cause may be trees that nobody watches any
	 * more. */
	if (index->overflowed && index->complete_bytes < index->bytes_max / 2)
		index->refused = index->listed_for ? index->listed_for : dir;
	if (index->overflowed || kv->failed)
		start_over(index);
	if (kv->failed)
		return kv->failed;
	return covered ? RFS_ERR_OK : RFS_ERR_BUSY;
}

bool nameindex_next(struct nameindex *index, uint64_t ino, uint64_t position,
		    struct nameindex_name *name)
{
	const struct fact *last = name->cursor;
	struct fact *fact = last ? last->next : *bucket_of(index, ino);

	for (; (fact = search(index, fact, FACT_NAME, ino)); fact = fact->next)
		if (fact->from < position && position <= fact->until)
			break;
	if (fact)
		*name = (struct nameindex_name){
			fact->value, {fact->name, fact->name_bytes}, fact};
	return fact != NULL;
}

const struct journal_record *nameindex_rights(struct nameindex *index,
					      uint64_t dir, uint64_t position)
{
	struct fact *fact = *bucket_of(index, dir);
	const struct fact *earliest = NULL;

	while ((fact = search(index, fact, FACT_RIGHTS, dir)) &&
	       position <= fact->until) {
		earliest = fact;
		fact = fact->next;
	}
	return earliest ? journal_at(index->journal, earliest->value) : NULL;
}

const struct journal_record *nameindex_last_rights(struct nameindex *index,
						   uint64_t dir)
{
	const struct fact *fact =
		search(index, *bucket_of(index, dir), FACT_RIGHTS, dir);

	return fact ? journal_at(index->journal, fact->value) : NULL;
}

uint64_t nameindex_steps(const struct nameindex *index)
{
	return index->steps;
}

struct nameindex *nameindex_new(const struct journal *journal, size_t bytes_max)
{
	struct nameindex *index = calloc(1, sizeof(*index));

	if (!index)
		return NULL;
	index->journal = journal;
	index->bytes_max = bytes_max;
	index->bucket_count = bytes_max / BYTES_PER_BUCKET + 1;
	index->buckets = calloc(index->bucket_count, sizeof(struct fact *));
	if (index->buckets)
		return index;
	free(index);
	return NULL;
}

void nameindex_free(struct nameindex *index)
{
	if (!index)
		return;
	start_over(index);
	free(index->buckets);
	free(index);
}
