/* du: adds up the space of trees. */
#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/cli/copy/transfer.h"
#include "client/cli/files/at.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/value.h"

#define APPARENT_SIZE 'A' /* has no short form */

struct sum {
	uint64_t bytes; /* allocated */
	uint64_t apparent_bytes;
	uint64_t files;
};

struct du {
	struct cli *cli;
	struct json json;
	bool all, summary, with_total, human, apparent, in_bytes;
	size_t depth_max;
	bool may_overlap; /* several operands can lead to any inode twice */
	void *seen;	  /* tsearch(3) tree of inode numbers */
	struct sum total;
	int status;
};

static bool du_option(void *ctx, int letter, const char *value)
{
	struct du *du = ctx;
	uint64_t depth;

	du->all |= letter == 'a';
	du->summary |= letter == 's';
	du->with_total |= letter == 'c';
	du->apparent |= letter == 'b' || letter == APPARENT_SIZE;
	if (letter == 'b' || letter == 'h' || letter == 'k') {
		du->in_bytes = letter == 'b';
		du->human = letter == 'h';
	}
	if (letter != 'd')
		return true;
	if (!value_number(value, 0, SIZE_MAX, &depth))
		return false;
	du->depth_max = depth;
	return true;
}

static void fail(struct du *du, const char *path, enum rfs_err err)
{
	du->status = cli_worst(du->status, cli_fail(path, err));
}

/* path NULL: the total of all operands. */
static void print_sum(struct du *du, const char *path, const struct sum *sum)
{
	uint64_t amount = du->apparent ? sum->apparent_bytes : sum->bytes;
	char size[SHOW_SIZE_BYTES];

	if (du->cli->json) {
		json_open(&du->json, NULL, '{');
		json_text(&du->json, "path", path);
		json_uint(&du->json, "bytes", sum->bytes);
		json_uint(&du->json, "apparent_bytes", sum->apparent_bytes);
		json_uint(&du->json, "files", sum->files);
		json_close(&du->json, '}');
		return;
	}
	if (!du->human && !du->in_bytes)
		amount = amount / 1024 + (amount % 1024 != 0);
	printf("%s\t", show_size(amount, du->human, size));
	quote_print(stdout, path != NULL ? path : "total");
	printf("\n");
}

static int compare_inodes(const void *a, const void *b)
{
	const uint64_t *left = a, *right = b;

	return (*left > *right) - (*left < *right);
}

static bool is_first_visit(struct du *du, const struct walk_item *item)
{
	const struct raftfs_attr *attr = &item->to.attr;

	if (!du->may_overlap && (S_ISDIR(attr->mode) || attr->nlink < 2))
		return true;
	if (tfind(&attr->ino, &du->seen, compare_inodes) != NULL)
		return false;
	uint64_t *ino = malloc(sizeof(*ino));

	if (ino != NULL)
		*ino = attr->ino;
	if (ino != NULL && tsearch(ino, &du->seen, compare_inodes) != NULL)
		return true;
	free(ino);
	fail(du, item->to_path, RFS_ERR_NOMEM);
	return false;
}

/* Sparse files and shared data can add up to more than 64 bits hold. */
static void add(uint64_t *to, uint64_t amount)
{
	*to += MIN(amount, UINT64_MAX - *to);
}

static enum rfs_err leave(struct walk *walk, struct walk_item *item)
{
	struct du *du = walk->ctx;
	const struct sum *sum = item->own;
	struct sum *above = item->depth > 0 ? item->parent->own : &du->total;

	add(&above->bytes, sum->bytes);
	add(&above->apparent_bytes, sum->apparent_bytes);
	above->files += sum->files;
	if (item->depth <= du->depth_max &&
	    (du->all || item->depth == 0 || S_ISDIR(item->to.attr.mode)))
		print_sum(du, item->to_path, sum);
	walk->is_stopped = ferror(stdout);
	return RFS_ERR_OK;
}

/* A directory that cannot be read still counts. */
static enum rfs_err visit(struct walk *walk, struct walk_item *item)
{
	const struct raftfs_attr *attr = &item->to.attr;

	if (!is_first_visit(walk->ctx, item))
		return RFS_ERR_OK;
	struct sum *sum = item->own = malloc(sizeof(*sum));

	if (sum == NULL)
		return RFS_ERR_NOMEM;
	*sum = (struct sum){
		.bytes = attr->blocks * S_BLKSIZE,
		.apparent_bytes = S_ISDIR(attr->mode) ? 0 : attr->size,
		.files = 1,
	};
	if (!S_ISDIR(attr->mode))
		return leave(walk, item);
	const enum rfs_err err = walk_descend(walk, item);

	if (err != RFS_ERR_OK)
		leave(walk, item);
	return err;
}

static void add_operand(struct du *du, char *path)
{
	static const struct walk_verb verb = {
		.threads = 1,
		.visits_extra = true,
		.reads_ahead = true,
		.visit = visit,
		.leave = leave,
	};
	struct listing_entry top = {.name = path};
	enum rfs_err err = raftfs_walk(du->cli->fs, path, false, &top.attr);

	if (err != RFS_ERR_OK) {
		fail(du, path, err);
		return;
	}
	const int status = transfer_print_tree(du->cli, &verb, du, &top);

	du->status = cli_worst(du->status, status);
}

int command_du(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"all", no_argument, NULL, 'a'},
		{"apparent-size", no_argument, NULL, APPARENT_SIZE},
		{"bytes", no_argument, NULL, 'b'},
		{"human-readable", no_argument, NULL, 'h'},
		{"max-depth", required_argument, NULL, 'd'},
		{"summarize", no_argument, NULL, 's'},
		{"total", no_argument, NULL, 'c'},
		{"at", required_argument, NULL, '@'},
		{"help", no_argument, NULL, CLI_HELP},
		{NULL, 0, NULL, 0},
	};
	struct du du = {.cli = cli, .depth_max = SIZE_MAX};
	int status = cli_long_options(cli, "du", &argc, &argv, "abcd:hks",
				      longs, du_option, &du);

	if (status != CLI_OK)
		return status;
	if (du.summary &&
	    (du.all || (du.depth_max != SIZE_MAX && du.depth_max != 0)))
		return cli_usage("du", "du: -s cannot be used with -a or -d");
	status = at_open(cli, argv, argc);
	if (status != CLI_OK)
		return status;
	if (du.summary)
		du.depth_max = 0;
	du.may_overlap = argc > 1;
	json_init(&du.json, stdout);
	if (cli->json)
		json_open(&du.json, NULL, '[');
	for (int i = 0; i < MAX(argc, 1); i++)
		add_operand(&du, argc > 0 ? argv[i] : (char *)"/");
	if (du.with_total)
		print_sum(&du, NULL, &du.total);
	if (cli->json)
		json_close(&du.json, ']');
	tdestroy(du.seen, free);
	return du.status;
}
