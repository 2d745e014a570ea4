/* The record cache: a skip list in order of keys, and buckets over it.
 *
 * The buckets are not common/table.h, with which applying an entry takes 4 to
 * 7 % more instructions (tests/bench/stateload.c under cachegrind). */
#include "storaged/disk/writeback.h"

#include <endian.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "common/skiplist.h"

#define BUCKETS	    16384u /* a power of 2 */
#define GRAVES	    64u	   /* deletions that wait for a put of the same key */
#define RECORD_COST 32u	   /* of two allocations */
#define MISSES_KEPT 4u	   /* records in a row that only say "not there" */

/* A key with its beginning as numbers, which are quick to compare. Most keys
 * are no longer than that. */
#define WORDS 3
struct probe {
	struct bytes key;
	uint64_t words[WORDS]; /* zeros follow a shorter key */
	uint64_t hash;
};

/* One key. Without is_there it says that the transaction has none such. */
struct record {
	struct probe name;
	struct record *next; /* in its bucket */
	uint8_t *value;
	uint32_t value_bytes;
	uint32_t value_room;
	bool is_there;
	bool is_stored; /* the kv below has the key */
	bool is_guess;	/* ... or not: it was put without a look */
	bool is_dirty;	/* ... but not as it is here */
	bool is_buried; /* in graves */
	/* The kv below has no key between this one and the next here. */
	bool gap_known;
	uint8_t key[];
};

struct writeback {
	const struct kv_ops *below;
	void *txn;
	size_t limit_bytes;
	size_t bytes;
	uint64_t seed;	      /* of hashes: users choose names */
	struct record *first; /* the head of the list */
	struct record *graves[GRAVES];
	uint32_t grave_count;
	/* Of the last seek: what the writer found, or where both cursors of a
	 * reader stand. */
	struct record *at;
	struct bytes below_key; /* no data: at the end */
	struct bytes below_value;
	struct probe below_name; /* of below_key */
	bool below_used;	 /* the reader was given the record below */
	struct record *buckets[BUCKETS];
};

static uint64_t mix(uint64_t hash, uint64_t word)
{
	hash = (hash ^ word) * UINT64_C(0x9fb21c651e98df25);
	return hash ^ hash >> 32;
}

static uint64_t word_at(struct bytes key, size_t at)
{
	uint64_t word = 0;

	if (at + sizeof(word) <= key.bytes) {
		memcpy(&word, key.data + at, sizeof(word));
		return be64toh(word);
	}
	for (int shift = 56; at < key.bytes; shift -= 8)
		word |= (uint64_t)key.data[at++] << shift;
	return word;
}

/* Numbers follow a key's first byte. They are read as they were just written:
 * a load that spans two stores stalls the processor. */
static void probe_init(struct probe *probe, uint64_t seed, struct bytes key)
{
	uint64_t carry = key.bytes > 0 ? key.data[0] : 0;
	uint64_t hash = mix(seed, key.bytes);

	for (size_t i = 0; i < WORDS; i++) {
		const uint64_t word = word_at(key, 1 + 8 * i);

		probe->words[i] = carry << 56 | word >> 8;
		hash = mix(hash, be64toh(probe->words[i]));
		carry = word;
	}
	for (size_t at = sizeof(probe->words); at < key.bytes; at++)
		hash = mix(hash, key.data[at]);
	probe->key = key;
	probe->hash = hash;
}

/* As memcmp() does, a shorter key before those that begin with it. */
static int compare(const struct probe *a, const struct probe *b)
{
	size_t begin = sizeof(a->words);
	int order = 0;

	for (int i = 0; i < WORDS; i++)
		if (a->words[i] != b->words[i])
			return a->words[i] < b->words[i] ? -1 : 1;
	if (a->key.bytes > begin && b->key.bytes > begin) {
		size_t least = a->key.bytes < b->key.bytes ? a->key.bytes
							   : b->key.bytes;

		order = memcmp(a->key.data + begin, b->key.data + begin,
			       least - begin);
	}
	return order ? order : (int)a->key.bytes - (int)b->key.bytes;
}

static struct bytes value_of(const struct record *record)
{
	return (struct bytes){record->value, record->value_bytes};
}

/* ---- the list and the table ------------------------------------------ */

static void release(void *record)
{
	free(((struct record *)record)->value);
}

static size_t cost(const struct record *record)
{
	return sizeof(*record) + skiplist_overhead_bytes(record) +
	       record->name.key.bytes + record->value_room + RECORD_COST;
}

static struct record *find(const struct writeback *w, const struct probe *name)
{
	struct record *record = w->buckets[name->hash % BUCKETS];

	while (record && (record->name.hash != name->hash ||
			  compare(&record->name, name) != 0))
		record = record->next;
	return record;
}

static bool is_below(const void *record, const void *name)
{
	return compare(&((const struct record *)record)->name, name) < 0;
}

/* Returns the last record below the key. */
static struct record *search(const struct writeback *w,
			     const struct probe *name,
			     struct skiplist_path *path)
{
	skiplist_search(w->first, name, is_below, path);
	return path->before[0];
}

static struct record *insert(struct writeback *w, const struct probe *name,
			     const struct skiplist_path *path)
{
	const struct record *before = path->before[0];
	const size_t bytes = name->key.bytes;
	struct record *record = skiplist_insert(path, sizeof(*record) + bytes,
						name->hash >> 32);

	if (!record)
		return NULL;
	*record =
		(struct record){.name = *name, .gap_known = before->gap_known};
	record->name.key.data = memcpy(record->key, name->key.data, bytes);
	LL_PREPEND(w->buckets[name->hash % BUCKETS], record);
	w->bytes += cost(record);
	return record;
}

/* The record that the path leads to. The kv below has no such key. */
static void take_out(struct writeback *w, const struct skiplist_path *path)
{
	struct record *before = path->before[0];
	struct record *record = skiplist_next(before);
	struct record **bucket = &w->buckets[record->name.hash % BUCKETS];

	CHECK(!record->is_buried);
	LL_DELETE(*bucket, record);
	before->gap_known = before->gap_known && record->gap_known;
	w->bytes -= cost(record);
	release(record);
	skiplist_remove(path);
}

/* value may be a view of any record, this one too. */
static enum rfs_err set_value(struct writeback *w, struct record *record,
			      struct bytes value)
{
	if (value.bytes > record->value_room) {
		uint8_t *room = malloc(value.bytes);

		if (!room)
			return RFS_ERR_NOMEM;
		memcpy(room, value.data, value.bytes);
		free(record->value);
		record->value = room;
		w->bytes += value.bytes - record->value_room;
		record->value_room = (uint32_t)value.bytes;
	} else if (value.bytes > 0) {
		memmove(record->value, value.data, value.bytes);
	}
	record->value_bytes = (uint32_t)value.bytes;
	record->is_there = true;
	return RFS_ERR_OK;
}

/* ---- learning what the kv below has ------------------------------- */

static enum rfs_err add_stored(struct writeback *w, const struct probe *name,
			       struct bytes value)
{
	struct skiplist_path path;

	search(w, name, &path);
	struct record *record = insert(w, name, &path);

	if (!record)
		return RFS_ERR_NOMEM;
	record->is_stored = true;
	record->gap_known = false;
	return set_value(w, record, value);
}

/* The kv below was asked for the first key from `from` on, where `record` lies
 * or ends, and gave *found. Now the gap behind the record is known. */
static enum rfs_err learn_gap(struct writeback *w, struct record *record,
			      enum rfs_err err, struct bytes found,
			      struct bytes value)
{
	const struct record *next = skiplist_next(record);
	struct probe name;

	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
		return err;
	if (err == RFS_ERR_OK) {
		probe_init(&name, w->seed, found);
		if (!next || compare(&next->name, &name) > 0)
			err = add_stored(w, &name, value);
		if (err != RFS_ERR_OK)
			return err;
	}
	record->gap_known = true;
	return RFS_ERR_OK;
}

/* The record of a key, there or not. One that is about to be replaced needs no
 * look at the kv below. */
static enum rfs_err reach(struct writeback *w, struct bytes key, bool replaces,
			  struct record **out)
{
	struct probe name;
	struct skiplist_path path;
	struct bytes found = {.data = NULL};
	struct bytes value = {.data = NULL};

	CHECK(key.bytes > 0 && key.bytes <= KV_KEY_MAX_BYTES);
	probe_init(&name, w->seed, key);
	*out = find(w, &name);
	if (*out)
		return RFS_ERR_OK;
	const struct record *before = search(w, &name, &path);

	if (before->gap_known || replaces) {
		*out = insert(w, &name, &path);
		if (!*out)
			return RFS_ERR_NOMEM;
		(*out)->is_stored = (*out)->is_guess = !before->gap_known;
		return RFS_ERR_OK;
	}
	enum rfs_err err = w->below->seek(w->txn, key, &found, &value);
	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
		return err;
	*out = insert(w, &name, &path);
	if (!*out)
		return RFS_ERR_NOMEM;
	if (err != RFS_ERR_OK || found.bytes != key.bytes ||
	    memcmp(found.data, key.data, key.bytes) != 0)
		return learn_gap(w, *out, err, found, value);
	(*out)->is_stored = true;
	return set_value(w, *out, value);
}

/* ---- writing to the kv below -------------------------------------- */

/* Carry out the deletions that wait. */
static enum rfs_err dig(struct writeback *w)
{
	struct skiplist_path path;
	enum rfs_err err = RFS_ERR_OK;

	while (w->grave_count > 0) {
		struct record *record = w->graves[--w->grave_count];

		record->is_buried = false;
		if (record->is_there || err != RFS_ERR_OK)
			continue;
		err = w->below->del(w->txn, record->name.key);
		if (err == RFS_ERR_NOENT && record->is_guess)
			err = RFS_ERR_OK;
		if (err != RFS_ERR_OK)
			continue;
		search(w, &record->name, &path);
		take_out(w, &path);
	}
	return err == RFS_ERR_NOENT ? RFS_ERR_CORRUPT : err;
}

enum rfs_err writeback_flush(struct writeback *w)
{
	struct skiplist_path path;
	struct record *record;
	enum rfs_err err = dig(w);

	skiplist_rewind(w->first, &path);
	while (err == RFS_ERR_OK && (record = skiplist_next(path.before[0]))) {
		if (!record->is_there) {
			take_out(w, &path);
			continue;
		}
		if (record->is_dirty)
			err = w->below->put(w->txn, record->name.key,
					    value_of(record));
		record->is_dirty = false;
		record->is_stored = true;
		record->is_guess = false;
		skiplist_pass(&path);
	}
	if (err == RFS_ERR_OK && w->bytes > w->limit_bytes / 8)
		writeback_forget(w);
	return err;
}

void writeback_forget(struct writeback *w)
{
	skiplist_clear(w->first, release);
	memset(w->buckets, 0, sizeof(w->buckets));
	w->first->gap_known = false;
	w->grave_count = 0;
	w->bytes = 0;
	w->at = NULL;
}

/* ---- the transaction of the writer ----------------------------------- */

static enum rfs_err op_get(void *txn, struct bytes key, struct bytes *value)
{
	struct record *record;
	enum rfs_err err = reach(txn, key, false, &record);

	if (err != RFS_ERR_OK)
		return err;
	if (!record->is_there)
		return RFS_ERR_NOENT;
	*value = value_of(record);
	return RFS_ERR_OK;
}

static enum rfs_err op_put(void *txn, struct bytes key, struct bytes value)
{
	struct writeback *w = txn;
	struct record *record;
	enum rfs_err err = reach(w, key, true, &record);

	if (err == RFS_ERR_OK)
		err = set_value(w, record, value);
	if (err != RFS_ERR_OK)
		return err;
	record->is_dirty = true;
	return w->bytes > w->limit_bytes ? writeback_flush(w) : RFS_ERR_OK;
}

static enum rfs_err op_del(void *txn, struct bytes key)
{
	struct writeback *w = txn;
	struct skiplist_path path;
	struct record *record;
	enum rfs_err err = reach(w, key, false, &record);

	if (err != RFS_ERR_OK)
		return err;
	if (!record->is_there)
		return RFS_ERR_NOENT;
	record->is_there = false;
	if (!record->is_stored) {
		search(w, &record->name, &path);
		take_out(w, &path);
		return RFS_ERR_OK;
	}
	if (record->is_buried)
		return RFS_ERR_OK;
	err = w->grave_count == GRAVES ? dig(w) : RFS_ERR_OK;
	record->is_buried = true;
	w->graves[w->grave_count++] = record;
	return err;
}

/* Each search for a missing key leaves a record. If they all stayed, n seeks in
 * one gap would take n * n steps. */
static void forget_miss(struct writeback *w, const struct record *record)
{
	struct skiplist_path path;

	if (record->is_stored || record->is_buried)
		return;
	search(w, &record->name, &path);
	take_out(w, &path);
}

/* The first record that is there, after this one. */
static enum rfs_err next_there(struct writeback *w, struct record *record,
			       struct bytes *found, struct bytes *value)
{
	uint8_t after[KV_KEY_MAX_BYTES + 1];
	size_t steps = 0;

	do {
		if (!record->gap_known) {
			struct bytes key = record->name.key;

			if (key.bytes > 0)
				memcpy(after, key.data, key.bytes);
			after[key.bytes++] = 0;
			key.data = after;
			*found = *value = (struct bytes){.data = NULL};
			enum rfs_err err =
				w->below->seek(w->txn, key, found, value);
			err = learn_gap(w, record, err, *found, *value);
			if (err != RFS_ERR_OK)
				return err;
		}
		const struct record *passed = record;

		record = skiplist_next(record);
		if (++steps > MISSES_KEPT)
			forget_miss(w, passed);
		if (!record)
			return RFS_ERR_NOENT;
	} while (!record->is_there);
	w->at = record;
	*found = record->name.key;
	*value = value_of(record);
	return RFS_ERR_OK;
}

static enum rfs_err op_seek(void *txn, struct bytes key, struct bytes *found,
			    struct bytes *value)
{
	struct writeback *w = txn;
	struct record *record;
	enum rfs_err err = reach(w, key, false, &record);

	if (err != RFS_ERR_OK)
		return err;
	if (!record->is_there)
		return next_there(w, record, found, value);
	w->at = record;
	*found = record->name.key;
	*value = value_of(record);
	return RFS_ERR_OK;
}

static enum rfs_err op_next(void *txn, struct bytes *found, struct bytes *value)
{
	struct writeback *w = txn;

	CHECK(w->at != NULL);
	return next_there(w, w->at, found, value);
}

const struct kv_ops writeback_ops = {
	.get = op_get,
	.put = op_put,
	.del = op_del,
	.seek = op_seek,
	.next = op_next,
};

/* ---- reading what the writer has written ----------------------------- */

static enum rfs_err read_get(void *txn, struct bytes key, struct bytes *value)
{
	struct writeback *w = txn;
	struct probe name;

	probe_init(&name, w->seed, key);
	const struct record *record = find(w, &name);
	if (!record)
		return w->below->get(w->txn, key, value);
	if (!record->is_there)
		return RFS_ERR_NOENT;
	*value = value_of(record);
	return RFS_ERR_OK;
}

static enum rfs_err note_below(struct writeback *w, enum rfs_err err)
{
	if (err == RFS_ERR_NOENT)
		w->below_key = (struct bytes){.data = NULL};
	else if (err == RFS_ERR_OK)
		probe_init(&w->below_name, w->seed, w->below_key);
	w->below_used = false;
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

static enum rfs_err step_below(struct writeback *w)
{
	return note_below(
		w, w->below->next(w->txn, &w->below_key, &w->below_value));
}

/* The lesser of the records at both cursors. What is here hides the same key
 * below. */
static enum rfs_err merge(struct writeback *w, struct bytes *found,
			  struct bytes *value)
{
	for (;;) {
		struct record *record = w->at;
		int order = !w->below_key.data ? -1
			    : !record	       ? 1
				      : compare(&record->name, &w->below_name);

		if (order > 0) {
			w->below_used = true;
			*found = w->below_key;
			*value = w->below_value;
			return RFS_ERR_OK;
		}
		if (!record)
			return RFS_ERR_NOENT;
		w->at = skiplist_next(record);
		if (order == 0)
			w->below_used = true;
		if (record->is_there) {
			*found = record->name.key;
			*value = value_of(record);
			return RFS_ERR_OK;
		}
		enum rfs_err err = w->below_used ? step_below(w) : RFS_ERR_OK;
		if (err != RFS_ERR_OK)
			return err;
	}
}

static enum rfs_err read_seek(void *txn, struct bytes key, struct bytes *found,
			      struct bytes *value)
{
	struct writeback *w = txn;
	struct skiplist_path path;
	struct probe name;
	enum rfs_err err = note_below(
		w, w->below->seek(w->txn, key, &w->below_key, &w->below_value));

	if (err != RFS_ERR_OK)
		return err;
	probe_init(&name, w->seed, key);
	w->at = skiplist_next(search(w, &name, &path));
	return merge(w, found, value);
}

static enum rfs_err read_next(void *txn, struct bytes *found,
			      struct bytes *value)
{
	struct writeback *w = txn;
	enum rfs_err err = w->below_used ? step_below(w) : RFS_ERR_OK;

	return err == RFS_ERR_OK ? merge(w, found, value) : err;
}

const struct kv_ops writeback_read_ops = {
	.get = read_get,
	.seek = read_seek,
	.next = read_next,
};

/* ---- life ------------------------------------------------------------ */

enum rfs_err writeback_new(const struct kv_ops *below, void *txn,
			   size_t limit_bytes, struct writeback **out)
{
	struct writeback *w = calloc(1, sizeof(*w));

	if (!w)
		return RFS_ERR_NOMEM;
	w->below = below;
	w->txn = txn;
	w->limit_bytes = limit_bytes;
	randombytes_buf(&w->seed, sizeof(w->seed));
	w->first = skiplist_new(sizeof(*w->first));
	if (!w->first) {
		free(w);
		return RFS_ERR_NOMEM;
	}
	*out = w;
	return RFS_ERR_OK;
}

void writeback_free(struct writeback *w)
{
	if (!w)
		return;
	skiplist_free(w->first, release);
	free(w);
}
