/* Keeps the list of packs, scans a pack that has no index, and looks ids up. */
#include "storaged/disk/packset.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packrecord.h"
#include "storaged/disk/packsync.h"

#define OPEN_FILES_MAX 128u

static const struct id_span no_ids = {UINT64_MAX, 0};

/* --- the list --- */

struct packset *packset_new(int dir_fd)
{
	struct packset *set = calloc(1, sizeof(*set));

	if (set)
		set->cache = indexfile_cache_new(dir_fd);
	if (!set || !set->cache) {
		free(set);
		close(dir_fd);
		return NULL;
	}
	set->dir_fd = dir_fd;
	return set;
}

void packset_free(struct packset *set)
{
	if (!set)
		return;
	while (set->count > 0)
		packset_remove(set, set->list[set->count - 1]);
	close(set->dir_fd);
	free(set->cache);
	free(set->list);
	free(set);
}

struct pack *packset_append(struct packset *set, uint32_t number)
{
	set->window = no_ids;
	if (set->count == set->capacity) {
		const size_t capacity = set->capacity * 2 + 64;
		struct pack **list = realloc(
			set->list, 2 * capacity * sizeof(struct pack *));

		if (!list)
			return NULL;
		set->list = list;
		set->candidates = list + capacity;
		set->capacity = capacity;
	}
	struct pack *pack = malloc(sizeof(*pack));

	if (!pack)
		return NULL;
	*pack = (struct pack){.number = number, .fd = -1, .ids = no_ids};
	set->list[set->count++] = pack;
	return pack;
}

static size_t position_of(const struct packset *set, uint32_t number)
{
	size_t low = 0, high = set->count;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (set->list[middle]->number < number)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void close_file(struct packset *set, struct pack *pack)
{
	if (pack->fd < 0)
		return;
	close(pack->fd);
	pack->fd = -1;
	set->open_files--;
}

void packset_remove(struct packset *set, struct pack *pack)
{
	const size_t at = position_of(set, pack->number);

	set->window = no_ids;
	set->count--;
	memmove(set->list + at, set->list + at + 1,
		(set->count - at) * sizeof(struct pack *));
	close_file(set, pack);
	indexfile_close(pack->index);
	packindex_fini(&pack->table);
	free(pack);
}

struct pack *packset_from(const struct packset *set, uint32_t number)
{
	const size_t at = position_of(set, number);

	return at < set->count ? set->list[at] : NULL;
}

struct pack *packset_last(const struct packset *set)
{
	return set->count > 0 ? set->list[set->count - 1] : NULL;
}

bool pack_is_durable(const struct pack *pack)
{
	return pack->durable_bytes >= pack->file_bytes;
}

/* Only an open descriptor is sure to hear of a write that failed: what is not
 * synced yet stays open. So does the last pack, which may be in use. */
static void close_coldest(struct packset *set)
{
	struct pack *coldest = NULL;

	for (size_t i = 0; i + 1 < set->count; i++) {
		struct pack *pack = set->list[i];

		if (pack->fd >= 0 && (pack->found || pack_is_durable(pack)) &&
		    (!coldest || pack->used_ticks < coldest->used_ticks))
			coldest = pack;
	}
	if (coldest)
		close_file(set, coldest);
}

enum rfs_err packset_open(struct packset *set, struct pack *pack, bool create)
{
	char name[32];

	pack->used_ticks = ++set->ticks;
	if (pack->fd >= 0)
		return RFS_ERR_OK;
	if (set->open_files >= OPEN_FILES_MAX)
		close_coldest(set);
	packsync_name(pack->number, name);
	pack->fd = openat(set->dir_fd, name,
			  O_RDWR | O_CLOEXEC | (create ? O_CREAT | O_EXCL : 0),
			  0600);
	if (pack->fd < 0) {
		log_errno("packs: open %s", name);
		return rfs_err_from_errno(errno);
	}
	set->open_files++;
	return RFS_ERR_OK;
}

enum rfs_err packset_measure(const struct packset *set, struct pack *pack)
{
	struct stat st;
	char name[32];

	packsync_name(pack->number, name);
	if (fstatat(set->dir_fd, name, &st, 0) != 0) {
		log_errno("packs: stat %s", name);
		return RFS_ERR_IO;
	}
	pack->file_bytes = (uint64_t)st.st_size;
	pack->hole_bytes = (uint64_t)MAX(st.st_size - st.st_blocks * 512, 0);
	pack->is_padded = st.st_blocks * 512 > st.st_size + st.st_blksize;
	return RFS_ERR_OK;
}

/* --- the index of one pack --- */

static enum rfs_err add_to_table(struct pack *pack,
				 const struct pack_place *place)
{
	const struct pack_place *old = packindex_find(&pack->table, place->id);
	const uint32_t old_bytes = old ? old->bytes : 0;
	const enum rfs_err err = packindex_set(&pack->table, place);

	if (err != RFS_ERR_OK)
		return err;
	if (old_bytes > 0)
		pack_counts_remove(&pack->live, old_bytes);
	pack_counts_add(&pack->live, place->bytes);
	pack->ids.first = MIN(pack->ids.first, place->id);
	pack->ids.last = MAX(pack->ids.last, place->id);
	return RFS_ERR_OK;
}

/* Replaces the index file by the table of `from`, if that is whole. */
static bool take_table(struct packset *set, struct pack *pack,
		       struct pack *from, enum rfs_err err)
{
	if (err != RFS_ERR_OK) {
		packindex_fini(&from->table);
		return false;
	}
	indexfile_close(pack->index);
	pack->index = NULL;
	pack->table = from->table;
	pack->live = from->live;
	pack->ids = from->ids;
	set->window = no_ids;
	return true;
}

bool packset_use_file(struct packset *set, struct pack *pack,
		      const struct pack_place *places, uint32_t count)
{
	struct indexfile *index = NULL;
	struct pack_counts written;
	enum rfs_err err = indexfile_open(set->cache, pack->number,
					  pack->file_bytes, &written, &index);

	CHECK(!pack->index);
	for (uint32_t i = 0; !err && pack->live.records < count && i < count;
	     i++)
		if (!packindex_find(&pack->table, places[i].id))
			err = indexfile_delete(index, i);
	if (err != RFS_ERR_OK) {
		indexfile_close(index);
		return false;
	}
	packindex_fini(&pack->table);
	pack->index = index;
	set->window = no_ids;
	return true;
}

/* --- the window --- */

/* As indexfile_may_have(). The last pack may get any id. */
static bool may_have(const struct packset *set, const struct pack *pack,
		     uint64_t id, struct id_span *span)
{
	*span = (struct id_span){0, UINT64_MAX};
	if (!pack->index && pack == packset_last(set))
		return true;
	if (id < pack->ids.first) {
		span->last = pack->ids.first - 1;
		return false;
	}
	if (id > pack->ids.last) {
		span->first = pack->ids.last + 1;
		return false;
	}
	*span = pack->ids;
	return !pack->index || indexfile_may_have(pack->index, id, span);
}

static void move_window(struct packset *set, uint64_t id)
{
	struct id_span *window = &set->window;
	struct id_span span;

	if (window->first <= id && id <= window->last)
		return;
	*window = (struct id_span){0, UINT64_MAX};
	set->candidate_count = 0;
	for (size_t i = set->count; i-- > 0;) {
		if (may_have(set, set->list[i], id, &span))
			set->candidates[set->candidate_count++] = set->list[i];
		window->first = MAX(window->first, span.first);
		window->last = MIN(window->last, span.last);
	}
}

/* --- scanning --- */

static bool is_damaged(const struct pack *pack, const struct pack_place *place)
{
	const size_t bytes = PACKRECORD_HEAD_BYTES + place->bytes;
	uint8_t *image = malloc(bytes);

	CHECK(image != NULL);
	const bool is_sound =
		!disk_read(pack->fd, image, bytes, place->offset) &&
		packrecord_is_sound(image, place->id, place->bytes);

	free(image);
	return !is_sound;
}

static bool may_have_record(const struct pack *pack, uint64_t id)
{
	struct pack_place found;
	uint32_t entry;

	if (id < pack->ids.first || id > pack->ids.last)
		return false;
	return pack->index ? indexfile_find(pack->index, id, &found, &entry) !=
				     RFS_ERR_NOENT
			   : packindex_find(&pack->table, id) != NULL;
}

static bool is_in_any(struct pack *const *packs, size_t count, uint64_t id)
{
	for (size_t i = 0; i < count; i++)
		if (may_have_record(packs[i], id))
			return true;
	return false;
}

/* A power cut may leave a head without its data: behind the last sync, where an
 * earlier release has freed a copy, or in a pack whose removal it has undone.
 * Such a record must not replace a sound one. Any other damaged record stays,
 * because a repair may need its sound blocks (E14). */
static bool is_torn_copy(struct packset *set, const struct pack *pack,
			 const struct pack *made,
			 const struct pack_place *place)
{
	if (place->offset >= pack->durable_bytes ||
	    packindex_find(&made->table, place->id))
		return is_damaged(pack, place);
	/* A lookup has found the index damaged, and still uses the window. */
	if (pack->index)
		return is_damaged(pack, place) &&
		       is_in_any(set->list, position_of(set, pack->number),
				 place->id);
	move_window(set, place->id);
	return is_in_any(set->candidates, set->candidate_count, place->id) &&
	       is_damaged(pack, place);
}

struct skipped {
	uint64_t bytes;
	bool were_durable;
};

static void skip(struct skipped *skipped, const struct pack *pack,
		 uint64_t from, uint64_t to)
{
	if (from == to)
		return;
	skipped->bytes += to - from;
	skipped->were_durable |= from < pack->durable_bytes;
}

/* Makes the table of a pack from its heads. */
static enum rfs_err scan(struct packset *set, struct pack *pack)
{
	enum rfs_err err = packset_open(set, pack, false);
	struct packrecord_reader reader = {.fd = pack->fd};
	struct pack made = {.ids = no_ids};
	struct skipped skipped = {0};
	struct packrecord_head head;
	uint64_t offset = 0, end = 0; /* of the last record that was taken */

	if (err != RFS_ERR_OK)
		return err;
	while (!err && !(err = packrecord_find(&reader, &offset,
					       pack->file_bytes, &head))) {
		const struct pack_place place = {head.id, pack->number,
						 (uint32_t)offset, head.bytes};

		pack->found_records += offset >= pack->durable_bytes;
		offset += packrecord_bytes(head.bytes);
		if (is_torn_copy(set, pack, &made, &place))
			continue;
		skip(&skipped, pack, end, place.offset);
		end = offset;
		err = add_to_table(&made, &place);
	}
	if (err == RFS_ERR_NOENT)
		err = RFS_ERR_OK;
	if (!take_table(set, pack, &made, err))
		return err;
	skip(&skipped, pack, end, pack->file_bytes);
	if (skipped.bytes > 0)
		log_warn("packs: %08" PRIx32 ".pack: %" PRIu64
			 " bytes are not valid records",
			 pack->number, skipped.bytes);
	if (skipped.were_durable)
		id_spans_add_all(&set->doubts);
	return RFS_ERR_OK;
}

/* False: the pack cannot be read either. It keeps the sound rest of its index,
 * and the peers supply the other records. */
static bool replace_index(struct packset *set, struct pack *pack)
{
	if (pack->is_unreadable)
		return false;
	log_warn("packs: the index of %08" PRIx32 ".pack is damaged; making it "
		 "again from the pack",
		 pack->number);
	set->rescans++;
	pack->is_unreadable = scan(set, pack) != RFS_ERR_OK;
	if (pack->is_unreadable)
		id_spans_add_all(&set->doubts);
	return !pack->is_unreadable;
}

static struct id_span ids_of(const struct indexfile *index)
{
	struct id_span ids = {0, UINT64_MAX}, gap;

	if (!indexfile_may_have(index, 0, &gap))
		ids.first = gap.last;
	if (!indexfile_may_have(index, UINT64_MAX, &gap))
		ids.last = gap.first;
	return ids;
}

enum rfs_err packset_load(struct packset *set, struct pack *pack)
{
	if (pack_is_durable(pack) &&
	    indexfile_open(set->cache, pack->number, pack->file_bytes,
			   &pack->live, &pack->index) == RFS_ERR_OK) {
		pack->ids = ids_of(pack->index);
		return RFS_ERR_OK;
	}
	const enum rfs_err err = scan(set, pack);

	if (err != RFS_ERR_OK)
		return err;
	struct pack_place *places = packset_places(set, pack);

	if (!places)
		return RFS_ERR_NOMEM;
	packindex_sort_by_offset(places, pack->live.records);
	for (uint32_t i = 0; i < pack->live.records; i++)
		packset_delete_older(set, places[i].id, pack->number);
	free(places);
	return RFS_ERR_OK;
}

/* --- records --- */

static bool find_in(struct packset *set, struct pack *pack, uint64_t id,
		    struct pack_place *place, uint32_t *entry)
{
	if (pack->live.records == 0)
		return false;
	if (pack->index) {
		const enum rfs_err err =
			indexfile_find(pack->index, id, place, entry);

		if (err != RFS_ERR_CORRUPT || !replace_index(set, pack))
			return err == RFS_ERR_OK;
	}
	const struct pack_place *found = packindex_find(&pack->table, id);

	if (found)
		*place = *found;
	return found != NULL;
}

struct pack_place packset_find(struct packset *set, uint64_t id)
{
	struct pack_place place;
	uint32_t entry;

	move_window(set, id);
	for (size_t i = 0; i < set->candidate_count; i++)
		if (find_in(set, set->candidates[i], id, &place, &entry))
			return place;
	return (struct pack_place){.bytes = 0};
}

static bool delete_in(struct packset *set, struct pack *pack, uint64_t id)
{
	struct pack_place place;
	uint32_t entry = 0;

	if (!find_in(set, pack, id, &place, &entry))
		return false;
	if (!pack->index)
		packindex_remove(&pack->table, id);
	else if (indexfile_delete(pack->index, entry) != RFS_ERR_OK)
		return false;
	pack_counts_remove(&pack->live, place.bytes);
	return true;
}

void packset_delete(struct packset *set, uint64_t id)
{
	move_window(set, id);
	for (size_t i = 0; i < set->candidate_count; i++)
		delete_in(set, set->candidates[i], id);
}

void packset_delete_older(struct packset *set, uint64_t id, uint32_t number)
{
	move_window(set, id);
	for (size_t i = 0; i < set->candidate_count; i++) {
		struct pack *pack = set->candidates[i];

		if (pack->number < number && delete_in(set, pack, id))
			pack->needed_sync = set->syncs_begun + 1;
	}
}

enum rfs_err packset_add(struct packset *set, const struct pack_place *place)
{
	struct pack *pack = packset_last(set);

	CHECK(pack && pack->number == place->pack && !pack->index);
	const enum rfs_err err = add_to_table(pack, place);

	if (err == RFS_ERR_OK)
		packset_delete_older(set, place->id, pack->number);
	return err;
}

static enum rfs_err list_places(struct pack *pack, struct pack_place **out)
{
	struct pack_place *places =
		calloc(pack->live.records + 1, sizeof(*places));
	enum rfs_err err = RFS_ERR_OK;
	size_t count = 0;

	if (!places)
		return RFS_ERR_NOMEM;
	if (pack->index && pack->live.records > 0)
		err = indexfile_list(pack->index, places, pack->live.records);
	for (size_t i = 0; i < pack->table.slot_count; i++)
		if (pack->table.slots[i].bytes > 0)
			places[count++] = pack->table.slots[i];
	if (err == RFS_ERR_OK)
		*out = places;
	else
		free(places);
	return err;
}

struct pack_place *packset_places(struct packset *set, struct pack *pack)
{
	struct pack_place *places = NULL;

	if (list_places(pack, &places) == RFS_ERR_CORRUPT &&
	    replace_index(set, pack))
		list_places(pack, &places);
	return places;
}
