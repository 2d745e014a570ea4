/* Walks a checkpoint of the cluster, and reads its files in parallel. */
#include "client/cli/backup/backup_read.h"

#include <pthread.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/ordered_pool.h"
#include "client/cli/backup/tar_out.h"
#include "client/tree/interrupt.h"
#include "common/check.h"
#include "storaged/core/record/inode.h"

#define THREADS	   16u
#define ROOM	   96u /* pieces, each at most one window */
#define HASH_BYTES (8u * RAFTFS_WINDOW_BYTES)

struct backup_read {
	struct walk_report report; /* first: on_failure() */
	struct transfer *transfer;
	struct raftfs *fs;
	const struct manifest *before;
	const struct manifest_entry **by_ino; /* of before */
	size_t by_ino_count;
	struct ordered_pool *queue;
	pthread_t walker;
	void *names; /* tsearch() of struct backup_first */
	bool retries;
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

/* Such an error concerns one file; others end the backup. */
static bool is_damage(enum rfs_err err)
{
	return err == RFS_ERR_IO || err == RFS_ERR_CORRUPT;
}

static void *must(void *memory)
{
	CHECK(memory != NULL);
	return memory;
}

/* --- the backup before this one --- */

static int by_ino(const void *a, const void *b)
{
	uint64_t left = (*(const struct manifest_entry *const *)a)->attr.ino;
	uint64_t right = (*(const struct manifest_entry *const *)b)->attr.ino;

	return left < right ? -1 : left > right;
}

static void sort_before(struct backup_read *read)
{
	const struct manifest *before = read->before;

	read->by_ino = must(calloc(before->count, sizeof(*read->by_ino)));
	for (size_t i = 0; i < before->count; i++)
		if (!before->entries[i].again)
			read->by_ino[read->by_ino_count++] =
				&before->entries[i];
	qsort(read->by_ino, read->by_ino_count, sizeof(*read->by_ino), by_ino);
}

static const struct manifest_entry *find_before(const struct backup_read *read,
						uint64_t ino)
{
	const struct manifest_entry key = {.attr = {.ino = ino}};
	const struct manifest_entry *const wanted = &key;

	if (read->before == NULL)
		return NULL;
	const struct manifest_entry **found =
		bsearch(&wanted, read->by_ino, read->by_ino_count,
			sizeof(*read->by_ino), by_ino);
	return found != NULL ? *found : NULL;
}

static void keep_content(struct manifest_entry *entry,
			 const struct manifest_entry *before)
{
	entry->from = before->from;
	entry->at = before->at;
	memcpy(entry->sha256, before->sha256, sizeof(entry->sha256));
}

static void copy_xattrs(struct manifest_entry *entry,
			const struct manifest_entry *before)
{
	if (before->xattr_count == 0)
		return;
	entry->xattrs =
		must(calloc(before->xattr_count, sizeof(*entry->xattrs)));
	for (size_t i = 0; i < before->xattr_count; i++) {
		const struct manifest_xattr *from = &before->xattrs[i];
		uint8_t *value = must(malloc(from->bytes + 1));

		memcpy(value, from->value, from->bytes);
		entry->xattrs[i] = (struct manifest_xattr){
			.name = must(strdup(from->name)),
			.value = value,
			.bytes = from->bytes,
		};
	}
	entry->xattr_count = before->xattr_count;
}

/* An inode not changed since then is in that backup, with the same last change.
 * Another cluster's, even one restored from a backup, has other times. */
static bool take_unchanged(struct backup_read *read, struct backup_piece *piece)
{
	struct manifest_entry *entry = &piece->entry;
	const struct manifest_entry *before = find_before(read, piece->ino);

	if (before == NULL || before->attr.version != entry->attr.version ||
	    before->attr.ctime_ns != entry->attr.ctime_ns ||
	    (S_ISREG(entry->attr.mode) &&
	     before->attr.size != entry->attr.size)) {
		if (!atomic_exchange(&read->failed, true)) {
			backup_say("the earlier backup", entry->path,
				   "differs, though not changed since: that "
				   "backup is of another cluster; make a full "
				   "one");
			atomic_store(&read->transfer->status, CLI_FAILED);
		}
		return false;
	}
	if (before->from != 0)
		keep_content(entry, before);
	if (before->target != NULL)
		entry->target = must(strdup(before->target));
	copy_xattrs(entry, before);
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

/* The whole of a small file, or a part of a large one. */
static enum rfs_err read_data(struct raftfs *fs, struct backup_piece *piece)
{
	struct content_hash hash;
	size_t got = 0;

	piece->data = must(malloc(piece->bytes));
	enum rfs_err err = raftfs_read(fs, piece->ino, piece->offset,
				       piece->data, piece->bytes, &got);

	if (err == RFS_ERR_OK && got != piece->bytes)
		err = RFS_ERR_CORRUPT;
	if (err != RFS_ERR_OK || !piece->first || !piece->last)
		return err;
	content_hash_begin(&hash);
	content_hash_add(&hash, piece->offset, piece->data, piece->bytes);
	content_hash_end(&hash, piece->entry.sha256);
	piece->hashed = true;
	if (piece->before != NULL &&
	    memcmp(piece->before->sha256, piece->entry.sha256,
		   sizeof(piece->entry.sha256)) == 0) {
		keep_content(&piece->entry, piece->before);
		piece->bytes = 0;
	}
	return RFS_ERR_OK;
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
		err = read->unreadable_ino == piece->ino
			      ? RFS_ERR_IO
			      : read_data(read->fs, piece);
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
			enum rfs_err err = raftfs_read(read->fs, piece->ino, at,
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
	       memcmp(sha256, piece->before->sha256, sizeof(sha256)) == 0;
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
	char *path = must(strdup(first->entry.path));
	bool ok = give(read, first);

	for (size_t i = 0; ok && i < count; i++) {
		uint64_t at = stretches[i].start;

		while (ok && at < stretches[i].end) {
			struct backup_piece *piece = next_piece(path, ino);
			uint64_t left = stretches[i].end - at;
			uint64_t window =
				RAFTFS_WINDOW_BYTES - at % RAFTFS_WINDOW_BYTES;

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

	if (piece->before != NULL &&
	    is_as_before(read, piece, stretches, count)) {
		keep_content(&piece->entry, piece->before);
		free(stretches);
		return give(read, piece);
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

static int by_number(const void *a, const void *b)
{
	uint64_t left = ((const struct backup_first *)a)->ino;
	uint64_t right = ((const struct backup_first *)b)->ino;

	return left < right ? -1 : left > right;
}

/* True: the inode had a name before this one. */
static bool is_further_name(struct backup_read *read,
			    struct backup_piece *piece)
{
	struct backup_first *name = must(calloc(1, sizeof(*name)));

	name->ino = piece->ino;
	struct backup_first **found =
		must(tsearch(name, &read->names, by_number));

	piece->names = *found;
	if (*found != name) {
		free(name);
		return true;
	}
	name->path = must(strdup(piece->entry.path));
	return false;
}

static bool plan(struct backup_read *read, char *path,
		 const struct raftfs_attr *attr, bool has_xattrs)
{
	struct backup_piece *piece = must(calloc(1, sizeof(*piece)));
	struct manifest_entry *entry = &piece->entry;

	piece->first = true;
	piece->last = true;
	piece->ino = attr->ino;
	entry->path = path;
	entry->attr = *attr;
	if (!S_ISDIR(attr->mode) && attr->nlink > 1 &&
	    is_further_name(read, piece)) {
		entry->again = true;
		return give(read, piece);
	}
	const struct manifest_entry *before = find_before(read, attr->ino);

	piece->is_retried = read->retries && before != NULL &&
			    before->from == MANIFEST_NOT_SAVED;
	if (read->before != NULL && attr->version <= read->before->head.index &&
	    !piece->is_retried) {
		if (take_unchanged(read, piece))
			return give(read, piece);
		backup_piece_free(piece);
		return false;
	}
	piece->has_xattrs = has_xattrs;
	if (!S_ISREG(attr->mode) || attr->size == 0)
		return give(read, piece);
	if (before != NULL && before->from != 0 && !piece->is_retried &&
	    before->attr.size == attr->size)
		piece->before = before;
	if (attr->size > RAFTFS_WINDOW_BYTES ||
	    attr->blocks < (attr->size + 511) / 512)
		return give_large(read, piece);
	piece->bytes = attr->size;
	return give(read, piece);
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
	char *path = must(strdup(item->depth > 0 ? item->to_path + 1 : "."));

	walk->is_stopped =
		!plan(walk->ctx, path, &item->to.attr, !item->lacks_xattrs);
	return S_ISDIR(item->to.attr.mode) && !walk->is_stopped
		       ? walk_descend(walk, item)
		       : RFS_ERR_OK;
}

static void on_failure(void *report, const char *path, enum rfs_err err)
{
	fail(report, path[1] != '\0' ? path + 1 : ".", err);
}

static void *plan_all(void *arg)
{
	static const struct walk_verb verb = {.threads = 1,
					      .visits_extra = true,
					      .visit = visit,
					      .listed = listed};
	struct backup_read *read = arg;
	struct raftfs_attr root;
	enum rfs_err err = raftfs_getattr(read->fs, RAFTFS_ROOT_INO, &root);

	read->report.fail = on_failure;
	if (err != RFS_ERR_OK)
		fail(read, "/", err);
	else
		walk_tree(&verb, &read->report, read,
			  handle_of_inode(read->fs, read->transfer->cli->who,
					  &root),
			  "/");
	/* A signal ends the walk; its part must not pass for a whole backup. */
	if (interrupt_is_pending())
		atomic_store(&read->transfer->status, CLI_FAILED);
	ordered_pool_end(read->queue);
	return NULL;
}

/* --- from outside --- */

struct backup_read *backup_read_new(struct transfer *transfer,
				    struct raftfs *fs,
				    const struct manifest *before, bool retries)
{
	struct backup_read *read = must(calloc(1, sizeof(*read)));

	read->transfer = transfer;
	read->fs = fs;
	read->before = before;
	read->retries = retries;
	if (before != NULL)
		sort_before(read);
	read->queue = must(ordered_pool_new(THREADS, ROOM, read_piece, read));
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
	free(piece->stretches);
	free(piece->data);
	free(piece);
}

static void free_first(void *node)
{
	struct backup_first *name = node;

	free(name->path);
	free(name);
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
	tdestroy(read->names, free_first);
	free(read->by_ino);
	free(read);
}
