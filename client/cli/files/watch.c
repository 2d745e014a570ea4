/* raftfs watch: print the changes below a path, one on each line. */
#include <ctype.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/check.h"
#include "common/units.h"

#define POSITION_BYTES 64
#define CLUSTER_DIGITS 16

struct watching {
	bool resumes;
	struct raftfs_position since;
	uint64_t cluster; /* of since; 0: not given */
	bool ends;	  /* when there is no change to print */
	const char *path;
	bool is_tree;
	struct raftfs_watch *watch;
};

/* Nothing, or @CLUSTER. */
static bool parse_cluster(const char *text, uint64_t *cluster)
{
	*cluster = 0;
	if (*text == '\0')
		return true;
	if (*text != '@' || strlen(text + 1) != CLUSTER_DIGITS ||
	    strspn(text + 1, "0123456789abcdef") != CLUSTER_DIGITS)
		return false;
	*cluster = strtoull(text + 1, NULL, 16);
	return *cluster != 0;
}

/* INDEX[.PART][@CLUSTER]. */
static bool parse_position(const char *text, struct raftfs_position *position,
			   uint64_t *cluster)
{
	unsigned long long part = 0;
	char *end;

	errno = 0;
	position->index = strtoull(text, &end, 10);
	if (end[0] == '.' && isdigit((unsigned char)end[1]))
		part = strtoull(end + 1, &end, 10);
	position->part = (uint32_t)part;
	return isdigit((unsigned char)*text) && errno == 0 &&
	       part <= UINT32_MAX && parse_cluster(end, cluster);
}

static const char *show_position(const struct watching *watching,
				 struct raftfs_position position,
				 char text[POSITION_BYTES])
{
	const uint64_t cluster = raftfs_watch_cluster(watching->watch);
	char part[12] = "";
	char suffix[CLUSTER_DIGITS + 2] = "";

	if (position.part != 0)
		snprintf(part, sizeof(part), ".%" PRIu32, position.part);
	if (cluster != 0)
		snprintf(suffix, sizeof(suffix), "@%0*" PRIx64, CLUSTER_DIGITS,
			 cluster);
	snprintf(text, POSITION_BYTES, "%" PRIu64 "%s%s", position.index, part,
		 suffix);
	return text;
}

static bool take_option(void *ctx, int letter, const char *value)
{
	struct watching *watching = ctx;

	if (letter == 'n') {
		watching->ends = true;
		return true;
	}
	watching->resumes = true;
	return parse_position(value, &watching->since, &watching->cluster);
}

/* --- printing --- */

static const char *event_of(const struct raftfs_change *change)
{
	switch (change->kind) {
	case RAFTFS_CHANGE_CREATE:
		return "create";
	case RAFTFS_CHANGE_REMOVE:
		return "remove";
	case RAFTFS_CHANGE_MOVE:
		if (change->at.path == NULL)
			return "move-in";
		return change->to.path ? "move" : "move-out";
	case RAFTFS_CHANGE_EXCHANGE:
		return "exchange";
	case RAFTFS_CHANGE_ATTRIB:
		return "attrib";
	default:
		return "modify";
	}
}

/* The caller frees it. NULL for NULL. */
static char *full_path(const struct watching *watching, const char *below)
{
	int length = (int)strlen(watching->path);
	char *path;

	if (below == NULL)
		return NULL;
	while (length > 0 && watching->path[length - 1] == '/')
		length--;
	if (!watching->is_tree || *below == '\0')
		path = strdup(watching->path);
	else if (asprintf(&path, "%.*s/%s", length, watching->path, below) < 0)
		path = NULL;
	CHECK(path != NULL);
	return path;
}

static void print_json(const struct raftfs_change *change, const char *position,
		       const char *path, const char *to)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_text(&json, "position", position);
	json_uint(&json, "index", change->position.index);
	json_int(&json, "time_ns", change->ts_ns);
	json_text(&json, "event", event_of(change));
	json_text(&json, "path", path);
	if (to != NULL)
		json_text(&json, "to", to);
	json_text(&json, "type", show_type(change->mode));
	json_uint(&json, "ino", change->ino);
	json_close(&json, '}');
}

/* Also in a pipe: a name with a newline must not look like another change. */
static void print_quoted(const char *path)
{
	char *word = quote_name(path);

	CHECK(word != NULL);
	printf(" %s", word);
	free(word);
}

static void print_line(const struct raftfs_change *change, const char *position,
		       const char *path, const char *to)
{
	printf("%s %s", position, event_of(change));
	print_quoted(path);
	if (to != NULL)
		print_quoted(to);
	putchar('\n');
}

static void print_change(const struct cli *cli, const struct watching *watching,
			 const struct raftfs_change *change)
{
	char *path = full_path(watching, change->at.path);
	char *to = full_path(watching, change->to.path);
	char text[POSITION_BYTES];

	(cli->json ? print_json : print_line)(
		change, show_position(watching, change->position, text),
		path ? path : to, path ? to : NULL);
	free(path);
	free(to);
}

static void tell_position(const struct watching *watching, const char *words)
{
	char text[POSITION_BYTES];

	fprintf(stderr, "raftfs: %s %s\n", words,
		show_position(watching, raftfs_watch_position(watching->watch),
			      text));
}

/* --- watching --- */

/* A file is watched by its name, so that the watch outlives a replacement. */
static enum rfs_err open_watch(struct raftfs *fs, struct watching *watching)
{
	char name[RAFTFS_NAME_MAX + 1];
	struct raftfs_attr dir;
	enum rfs_err err = raftfs_walk(fs, watching->path, true, &dir);

	watching->is_tree = err == RFS_ERR_OK && S_ISDIR(dir.mode);
	if (err == RFS_ERR_OK && !watching->is_tree)
		err = raftfs_walk_parent(fs, watching->path, &dir, name);
	if (err != RFS_ERR_OK)
		return err;
	return raftfs_watch_resume(
		fs, dir.ino, watching->is_tree ? NULL : name, watching->cluster,
		watching->resumes ? &watching->since : NULL, &watching->watch);
}

static bool has_reader(void)
{
	struct pollfd out = {.fd = STDOUT_FILENO};

	return poll(&out, 1, 0) <= 0;
}

static int follow(const struct cli *cli, const struct watching *watching)
{
	const int64_t wait_ns = watching->ends ? 0 : NS_PER_SEC;
	struct raftfs_change change;
	enum rfs_err err;

	while (!(err = raftfs_watch_next(watching->watch, wait_ns, &change))) {
		if (change.kind != RAFTFS_CHANGE_NONE)
			print_change(cli, watching, &change);
		else if (watching->ends)
			break;
		else if (!has_reader())
			return CLI_OK;
		if (fflush(stdout) != 0)
			return errno == EPIPE ? CLI_OK
					      : cli_fail_errno("stdout");
	}
	const int status = err ? cli_fail(watching->path, err) : CLI_OK;

	if (err != RFS_ERR_NOENT && err != RFS_ERR_FORGOTTEN)
		tell_position(watching, "continue with --since");
	return status;
}

int command_watch(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"since", required_argument, NULL, 'S'},
		{"no-wait", no_argument, NULL, 'n'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct watching watching = {.resumes = false};
	int status = cli_long_options(cli, "watch", &argc, &argv, "h", longs,
				      take_option, &watching);

	if (status != CLI_OK)
		return status;
	if (argc != 1)
		return cli_usage("watch", "watch: one path is needed");
	watching.path = argv[0];
	status = cli_open(cli);
	if (status != CLI_OK)
		return status;
	enum rfs_err err = open_watch(cli->fs, &watching);

	if (err != RFS_ERR_OK)
		return cli_fail(watching.path, err);
	if (!watching.ends)
		tell_position(&watching, "watching since");
	status = follow(cli, &watching);
	raftfs_watch_close(watching.watch);
	return status;
}
