/* Makes the undo point of a restore, and tells the user about such points. */
#include "client/cli/files/rollback_undo.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/files/host_paths.h"
#include "client/lib/undo_points.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/output/hint.h"
#include "common/output/quote.h"
#include "common/output/show.h"

#define PROLONG_NS (5 * NS_PER_SEC)

static void put_word(FILE *out, const char *before, const char *text)
{
	char *word = quote_name(text);

	CHECK(word != NULL);
	fprintf(out, "%s%s", before, word);
	free(word);
}

/* It names the same cluster and file from any working directory. */
static char *make_command(const struct cli *cli, const char *point,
			  const char *path)
{
	char *where = cli->where != NULL ? realpath(cli->where, NULL) : NULL;
	char *operand = host_paths_operand(cli, path);
	const bool runs_raftfs = point[0] != '\0' || !host_paths_use_mount(cli);
	char *command;
	size_t bytes;
	FILE *out = open_memstream(&command, &bytes);

	CHECK(out != NULL);
	if (runs_raftfs)
		put_word(out, "", hint_program());
	if (runs_raftfs && cli->where != NULL)
		put_word(out, " -c ", where != NULL ? where : cli->where);
	if (point[0] != '\0')
		fprintf(out, " snapshot restore %s", point);
	else
		fputs(runs_raftfs ? " rm -r" : "rm -r", out);
	put_word(out, " ", operand);
	CHECK(fclose(out) == 0);
	free(operand);
	free(where);
	return command;
}

/* Other errors would end the restore too. */
static int do_without(const struct rollback_undo *undo, enum rfs_err err)
{
	if (err != RFS_ERR_FULL && err != RFS_ERR_PERM)
		return cli_fail("snapshot restore", err);
	if (undo->is_required) {
		fprintf(stderr,
			"raftfs: nothing is restored, because it could not be "
			"undone: %s; to restore anyway, add --undo-for 0\n",
			raftfs_reason());
		return CLI_FAILED;
	}
	fprintf(stderr, "raftfs: warning: this restore cannot be undone: %s\n",
		raftfs_reason());
	return CLI_OK;
}

/* The second run of an interrupted restore keeps a half-restored tree. */
static bool mention_other(void *own, const struct undo_point *point)
{
	const size_t shared = (size_t)(strrchr(own, '-') + 1 - (char *)own);

	if (strncmp(point->name, own, shared) != 0 ||
	    strcmp(point->name, own) == 0)
		return true;
	fputs("earlier restores have their own undo points; \"snapshot list "
	      "--undo\" shows them\n",
	      stderr);
	return false;
}

/* If a point cannot be prolonged, the restore goes on. */
void rollback_undo_keep(struct cli *cli, struct rollback_undo *undo)
{
	const int64_t now_raw_ns = clock_raw_ns();
	int64_t last_raw_ns = undo->prolonged_raw_ns;

	if (cli->is_dry || now_raw_ns - last_raw_ns < PROLONG_NS ||
	    !atomic_compare_exchange_strong(&undo->prolonged_raw_ns,
					    &last_raw_ns, now_raw_ns))
		return;
	if (undo->source != NULL)
		(void)!undo_points_prolong(cli->fs, undo->source,
					   UNDO_POINT_LIFE_NS);
	if (undo->point[0] != '\0')
		(void)!undo_points_prolong(cli->fs, undo->point, undo->life_ns);
}

int rollback_undo_begin(struct cli *cli, const char *path, bool exists,
			struct rollback_undo *undo)
{
	char life[SHOW_SPAN_BYTES];

	rollback_undo_keep(cli, undo);
	if (undo->life_ns == 0)
		return CLI_OK;
	const enum rfs_err err =
		exists ? undo_points_add(cli->fs, undo->life_ns, undo->point)
		       : RFS_ERR_OK;

	if (err != RFS_ERR_OK)
		return do_without(undo, err);
	undo->command = make_command(cli, undo->point, path);
	if (!exists) {
		fprintf(stderr, "to undo this: %s\n", undo->command);
		return CLI_OK;
	}
	fprintf(stderr, "to undo this within %s: %s\n",
		show_span(undo->life_ns, life), undo->command);
	(void)!undo_points_list(cli->fs, mention_other, undo->point);
	return CLI_OK;
}

static bool report_if_ended(struct cli *cli, const char *point,
			    const char *effect)
{
	struct raftfs_snapshot found;

	if (point == NULL || point[0] == '\0' || cli_has_timed_out() ||
	    raftfs_snapshot_find(cli->fs, point, &found) != RFS_ERR_NOENT)
		return false;
	fprintf(stderr,
		"raftfs: the undo point %s has ended meanwhile (by age, for a "
		"full disk, for newer ones, or by root), so %s\n",
		point, effect);
	return true;
}

void rollback_undo_end(struct cli *cli, struct rollback_undo *undo,
		       bool is_complete)
{
	if (!is_complete)
		report_if_ended(cli, undo->source,
				"its remaining files cannot be restored");
	if (!report_if_ended(cli, undo->point,
			     is_complete
				     ? "this restore cannot be undone"
				     : "this restore has stopped and cannot be "
				       "undone; to finish it, run it again"))
		return;
	undo->point[0] = '\0';
	free(undo->command);
	undo->command = NULL;
}

static bool print_point(void *json, const struct undo_point *point)
{
	char time[SHOW_TIME_BYTES], end[SHOW_TIME_BYTES];

	if (json == NULL) {
		printf("%s  until %s  %s\n", show_time(point->time_ns, time),
		       show_time(point->end_ns, end), point->name);
		return true;
	}
	json_open(json, NULL, '{');
	json_text(json, "name", point->name);
	json_int(json, "time_ns", point->time_ns);
	json_int(json, "end_ns", point->end_ns);
	json_close(json, '}');
	return true;
}

int rollback_undo_list(struct cli *cli)
{
	struct json json;

	json_init(&json, stdout);
	if (cli->json)
		json_open(&json, NULL, '[');
	const enum rfs_err err = undo_points_list(cli->fs, print_point,
						  cli->json ? &json : NULL);

	if (cli->json)
		json_close(&json, ']');
	return err == RFS_ERR_OK ? CLI_OK : cli_fail("snapshot list", err);
}
