/* history: lists the versions of a file, or what a directory has lost. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/cli/files/host_paths.h"
#include "client/cli/files/undelete_loss.h"
#include "client/lib/versions.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/pastino.h"

#define LINKS_MAX 40

struct history {
	struct cli *cli;
	bool human;
	char *path;
	struct raftfs_history kept;
	struct version_list versions, deleted;
	struct undelete_loss loss;
	bool is_dir; /* The path is a directory, or was one last. */
	struct json json;
};

static const char *const fates[] = {
	[VERSION_CURRENT] = "current",	 [VERSION_CHANGED] = "changed",
	[VERSION_REPLACED] = "replaced", [VERSION_MOVED] = "renamed",
	[VERSION_DELETED] = "deleted",
};

/* --- the path --- */

/* Removes dots and double slashes from an absolute path, in place. */
static void drop_dots(char *path)
{
	size_t end = 0;

	for (const char *name = path; *(name += strspn(name, "/")) != '\0';) {
		const size_t bytes = strcspn(name, "/");

		if (bytes > 2 || strncmp(name, "..", bytes) != 0) {
			path[end++] = '/';
			memmove(path + end, name, bytes);
			end += bytes;
		} else if (bytes == 2) {
			while (end > 0 && path[--end] != '/')
				continue;
		}
		name += bytes;
	}
	path[MAX(end, 1)] = '\0';
}

/* The link ends at `slash`, which is a 0 for now. */
static enum rfs_err replace_link(struct history *h, uint64_t link,
				 const char *slash)
{
	char *target, *path;
	const enum rfs_err err = raftfs_readlink(h->cli->fs, link, &target);

	if (err != RFS_ERR_OK)
		return err;
	CHECK(asprintf(&path, "%s/../%s/%s", target[0] == '/' ? "" : h->path,
		       target, slash + 1) >= 0);
	drop_dots(path);
	free(target);
	free(h->path);
	h->path = path;
	return RFS_ERR_OK;
}

/* Replaces the present symbolic links above the last name, and looks that up.
 * The lookups also make a mount send the changes that it has kept back. */
static enum rfs_err look_up(struct history *h, struct raftfs_attr *attr)
{
	unsigned int links = 0;

	for (char *slash = h->path; (slash = strchr(slash + 1, '/')) != NULL;) {
		*slash = '\0';
		enum rfs_err err =
			raftfs_walk(h->cli->fs, h->path, false, attr);

		if (err == RFS_ERR_OK && S_ISLNK(attr->mode)) {
			err = ++links > LINKS_MAX
				      ? RFS_ERR_LOOP
				      : replace_link(h, attr->ino, slash);
			slash = err == RFS_ERR_OK ? h->path : slash;
		}
		*slash = '/';
		if (err != RFS_ERR_OK)
			return err;
	}
	return raftfs_walk(h->cli->fs, h->path, false, attr);
}

/* --- asking --- */

static int compare_deletions(const void *a, const void *b)
{
	const struct version *left = a, *right = b;

	if (left->stamp_ns != right->stamp_ns)
		return left->stamp_ns < right->stamp_ns ? -1 : 1;
	const int by_dir = strcmp(left->dir_path ? left->dir_path : "",
				  right->dir_path ? right->dir_path : "");

	return by_dir != 0 ? by_dir : strcmp(left->name, right->name);
}

/* A directory that had the path earlier is a deleted tree too. */
static void add_own_deletions(struct history *h)
{
	struct version_list *to = &h->deleted;
	const char *slash = strrchr(h->path, '/');

	to->versions =
		reallocarray(to->versions, to->count + h->versions.count + 1,
			     sizeof(*to->versions));
	CHECK(to->versions != NULL);
	for (size_t i = 0; i < h->versions.count; i++) {
		struct version own = h->versions.versions[i];

		if (own.fate != VERSION_DELETED)
			continue;
		own.at = strdup(own.at);
		own.name = strdup(slash + 1);
		own.dir_path = strndup(h->path, (size_t)(slash - h->path));
		own.name_exists =
			h->versions.versions[h->versions.count - 1].fate ==
			VERSION_CURRENT;
		CHECK(own.at && own.name && own.dir_path);
		to->versions[to->count++] = own;
	}
}

/* The directory was deleted and made again. This adds what the last deleted one
 * had. */
static enum rfs_err add_names_of_predecessor(struct history *h)
{
	struct version_list *to = &h->deleted, lost;
	const size_t count = h->versions.count;

	if (count < 2)
		return RFS_ERR_OK;
	const struct version *before = &h->versions.versions[count - 2];

	if (before->fate != VERSION_DELETED || !S_ISDIR(before->attr.mode))
		return RFS_ERR_OK;
	const enum rfs_err err =
		versions_deleted_below(h->cli->fs, before->attr.ino, &lost);

	if (err != RFS_ERR_OK)
		return err;
	to->versions = reallocarray(to->versions, to->count + lost.count + 1,
				    sizeof(*to->versions));
	CHECK(to->versions != NULL);
	while (lost.count > 0)
		to->versions[to->count++] = lost.versions[--lost.count];
	versions_free(&lost);
	return RFS_ERR_OK;
}

static int report_absence(const struct history *h, enum rfs_err err)
{
	char since[SHOW_TIME_BYTES];

	fprintf(stderr, "raftfs: ");
	quote_print(stderr, h->path);
	fprintf(stderr, ": %s; ", rfs_err_text(err));
	if (h->kept.oldest_ns != 0)
		fprintf(stderr,
			"neither a snapshot nor the window since %.*s shows "
			"it to this user\n",
			SHOW_SECONDS_LENGTH,
			show_time(h->kept.oldest_ns, since));
	else
		fprintf(stderr, "no snapshot shows it to this user, and there "
				"is no window; see raftfs snapshot window\n");
	return CLI_FAILED;
}

static int ask(struct history *h)
{
	struct raftfs *fs = h->cli->fs;
	struct raftfs_attr now;
	const enum rfs_err absence = look_up(h, &now);
	enum rfs_err err = absence;

	if (err == RFS_ERR_OK && pastino_is(now.ino))
		return cli_usage("history",
				 "history: give a path of the present, not one "
				 "below /" PASTINO_TOP_NAME);
	if (err == RFS_ERR_OK || err == RFS_ERR_NOENT ||
	    err == RFS_ERR_NOTDIR || err == RFS_ERR_ACCESS)
		err = raftfs_history(fs, &h->kept);
	if (err == RFS_ERR_OK)
		err = versions_of_path(fs, h->path, &h->versions);
	if (err != RFS_ERR_OK)
		return cli_fail(h->path, err);
	if (h->versions.count == 0)
		return report_absence(h, absence ? absence : RFS_ERR_NOENT);
	const struct raftfs_attr *last =
		absence ? &h->versions.versions[h->versions.count - 1].attr
			: &now;

	h->is_dir = S_ISDIR(last->mode);
	if (!h->is_dir)
		return CLI_OK;
	err = versions_deleted_below(fs, last->ino, &h->deleted);
	if (err == RFS_ERR_OK)
		err = add_names_of_predecessor(h);
	if (err != RFS_ERR_OK)
		return cli_fail(h->path, err);
	add_own_deletions(h);
	qsort(h->deleted.versions, h->deleted.count,
	      sizeof(*h->deleted.versions), compare_deletions);
	err = undelete_loss_of_list(fs, h->path, &h->deleted, &h->loss);
	return err == RFS_ERR_OK ? CLI_OK : cli_fail(h->path, err);
}

/* --- printing --- */

/* The path that a deleted name had at its moment. The caller frees it. */
static char *path_then(const struct version *version)
{
	char *path;

	CHECK(asprintf(&path, "%s/%s",
		       version->dir_path ? version->dir_path : "...",
		       version->name) >= 0);
	return path;
}

static void print_json_item(struct json *json, const struct version *version,
			    bool is_deletion)
{
	const struct raftfs_attr *attr = &version->attr;

	json_open(json, NULL, '{');
	if (is_deletion) {
		char *path = path_then(version);

		json_text(json, "path", version->dir_path ? path : NULL);
		json_text(json, "name", version->name);
		json_bool(json, "name_in_use", version->name_exists);
		free(path);
	}
	json_text(json, "at", version->at[0] ? version->at : NULL);
	json_text(json, "type", show_type(attr->mode));
	json_uint(json, "ino", pastino_own(attr->ino));
	json_uint(json, "size", attr->size);
	json_uint(json, "mode", attr->mode & 07777);
	json_uint(json, "uid", attr->uid);
	json_uint(json, "gid", attr->gid);
	json_int(json, "mtime_ns", attr->mtime_ns);
	json_int(json, "ctime_ns", attr->ctime_ns);
	json_text(json, "fate", fates[version->fate]);
	if (version->fate != VERSION_CURRENT) {
		json_int(json, "ended_after_ns", version->ended_after_ns);
		json_int(json, "ended_by_ns", version->ended_by_ns);
	}
	json_close(json, '}');
}

static void print_json(struct history *h)
{
	struct json *json = &h->json;

	json_init(json, stdout);
	json_open(json, NULL, '{');
	json_text(json, "path", h->path);
	json_int(json, "oldest_ns", h->kept.oldest_ns);
	json_open(json, "versions", '[');
	for (size_t i = 0; i < h->versions.count; i++)
		print_json_item(json, &h->versions.versions[i], false);
	json_close(json, ']');
	json_open(json, "deleted", '[');
	for (size_t i = 0; i < h->deleted.count; i++)
		print_json_item(json, &h->deleted.versions[i], true);
	json_close(json, ']');
	json_uint(json, "skipped_dirs", h->deleted.skipped_dirs);
	json_bool(json, "incomplete", h->loss.dir != NULL);
	json_close(json, '}');
}

static void print_line(const struct history *h, const struct version *version,
		       int at_width)
{
	const struct raftfs_attr *attr = &version->attr;
	const char *at = version->at[0] ? version->at : "-";
	char time[SHOW_TIME_BYTES], size[SHOW_SIZE_BYTES];

	printf("%.*s  %12s  ", SHOW_SECONDS_LENGTH,
	       show_time(h->is_dir ? version->ended_by_ns : attr->mtime_ns,
			 time),
	       S_ISDIR(attr->mode) ? "-"
				   : show_size(attr->size, h->human, size));
	quote_print(stdout, at);
	printf("%*s  ", at_width - (int)strlen(at), "");
	if (h->is_dir) {
		char *path = path_then(version);

		quote_print(stdout, path);
		printf(S_ISDIR(attr->mode) ? "/\n" : "\n");
		free(path);
		return;
	}
	printf("%s", fates[version->fate]);
	if (version->fate != VERSION_CURRENT)
		printf(" %.*s", SHOW_SECONDS_LENGTH,
		       show_time(version->ended_by_ns, time));
	if (!S_ISREG(attr->mode))
		printf(" (%s)", show_type(attr->mode));
	printf("\n");
}

static void print_table(const struct history *h)
{
	const struct version_list *list =
		h->is_dir ? &h->deleted : &h->versions;
	size_t at_width = strlen("AT");

	for (size_t i = 0; i < list->count; i++)
		at_width = MAX(at_width, strlen(list->versions[i].at));
	if (list->count > 0)
		printf("%-*s  %12s  %-*s  %s\n", SHOW_SECONDS_LENGTH,
		       h->is_dir ? "DELETED" : "MODIFIED", "SIZE",
		       (int)at_width, "AT", h->is_dir ? "PATH" : "THEN");
	for (size_t i = 0; i < list->count; i++)
		print_line(h, &list->versions[i], (int)at_width);
}

static bool lists_a_tree(const struct version_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		if (S_ISDIR(list->versions[i].attr.mode))
			return true;
	return false;
}

static void print_notes(const struct history *h)
{
	const struct version *last =
		&h->versions.versions[h->versions.count - 1];
	char since[SHOW_TIME_BYTES];

	fflush(stdout);
	if (h->is_dir && last->fate == VERSION_MOVED)
		fprintf(stderr,
			"The directory, or one above it, was renamed "
			"after %s.\n",
			last->at);
	if (h->is_dir && h->deleted.count == 0)
		fprintf(stderr, "No deleted file was found.\n");
	if (lists_a_tree(&h->deleted))
		fprintf(stderr,
			"AT may show only the rest of a deleted "
			"directory; raftfs undelete brings back all%s.\n",
			h->loss.dir != NULL ? " that is kept" : "");
	if (h->loss.dir != NULL)
		undelete_loss_print(&h->loss);
	if (h->deleted.skipped_dirs > 0)
		fprintf(stderr,
			"Directories that this user cannot list were left "
			"out: %" PRIu64 ".\n",
			h->deleted.skipped_dirs);
	if (h->kept.oldest_ns == 0)
		fprintf(stderr,
			"There is no window, %s; see raftfs snapshot window.\n",
			h->kept.snapshots ? "so only snapshots were searched"
					  : "and no snapshot");
	else if (h->is_dir && h->deleted.count == 0)
		fprintf(stderr, "The window begins at %.*s.\n",
			SHOW_SECONDS_LENGTH,
			show_time(h->kept.oldest_ns, since));
}

int command_history(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"human-readable", no_argument, NULL, 'h'},
		{"help", no_argument, NULL, CLI_HELP},
		{NULL, 0, NULL, 0},
	};
	struct history h = {.cli = cli};
	int status = cli_long_options(cli, "history", &argc, &argv, "h", longs,
				      cli_flag, &h.human);

	if (status != CLI_OK)
		return status;
	if (argc != 1 || argv[0][0] == '\0')
		return cli_usage("history", "history: give one PATH");
	status = host_paths_resolve(cli, argv[0], false, &h.path);
	if (status != CLI_OK)
		return status;
	status = ask(&h);
	if (status == CLI_OK && cli->json) {
		print_json(&h);
	} else if (status == CLI_OK) {
		print_table(&h);
		print_notes(&h);
	}
	versions_free(&h.versions);
	versions_free(&h.deleted);
	undelete_loss_free(&h.loss);
	free(h.path);
	return status;
}
