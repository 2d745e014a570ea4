/* ls: lists directories. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/copy/transfer.h"
#include "client/cli/files/at.h"
#include "common/output/json.h"
#include "common/output/quote.h"
#include "common/output/show.h"

struct ls {
	struct cli *cli;
	struct json json;
	bool all, lines, human, inodes, recursive, reverse;
	bool zero;   /* raw names, each ended by NUL */
	bool itself; /* a directory is shown like a file */
	int order;   /* 't', 'S', or 0 for names */
	bool titled; /* each directory's path comes before its names */
	bool has_printed;
	int inode_columns;
	int status;
};

static bool ls_option(void *ctx, int letter, const char *value)
{
	struct ls *ls = ctx;

	(void)value;
	ls->all |= letter == 'a' || letter == 'A';
	ls->lines |= letter == 'l';
	ls->human |= letter == 'h';
	ls->inodes |= letter == 'i';
	ls->recursive |= letter == 'R';
	ls->reverse |= letter == 'r';
	ls->zero |= letter == '0';
	ls->itself |= letter == 'd';
	if (letter == 't' || letter == 'S')
		ls->order = letter;
	return true;
}

static void fail(struct ls *ls, const char *path, enum rfs_err err)
{
	ls->status = cli_worst(ls->status, cli_fail(path, err));
}

/* --- one name --- */

static void print_target(struct cli *cli, uint64_t ino)
{
	char *target;

	if (raftfs_readlink(cli->fs, ino, &target) != RFS_ERR_OK)
		return;
	printf(" -> ");
	quote_print(stdout, target);
	free(target);
}

static void print_attributes(const struct ls *ls,
			     const struct raftfs_attr *attr)
{
	char mode[SHOW_MODE_BYTES], time[SHOW_TIME_BYTES];
	char size[SHOW_SIZE_BYTES];

	show_mode(attr->mode, mode);
	if (attr->version == 0) {
		printf("%c????????? %3s %5s %5s %10s %16s ", mode[0], "?", "?",
		       "?", "?", "?");
		return;
	}
	show_time(attr->mtime_ns, time);
	time[16] = '\0'; /* to the minute */
	printf("%s %3u %5u %5u %10s %s ", mode, attr->nlink, attr->uid,
	       attr->gid, show_size(attr->size, ls->human, size), time);
}

static void print_entry(struct ls *ls, const char *name,
			const struct raftfs_attr *attr)
{
	ls->has_printed = true;
	if (ls->cli->json) {
		cli_attr_json(&ls->json, "name", name, attr);
		return;
	}
	if (ls->zero) {
		fwrite(name, 1, strlen(name) + 1, stdout);
		return;
	}
	if (ls->inodes)
		printf("%*" PRIu64 " ", ls->inode_columns, attr->ino);
	if (ls->lines)
		print_attributes(ls, attr);
	quote_print(stdout, name);
	if (ls->lines && S_ISLNK(attr->mode) && attr->version != 0)
		print_target(ls->cli, attr->ino);
	printf("\n");
}

/* --- directories --- */

static int compare(const void *a, const void *b, void *ctx)
{
	const struct ls *ls = ctx;
	const struct listing_entry *left = ls->reverse ? b : a;
	const struct listing_entry *right = ls->reverse ? a : b;

	if (ls->order == 't' && left->attr.mtime_ns != right->attr.mtime_ns)
		return left->attr.mtime_ns > right->attr.mtime_ns ? -1 : 1;
	if (ls->order == 'S' && left->attr.size != right->attr.size)
		return left->attr.size > right->attr.size ? -1 : 1;
	return strcmp(left->name, right->name);
}

static void sort(struct ls *ls, struct listing *listing)
{
	if (listing->count > 1)
		qsort_r(listing->entries, listing->count,
			sizeof(*listing->entries), compare, ls);
}

static bool is_shown(const struct ls *ls, const char *name)
{
	return ls->all || name[0] != '.';
}

static void align_inodes(struct ls *ls, const struct listing *listing)
{
	uint64_t largest = 0;

	for (size_t i = 0; i < listing->count; i++)
		if (is_shown(ls, listing->entries[i].name))
			largest = MAX(largest, listing->entries[i].attr.ino);
	ls->inode_columns = snprintf(NULL, 0, "%" PRIu64, largest);
}

static char *join(const char *dir, const char *name)
{
	const size_t length = strlen(dir);
	const char *slash = length > 0 && dir[length - 1] == '/' ? "" : "/";
	char *path;

	return asprintf(&path, "%s%s%s", dir, slash, name) < 0 ? NULL : path;
}

static void print_dir(struct ls *ls, const struct walk_item *dir,
		      struct listing *listing)
{
	const bool is_for_programs = ls->cli->json || ls->zero;

	if (ls->titled && !is_for_programs) {
		if (ls->recursive && ls->has_printed)
			printf("\n");
		quote_print(stdout, dir->to_path);
		printf(":\n");
		ls->has_printed = true;
	}
	sort(ls, listing);
	align_inodes(ls, listing);
	for (size_t i = 0; i < listing->count; i++) {
		const struct listing_entry *entry = &listing->entries[i];

		if (!is_shown(ls, entry->name))
			continue;
		/* Without titles, only a path tells where a name is. */
		char *name = ls->recursive && is_for_programs
				     ? join(dir->to_path, entry->name)
				     : strdup(entry->name);

		if (name == NULL)
			fail(ls, dir->to_path, RFS_ERR_NOMEM);
		else
			print_entry(ls, name, &entry->attr);
		free(name);
	}
}

/* Leaves only the directories that are listed next. */
static void listed(struct walk *walk, const struct walk_item *dir,
		   struct listing *listing)
{
	struct ls *ls = walk->ctx;
	size_t kept = 0;

	print_dir(ls, dir, listing);
	walk->is_stopped = ferror(stdout);
	for (size_t i = 0; i < listing->count; i++) {
		const struct listing_entry entry = listing->entries[i];

		if (ls->recursive && S_ISDIR(entry.attr.mode) &&
		    is_shown(ls, entry.name))
			listing->entries[kept++] = entry;
		else
			listing_free_entry(&entry);
	}
	listing->count = kept;
}

/* --- operands --- */

static void find_operands(struct ls *ls, int argc, char **argv,
			  struct listing *operands)
{
	for (int i = 0; i < argc; i++) {
		struct raftfs_attr attr;
		enum rfs_err err =
			raftfs_walk(ls->cli->fs, argv[i], !ls->itself, &attr);

		if (err == RFS_ERR_OK)
			err = listing_add(operands, argv[i], &attr);
		if (err != RFS_ERR_OK)
			fail(ls, argv[i], err);
	}
}

/* Scripts rely on the order of their operands. Only an option for the order, or
 * -R, sorts them as ls(1) does, with files first. */
static void list_operands(struct ls *ls, struct listing *operands)
{
	static const struct walk_verb verb = {.threads = 1,
					      .visits_extra = true,
					      .reads_ahead = true,
					      .visit = walk_descend,
					      .listed = listed};
	const bool sorts = ls->order != 0 || ls->reverse || ls->recursive;

	if (sorts)
		sort(ls, operands);
	align_inodes(ls, operands);
	for (size_t i = 0; sorts && i < operands->count; i++)
		if (ls->itself || !S_ISDIR(operands->entries[i].attr.mode))
			print_entry(ls, operands->entries[i].name,
				    &operands->entries[i].attr);
	for (size_t i = 0; i < operands->count; i++) {
		const struct listing_entry *entry = &operands->entries[i];

		if (!ls->itself && S_ISDIR(entry->attr.mode)) {
			const int status =
				transfer_print_tree(ls->cli, &verb, ls, entry);

			ls->status = cli_worst(ls->status, status);
		} else if (!sorts) {
			print_entry(ls, entry->name, &entry->attr);
		}
	}
}

int command_ls(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"all", no_argument, NULL, 'a'},
		{"directory", no_argument, NULL, 'd'},
		{"human-readable", no_argument, NULL, 'h'},
		{"inode", no_argument, NULL, 'i'},
		{"recursive", no_argument, NULL, 'R'},
		{"reverse", no_argument, NULL, 'r'},
		{"at", required_argument, NULL, '@'},
		{"help", no_argument, NULL, CLI_HELP},
		{NULL, 0, NULL, 0},
	};
	static char *root[] = {(char *)"/"};
	struct ls ls = {.cli = cli};
	struct listing operands = {.count = 0};
	int status = cli_long_options(cli, "ls", &argc, &argv, "01aAdhilrRSt",
				      longs, ls_option, &ls);

	if (status == CLI_OK)
		status = at_open(cli, argv, argc);
	if (status != CLI_OK)
		return status;
	ls.titled = argc > 1 || ls.recursive;
	find_operands(&ls, MAX(argc, 1), argc > 0 ? argv : root, &operands);
	json_init(&ls.json, stdout);
	if (cli->json)
		json_open(&ls.json, NULL, '[');
	list_operands(&ls, &operands);
	if (cli->json)
		json_close(&ls.json, ']');
	listing_free(&operands);
	return ls.status;
}
