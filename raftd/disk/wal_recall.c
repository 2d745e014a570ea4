/* A scan leaves points in the segment; a read begins at the nearest one. */
#include "raftd/disk/wal_recall.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/sectors.h"
#include "raftd/disk/wal_scrub.h"

/* Entry cursor.last_index + 1 follows here, and counts. */
struct point {
	struct wal_cursor cursor;
	bool after_cut; /* entries before it, from that index on, are void */
};

struct wal_recall {
	const char *dir;

	uint64_t seq; /* of the segment that is scanned; 0: none */
	struct wal_cursor scanned;
	struct point *points; /* by rising index and offset */
	size_t point_count;
	struct raft_snapshot_meta reset; /* its last one; index 0: none */

	/* The read under way. */
	uint64_t next_index, last_index;
	uint32_t count;
	size_t bytes;
	struct raft_entry entries[WAL_RECALL_ENTRIES];
	uint8_t bodies[];
};

struct wal_recall *wal_recall_new(const char *dir)
{
	struct wal_recall *recall =
		malloc(sizeof(*recall) + WAL_RECALL_BYTES + WAL_BODY_BYTES_MAX);

	if (recall == NULL)
		return NULL;
	memset(recall, 0, sizeof(*recall));
	recall->dir = dir;
	return recall;
}

void wal_recall_free(struct wal_recall *recall)
{
	if (recall != NULL)
		free(recall->points);
	free(recall);
}

/* ---- scanning ---- */

static void add_point(struct wal_recall *recall, bool after_cut)
{
	struct point *grown = reallocarray(
		recall->points, recall->point_count + 1, sizeof(*grown));

	CHECK(grown != NULL);
	recall->points = grown;
	grown[recall->point_count++] =
		(struct point){recall->scanned, after_cut};
}

static const struct wal_cursor *last_point(const struct wal_recall *recall)
{
	return &recall->points[recall->point_count - 1].cursor;
}

static void scan_record(void *ctx, const struct wal_record *head,
			const uint8_t *body)
{
	struct wal_recall *recall = ctx;
	const bool cuts = head->type != WAL_ENTRY;

	(void)body;
	if (head->type == WAL_RESET) {
		recall->reset = head->at;
		recall->point_count = 0;
	}
	while (recall->point_count > 0 &&
	       last_point(recall)->last_index >= recall->scanned.last_index)
		recall->point_count--;
	if (cuts || recall->point_count == 0 ||
	    recall->scanned.offset - last_point(recall)->offset >=
		    WAL_SCRUB_BYTES)
		add_point(recall, cuts);
}

static void begin_scan(struct wal_recall *recall, int fd,
		       const struct wal_extent *extent)
{
	uint8_t image[WAL_HEADER_BYTES];
	struct wal_header header;

	recall->seq = extent->seq;
	recall->scanned = (struct wal_cursor){.offset = WAL_DATA_OFFSET};
	if (sectors_pread(fd, image, sizeof(image), 0) !=
		    (ssize_t)sizeof(image) ||
	    wal_header_decode(image, &header, &recall->scanned.sum) !=
		    RFS_ERR_OK) {
		recall->scanned.lost = true;
		return;
	}
	recall->scanned.last_index = header.last_index;
	add_point(recall, false);
}

static void forget_scan(struct wal_recall *recall)
{
	recall->seq = 0;
	recall->point_count = 0;
	recall->reset.index = 0;
}

/* The active segment grows, so its scan goes on at each read. */
static void scan(struct wal_recall *recall, int fd,
		 const struct wal_extent *extent)
{
	const struct wal_visitor visitor = {scan_record, recall};
	struct wal_cursor *cursor = &recall->scanned;

	if (recall->seq != extent->seq) {
		forget_scan(recall);
		begin_scan(recall, fd, extent);
	}
	while (cursor->offset < extent->end) {
		if (wal_walk(recall->dir, fd, extent, cursor, &visitor) ==
		    RFS_ERR_OK)
			continue;
		/* Unreadable pages are slow: skip more after the second. */
		const uint64_t step = cursor->lost ? WAL_SCRUB_BYTES : 1;

		recall->point_count = 0;
		cursor->lost = true;
		cursor->offset =
			MIN(roundup(cursor->offset + step, WAL_PAGE_BYTES),
			    extent->end);
	}
}

/* ---- reading ---- */

static bool wants_more(const struct wal_recall *recall)
{
	return recall->next_index <= recall->last_index &&
	       recall->count < WAL_RECALL_ENTRIES &&
	       recall->bytes < WAL_RECALL_BYTES;
}

static void take_record(void *ctx, const struct wal_record *head,
			const uint8_t *body)
{
	struct wal_recall *recall = ctx;
	uint8_t *copy = recall->bodies + recall->bytes;

	if (!wants_more(recall) || head->at.index != recall->next_index ||
	    head->type != WAL_ENTRY)
		return;
	memcpy(copy, body, head->body_bytes);
	recall->entries[recall->count++] = (struct raft_entry){
		.index = head->at.index,
		.term = head->at.term,
		.stamp = head->at.stamp,
		.kind = (enum raft_entry_kind)head->kind,
		.data = copy,
		.bytes = head->body_bytes,
	};
	recall->bytes += head->body_bytes;
	recall->next_index++;
}

/* The start of the read, or NULL. It ends before the next cut. */
static const struct point *plan_read(struct wal_recall *recall)
{
	for (size_t i = recall->point_count; i-- > 0;) {
		const struct point *point = &recall->points[i];

		if (point->cursor.last_index < recall->next_index)
			return point;
		if (point->after_cut)
			recall->last_index = MIN(recall->last_index,
						 point->cursor.last_index);
	}
	return NULL;
}

static void read_from_point(struct wal_recall *recall, int fd,
			    const struct wal_extent *extent)
{
	const struct wal_visitor visitor = {take_record, recall};
	const struct point *point = plan_read(recall);

	if (point == NULL)
		return;
	struct wal_cursor cursor = point->cursor;

	while (wants_more(recall) && cursor.offset < extent->end) {
		if (wal_walk(recall->dir, fd, extent, &cursor, &visitor) !=
		    RFS_ERR_OK) {
			forget_scan(recall);
			return;
		}
	}
}

static uint32_t read_entries(struct wal_recall *recall,
			     const struct backlog_place *place,
			     uint64_t last_index)
{
	const int fd = backlog_open_segment(recall->dir, &place->extent);

	if (fd < 0) {
		forget_scan(recall);
		return 0;
	}
	recall->next_index = place->index;
	recall->last_index = last_index;
	recall->count = 0;
	recall->bytes = 0;
	scan(recall, fd, &place->extent);
	read_from_point(recall, fd, &place->extent);
	close(fd);
	return recall->count;
}

enum rfs_err wal_recall_meta(struct wal_recall *recall,
			     const struct backlog_place *place,
			     struct raft_snapshot_meta *meta)
{
	const struct raft_entry *entry = &recall->entries[0];

	CHECK(place->index > 0);
	if (read_entries(recall, place, place->index) > 0)
		*meta = (struct raft_snapshot_meta){entry->index, entry->term,
						    entry->stamp};
	else if (recall->reset.index == place->index)
		*meta = recall->reset;
	else
		return RFS_ERR_NOENT;
	return RFS_ERR_OK;
}

uint32_t wal_recall_entries(struct wal_recall *recall,
			    const struct backlog_place *place,
			    const struct raft_entry **entries)
{
	*entries = recall->entries;
	return read_entries(recall, place, place->last_index);
}

uint64_t wal_recall_next_readable(const struct wal_recall *recall,
				  const struct backlog_place *place)
{
	if (recall->point_count == 0)
		return place->last_index + 1;
	return MAX(place->index, recall->points[0].cursor.last_index) + 1;
}
