/* The log in memory: one sliding array of entries over a list of payload
 * blocks.
 *
 * The array is twice as long as the log's capacity. Compaction moves first_slot
 * up. Once more slots are free in front than are in use, the entries move back
 * to the start: at most one copy per append, spread over time. So a short log
 * never touches the memory at the end of the array.
 */
#include "raftd/core/log.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/units.h"

#define BLOCK_BYTES_MAX (4 * MIB) /* the largest entry */

/* One append moves this many entries to the array's start. Moving a million at
 * once would stall the caller for about an election timeout. */
#define SLIDE_ENTRIES 64

/* A block of memory for the payloads of entries. A position counts the payload
 * bytes of all earlier entries. The block holds the payloads from position
 * `start` on, up to the start of the next newer block. */
struct log_block {
	struct log_block *next;
	uint64_t start;
	uint8_t *data;
};

/* Allocates all payload blocks; returns false if memory is short.
 *
 * The blocks together get twice the log's capacity. That is enough, because the
 * blocks in use are more than half full on average, apart from the oldest. A
 * new block is begun only for a payload that does not fit into the last one. So
 * two neighbouring blocks together hold more than block_bytes.
 */
static bool log_make_blocks(struct log *log)
{
	const uint64_t count = 2 * howmany(log->capacity_bytes, log->block_bytes);

	log->arena = malloc(count * (sizeof(*log->arena) + log->block_bytes));
	if (!log->arena)
		return false;
	uint8_t *data = (uint8_t *)(log->arena + count);

	for (uint64_t i = 0; i < count; i++)
		log->arena[i] = (struct log_block){
			.next = i + 1 < count ? &log->arena[i + 1] : NULL,
			.data = data + i * log->block_bytes};
	log->spare = log->arena;
	return true;
}

enum rfs_err log_setup(struct log *log, uint64_t entries_max, uint64_t bytes_max)
{
	const uint64_t capacity = entries_max + LOG_RESERVE_ENTRIES;

	*log = (struct log){
		.entries = malloc(2 * capacity * sizeof(*log->entries)),
		.received_raw_ns = malloc(2 * capacity * sizeof(int64_t)),
		.position = malloc(2 * capacity * sizeof(uint64_t)),
		.slot_count = 2 * capacity,
		.capacity = capacity,
		.capacity_bytes = bytes_max + LOG_RESERVE_BYTES,
		.entries_max = entries_max,
		.bytes_max = bytes_max,
		.block_bytes =
			MIN(bytes_max + LOG_RESERVE_BYTES, BLOCK_BYTES_MAX),
		.received_floor_raw_ns = INT64_MIN,
	};
	if (log->entries && log->received_raw_ns && log->position &&
	    log_make_blocks(log))
		return RFS_ERR_OK;
	log_fini(log);
	return RFS_ERR_NOMEM;
}

void log_fini(struct log *log)
{
	free(log->arena);
	free(log->entries);
	free(log->received_raw_ns);
	free(log->position);
	*log = (struct log){ 0 };
}

uint64_t log_first_index(const struct log *log)
{
	return log->base.index + 1;
}

uint64_t log_last_index(const struct log *log)
{
	return log->base.index + log->count;
}

uint64_t log_last_term(const struct log *log)
{
	return log_term_at(log, log_last_index(log));
}

struct raft_stamp log_last_stamp(const struct log *log)
{
	return log_stamp_at(log, log_last_index(log));
}

static bool log_holds(const struct log *log, uint64_t index)
{
	return index > log->base.index && index <= log_last_index(log);
}

static uint64_t log_slot(const struct log *log, uint64_t index)
{
	CHECK(log_holds(log, index));
	return log->first_slot + (index - log->base.index - 1);
}

const struct raft_entry *log_at(const struct log *log, uint64_t index)
{
	return log_holds(log, index) ? &log->entries[log_slot(log, index)]
				     : NULL;
}

uint64_t log_term_at(const struct log *log, uint64_t index)
{
	if (index == log->base.index)
		return log->base.term;
	return log_holds(log, index) ? log_at(log, index)->term : 0;
}

int64_t log_received_raw_ns(const struct log *log, uint64_t index)
{
	int64_t received = log->base_received_raw_ns;

	if (index != log->base.index)
		received = log->received_raw_ns[log_slot(log, index)];
	return received > log->received_floor_raw_ns
		       ? received
		       : log->received_floor_raw_ns;
}

struct raft_stamp log_stamp_at(const struct log *log, uint64_t index)
{
	if (index == log->base.index)
		return log->base.stamp;
	return log->entries[log_slot(log, index)].stamp;
}

static uint64_t log_position(const struct log *log, uint64_t index)
{
	if (index == log_last_index(log) + 1)
		return log->tail;
	return log->position[log_slot(log, index)];
}

uint64_t log_bytes_between(const struct log *log, uint64_t from, uint64_t to)
{
	return log_position(log, to) - log_position(log, from);
}

bool log_has_room(const struct log *log, uint32_t bytes)
{
	return log->count < log->entries_max &&
	       log->tail - log->head + bytes <= log->bytes_max;
}

/* Returns memory for the next payload, which always lies within one block. */
static uint8_t *log_place(struct log *log, uint32_t bytes)
{
	struct log_block *block = log->blocks;

	if (block && log->tail - block->start + bytes <= log->block_bytes)
		return block->data + (log->tail - block->start);
	block = log->spare;
	CHECK(block != NULL);
	log->spare = block->next;
	block->start = log->tail;
	LL_PREPEND(log->blocks, block);
	return block->data;
}

/* Call it after head or tail has moved. Moves the blocks that no longer hold a
 * payload to the spare list. */
static void log_trim_blocks(struct log *log)
{
	uint64_t end = log->tail;

	for (struct log_block **link = &log->blocks; *link;) {
		struct log_block *block = *link;

		if (MAX(block->start, log->head) < end) {
			link = &block->next;
		} else {
			*link = block->next;
			LL_PREPEND(log->spare, block);
		}
		end = MIN(end, block->start);
	}
}

/* Copies up to `most` further entries to the start of the array, where there
 * must be room for the whole log. Once all entries are copied, the log uses the
 * copies. */
static void log_slide(struct log *log, uint64_t most)
{
	const uint64_t count = MIN(most, log->count - log->slid);
	const uint64_t to = log->slid;
	const uint64_t from = log->first_slot + to;

	CHECK(log->first_slot >= log->count);
	memcpy(log->entries + to, log->entries + from,
	       count * sizeof(*log->entries));
	memcpy(log->received_raw_ns + to, log->received_raw_ns + from,
	       count * sizeof(*log->received_raw_ns));
	memcpy(log->position + to, log->position + from,
	       count * sizeof(*log->position));
	log->slid += count;
	if (log->slid == log->count)
		log->first_slot = log->slid = 0;
}

enum rfs_err log_append(struct log *log, const struct raft_entry *entry,
			int64_t raw_ns)
{
	uint8_t *data = NULL;

	CHECK(entry->index == log_last_index(log) + 1);
	CHECK(entry->term >= log_last_term(log));
	if (log->count == log->capacity || entry->bytes > log->block_bytes ||
	    log->tail - log->head + entry->bytes > log->capacity_bytes)
		return RFS_ERR_FULL;
	if (entry->bytes) {
		data = log_place(log, entry->bytes);
		memcpy(data, entry->data, entry->bytes);
	}
	const bool at_end = log->first_slot + log->count == log->slot_count;

	if (log->first_slot > log->count)
		log_slide(log, at_end ? log->count : SLIDE_ENTRIES);

	uint64_t slot = log->first_slot + log->count;

	log->entries[slot] = *entry;
	log->entries[slot].data = data;
	log->received_raw_ns[slot] = raw_ns;
	log->position[slot] = log->tail;
	log->tail += entry->bytes;
	log->count++;
	return RFS_ERR_OK;
}

void log_truncate(struct log *log, uint64_t from)
{
	CHECK(from > log->base.index);
	if (from > log_last_index(log))
		return;
	log->tail = log_position(log, from);
	log->count = from - log->base.index - 1;
	log->slid = MIN(log->slid, log->count);
	log_trim_blocks(log);
}

void log_compact(struct log *log, uint64_t index)
{
	if (index <= log->base.index)
		return;
	CHECK(index <= log_last_index(log));

	uint64_t slot = log_slot(log, index);

	log->head = log_position(log, index + 1);
	log->base_received_raw_ns = log->received_raw_ns[slot];
	log->count -= index - log->base.index;
	log->base = (struct raft_snapshot_meta){
		.index = index,
		.term = log->entries[slot].term,
		.stamp = log->entries[slot].stamp,
	};
	log->first_slot = slot + 1;
	if (log->count == 0)
		log->first_slot = 0;
	log->slid = 0;
	log_trim_blocks(log);
}

void log_reset(struct log *log, const struct raft_snapshot_meta *base,
	       int64_t raw_ns)
{
	log->base = *base;
	log->base_received_raw_ns = raw_ns;
	log->count = 0;
	log->first_slot = 0;
	log->slid = 0;
	log->head = log->tail;
	log_trim_blocks(log);
}

uint64_t log_agreement(const struct log *log, uint64_t limit, uint64_t term)
{
	uint64_t index = limit < log_last_index(log) ? limit
						     : log_last_index(log);

	while (index > log->base.index && log_term_at(log, index) > term)
		index--;
	return index > log->base.index ? index : log->base.index;
}
