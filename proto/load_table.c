/* Each source has a short array of paths, which is folded when it is full. */
#include "proto/load_table.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/path_build.h"

#define PATHS_MAX   32u /* of a source */
#define PATHS_SHOWN 12u
#define TOP_PATHS   2u /* "/" and "" have no directory */

#define REQUEST_BYTES 65536. /* weigh as much as one request */

_Static_assert(LOAD_ROWS_MAX / LOAD_SOURCES_MAX > TOP_PATHS, "see fold()");

struct load_source {
	char client[LOAD_NAME_BYTES];
	char program[LOAD_NAME_BYTES];
	uint32_t uid;
	double weight;
	uint32_t count;
	struct item {
		/* Its texts are set only for a message. */
		DistributedFs__LoadRow sums;
		uint32_t depth;
		char path[LOAD_PATH_BYTES];
	} items[PATHS_MAX];
};

static double weight_of(const DistributedFs__LoadRow *row)
{
	return (double)row->reads + (double)row->writes +
	       ((double)row->read_bytes + (double)row->write_bytes) /
		       REQUEST_BYTES;
}

/* --- the paths of a source --- */

static uint32_t depth_of(const char *path)
{
	uint32_t depth = 0;

	for (; *path != '\0'; path++)
		depth += path[0] == '/' && path[1] != '\0';
	return depth;
}

/* There must be room. */
static void put(struct load_source *source, const char *path,
		const DistributedFs__LoadRow *row)
{
	struct item *item = source->items, *end = item + source->count;

	while (item < end && strcmp(item->path, path) != 0)
		item++;
	if (item == end) {
		source->count++;
		distributed_fs__load_row__init(&item->sums);
		item->depth = depth_of(path);
		memcpy(item->path, path, strlen(path) + 1);
	}
	item->sums.reads += row->reads;
	item->sums.read_bytes += row->read_bytes;
	item->sums.writes += row->writes;
	item->sums.write_bytes += row->write_bytes;
}

static void lift(struct load_source *source, uint32_t at)
{
	struct item item = source->items[at];

	memmove(&source->items[at], &source->items[--source->count],
		sizeof(item));
	path_build_shorten(item.path);
	put(source, item.path, &item.sums);
}

/* Leaves at most `keep` paths, because no more of them can be heavy. */
static void fold(struct load_source *source, uint32_t keep)
{
	const double light = source->weight / (keep - TOP_PATHS);
	uint32_t depth = 0;

	for (uint32_t i = 0; i < source->count; i++)
		depth = MAX(depth, source->items[i].depth);
	for (; depth > 0 && source->count > keep; depth--)
		for (uint32_t i = source->count; i-- > 0;)
			if (source->items[i].depth == depth &&
			    weight_of(&source->items[i].sums) <= light)
				lift(source, i);
}

static void add_to(struct load_source *source, const char *path,
		   const DistributedFs__LoadRow *row)
{
	if (source->count == PATHS_MAX)
		fold(source, PATHS_MAX / 2);
	source->weight += weight_of(row);
	put(source, path, row);
}

/* --- sources --- */

static struct load_source *find_source(const struct load_table *table,
				       const DistributedFs__LoadRow *row)
{
	const size_t bytes = LOAD_NAME_BYTES - 1;

	for (uint32_t i = 0; i < table->count; i++) {
		struct load_source *source = table->sources[i];

		if (source->uid == row->uid &&
		    strncmp(source->program, row->program, bytes) == 0 &&
		    strncmp(source->client, row->client, bytes) == 0)
			return source;
	}
	return NULL;
}

static void name_source(struct load_source *source,
			const DistributedFs__LoadRow *row)
{
	snprintf(source->client, sizeof(source->client), "%s", row->client);
	snprintf(source->program, sizeof(source->program), "%s", row->program);
	source->uid = row->uid;
}

static struct load_source *find_lightest(const struct load_table *table,
					 const struct load_source *except)
{
	struct load_source *found = table->sources[table->sources[0] == except];

	CHECK(found != NULL);
	for (uint32_t i = 0; i < table->count; i++)
		if (table->sources[i] != except &&
		    table->sources[i]->weight < found->weight)
			found = table->sources[i];
	return found;
}

/* Returns the source whose rows have gone to LOAD_OTHERS. */
static struct load_source *evict(struct load_table *table)
{
	const DistributedFs__LoadRow name = {.client = (char *)"",
					     .uid = LOAD_NO_USER,
					     .program = (char *)LOAD_OTHERS};
	struct load_source *others = find_source(table, &name);

	if (others == NULL) {
		others = find_lightest(table, NULL);
		name_source(others, &name);
	}
	struct load_source *source = find_lightest(table, others);

	for (uint32_t i = 0; i < source->count; i++)
		add_to(others, source->items[i].path, &source->items[i].sums);
	return source;
}

static struct load_source *add_source(struct load_table *table,
				      const DistributedFs__LoadRow *row)
{
	const bool is_full = table->count == LOAD_SOURCES_MAX;
	struct load_source *source =
		is_full ? evict(table) : malloc(sizeof(*source));

	if (source == NULL)
		return NULL;
	if (!is_full)
		table->sources[table->count++] = source;
	name_source(source, row);
	source->weight = source->count = 0;
	return source;
}

void load_table_add(struct load_table *table, const DistributedFs__LoadRow *row)
{
	struct load_source *source = find_source(table, row);
	char path[LOAD_PATH_BYTES] = "/";

	if (source == NULL && (source = add_source(table, row)) == NULL)
		return;
	if (row->path[0] == '/' && strstr(row->path, "//") == NULL)
		path_build_prepend(path, sizeof(path), row->path + 1);
	else
		path[0] = '\0';
	if (path[1] != '\0' && path[strlen(path) - 1] == '/')
		path_build_shorten(path);
	add_to(source, path, row);
}

DistributedFs__Load *load_table_message(struct load_table *table)
{
	DistributedFs__Load *message = &table->message;

	distributed_fs__load__init(message);
	message->rows = table->listed;
	for (uint32_t s = 0; s < table->count; s++) {
		struct load_source *source = table->sources[s];

		fold(source, MIN(PATHS_SHOWN, LOAD_ROWS_MAX / table->count));
		for (uint32_t i = 0; i < source->count; i++) {
			DistributedFs__LoadRow *row = &source->items[i].sums;

			row->client = source->client;
			row->uid = source->uid;
			row->program = source->program;
			row->path = source->items[i].path;
			CHECK(message->n_rows < LOAD_ROWS_MAX);
			table->listed[message->n_rows++] = row;
		}
	}
	return message;
}

void load_table_clear(struct load_table *table)
{
	while (table->count > 0)
		free(table->sources[--table->count]);
}
