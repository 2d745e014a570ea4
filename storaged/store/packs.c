/* Append, look up, sync aside, compact. */
#include "storaged/store/packs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "storaged/store/disk.h"
#include "storaged/store/packindex.h"
#include "storaged/store/packrecord.h"
#include "storaged/store/packsync.h"

#define RECORD_HEAD_BYTES PACKRECORD_HEAD_BYTES
#define OPEN_FILES_MAX	  128u
#define LOOK_BYTES	  256u /* what looking at a record counts at most */
#define LOOK_SHARE	  16u  /* or this part of its size */
#define AHEAD_BYTES	  (4u * 1024 * 1024)
#define TAIL_BYTES	  (256u * 1024) /* wait to be written together */
#define RECENT_SLOTS	  1024u
#define RECENT_BYTES	  1000u
#define DEAD_SHARE	  5u /* a pack is compacted if more than this part is dead */
#define LAST_DEAD_BYTES	  (256u * 1024) /* the last one: and at least so much */

struct pack {
	uint32_t number;
	int fd; /* -1: closed for now */
	uint64_t used_ticks;
	uint64_t file_bytes;
	uint64_t live_bytes; /* heads and padding included */
	uint64_t durable_bytes; /* a sync proved so many */
	/* Found at open, with records behind durable_bytes: a sync of an earlier
	 * process may have failed on them. */
	bool found;
	uint64_t found_records;
	/* A sync failed: what the disk holds is unknown. Its records are copied
	 * to another pack, as by compaction. */
	bool failed;
	enum { PACK_KEPT, PACK_EMPTIED, PACK_DOOMED } fate;
};
/* A pack emptied by compaction goes once its copies are durable: EMPTIED,
 * DOOMED by the next sync that begins, removed when that one succeeded. */

/* A small record that was read lately and was sound, by its id. */
struct recent {
	uint64_t id;
	uint32_t bytes; /* 0: none */
	uint8_t data[RECENT_BYTES];
};

struct packs {
	int dir_fd;
	uint64_t pack_bytes;
	struct pack *list; /* ascending by number; the last one is appended to */
	size_t count;
	size_t capacity;
	size_t open_files;
	uint64_t ticks;
	struct packindex index;
	uint64_t live_bytes; /* data only */
	uint32_t compacting; /* pack number; 0: none */
	uint64_t compact_offset;
	bool syncing;
	bool sealed; /* never append to the last one: found at open, or failed */
	uint64_t failed_syncs;
	uint64_t lost; /* live records found damaged, until packs_lost_reset() */
	struct packsync_mark mark; /* as found at open */
	bool has_mark; /* false: an older version left these packs */
	uint32_t last_number; /* the highest ever used */
	/* Records at the end of the last pack that are not written yet. */
	uint8_t *tail;
	uint64_t tail_bytes;
	uint64_t unwritten; /* of such, dropped since packs_flush() */
	struct recent *recent;
};

static bool is_durable(const struct pack *pack)
{
	return pack->durable_bytes >= pack->file_bytes;
}

static struct pack *find_pack(struct packs *packs, uint32_t number)
{
	size_t low = 0;
	size_t high = packs->count;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (packs->list[middle].number < number)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == packs->count || packs->list[low].number != number)
		return NULL;
	return &packs->list[low];
}

/* Only an open descriptor is sure to hear of a write that failed: what is not
 * synced yet stays open. */
static void close_coldest(struct packs *packs)
{
	struct pack *coldest = NULL;

	for (size_t i = 0; i < packs->count; i++) {
		struct pack *pack = &packs->list[i];

		if (pack->fd >= 0 && (pack->found || is_durable(pack)) &&
		    (!coldest || pack->used_ticks < coldest->used_ticks))
			coldest = pack;
	}
	if (coldest) {
		close(coldest->fd);
		coldest->fd = -1;
		packs->open_files--;
	}
}

static enum rfs_err pack_open(struct packs *packs, struct pack *pack,
			      bool create)
{
	char name[32];

	pack->used_ticks = ++packs->ticks;
	if (pack->fd >= 0)
		return RFS_ERR_OK;
	if (packs->open_files >= OPEN_FILES_MAX)
		close_coldest(packs);
	packsync_name(pack->number, name);
	pack->fd = openat(packs->dir_fd, name,
			  O_RDWR | O_CLOEXEC | (create ? O_CREAT | O_EXCL : 0),
			  0600);
	if (pack->fd < 0) {
		log_errno("packs: open %s", name);
		return rfs_err_from_errno(errno);
	}
	packs->open_files++;
	return RFS_ERR_OK;
}

static enum rfs_err list_add(struct packs *packs, uint32_t number)
{
	if (packs->count == packs->capacity) {
		size_t capacity = packs->capacity ? packs->capacity * 2 : 64;
		struct pack *list =
			realloc(packs->list, capacity * sizeof(*list));

		if (!list)
			return RFS_ERR_NOMEM;
		packs->list = list;
		packs->capacity = capacity;
	}
	packs->list[packs->count++] = (struct pack){ .number = number,
						     .fd = -1 };
	return RFS_ERR_OK;
}

static void list_remove(struct packs *packs, struct pack *pack)
{
	size_t at = (size_t)(pack - packs->list);

	if (pack->fd >= 0) {
		close(pack->fd);
		packs->open_files--;
	}
	memmove(pack, pack + 1, (packs->count - at - 1) * sizeof(*pack));
	packs->count--;
}

/* Account a record as live, taking the place of an older one of that id. */
/* Ids of data in entries differ above the lowest byte. */
static struct recent *recent_of(struct packs *packs, uint64_t id)
{
	return &packs->recent[(id ^ id >> 8) % RECENT_SLOTS];
}

static enum rfs_err index_add(struct packs *packs, struct pack *pack,
			      const struct packrecord_head *head, uint64_t offset)
{
	const struct pack_place place = { .id = head->id,
					  .pack = pack->number,
					  .offset = (uint32_t)offset,
					  .bytes = head->bytes };

	packs_delete(packs, head->id);
	if (recent_of(packs, head->id)->id == head->id)
		recent_of(packs, head->id)->bytes = 0;
	enum rfs_err err = packindex_set(&packs->index, &place);
	if (err == RFS_ERR_OK) {
		pack->live_bytes += packrecord_bytes(head->bytes);
		packs->live_bytes += head->bytes;
	}
	return err;
}

/* How much of a pack found at open the mark of the last sync vouches for. */
static uint64_t proven_bytes(const struct packs *packs, const struct pack *pack)
{
	const struct packsync_mark *mark = &packs->mark;

	if (!packs->has_mark || pack->number > mark->number)
		return 0;
	if (pack->number < mark->number || pack->file_bytes < mark->bytes)
		return pack->file_bytes;
	return mark->bytes;
}

/* Rebuild the index from the heads of one pack. */
static enum rfs_err scan_pack(struct packs *packs, struct pack *pack)
{
	struct packrecord_reader reader = { 0 };
	struct packrecord_head head;
	struct stat st;
	uint64_t end = 0; /* of the last record */
	uint64_t skipped = 0;
	bool unproven_gap = false;

	enum rfs_err err = pack_open(packs, pack, false);
	if (err == RFS_ERR_OK && fstat(pack->fd, &st) != 0)
		err = RFS_ERR_IO;
	if (err != RFS_ERR_OK)
		return err;
	pack->file_bytes = (uint64_t)st.st_size;
	pack->durable_bytes = proven_bytes(packs, pack);
	pack->found = true;
	reader.fd = pack->fd;
	for (uint64_t offset = 0;; offset = end) {
		err = packrecord_find(&reader, &offset, pack->file_bytes,
				      &head);
		if (err == RFS_ERR_OK)
			err = index_add(packs, pack, &head, offset);
		if (err != RFS_ERR_OK)
			break;
		skipped += offset - end;
		unproven_gap |= offset > end && offset > pack->durable_bytes;
		end = offset + packrecord_bytes(head.bytes);
		pack->found_records += offset >= pack->durable_bytes;
	}
	if (err != RFS_ERR_NOENT)
		return err;
	skipped += pack->file_bytes - end;
	if (skipped > 0)
		log_warn("packs: %08" PRIx32 ".pack: %" PRIu64
			 " bytes are not valid records",
			 pack->number, skipped);
	/* Records may have stood there that the last sync did not cover. */
	unproven_gap |= end < pack->file_bytes &&
			pack->durable_bytes < pack->file_bytes;
	packs->lost += unproven_gap && packs->has_mark;
	return RFS_ERR_OK;
}

static int compare_numbers(const void *a, const void *b)
{
	uint32_t left = ((const struct pack *)a)->number;
	uint32_t right = ((const struct pack *)b)->number;

	return left < right ? -1 : left > right;
}

static enum rfs_err scan_dir(struct packs *packs)
{
	DIR *dir = fdopendir(dup(packs->dir_fd));
	struct dirent *entry;
	enum rfs_err err = dir ? RFS_ERR_OK : RFS_ERR_IO;

	while (err == RFS_ERR_OK && (entry = readdir(dir))) {
		uint32_t number;
		char end;

		if (sscanf(entry->d_name, "%8" SCNx32 ".pac%c", &number,
			   &end) == 2)
			err = list_add(packs, number);
	}
	if (dir)
		closedir(dir);
	if (packs->count > 0)
		qsort(packs->list, packs->count, sizeof(*packs->list),
		      compare_numbers);
	for (size_t i = 0; err == RFS_ERR_OK && i < packs->count; i++)
		err = scan_pack(packs, &packs->list[i]);
	return err;
}

/* Records that could not be written are not here. */
static void drop_tail(struct packs *packs, struct pack *pack, uint64_t bytes)
{
	struct packrecord_head head;

	pack->file_bytes -= bytes;
	for (uint64_t at = 0; at < bytes; at += packrecord_bytes(head.bytes)) {
		CHECK(packrecord_head(packs->tail + at, &head));
		const struct pack_place *found =
			packindex_find(&packs->index, head.id);

		if (!found || found->pack != pack->number ||
		    found->offset != pack->file_bytes + at)
			continue;
		packs_delete(packs, head.id);
		packs->unwritten++;
	}
}

static void write_tail(struct packs *packs)
{
	uint64_t bytes = packs->tail_bytes;

	if (bytes == 0)
		return;
	struct pack *pack = &packs->list[packs->count - 1];
	enum rfs_err err = pack_open(packs, pack, false);

	packs->tail_bytes = 0;
	if (err == RFS_ERR_OK)
		err = disk_write(pack->fd, packs->tail, bytes,
				 pack->file_bytes - bytes);
	if (err != RFS_ERR_OK)
		drop_tail(packs, pack, bytes);
}

uint64_t packs_flush(struct packs *packs)
{
	write_tail(packs);
	uint64_t unwritten = packs->unwritten;

	packs->unwritten = 0;
	return unwritten;
}

/* A fresh pack at the end of the list. */
static enum rfs_err start_pack(struct packs *packs)
{
	write_tail(packs);
	enum rfs_err err = list_add(packs, packs->last_number + 1);

	if (err != RFS_ERR_OK)
		return err;
	err = pack_open(packs, &packs->list[packs->count - 1], true);
	if (err != RFS_ERR_OK) {
		packs->count--;
		return err;
	}
	packs->last_number++;
	packs->sealed = false;
	return RFS_ERR_OK;
}

/* There is a pack to append to. */
static enum rfs_err have_room(struct packs *packs)
{
	if (packs->count > 0 && !packs->sealed &&
	    packs->list[packs->count - 1].file_bytes < packs->pack_bytes)
		return RFS_ERR_OK;
	return start_pack(packs);
}

static enum rfs_err load_mark(struct packs *packs)
{
	enum rfs_err err = packsync_load(packs->dir_fd, &packs->mark);

	packs->has_mark = err == RFS_ERR_OK;
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

/* From the first pack on, so that only those of older versions have none. */
static void begin_marking(struct packs *packs)
{
	if (packs->has_mark || packs->count > 0)
		return;
	packs->has_mark = packsync_store(packs->dir_fd, &packs->mark) ==
			  RFS_ERR_OK;
}

enum rfs_err packs_open(const char *dir, uint64_t pack_bytes,
			struct packs **out)
{
	struct packs *packs = calloc(1, sizeof(*packs));

	if (!packs)
		return RFS_ERR_NOMEM;
	CHECK(pack_bytes <= UINT32_MAX - 2 * PACKS_RECORD_MAX);
	packs->pack_bytes = pack_bytes;
	packs->recent = calloc(RECENT_SLOTS, sizeof(*packs->recent));
	enum rfs_err err = packs->recent ? disk_open_dir(AT_FDCWD, dir,
							 &packs->dir_fd)
					 : RFS_ERR_NOMEM;
	if (err != RFS_ERR_OK) {
		free(packs->recent);
		free(packs);
		return err;
	}
	err = load_mark(packs);
	if (err == RFS_ERR_OK)
		err = scan_dir(packs);
	begin_marking(packs);
	packs->last_number = packs->mark.number;
	if (packs->count > 0 &&
	    packs->list[packs->count - 1].number > packs->last_number)
		packs->last_number = packs->list[packs->count - 1].number;
	/* The last pack may end in a torn record. The next one is made when it is
	 * needed, so that opening works on a full disk. */
	packs->sealed = true;
	if (err != RFS_ERR_OK) {
		log_error("packs: open %s: %s", dir, rfs_err_text(err));
		packs_close(packs);
		return err;
	}
	*out = packs;
	return RFS_ERR_OK;
}

void packs_close(struct packs *packs)
{
	if (!packs)
		return;
	free(packs->tail);
	free(packs->recent);
	while (packs->count > 0)
		list_remove(packs, &packs->list[packs->count - 1]);
	packindex_fini(&packs->index);
	close(packs->dir_fd);
	free(packs->list);
	free(packs);
}

bool packs_has(const struct packs *packs, uint64_t id)
{
	return packindex_find(&packs->index, id) != NULL;
}

uint32_t packs_record_bytes(const struct packs *packs, uint64_t id)
{
	const struct pack_place *found = packindex_find(&packs->index, id);

	return found ? found->bytes : 0;
}

/* Only what is in memory; a file system that cannot tell has it all there, or
 * makes us wait. */
static enum rfs_err read_now(int fd, void *data, size_t bytes, uint64_t offset)
{
	const struct iovec iov = { .iov_base = data, .iov_len = bytes };
	ssize_t n = preadv2(fd, &iov, 1, (off_t)offset, RWF_NOWAIT);

	if (n == (ssize_t)bytes)
		return RFS_ERR_OK;
	if (n >= 0 || errno == EAGAIN)
		return RFS_ERR_BUSY;
	return disk_read(fd, data, bytes, offset);
}

static enum rfs_err read_record(struct packs *packs,
				const struct pack_place *place, bool now,
				uint8_t *image)
{
	struct pack *pack = find_pack(packs, place->pack);
	uint32_t bytes = RECORD_HEAD_BYTES + place->bytes;

	CHECK(pack != NULL);
	CHECK(packs->tail_bytes == 0);
	enum rfs_err err = pack_open(packs, pack, false);
	if (err == RFS_ERR_OK)
		err = now ? read_now(pack->fd, image, bytes, place->offset)
			  : disk_read(pack->fd, image, bytes, place->offset);
	if (err == RFS_ERR_OK && !packrecord_is_sound(image, place->id, place->bytes))
		err = RFS_ERR_CORRUPT;
	return err;
}

enum rfs_err packs_get(struct packs *packs, uint64_t id, void *data,
		       uint32_t size, uint32_t *bytes)
{
	write_tail(packs);
	const struct pack_place *found = packindex_find(&packs->index, id);

	if (!found)
		return RFS_ERR_NOENT;
	if (found->bytes > size)
		return RFS_ERR_CORRUPT;
	struct recent *recent = recent_of(packs, id);
	*bytes = found->bytes;
	if (recent->id == id && recent->bytes == found->bytes) {
		memcpy(data, recent->data, found->bytes);
		return RFS_ERR_OK;
	}
	uint8_t *image = malloc(RECORD_HEAD_BYTES + found->bytes);
	if (!image)
		return RFS_ERR_NOMEM;
	enum rfs_err err = read_record(packs, found, true, image);
	if (err == RFS_ERR_OK)
		memcpy(data, image + RECORD_HEAD_BYTES, found->bytes);
	if (err == RFS_ERR_OK && found->bytes <= RECENT_BYTES) {
		recent->id = id;
		recent->bytes = found->bytes;
		memcpy(recent->data, data, found->bytes);
	}
	free(image);
	return err;
}

enum rfs_err packs_find(struct packs *packs, uint64_t id,
			struct packs_record *record)
{
	write_tail(packs);
	const struct pack_place *found = packindex_find(&packs->index, id);

	if (!found)
		return RFS_ERR_NOENT;
	struct pack *pack = find_pack(packs, found->pack);
	CHECK(pack != NULL);
	enum rfs_err err = pack_open(packs, pack, false);
	if (err != RFS_ERR_OK)
		return err;
	int fd = fcntl(pack->fd, F_DUPFD_CLOEXEC, 0);
	if (fd < 0)
		return rfs_err_from_errno(errno);
	*record = (struct packs_record){ .id = id,
					 .offset = found->offset,
					 .bytes = found->bytes,
					 .fd = fd };
	return RFS_ERR_OK;
}

enum rfs_err packs_read(struct packs_record *record, void *data)
{
	uint8_t *image = malloc(RECORD_HEAD_BYTES + record->bytes);
	enum rfs_err err = RFS_ERR_NOMEM;

	if (image)
		err = disk_read(record->fd, image,
				RECORD_HEAD_BYTES + record->bytes,
				record->offset);
	if (err == RFS_ERR_OK && !packrecord_is_sound(image, record->id, record->bytes))
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		memcpy(data, image + RECORD_HEAD_BYTES, record->bytes);
	free(image);
	close(record->fd);
	return err;
}

struct pack_place packs_locate(struct packs *packs, uint64_t id)
{
	write_tail(packs);
	const struct pack_place *found = packindex_find(&packs->index, id);

	return found ? *found : (struct pack_place){ .bytes = 0 };
}

int packs_open_raw(const struct packs *packs, uint32_t number)
{
	char name[32];

	packsync_name(number, name);
	return disk_open_uncached(packs->dir_fd, name);
}

static bool is_here(struct packs *packs, uint64_t id, const void *data,
		    uint32_t bytes)
{
	if (!packs_has(packs, id))
		return false;
	write_tail(packs);
	const struct pack_place *found = packindex_find(&packs->index, id);

	if (!found || found->bytes != bytes)
		return false;
	uint8_t *image = malloc(RECORD_HEAD_BYTES + bytes);
	bool same = image && read_record(packs, found, false, image) == RFS_ERR_OK &&
		    memcmp(image + RECORD_HEAD_BYTES, data, bytes) == 0;
	free(image);
	return same;
}

/* On failure the file may hold a part of a record behind its end; the next
 * append overwrites it. */
static enum rfs_err append(struct packs *packs, uint64_t id, const void *data,
			   uint32_t bytes)
{
	struct pack *pack = &packs->list[packs->count - 1];
	const struct packrecord_head head = { .bytes = bytes, .id = id };

	enum rfs_err err = pack_open(packs, pack, false);
	if (err != RFS_ERR_OK)
		return err;
	uint64_t all = packrecord_bytes(bytes);
	uint8_t *image = calloc(1, all);
	if (!image)
		return RFS_ERR_NOMEM;
	packrecord_make(image, id, data, bytes);
	err = disk_write(pack->fd, image, all, pack->file_bytes);
	free(image);
	if (err != RFS_ERR_OK)
		return err;
	err = index_add(packs, pack, &head, pack->file_bytes);
	if (err == RFS_ERR_OK)
		pack->file_bytes += all;
	return err;
}

enum rfs_err packs_put(struct packs *packs, uint64_t id, const void *data,
		       uint32_t bytes)
{
	return is_here(packs, id, data, bytes)
		       ? RFS_ERR_OK
		       : packs_replace(packs, id, data, bytes);
}

enum rfs_err packs_replace(struct packs *packs, uint64_t id, const void *data,
			   uint32_t bytes)
{
	CHECK(bytes > 0);
	CHECK(bytes <= PACKS_RECORD_MAX);
	write_tail(packs);
	enum rfs_err err = have_room(packs);

	return err == RFS_ERR_OK ? append(packs, id, data, bytes) : err;
}

enum rfs_err packs_put_later(struct packs *packs, uint64_t id, const void *data,
			     uint32_t bytes)
{
	const struct packrecord_head head = { .bytes = bytes, .id = id };
	uint64_t all = packrecord_bytes(bytes);

	if (all > TAIL_BYTES / 4 || packs_has(packs, id))
		return packs_put(packs, id, data, bytes);
	if (packs->tail_bytes + all > TAIL_BYTES)
		write_tail(packs);
	if (!packs->tail && !(packs->tail = malloc(TAIL_BYTES)))
		return RFS_ERR_NOMEM;
	enum rfs_err err = have_room(packs);
	if (err != RFS_ERR_OK)
		return err;

	struct pack *pack = &packs->list[packs->count - 1];
	uint8_t *image = packs->tail + packs->tail_bytes;

	memset(image, 0, all);
	packrecord_make(image, id, data, bytes);
	err = index_add(packs, pack, &head, pack->file_bytes);
	if (err != RFS_ERR_OK)
		return err;
	packs->tail_bytes += all;
	pack->file_bytes += all;
	return RFS_ERR_OK;
}

void packs_delete(struct packs *packs, uint64_t id)
{
	const struct pack_place *found = packindex_find(&packs->index, id);

	if (!found)
		return;
	struct pack *pack = find_pack(packs, found->pack);
	CHECK(pack != NULL);
	CHECK(pack->live_bytes >= packrecord_bytes(found->bytes));
	pack->live_bytes -= packrecord_bytes(found->bytes);
	packs->live_bytes -= found->bytes;
	packindex_remove(&packs->index, id);
}

size_t packs_walk(const struct packs *packs, size_t from, size_t slots,
		  void (*call)(void *ctx, uint64_t id), void *ctx)
{
	size_t end = packs->index.slot_count;

	for (; from < end && slots > 0; from++, slots--)
		if (packs->index.slots[from].bytes)
			call(ctx, packs->index.slots[from].id);
	return from < end ? from : 0;
}

/* Everything behind durable_bytes, in all packs but those that go. */
static void add_to_sync(struct packs *packs, struct packs_sync *sync,
			struct pack *pack)
{
	struct packsync_file *file = &sync->files[sync->count++];

	*file = (struct packsync_file){ .fd = -1,
					.number = pack->number,
					.from = pack->durable_bytes,
					.to = pack->file_bytes,
					.again = pack->found && packs->has_mark,
					.records = pack->found_records,
					.err = RFS_ERR_BUSY };
	/* One that was written by us hears of failures by its own descriptor;
	 * the worker opens the others, for there may be many. */
	if (!pack->found && pack_open(packs, pack, false) == RFS_ERR_OK)
		file->fd = fcntl(pack->fd, F_DUPFD_CLOEXEC, 0);
}

struct packs_sync *packs_sync_begin(struct packs *packs)
{
	struct packs_sync *sync = packsync_new(packs->dir_fd, packs->count);

	CHECK(!packs->syncing);
	if (!sync)
		return NULL;
	write_tail(packs);
	packs->syncing = true;
	for (size_t i = 0; i < packs->count; i++) {
		struct pack *pack = &packs->list[i];

		if (pack->fate == PACK_EMPTIED)
			pack->fate = PACK_DOOMED;
		if (pack->fate != PACK_KEPT)
			continue;
		if (pack->failed)
			sync->partial = true;
		else if (!is_durable(pack))
			add_to_sync(packs, sync, pack);
		sync->mark = (struct packsync_mark){ pack->number,
						     pack->file_bytes };
	}
	return sync;
}

static void remove_doomed(struct packs *packs, bool durable)
{
	for (size_t i = packs->count; i-- > 0;) {
		struct pack *pack = &packs->list[i];
		char name[32];

		if (pack->fate != PACK_DOOMED)
			continue;
		if (!durable) {
			pack->fate = PACK_EMPTIED;
			continue;
		}
		packsync_name(pack->number, name);
		if (unlinkat(packs->dir_fd, name, 0) != 0)
			log_errno("packs: remove %s", name);
		list_remove(packs, pack);
	}
}

/* After a failed sync Linux takes the bytes in its cache for written, and the
 * next sync would succeed without writing them. */
static void sync_failed(struct packs *packs, struct pack *pack)
{
	pack->failed = true;
	if (pack == &packs->list[packs->count - 1])
		packs->sealed = true;
}

static void end_file(struct packs *packs, const struct packsync_file *file,
		     enum rfs_err dir_err)
{
	struct pack *pack = find_pack(packs, file->number);

	if (!pack || file->err == RFS_ERR_BUSY)
		return;
	/* The name of a new pack is durable with the directory. */
	if (file->err != RFS_ERR_OK ||
	    (dir_err != RFS_ERR_OK && file->from == 0 &&
	     (!pack->found || packs->has_mark))) {
		sync_failed(packs, pack);
		return;
	}
	pack->durable_bytes = file->to;
	pack->found_records = 0;
}

enum rfs_err packs_sync_run(struct packs_sync *sync)
{
	return packsync_run(sync);
}

void packs_sync_end(struct packs *packs, struct packs_sync *sync,
		    enum rfs_err err)
{
	bool failed = sync->dir_err != RFS_ERR_OK &&
		      sync->dir_err != RFS_ERR_BUSY;

	for (size_t i = 0; i < sync->count; i++) {
		failed |= sync->files[i].err != RFS_ERR_OK &&
			  sync->files[i].err != RFS_ERR_BUSY;
		end_file(packs, &sync->files[i], sync->dir_err);
	}
	packs->failed_syncs += failed;
	packs->syncing = false;
	remove_doomed(packs, err == RFS_ERR_OK);
	packsync_free(sync);
}

bool packs_must_copy(const struct packs *packs)
{
	for (size_t i = 0; i < packs->count; i++)
		if (packs->list[i].failed &&
		    packs->list[i].fate == PACK_KEPT)
			return true;
	return false;
}

uint64_t packs_lost(const struct packs *packs)
{
	return packs->lost;
}

void packs_lost_reset(struct packs *packs)
{
	packs->lost = 0;
}

static bool is_wasteful(const struct packs *packs, const struct pack *pack)
{
	const uint64_t dead_bytes = pack->file_bytes - pack->live_bytes;

	return pack->fate == PACK_KEPT &&
	       dead_bytes * DEAD_SHARE > pack->file_bytes &&
	       (pack != &packs->list[packs->count - 1] ||
		dead_bytes >= LAST_DEAD_BYTES);
}

/* One whose sync failed, or the emptiest of the wasteful ones. */
static struct pack *pick_victim(struct packs *packs)
{
	struct pack *victim = NULL;

	for (size_t i = 0; i < packs->count; i++) {
		struct pack *pack = &packs->list[i];

		if (pack->failed && pack->fate == PACK_KEPT)
			return pack;
		if (is_wasteful(packs, pack) &&
		    (!victim || pack->live_bytes < victim->live_bytes))
			victim = pack;
	}
	return victim;
}

/* Copy the next record out if it is the live one of its id; move on. */
static enum rfs_err move_record(struct packs *packs,
				struct packrecord_reader *reader,
				uint64_t *copied)
{
	const uint32_t number = packs->compacting;
	uint64_t *offset = &packs->compact_offset;
	struct packrecord_head head;
	struct pack *pack = find_pack(packs, number);
	enum rfs_err err = pack_open(packs, pack, false);

	if (err != RFS_ERR_OK)
		return err;
	reader->fd = pack->fd;
	err = packrecord_find(reader, offset, pack->file_bytes, &head);
	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	*copied += MIN(packrecord_bytes(head.bytes) / LOOK_SHARE, LOOK_BYTES);
	const struct pack_place *found = packindex_find(&packs->index, head.id);
	if (found && found->pack == number && found->offset == *offset) {
		uint8_t *whole = malloc(RECORD_HEAD_BYTES + head.bytes);

		err = whole ? read_record(packs, found, false, whole) : RFS_ERR_NOMEM;
		if (err == RFS_ERR_OK) {
			err = append(packs, head.id, whole + RECORD_HEAD_BYTES,
				     head.bytes);
		} else if (err == RFS_ERR_CORRUPT || err == RFS_ERR_IO) {
			/* Damaged: gone from here, to be had from a peer. */
			packs_delete(packs, head.id);
			packs->lost++;
			err = RFS_ERR_OK;
		}
		free(whole);
		*copied += LOOK_BYTES + head.bytes;
	}
	/* After an error the record is still live here. */
	if (err == RFS_ERR_OK)
		*offset += packrecord_bytes(head.bytes);
	return err;
}

/* Records that are still indexed there have a damaged head. They are dropped and
 * fetched from a peer. */
static void drop_rest(struct packs *packs, uint32_t number)
{
	for (size_t i = 0; i < packs->index.slot_count; i++) {
		struct pack_place *slot = &packs->index.slots[i];

		while (slot->bytes && slot->pack == number) {
			packs_delete(packs, slot->id);
			packs->lost++;
		}
	}
}

static bool is_compacted(struct packs *packs)
{
	const struct pack *pack = find_pack(packs, packs->compacting);

	return pack->live_bytes == 0 ||
	       packs->compact_offset + RECORD_HEAD_BYTES > pack->file_bytes;
}

bool packs_compact(struct packs *packs, uint64_t bytes_max)
{
	struct pack *pack = packs->compacting
				    ? find_pack(packs, packs->compacting)
				    : pick_victim(packs);
	struct packrecord_reader reader = { 0 };
	uint64_t copied = 0;

	if (!pack)
		return false;
	write_tail(packs);
	packs->sealed |= pack == &packs->list[packs->count - 1];
	if (packs->compacting == 0)
		packs->compact_offset = 0;
	packs->compacting = pack->number;
	while (copied < bytes_max && !is_compacted(packs))
		if (have_room(packs) != RFS_ERR_OK ||
		    move_record(packs, &reader, &copied) != RFS_ERR_OK) {
			/* On a full disk, a dead pack may go first. */
			packs->compacting = 0;
			return false;
		}
	pack = find_pack(packs, packs->compacting);
	if (is_compacted(packs)) {
		if (pack->live_bytes > 0)
			drop_rest(packs, pack->number);
		pack->fate = PACK_EMPTIED;
		packs->compacting = 0;
	} else if (pack_open(packs, pack, false) == RFS_ERR_OK) {
		posix_fadvise(pack->fd, (off_t)packs->compact_offset,
			      (off_t)AHEAD_BYTES, POSIX_FADV_WILLNEED);
	}
	return true;
}

bool packs_has_emptied(const struct packs *packs)
{
	for (size_t i = 0; i < packs->count; i++)
		if (packs->list[i].fate == PACK_EMPTIED)
			return true;
	return false;
}

void packs_usage(const struct packs *packs, struct packs_usage *usage)
{
	*usage = (struct packs_usage){ .packs = packs->count,
				       .records = packs->index.used,
				       .live_bytes = packs->live_bytes,
				       .failed_syncs = packs->failed_syncs };
	for (size_t i = 0; i < packs->count; i++)
		usage->file_bytes += packs->list[i].file_bytes;
}
