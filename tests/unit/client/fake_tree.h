/* A small file tree that answers the requests of fake_server.h: enough of
 * storaged for paths, data and directories. It counts the requests, and can
 * refuse writes. */
#ifndef RAFTFS_TESTS_UNIT_CLIENT_FAKE_TREE_H
#define RAFTFS_TESTS_UNIT_CLIENT_FAKE_TREE_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/bytes.h"
#include "common/err.h"
#include "tests/unit/client/fake_server.h"

#define TREE_INODES 64
#define TREE_BYTES  (16u * 1024 * 1024)
#define TREE_STORED 256

struct tree_inode {
	uint64_t parent;
	char name[256];
	uint32_t mode; /* 0 in a free slot */
	uint8_t *data;
	uint64_t size;
	int64_t mtime_ns;
};

/* A deposit: file data that the client has sent ahead, for a later WRITE to
 * refer to. The client gets the deposit's number, counted from 1, as its
 * receipt. */
struct tree_stored {
	uint8_t *data;
	size_t bytes;
};

struct tree {
	struct tree_inode inode[TREE_INODES]; /* by number */
	DistributedFs__FileAttr attr;
	DistributedFs__DirEntry entry[TREE_INODES];
	DistributedFs__DirEntry *entries[TREE_INODES];
	_Atomic int writes;
	_Atomic int pins; /* number of OPENs minus RELEASEs */
	_Atomic int setattrs;
	_Atomic int requests;
	/* If set, writes with the flag may_wait get no answer. When the client
	 * then sends a request with awaits_streams, the server hangs up, so the
	 * client sends the writes again. */
	_Atomic bool holds_streams;
	_Atomic uint32_t held_count;
	_Atomic uint32_t refuse_writes; /* the error for writes, or 0 */
	/* The error for WRITE_RANGES, or 0. */
	_Atomic uint32_t refuse_ranges;
	/* WRITE_RANGES requests, also refused ones */
	_Atomic int range_writes;
	/* the mtime in the latest WRITE_RANGES */
	_Atomic int64_t stamp_ns;
	/* writes that began beyond the end of the file */
	_Atomic int holes;
	_Atomic uint64_t largest_write;
	_Atomic bool crossed_window;
	_Atomic bool hold_writes; /* writes block while this is set */
	/* If not 0, the length of each append should be a multiple of this. */
	_Atomic size_t record_bytes;
	/* appends whose length was no multiple of record_bytes */
	_Atomic int torn;
	struct tree_stored stored[TREE_STORED];
	uint16_t stored_count;
	/* If set, data that is sent ahead of its WRITE is refused, as for a
	 * user other than root. */
	_Atomic bool cannot_deposit;
	/* The number of coming writes that fail with NOT_STORED, as if the
	 * server had lost their data. It applies only to writes whose data was
	 * sent ahead. */
	_Atomic int forget_stored;
};

static inline void tree_init(struct tree *tree)
{
	memset(tree, 0, sizeof(*tree));
	tree->inode[1].mode = S_IFDIR | 0755;
}

static inline void tree_fini(struct tree *tree)
{
	for (int i = 0; i < TREE_INODES; i++)
		free(tree->inode[i].data);
	for (int i = 0; i < TREE_STORED; i++)
		free(tree->stored[i].data);
}

static inline uint64_t tree_find(struct tree *tree, uint64_t parent,
				 const char *name, size_t bytes)
{
	for (uint64_t i = 2; i < TREE_INODES; i++)
		if (tree->inode[i].mode != 0 &&
		    tree->inode[i].parent == parent &&
		    strlen(tree->inode[i].name) == bytes &&
		    memcmp(tree->inode[i].name, name, bytes) == 0)
			return i;
	return 0;
}

static inline uint64_t tree_add(struct tree *tree, uint64_t parent,
				const char *name, size_t bytes, uint32_t mode)
{
	for (uint64_t i = 2; i < TREE_INODES; i++) {
		if (tree->inode[i].mode != 0)
			continue;
		tree->inode[i].parent = parent;
		memcpy(tree->inode[i].name, name, bytes);
		tree->inode[i].name[bytes] = '\0';
		tree->inode[i].mode = mode;
		tree->inode[i].data = calloc(1, TREE_BYTES);
		return i;
	}
	abort();
}

static inline void tree_attr(struct tree *tree, uint64_t ino,
			     DistributedFs__FileReply *reply)
{
	distributed_fs__file_attr__init(&tree->attr);
	tree->attr.ino = ino;
	tree->attr.mode = tree->inode[ino].mode;
	tree->attr.nlink = 1;
	tree->attr.size = tree->inode[ino].size;
	tree->attr.mtime_ns = tree->inode[ino].mtime_ns;
	tree->attr.version = 1;
	reply->attr = &tree->attr;
}

static inline void tree_deposit(struct tree *tree,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	struct tree_stored *stored = &tree->stored[tree->stored_count];

	if (tree->cannot_deposit)
		reply->err = RFS_ERR_PERM;
	if (tree->cannot_deposit || request->data.len == 0)
		return;
	stored->bytes = request->data.len;
	stored->data = malloc(stored->bytes);
	memcpy(stored->data, request->data.data, stored->bytes);
	if (++tree->stored_count == TREE_STORED)
		abort();
	reply->data.data = (uint8_t *)&tree->stored_count;
	reply->data.len = sizeof(tree->stored_count);
}

static inline void tree_append_stored(struct tree *tree,
				      const DistributedFs__FileRequest *request,
				      DistributedFs__FileReply *reply)
{
	struct tree_inode *inode = &tree->inode[request->ino];
	const uint64_t before = inode->size;
	uint16_t receipt;

	tree->writes++;
	reply->err = tree->refuse_writes;
	if (tree->forget_stored > 0) {
		tree->forget_stored--;
		reply->err = RFS_ERR_NOT_STORED;
	}
	for (size_t i = 0; reply->err == 0 && i < request->data.len; i += 2) {
		memcpy(&receipt, request->data.data + i, 2);
		const struct tree_stored *stored = &tree->stored[receipt - 1];

		memcpy(inode->data + inode->size, stored->data, stored->bytes);
		inode->size += stored->bytes;
	}
	tree->torn += tree->record_bytes != 0 &&
		      (inode->size - before) % tree->record_bytes != 0;
}

static inline void tree_put(struct tree *tree, struct tree_inode *inode,
			    uint64_t offset, const uint8_t *data, size_t bytes)
{
	tree->holes += offset > inode->size;
	memcpy(inode->data + offset, data, bytes);
	if (offset + bytes > inode->size)
		inode->size = offset + bytes;
}

static inline void tree_write(struct tree *tree,
			      const DistributedFs__FileRequest *request,
			      DistributedFs__FileReply *reply)
{
	struct tree_inode *inode = &tree->inode[request->ino];
	uint64_t window = 1024 * 1024;
	uint64_t offset = request->offset;

	tree->writes++;
	while (tree->hold_writes)
		usleep(1000);
	if (request->data.len > tree->largest_write)
		tree->largest_write = request->data.len;
	if (request->flags & DISTRIBUTED_FS__WRITE_FLAG__WRITE_APPEND) {
		offset = inode->size;
		tree->torn += tree->record_bytes != 0 &&
			      request->data.len % tree->record_bytes != 0;
	} else if (offset / window !=
		   (offset + request->data.len - 1) / window) {
		tree->crossed_window = true;
	}
	reply->err = tree->refuse_writes;
	if (reply->err != 0)
		return;
	tree_put(tree, inode, offset, request->data.data, request->data.len);
	tree_attr(tree, request->ino, reply);
}

static inline void tree_write_ranges(struct tree *tree,
				     const DistributedFs__FileRequest *request,
				     DistributedFs__FileReply *reply)
{
	const uint8_t *data = request->data.data;
	struct reader r;

	tree->range_writes++;
	reply->err = tree->refuse_ranges;
	if (reply->err != 0)
		return;
	tree->stamp_ns = request->attr != NULL ? request->attr->mtime_ns : 0;
	if (request->ranges.len == 0) {
		tree_write(tree, request, reply);
		return;
	}
	tree->writes++;
	while (tree->hold_writes)
		usleep(1000);
	reply->err = tree->refuse_writes;
	if (reply->err != 0)
		return;
	reader_init(&r, request->ranges.data, request->ranges.len);
	while (reader_left(&r) > 0) {
		const uint64_t offset = reader_u64le(&r);
		const uint32_t bytes = reader_u32le(&r);

		tree_put(tree, &tree->inode[request->ino], offset, data, bytes);
		data += bytes;
	}
	tree_attr(tree, request->ino, reply);
}

static inline void tree_make(struct tree *tree,
			     const DistributedFs__FileRequest *request,
			     DistributedFs__FileReply *reply, uint32_t type)
{
	uint64_t ino = tree_find(tree, request->ino, (char *)request->name.data,
				 request->name.len);

	if (ino != 0 && request->op != DISTRIBUTED_FS__FILE_OP__OP_PUT) {
		reply->err = RFS_ERR_EXIST;
		return;
	}
	if (ino == 0)
		ino = tree_add(tree, request->ino, (char *)request->name.data,
			       request->name.len,
			       type | (request->mode & 07777));
	if (request->data.len > 0)
		memcpy(tree->inode[ino].data, request->data.data,
		       request->data.len);
	tree->inode[ino].size = request->data.len;
	if (request->attr != NULL)
		tree->inode[ino].mtime_ns = request->attr->mtime_ns;
	tree_attr(tree, ino, reply);
}

static inline void tree_list(struct tree *tree,
			     const DistributedFs__FileRequest *request,
			     DistributedFs__FileReply *reply)
{
	/* Two entries at a time, so that callers must ask again. */
	for (uint64_t i = request->cookie + 1;
	     i < TREE_INODES && reply->n_entries < 2; i++) {
		DistributedFs__DirEntry *entry = &tree->entry[reply->n_entries];

		if (tree->inode[i].mode == 0 ||
		    tree->inode[i].parent != request->ino)
			continue;
		distributed_fs__dir_entry__init(entry);
		entry->ino = i;
		entry->name = tree->inode[i].name;
		entry->mode = tree->inode[i].mode;
		entry->cookie = i;
		tree->entries[reply->n_entries++] = entry;
	}
	reply->entries = tree->entries;
}

static inline enum fake_verdict
tree_answer(void *ctx, const DistributedFs__FileRequest *request,
	    DistributedFs__FileReply *reply)
{
	struct tree *tree = ctx;
	uint64_t ino;

	tree->requests++;
	if (tree->holds_streams && request->may_wait) {
		tree->held_count++;
		return FAKE_SILENT;
	}
	if (tree->holds_streams &&
	    request->op == DISTRIBUTED_FS__FILE_OP__OP_ROOM) {
		reply->free_bytes = UINT32_MAX;
		return FAKE_ANSWER;
	}
	if (request->awaits_streams) {
		const bool has_held = tree->holds_streams;

		tree->holds_streams = false;
		return has_held ? FAKE_HANG_UP : FAKE_ANSWER;
	}
	switch (request->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION:
		reply->session = 9;
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_LOOKUP:
		ino = tree_find(tree, request->ino, (char *)request->name.data,
				request->name.len);
		if (ino == 0)
			reply->err = RFS_ERR_NOENT;
		else
			tree_attr(tree, ino, reply);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_GETATTR:
		tree_attr(tree, request->ino, reply);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_READLINK:
	case DISTRIBUTED_FS__FILE_OP__OP_READ:
		reply->data.data =
			tree->inode[request->ino].data + request->offset;
		reply->data.len = 0;
		if (request->offset < tree->inode[request->ino].size)
			reply->data.len = tree->inode[request->ino].size -
					  request->offset;
		if (request->op == DISTRIBUTED_FS__FILE_OP__OP_READ &&
		    reply->data.len > request->length)
			reply->data.len = request->length;
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_WRITE:
		if (request->flags & DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE)
			tree_deposit(tree, request, reply);
		else if (request->flags &
			 DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORED)
			tree_append_stored(tree, request, reply);
		else
			tree_write(tree, request, reply);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_WRITE_RANGES:
		tree_write_ranges(tree, request, reply);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_MKDIR:
		tree_make(tree, request, reply, S_IFDIR);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_SYMLINK:
		tree_make(tree, request, reply, S_IFLNK);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_PUT:
	case DISTRIBUTED_FS__FILE_OP__OP_CREATE:
		tree_make(tree, request, reply, S_IFREG);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_OPEN:
		tree->pins++;
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_RELEASE:
		tree->pins--;
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_SETATTR:
		if (request->flags &
		    DISTRIBUTED_FS__SETATTR_FLAG__SET_AFTER_WRITE) {
			if (tree->cannot_deposit) {
				reply->err = RFS_ERR_INVALID;
				break;
			}
			tree_write(tree, request, reply);
			if (reply->err != 0)
				break;
		}
		tree->setattrs++;
		if (request->attr_mask & DISTRIBUTED_FS__ATTR_MASK__ATTR_SIZE)
			tree->inode[request->ino].size = request->attr->size;
		if (request->attr_mask & DISTRIBUTED_FS__ATTR_MASK__ATTR_MODE)
			tree->inode[request->ino].mode =
				(tree->inode[request->ino].mode & S_IFMT) |
				request->attr->mode;
		if (request->attr_mask & DISTRIBUTED_FS__ATTR_MASK__ATTR_MTIME)
			tree->inode[request->ino].mtime_ns =
				request->attr->mtime_ns;
		tree_attr(tree, request->ino, reply);
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_READDIR:
		tree_list(tree, request, reply);
		break;
	default:
		break;
	}
	return FAKE_ANSWER;
}

#endif
