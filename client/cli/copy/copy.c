/* put, get, cp and cat: copy files to, from and within the cluster. */
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/cli/files/at.h"
#include "client/lib/session.h"
#include "client/tree/content.h"
#include "client/tree/interrupt.h"
#include "client/tree/put_file.h"
#include "client/cli/copy/transfer.h"
#include "client/cli/files/host_paths.h"
#include "client/tree/walk.h"

#define THREADS 16u
/* The walk of a remote client has more threads. Beyond THREADS, files are
 * copied together only within this size, which bounds memory and the queue of a
 * slow link. */
#define TOGETHER_BYTES (UINT64_C(2) << 20)

struct copy {
	struct transfer transfer;
	struct walk walk;
	struct raftfs *from_fs, *to_fs; /* NULL: this host */
	bool is_recursive;
	bool copies_times;
	uint32_t umask;
	const char *to_path;
	struct place to;
	void *names; /* struct name_in_use, a tree of tsearch(3) */

	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t may_begin;
	unsigned int running_files;
	uint64_t running_bytes;
};

/* --- the walk --- */

/* While it is filled, only its owner can write to a new directory. */
static enum rfs_err enter_dir(struct walk *walk, struct walk_item *item)
{
	const struct raftfs_new as = {.who = item->from.who,
				      .mode = (item->from.attr.mode & 0755) |
					      S_IRWXU};
	enum rfs_err err = RFS_ERR_OK;

	if (!handle_is_open(&item->to))
		err = transfer_make_dir(transfer_of(walk), item, &as);
	else if (!S_ISDIR(item->to.attr.mode))
		err = RFS_ERR_NOTDIR;
	if (err == RFS_ERR_OK && !transfer_of(walk)->cli->is_dry)
		err = walk_make_writable(&item->to);
	return err == RFS_ERR_OK ? walk_descend(walk, item) : err;
}

/* Another user's directory keeps its mode and times, as with cp(1). */
static enum rfs_err leave_dir(struct walk *walk, struct walk_item *item)
{
	if (!handle_is_open(&item->to) ||
	    cli_skips(transfer_of(walk)->cli, "change", item->to_path))
		return RFS_ERR_OK;
	enum rfs_err err =
		put_file_attributes(&item->to, &item->from.attr, true);

	return err == RFS_ERR_PERM && item->to.attr.uid != item->to.who.uid
		       ? RFS_ERR_OK
		       : err;
}

static enum rfs_err copy_file(struct copy *copy, struct put_file_order *order)
{
	const uint64_t bytes = MIN(order->from->attr.size, TOGETHER_BYTES);

	pthread_mutex_lock(&copy->lock);
	while (copy->running_files >= THREADS &&
	       copy->running_bytes + bytes > TOGETHER_BYTES)
		pthread_cond_wait(&copy->may_begin, &copy->lock);
	copy->running_files++;
	copy->running_bytes += bytes;
	pthread_cond_signal(&copy->may_begin); /* there may be room for more */
	pthread_mutex_unlock(&copy->lock);
	/* The walk may have stopped during the wait. It has then failed. */
	const bool is_left_out =
		copy->transfer.report.gives_up || interrupt_is_pending();
	const enum rfs_err err = is_left_out ? RFS_ERR_OK : put_file_run(order);

	copy->transfer.done_files += !is_left_out && err == RFS_ERR_OK;
	pthread_mutex_lock(&copy->lock);
	copy->running_files--;
	copy->running_bytes -= bytes;
	pthread_cond_signal(&copy->may_begin);
	pthread_mutex_unlock(&copy->lock);
	return err;
}

static enum rfs_err visit(struct walk *walk, struct walk_item *item)
{
	struct copy *copy = walk->ctx;
	struct put_file_order order = {
		.from = &item->from,
		.dir = item->dir,
		.name = item->name,
		.old = &item->to,
		.copies_times = copy->copies_times,
		.umask = copy->umask,
		.done_bytes = &copy->transfer.done_bytes,
	};

	if (S_ISDIR(item->from.attr.mode))
		return enter_dir(walk, item);
	enum rfs_err err = put_file_check(&order);

	if (err == RFS_ERR_OK &&
	    !cli_skips(copy->transfer.cli,
		       handle_is_open(&item->to) ? "replace" : "create",
		       item->to_path))
		err = copy_file(copy, &order);
	item->source_failed = order.source_failed;
	return err;
}

/* --- streams --- */

static void write_stream(struct transfer *transfer, const struct handle *from,
			 const char *from_path, struct handle *to,
			 const char *to_path)
{
	struct content content;
	enum rfs_err err = RFS_ERR_ISDIR;

	content_begin(&content, from, &transfer->done_bytes);
	content.has_failed = S_ISDIR(from->attr.mode);
	if (handle_is_same(from, to))
		err = handle_refuse(RFS_ERR_INVALID,
				    "source and target are the same file");
	else if (!content.has_failed)
		err = content_copy_to(&content, to, false);
	if (err == RFS_ERR_OK)
		err = to->ops->flush(to);
	if (err == RFS_ERR_OK)
		transfer->done_files++;
	else
		transfer_fail_handle(transfer,
				     content.has_failed ? from_path : to_path,
				     err);
	content_end(&content);
}

/* A device or a FIFO that the user names is written to, not replaced. So is a
 * descriptor's file, such as /dev/stdout. */
static bool takes_stream(const struct copy *copy, const struct handle *from)
{
	const struct place *to = &copy->to;

	return copy->to_fs == NULL && S_ISREG(from->attr.mode) &&
	       handle_is_open(&to->file) && !S_ISDIR(to->file.attr.mode) &&
	       (!S_ISREG(to->file.attr.mode) || !handle_is_open(&to->dir));
}

static enum rfs_err open_stream(const struct place *to,
				const struct handle *from,
				struct handle *stream)
{
	enum rfs_err err = RFS_ERR_OK;

	if (!handle_is_open(&to->file))
		return handle_open_stream(STDOUT_FILENO, stream);
	/* Opening would empty the source; write_stream() refuses it. */
	if (handle_is_same(from, &to->file))
		return handle_copy(&to->file, stream);
	if (handle_is_open(&to->dir))
		err = put_file_check_sticky(&to->dir, &to->file);
	return err == RFS_ERR_OK
		       ? handle_reopen(&to->file, HANDLE_WRITE, stream)
		       : err;
}

static void copy_to_stream(struct copy *copy, const struct handle *from,
			   const char *from_path)
{
	const char *to_path =
		handle_is_open(&copy->to.file) ? copy->to_path : "stdout";
	struct handle stream;

	if (cli_skips(copy->transfer.cli, "change", to_path))
		return;
	enum rfs_err err = open_stream(&copy->to, from, &stream);

	if (err != RFS_ERR_OK) {
		transfer_fail_handle(&copy->transfer, to_path, err);
		return;
	}
	write_stream(&copy->transfer, from, from_path, &stream, to_path);
	handle_close(&stream);
}

/* --- operands --- */

static bool is_dash(const struct raftfs *fs, const char *path)
{
	return fs == NULL && strcmp(path, "-") == 0;
}

static enum rfs_err open_source(const struct copy *copy, const char *path,
				struct handle *from)
{
	const bool keeps_link = copy->is_recursive && copy->from_fs == NULL;
	struct place place;

	if (is_dash(copy->from_fs, path))
		return handle_open_stream(STDIN_FILENO, from);
	enum rfs_err err = place_open(
		copy->from_fs, path,
		keeps_link ? PLACE_FOLLOW_SLASH : PLACE_FOLLOW, &place);
	const struct handle *file = &place.file;

	if (err != RFS_ERR_OK)
		return err;
	if (!handle_is_open(file))
		err = RFS_ERR_NOENT;
	else if (S_ISDIR(file->attr.mode))
		err = copy->is_recursive ? handle_copy(file, from)
					 : RFS_ERR_ISDIR;
	else if (!handle_is_open(&place.dir))
		err = handle_reopen(file, HANDLE_READ, from);
	else if (S_ISREG(file->attr.mode))
		err = place.dir.ops->open(&place.dir, place.name, &file->attr,
					  HANDLE_READ, from);
	else
		err = handle_copy(file, from);
	place_close(&place);
	return err;
}

struct name_in_use {
	const char *source;
	char name[RAFTFS_NAME_MAX + 1];
};

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct name_in_use *)a)->name,
		      ((const struct name_in_use *)b)->name);
}

/* Two sources with one name: directories are merged in turn, and a file must
 * not replace the one that was just copied. */
static enum rfs_err claim_name(struct copy *copy, const struct handle *from,
			       const char *path, const char *name)
{
	struct name_in_use *mine = malloc(sizeof(*mine)), **first = NULL;

	if (mine != NULL) {
		mine->source = path;
		snprintf(mine->name, sizeof(mine->name), "%s", name);
		first = tsearch(mine, &copy->names, by_name);
	}
	if (first != NULL && *first == mine)
		return RFS_ERR_OK;
	free(mine);
	if (first == NULL)
		return RFS_ERR_NOMEM;
	walk_wait(&copy->walk);
	if (S_ISDIR(from->attr.mode) || strcmp((*first)->source, path) == 0)
		return RFS_ERR_OK;
	return handle_refuse(RFS_ERR_EXIST,
			     "an earlier source was just copied to this name");
}

static bool goes_into_dir(const struct copy *copy)
{
	return handle_is_open(&copy->to.file) &&
	       S_ISDIR(copy->to.file.attr.mode);
}

/* As cp(1): into a directory under the source's name. A source without a name
 * is merged into the directory. to->name is set also after an error. */
static enum rfs_err open_target(struct copy *copy, const struct handle *from,
				const char *from_path, struct place *to)
{
	const struct handle *dir = &copy->to.file;

	if (!goes_into_dir(copy)) {
		if (copy->to.wants_dir && !S_ISDIR(from->attr.mode))
			return RFS_ERR_NOTDIR;
		if (handle_is_open(dir) && !S_ISDIR(from->attr.mode) &&
		    (!S_ISREG(dir->attr.mode) ||
		     !handle_is_open(&copy->to.dir)))
			return RFS_ERR_EXIST;
		*to = copy->to;
		copy->to = (struct place){.wants_dir = false};
		return RFS_ERR_OK;
	}
	if (is_dash(copy->from_fs, from_path))
		return RFS_ERR_ISDIR;
	if (!place_base_name(from_path, to->name)) {
		to->name[0] = '\0';
		walk_wait(&copy->walk);
		return handle_copy(dir, &to->file);
	}
	enum rfs_err err = claim_name(copy, from, from_path, to->name);

	if (err == RFS_ERR_OK)
		err = handle_copy(dir, &to->dir);
	if (err != RFS_ERR_OK)
		return err;
	err = dir->ops->open(dir, to->name, NULL, HANDLE_LOOK, &to->file);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

static void add_to_walk(struct copy *copy, struct handle *from,
			const char *from_path)
{
	const char *dir = copy->to_path;
	const bool adds_name = goes_into_dir(copy);
	struct place to = {.wants_dir = false};
	enum rfs_err err = open_target(copy, from, from_path, &to);
	const char *name = adds_name ? to.name : "";
	const bool needs_slash = name[0] != '\0' && dir[strlen(dir) - 1] != '/';
	char *to_path;

	if (asprintf(&to_path, "%s%s%s", dir, needs_slash ? "/" : "", name) <
	    0) {
		to_path = NULL;
		err = RFS_ERR_NOMEM;
	}
	if (err == RFS_ERR_OK)
		walk_add(&copy->walk, from, from_path, &to, to_path);
	else
		transfer_fail_handle(&copy->transfer,
				     to_path != NULL ? to_path : dir, err);
	place_close(&to);
	free(to_path);
}

static void copy_operand(struct copy *copy, const char *path)
{
	struct handle from;
	enum rfs_err err = open_source(copy, path, &from);

	if (err != RFS_ERR_OK) {
		transfer_fail_handle(&copy->transfer, path, err);
		return;
	}
	if (is_dash(copy->to_fs, copy->to_path) || takes_stream(copy, &from))
		copy_to_stream(copy, &from, path);
	else
		add_to_walk(copy, &from, path);
	handle_close(&from);
}

static enum rfs_err open_last_operand(struct copy *copy, int sources)
{
	if (is_dash(copy->to_fs, copy->to_path))
		return RFS_ERR_OK;
	enum rfs_err err =
		place_open(copy->to_fs, copy->to_path, PLACE_FOLLOW, &copy->to);

	if (err != RFS_ERR_OK || sources == 1 || goes_into_dir(copy))
		return err;
	return handle_is_open(&copy->to.file) ? RFS_ERR_NOTDIR : RFS_ERR_NOENT;
}

static int copy_all(struct copy *copy, int argc, char **argv)
{
	static const struct walk_verb verb = {
		.threads = THREADS, .visit = visit, .leave = leave_dir};
	struct transfer *transfer = &copy->transfer;

	copy->umask = umask(0);
	umask(copy->umask);
	copy->to_path = argv[argc - 1];
	if (copy->to_fs != NULL)
		copy->to_fs->shared->shares_syncs =
			copy->is_recursive || argc > 2;
	if (is_dash(copy->from_fs, argv[0]) ||
	    is_dash(copy->to_fs, copy->to_path)) {
		/* Totals would get into the data on a terminal or in a pager.
		 */
		transfer->quiet = !transfer->progress || copy->to_fs == NULL;
		transfer->progress = false;
	}
	enum rfs_err err = open_last_operand(copy, argc - 1);

	if (err != RFS_ERR_OK) {
		transfer_fail_handle(transfer, copy->to_path, err);
	} else if (walk_begin(&copy->walk, &verb, &transfer->report, copy)) {
		for (int i = 0; i < argc - 1 && !transfer->report.gives_up; i++)
			copy_operand(copy, argv[i]);
		walk_end(&copy->walk);
		transfer_summary(transfer);
	}
	tdestroy(copy->names, free);
	place_close(&copy->to);
	return transfer->status;
}

/* --- the commands --- */

struct direction {
	const char *name;
	const char *letters;
	const char *operands;
	bool from_cluster, to_cluster;
};

static int run_copy(struct cli *cli, const struct direction *way, int argc,
		    char **argv)
{
	struct copy copy = {.lock = PTHREAD_MUTEX_INITIALIZER,
			    .may_begin = PTHREAD_COND_INITIALIZER};
	int status = cli_options(cli, &argc, &argv, way->letters, cli_flag,
				 &copy.is_recursive);

	if (status != CLI_OK)
		return status;
	if (argc < 2)
		return cli_usage(way->name, "%s: %s are needed", way->name,
				 way->operands);
	const int first = way->from_cluster ? 0 : argc - 1;
	const int end = way->to_cluster ? argc : argc - 1;

	status = cli->at != NULL
			 ? at_open(cli, argv + first, end - first)
			 : host_paths_open(cli, argv + first, end - first);
	if (status != CLI_OK)
		return status;
	copy.from_fs = way->from_cluster ? cli->fs : NULL;
	copy.to_fs = way->to_cluster ? cli->fs : NULL;
	/* A plain cp makes a new file, and is silent in scripts, as cp(1). */
	copy.copies_times = copy.is_recursive || copy.from_fs != copy.to_fs;
	transfer_begin(&copy.transfer, cli, way->name);
	copy.transfer.quiet = !copy.copies_times && !copy.transfer.progress;
	return copy_all(&copy, argc, argv);
}

int command_put(struct cli *cli, int argc, char **argv)
{
	static const struct direction put = {"put", "r%", "LOCAL and PATH",
					     false, true};

	return run_copy(cli, &put, argc, argv);
}

int command_get(struct cli *cli, int argc, char **argv)
{
	static const struct direction get = {"get", "r%@:", "PATH and LOCAL",
					     true, false};

	return run_copy(cli, &get, argc, argv);
}

int command_cp(struct cli *cli, int argc, char **argv)
{
	static const struct direction cp = {"cp", "r%", "two paths", true,
					    true};

	return run_copy(cli, &cp, argc, argv);
}

/* cat makes no file, so it follows every link, as ls and stat do. */
int command_cat(struct cli *cli, int argc, char **argv)
{
	struct copy copy = {.is_recursive = false};
	int status = cli_options(cli, &argc, &argv, "@:", NULL, NULL);

	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return cli_usage("cat", "cat: PATH is missing");
	status = at_open(cli, argv, argc);
	if (status != CLI_OK)
		return status;
	transfer_begin(&copy.transfer, cli, "cat");
	for (int i = 0; i < argc; i++) {
		struct raftfs_attr attr;
		enum rfs_err err = raftfs_walk(cli->fs, argv[i], true, &attr);

		if (err != RFS_ERR_OK) {
			transfer_fail(&copy.transfer, argv[i], err);
			continue;
		}
		const struct handle from =
			handle_of_inode(cli->fs, cli->who, &attr);

		copy_to_stream(&copy, &from, argv[i]);
	}
	return copy.transfer.status;
}
