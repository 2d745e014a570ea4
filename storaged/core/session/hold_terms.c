/* Encodes and decodes the quota and extended attributes ("terms") of a
 * delegated inode, for the mount that has the delegation. */
#include "storaged/core/session/hold_terms.h"

#include <stdlib.h>

#include "storaged/core/auth/permissions.h"
#include "storaged/core/query.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/record/quota_usage.h"

#define HEAD_BYTES 17u
/* Each encoded extended attribute has two length fields, which together take
 * this many bytes. Its name has at least one byte. So the encoding needs at
 * most 1 + LENGTHS_BYTES bytes for each byte of names and values. */
#define LENGTHS_BYTES 5u

struct encoding {
	struct kv *kv;
	uint64_t dir;
	struct command_user user;
	struct writer w;
};

static bool put_xattr(void *ctx, struct bytes name)
{
	struct encoding *e = ctx;
	struct bytes value;

	if (permissions_hide_xattr(&e->user, name))
		return true;
	writer_u8(&e->w, (uint8_t)name.bytes);
	writer_put(&e->w, name.data, name.bytes);
	if (query_getxattr(e->kv, e->dir, name, &value) != RFS_ERR_OK) {
		kv_corrupt(e->kv);
		return false;
	}
	writer_u32le(&e->w, (uint32_t)value.bytes);
	writer_put(&e->w, value.data, value.bytes);
	return true;
}

enum rfs_err hold_terms_encode(struct kv *kv, uint64_t dir, bool for_root,
			       uint8_t **image, size_t *bytes)
{
	struct encoding e = {
		.kv = kv, .dir = dir, .user.uid = for_root ? 0 : UINT32_MAX};
	struct quota_usage ledger;
	struct inode inode;
	enum rfs_err err = inode_load(kv, dir, &inode);

	if (err)
		return err;
	const size_t size =
		HEAD_BYTES + (size_t)inode.xattr_bytes * (1 + LENGTHS_BYTES);
	uint8_t *made = malloc(size);

	if (made == NULL)
		return RFS_ERR_NOMEM;
	writer_init(&e.w, made, size);
	writer_u64le(&e.w, quota_usage_number(kv, &inode));
	writer_u8(&e.w, quota_usage_seek(kv, QUOTA_USAGE_USER, 0, &ledger) ==
				RFS_ERR_OK);
	writer_u32le(&e.w, (uint32_t)inode.traits);
	writer_u32le(&e.w, inode.xattr_bytes);
	err = query_listxattr(kv, dir, put_xattr, &e);
	if (!err)
		err = e.w.bad ? kv_corrupt(kv) : kv->failed;
	if (err) {
		free(made);
		return err;
	}
	*image = made;
	*bytes = writer_bytes(&e.w);
	return RFS_ERR_OK;
}

static struct bytes take(struct reader *r, size_t bytes)
{
	return (struct bytes){reader_take(r, bytes), bytes};
}

bool hold_terms_adopt(struct kv *kv, struct bytes image, struct inode *dir)
{
	struct reader r;
	struct key key;

	if (image.bytes == 0)
		return false;
	reader_init(&r, image.data, image.bytes);
	dir->quota = reader_u64le(&r);
	const bool has_user_quotas = reader_u8(&r);

	dir->traits = reader_u32le(&r);
	dir->xattr_bytes = reader_u32le(&r);
	while (!r.bad && reader_left(&r) > 0) {
		const struct bytes name = take(&r, reader_u8(&r));
		const struct bytes value = take(&r, reader_u32le(&r));

		if (!r.bad)
			kv_put(kv, key_named(&key, KEY_XATTR, dir->ino, name),
			       value);
	}
	if (r.bad)
		kv_corrupt(kv);
	return has_user_quotas;
}
