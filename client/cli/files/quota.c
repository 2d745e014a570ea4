/* quota: lists, sets and clears the quotas of directories and users. */
#include <errno.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/cli.h"
#include "common/output/json.h"
#include "common/output/quote.h"
#include "client/cli/files/host_paths.h"
#include "client/lib/session.h"
#include "client/tree/handle.h"
#include "common/table.h"
#include "common/units.h"
#include "common/value.h"

#define PATH_BYTES 4096

/* --- whose --- */

static bool is_user(const char *text)
{
	return strncmp(text, "user=", 5) == 0;
}

/* "user=NAME" or "user=UID". */
static bool parse_user(const char *text, uint32_t *uid)
{
	const struct passwd *user = getpwnam(text);
	uint64_t number;

	if (user != NULL) {
		*uid = user->pw_uid;
		return true;
	}
	if (value_parse_digits(text, 10, &number) != RFS_ERR_OK ||
	    number > UINT32_MAX)
		return false;
	*uid = (uint32_t)number;
	return true;
}

/* A directory or a user; CLI_OK, or the exit code after the fault was said. */
static int find_subject(struct cli *cli, const char *text,
			struct raftfs_quota *quota)
{
	struct raftfs_attr attr;

	if (is_user(text))
		return parse_user(text + 5, &quota->uid)
			       ? CLI_OK
			       : cli_usage("quota",
					   "quota: there is no user %s",
					   text + 5);
	/* An unset variable of a script must not mean the whole tree. */
	if (text[0] == '\0')
		return cli_usage("quota", "quota: DIR is empty");
	enum rfs_err err = raftfs_walk(cli->fs, text, true, &attr);

	if (err == RFS_ERR_OK && !S_ISDIR(attr.mode))
		err = RFS_ERR_NOTDIR;
	quota->ino = attr.ino;
	return err == RFS_ERR_OK ? CLI_OK : cli_fail(text, err);
}

/* --- set and clear --- */

static int take_limit(const char *text, struct raftfs_quota *quota)
{
	if (strncmp(text, "bytes=", 6) != 0 && strncmp(text, "files=", 6) != 0)
		return cli_usage("quota",
				 "quota: %s: not bytes=SIZE or files=NUMBER",
				 text);
	if (text[0] == 'b'
		    ? value_size(text + 6, 0, VALUE_SIZE_MAX_BYTES,
				 &quota->bytes_max)
		    : value_number(text + 6, 0, UINT64_MAX, &quota->files_max))
		return CLI_OK;
	return cli_usage("quota", "quota: %s: expected %s", text,
			 value_expected());
}

/* As sets of RAFTFS_KEEP_BYTES and RAFTFS_KEEP_FILES. */
struct limits {
	unsigned named; /* on the command line */
	unsigned kept;	/* with the value "keep" */
};

static int take_limits(int argc, char **argv, struct raftfs_quota *quota,
		       struct limits *limits)
{
	int status = CLI_OK;

	for (int i = 0; i < argc && status == CLI_OK; i++) {
		const unsigned which = argv[i][0] == 'b' ? RAFTFS_KEEP_BYTES
							 : RAFTFS_KEEP_FILES;

		limits->named |= which;
		limits->kept &= ~which;
		if (strcmp(argv[i], "bytes=keep") == 0 ||
		    strcmp(argv[i], "files=keep") == 0)
			limits->kept |= which;
		else
			status = take_limit(argv[i], quota);
	}
	if (status != CLI_OK || argc == 0)
		return status;
	if (limits->kept == limits->named)
		return cli_usage(
			"quota",
			"quota: keep needs a value for the other limit");
	if (!limits->kept && quota->bytes_max == 0 && quota->files_max == 0)
		return cli_usage("quota", "quota: 0 is no limit; use clear");
	return CLI_OK;
}

/* The present limits of a directory or user; both are 0 if there are none. */
static enum rfs_err find_limits(struct raftfs *fs,
				const struct raftfs_quota *subject,
				struct raftfs_quota *found)
{
	struct raftfs_quota *quotas;
	size_t count;
	const enum rfs_err err =
		raftfs_quotas(fs, subject->ino, &quotas, &count);

	if (err != RFS_ERR_OK)
		return err;
	for (size_t i = 0; i < count; i++)
		if (quotas[i].ino == subject->ino &&
		    quotas[i].uid == subject->uid)
			*found = quotas[i];
	free(quotas);
	return RFS_ERR_OK;
}

static void report_erased(const struct raftfs_quota *old, unsigned named)
{
	const char *name = named == RAFTFS_KEEP_FILES ? "bytes" : "files";
	const uint64_t max =
		named == RAFTFS_KEEP_FILES ? old->bytes_max : old->files_max;

	if (max > 0)
		fprintf(stderr,
			"raftfs: quota: the limit %s=%" PRIu64
			" is removed, because it was not given; "
			"to change only the other limit, add %s=keep\n",
			name, max, name);
}

static int change(struct cli *cli, int argc, char **argv, bool clears)
{
	struct raftfs_quota quota = {.ino = 0}, old = {.ino = 0};
	struct limits limits = {.named = 0};
	enum rfs_err err = RFS_ERR_OK;

	if (argc < 1 || clears != (argc == 1))
		return cli_usage("quota", "quota: of what%s?",
				 clears ? "" : ", and how much");
	int status = take_limits(argc - 1, argv + 1, &quota, &limits);

	if (status == CLI_OK)
		status = host_paths_open(cli, argv, is_user(argv[0]) ? 0 : 1);
	if (status == CLI_OK)
		status = find_subject(cli, argv[0], &quota);
	if (status != CLI_OK)
		return status;
	/* A remote client gets the better reason from the change itself. */
	if ((limits.named == RAFTFS_KEEP_BYTES ||
	     limits.named == RAFTFS_KEEP_FILES) &&
	    !session_is_remote(cli->fs))
		err = find_limits(cli->fs, &quota, &old);
	if (err == RFS_ERR_OK)
		err = raftfs_change_quota(cli->fs, &quota, limits.kept);
	if (err == RFS_ERR_NODATA)
		return cli_fail_handle(argv[0],
				       handle_refuse(err, "there is no quota"));
	if (err != RFS_ERR_OK)
		return cli_fail(argv[0], err);
	report_erased(&old, limits.named);
	return CLI_OK;
}

/* --- list --- */

/* A directory that a listing has shown. The table of these lets each parent be
 * listed once, however many quotas lie below it. */
struct known_dir {
	struct table_link link;
	uint64_t ino, parent;
	char name[];
};

static void remember(struct table *dirs, uint64_t parent,
		     const struct raftfs_entry *entry)
{
	const size_t bytes = strlen(entry->name) + 1;
	struct known_dir *dir;

	if (!S_ISDIR(entry->mode) || strcmp(entry->name, ".") == 0 ||
	    strcmp(entry->name, "..") == 0 || table_find(dirs, entry->ino) ||
	    (dir = calloc(1, sizeof(*dir) + bytes)) == NULL)
		return;
	dir->ino = entry->ino;
	dir->parent = parent;
	memcpy(dir->name, entry->name, bytes);
	if (!table_add(dirs, dir, &dir->link, &dir->ino))
		free(dir);
}

/* NULL: the directory is gone, or its parent cannot be listed. */
static const struct known_dir *find_dir(struct raftfs *fs, struct table *dirs,
					uint64_t ino)
{
	const struct known_dir *dir = table_find(dirs, ino);
	struct raftfs_attr parent;
	struct raftfs_page page;
	uint64_t cookie = 0;
	bool end = false;

	if (dir != NULL || raftfs_lookup(fs, ino, "..", &parent) != RFS_ERR_OK)
		return dir;
	while (!end && raftfs_readdir(fs, parent.ino, cookie, false, &page) ==
			       RFS_ERR_OK) {
		for (size_t i = 0; i < page.count; i++) {
			remember(dirs, parent.ino, &page.entries[i]);
			cookie = page.entries[i].cookie;
		}
		end = page.end || page.count == 0;
		raftfs_page_free(&page);
	}
	return table_find(dirs, ino);
}

/* From the directory up to the root; "inode N" when it is gone by now. */
static void find_path(struct raftfs *fs, struct table *dirs, uint64_t ino,
		      char path[PATH_BYTES])
{
	size_t at = PATH_BYTES - 1;
	uint64_t top = ino;

	path[at] = '\0';
	while (top != RAFTFS_ROOT_INO) {
		const struct known_dir *dir = find_dir(fs, dirs, top);

		if (dir == NULL || strlen(dir->name) + 1 > at) {
			snprintf(path, PATH_BYTES, "inode %" PRIu64, ino);
			return;
		}
		at -= strlen(dir->name);
		memcpy(path + at, dir->name, strlen(dir->name));
		path[--at] = '/';
		top = dir->parent;
	}
	if (path[at] == '\0')
		path[--at] = '/';
	memmove(path, path + at, PATH_BYTES - at);
}

static void name_subject(struct cli *cli, struct table *dirs,
			 const struct raftfs_quota *quota,
			 char text[PATH_BYTES])
{
	const struct passwd *user = quota->ino ? NULL : getpwuid(quota->uid);

	if (quota->ino != 0)
		find_path(cli->fs, dirs, quota->ino, text);
	else if (user != NULL)
		snprintf(text, PATH_BYTES, "user=%s", user->pw_name);
	else
		snprintf(text, PATH_BYTES, "user=%" PRIu32, quota->uid);
}

static void print_json(struct json *json, const char *subject,
		       const struct raftfs_quota *quota)
{
	json_open(json, NULL, '{');
	json_text(json, quota->ino ? "path" : "user",
		  quota->ino ? subject : subject + 5);
	if (quota->ino == 0)
		json_uint(json, "uid", quota->uid);
	json_uint(json, "bytes", quota->bytes);
	json_uint(json, "bytes_max", quota->bytes_max);
	json_uint(json, "files", quota->files);
	json_uint(json, "files_max", quota->files_max);
	json_bool(json, "counting", quota->counting);
	if (quota->ino != 0)
		json_uint(json, "ino", quota->ino);
	json_close(json, '}');
}

static void print_text(const char *subject, const struct raftfs_quota *quota)
{
	char used[24], most[24] = "-", files[24] = "-";

	if (quota->bytes_max > 0)
		units_format_size(quota->bytes_max, most, sizeof(most));
	if (quota->files_max > 0)
		snprintf(files, sizeof(files), "%" PRIu64, quota->files_max);
	printf("%12s %12s %12" PRIu64 " %12s  ",
	       units_format_size(quota->bytes, used, sizeof(used)), most,
	       quota->files, files);
	if (quota->ino == 0 || subject[0] != '/')
		quote_print_text(stdout, subject);
	else
		quote_print(stdout, subject);
	puts(quota->counting ? " (still counting)" : "");
}

static int list(struct cli *cli, int argc, char **argv)
{
	struct raftfs_quota *quotas = NULL, asked = {.ino = 0};
	char *subject = malloc(PATH_BYTES);
	struct table dirs = {.anchor = NULL};
	struct known_dir *dir;
	struct json json;
	size_t count = 0;
	int status = subject != NULL ? cli_open(cli) : CLI_FAILED;

	if (status == CLI_OK && argc > 0)
		status = find_subject(cli, argv[0], &asked);
	if (status != CLI_OK)
		goto out;
	enum rfs_err err = raftfs_quotas(cli->fs, asked.ino, &quotas, &count);

	if (err != RFS_ERR_OK) {
		status = cli_fail("quota", err);
		goto out;
	}
	if (cli->json) {
		json_init(&json, stdout);
		json_open(&json, NULL, '[');
	} else if (count > 0) {
		printf("%12s %12s %12s %12s\n", "used", "limit", "files",
		       "limit");
	}
	for (size_t i = 0; i < count; i++) {
		if (argc > 0 && asked.ino == 0 && quotas[i].uid != asked.uid)
			continue;
		name_subject(cli, &dirs, &quotas[i], subject);
		if (cli->json)
			print_json(&json, subject, &quotas[i]);
		else
			print_text(subject, &quotas[i]);
	}
	if (cli->json)
		json_close(&json, ']');
out:
	while ((dir = table_shift(&dirs)) != NULL)
		free(dir);
	table_fini(&dirs);
	free(quotas);
	free(subject);
	return status;
}

int command_quota(struct cli *cli, int argc, char **argv)
{
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);

	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return list(cli, 0, argv);
	if (strcmp(argv[0], "list") == 0 && argc <= 2)
		return list(cli, argc - 1, argv + 1);
	if (strcmp(argv[0], "set") == 0)
		return change(cli, argc - 1, argv + 1, false);
	if (strcmp(argv[0], "clear") == 0)
		return change(cli, argc - 1, argv + 1, true);
	return cli_usage("quota", "quota: set, list or clear is missing");
}
