/* Directory entries. Each has two records: one keyed by its name, and one keyed
 * by its cookie, which is its position in listings. */
#include "storaged/core/record/dirent.h"

#include "storaged/core/record/keys.h"
#include "storaged/core/query.h"

#define NAME_IMAGE_BYTES  20u
#define COOKIE_HEAD_BYTES 12u

enum rfs_err dirent_find(struct kv *kv, uint64_t parent, struct bytes name,
			 struct dirent_place *place)
{
	struct key key;
	struct bytes value;
	struct reader r;
	enum rfs_err err;

	err = kv_get(kv, key_named(&key, KEY_NAME, parent, name), &value);
	if (err)
		return err;
	if (value.bytes != NAME_IMAGE_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	place->ino = reader_u64le(&r);
	place->cookie = reader_u64le(&r);
	place->type = reader_u32le(&r);
	return RFS_ERR_OK;
}

enum rfs_err dirent_decode(struct kv *kv, struct bytes value,
			   struct dirent_place *place, struct bytes *name)
{
	struct reader r;

	reader_init(&r, value.data, value.bytes);
	place->ino = reader_u64le(&r);
	place->type = reader_u32le(&r);
	if (r.bad || reader_left(&r) == 0)
		return kv_corrupt(kv);
	*name = (struct bytes){r.at, reader_left(&r)};
	return RFS_ERR_OK;
}

bool dirent_scan(struct kv *kv, struct dirent_scan *scan,
		 bool (*take)(void *ctx, uint64_t dir, struct bytes name,
			      uint64_t ino),
		 void *ctx)
{
	struct bytes found, value, name;
	struct dirent_place place;
	struct key key;

	for (enum rfs_err err = kv_seek(
		     kv, key_pair(&key, KEY_COOKIE, scan->dir, scan->cookie),
		     &found, &value);
	     !err &&
	     key_is_any_pair(found, KEY_COOKIE, &scan->dir, &scan->cookie) &&
	     (scan->only_dir == 0 || scan->dir == scan->only_dir) &&
	     !dirent_decode(kv, value, &place, &name);
	     err = kv_next(kv, &found, &value))
		if (!take(ctx, scan->dir, name, place.ino))
			return false;
	return true;
}

void dirent_point(struct apply *a, uint64_t parent, struct bytes name,
		  const struct dirent_place *place, const struct inode *inode)
{
	uint8_t image[COOKIE_HEAD_BYTES + INODE_NAME_MAX];
	uint32_t type = inode->mode & INODE_TYPE_MASK;
	struct key key;
	struct writer w;

	apply_renamed(a, parent, name);
	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, inode->ino);
	writer_u64le(&w, place->cookie);
	writer_u32le(&w, type);
	kv_put(a->kv, key_named(&key, KEY_NAME, parent, name),
	       (struct bytes){image, writer_bytes(&w)});

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, inode->ino);
	writer_u32le(&w, type);
	writer_put(&w, name.data, name.bytes);
	kv_put(a->kv, key_pair(&key, KEY_COOKIE, parent, place->cookie),
	       (struct bytes){image, writer_bytes(&w)});
}

/* The new name's cookie (its position in listings) consists of the log index
 * and the command's number in its batch. One command adds at most one name to a
 * directory, so no other name there ever had this cookie. */
void dirent_add(struct apply *a, uint64_t parent, struct bytes name,
		const struct inode *inode)
{
	const struct dirent_place place = {
		.cookie = (a->index + QUERY_COOKIE_FIRST) |
			  (uint64_t)a->part << MACHINE_PART_SHIFT,
	};

	dirent_point(a, parent, name, &place, inode);
}

void dirent_remove(struct apply *a, uint64_t parent, struct bytes name,
		   const struct dirent_place *place)
{
	struct key key;

	apply_renamed(a, parent, name);
	kv_del(a->kv, key_named(&key, KEY_NAME, parent, name));
	kv_del(a->kv, key_pair(&key, KEY_COOKIE, parent, place->cookie));
}
