/* The formats of the data and the result of CLONE, which creates many copies of
 * files, or hard links, in one step. The request and the log command use the
 * same formats.
 *
 * The data is a sequence of items: u64 source, u64 directory, u8 length, name.
 * Each item creates that name in that directory. If the source is an inode of
 * an earlier tree, such as a snapshot (pastino.h), the name gets a new inode
 * that is a copy of it. Otherwise the name is a hard link to the source.
 */
#ifndef RAFTFS_COMMON_CLONE_LIST_H
#define RAFTFS_COMMON_CLONE_LIST_H

#include "common/bytes.h"

#define CLONE_LIST_ITEMS_MAX	  256u
#define CLONE_LIST_ITEM_MAX_BYTES (17u + UINT8_MAX)

/* In an item, the inode number CLONE_LIST_EARLIER + N stands for the inode that
 * the earlier item N of the same list has created. */
#define CLONE_LIST_EARLIER (UINT64_C(1) << 62)

struct clone_list_item {
	uint64_t source, dir;
	struct bytes name; /* borrowed */
};

struct clone_list_result {
	uint64_t first_ino; /* item N has made the inode first_ino + N */
	/* Items done, at least 1. The caller sends the remaining items
	 * again. */
	uint32_t count;
	/* The last inode was created without its content and its extended
	 * attributes. */
	bool is_last_bare;
};

static inline bool clone_list_is_earlier(uint64_t ino)
{
	return ino >> 62 == 1;
}

static inline void clone_list_put(struct writer *w,
				  const struct clone_list_item *item)
{
	writer_u64le(w, item->source);
	writer_u64le(w, item->dir);
	writer_u8(w, (uint8_t)item->name.bytes);
	writer_put(w, item->name.data, item->name.bytes);
}

/* Returns false if no whole item is left. */
static inline bool clone_list_next(struct reader *r,
				   struct clone_list_item *item)
{
	item->source = reader_u64le(r);
	item->dir = reader_u64le(r);
	item->name.bytes = reader_u8(r);
	item->name.data = reader_take(r, item->name.bytes);
	return !r->bad;
}

static inline uint64_t clone_list_pack(struct clone_list_result result)
{
	return result.first_ino << 10 | (uint64_t)result.count << 1 |
	       result.is_last_bare;
}

static inline struct clone_list_result clone_list_unpack(uint64_t value)
{
	return (struct clone_list_result){value >> 10, value >> 1 & 511,
					  value & 1};
}

#endif
