/* Encodes, loads and saves inodes. The value of a record has a fixed
 * little-endian layout, and its key has the inode number. */
#include "storaged/core/record/inode.h"

#include "storaged/core/record/keys.h"

/* Size of the optional field inode.quota at the end of a record. It is stored
 * only if inode.quota or inode.remap is set. */
#define QUOTA_BYTES 8u
/* Size of the optional field inode.remap. If that field is set, it is stored
 * after inode.quota. */
#define REMAP_BYTES  24u
#define RECORD_BYTES (INODE_IMAGE_BYTES + QUOTA_BYTES + REMAP_BYTES)
#define TRAITS_SHIFT 16u
#define MODE_MASK    ((1u << TRAITS_SHIFT) - 1)

void inode_write(struct writer *w, const struct inode *inode)
{
	writer_u32le(w, inode->mode | (uint32_t)inode->traits << TRAITS_SHIFT);
	writer_u32le(w, inode->nlink);
	writer_u32le(w, inode->uid);
	writer_u32le(w, inode->gid);
	writer_u64le(w, inode->rdev);
	writer_u64le(w, inode->size_bytes);
	writer_u64le(w, inode->allocated_bytes);
	writer_u64le(w, (uint64_t)inode->atime_ns);
	writer_u64le(w, (uint64_t)inode->mtime_ns);
	writer_u64le(w, (uint64_t)inode->ctime_ns);
	writer_u64le(w, inode->version);
	writer_u64le(w, inode->parent);
	writer_u64le(w, inode->map);
	writer_u32le(w, inode->pins);
	writer_u32le(w, inode->xattr_bytes);
}

void inode_read(struct reader *r, uint64_t ino, struct inode *inode)
{
	const uint32_t mode = reader_u32le(r);

	inode->ino = ino;
	inode->mode = mode & MODE_MASK;
	inode->traits = mode >> TRAITS_SHIFT;
	inode->nlink = reader_u32le(r);
	inode->uid = reader_u32le(r);
	inode->gid = reader_u32le(r);
	inode->rdev = reader_u64le(r);
	inode->size_bytes = reader_u64le(r);
	inode->allocated_bytes = reader_u64le(r);
	inode->atime_ns = (int64_t)reader_u64le(r);
	inode->mtime_ns = (int64_t)reader_u64le(r);
	inode->ctime_ns = (int64_t)reader_u64le(r);
	inode->version = reader_u64le(r);
	inode->parent = reader_u64le(r);
	inode->map = reader_u64le(r);
	inode->pins = reader_u32le(r);
	inode->xattr_bytes = reader_u32le(r);
	inode->quota = 0;
	inode->remap = (struct inode_remap){.to = 0};
}

enum rfs_err inode_load(struct kv *kv, uint64_t ino, struct inode *inode)
{
	struct key key;
	struct bytes value;
	struct reader r;
	enum rfs_err err;

	err = kv_get(kv, key_number(&key, KEY_INODE, ino), &value);
	if (err)
		return err;
	if (value.bytes != INODE_IMAGE_BYTES &&
	    value.bytes != INODE_IMAGE_BYTES + QUOTA_BYTES &&
	    value.bytes != RECORD_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	inode_read(&r, ino, inode);
	if (reader_left(&r) > 0)
		inode->quota = reader_u64le(&r);
	if (reader_left(&r) > 0) {
		inode->remap.from = reader_u64le(&r);
		inode->remap.to = reader_u64le(&r);
		inode->remap.shift = (int64_t)reader_u64le(&r);
	}
	return RFS_ERR_OK;
}

void inode_save(struct kv *kv, const struct inode *inode)
{
	uint8_t image[RECORD_BYTES];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	inode_write(&w, inode);
	if (inode->quota || inode->remap.to)
		writer_u64le(&w, inode->quota);
	if (inode->remap.to) {
		writer_u64le(&w, inode->remap.from);
		writer_u64le(&w, inode->remap.to);
		writer_u64le(&w, (uint64_t)inode->remap.shift);
	}
	kv_put(kv, key_number(&key, KEY_INODE, inode->ino),
	       (struct bytes){image, writer_bytes(&w)});
}

void inode_erase(struct kv *kv, uint64_t ino)
{
	struct key key;

	kv_del(kv, key_number(&key, KEY_INODE, ino));
}

void inode_drop_privileges(struct inode *inode)
{
	if (!inode_is(inode, INODE_TYPE_REGULAR))
		return;
	inode->mode &= ~INODE_SETUID;
	if (inode->mode & INODE_GROUP_EXEC)
		inode->mode &= ~INODE_SETGID;
}
