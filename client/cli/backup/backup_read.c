/* Walks a checkpoint of the cluster, and reads its files in parallel. */
#include "client/cli/backup/backup_read.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/ordered_pool.h"
#include "client/cli/backup/tar_out.h"
#include "client/tree/interrupt.h"
#include "client/tree/patience.h"
#include "common/check.h"
#include "storaged/core/record/inode.h"

#define THREADS	    16u
#define ROOM	    32u /* pieces, each at most one window */
#define BATCH_NAMES 1024u
#define HASH_BYTES  (8u * RAFTFS_WINDOW_BYTES)
/* Compaction gives an unchanged file other chunks, which later clones share. So
 * the extents of a larger file are always looked up. */
#define SETTLED_MAX_BYTES (64u * 1024)
/* A plain backup saves the request for the extents of so small a file. It is
 * shared as a whole, or not at all. */
#define WHOLE_MAX_BYTES (16u * 1024)

struct backup_read {
	struct walk_report report; /* first: on_failure() */
	struct transfer *transfer;
	struct raftfs *fs;
	const struct manifest_head *head;
	struct scratch *map;
	struct ordered_pool *queue;
	pthread_t walker;
	_Atomic uint64_t unreadable_ino; /* its other pieces are not tried */
	atomic_bool failed;
};

/* One cause makes many threads fail: the first says it. */
static void fail(struct backup_read *read, const char *path, enum rfs_err err)
{
	if (!atomic_exchange(&read->failed, true))
		transfer_fail(read->transfer, path, err);
	ordered_pool_stop(read->queue);
}

/* Such an error concerns one file; others end the backup. A view needs no
 * quorum, so that error is about the data too. */
static bool is_damage(enum rfs_err err)
{
	return err == RFS_ERR_IO || err == RFS_ERR_CORRUPT ||
	       err == RFS_ERR_NO_QUORUM;
}

/* The second read is brief. It tells data that is away from a node that hangs.
 */
static enum rfs_err read_bytes(const struct backup_read *read, uint64_t ino,
			       uint64_t offset, uint8_t *data, size_t bytes,
			       size_t *got)
{
	const enum rfs_err err =
		patience_read(read->fs, ino, offset, data, bytes, got);

	return patience_has_run_out(err)
		       ? patience_read(read->fs, ino, offset, data, bytes, got)
		       : err;
}

static void *must(void *memory)
{
	CHECK(memory != NULL);
	return memory;
}

/* --- the backup before this one --- */

static void keep_content(struct manifest_entry *entry,
			 const struct manifest_entry *before)
{
	entry->from = before->from;
	entry->at = before->at;
	memcpy(entry->sha256, before->sha256, sizeof(entry->sha256));
}

/* An inode not changed since then is in that backup, with the same last change.
 * Another cluster's, even one restored from a backup, has other times. */
static bool take_unchanged(struct backup_read *read, struct backup_piece *piece)
{
	struct manifest_entry *entry = &piece->entry;
	struct manifest_entry *before = &piece->before;

	if (scratch_has_failed(read->map))
		return false;
	if (before->attr.ino == 0 ||
	    before->attr.version != entry->attr.version ||
	    before->attr.ctime_ns != entry->attr.ctime_ns ||
	    (S_ISREG(entry->attr.mode) &&
	     before->attr.size != entry->attr.size)) {
		if (!atomic_exchange(&read->failed, true)) {
			backup_say("the earlier backup", entry->path,
				   "differs, though not changed since: that "
				   "backup is of another cluster, or the nodes "
				   "went back to images; make a full one");
			atomic_store(&read->transfer->status, CLI_FAILED);
		}
		return false;
	}
	if (before->from != 0)
		keep_content(entry, before);
	entry->target = before->target;
	entry->xattrs = before->xattrs;
	entry->xattr_count = before->xattr_count;
	*before = (struct manifest_entry){.path = before->path};
	return true;
}

/* --- reading, on several threads --- */

static enum rfs_err read_xattr(struct raftfs *fs, uint64_t ino,
			       const char *name, struct manifest_xattr *xattr)
{
	uint8_t value[INODE_XATTR_VALUE_MAX];
	enum rfs_err err = raftfs_getxattr(fs, ino, name, value, sizeof(value),
					   &xattr->bytes);

	if (err != RFS_ERR_OK)
		return err;
	xattr->name = must(strdup(name));
	xattr->value = must(malloc(xattr->bytes + 1));
	memcpy(xattr->value, value, xattr->bytes);
	return RFS_ERR_OK;
}

static enum rfs_err read_xattrs(struct raftfs *fs, struct backup_piece *piece)
{
	struct manifest_entry *entry = &piece->entry;
	/* The limit does not count the NUL after each name. */
	size_t bytes = 2 * INODE_XATTRS_MAX_BYTES;
	char *names = must(malloc(bytes));
	enum rfs_err err =
		raftfs_listxattr(fs, piece->ino, names, bytes, &bytes);

	for (size_t at = 0; err == RFS_ERR_OK && at < bytes;
	     at += strlen(names + at) + 1) {
		entry->xattrs = must(
			realloc(entry->xattrs, (entry->xattr_count + 1) *
						       sizeof(*entry->xattrs)));
		err = read_xattr(fs, piece->ino, names + at,
				 &entry->xattrs[entry->xattr_count]);
		entry->xattr_count += err == RFS_ERR_OK;
	}
	free(names);
	return err;
}

static enum rfs_err read_range(const struct backup_read *read,
			       struct backup_piece *piece,
			       struct raftfs_stretch range)
{
	const size_t bytes = range.end - range.start;
	size_t got = 0;

	if (bytes == 0)
		return RFS_ERR_OK;
	if (read->unreadable_ino == piece->ino)
		return RFS_ERR_IO;
	if (piece->data == NULL)
		piece->data = must(malloc(piece->bytes));
	const enum rfs_err err = read_bytes(
		read, piece->ino, range.start,
		piece->data + (range.start - piece->offset), bytes, &got);

	if (is_damage(err) && raftfs_reason()[0] != '\0')
		piece->reason = must(strdup(raftfs_reason()));
	return err == RFS_ERR_OK && got != bytes ? RFS_ERR_CORRUPT : err;
}

/* Read the ranges that the chain lacks; neighbours in one request. */
static enum rfs_err read_missing(const struct backup_read *read,
				 struct backup_piece *piece)
{
	struct raftfs_stretch run = {0, 0};
	enum rfs_err err = RFS_ERR_OK;

	for (size_t i = 0; i < piece->extent_count; i++) {
		struct view_extent rest = piece->extents[i], part;
		struct inventory_span span;

		while (rest.bytes > 0 && err == RFS_ERR_OK) {
			if (inventory_cut(read->map, INVENTORY_STORED, &rest,
					  &part, &span))
				continue;
			if (part.offset != run.end) {
				err = read_range(read, piece, run);
				run.start = part.offset;
			}
			run.end = part.offset + part.bytes;
		}
	}
	return err != RFS_ERR_OK ? err : read_range(read, piece, run);
}

/* Without extents from the node, the data of a piece counts as one chunk. */
static void name_by_content(struct backup_piece *piece)
{
	piece->extents = must(calloc(1, sizeof(*piece->extents)));
	piece->extent_count = 1;
	piece->extents->offset = piece->offset;
	piece->extents->bytes = (uint32_t)piece->bytes;
	if (piece->hashed)
		memcpy(piece->extents->chunk, piece->entry.sha256,
		       VIEW_HASH_BYTES);
	else
		content_hash_of(piece->data, piece->bytes,
				piece->extents->chunk);
}

static bool may_be_as_before(const struct backup_piece *piece)
{
	return piece->before.from != 0 &&
	       piece->before.from != MANIFEST_NOT_SAVED &&
	       piece->before.attr.size == piece->entry.attr.size;
}

static void hash_small(struct backup_piece *piece)
{
	content_hash_of(piece->data, piece->bytes, piece->entry.sha256);
	piece->hashed = true;
	if (may_be_as_before(piece) &&
	    memcmp(piece->before.sha256, piece->entry.sha256,
		   sizeof(piece->entry.sha256)) == 0)
		keep_content(&piece->entry, &piece->before);
}

/* The whole of a small file, or a part of a large one. */
static enum rfs_err read_data(const struct backup_read *read,
			      struct backup_piece *piece)
{
	const struct raftfs_stretch all = {piece->offset,
					   piece->offset + piece->bytes};
	const bool is_compact = read->head->is_compact;
	const bool asks =
		is_compact || !piece->first || piece->bytes > WHOLE_MAX_BYTES;
	enum rfs_err err = RFS_ERR_OK;

	if (asks)
		err = view_extents(read->fs, piece->ino, all, &piece->extents,
				   &piece->extent_count);
	if (is_damage(err) && raftfs_reason()[0] != '\0')
		piece->reason = must(strdup(raftfs_reason()));
	if (err != RFS_ERR_OK || piece->is_kept)
		return err;
	if (is_compact)
		return read_missing(read, piece);
	err = read_range(read, piece, all);
	if (err == RFS_ERR_OK && piece->first)
		hash_small(piece);
	if (err == RFS_ERR_OK && !asks)
		name_by_content(piece);
	return err;
}

static void read_piece(void *ctx, void *job)
{
	struct backup_read *read = ctx;
	struct backup_piece *piece = job;
	enum rfs_err err = RFS_ERR_OK;

	if (read->failed)
		return;
	if (S_ISLNK(piece->entry.attr.mode) && piece->entry.target == NULL)
		err = raftfs_readlink(read->fs, piece->ino,
				      &piece->entry.target);
	if (err == RFS_ERR_OK && piece->has_xattrs)
		err = read_xattrs(read->fs, piece);
	if (err == RFS_ERR_OK && piece->bytes > 0) {
		err = read_data(read, piece);
		piece->is_unreadable = is_damage(err);
	}
	if (piece->is_unreadable)
		read->unreadable_ino = piece->ino;
	else if (err != RFS_ERR_OK)
		fail(read, piece->entry.path, err);
}

/* --- planning, on the walker's thread --- */

static bool give(struct backup_read *read, struct backup_piece *piece)
{
	if (!read->failed && ordered_pool_give(read->queue, piece))
		return true;
	backup_piece_free(piece);
	return false;
}

static struct raftfs_stretch *stretches_of(struct backup_read *read,
					   const struct backup_piece *piece,
					   size_t *count)
{
	const struct raftfs_attr *attr = &piece->entry.attr;
	struct raftfs_stretch *stretches = NULL;

	if (attr->blocks < (attr->size + 511) / 512) {
		enum rfs_err err =
			raftfs_map(read->fs, attr->ino, &stretches, count);

		if (err != RFS_ERR_OK)
			fail(read, piece->entry.path, err);
		*count = tar_out_align(stretches, *count, attr->size);
		return stretches;
	}
	stretches = must(malloc(sizeof(*stretches)));
	*stretches = (struct raftfs_stretch){0, attr->size};
	*count = 1;
	return stretches;
}

/* A large file whose size is the same as before: reading it is cheaper than
 * storing it once more. */
static bool is_as_before(struct backup_read *read, struct backup_piece *piece,
			 const struct raftfs_stretch *stretches, size_t count)
{
	uint8_t sha256[MANIFEST_HASH_BYTES];
	uint8_t *data = must(malloc(HASH_BYTES));
	struct content_hash hash;

	content_hash_begin(&hash);
	for (size_t i = 0; i < count; i++) {
		uint64_t at = stretches[i].start;

		while (at < stretches[i].end && !read->failed &&
		       read->unreadable_ino != piece->ino) {
			uint64_t left = stretches[i].end - at;
			size_t got = left < HASH_BYTES ? left : HASH_BYTES;
			enum rfs_err err = read_bytes(read, piece->ino, at,
						      data, got, &got);

			if (err == RFS_ERR_OK && got == 0)
				err = RFS_ERR_CORRUPT;
			if (is_damage(err))
				read->unreadable_ino = piece->ino;
			else if (err != RFS_ERR_OK)
				fail(read, piece->entry.path, err);
			else
				content_hash_add(&hash, at, data, got);
			at += got;
		}
	}
	content_hash_end(&hash, sha256);
	free(data);
	return !read->failed &&
	       memcmp(sha256, piece->before.sha256, sizeof(sha256)) == 0;
}

static struct backup_piece *next_piece(const char *path, uint64_t ino)
{
	struct backup_piece *piece = must(calloc(1, sizeof(*piece)));

	piece->ino = ino;
	piece->entry.path = must(strdup(path));
	return piece;
}

/* The first piece has the attributes alone, the last one no data. */
static bool give_pieces(struct backup_read *read, struct backup_piece *first,
			const struct raftfs_stretch *stretches, size_t count)
{
	const uint64_t ino = first->ino;
	const bool is_kept = first->is_kept, is_unchanged = first->is_unchanged;
	char *path = must(strdup(first->entry.path));
	bool ok = give(read, first);

	for (size_t i = 0; ok && i < count; i++) {
		uint64_t at = stretches[i].start;

		while (ok && at < stretches[i].end) {
			struct backup_piece *piece = next_piece(path, ino);
			uint64_t left = stretches[i].end - at;
			uint64_t window =
				RAFTFS_WINDOW_BYTES - at % RAFTFS_WINDOW_BYTES;

			piece->is_kept = is_kept;
			piece->is_unchanged = is_unchanged;
			piece->offset = at;
			piece->bytes = left < window ? left : window;
			at += piece->bytes;
			ok = give(read, piece);
		}
	}
	if (ok) {
		struct backup_piece *last = next_piece(path, ino);

		last->last = true;
		ok = give(read, last);
	}
	free(path);
	return ok;
}

static bool give_large(struct backup_read *read, struct backup_piece *piece)
{
	const struct raftfs_attr *attr = &piece->entry.attr;
	size_t count = 0;
	struct raftfs_stretch *stretches = stretches_of(read, piece, &count);
	bool ok;

	if (may_be_as_before(piece) &&
	    is_as_before(read, piece, stretches, count)) {
		keep_content(&piece->entry, &piece->before);
		piece->is_kept = true;
	}
	piece->last = false;
	if (count != 1 || stretches[0].start != 0 ||
	    stretches[0].end != attr->size) {
		piece->stretches =
			must(malloc((count + 1) * sizeof(*piece->stretches)));
		if (count > 0)
			memcpy(piece->stretches, stretches,
			       count * sizeof(*stretches));
		piece->stretch_count = count;
	}
	ok = give_pieces(read, piece, stretches, count);
	free(stretches);
	return ok;
}

static bool give_content(struct backup_read *read, struct backup_piece *piece)
{
	const struct raftfs_attr *attr = &piece->entry.attr;

	if (piece->is_unchanged && attr->size <= SETTLED_MAX_BYTES &&
	    inventory_keep_extents(read->map, attr->ino))
		return give(read, piece);
	piece->is_kept = piece->entry.from != 0;
	if (attr->size > RAFTFS_WINDOW_BYTES ||
	    attr->blocks < (attr->size + 511) / 512)
		return give_large(read, piece);
	piece->bytes = attr->size;
	return give(read, piece);
}

static bool plan(struct backup_read *read, const struct walk_item *item)
{
	const struct manifest_head *head = read->head;
	const struct raftfs_attr *attr = &item->to.attr;
	struct backup_piece *piece = next_piece(
		item->depth > 0 ? item->to_path + 1 : ".", attr->ino);

	piece->first = true;
	piece->last = true;
	piece->parent_ino = item->depth > 0 ? item->parent->to.attr.ino : 0;
	piece->entry.attr = *attr;
	piece->entry.again = !S_ISDIR(attr->mode) && attr->nlink > 1 &&
			     inventory_was_visited(read->map, attr->ino);
	if (piece->entry.again)
		return give(read, piece);
	/* Two plain backups with one index cannot both hold contents. */
	if (head->since != 0 &&
	    inventory_find_inode(read->map, attr->ino, &piece->before))
		piece->is_retried =
			piece->before.from == MANIFEST_NOT_SAVED &&
			(head->is_compact || !manifest_is_unchanged(head));
	piece->is_unchanged = head->since != 0 &&
			      attr->version <= head->since &&
			      !piece->is_retried;
	if (piece->is_unchanged && !take_unchanged(read, piece)) {
		backup_piece_free(piece);
		return false;
	}
	piece->has_xattrs = !piece->is_unchanged && !item->lacks_xattrs;
	return S_ISREG(attr->mode) && attr->size > 0 ? give_content(read, piece)
						     : give(read, piece);
}

/* --- walking --- */

/* Files come first, by age, which is how their data lies on the disk.
 * Directories follow, the newest first. */
static int by_kind_and_age(const void *a, const void *b)
{
	const struct listing_entry *left = a, *right = b;

	if (S_ISDIR(left->attr.mode) != S_ISDIR(right->attr.mode))
		return S_ISDIR(left->attr.mode) ? 1 : -1;
	const int order = (left->attr.ino > right->attr.ino) -
			  (left->attr.ino < right->attr.ino);

	return S_ISDIR(left->attr.mode) ? -order : order;
}

static void listed(struct walk *walk, const struct walk_item *dir,
		   struct listing *names)
{
	(void)walk;
	(void)dir;
	if (names->count > 1)
		qsort(names->entries, names->count, sizeof(*names->entries),
		      by_kind_and_age);
}

/* All below a directory follows it at once. GNU tar sets its mode, time and
 * default ACL at the next other name. */
static enum rfs_err visit(struct walk *walk, struct walk_item *item)
{
	walk->is_stopped = !plan(walk->ctx, item);
	return S_ISDIR(item->to.attr.mode) && !walk->is_stopped
		       ? walk_descend(walk, item)
		       : RFS_ERR_OK;
}

static void on_failure(void *report, const char *path, enum rfs_err err)
{
	fail(report, path[1] != '\0' ? path + 1 : ".", err);
}

static void walk_view(struct backup_read *read, const struct walk_verb *verb)
{
	struct raftfs_attr root;
	enum rfs_err err = raftfs_getattr(read->fs, RAFTFS_ROOT_INO, &root);

	read->report.fail = on_failure;
	if (err != RFS_ERR_OK)
		fail(read, "/", err);
	else
		walk_tree(verb, &read->report, read,
			  handle_of_inode(read->fs, read->transfer->cli->who,
					  &root),
			  "/");
}

static enum rfs_err count_changed(struct walk *walk, struct walk_item *item)
{
	const struct backup_read *read = walk->ctx;
	const struct raftfs_attr *attr = &item->to.attr;

	if (S_ISREG(attr->mode) && attr->version > read->head->since)
		read->transfer->total_bytes +=
			MIN(attr->size, attr->blocks * 512) /
			MAX(attr->nlink, 1);
	transfer_add_done(read->transfer, 0);
	return S_ISDIR(attr->mode) ? walk_descend(walk, item) : RFS_ERR_OK;
}

static void *plan_all(void *arg)
{
	static const struct walk_verb verb = {.threads = 1,
					      .visits_extra = true,
					      .batch_names = BATCH_NAMES,
					      .visit = visit,
					      .listed = listed};
	struct backup_read *read = arg;

	walk_view(read, &verb);
	/* A signal ends the walk; its part must not pass for a whole backup. */
	if (interrupt_is_pending())
		atomic_store(&read->transfer->status, CLI_FAILED);
	ordered_pool_end(read->queue);
	return NULL;
}

/* --- from outside --- */

struct backup_read *backup_read_new(struct transfer *transfer,
				    struct raftfs *fs,
				    const struct manifest_head *head,
				    struct scratch *map)
{
	static const struct walk_verb count = {.threads = 1,
					       .visits_extra = true,
					       .batch_names = BATCH_NAMES,
					       .visit = count_changed};
	struct backup_read *read = must(calloc(1, sizeof(*read)));

	read->transfer = transfer;
	read->fs = fs;
	read->head = head;
	read->map = map;
	read->queue = must(ordered_pool_new(THREADS, ROOM, read_piece, read));
	if (transfer->progress)
		walk_view(read, &count);
	CHECK(pthread_create(&read->walker, NULL, plan_all, read) == 0);
	return read;
}

struct backup_piece *backup_read_take(struct backup_read *read)
{
	struct backup_piece *piece = ordered_pool_take(read->queue);

	if (piece == NULL || !read->failed)
		return piece;
	backup_piece_free(piece);
	return NULL;
}

void backup_piece_free(struct backup_piece *piece)
{
	if (piece == NULL)
		return;
	manifest_entry_free(&piece->entry);
	manifest_entry_free(&piece->before);
	free(piece->reason);
	free(piece->extents);
	free(piece->stretches);
	free(piece->data);
	free(piece);
}

void backup_read_free(struct backup_read *read)
{
	void *piece;

	if (read == NULL)
		return;
	read->failed = true;
	ordered_pool_stop(read->queue);
	while ((piece = ordered_pool_take(read->queue)) != NULL)
		backup_piece_free(piece);
	pthread_join(read->walker, NULL);
	ordered_pool_free(read->queue);
	free(read);
}
