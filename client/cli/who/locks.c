/* raftfs locks: who holds or waits for locks, and who keeps deleted files. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/cli.h"
#include "client/cli/files/host_paths.h"
#include "client/cli/who/atlas.h"
#include "client/cli/who/grid.h"
#include "client/cli/who/inquiry.h"
#include "common/check.h"
#include "common/output/show.h"
#include "common/value.h"
#include "storaged/core/session/holdings.h"

/* A frozen mount with a delegation of directories delays a lookup for longer.
 */
#define LOOKUP_NS (3 * NS_PER_SEC)

/* What PATH selects. */
struct scope {
	bool is_file;
	enum rfs_err err; /* of its lookup */
	uint64_t ino;	  /* 0: only the text counts */
	char text[PATH_MAX];
};

struct row {
	const DistributedFs__Holding *holding;
	char *path;
	bool is_stale; /* its session has not answered */
};

/* --- printing --- */

static const char *kind_name(uint32_t kind)
{
	static const char *const names[] = {
		[HOLDING_RANGE] = "fcntl",
		[HOLDING_FLOCK] = "flock",
		[HOLDING_DELEGATION] = "delegation",
		[HOLDING_DELETED] = "open",
		[HOLDING_OWNER] = "mount",
		[HOLDING_CHANGES] = "changes",
	};

	return kind < sizeof(names) / sizeof(names[0]) ? names[kind] : "other";
}

static void print_json(struct json *json, const struct row *row)
{
	const DistributedFs__Holding *h = row->holding;

	json_open(json, NULL, '{');
	json_text(json, "path", row->path);
	json_uint(json, "ino", h->ino);
	json_bool(json, "deleted", h->is_deleted);
	json_uint(json, "size", h->size_bytes);
	json_text(json, "kind", kind_name(h->kind));
	json_bool(json, "exclusive", h->is_exclusive);
	json_bool(json, "waits", h->waits);
	if (h->kind == HOLDING_RANGE)
		json_uint(json, "first", h->first);
	if (h->kind == HOLDING_RANGE && h->last < INT64_MAX)
		json_uint(json, "last", h->last);
	json_uint(json, "session", h->session);
	json_bool(json, "stale", row->is_stale);
	json_text(json, h->is_remote ? "client" : "node", h->via);
	json_text(json, "host", h->host[0] != '\0' ? h->host : NULL);
	json_text(json, "program", h->program[0] != '\0' ? h->program : NULL);
	if (h->pid != 0)
		json_uint(json, "pid", h->pid);
	if (h->has_user)
		json_uint(json, "uid", h->uid);
	if (h->age_ns >= 0)
		json_int(json, "age_ns", h->age_ns);
	json_close(json, '}');
}

static void add_what(struct grid *grid, const DistributedFs__Holding *h)
{
	const char *mode = h->is_exclusive ? "exclusive" : "shared";
	const char *kind = kind_name(h->kind);
	char size[SHOW_SIZE_BYTES];

	if (h->kind == HOLDING_DELETED)
		grid_add(grid, "open, %s",
			 units_format_size(h->size_bytes, size, sizeof(size)));
	else if (h->kind == HOLDING_CHANGES)
		grid_add(grid, "%s",
			 h->waits ? "read or change" : "unsent changes");
	else if (h->kind == HOLDING_DELEGATION)
		grid_add(grid, "%s", kind);
	else if (h->kind != HOLDING_RANGE)
		grid_add(grid, "%s %s", mode, kind);
	else if (h->last >= INT64_MAX)
		grid_add(grid, "%s %s %" PRIu64 "-end", mode, kind, h->first);
	else
		grid_add(grid, "%s %s %" PRIu64 "-%" PRIu64, mode, kind,
			 h->first, h->last);
}

static void add_row(struct grid *grid, const struct row *row)
{
	const DistributedFs__Holding *h = row->holding;
	char span[SHOW_SPAN_BYTES];

	grid_add(grid, "%" PRIu64, h->session);
	grid_add_host(grid, h->via, h->host, h->is_remote);
	grid_add_process(grid, h->program, h->pid);
	grid_add(grid, "%s", h->has_user ? grid_user(h->uid) : "");
	grid_add(grid, "%s%s", h->waits ? "waits" : "holds",
		 row->is_stale ? "?" : "");
	grid_add(grid, "%s", h->age_ns >= 0 ? show_span(h->age_ns, span) : "");
	add_what(grid, h);
	grid_add(grid, "%s%s", row->path, h->is_deleted ? " (deleted)" : "");
}

static void print_rows(const struct cli *cli, const struct row *rows,
		       size_t count)
{
	struct json json;
	struct grid grid;

	if (cli->json) {
		json_init(&json, stdout);
		json_open(&json, NULL, '[');
		for (size_t i = 0; i < count; i++)
			print_json(&json, &rows[i]);
		json_close(&json, ']');
		return;
	}
	grid_init(&grid,
		  "SESSION\tHOST\tPROCESS\tUSER\tSTATE\tAGE\tWHAT\tPATH\t");
	for (size_t i = 0; i < count; i++)
		add_row(&grid, &rows[i]);
	grid_finish(&grid);
}

static void warn_of_silence(const struct inquiry *inquiry)
{
	const DistributedFs__SessionList *list = inquiry->roster.list;

	fflush(stdout);
	for (size_t i = 0; i < list->n_sessions; i++) {
		const DistributedFs__SessionInfo *info = list->sessions[i];

		if (info->client != NULL && !info->is_expired)
			inquiry_warn_of_miss(inquiry, info);
	}
}

/* --- selecting --- */

/* Its directory is gone too, so it has only its name. */
static bool has_no_place(const struct row *row)
{
	return row->holding->is_deleted && row->path[0] != '/';
}

/* The text also finds a file that was deleted or replaced. One without a place
 * may have been in any directory. */
static bool is_selected(const struct scope *scope, const struct atlas *atlas,
			const struct row *row)
{
	const size_t length = strlen(scope->text);

	if (scope->ino != 0 &&
	    atlas_is_within(atlas, row->holding->ino, scope->ino))
		return true;
	if (has_no_place(row))
		return !scope->is_file ||
		       strcmp(row->path, basename(scope->text)) == 0;
	return length > 0 && strncmp(row->path, scope->text, length) == 0 &&
	       (row->path[length] == '\0' || row->path[length] == '/');
}

/* Of each file: the holders, then the waiters, each the oldest first. */
static int compare_rows(const void *a, const void *b)
{
	const struct row *left = a, *right = b;
	const DistributedFs__Holding *x = left->holding, *y = right->holding;
	const int order = strcmp(left->path, right->path);

	if (order != 0)
		return order;
	if (x->waits != y->waits)
		return x->waits ? 1 : -1;
	if (x->age_ns != y->age_ns)
		return x->age_ns > y->age_ns ? -1 : 1;
	return (x->first > y->first) - (x->first < y->first);
}

static size_t select_rows(const struct inquiry *inquiry,
			  const struct scope *scope, const struct atlas *atlas,
			  struct row *rows)
{
	size_t count = 0;

	for (size_t i = 0; i < inquiry->list->n_holdings; i++) {
		const DistributedFs__Holding *h = inquiry->list->holdings[i];
		const DistributedFs__SessionInfo *info =
			roster_session(&inquiry->roster, h->session);

		const struct row row = {
			.holding = h,
			.path = atlas_path(atlas, h->ino),
			.is_stale =
				info != NULL && (roster_is_silent(info) ||
						 inquiry_misses(inquiry, info)),
		};
		if (is_selected(scope, atlas, &row))
			rows[count++] = row;
		else
			free(row.path);
	}
	qsort(rows, count, sizeof(*rows), compare_rows);
	return count;
}

static enum rfs_err find_paths(const struct inquiry *inquiry,
			       const struct scope *scope, struct atlas *atlas)
{
	if (inquiry->ino != 0 && scope->text[0] != '\0')
		atlas_add(atlas, inquiry->ino, 0, scope->text, false);
	for (size_t i = 0; i < inquiry->list->n_holdings; i++) {
		const DistributedFs__Holding *h = inquiry->list->holdings[i];

		atlas_add(atlas, h->ino, h->dir, h->name, h->is_deleted);
	}
	return atlas_complete(atlas);
}

/* A deleted file has the name by which its holder knew it, so a path may select
 * too much or too little. */
static void warn_of_doubts(const struct inquiry *inquiry,
			   const struct scope *scope, const struct row *rows,
			   size_t count)
{
	bool has_guess = false, has_deleted = false;

	for (size_t i = 0; i < count; i++)
		has_guess |= has_no_place(&rows[i]);
	for (size_t i = 0; i < inquiry->list->n_holdings; i++)
		has_deleted |= inquiry->list->holdings[i]->is_deleted;
	if (has_guess && scope->ino != RAFTFS_ROOT_INO)
		fputs("raftfs: the deleted files without a path may have been "
		      "elsewhere: their directories are gone\n",
		      stderr);
	else if (count == 0 && scope->err == RFS_ERR_NOENT && has_deleted)
		fputs("raftfs: a deleted file may be open under an earlier "
		      "name; \"raftfs locks\" lists them all\n",
		      stderr);
}

static enum rfs_err show(const struct cli *cli, const struct inquiry *inquiry,
			 const struct scope *scope)
{
	struct atlas atlas = {.fs = cli->fs};
	struct row *rows = calloc(inquiry->list->n_holdings + 1, sizeof(*rows));
	enum rfs_err err = find_paths(inquiry, scope, &atlas);

	CHECK(rows != NULL);
	const size_t count =
		err ? 0 : select_rows(inquiry, scope, &atlas, rows);

	if (!err && count == 0 && scope->err == RFS_ERR_NOENT)
		err = scope->err;
	if (!err)
		print_rows(cli, rows, count);
	warn_of_silence(inquiry);
	warn_of_doubts(inquiry, scope, rows, count);
	for (size_t i = 0; i < count; i++)
		free(rows[i].path);
	free(rows);
	atlas_fini(&atlas);
	return err;
}

static enum rfs_err run(const struct cli *cli, const char *path)
{
	struct raftfs brief = session_within(cli->fs, LOOKUP_NS);
	struct raftfs_attr attr = {.ino = RAFTFS_ROOT_INO, .mode = S_IFDIR};
	struct inquiry inquiry = {
		.roster.fs = cli->fs,
		.flags = DISTRIBUTED_FS__HOLDINGS_FLAG__HOLDINGS_AND_DELETED};
	struct scope scope = {.err = RFS_ERR_OK};
	const bool is_plain = value_path(path, scope.text, sizeof(scope.text));

	if (!is_plain)
		scope.text[0] = '\0';
	if (!is_plain || scope.text[0] != '\0')
		scope.err = raftfs_walk(&brief, path, true, &attr);
	if (scope.err && scope.err != RFS_ERR_NOENT &&
	    scope.err != RFS_ERR_BUSY && !lockcall_is_outage(scope.err))
		return scope.err;
	scope.ino = scope.err ? 0 : attr.ino;
	scope.is_file = !S_ISDIR(attr.mode);
	inquiry.ino = scope.is_file ? scope.ino : 0;
	enum rfs_err err = inquiry_run(&inquiry);

	if (!err)
		err = show(cli, &inquiry, &scope);
	inquiry_fini(&inquiry);
	return err;
}

int command_locks(struct cli *cli, int argc, char **argv)
{
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);

	if (status == CLI_OK && argc > 1)
		status = cli_usage("locks", "locks: expected one path at most");
	cli->assumes_yes = true; /* it changes nothing */
	if (status == CLI_OK)
		status = host_paths_open(cli, argv, argc);
	if (status != CLI_OK)
		return status;
	const char *path = argc > 0 ? argv[0] : "/";
	const enum rfs_err err = run(cli, path);

	return err ? cli_fail(path, err) : CLI_OK;
}
