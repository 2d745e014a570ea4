/* A walk over the pages of an LMDB file that believes none of them. */
#include "storaged/store/lmdbscan.h"

#include <byteswap.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <lmdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"
#include "storaged/core/record/kv.h"
#include "storaged/store/disk.h"

#define META_MAGIC	 0xbeefc0deu
#define META_VERSION	 1u
#define PATCH_MAX 69 /* 0.9.70 and later are branches for development */
#define META_BYTES	 152u /* page head and struct MDB_meta */
#define PAGE_HEAD_BYTES	 16u
#define NODE_HEAD_BYTES	 8u
#define PAGE_BYTES_MAX	 (64u * 1024)
#define PAGE_BYTES_MIN 512u
#define DEPTH_MAX	 32u
#define GO_ON_EVERY	 256u /* pages */
#define NODE_BIGDATA	 1u   /* the value is on pages of its own */
#define FREE_KEY_BYTES	 8u
#define VALUE_BYTES_MAX	 (KV_VALUE_MAX_BYTES + TOTALS_CRC_BYTES)
#define FREE_VALUE_MAX	 (UINT32_C(1) << 30)

enum page_kind { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_OVERFLOW = 4, PAGE_META = 8 };

struct scan {
	int fd;
	const struct lmdbscan_version *version;
	const struct lmdbscan_tree *tree; /* the one being walked */
	uint8_t *used;			  /* one bit a page */
	uint8_t *levels;		  /* a page for each level of the tree */
	uint8_t *value;			  /* of a record on pages of its own */
	size_t value_bytes;
	uint64_t pages;
	uint64_t records;

	/* The last key, and the least that the next may be. */
	uint8_t last[KV_KEY_MAX_BYTES];
	size_t last_bytes;
	bool has_last;
	struct bytes floor;

	struct totals counted;
	struct totals stored;
	bool has_stored;

	lmdbscan_go_on *go_on;
	void *ctx;
};

/* --- little-endian fields at any place --- */

static uint16_t get16(const uint8_t *at)
{
	return (uint16_t)(at[0] | at[1] << 8);
}

static uint32_t get32(const uint8_t *at)
{
	return get16(at) | (uint32_t)get16(at + 2) << 16;
}

static uint64_t get64(const uint8_t *at)
{
	return get32(at) | (uint64_t)get32(at + 4) << 32;
}

/* --- formats --- */

enum rfs_err lmdbscan_knows_library(void)
{
	int major, minor, patch;

	mdb_version(&major, &minor, &patch);
	if (sizeof(size_t) != 8 || BYTE_ORDER != LITTLE_ENDIAN) {
		log_error("state: cannot check LMDB files on this machine: a "
			  "node needs a 64-bit, little-endian processor");
		return RFS_ERR_NOTSUP;
	}
	if (major == 0 && minor == 9 && patch <= PATCH_MAX)
		return RFS_ERR_OK;
	log_error("state: cannot check the files of LMDB %d.%d.%d: install a "
		  "release 0.9 of liblmdb, or a newer raftfs",
		  major, minor, patch);
	return RFS_ERR_NOTSUP;
}

/* The magic number and the version that follow the head of a page. */
static uint64_t read_signature(int fd, uint64_t offset)
{
	uint8_t bytes[8];

	return disk_read(fd, bytes, sizeof(bytes), offset) == RFS_ERR_OK
		       ? get64(bytes)
		       : 0;
}

/* Damage must be repaired and a sound file must be left alone, so one page is no
 * proof. Both meta pages must have the same unknown signature, or have it behind
 * a page head of another size, as other word sizes give. */
static bool is_foreign(int fd)
{
	for (uint32_t head = 8; head <= 2 * PAGE_HEAD_BYTES; head += 4) {
		const uint64_t found = read_signature(fd, head);
		const uint32_t magic = (uint32_t)found;

		if (magic != META_MAGIC && magic != bswap_32(META_MAGIC))
			continue;
		if (head == PAGE_HEAD_BYTES && magic == META_MAGIC && found >> 32 == META_VERSION)
			return false;
		for (uint32_t page = PAGE_BYTES_MIN; page <= PAGE_BYTES_MAX; page *= 2)
			if (read_signature(fd, page + head) == found)
				return true;
	}
	return false;
}

/* --- meta pages --- */

static struct lmdbscan_tree get_tree(const uint8_t *db)
{
	return (struct lmdbscan_tree){ .depth = get16(db + 6),
				       .records = get64(db + 32),
				       .root = get64(db + 40) };
}

/* A wrong flag would change how LMDB compares keys or reads leaves. */
static bool has_flags(const uint8_t *db, uint16_t flags)
{
	return (get16(db + 4) &
		(MDB_REVERSEKEY | MDB_DUPSORT | MDB_INTEGERKEY)) == flags;
}

static enum rfs_err read_meta(int fd, uint64_t offset,
			      struct lmdbscan_version *version)
{
	uint8_t page[META_BYTES];
	enum rfs_err err = disk_read(fd, page, sizeof(page), offset);
	const uint8_t *meta = page + PAGE_HEAD_BYTES;

	if (err != RFS_ERR_OK)
		return RFS_ERR_CORRUPT;
	*version = (struct lmdbscan_version){ .page_bytes = get32(meta + 24),
					      .free = get_tree(meta + 24),
					      .main = get_tree(meta + 72),
					      .last_page = get64(meta + 120),
					      .txnid = get64(meta + 128) };
	if (!(get16(page + 10) & PAGE_META) || get32(meta) != META_MAGIC ||
	    get32(meta + 4) != META_VERSION || version->page_bytes < PAGE_BYTES_MIN ||
	    version->page_bytes > PAGE_BYTES_MAX ||
	    !has_flags(meta + 24, MDB_INTEGERKEY) || !has_flags(meta + 72, 0) ||
	    version->free.depth > DEPTH_MAX || version->main.depth > DEPTH_MAX)
		return RFS_ERR_CORRUPT;
	return RFS_ERR_OK;
}

enum rfs_err lmdbscan_find(int fd, uint64_t txnid,
			   struct lmdbscan_version *version)
{
	struct lmdbscan_version other;
	enum rfs_err err = read_meta(fd, 0, version);

	if (err == RFS_ERR_OK)
		err = read_meta(fd, version->page_bytes, &other);
	if (err == RFS_ERR_CORRUPT && is_foreign(fd)) {
		log_error("state: a file was written by an unknown version of "
			  "LMDB, or with another word size or byte order: run "
			  "the node with the LMDB and machine type that wrote it");
		return RFS_ERR_NOTSUP;
	}
	if (err != RFS_ERR_OK) {
		log_error("state: meta page: %s", rfs_err_text(err));
		return err;
	}
	if (txnid ? other.txnid == txnid : other.txnid > version->txnid)
		*version = other;
	return txnid && version->txnid != txnid ? RFS_ERR_NOENT : RFS_ERR_OK;
}

/* --- pages --- */

static enum rfs_err bad(const struct scan *scan, uint64_t page,
			const char *what)
{
	log_error("state: page %" PRIu64 " of the %s tree: %s", page,
		  scan->tree == &scan->version->main ? "main" : "free", what);
	return RFS_ERR_CORRUPT;
}

/* Each page has one place. This also ends walks in circles. */
static bool take_page(struct scan *scan, uint64_t page)
{
	if (page < 2 || page > scan->version->last_page ||
	    scan->used[page / 8] & 1u << page % 8)
		return false;
	scan->used[page / 8] |= (uint8_t)(1u << page % 8);
	return true;
}

static enum rfs_err read_page(struct scan *scan, uint64_t page, uint8_t *image,
			      size_t bytes)
{
	enum rfs_err err =
		disk_read(scan->fd, image, bytes,
			  page * (uint64_t)scan->version->page_bytes);

	if (err == RFS_ERR_CORRUPT)
		return bad(scan, page, "is behind the end of the file");
	if (err != RFS_ERR_OK)
		return bad(scan, page, "cannot be read from the disk");
	if (get64(image) != page)
		return bad(scan, page, "has the number of another page");
	return err;
}

struct node {
	struct bytes key;
	const uint8_t *at;
	uint32_t bytes; /* of the value */
	uint16_t flags;
};

static uint32_t node_count(const uint8_t *page)
{
	return (get16(page + 12) - PAGE_HEAD_BYTES) / 2u;
}

static bool is_sound_head(const struct scan *scan, const uint8_t *page,
			  enum page_kind kind)
{
	uint32_t lower = get16(page + 12);
	uint32_t upper = get16(page + 14);

	return get16(page + 10) == kind && lower >= PAGE_HEAD_BYTES + 2 &&
	       lower <= upper && upper <= scan->version->page_bytes;
}

/* False: the node reaches beyond its page. */
static bool get_node(const struct scan *scan, const uint8_t *page, uint32_t i,
		     enum page_kind kind, struct node *node)
{
	uint32_t end = scan->version->page_bytes;
	uint32_t offset = get16(page + PAGE_HEAD_BYTES + (size_t)i * 2);

	if (offset < get16(page + 14) || offset + NODE_HEAD_BYTES > end)
		return false;
	node->at = page + offset;
	node->bytes = get32(node->at);
	node->flags = get16(node->at + 4);
	node->key = (struct bytes){ .data = node->at + NODE_HEAD_BYTES,
				    .bytes = get16(node->at + 6) };
	uint64_t inside = kind == PAGE_BRANCH		? 0
			  : node->flags & NODE_BIGDATA ? 8
							: node->bytes;
	return node->key.bytes <= KV_KEY_MAX_BYTES &&
	       offset + NODE_HEAD_BYTES + node->key.bytes + inside <= end;
}

/* --- records --- */

static int compare(const struct scan *scan, struct bytes a, struct bytes b)
{
	size_t least = a.bytes < b.bytes ? a.bytes : b.bytes;

	if (scan->tree == &scan->version->free) {
		uint64_t left = get64(a.data);
		uint64_t right = get64(b.data);

		return left < right ? -1 : left > right;
	}
	int order = least > 0 ? memcmp(a.data, b.data, least) : 0;
	return order ? order : a.bytes < b.bytes ? -1 : a.bytes > b.bytes;
}

static bool rises(struct scan *scan, struct bytes key)
{
	const struct bytes last = { scan->last, scan->last_bytes };

	return !scan->has_last || compare(scan, last, key) < 0;
}

static bool note_key(struct scan *scan, struct bytes key)
{
	if (!rises(scan, key) ||
	    (scan->floor.data && compare(scan, scan->floor, key) > 0))
		return false;
	memcpy(scan->last, key.data, key.bytes);
	scan->last_bytes = key.bytes;
	scan->has_last = true;
	scan->floor.data = NULL;
	return true;
}

/* A value that has pages of its own. */
static enum rfs_err load_value(struct scan *scan, const struct node *node,
			       struct bytes *value)
{
	uint64_t page = get64(node->key.data + node->key.bytes);
	uint64_t bytes = PAGE_HEAD_BYTES + (uint64_t)node->bytes;
	uint64_t pages = (bytes - 1) / scan->version->page_bytes + 1;

	if (node->bytes > (scan->tree == &scan->version->main ? VALUE_BYTES_MAX
							      : FREE_VALUE_MAX))
		return bad(scan, page, "a value is too long");
	for (uint64_t i = 0; i < pages; i++)
		if (!take_page(scan, page + i))
			return bad(scan, page + i, "is used twice");
	if (scan->value_bytes < bytes) {
		uint8_t *grown = realloc(scan->value, bytes);

		if (!grown)
			return RFS_ERR_NOMEM;
		scan->value = grown;
		scan->value_bytes = bytes;
	}
	enum rfs_err err = read_page(scan, page, scan->value, bytes);
	if (err != RFS_ERR_OK)
		return err;
	if (get16(scan->value + 10) != PAGE_OVERFLOW ||
	    get32(scan->value + 12) != pages)
		return bad(scan, page, "does not hold the value it should");
	*value = (struct bytes){ .data = scan->value + PAGE_HEAD_BYTES,
				 .bytes = node->bytes };
	return RFS_ERR_OK;
}

/* Pages that transaction `key` freed: a count, then their numbers. */
static enum rfs_err free_record(struct scan *scan, uint64_t page,
				struct bytes key, struct bytes value)
{
	if (key.bytes != FREE_KEY_BYTES || value.bytes < 8 ||
	    value.bytes % 8 != 0 || get64(value.data) != value.bytes / 8 - 1)
		return bad(scan, page, "a record is malformed");
	for (size_t at = 8; at < value.bytes; at += 8)
		if (!take_page(scan, get64(value.data + at)))
			return bad(scan, page, "frees a page that is in use");
	return RFS_ERR_OK;
}

static enum rfs_err main_record(struct scan *scan, uint64_t page,
				struct bytes key, struct bytes stored)
{
	struct bytes value;
	uint32_t crc;

	if (!totals_check(key, stored, &value, &crc))
		return bad(scan, page, "a record does not fit its checksum");
	if (!totals_is_key(key)) {
		totals_add(&scan->counted, crc);
		return RFS_ERR_OK;
	}
	scan->has_stored = totals_decode(value, &scan->stored);
	return scan->has_stored ? RFS_ERR_OK : RFS_ERR_VERSION;
}

static enum rfs_err walk_leaf(struct scan *scan, uint64_t page,
			      const uint8_t *image)
{
	bool is_main = scan->tree == &scan->version->main;
	uint32_t count = node_count(image);
	enum rfs_err err = RFS_ERR_OK;
	struct node node;

	for (uint32_t i = 0; err == RFS_ERR_OK && i < count; i++) {
		if (!get_node(scan, image, i, PAGE_LEAF, &node) ||
		    node.key.bytes < (is_main ? 1 : FREE_KEY_BYTES))
			return bad(scan, page, "a record is malformed");
		if (!note_key(scan, node.key))
			return bad(scan, page, "its keys are out of order");
		struct bytes value = { node.key.data + node.key.bytes,
				       node.bytes };
		if (node.flags & NODE_BIGDATA)
			err = load_value(scan, &node, &value);
		if (err == RFS_ERR_OK)
			err = is_main ? main_record(scan, page, node.key, value)
				      : free_record(scan, page, node.key, value);
		scan->records++;
	}
	return err;
}

static enum rfs_err walk(struct scan *scan, uint64_t page, uint32_t depth);

static enum rfs_err walk_branch(struct scan *scan, uint64_t page,
				const uint8_t *image, uint32_t depth)
{
	uint32_t count = node_count(image);
	enum rfs_err err = RFS_ERR_OK;
	struct node node;

	for (uint32_t i = 0; err == RFS_ERR_OK && i < count; i++) {
		if (!get_node(scan, image, i, PAGE_BRANCH, &node))
			return bad(scan, page, "a branch is malformed");
		/* All keys below a branch are at least its own; the first branch
		 * has none. */
		if (i > 0) {
			if (scan->tree == &scan->version->free &&
			    node.key.bytes != FREE_KEY_BYTES)
				return bad(scan, page, "a branch is malformed");
			if (!rises(scan, node.key))
				return bad(scan, page, "is out of order");
			scan->floor = node.key;
		}
		uint64_t child = node.bytes | (uint64_t)node.flags << 32;
		err = walk(scan, child, depth + 1);
	}
	return err;
}

static enum rfs_err walk(struct scan *scan, uint64_t page, uint32_t depth)
{
	uint32_t bytes = scan->version->page_bytes;
	uint8_t *image = scan->levels + (size_t)(depth - 1) * bytes;
	enum page_kind kind = depth == scan->tree->depth ? PAGE_LEAF
							 : PAGE_BRANCH;

	if (!take_page(scan, page))
		return bad(scan, page, "is used twice");
	if (scan->go_on && ++scan->pages % GO_ON_EVERY == 0 &&
	    !scan->go_on(scan->ctx))
		return RFS_ERR_BUSY;
	enum rfs_err err = read_page(scan, page, image, bytes);
	if (err != RFS_ERR_OK)
		return err;
	if (!is_sound_head(scan, image, kind))
		return bad(scan, page, "is of the wrong kind");
	return kind == PAGE_LEAF ? walk_leaf(scan, page, image)
				 : walk_branch(scan, page, image, depth);
}

static enum rfs_err walk_tree(struct scan *scan,
			      const struct lmdbscan_tree *tree)
{
	scan->tree = tree;
	scan->has_last = false;
	scan->floor.data = NULL;
	scan->records = 0;
	if (tree->root != LMDBSCAN_EMPTY && tree->depth == 0)
		return bad(scan, tree->root, "has no depth");
	enum rfs_err err = tree->root == LMDBSCAN_EMPTY
				   ? RFS_ERR_OK
				   : walk(scan, tree->root, 1);
	if (err == RFS_ERR_OK && scan->records != tree->records)
		return bad(scan, tree->root, "has another number of records");
	return err;
}

/* The totals have the last key. Versions that had none are told by that. */
static enum rfs_err look_for_totals(struct scan *scan)
{
	uint64_t page = scan->version->main.root;
	struct node node;

	scan->tree = &scan->version->main;
	for (uint32_t depth = 1;; depth++) {
		enum page_kind kind = depth == scan->tree->depth ? PAGE_LEAF
								 : PAGE_BRANCH;
		enum rfs_err err = read_page(scan, page, scan->levels,
					     scan->version->page_bytes);

		if (err != RFS_ERR_OK)
			return err;
		if (depth > scan->tree->depth ||
		    !is_sound_head(scan, scan->levels, kind) ||
		    !get_node(scan, scan->levels, node_count(scan->levels) - 1,
			      kind, &node))
			return bad(scan, page, "is malformed");
		if (kind == PAGE_LEAF)
			return totals_is_key(node.key) ? RFS_ERR_OK
						       : RFS_ERR_VERSION;
		page = node.bytes | (uint64_t)node.flags << 32;
	}
}

static enum rfs_err check_totals(const struct scan *scan)
{
	if (scan->has_stored &&
	    scan->stored.records == scan->counted.records &&
	    scan->stored.sum == scan->counted.sum)
		return RFS_ERR_OK;
	log_error("state: its %" PRIu64 " records are sound, but some are "
		  "missing or old (%" PRIu64 " were written)",
		  scan->counted.records, scan->stored.records);
	return RFS_ERR_CORRUPT;
}

enum rfs_err lmdbscan_check(int fd, const struct lmdbscan_version *version,
			    struct totals *totals, lmdbscan_go_on *go_on,
			    void *ctx)
{
	struct scan scan = {
		.fd = fd, .version = version, .go_on = go_on, .ctx = ctx
	};
	struct stat st;
	enum rfs_err err = RFS_ERR_NOMEM;

	/* LMDB does not write pages that their own transaction has freed, so the
	 * last ones may lie behind the end. Each takes 8 bytes in the free tree. */
	if (fstat(fd, &st) != 0 ||
	    version->last_page > (uint64_t)st.st_size / 8) {
		log_error("state: the file is too short for its %" PRIu64
			  " pages",
			  version->last_page + 1);
		return RFS_ERR_CORRUPT;
	}
	if (!disk_prefetch(fd, go_on, ctx))
		return RFS_ERR_BUSY;
	scan.used = calloc(1, version->last_page / 8 + 1);
	scan.levels = malloc((size_t)DEPTH_MAX * version->page_bytes);
	if (scan.used && scan.levels)
		err = RFS_ERR_OK;
	bool empty = version->main.root == LMDBSCAN_EMPTY;
	if (err == RFS_ERR_OK && !empty)
		err = look_for_totals(&scan);
	if (err == RFS_ERR_OK)
		err = walk_tree(&scan, &version->main);
	if (err == RFS_ERR_OK && !empty)
		err = check_totals(&scan);
	if (err == RFS_ERR_OK)
		err = walk_tree(&scan, &version->free);
	if (totals)
		*totals = scan.counted;
	free(scan.used);
	free(scan.levels);
	free(scan.value);
	return err;
}

bool lmdbscan_unless_stopped(void *ctx)
{
	return !ctx || !atomic_load((atomic_bool *)ctx);
}

enum rfs_err lmdbscan_file(const char *path)
{
	return lmdbscan_file_until(path, NULL);
}

enum rfs_err lmdbscan_file_until(const char *path, const atomic_bool *stop)
{
	struct lmdbscan_version version;
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return rfs_err_from_errno(errno);
	enum rfs_err err = lmdbscan_find(fd, 0, &version);
	if (err == RFS_ERR_OK)
		err = lmdbscan_check(fd, &version, NULL,
				     lmdbscan_unless_stopped, (void *)stop);
	close(fd);
	return err;
}
