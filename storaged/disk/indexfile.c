/* Writes the index of a pack, and reads it block by block. No descriptor stays
 * open, because a node has thousands of packs. */
#include "storaged/disk/indexfile.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/crc32c.h"
#include "common/units.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packrecord.h"

#define MAGIC	0x52465049u /* "RFPI" */
#define VERSION 1u

#define SUM_BYTES    ((size_t)4)
#define COUNTS_BYTES ((size_t)20)
#define FIXED_BYTES  ((size_t)20) /* of the head, before its blocks */
#define BLOCK_BYTES  ((size_t)24) /* in the head */
#define ENTRY_BYTES  ((size_t)16)

#define BLOCK_ENTRIES	  512u
#define GAPS_MAX	  64u /* that end a block */
#define GAP_MIN_BITS	  16u
#define CACHE_SLOTS	  128u
#define FILTERS_MAX_BYTES (16 * MIB)
#define FILTER_WORD_IDS	  4u
#define MISSES_PER_BLOCK  4u  /* so many pay for a filter */
#define UNSAVED_SHARE	  64u /* of the entries are "many" deletions, */
#define UNSAVED_MIN	  64u /* but at least so many */

struct block {
	struct id_span ids;
	uint32_t first_entry, entry_count;
	uint32_t sum;
};

struct indexfile {
	struct indexfile_cache *cache;
	uint64_t first_key; /* of its blocks in the cache */
	uint32_t number;
	uint32_t entry_count;
	uint32_t bitmap_sum;
	bool has_deleted;
	uint8_t *bitmap; /* NULL: not needed yet */
	uint32_t unsaved_count;
	uint32_t miss_count;
	uint64_t *filter; /* NULL: none; see make_filter() */
	uint32_t block_count;
	struct block blocks[];
};

struct indexfile_cache {
	int dir_fd;
	uint64_t last_key;
	size_t filter_bytes;
	uint64_t keys[CACHE_SLOTS]; /* 0: none */
	uint8_t images[CACHE_SLOTS][BLOCK_ENTRIES * ENTRY_BYTES];
};

struct indexfile_deletions {
	uint32_t number;
	uint8_t counts[COUNTS_BYTES];
	size_t offset, bytes;
	uint8_t bitmap[];
};

void pack_counts_add(struct pack_counts *counts, uint32_t data_bytes)
{
	counts->records++;
	counts->data_bytes += data_bytes;
	counts->bytes += (uint32_t)packrecord_bytes(data_bytes);
}

void pack_counts_remove(struct pack_counts *counts, uint32_t data_bytes)
{
	CHECK(counts->records > 0);
	counts->records--;
	counts->data_bytes -= data_bytes;
	counts->bytes -= (uint32_t)packrecord_bytes(data_bytes);
}

static size_t bitmap_offset(uint32_t block_count)
{
	return COUNTS_BYTES + FIXED_BYTES + block_count * BLOCK_BYTES +
	       SUM_BYTES;
}

static size_t bitmap_bytes(uint32_t entry_count)
{
	return entry_count / 8 + 1;
}

static const char *name_of(uint32_t number, char name[32])
{
	snprintf(name, 32, "%08" PRIx32 ".index", number);
	return name;
}

static int open_file(int dir_fd, uint32_t number, int flags)
{
	char name[32];

	return openat(dir_fd, name_of(number, name), flags | O_CLOEXEC, 0600);
}

bool indexfile_remove(int dir_fd, uint32_t number)
{
	char name[32];

	return unlinkat(dir_fd, name_of(number, name), 0) == 0 ||
	       errno == ENOENT;
}

/* --- writing --- */

static int by_id(const void *a, const void *b)
{
	const struct pack_place *left = a, *right = b;

	return (left->id > right->id) - (left->id < right->id);
}

static uint32_t gap_bits_before(const struct pack_place *place)
{
	return 64 - (uint32_t)__builtin_clzll((place->id - place[-1].id) | 1);
}

/* At most GAPS_MAX gaps have more bits than the result. */
static uint32_t usual_gap_bits(const struct pack_place *places, uint32_t count)
{
	uint32_t gaps[65] = {0};
	uint32_t bits = 64;

	for (uint32_t i = 1; i < count; i++)
		gaps[gap_bits_before(&places[i])]++;
	for (; bits > GAP_MIN_BITS && gaps[bits] <= GAPS_MAX; bits--)
		gaps[bits - 1] += gaps[bits];
	return bits;
}

static uint32_t block_length(const struct pack_place *places, uint32_t left,
			     uint32_t gap_bits)
{
	uint32_t count = 1;

	while (count < MIN(left, BLOCK_ENTRIES) &&
	       gap_bits_before(&places[count]) <= gap_bits)
		count++;
	return count;
}

static void encode_counts(uint8_t image[COUNTS_BYTES],
			  const struct pack_counts *counts, uint32_t bitmap_sum)
{
	struct writer w;

	writer_init(&w, image, COUNTS_BYTES);
	writer_u32le(&w, counts->records);
	writer_u32le(&w, counts->data_bytes);
	writer_u32le(&w, counts->bytes);
	writer_u32le(&w, bitmap_sum);
	writer_u32le(&w, crc32c(0, image, COUNTS_BYTES - SUM_BYTES));
}

static void encode_block(struct writer *head, uint8_t *image,
			 const struct pack_place *places, uint32_t count)
{
	struct writer w;

	writer_init(&w, image, count * ENTRY_BYTES);
	for (uint32_t i = 0; i < count; i++) {
		writer_u64le(&w, places[i].id);
		writer_u32le(&w, places[i].offset);
		writer_u32le(&w, places[i].bytes);
	}
	writer_u64le(head, places[0].id);
	writer_u64le(head, places[count - 1].id);
	writer_u32le(head, count);
	writer_u32le(head, crc32c(0, image, count * ENTRY_BYTES));
}

/* NULL: no memory. */
static uint8_t *encode(uint32_t number, uint64_t pack_bytes,
		       const struct pack_place *places, uint32_t count,
		       size_t *bytes)
{
	const uint32_t gap_bits = usual_gap_bits(places, count);
	struct pack_counts counts = {0};
	uint32_t block_count = 0;
	struct writer w;

	for (uint32_t at = 0; at < count; block_count++)
		at += block_length(places + at, count - at, gap_bits);
	const size_t bitmap_at = bitmap_offset(block_count);
	const size_t entries_at = bitmap_at + bitmap_bytes(count);

	*bytes = entries_at + count * ENTRY_BYTES;
	uint8_t *image = calloc(1, *bytes);

	if (!image)
		return NULL;
	for (uint32_t i = 0; i < count; i++)
		pack_counts_add(&counts, places[i].bytes);
	encode_counts(image, &counts,
		      crc32c(0, image + bitmap_at, bitmap_bytes(count)));
	writer_init(&w, image + COUNTS_BYTES, bitmap_at - COUNTS_BYTES);
	writer_u32le(&w, MAGIC);
	writer_u32le(&w, VERSION);
	writer_u32le(&w, number);
	writer_u32le(&w, (uint32_t)pack_bytes);
	writer_u32le(&w, block_count);
	for (uint32_t at = 0, length; at < count; at += length) {
		length = block_length(places + at, count - at, gap_bits);
		encode_block(&w, image + entries_at + at * ENTRY_BYTES,
			     places + at, length);
	}
	writer_u32le(&w, crc32c(0, image + COUNTS_BYTES, writer_bytes(&w)));
	CHECK(!w.bad);
	return image;
}

enum rfs_err indexfile_write(int dir_fd, uint32_t number, uint64_t pack_bytes,
			     struct pack_place *places, uint32_t count)
{
	size_t bytes;

	/* A power cut could mix the parts of two indexes in one file. */
	indexfile_remove(dir_fd, number);
	const int fd = open_file(dir_fd, number, O_WRONLY | O_CREAT | O_EXCL);

	if (fd < 0)
		return rfs_err_from_errno(errno);
	qsort(places, count, sizeof(*places), by_id);
	uint8_t *image = encode(number, pack_bytes, places, count, &bytes);
	enum rfs_err err =
		image ? disk_write(fd, image, bytes, 0) : RFS_ERR_NOMEM;

	if (err == RFS_ERR_OK && fdatasync(fd) != 0)
		err = rfs_err_from_errno(errno);
	if (err != RFS_ERR_OK)
		indexfile_remove(dir_fd, number);
	free(image);
	close(fd);
	return err;
}

/* --- opening --- */

static enum rfs_err read_part(int dir_fd, uint32_t number, void *data,
			      size_t bytes, uint64_t offset)
{
	const int fd = open_file(dir_fd, number, O_RDONLY);

	if (fd < 0)
		return errno == EMFILE || errno == ENFILE || errno == ENOMEM
			       ? RFS_ERR_NOMEM
			       : RFS_ERR_CORRUPT;
	/* Linux reads ahead from the start of a file. */
	if (offset == 0)
		(void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
	const enum rfs_err err = disk_read(fd, data, bytes, offset);

	close(fd);
	return err == RFS_ERR_OK ? err : RFS_ERR_CORRUPT;
}

struct indexfile_cache *indexfile_cache_new(int dir_fd)
{
	struct indexfile_cache *cache = calloc(1, sizeof(*cache));

	if (cache)
		cache->dir_fd = dir_fd;
	return cache;
}

static bool decode_head(struct indexfile *index, const uint8_t *image,
			size_t bytes, struct pack_counts *counts)
{
	struct reader r;

	reader_init(&r, image, COUNTS_BYTES);
	counts->records = reader_u32le(&r);
	counts->data_bytes = reader_u32le(&r);
	counts->bytes = reader_u32le(&r);
	index->bitmap_sum = reader_u32le(&r);
	if (reader_u32le(&r) != crc32c(0, image, COUNTS_BYTES - SUM_BYTES))
		return false;
	image += COUNTS_BYTES;
	bytes -= COUNTS_BYTES;
	reader_init(&r, image + FIXED_BYTES, bytes - FIXED_BYTES);
	for (uint32_t i = 0; i < index->block_count; i++) {
		struct block *block = &index->blocks[i];

		block->ids.first = reader_u64le(&r);
		block->ids.last = reader_u64le(&r);
		block->entry_count = reader_u32le(&r);
		block->sum = reader_u32le(&r);
		block->first_entry = index->entry_count;
		if (block->entry_count > BLOCK_ENTRIES)
			return false;
		index->entry_count += block->entry_count;
	}
	index->has_deleted = counts->records < index->entry_count;
	return reader_u32le(&r) == crc32c(0, image, bytes - SUM_BYTES) &&
	       counts->records <= index->entry_count;
}

static enum rfs_err read_block_count(int dir_fd, uint32_t number,
				     uint64_t pack_bytes, uint32_t *count)
{
	const uint64_t most =
		pack_bytes / packrecord_bytes(1) / BLOCK_ENTRIES + GAPS_MAX + 1;
	uint8_t image[COUNTS_BYTES + FIXED_BYTES];
	struct reader r;
	enum rfs_err err = read_part(dir_fd, number, image, sizeof(image), 0);

	if (err != RFS_ERR_OK)
		return err;
	reader_init(&r, image + COUNTS_BYTES, FIXED_BYTES);
	if (reader_u32le(&r) != MAGIC || reader_u32le(&r) != VERSION ||
	    reader_u32le(&r) != number || reader_u32le(&r) != pack_bytes)
		return RFS_ERR_CORRUPT;
	*count = reader_u32le(&r);
	return *count <= most ? RFS_ERR_OK : RFS_ERR_CORRUPT;
}

enum rfs_err indexfile_open(struct indexfile_cache *cache, uint32_t number,
			    uint64_t pack_bytes, struct pack_counts *counts,
			    struct indexfile **out)
{
	struct pack_counts found;
	uint32_t count;
	enum rfs_err err =
		read_block_count(cache->dir_fd, number, pack_bytes, &count);

	if (err != RFS_ERR_OK)
		return err;
	const size_t bytes = bitmap_offset(count);
	struct indexfile *index =
		calloc(1, sizeof(*index) + count * sizeof(struct block));
	uint8_t *image = malloc(bytes);

	err = index && image ? read_part(cache->dir_fd, number, image, bytes, 0)
			     : RFS_ERR_NOMEM;
	if (err == RFS_ERR_OK) {
		index->block_count = count;
		if (!decode_head(index, image, bytes, &found))
			err = RFS_ERR_CORRUPT;
	}
	free(image);
	if (err != RFS_ERR_OK) {
		free(index);
		return err;
	}
	index->cache = cache;
	index->number = number;
	index->first_key = cache->last_key + 1;
	cache->last_key += count;
	*counts = found;
	*out = index;
	return RFS_ERR_OK;
}

static size_t filter_words(const struct indexfile *index)
{
	return index->entry_count / FILTER_WORD_IDS + 1;
}

void indexfile_close(struct indexfile *index)
{
	if (!index)
		return;
	if (index->filter)
		index->cache->filter_bytes -=
			filter_words(index) * sizeof(*index->filter);
	free(index->filter);
	free(index->bitmap);
	free(index);
}

/* --- reading --- */

static enum rfs_err read_verified(const struct indexfile *index, void *data,
				  size_t bytes, uint64_t offset, uint32_t sum)
{
	const enum rfs_err err = read_part(index->cache->dir_fd, index->number,
					   data, bytes, offset);

	return err == RFS_ERR_OK && crc32c(0, data, bytes) != sum
		       ? RFS_ERR_CORRUPT
		       : err;
}

/* *image is valid until the next block is read. */
static enum rfs_err read_block(const struct indexfile *index, uint32_t at,
			       const uint8_t **image)
{
	struct indexfile_cache *cache = index->cache;
	const struct block *block = &index->blocks[at];
	const uint64_t key = index->first_key + at;
	const size_t slot = key % CACHE_SLOTS;
	const uint64_t offset = bitmap_offset(index->block_count) +
				bitmap_bytes(index->entry_count) +
				block->first_entry * ENTRY_BYTES;
	enum rfs_err err = RFS_ERR_OK;

	if (cache->keys[slot] != key)
		err = read_verified(index, cache->images[slot],
				    block->entry_count * ENTRY_BYTES, offset,
				    block->sum);
	cache->keys[slot] = err == RFS_ERR_OK ? key : 0;
	*image = cache->images[slot];
	return err;
}

static struct pack_place entry_at(const struct indexfile *index,
				  const uint8_t *image, uint32_t at)
{
	struct pack_place place = {.pack = index->number};
	struct reader r;

	reader_init(&r, image + at * ENTRY_BYTES, ENTRY_BYTES);
	place.id = reader_u64le(&r);
	place.offset = reader_u32le(&r);
	place.bytes = reader_u32le(&r);
	return place;
}

static enum rfs_err load_bitmap(struct indexfile *index)
{
	const size_t bytes = bitmap_bytes(index->entry_count);

	if (index->bitmap)
		return RFS_ERR_OK;
	uint8_t *bitmap = calloc(1, bytes);
	enum rfs_err err = bitmap ? RFS_ERR_OK : RFS_ERR_NOMEM;

	if (bitmap && index->has_deleted)
		err = read_verified(index, bitmap, bytes,
				    bitmap_offset(index->block_count),
				    index->bitmap_sum);
	if (err == RFS_ERR_OK)
		index->bitmap = bitmap;
	else
		free(bitmap);
	return err;
}

/* NOENT: the record is deleted. */
static enum rfs_err check_live(struct indexfile *index, uint32_t entry)
{
	if (!index->has_deleted)
		return RFS_ERR_OK;
	const enum rfs_err err = load_bitmap(index);

	return err == RFS_ERR_OK && (index->bitmap[entry / 8] >> entry % 8 & 1)
		       ? RFS_ERR_NOENT
		       : err;
}

/* The bits of an id in a blocked Bloom filter, and their word. */
static uint64_t filter_bits(const struct indexfile *index, uint64_t id,
			    size_t *word)
{
	uint64_t hash = id * UINT64_C(0x9e3779b97f4a7c15);
	uint64_t bits = 0;

	hash = (hash ^ hash >> 32) * UINT64_C(0x9e3779b97f4a7c15);
	*word = (hash >> 40) % filter_words(index);
	for (uint32_t shift = 10; shift < 40; shift += 6)
		bits |= UINT64_C(1) << (hash >> shift & 63);
	return bits;
}

/* Reads from an object store fill packs with ids from everywhere. Without
 * filters, a lookup would read a block of each such pack. */
static void make_filter(struct indexfile *index)
{
	const size_t bytes = filter_words(index) * sizeof(*index->filter);
	const uint8_t *image;
	size_t word;

	if (index->cache->filter_bytes + bytes > FILTERS_MAX_BYTES)
		return;
	uint64_t *filter = calloc(1, bytes);

	if (!filter)
		return;
	for (uint32_t at = 0; at < index->block_count; at++) {
		if (read_block(index, at, &image) != RFS_ERR_OK) {
			free(filter);
			return;
		}
		for (uint32_t i = 0; i < index->blocks[at].entry_count; i++) {
			const uint64_t bits = filter_bits(
				index, entry_at(index, image, i).id, &word);

			filter[word] |= bits;
		}
	}
	index->filter = filter;
	index->cache->filter_bytes += bytes;
}

static bool passes_filter(const struct indexfile *index, uint64_t id)
{
	size_t word;

	if (!index->filter)
		return true;
	const uint64_t bits = filter_bits(index, id, &word);

	return (index->filter[word] & bits) == bits;
}

/* The first block that does not end before id; block_count: none. */
static uint32_t find_block(const struct indexfile *index, uint64_t id)
{
	uint32_t low = 0, high = index->block_count;

	while (low < high) {
		const uint32_t middle = (low + high) / 2;

		if (index->blocks[middle].ids.last < id)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

bool indexfile_may_have(const struct indexfile *index, uint64_t id,
			struct id_span *span)
{
	const uint32_t at = find_block(index, id);
	const bool is_past = at == index->block_count;

	if (!is_past && index->blocks[at].ids.first <= id) {
		*span = index->blocks[at].ids;
		return true;
	}
	span->first = at == 0 ? 0 : index->blocks[at - 1].ids.last + 1;
	span->last = is_past ? UINT64_MAX : index->blocks[at].ids.first - 1;
	return false;
}

enum rfs_err indexfile_find(struct indexfile *index, uint64_t id,
			    struct pack_place *place, uint32_t *entry)
{
	const uint32_t at = find_block(index, id);
	const uint8_t *image;

	if (at == index->block_count || !passes_filter(index, id))
		return RFS_ERR_NOENT;
	const enum rfs_err err = read_block(index, at, &image);
	uint32_t low = 0, high = index->blocks[at].entry_count;

	if (err != RFS_ERR_OK)
		return err;
	while (low < high) {
		const uint32_t middle = (low + high) / 2;

		*place = entry_at(index, image, middle);
		*entry = index->blocks[at].first_entry + middle;
		if (place->id == id)
			return check_live(index, *entry);
		if (place->id < id)
			low = middle + 1;
		else
			high = middle;
	}
	if (!index->filter &&
	    ++index->miss_count == index->block_count * MISSES_PER_BLOCK)
		make_filter(index);
	return RFS_ERR_NOENT;
}

enum rfs_err indexfile_list(struct indexfile *index, struct pack_place *places,
			    uint32_t count)
{
	enum rfs_err err = index->has_deleted ? load_bitmap(index) : RFS_ERR_OK;
	const uint8_t *image;
	uint32_t found = 0;

	for (uint32_t at = 0; !err && at < index->block_count; at++) {
		const struct block *block = &index->blocks[at];

		err = read_block(index, at, &image);
		for (uint32_t i = 0; !err && i < block->entry_count; i++) {
			if (check_live(index, block->first_entry + i))
				continue;
			if (found == count)
				return RFS_ERR_CORRUPT;
			places[found++] = entry_at(index, image, i);
		}
	}
	return !err && found < count ? RFS_ERR_CORRUPT : err;
}

/* --- deleting --- */

enum rfs_err indexfile_delete(struct indexfile *index, uint32_t entry)
{
	const enum rfs_err err = load_bitmap(index);

	if (err != RFS_ERR_OK)
		return err;
	CHECK(entry < index->entry_count);
	index->bitmap[entry / 8] |= (uint8_t)(1u << entry % 8);
	index->has_deleted = true;
	index->unsaved_count++;
	return RFS_ERR_OK;
}

struct indexfile_deletions *
indexfile_take_deletions(struct indexfile *index,
			 const struct pack_counts *counts, bool even_few)
{
	const size_t bytes = bitmap_bytes(index->entry_count);
	const uint32_t many =
		MAX(index->entry_count / UNSAVED_SHARE, UNSAVED_MIN);

	if (index->unsaved_count < (even_few ? 1 : many))
		return NULL;
	struct indexfile_deletions *copy = malloc(sizeof(*copy) + bytes);

	if (!copy)
		return NULL;
	copy->number = index->number;
	copy->offset = bitmap_offset(index->block_count);
	copy->bytes = bytes;
	memcpy(copy->bitmap, index->bitmap, bytes);
	encode_counts(copy->counts, counts, crc32c(0, copy->bitmap, bytes));
	index->unsaved_count = 0;
	return copy;
}

void indexfile_write_deletions(int dir_fd,
			       const struct indexfile_deletions *deletions)
{
	const int fd = open_file(dir_fd, deletions->number, O_WRONLY);

	if (fd < 0)
		return;
	if (disk_write(fd, deletions->bitmap, deletions->bytes,
		       deletions->offset) == RFS_ERR_OK)
		(void)!disk_write(fd, deletions->counts, COUNTS_BYTES, 0);
	close(fd);
}
