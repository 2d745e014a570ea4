/* Blocks are in the byte order of the host; the magic number detects another.
 */
#include "storaged/disk/journalfile.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/crc32c.h"
#include "common/os/sectors.h"
#include "common/units.h"
#include "storaged/disk/disk.h"

#define NAME	    "journal"
#define OLD_NAME    "journal.old"
#define MAGIC	    UINT64_C(0x314e524a53464652) /* with version 1 */
#define BLOCK_BYTES (64 * KIB) /* it ends with the entry that exceeds this */
#define ROOM_BYTES  (2 * MIB)  /* more than that and any entry */

struct block {
	uint32_t crc;	/* of all that follows */
	uint32_t bytes; /* of the records */
	uint64_t magic;
	uint64_t after; /* log indexes */
	uint64_t last;
	uint8_t records[];
};

_Static_assert(sizeof(struct block) == 32, "it is stored");

struct journalfile {
	struct journal *journal;
	int dir_fd;
	int fd; /* -1: not open */
	uint64_t bytes;
	uint64_t bytes_max;
	uint64_t saved_index;
	uint64_t emptied_count; /* of the journal, when the files last followed
				   it */
	struct block *block;
};

static uint32_t crc_of(const struct block *block)
{
	return crc32c(0, (const uint8_t *)block + sizeof(block->crc),
		      sizeof(*block) - sizeof(block->crc) + block->bytes);
}

/* --- loading --- */

static bool read_block(int fd, uint64_t offset, struct block *block)
{
	return disk_read(fd, block, sizeof(*block), offset) == RFS_ERR_OK &&
	       block->magic == MAGIC && block->bytes <= ROOM_BYTES &&
	       disk_read(fd, block->records, block->bytes,
			 offset + sizeof(*block)) == RFS_ERR_OK &&
	       block->crc == crc_of(block);
}

static void take_block(struct journal *journal, const struct block *block)
{
	journal_begin(journal, block->after, block->last);
	for (size_t at = 0; at < block->bytes;) {
		const struct journal_record *record =
			(const void *)(block->records + at);

		journal_add(journal, record, journal_name(record),
			    journal_to_name(record));
		at += journal_record_bytes(record);
	}
}

/* Returns the bytes of the file that are in use. */
static uint64_t load(struct journalfile *file, const char *name,
		     uint64_t applied)
{
	int fd = openat(file->dir_fd, name, O_RDONLY | O_CLOEXEC);
	uint64_t offset = 0;

	if (fd < 0)
		return 0;
	while (read_block(fd, offset, file->block) &&
	       file->block->after < applied) {
		take_block(file->journal, file->block);
		offset += sizeof(struct block) + file->block->bytes;
	}
	close(fd);
	return offset;
}

struct journalfile *journalfile_open(int dir_fd, uint64_t file_bytes,
				     struct journal *journal, uint64_t applied)
{
	struct journalfile *file = malloc(sizeof(*file));

	if (!file)
		return NULL;
	*file = (struct journalfile){
		.journal = journal,
		.dir_fd = dir_fd,
		.fd = -1,
		.bytes_max = file_bytes,
		.saved_index = applied,
		.block = malloc(sizeof(struct block) + ROOM_BYTES),
	};
	if (!file->block) {
		free(file);
		return NULL;
	}
	load(file, OLD_NAME, applied);
	file->bytes = load(file, NAME, applied);
	file->emptied_count = journal_emptied_count(journal);
	journal_align(journal, applied);
	return file;
}

static void close_fd(struct journalfile *file)
{
	if (file->fd >= 0)
		close(file->fd);
	file->fd = -1;
}

void journalfile_close(struct journalfile *file)
{
	if (!file)
		return;
	close_fd(file);
	free(file->block);
	free(file);
}

/* --- saving --- */

static bool open_with_room(struct journalfile *file)
{
	if (file->bytes >= file->bytes_max) {
		close_fd(file);
		renameat(file->dir_fd, NAME, file->dir_fd, OLD_NAME);
		file->bytes = 0;
	}
	if (file->fd >= 0)
		return true;
	file->fd =
		openat(file->dir_fd, NAME, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (file->fd >= 0 &&
	    sectors_ftruncate(file->fd, (off_t)file->bytes) != 0)
		close_fd(file);
	return file->fd >= 0;
}

static void fill_block(struct block *block, const struct journal *journal,
		       uint64_t after)
{
	uint64_t number = journal_seek(journal, journal_position(after, 0));
	const struct journal_record *record;
	struct writer w;

	*block = (struct block){
		.magic = MAGIC, .after = after, .last = journal_index(journal)};
	writer_init(&w, block->records, ROOM_BYTES);
	while ((record = journal_at(journal, number++)) &&
	       journal_index_of(record->position) <= block->last) {
		writer_put(&w, record, journal_record_bytes(record));
		if (writer_bytes(&w) >= BLOCK_BYTES)
			block->last = journal_index_of(record->position);
	}
	block->bytes = (uint32_t)writer_bytes(&w);
	block->crc = crc_of(block);
}

/* The names in the files must go with those in memory. A gap counts too,
 * because the entries that this node has skipped may have a COMMAND_FORGET. */
static void follow_emptying(struct journalfile *file)
{
	if (file->emptied_count == journal_emptied_count(file->journal))
		return;
	file->emptied_count = journal_emptied_count(file->journal);
	close_fd(file);
	journalfile_remove(file->dir_fd);
	file->bytes = 0;
}

void journalfile_save(struct journalfile *file, uint64_t applied)
{
	journal_align(file->journal, applied);
	follow_emptying(file);
	const uint64_t floor = journal_index_of(journal_floor(file->journal));

	if (file->saved_index < floor)
		file->saved_index = floor;
	while (file->saved_index < applied && open_with_room(file)) {
		fill_block(file->block, file->journal, file->saved_index);
		const size_t bytes = sizeof(struct block) + file->block->bytes;

		if (disk_write(file->fd, file->block, bytes, file->bytes))
			return;
		file->bytes += bytes;
		file->saved_index = file->block->last;
	}
}

void journalfile_remove(int dir_fd)
{
	unlinkat(dir_fd, NAME, 0);
	unlinkat(dir_fd, OLD_NAME, 0);
}
