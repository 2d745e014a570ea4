/* Quota records, and the accounting that keeps their usage exact. */
#include "storaged/core/record/quota_usage.h"

#include <string.h>
#include <sys/param.h>

#include "storaged/core/record/keys.h"

#define LEDGER_IMAGE_BYTES (6 * 8)
/* The stored size of the three leaving_ fields of struct quota_usage. They
 * follow the fixed part of the record. They are left out if leaving_bytes and
 * leaving_files are 0, and no `reserved` fields are stored after them. */
#define LEAVING_BYTES (3 * 8)
/* Size of the `reserved` fields. They are stored last, and only while they are
 * in use. */
#define RESERVED_BYTES (4 * 8)
#define RECORD_BYTES   (LEDGER_IMAGE_BYTES + LEAVING_BYTES + RESERVED_BYTES)

static enum rfs_err decode(struct kv *kv, enum quota_usage_kind kind,
			   uint64_t number, struct bytes value,
			   struct quota_usage *ledger)
{
	struct reader r;

	if (value.bytes != LEDGER_IMAGE_BYTES &&
	    value.bytes != LEDGER_IMAGE_BYTES + LEAVING_BYTES &&
	    value.bytes != RECORD_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	*ledger = (struct quota_usage){.kind = kind, .number = number};
	ledger->ino = reader_u64le(&r);
	ledger->bytes_max = reader_u64le(&r);
	ledger->files_max = reader_u64le(&r);
	ledger->bytes = reader_u64le(&r);
	ledger->files = reader_u64le(&r);
	ledger->uncounted = reader_u64le(&r);
	if (reader_left(&r) > 0) {
		ledger->leaving_bytes = reader_u64le(&r);
		ledger->leaving_files = reader_u64le(&r);
		ledger->leaving_ts_ns = (int64_t)reader_u64le(&r);
	}
	if (reader_left(&r) > 0) {
		ledger->reserved.bytes = reader_u64le(&r);
		ledger->reserved.files = reader_u64le(&r);
		ledger->reserved.hold_count = reader_u64le(&r);
		ledger->reserved.closed_until_ts_ns = (int64_t)reader_u64le(&r);
	}
	return RFS_ERR_OK;
}

enum rfs_err quota_usage_load(struct kv *kv, enum quota_usage_kind kind,
			      uint64_t number, struct quota_usage *ledger)
{
	struct key key;
	struct bytes value;
	enum rfs_err err =
		kv_get(kv, key_pair(&key, KEY_QUOTA, kind, number), &value);

	return err ? err : decode(kv, kind, number, value, ledger);
}

void quota_usage_save(struct kv *kv, const struct quota_usage *ledger)
{
	const struct quota_usage_reserved *reserved = &ledger->reserved;
	const bool reserves =
		reserved->hold_count > 0 || reserved->closed_until_ts_ns != 0;
	uint8_t image[RECORD_BYTES];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, ledger->ino);
	writer_u64le(&w, ledger->bytes_max);
	writer_u64le(&w, ledger->files_max);
	writer_u64le(&w, ledger->bytes);
	writer_u64le(&w, ledger->files);
	writer_u64le(&w, ledger->uncounted);
	if (ledger->leaving_bytes || ledger->leaving_files || reserves) {
		writer_u64le(&w, ledger->leaving_bytes);
		writer_u64le(&w, ledger->leaving_files);
		writer_u64le(&w, (uint64_t)ledger->leaving_ts_ns);
	}
	if (reserves) {
		writer_u64le(&w, reserved->bytes);
		writer_u64le(&w, reserved->files);
		writer_u64le(&w, reserved->hold_count);
		writer_u64le(&w, (uint64_t)reserved->closed_until_ts_ns);
	}
	kv_put(kv, key_pair(&key, KEY_QUOTA, ledger->kind, ledger->number),
	       (struct bytes){image, writer_bytes(&w)});
}

void quota_usage_erase(struct kv *kv, const struct quota_usage *ledger)
{
	struct key key;

	kv_del(kv, key_pair(&key, KEY_QUOTA, ledger->kind, ledger->number));
}

enum rfs_err quota_usage_seek(struct kv *kv, enum quota_usage_kind kind,
			      uint64_t number, struct quota_usage *ledger)
{
	struct key key;
	struct bytes found, value;
	enum rfs_err err = kv_seek(kv, key_pair(&key, KEY_QUOTA, kind, number),
				   &found, &value);

	if (err)
		return err;
	if (!key_is_pair(found, KEY_QUOTA, kind, &number))
		return RFS_ERR_NOENT;
	return decode(kv, kind, number, value, ledger);
}

bool quota_usage_is_counting(const struct quota_usage *ledger)
{
	return ledger->uncounted !=
	       (ledger->kind == QUOTA_USAGE_USER ? UINT64_MAX : 0);
}

enum rfs_err quota_usage_of(struct kv *kv, const struct inode *inode,
			    struct quota_usage *ledger)
{
	if (inode->quota == 0)
		return RFS_ERR_NOENT;
	return quota_usage_load(kv, QUOTA_USAGE_DIR, inode->quota, ledger);
}

uint64_t quota_usage_number(struct kv *kv, const struct inode *inode)
{
	struct quota_usage ledger;

	return quota_usage_of(kv, inode, &ledger) ? 0 : inode->quota;
}

/* ---- bookings -------------------------------------------------------- */

/* What one inode adds to the usage counters of a quota. */
struct weight {
	uint64_t files;
	uint64_t bytes;
	uint64_t leaving_files;
	uint64_t leaving_bytes;
};

static const struct weight nothing;

static struct weight weigh(const struct inode *inode, bool bounded)
{
	const struct inode_remap *remap = &inode->remap;
	struct weight weight = {.files = 1, .bytes = inode->allocated_bytes};

	if (!bounded)
		return weight;
	weight.bytes += inode->xattr_bytes;
	if (inode_is(inode, INODE_TYPE_SYMLINK))
		weight.bytes += inode->size_bytes;
	if (inode->nlink == 0 && inode->pins == 0) {
		weight.leaving_files = 1;
		weight.leaving_bytes = weight.bytes;
	} else if (remap->shift > 0) {
		weight.leaving_bytes = MIN(
			inode->allocated_bytes,
			MIN(remap->to - remap->from, (uint64_t)remap->shift));
	}
	return weight;
}

static struct weight booked(const struct apply *a, const struct inode *inode)
{
	return weigh(inode, inode->ino < a->meta.recounted_below);
}

uint64_t quota_usage_bytes(const struct meta *meta, const struct inode *inode)
{
	return weigh(inode, meta->bounded).bytes;
}

static void replace(const struct apply *a, struct quota_usage *ledger,
		    struct weight old, struct weight now)
{
	ledger->files += now.files - old.files;
	ledger->bytes += now.bytes - old.bytes;
	ledger->leaving_files += now.leaving_files - old.leaving_files;
	ledger->leaving_bytes += now.leaving_bytes - old.leaving_bytes;
	if (old.leaving_files || old.leaving_bytes || now.leaving_files ||
	    now.leaving_bytes)
		ledger->leaving_ts_ns = a->ts_ns;
}

void quota_usage_add(const struct apply *a, struct quota_usage *ledger,
		     const struct inode *inode)
{
	replace(a, ledger, nothing, booked(a, inode));
}

static void book(struct apply *a, enum quota_usage_kind kind, uint64_t number,
		 uint64_t ino, struct weight old, struct weight now)
{
	struct quota_usage ledger = {.files = 0};

	if (number == 0 || memcmp(&old, &now, sizeof(old)) == 0 ||
	    quota_usage_load(a->kv, kind, number, &ledger) != RFS_ERR_OK)
		return;
	if (kind == QUOTA_USAGE_USER && ino >= ledger.uncounted)
		return;
	replace(a, &ledger, old, now);
	quota_usage_save(a->kv, &ledger);
}

/* Replaces the inode's old usage with its new usage, in its directory quota and
 * in its owner's quota. */
static void book_inode(struct apply *a, const struct inode *inode,
		       struct weight old, struct weight now)
{
	book(a, QUOTA_USAGE_DIR, inode->quota, inode->ino, old, now);
	book(a, QUOTA_USAGE_USER, inode->uid, inode->ino, old, now);
}

/* Subtracts an inode's old usage from the quota `from`, and adds its new usage
 * to the quota `to`. The two may be the same quota. */
static void book_move(struct apply *a, enum quota_usage_kind kind, uint64_t ino,
		      uint64_t from, struct weight old, uint64_t to,
		      struct weight now)
{
	if (from == to) {
		book(a, kind, to, ino, old, now);
		return;
	}
	book(a, kind, from, ino, old, nothing);
	book(a, kind, to, ino, nothing, now);
}

void quota_usage_book_change(struct apply *a, const struct inode *inode)
{
	const struct weight now = booked(a, inode);
	struct inode before = {.ino = inode->ino};
	enum rfs_err err = inode_load(a->kv, inode->ino, &before);

	if (err == RFS_ERR_NOENT)
		book_inode(a, inode, nothing, now);
	if (err)
		return;
	const struct weight old = booked(a, &before);

	book_move(a, QUOTA_USAGE_DIR, inode->ino, before.quota, old,
		  inode->quota, now);
	book_move(a, QUOTA_USAGE_USER, inode->ino, before.uid, old, inode->uid,
		  now);
}

void quota_usage_book_end(struct apply *a, uint64_t ino)
{
	struct inode inode;

	if (inode_load(a->kv, ino, &inode) == RFS_ERR_OK)
		book_inode(a, &inode, booked(a, &inode), nothing);
}

void quota_usage_book_recount(struct apply *a, const struct inode *inode)
{
	book_inode(a, inode, weigh(inode, false), weigh(inode, true));
}

/* ---- limits ---------------------------------------------------------- */

static bool exceeds(uint64_t used, uint64_t more, uint64_t max)
{
	return more > 0 && max > 0 && (used > max || more > max - used);
}

/* Loads a quota into *ledger. A quota that does not exist is returned as one
 * without limits. */
static enum rfs_err load_limits(struct kv *kv, enum quota_usage_kind kind,
				uint64_t number, struct quota_usage *ledger)
{
	*ledger = (struct quota_usage){.kind = kind};
	const enum rfs_err err =
		number ? quota_usage_load(kv, kind, number, ledger)
		       : RFS_ERR_OK;

	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

static enum rfs_err fits(const struct quota_usage *ledger, uint64_t files,
			 uint64_t bytes)
{
	return exceeds(ledger->files, files, ledger->files_max) ||
			       exceeds(ledger->bytes, bytes, ledger->bytes_max)
		       ? RFS_ERR_DQUOT
		       : RFS_ERR_OK;
}

enum rfs_err quota_usage_room_soon(struct kv *kv, enum quota_usage_kind kind,
				   uint64_t number, uint64_t files,
				   uint64_t bytes, int64_t ts_ns)
{
	struct quota_usage ledger;
	const enum rfs_err err = load_limits(kv, kind, number, &ledger);

	if (ts_ns - ledger.leaving_ts_ns <= QUOTA_USAGE_PATIENCE_NS) {
		ledger.files -= ledger.leaving_files;
		ledger.bytes -= ledger.leaving_bytes;
	}
	return err ? err : fits(&ledger, files, bytes);
}

enum rfs_err quota_usage_room(struct kv *kv, enum quota_usage_kind kind,
			      uint64_t number, uint64_t files, uint64_t bytes)
{
	struct quota_usage ledger;
	const enum rfs_err err = load_limits(kv, kind, number, &ledger);

	ledger.files += ledger.reserved.files;
	ledger.bytes += ledger.reserved.bytes;
	return err ? err : fits(&ledger, files, bytes);
}

bool quota_usage_has_holds(struct kv *kv, enum quota_usage_kind kind,
			   uint64_t number)
{
	struct quota_usage ledger;

	return load_limits(kv, kind, number, &ledger) == RFS_ERR_OK &&
	       ledger.reserved.hold_count > 0;
}
