/* Encodes, compares and walks the records of a backup's inventory. */
#include "client/cli/backup/inventory.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/cli/backup/backup_file.h"
#include "common/check.h"

/* The tables of the saved tree. Those of the new tree have capital letters. */
#define EXTENTS	    'e'
#define INODES	    'i'
#define NAMES	    'n'
#define TREE_TABLES "ein"
#define NEW(table)  ((char)((table) - 'a' + 'A'))
#define VISITED	    'v'

#define INO_KEY_BYTES	9u
#define CHUNK_KEY_BYTES (1u + VIEW_HASH_BYTES)
#define EXTENT_BYTES	(8u + VIEW_HASH_BYTES)
#define SPAN_BYTES	(12u + MANIFEST_HASH_BYTES) /* the map adds `file` */
#define HEAD_BYTES	6u
#define VALUE_MAX_BYTES (16u << 20)

static uint64_t last_number(const struct scratch_key *key)
{
	uint64_t number;

	memcpy(&number, key->data + key->bytes - 8, 8);
	return be64toh(number);
}

/* --- records in a file --- */

static void write_record(FILE *out, const struct scratch_key *key,
			 const void *value, size_t bytes)
{
	uint8_t head[HEAD_BYTES];
	struct writer w;

	CHECK(bytes <= VALUE_MAX_BYTES);
	writer_init(&w, head, sizeof(head));
	writer_u16le(&w, (uint16_t)key->bytes);
	writer_u32le(&w, (uint32_t)bytes);
	fwrite(head, 1, sizeof(head), out);
	fwrite(key->data, 1, key->bytes, out);
	fwrite(value, 1, bytes, out);
}

/* The key of an extent or a span ends with the end of its range, and the value
 * begins with the length. */
static bool is_range(const struct scratch_record *record, uint64_t end_max)
{
	const uint64_t end = last_number(&record->key);
	struct reader r;

	reader_init(&r, record->value, record->bytes);
	const uint32_t bytes = reader_u32le(&r);

	return bytes > 0 && bytes <= RAFTFS_WINDOW_BYTES && bytes <= end &&
	       end <= end_max;
}

static bool is_well_formed(const struct scratch_record *record)
{
	const size_t key_bytes = record->key.bytes, bytes = record->bytes;

	switch (record->key.data[0]) {
	case EXTENTS:
		return key_bytes == INO_KEY_BYTES + 8 &&
		       (bytes == 0 ||
			(bytes == EXTENT_BYTES && is_range(record, INT64_MAX)));
	case INODES:
		return key_bytes == INO_KEY_BYTES;
	case NAMES:
		return key_bytes > INO_KEY_BYTES && (bytes == 0 || bytes == 8);
	case INVENTORY_STORED:
		return key_bytes == CHUNK_KEY_BYTES + 8 &&
		       bytes == SPAN_BYTES && is_range(record, INT32_MAX);
	default:
		return false;
	}
}

static bool read_record(FILE *in, struct scratch_record *record)
{
	struct scratch_key *key = &record->key;
	uint8_t head[HEAD_BYTES];
	struct reader r;

	if (fread(head, sizeof(head), 1, in) != 1)
		return false;
	reader_init(&r, head, sizeof(head));
	key->bytes = reader_u16le(&r);
	record->bytes = reader_u32le(&r);
	if (key->bytes > SCRATCH_KEY_MAX || record->bytes > VALUE_MAX_BYTES ||
	    fread(key->data, key->bytes, 1, in) != 1)
		return false;
	free(record->value);
	record->value = calloc(1, record->bytes + 1);
	CHECK(record->value != NULL);
	return fread(record->value, 1, record->bytes, in) == record->bytes &&
	       is_well_formed(record);
}

/* --- spans --- */

static struct scratch_key span_key(enum inventory_spans table,
				   const struct inventory_span *span)
{
	struct scratch_key key = {1, {(uint8_t)table}};

	scratch_key_add(&key, span->chunk, sizeof(span->chunk));
	scratch_key_add_number(&key,
			       (uint64_t)span->chunk_offset + span->bytes);
	return key;
}

static void encode_span(const struct inventory_span *span,
			uint8_t value[SPAN_BYTES + 8])
{
	struct writer w;

	writer_init(&w, value, SPAN_BYTES + 8);
	writer_u32le(&w, span->bytes);
	writer_u64le(&w, span->at);
	writer_put(&w, span->sha256, sizeof(span->sha256));
	writer_u64le(&w, span->file);
}

static struct inventory_span decode_span(const struct scratch_record *record)
{
	struct inventory_span span = {.file = 0};
	struct reader r;

	reader_init(&r, record->value, record->bytes);
	span.bytes = reader_u32le(&r);
	span.at = reader_u64le(&r);
	reader_copy(&r, span.sha256, sizeof(span.sha256));
	if (reader_left(&r) > 0)
		span.file = reader_u64le(&r);
	memcpy(span.chunk, record->key.data + 1, sizeof(span.chunk));
	span.chunk_offset = (uint32_t)(last_number(&record->key) - span.bytes);
	return span;
}

void inventory_add_span(struct scratch *map, enum inventory_spans table,
			const struct inventory_span *span)
{
	const struct scratch_key key = span_key(table, span);
	uint8_t value[SPAN_BYTES + 8];

	encode_span(span, value);
	scratch_put(map, &key, value, sizeof(value));
}

void inventory_remove_span(struct scratch *map, enum inventory_spans table,
			   const struct inventory_span *span)
{
	const struct scratch_key key = span_key(table, span);

	scratch_put(map, &key, "", 0);
}

void inventory_write_span(FILE *out, const struct inventory_span *span)
{
	const struct scratch_key key = span_key(INVENTORY_STORED, span);
	uint8_t value[SPAN_BYTES + 8];

	encode_span(span, value);
	write_record(out, &key, value, SPAN_BYTES);
}

bool inventory_read_span(FILE *in, struct inventory_span *span)
{
	struct scratch_record record = {.value = NULL};
	const bool is_span = read_record(in, &record) &&
			     record.key.data[0] == INVENTORY_STORED;

	if (is_span)
		*span = decode_span(&record);
	free(record.value);
	return is_span;
}

bool inventory_cut(struct scratch *map, enum inventory_spans table,
		   struct view_extent *rest, struct view_extent *part,
		   struct inventory_span *span)
{
	const uint32_t start = rest->chunk_offset;
	struct inventory_span gap = {.chunk_offset = start};
	bool is_inside = false;

	memcpy(gap.chunk, rest->chunk, sizeof(gap.chunk));
	struct scratch_record record = {.key = span_key(table, &gap)};

	*part = *rest;
	if (scratch_next(map, &record, CHUNK_KEY_BYTES)) {
		*span = decode_span(&record);
		is_inside = span->chunk_offset <= start;
		const uint32_t end =
			span->chunk_offset + (is_inside ? span->bytes : 0);

		part->bytes = MIN(part->bytes, end - start);
	}
	free(record.value);
	gap.bytes = part->bytes;
	if (!is_inside)
		*span = gap;
	rest->offset += part->bytes;
	rest->chunk_offset += part->bytes;
	rest->bytes -= part->bytes;
	return is_inside;
}

/* --- inodes, names and extents --- */

static void put_inode(struct scratch *map, char table,
		      struct manifest_entry entry)
{
	const struct scratch_key key = scratch_key_of(table, entry.attr.ino);
	char *line = NULL;
	size_t bytes = 0;
	FILE *out = open_memstream(&line, &bytes);

	CHECK(out != NULL);
	entry.path = (char *)"-";
	manifest_write(out, &entry);
	CHECK(!ferror(out));
	CHECK(fclose(out) == 0);
	scratch_put(map, &key, line, bytes - 1);
	free(line);
}

bool inventory_load_inode(void *map, struct manifest_entry *entry)
{
	if (!entry->again)
		put_inode(map, INODES, *entry);
	return !scratch_has_failed(map);
}

bool inventory_find_inode(struct scratch *map, uint64_t ino,
			  struct manifest_entry *entry)
{
	struct scratch_record record = {.key = scratch_key_of(INODES, ino)};

	memset(entry, 0, sizeof(*entry));
	const bool is_found = scratch_get(map, &record) &&
			      manifest_parse_line(record.value, entry) &&
			      !entry->again && entry->attr.ino == ino;

	free(record.value);
	if (!is_found)
		manifest_entry_free(entry);
	return is_found;
}

void inventory_add_name(struct scratch *map, uint64_t parent_ino,
			const struct manifest_entry *entry)
{
	struct scratch_key key = scratch_key_of(NEW(NAMES), parent_ino);
	const char *slash = strrchr(entry->path, '/');
	const char *name = slash != NULL ? slash + 1 : entry->path;
	const uint64_t ino = htole64(entry->attr.ino);

	scratch_key_add(&key, name, strlen(name));
	if (entry->attr.ino != RAFTFS_ROOT_INO)
		scratch_put(map, &key, &ino, sizeof(ino));
	if (!entry->again)
		put_inode(map, NEW(INODES), *entry);
}

static struct scratch_key extent_key(char table, uint64_t ino,
				     const struct view_extent *extent)
{
	struct scratch_key key = scratch_key_of(table, ino);

	scratch_key_add_number(&key, extent->offset + extent->bytes);
	return key;
}

void inventory_add_extent(struct scratch *map, uint64_t ino,
			  const struct view_extent *extent)
{
	const struct scratch_key key = extent_key(NEW(EXTENTS), ino, extent);
	uint8_t value[EXTENT_BYTES];
	struct writer w;

	writer_init(&w, value, sizeof(value));
	writer_u32le(&w, extent->bytes);
	writer_u32le(&w, extent->chunk_offset);
	writer_put(&w, extent->chunk, sizeof(extent->chunk));
	scratch_put(map, &key, value, sizeof(value));
}

bool inventory_next_extent(struct scratch *map, uint64_t ino,
			   struct view_extent *extent)
{
	struct scratch_record record = {
		.key = extent_key(EXTENTS, ino, extent)};
	struct reader r;

	if (!scratch_next(map, &record, INO_KEY_BYTES))
		return false;
	reader_init(&r, record.value, record.bytes);
	extent->bytes = reader_u32le(&r);
	extent->chunk_offset = reader_u32le(&r);
	reader_copy(&r, extent->chunk, sizeof(extent->chunk));
	extent->offset = last_number(&record.key) - extent->bytes;
	free(record.value);
	return true;
}

bool inventory_keep_extents(struct scratch *map, uint64_t ino)
{
	struct view_extent extent = {.bytes = 0};

	while (inventory_next_extent(map, ino, &extent))
		inventory_add_extent(map, ino, &extent);
	return extent.bytes > 0;
}

/* --- whole trees --- */

static uint64_t add_to_checksum(uint64_t crc64,
				const struct scratch_record *record)
{
	crc64 = backup_crc64(crc64, record->key.data + 1,
			     record->key.bytes - 1);
	return backup_crc64(crc64, record->value, record->bytes);
}

uint64_t inventory_checksum(struct scratch *map)
{
	struct scratch_record record = {.value = NULL};
	uint64_t crc64 = 0;

	for (const char *table = TREE_TABLES; *table != '\0'; table++) {
		record.key = (struct scratch_key){1, {(uint8_t)*table}};
		while (scratch_next(map, &record, 1))
			crc64 = add_to_checksum(crc64, &record);
	}
	free(record.value);
	return crc64;
}

/* The tables' letters do not count. */
static int compare_keys(const struct scratch_key *a,
			const struct scratch_key *b)
{
	const int order =
		memcmp(a->data + 1, b->data + 1, MIN(a->bytes, b->bytes) - 1);

	return order != 0 ? order : (int)a->bytes - (int)b->bytes;
}

static void write_table(struct scratch *map, char table, bool only_changes,
			FILE *out, uint64_t *crc64)
{
	struct scratch_record was = {.key = {1, {(uint8_t)table}}};
	struct scratch_record is = {.key = {1, {(uint8_t)NEW(table)}}};
	bool has_old = only_changes && scratch_next(map, &was, 1);
	bool has_new = scratch_next(map, &is, 1);

	while (has_old || has_new) {
		const int order = has_old && has_new
					  ? compare_keys(&was.key, &is.key)
					  : has_new - has_old;
		struct scratch_key key = is.key;

		key.data[0] = (uint8_t)table;
		if (order < 0)
			write_record(out, &was.key, "", 0);
		else if (order > 0 || was.bytes != is.bytes ||
			 memcmp(was.value, is.value, is.bytes) != 0)
			write_record(out, &key, is.value, is.bytes);
		if (order <= 0)
			has_old = scratch_next(map, &was, 1);
		if (order >= 0) {
			*crc64 = add_to_checksum(*crc64, &is);
			has_new = scratch_next(map, &is, 1);
		}
	}
	free(was.value);
	free(is.value);
}

uint64_t inventory_write(struct scratch *map, bool only_changes, FILE *out)
{
	uint64_t crc64 = 0;

	for (const char *table = TREE_TABLES; *table != '\0'; table++)
		write_table(map, *table, only_changes, out, &crc64);
	return crc64;
}

bool inventory_load(struct scratch *map, FILE *in, size_t position)
{
	struct scratch_record record = {.value = NULL};
	bool ok = true;

	while (ungetc(getc(in), in) != EOF && (ok = read_record(in, &record))) {
		if (record.key.data[0] != INVENTORY_STORED) {
			scratch_put(map, &record.key, record.value,
				    record.bytes);
			continue;
		}
		struct inventory_span span = decode_span(&record);

		span.file = position;
		inventory_add_span(map, INVENTORY_STORED, &span);
	}
	free(record.value);
	return ok && !ferror(in);
}

/* --- walking --- */

bool inventory_was_visited(struct scratch *map, uint64_t ino)
{
	struct scratch_record record = {.key = scratch_key_of(VISITED, ino)};
	const bool was_visited = scratch_get(map, &record);

	if (!was_visited)
		scratch_put(map, &record.key, "v", 1);
	free(record.value);
	return was_visited;
}

struct open_dir {
	struct open_dir *parent;
	struct scratch_record name; /* the last one that was visited */
	size_t path_bytes;	    /* with its slash */
	uint64_t number;
};

struct tour {
	struct scratch *map;
	uint64_t index;
	manifest_take *take;
	void *ctx;
	struct open_dir *dir;
	uint64_t dir_count;
	char *path;
};

static void enter_dir(struct tour *tour, uint64_t ino)
{
	struct open_dir *dir = malloc(sizeof(*dir));

	CHECK(dir != NULL);
	*dir = (struct open_dir){
		.parent = tour->dir,
		.name.key = scratch_key_of(NAMES, ino),
		.path_bytes = tour->dir != NULL ? strlen(tour->path) + 1 : 0,
		.number = tour->dir_count++};
	tour->dir = dir;
}

static enum rfs_err visit_inode(struct tour *tour, uint64_t ino)
{
	struct manifest_entry entry;
	enum rfs_err err = RFS_ERR_CORRUPT;

	if (!inventory_find_inode(tour->map, ino, &entry))
		return err;
	const bool is_dir = S_ISDIR(entry.attr.mode);

	if ((is_dir || entry.attr.nlink > 1) &&
	    inventory_was_visited(tour->map, ino)) {
		manifest_entry_free(&entry);
		entry = (struct manifest_entry){.again = true, .attr.ino = ino};
	}
	free(entry.path);
	entry.path = strdup(tour->path);
	CHECK(entry.path != NULL);
	if (S_ISREG(entry.attr.mode) && entry.attr.size > 0 &&
	    entry.from != MANIFEST_NOT_SAVED && tour->dir != NULL) {
		entry.from = tour->index;
		entry.at = tour->dir->number << 32 | (uint32_t)ino;
	}
	if (manifest_is_sane(&entry) && !(is_dir && entry.again))
		err = tour->take(tour->ctx, &entry) ? RFS_ERR_OK
						    : RFS_ERR_CLOSED;
	manifest_entry_free(&entry);
	if (is_dir)
		enter_dir(tour, ino);
	return err;
}

static enum rfs_err visit_name(struct tour *tour)
{
	const struct open_dir *dir = tour->dir;
	const size_t bytes = dir->name.key.bytes - INO_KEY_BYTES;
	char *path = realloc(tour->path, dir->path_bytes + bytes + 1);
	struct reader r;

	CHECK(path != NULL);
	tour->path = path;
	char *name = path + dir->path_bytes;

	if (name > path)
		name[-1] = '/';
	memcpy(name, dir->name.key.data + INO_KEY_BYTES, bytes);
	name[bytes] = '\0';
	if (strcspn(name, "/") != bytes || strcmp(name, ".") == 0)
		return RFS_ERR_CORRUPT;
	reader_init(&r, dir->name.value, dir->name.bytes);
	return visit_inode(tour, reader_u64le(&r));
}

enum rfs_err inventory_walk(struct scratch *map, uint64_t index,
			    manifest_take *take, void *ctx)
{
	struct tour tour = {map, index, take, ctx, .path = strdup(".")};

	CHECK(tour.path != NULL);
	enum rfs_err err = visit_inode(&tour, RAFTFS_ROOT_INO);

	while (tour.dir != NULL) {
		struct open_dir *dir = tour.dir;

		if (err == RFS_ERR_OK &&
		    scratch_next(map, &dir->name, INO_KEY_BYTES)) {
			err = visit_name(&tour);
			continue;
		}
		tour.dir = dir->parent;
		free(dir->name.value);
		free(dir);
	}
	free(tour.path);
	return scratch_has_failed(map) ? RFS_ERR_CLOSED : err;
}
