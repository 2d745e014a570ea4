/* Append, look up, sync aside, compact. */
#include "storaged/disk/packs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/os/sectors.h"
#include "common/units.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packrecord.h"
#include "storaged/disk/packset.h"
#include "storaged/disk/packspare.h"
#include "storaged/disk/packsync.h"
#include "storaged/disk/unwritten.h"

#define RECORD_HEAD_BYTES PACKRECORD_HEAD_BYTES
#define PACK_RECORDS 65536u /* so many live ones fill a pack too */
#define MOVE_BYTES 256u /* a move counts so much more than its data */
#define AHEAD_BYTES	  (4u * 1024 * 1024)
#define TAIL_BYTES	  (256u * 1024) /* wait to be written together */
#define RECENT_SLOTS	  1024u
#define RECENT_BYTES	  1000u
#define DEAD_SHARE	  5u /* a pack is compacted if more than this part is dead */
#define TIGHT_DEAD_SHARE 16u /* with less than twice the reserve free */
#define FULL_DEAD_SHARE 256u
#define LAST_DEAD_BYTES	  (256u * 1024) /* the last one: and at least so much */
#define DISK_PACKS 32u /* fit on any disk; with room for fewer, there is a spare */
#define INDEXES_MAX 4u /* in one sync */
#define UNWRITTEN_TICKS 5u /* so long the peers have to take a record over */
/* Indexes leave this much of the disk to the log and the state. */
#define INDEX_SPARE_BYTES (16 * MIB)

/* A small record that was read lately and was sound, by its id. */
struct recent {
	uint64_t id;
	uint32_t bytes; /* 0: none */
	uint8_t data[RECENT_BYTES];
};

struct compaction {
	struct pack *pack; /* NULL: none is under way */
	struct pack_place *places; /* of its live records, by offset */
	uint32_t count, next;
};

struct packs {
	struct packset *set; /* its last pack is appended to */
	uint64_t pack_bytes;
	struct compaction compaction;
	uint64_t put_bytes; /* since packs_take_debt_bytes() */
	uint32_t dead_share; /* as DEAD_SHARE, by the free space */
	bool keeps_spare;
	bool awaits_blocks; /* of a removed pack: see disk_frees_late() */
	bool syncing;
	bool is_finishing;
	bool sealed; /* never append to the last one: found at open, or failed */
	bool index_failed; /* the last one that was written */
	uint64_t good_sync; /* the last that succeeded, as syncs_begun counts */
	uint64_t failed_syncs;
	bool has_lost; /* a record that only the log can bring back */
	struct packsync_mark mark; /* as found at open, but for its note */
	bool has_mark; /* false: an older version left these packs */
	uint32_t last_number; /* the highest ever used */
	/* Records at the end of the last pack that are not written yet. */
	uint8_t *tail;
	uint64_t tail_bytes;
	struct table unwritten;
	bool has_warned; /* of those, since the disk last had room */
	uint64_t ticks;
	uint64_t reserve_bytes;
	struct recent *recent;
};

static struct pack *find_pack(const struct packs *packs, uint32_t number)
{
	struct pack *pack = packset_from(packs->set, number);

	CHECK(pack != NULL && pack->number == number);
	return pack;
}

static bool takes_records(const struct packs *packs, const struct pack *pack)
{
	return pack == packset_last(packs->set) && !packs->sealed;
}

static void seal(struct packs *packs, const struct pack *pack)
{
	packs->sealed |= pack == packset_last(packs->set);
}

/* Ids of data in entries differ above the lowest byte. */
static struct recent *recent_of(struct packs *packs, uint64_t id)
{
	return &packs->recent[(id ^ id >> 8) % RECENT_SLOTS];
}

/* A record at the end of the last pack takes the place of older ones. */
static enum rfs_err add_record(struct packs *packs, uint64_t id, uint32_t bytes)
{
	struct pack *pack = packset_last(packs->set);
	const struct pack_place place = {id, pack->number,
					 (uint32_t)pack->file_bytes, bytes};
	const enum rfs_err err = packset_add(packs->set, &place);

	if (recent_of(packs, id)->id == id)
		recent_of(packs, id)->bytes = 0;
	if (err != RFS_ERR_OK)
		return err;
	pack->file_bytes += packrecord_bytes(bytes);
	unwritten_remove(&packs->unwritten, id);
	return RFS_ERR_OK;
}

static void doubt(struct packs *packs, uint64_t id)
{
	id_spans_add(&packs->set->doubts, id, id);
}

static bool has_room_for_index(const struct packs *packs)
{
	return disk_free_bytes(packs->set->dir_fd) >= INDEX_SPARE_BYTES;
}

/* --- opening --- */

static bool has_sound_index(const struct packs *packs, const struct pack *pack)
{
	struct indexfile *index;
	struct pack_counts counts;

	if (indexfile_open(packs->set->cache, pack->number, pack->file_bytes,
			   &counts, &index) != RFS_ERR_OK)
		return false;
	indexfile_close(index);
	return true;
}

/* How much of a pack found at open the mark of the last sync vouches for. */
static uint64_t proven_bytes(const struct packs *packs, const struct pack *pack)
{
	const struct packsync_mark *mark = &packs->mark;

	/* Only a durable pack gets an index. */
	if (mark->is_damaged)
		return has_sound_index(packs, pack) ? pack->file_bytes : 0;
	if (!packs->has_mark || pack->number > mark->number)
		return 0;
	if (pack->number < mark->number || pack->file_bytes < mark->bytes)
		return pack->file_bytes;
	return mark->bytes;
}

/* At once, so that a migration has only one pack's index in memory. */
static void index_found(struct packs *packs, struct pack *pack)
{
	struct pack_place *places = packset_places(packs->set, pack);

	if (places &&
	    indexfile_write(packs->set->dir_fd, pack->number, pack->file_bytes,
			    places, pack->live.records) == RFS_ERR_OK)
		packset_use_file(packs->set, pack, places, pack->live.records);
	free(places);
}

static enum rfs_err load_pack(struct packs *packs, uint32_t number)
{
	struct pack *pack = packset_append(packs->set, number);

	if (!pack)
		return RFS_ERR_NOMEM;
	enum rfs_err err = packset_measure(packs->set, pack);

	if (err != RFS_ERR_OK)
		return err;
	pack->durable_bytes = proven_bytes(packs, pack);
	pack->found = true;
	packs->last_number = MAX(packs->last_number, number);
	err = packset_load(packs->set, pack);
	if (err != RFS_ERR_OK)
		return err;
	if (!pack->index && pack_is_durable(pack) && has_room_for_index(packs))
		index_found(packs, pack);
	return RFS_ERR_OK;
}

static bool parse_name(const char *name, const char *suffix, uint32_t *number)
{
	*number = (uint32_t)strtoul(name, NULL, 16);
	return strspn(name, "0123456789abcdef") == 8 &&
	       strcmp(name + 8, suffix) == 0;
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/* An earlier release takes deleted records for live, and may come to rely on
 * them. It may also use the number of a pack again. So no index outlives its
 * run. In the sorted names, a pack follows its index. */
static enum rfs_err remove_stale_indexes(const struct packs *packs,
					 struct dirent **names, int count)
{
	const int dir_fd = packs->set->dir_fd;
	bool has_removed = false;
	uint32_t number, next;

	for (int i = 0; i < count; i++) {
		if (!parse_name(names[i]->d_name, ".index", &number))
			continue;
		if (packs->mark.has_rest && i + 1 < count &&
		    parse_name(names[i + 1]->d_name, ".pack", &next) &&
		    next == number)
			continue;
		if (!indexfile_remove(dir_fd, number))
			return RFS_ERR_IO;
		has_removed = true;
	}
	return has_removed && fsync(dir_fd) != 0 ? RFS_ERR_IO : RFS_ERR_OK;
}

/* A failure leaves the mark as it was, and the next sync stores one. */
static void store_found_mark(struct packs *packs)
{
	packs->has_mark |=
		packsync_store(packs->set->dir_fd, &packs->mark) == RFS_ERR_OK;
}

static enum rfs_err load_packs(struct packs *packs)
{
	struct dirent **names;
	const int count =
		scandirat(packs->set->dir_fd, ".", &names, NULL, by_name);
	uint32_t number;

	if (count < 0)
		return RFS_ERR_IO;
	enum rfs_err err = remove_stale_indexes(packs, names, count);

	/* A migration that is interrupted keeps the indexes that it has made. */
	if (!err && packs->has_mark && !packs->mark.has_rest)
		store_found_mark(packs);
	for (int i = 0; i < count; i++) {
		if (!err && parse_name(names[i]->d_name, ".pack", &number))
			err = load_pack(packs, number);
		free(names[i]);
	}
	free(names);
	return err;
}

static enum rfs_err load_dir(struct packs *packs)
{
	struct packset *set = packs->set;
	uint64_t total_bytes = 0;

	packs->has_mark = packsync_load(set->dir_fd, &packs->mark);
	packs->last_number = packs->mark.number;
	if (!packs->mark.has_rest)
		id_spans_add_all(&packs->mark.note.unproven);
	const enum rfs_err err = load_packs(packs);

	if (err != RFS_ERR_OK)
		return err;
	/* From the first pack on, so that only older versions leave none. */
	if (!packs->has_mark && set->count == 0)
		store_found_mark(packs);
	for (size_t i = 0; i < set->count; i++)
		total_bytes += set->list[i]->durable_bytes;
	if (total_bytes < packs->mark.total_bytes)
		id_spans_add_all(&set->doubts);
	return RFS_ERR_OK;
}

enum rfs_err packs_open(const char *dir, uint64_t pack_bytes,
			struct packs **out)
{
	struct packs *packs = calloc(1, sizeof(*packs));
	int dir_fd;

	if (!packs)
		return RFS_ERR_NOMEM;
	CHECK(pack_bytes <= UINT32_MAX - 2 * PACKS_RECORD_MAX);
	packs->dead_share = DEAD_SHARE;
	/* The last pack may end in a torn record. The next one is made when it is
	 * needed, so that opening works on a full disk. */
	packs->sealed = true;
	enum rfs_err err = disk_open_dir(AT_FDCWD, dir, &dir_fd);

	if (err == RFS_ERR_OK) {
		const uint64_t share_mib = disk_total_bytes(dir_fd) / DISK_PACKS / MIB;

		packs->pack_bytes = MIN(pack_bytes, MAX(share_mib, 1) * MIB);
		packs->keeps_spare = packspare_bytes(dir_fd) > 0;
		packs->set = packset_new(dir_fd);
		packs->recent = calloc(RECENT_SLOTS, sizeof(*packs->recent));
		err = packs->set && packs->recent ? load_dir(packs)
						  : RFS_ERR_NOMEM;
	}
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
	unwritten_fini(&packs->unwritten);
	free(packs->tail);
	free(packs->recent);
	free(packs->compaction.places);
	packset_free(packs->set);
	free(packs);
}

struct packnote *packs_note(struct packs *packs)
{
	return &packs->mark.note;
}

bool packs_take_doubts(struct packs *packs, struct id_spans *ids)
{
	struct id_spans *doubts = &packs->set->doubts;
	const bool has_some = doubts->count > 0;

	id_spans_join(ids, doubts);
	id_spans_join(&packs->mark.note.unproven, doubts);
	doubts->count = 0;
	return has_some;
}

bool packs_have_doubts(const struct packs *packs)
{
	return packs->set->doubts.count > 0;
}

/* --- records --- */

static void keep_unwritten(struct packs *packs, uint64_t id, const void *data,
			   uint32_t bytes)
{
	if (!packs->has_warned)
		log_warn("packs: the disk takes no more small data; it stays in "
			 "the log until there is room, or other nodes have it");
	packs->has_warned = true;
	packs_delete(packs, id);
	unwritten_add(&packs->unwritten, id, (struct bytes){data, bytes},
		      packs->ticks);
}

static void drop_tail(struct packs *packs, struct pack *pack, uint64_t bytes)
{
	struct packrecord_head head;

	pack->file_bytes -= bytes;
	for (uint64_t at = 0; at < bytes; at += packrecord_bytes(head.bytes)) {
		CHECK(packrecord_head(packs->tail + at, &head));
		const struct pack_place *found =
			packindex_find(&pack->table, head.id);

		if (found && found->offset == pack->file_bytes + at)
			keep_unwritten(packs, head.id,
				       packs->tail + at + RECORD_HEAD_BYTES,
				       head.bytes);
	}
}

/* A part of a record must not stay behind the end: the pack would not have the
 * length that its index names. */
static enum rfs_err write_end(struct packs *packs, struct pack *pack,
			      struct bytes image, uint64_t offset)
{
	enum rfs_err err = packset_open(packs->set, pack, false);

	if (err != RFS_ERR_OK)
		return err;
	err = disk_write(pack->fd, image.data, image.bytes, offset);
	if (err != RFS_ERR_OK && sectors_ftruncate(pack->fd, (off_t)offset) != 0)
		log_errno("packs: truncate %08" PRIx32 ".pack", pack->number);
	return err;
}

void packs_flush(struct packs *packs)
{
	const struct bytes tail = {packs->tail, packs->tail_bytes};

	if (tail.bytes == 0)
		return;
	struct pack *pack = packset_last(packs->set);

	packs->tail_bytes = 0;
	if (write_end(packs, pack, tail, pack->file_bytes - tail.bytes))
		drop_tail(packs, pack, tail.bytes);
}

/* A fresh pack at the end of the list. */
static enum rfs_err start_pack(struct packs *packs, bool in_spare)
{
	packs_flush(packs);
	struct pack *pack = packset_append(packs->set, packs->last_number + 1);

	if (!pack)
		return RFS_ERR_NOMEM;
	pack->is_padded =
		in_spare && packspare_take(packs->set->dir_fd, pack->number);
	const enum rfs_err err =
		pack->is_padded ? RFS_ERR_OK : packset_open(packs->set, pack, true);

	if (err != RFS_ERR_OK) {
		packset_remove(packs->set, pack);
		return err;
	}
	packs->last_number++;
	packs->sealed = false;
	return RFS_ERR_OK;
}

/* There is a pack to append to. */
static enum rfs_err have_room(struct packs *packs)
{
	const struct pack *last = packset_last(packs->set);

	if (last && !packs->sealed && last->file_bytes < packs->pack_bytes &&
	    last->live.records < PACK_RECORDS)
		return RFS_ERR_OK;
	return start_pack(packs, false);
}

bool packs_has(const struct packs *packs, uint64_t id)
{
	return packs_record_bytes(packs, id) > 0;
}

uint32_t packs_record_bytes(const struct packs *packs, uint64_t id)
{
	const struct unwritten *record = table_find(&packs->unwritten, id);

	return record ? record->bytes : packset_find(packs->set, id).bytes;
}

bool packs_is_durable(const struct packs *packs, uint64_t id)
{
	const struct pack_place place = packset_find(packs->set, id);

	return place.bytes > 0 &&
	       place.offset < find_pack(packs, place.pack)->durable_bytes;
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

	CHECK(packs->tail_bytes == 0);
	enum rfs_err err = packset_open(packs->set, pack, false);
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
	const struct pack_place found = packs_locate(packs, id);
	const struct unwritten *record = table_find(&packs->unwritten, id);

	if (record && record->bytes <= size) {
		memcpy(data, record->image + RECORD_HEAD_BYTES, record->bytes);
		*bytes = record->bytes;
		return RFS_ERR_OK;
	}
	if (found.bytes == 0)
		return RFS_ERR_NOENT;
	if (found.bytes > size)
		return RFS_ERR_CORRUPT;
	struct recent *recent = recent_of(packs, id);
	*bytes = found.bytes;
	if (recent->id == id && recent->bytes == found.bytes) {
		memcpy(data, recent->data, found.bytes);
		return RFS_ERR_OK;
	}
	uint8_t *image = malloc(RECORD_HEAD_BYTES + found.bytes);
	if (!image)
		return RFS_ERR_NOMEM;
	enum rfs_err err = read_record(packs, &found, true, image);
	if (err == RFS_ERR_OK)
		memcpy(data, image + RECORD_HEAD_BYTES, found.bytes);
	if (err == RFS_ERR_OK && found.bytes <= RECENT_BYTES) {
		recent->id = id;
		recent->bytes = found.bytes;
		memcpy(recent->data, data, found.bytes);
	}
	free(image);
	return err;
}

enum rfs_err packs_find(struct packs *packs, uint64_t id,
			struct packs_record *record)
{
	const struct pack_place found = packs_locate(packs, id);

	if (found.bytes == 0)
		return RFS_ERR_NOENT;
	struct pack *pack = find_pack(packs, found.pack);
	enum rfs_err err = packset_open(packs->set, pack, false);
	if (err != RFS_ERR_OK)
		return err;
	int fd = fcntl(pack->fd, F_DUPFD_CLOEXEC, 0);
	if (fd < 0)
		return rfs_err_from_errno(errno);
	*record = (struct packs_record){ .id = id,
					 .offset = found.offset,
					 .bytes = found.bytes,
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
	packs_flush(packs);
	return packset_find(packs->set, id);
}

int packs_open_raw(const struct packs *packs, uint32_t number)
{
	char name[32];

	packsync_name(number, name);
	return disk_open_uncached(packs->set->dir_fd, name);
}

static bool is_here(struct packs *packs, uint64_t id, const void *data,
		    uint32_t bytes)
{
	if (!packs_has(packs, id))
		return false;
	const struct pack_place found = packs_locate(packs, id);

	if (found.bytes != bytes)
		return false;
	uint8_t *image = malloc(RECORD_HEAD_BYTES + bytes);
	bool same = image && read_record(packs, &found, false, image) == RFS_ERR_OK &&
		    memcmp(image + RECORD_HEAD_BYTES, data, bytes) == 0;
	free(image);
	return same;
}

static enum rfs_err append_image(struct packs *packs, uint64_t id,
				 const uint8_t *image, uint32_t bytes)
{
	enum rfs_err err = have_room(packs);

	if (err != RFS_ERR_OK)
		return err;
	struct pack *pack = packset_last(packs->set);

	err = write_end(packs, pack,
			(struct bytes){image, packrecord_bytes(bytes)},
			pack->file_bytes);
	return err == RFS_ERR_OK ? add_record(packs, id, bytes) : err;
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
	uint8_t *image = calloc(1, packrecord_bytes(bytes));
	enum rfs_err err = RFS_ERR_NOMEM;

	packs_flush(packs);
	if (image) {
		packrecord_make(image, id, data, bytes);
		err = append_image(packs, id, image, bytes);
	}
	free(image);
	packs->put_bytes += MOVE_BYTES + bytes;
	return err;
}

/* The second half of the reserve is for the log and the state. */
static bool is_short(const struct packs *packs)
{
	return disk_free_bytes(packs->set->dir_fd) < packs->reserve_bytes / 2;
}

static enum rfs_err put_in_tail(struct packs *packs, uint64_t id,
				const void *data, uint32_t bytes)
{
	uint64_t all = packrecord_bytes(bytes);

	if (!packs->tail)
		packs->tail = malloc(TAIL_BYTES);
	if (packs->tail_bytes + all > TAIL_BYTES)
		packs_flush(packs);
	if (packs->tail_bytes == 0 && is_short(packs))
		return RFS_ERR_NOSPC;
	if (!packs->tail || all > TAIL_BYTES / 4 || packs_has(packs, id))
		return packs_replace(packs, id, data, bytes);
	enum rfs_err err = have_room(packs);

	if (err == RFS_ERR_OK)
		err = add_record(packs, id, bytes);
	if (err == RFS_ERR_OK) {
		uint8_t *image = packs->tail + packs->tail_bytes;

		memset(image, 0, all);
		packrecord_make(image, id, data, bytes);
		packs->tail_bytes += all;
		packs->put_bytes += MOVE_BYTES + bytes;
	}
	return err;
}

void packs_put_later(struct packs *packs, uint64_t id, const void *data,
		     uint32_t bytes)
{
	if (!packs_is_unwritten(packs, id) && !is_here(packs, id, data, bytes) &&
	    put_in_tail(packs, id, data, bytes) != RFS_ERR_OK)
		keep_unwritten(packs, id, data, bytes);
}

void packs_delete(struct packs *packs, uint64_t id)
{
	unwritten_remove(&packs->unwritten, id);
	packset_delete(packs->set, id);
}

uint32_t packs_walk(const struct packs *packs, uint32_t from,
		    void (*call)(void *ctx, uint64_t id), void *ctx)
{
	struct pack *pack = packset_from(packs->set, from);

	for (const struct unwritten *record = table_first(&packs->unwritten);
	     record && from == 0; record = table_next(&packs->unwritten, record))
		call(ctx, record->id);
	if (!pack)
		return 0;
	struct pack_place *places = packset_places(packs->set, pack);
	const uint32_t count = places ? pack->live.records : 0;

	for (uint32_t i = 0; i < count; i++)
		call(ctx, places[i].id);
	free(places);
	return pack == packset_last(packs->set) ? 0 : pack->number + 1;
}

/* --- unwritten records --- */

bool packs_is_unwritten(const struct packs *packs, uint64_t id)
{
	return table_find(&packs->unwritten, id) != NULL;
}

uint64_t packs_least_unwritten(const struct packs *packs)
{
	return unwritten_span(&packs->unwritten).first;
}

size_t packs_list_unwritten(const struct packs *packs, uint64_t *ids,
			    size_t count_max)
{
	size_t count = 0;

	for (const struct unwritten *record = table_first(&packs->unwritten);
	     record && count < count_max;
	     record = table_next(&packs->unwritten, record))
		ids[count++] = record->id;
	return count;
}

bool packs_give_up(struct packs *packs, uint64_t id)
{
	if (!unwritten_remove(&packs->unwritten, id))
		return false;
	doubt(packs, id);
	return true;
}

/* NULL: none has waited for so many ticks. */
static const struct unwritten *oldest_unwritten(const struct packs *packs,
						uint64_t ticks)
{
	const struct unwritten *record = table_first(&packs->unwritten);

	return record && record->since_tick + ticks <= packs->ticks ? record
								    : NULL;
}

static bool write_unwritten(struct packs *packs, uint64_t ticks)
{
	const struct unwritten *record;

	packs_flush(packs);
	while ((record = oldest_unwritten(packs, ticks)))
		if (append_image(packs, record->id, record->image, record->bytes))
			return false;
	return true;
}

bool packs_write_all(struct packs *packs)
{
	return write_unwritten(packs, 0);
}

/* --- free space --- */

static bool is_tight(const struct packs *packs)
{
	return packs->dead_share > DEAD_SHARE;
}

/* A compaction is under way, or the space of its pack is not free yet. */
static bool is_freeing(const struct packs *packs)
{
	for (size_t i = 0; i < packs->set->count; i++)
		if (packs->set->list[i]->fate != PACK_KEPT)
			return true;
	return packs->compaction.pack != NULL || packs->awaits_blocks;
}

bool packs_is_hurried(const struct packs *packs)
{
	return is_tight(packs) && is_freeing(packs) &&
	       packs->good_sync + packs->syncing == packs->set->syncs_begun;
}

/* The next spare gets the blocks that the last one has not used. */
static void keep_spare(struct packs *packs)
{
	struct packset *set = packs->set;

	if (!packs->keeps_spare || is_freeing(packs) ||
	    packspare_bytes(set->dir_fd) >= packs->pack_bytes)
		return;
	packs_flush(packs);
	for (size_t i = 0; i < set->count; i++) {
		struct pack *pack = set->list[i];

		if (pack->is_padded && !packset_open(set, pack, false))
			pack->is_padded =
				sectors_ftruncate(pack->fd, (off_t)pack->file_bytes) != 0;
	}
	packspare_keep(set->dir_fd, packs->pack_bytes);
}

enum rfs_err packs_tick(struct packs *packs, uint64_t reserve_bytes, bool is_full)
{
	const uint64_t free_bytes = disk_free_bytes(packs->set->dir_fd);

	packs->ticks++;
	packs->reserve_bytes = reserve_bytes;
	packs->dead_share = free_bytes / 2 < reserve_bytes ? TIGHT_DEAD_SHARE : DEAD_SHARE;
	if (is_full)
		packs->dead_share = FULL_DEAD_SHARE;
	packs->keeps_spare |= free_bytes < DISK_PACKS * packs->pack_bytes &&
			      free_bytes > reserve_bytes + packs->pack_bytes;
	keep_spare(packs);
	if (!is_short(packs))
		packs->has_warned &= !packs_write_all(packs);
	else if (!is_freeing(packs)) /* they would take the spare's blocks */
		write_unwritten(packs, UNWRITTEN_TICKS);
	return packs->has_lost ? RFS_ERR_CORRUPT : RFS_ERR_OK;
}

/* --- indexes, as tasks of a sync --- */

static uint64_t dead_bytes(const struct pack *pack)
{
	return pack->file_bytes - pack->live.bytes;
}

static bool is_at_rest(const struct packs *packs, const struct pack *pack)
{
	return pack->fate == PACK_KEPT && !pack->failed &&
	       !pack->is_unreadable && pack != packs->compaction.pack;
}

static bool wants_index(const struct packs *packs, const struct pack *pack)
{
	return !pack->index && !takes_records(packs, pack);
}

/* Records that replace some of this pack are not durable yet. */
static bool awaits_sync(const struct packs *packs, const struct pack *pack)
{
	return pack->needed_sync > packs->good_sync;
}

static struct packsync_task *add_task(struct packs_sync *sync,
				      const struct pack *pack)
{
	struct packsync_task *task = &sync->tasks[sync->task_count++];

	*task = (struct packsync_task){
		.number = pack->number,
		.pack_bytes = pack->file_bytes,
		.count = pack->live.records,
		.err = RFS_ERR_BUSY};
	return task;
}

static void plan_index(struct packs *packs, struct packs_sync *sync,
		       struct pack *pack)
{
	struct pack_place *places = packset_places(packs->set, pack);

	if (places)
		add_task(sync, pack)->places = places;
}

static void plan_deletions(struct packs *packs, struct packs_sync *sync,
			   struct pack *pack)
{
	struct indexfile_deletions *deletions = indexfile_take_deletions(
		pack->index, &pack->live, packs->is_finishing);

	if (deletions)
		add_task(sync, pack)->deletions = deletions;
}

static void plan_tasks(struct packs *packs, struct packs_sync *sync)
{
	uint32_t indexes_left = has_room_for_index(packs) ? INDEXES_MAX : 0;

	for (size_t i = 0; i < packs->set->count; i++) {
		struct pack *pack = packs->set->list[i];

		if (!is_at_rest(packs, pack))
			continue;
		if (indexes_left > 0 && wants_index(packs, pack)) {
			indexes_left--;
			plan_index(packs, sync, pack);
		} else if (pack->index) {
			plan_deletions(packs, sync, pack);
		}
	}
}

static void end_task(struct packs *packs, const struct packsync_task *task)
{
	struct pack *pack = find_pack(packs, task->number);

	if (!task->deletions)
		packs->index_failed = task->err != RFS_ERR_OK ||
				      !packset_use_file(packs->set, pack,
							task->places, task->count);
}

bool packs_want_sync(const struct packs *packs)
{
	bool lacks_index = false;

	for (size_t i = 0; i < packs->set->count; i++) {
		const struct pack *pack = packs->set->list[i];

		if (pack->fate == PACK_EMPTIED)
			return true;
		lacks_index |= is_at_rest(packs, pack) && wants_index(packs, pack);
	}
	return packs->awaits_blocks ||
	       (lacks_index && !packs->index_failed && has_room_for_index(packs));
}

/* --- syncing --- */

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
	if (!pack->found && packset_open(packs->set, pack, false) == RFS_ERR_OK)
		file->fd = fcntl(pack->fd, F_DUPFD_CLOEXEC, 0);
}

struct packs_sync *packs_sync_begin(struct packs *packs)
{
	struct packset *set = packs->set;
	struct packs_sync *sync = packsync_new(set->dir_fd, set->count);

	CHECK(!packs->syncing);
	if (!sync)
		return NULL;
	packs_flush(packs);
	packs->syncing = true;
	set->syncs_begun++;
	sync->frees_blocks = packs->awaits_blocks;
	sync->mark.number = packs->last_number;
	for (size_t i = 0; i < set->count; i++) {
		struct pack *pack = set->list[i];

		if (pack->fate == PACK_EMPTIED)
			pack->fate = PACK_DOOMED;
		if (pack->fate != PACK_KEPT)
			continue;
		if (pack->failed)
			sync->partial = true;
		else if (!pack_is_durable(pack))
			add_to_sync(packs, sync, pack);
		if (pack->number == packs->last_number)
			sync->mark.bytes = pack->file_bytes;
		sync->mark.total_bytes += pack->file_bytes;
	}
	if (!sync->partial)
		plan_tasks(packs, sync);
	sync->mark.note = packs->mark.note;
	id_spans_join(&sync->mark.note.unproven, &set->doubts);
	const struct id_span unwritten = unwritten_span(&packs->unwritten);

	if (unwritten.first <= unwritten.last)
		id_spans_add(&sync->mark.note.unproven, unwritten.first,
			     unwritten.last);
	return sync;
}

static void remove_doomed(struct packs *packs)
{
	struct packset *set = packs->set;

	for (size_t i = set->count; i-- > 0;) {
		struct pack *pack = set->list[i];
		char name[32];

		if (pack->fate != PACK_DOOMED)
			continue;
		if (awaits_sync(packs, pack)) {
			pack->fate = PACK_EMPTIED;
			continue;
		}
		CHECK(pack->live.records == 0);
		packsync_name(pack->number, name);
		if (unlinkat(set->dir_fd, name, 0) != 0)
			log_errno("packs: remove %s", name);
		indexfile_remove(set->dir_fd, pack->number);
		packset_remove(set, pack);
		packs->awaits_blocks = is_tight(packs) && disk_frees_late(set->dir_fd);
	}
}

/* After a failed sync Linux takes the bytes in its cache for written, and the
 * next sync would succeed without writing them. */
static void sync_failed(struct packs *packs, struct pack *pack)
{
	pack->failed = true;
	seal(packs, pack);
}

static void end_file(struct packs *packs, const struct packsync_file *file,
		     enum rfs_err dir_err)
{
	struct pack *pack = find_pack(packs, file->number);

	if (file->err == RFS_ERR_BUSY)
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
	packs->syncing = packs->awaits_blocks = false;
	if (err == RFS_ERR_OK)
		packs->good_sync = packs->set->syncs_begun;
	for (size_t i = 0; i < sync->task_count; i++)
		end_task(packs, &sync->tasks[i]);
	remove_doomed(packs);
	keep_spare(packs);
	packsync_free(sync);
}

static void end_compaction(struct packs *packs)
{
	free(packs->compaction.places);
	packs->compaction = (struct compaction){.pack = NULL};
}

void packs_finish(struct packs *packs)
{
	if (packs->syncing)
		return;
	end_compaction(packs);
	packs->sealed = packs->is_finishing = true;
	struct packs_sync *sync = packs_sync_begin(packs);

	if (sync)
		packs_sync_end(packs, sync, packs_sync_run(sync));
}

bool packs_block_checkpoints(const struct packs *packs)
{
	for (size_t i = 0; i < packs->set->count; i++)
		if (packs->set->list[i]->failed &&
		    packs->set->list[i]->fate == PACK_KEPT)
			return true;
	return packs->has_lost || oldest_unwritten(packs, UNWRITTEN_TICKS);
}

/* --- compaction --- */

static bool is_wasteful(const struct packs *packs, const struct pack *pack)
{
	if (pack->live.records == 0 && !takes_records(packs, pack))
		return pack->fate == PACK_KEPT;
	return is_at_rest(packs, pack) &&
	       (pack->damaged_records == 0 ||
		pack->live.records < pack->damaged_records) &&
	       dead_bytes(pack) * packs->dead_share > pack->file_bytes &&
	       (pack != packset_last(packs->set) ||
		dead_bytes(pack) >= LAST_DEAD_BYTES);
}

/* A dead pack, since it makes room for the others. Otherwise one whose sync
 * failed, or the wasteful one with the smallest live share. */
static struct pack *pick_victim(const struct packs *packs)
{
	struct pack *victim = NULL, *failed = NULL;

	for (size_t i = 0; i < packs->set->count; i++) {
		struct pack *pack = packs->set->list[i];

		if (!failed && pack->failed && pack->fate == PACK_KEPT)
			failed = pack;
		if (!is_wasteful(packs, pack))
			continue;
		if (pack->live.records == 0)
			return pack;
		if (!victim || pack->live.bytes * victim->file_bytes <
				       victim->live.bytes * pack->file_bytes)
			victim = pack;
	}
	return failed ? failed : victim;
}

/* On a tight disk, one pack at a time is copied, and into the spare if it fits. */
static bool find_room(struct packs *packs, const struct pack *pack)
{
	const uint64_t free_bytes = disk_free_bytes(packs->set->dir_fd);
	const uint64_t bytes = pack->live.bytes;

	if (bytes == 0 || free_bytes > 2 * bytes + packs->reserve_bytes)
		return true;
	if (is_freeing(packs) && !pack->failed)
		return false;
	if (packspare_bytes(packs->set->dir_fd) >= bytes)
		return start_pack(packs, true) == RFS_ERR_OK;
	return free_bytes > bytes || pack->failed;
}

static bool begin_compaction(struct packs *packs)
{
	packs_flush(packs);
	struct pack *pack = pick_victim(packs);

	if (!pack || !find_room(packs, pack))
		return false;
	seal(packs, pack);
	struct pack_place *places = packset_places(packs->set, pack);

	if (!places)
		return false;
	packindex_sort_by_offset(places, pack->live.records);
	packs->compaction = (struct compaction){
		.pack = pack, .places = places, .count = pack->live.records};
	return true;
}

/* Its sound blocks may be the last ones, so it stays until it is replaced (E14).
 * A pack whose sync has failed must go: then its remains move. */
static enum rfs_err keep_damaged(struct packs *packs,
				 const struct pack_place *place, uint8_t *image)
{
	const struct pack *pack = packs->compaction.pack;
	uint32_t bad_count = 0;

	doubt(packs, place->id);
	if (!pack->failed)
		return RFS_ERR_OK;
	(void)sectors_read_remains(pack->fd, image, RECORD_HEAD_BYTES + place->bytes,
				   place->offset, &bad_count);
	return append_image(packs, place->id, image, place->bytes);
}

/* Copy the record out if it is still the live one of its id. After an error it
 * stays where it is. */
static enum rfs_err move_record(struct packs *packs, uint64_t id)
{
	struct pack *pack = packs->compaction.pack;
	const struct pack_place place = packset_find(packs->set, id);

	if (place.bytes == 0 || place.pack != pack->number) {
		packset_delete_older(packs->set, id, place.pack);
		return RFS_ERR_OK;
	}
	enum rfs_err err = packset_open(packs->set, pack, false);

	if (err != RFS_ERR_OK)
		return err;
	uint8_t *image = calloc(1, packrecord_bytes(place.bytes));

	if (!image)
		return RFS_ERR_NOMEM;
	if (read_record(packs, &place, false, image) == RFS_ERR_OK) {
		err = append_image(packs, id, image, place.bytes);
	} else if (place.offset < pack->durable_bytes) {
		err = keep_damaged(packs, &place, image);
	} else {
		/* It was never synced, so the log or a peer has it. The pack stays
		 * until a stored note has the doubt. */
		packset_delete_older(packs->set, id, pack->number + 1);
		doubt(packs, id);
		packs->has_lost = true;
	}
	free(image);
	return err;
}

bool packs_compact(struct packs *packs, uint64_t bytes_max)
{
	struct compaction *job = &packs->compaction;
	enum rfs_err err = RFS_ERR_OK;
	uint64_t copied = 0;

	if (!job->pack && !begin_compaction(packs))
		return false;
	struct pack *pack = job->pack;

	packs_flush(packs);
	while (!err && copied < bytes_max && job->next < job->count) {
		const struct pack_place *place = &job->places[job->next++];

		copied += MOVE_BYTES + place->bytes;
		err = move_record(packs, place->id);
	}
	if (!err && job->next < job->count && pack->live.records > 0) {
		if (pack->fd >= 0)
			posix_fadvise(pack->fd, job->places[job->next].offset,
				      (off_t)AHEAD_BYTES, POSIX_FADV_WILLNEED);
		return true;
	}
	pack->damaged_records = err ? 0 : pack->live.records;
	if (pack->live.records == 0)
		pack->fate = PACK_EMPTIED;
	end_compaction(packs);
	return pack->fate == PACK_EMPTIED;
}

/* To free one byte, compaction copies up to DEAD_SHARE - 1. */
uint64_t packs_take_debt_bytes(struct packs *packs)
{
	const uint64_t bytes = packs->put_bytes * (DEAD_SHARE - 1);

	packs->put_bytes = 0;
	return bytes;
}

void packs_usage(const struct packs *packs, struct packs_usage *usage)
{
	*usage = (struct packs_usage){.packs = packs->set->count,
				      .failed_syncs = packs->failed_syncs,
				      .bad_indexes = packs->set->rescans};
	for (size_t i = 0; i < packs->set->count; i++) {
		const struct pack *pack = packs->set->list[i];

		usage->records += pack->live.records;
		usage->records_in_memory += pack->table.used;
		usage->live_bytes += pack->live.data_bytes;
		usage->file_bytes += pack->file_bytes -
				     MIN(pack->hole_bytes, dead_bytes(pack));
	}
}

/* Packs are compacted until at most a fifth of them is dead. */
uint64_t packs_leaving_bytes(struct packs *packs)
{
	struct packs_usage usage;

	packs_usage(packs, &usage);
	const uint64_t staying = usage.live_bytes + usage.live_bytes / 4 +
				 usage.records * packrecord_bytes(0);

	return usage.file_bytes > staying ? usage.file_bytes - staying : 0;
}
