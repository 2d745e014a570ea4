/* Encodes struct meta, the one record with the state's counters and settings.
 * The record has a format version, and then the fields in order. */
#include "storaged/core/record/meta.h"

#include <string.h>

#include "storaged/core/record/inode.h"
#include "storaged/core/record/keys.h"

/* The record's format version if the cluster has ever kept a snapshot or
 * another past state. */
#define META_VERSION	    6u
#define META_VERSION_QUOTAS 3u /* the version while there are quotas */
#define META_VERSION_HOLDS  4u /* the version while there are delegations */
/* The version if an inode has ever had a flag in inode.traits, for example the
 * flag for an ACL. */
#define META_VERSION_TRAITS 5u
#define META_IMAGE_BYTES    (4 + 23 * 8)

/* Returns the size of a record of this format version, without the optional
 * fields. Below META_VERSION, each version is 8 bytes longer than the one
 * before. */
static size_t image_bytes(uint32_t version)
{
	return version == META_VERSION ? META_IMAGE_BYTES
				       : 4 + (10 + (size_t)version) * 8;
}

static void read_history(struct reader *r, struct meta_history *history)
{
	history->last_tag = reader_u64le(r);
	history->moment_count = reader_u64le(r);
	history->snapshot_count = reader_u64le(r);
	history->kept_bytes = reader_u64le(r);
	history->window_ns = (int64_t)reader_u64le(r);
	history->step_ns = (int64_t)reader_u64le(r);
	history->since_ns = (int64_t)reader_u64le(r);
	history->due_ns = (int64_t)reader_u64le(r);
}

static void write_history(struct writer *w, const struct meta_history *history)
{
	writer_u64le(w, history->last_tag);
	writer_u64le(w, history->moment_count);
	writer_u64le(w, history->snapshot_count);
	writer_u64le(w, history->kept_bytes);
	writer_u64le(w, (uint64_t)history->window_ns);
	writer_u64le(w, (uint64_t)history->step_ns);
	writer_u64le(w, (uint64_t)history->since_ns);
	writer_u64le(w, (uint64_t)history->due_ns);
}

/* The flags below announce optional fields of the record. They share a word
 * with the version, so a release that does not know a flag sees a newer
 * version.
 *
 * Users see the log's time plus an offset. With META_SHIFTED, the first two
 * optional fields are that offset and the value that it moves towards.
 */
#define META_SHIFTED	   (1u << 16)
#define META_SHIFTED_BYTES 16u

/* This flag stores meta.bounded. If it is set, the field recounted_below comes
 * next in the record. */
#define META_BOUNDED	   (1u << 17)
#define META_BOUNDED_BYTES 8u

/* Users see the log's time plus an offset. With this flag, the record next has
 * the linear function by which that offset changes (SHIFTLINE_BYTES). */
#define META_STEERED (1u << 18)

/* With this flag, history.era_ns and .due_time_ns come next. */
#define META_DATED	 (1u << 19)
#define META_DATED_BYTES 16u

/* This flag stores meta.has_catalog. It adds no field to the record. */
#define META_CATALOG (1u << 20)

/* This flag stores meta.keeps_quotas. It adds no field to the record. */
#define META_KEEPS_QUOTAS (1u << 21)

/* With this flag, history.default_until_ns and .record_bytes come next. */
#define META_DEFAULT	   (1u << 22)
#define META_DEFAULT_BYTES 16u

/* With this flag, history.limit_bytes and the fields after it come next. */
#define META_PINS	(1u << 23)
#define META_PINS_BYTES 40u

static bool has_pins_part(const struct meta_history *history)
{
	return history->limit_bytes || history->pinned_from_ns ||
	       history->shortened.time_ns;
}

static void read_pins_part(struct reader *r, struct meta_history *history)
{
	history->limit_bytes = reader_u64le(r);
	history->pinned_from_ns = (int64_t)reader_u64le(r);
	history->pinned_until_ns = (int64_t)reader_u64le(r);
	history->shortened.time_ns = (int64_t)reader_u64le(r);
	history->shortened.cause = reader_u32le(r);
	history->shortened.node = reader_u32le(r);
}

static void write_pins_part(struct writer *w,
			    const struct meta_history *history)
{
	writer_u64le(w, history->limit_bytes);
	writer_u64le(w, (uint64_t)history->pinned_from_ns);
	writer_u64le(w, (uint64_t)history->pinned_until_ns);
	writer_u64le(w, (uint64_t)history->shortened.time_ns);
	writer_u32le(w, history->shortened.cause);
	writer_u32le(w, history->shortened.node);
}

enum rfs_err meta_image(struct kv *kv, struct bytes *image)
{
	struct key key;

	return kv_get(kv, key_alone(&key, KEY_META), image);
}

enum rfs_err meta_load(struct kv *kv, struct meta *meta)
{
	struct bytes image;
	enum rfs_err err = meta_image(kv, &image);

	if (err) {
		memset(meta, 0, sizeof(*meta));
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	}
	err = meta_decode(image, meta);
	return err == RFS_ERR_CORRUPT ? kv_corrupt(kv) : err;
}

enum rfs_err meta_decode(struct bytes value, struct meta *meta)
{
	struct reader r;
	uint32_t version;

	memset(meta, 0, sizeof(*meta));
	reader_init(&r, value.data, value.bytes);
	version = reader_u32le(&r);
	meta->has_catalog = version & META_CATALOG;
	meta->keeps_quotas = version & META_KEEPS_QUOTAS;
	version &= ~(META_CATALOG | META_KEEPS_QUOTAS);
	if (version & META_SHIFTED) {
		version &= ~META_SHIFTED;
		value.bytes -= META_SHIFTED_BYTES;
		meta->filetime.shift_ns = (int64_t)reader_u64le(&r);
		meta->filetime.target_ns = (int64_t)reader_u64le(&r);
	}
	if (version & META_BOUNDED) {
		version &= ~META_BOUNDED;
		value.bytes -= META_BOUNDED_BYTES;
		meta->bounded = true;
		meta->recounted_below = reader_u64le(&r);
	}
	if (version & META_STEERED) {
		version &= ~META_STEERED;
		value.bytes -= SHIFTLINE_BYTES;
		if (!shiftline_read(&r, &meta->filetime.line))
			return RFS_ERR_CORRUPT;
	}
	if (version & META_DATED) {
		version &= ~META_DATED;
		value.bytes -= META_DATED_BYTES;
		meta->history.era_ns = (int64_t)reader_u64le(&r);
		meta->history.due_time_ns = (int64_t)reader_u64le(&r);
	}
	if (version & META_DEFAULT) {
		version &= ~META_DEFAULT;
		value.bytes -= META_DEFAULT_BYTES;
		meta->history.default_until_ns = (int64_t)reader_u64le(&r);
		meta->history.record_bytes = reader_u64le(&r);
	}
	if (version & META_PINS) {
		version &= ~META_PINS;
		value.bytes -= META_PINS_BYTES;
		read_pins_part(&r, &meta->history);
	}
	if (version > META_VERSION)
		return RFS_ERR_VERSION;
	if (version == 0 || value.bytes != image_bytes(version))
		return RFS_ERR_CORRUPT;
	meta->applied_index = reader_u64le(&r);
	meta->term = reader_u64le(&r);
	meta->epoch = reader_u64le(&r);
	meta->ts_ns = (int64_t)reader_u64le(&r);
	if (meta->filetime.line.serial)
		meta->filetime.ts_ns = meta->ts_ns;
	meta->next_ino = reader_u64le(&r);
	meta->next_chunk = reader_u64le(&r);
	meta->inode_count = reader_u64le(&r);
	meta->chunk_count = reader_u64le(&r);
	meta->chunk_bytes = reader_u64le(&r);
	meta->session_count = reader_u64le(&r);
	meta->trash_count = reader_u64le(&r);
	if (version >= 2)
		meta->stale_below = reader_u64le(&r);
	if (version >= META_VERSION_QUOTAS)
		meta->quota_count = reader_u64le(&r);
	if (version >= META_VERSION_HOLDS)
		meta->hold_count = reader_u64le(&r);
	if (version >= META_VERSION_TRAITS)
		meta->traits = reader_u64le(&r);
	if (version >= META_VERSION)
		read_history(&r, &meta->history);
	if (meta->traits & ~(uint64_t)INODE_TRAITS_ALL)
		return RFS_ERR_VERSION;
	return RFS_ERR_OK;
}

/* Returns the oldest version that can hold this record. So the same log gives
 * the same record in every release. */
static uint32_t version_for(const struct meta *meta)
{
	if (meta->history.last_tag)
		return META_VERSION;
	if (meta->traits)
		return META_VERSION_TRAITS;
	if (meta->hold_count)
		return META_VERSION_HOLDS;
	return meta->quota_count ? META_VERSION_QUOTAS
				 : META_VERSION_QUOTAS - 1;
}

void meta_save(struct kv *kv, const struct meta *meta)
{
	uint8_t image[META_IMAGE_BYTES + META_SHIFTED_BYTES +
		      META_BOUNDED_BYTES + SHIFTLINE_BYTES + META_DATED_BYTES +
		      META_DEFAULT_BYTES + META_PINS_BYTES];
	struct key key;
	struct writer w;

	const uint32_t version = version_for(meta);
	const bool shifted =
		meta->filetime.shift_ns || meta->filetime.target_ns;

	writer_init(&w, image, sizeof(image));
	writer_u32le(
		&w,
		version | (shifted ? META_SHIFTED : 0) |
			(meta->filetime.line.serial ? META_STEERED : 0) |
			(meta->history.era_ns ? META_DATED : 0) |
			(meta->history.default_until_ns ? META_DEFAULT : 0) |
			(has_pins_part(&meta->history) ? META_PINS : 0) |
			(meta->has_catalog ? META_CATALOG : 0) |
			(meta->keeps_quotas ? META_KEEPS_QUOTAS : 0) |
			(meta->bounded ? META_BOUNDED : 0));
	if (shifted) {
		writer_u64le(&w, (uint64_t)meta->filetime.shift_ns);
		writer_u64le(&w, (uint64_t)meta->filetime.target_ns);
	}
	if (meta->bounded)
		writer_u64le(&w, meta->recounted_below);
	if (meta->filetime.line.serial)
		shiftline_write(&w, &meta->filetime.line);
	if (meta->history.era_ns) {
		writer_u64le(&w, (uint64_t)meta->history.era_ns);
		writer_u64le(&w, (uint64_t)meta->history.due_time_ns);
	}
	if (meta->history.default_until_ns) {
		writer_u64le(&w, (uint64_t)meta->history.default_until_ns);
		writer_u64le(&w, meta->history.record_bytes);
	}
	if (has_pins_part(&meta->history))
		write_pins_part(&w, &meta->history);
	writer_u64le(&w, meta->applied_index);
	writer_u64le(&w, meta->term);
	writer_u64le(&w, meta->epoch);
	writer_u64le(&w, (uint64_t)meta->ts_ns);
	writer_u64le(&w, meta->next_ino);
	writer_u64le(&w, meta->next_chunk);
	writer_u64le(&w, meta->inode_count);
	writer_u64le(&w, meta->chunk_count);
	writer_u64le(&w, meta->chunk_bytes);
	writer_u64le(&w, meta->session_count);
	writer_u64le(&w, meta->trash_count);
	writer_u64le(&w, meta->stale_below);
	if (version >= META_VERSION_QUOTAS)
		writer_u64le(&w, meta->quota_count);
	if (version >= META_VERSION_HOLDS)
		writer_u64le(&w, meta->hold_count);
	if (version >= META_VERSION_TRAITS)
		writer_u64le(&w, meta->traits);
	if (version >= META_VERSION)
		write_history(&w, &meta->history);
	kv_put(kv, key_alone(&key, KEY_META),
	       (struct bytes){image, writer_bytes(&w)});
}
