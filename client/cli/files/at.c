/* Finds the snapshot or recovery point that --at names, and reports how exact
 * it is. */
#include "client/cli/files/at.h"

#include <stdio.h>

#include "client/cli/files/host_paths.h"
#include "common/output/show.h"
#include "common/units.h"

static const char *explain(enum raftfs_doubt doubt)
{
	switch (doubt) {
	case RAFTFS_DOUBT_SKIPPED:
		return "cluster time stepped over this time";
	case RAFTFS_DOUBT_SET_BACK:
		return "cluster time ran ahead and was set back";
	case RAFTFS_DOUBT_STAMPS:
		return "an earlier release dated this tree by the stamps of "
		       "the log, not as files are dated";
	default:
		return "cluster time is or was being corrected";
	}
}

static void print_span(const char *before, int64_t ns, const char *after)
{
	char span[24];

	fprintf(stderr, "%s%s%s", before,
		units_format_duration(ns, span, sizeof(span)), after);
}

static void print_error(const struct raftfs_snapshot *moment,
			const struct raftfs_accuracy *accuracy)
{
	char time[SHOW_TIME_BYTES];

	fprintf(stderr, "at %s: ", show_time(moment->at_ns, time));
	if (moment->behind_ns != 0)
		print_span("lacks the changes of the last ", moment->behind_ns,
			   "; ");
	if (accuracy->doubt != RAFTFS_DOUBT_NONE) {
		if (accuracy->doubt == RAFTFS_DOUBT_STAMPS)
			fprintf(stderr, "may be off: ");
		else
			print_span("may be off by ", accuracy->doubt_ns, ": ");
		fprintf(stderr, "%s; ", explain(accuracy->doubt));
	} else if (moment->behind_ns == 0) {
		fprintf(stderr, "exact; ");
	}
	if (moment->clock_error_ns < 0)
		fprintf(stderr, "the node cannot compare cluster time with its "
				"system clock");
	else
		print_span("cluster time is within ", moment->clock_error_ns,
			   " of the node's system clock");
	if (accuracy->reference_error_ns >= 0)
		print_span("; it is within ", accuracy->reference_error_ns,
			   " of its reference");
	fprintf(stderr, "\n");
}

int at_enter(struct cli *cli, const char *name_or_time)
{
	struct raftfs_snapshot moment;
	struct raftfs_accuracy accuracy;
	enum rfs_err err = raftfs_snapshot_find_accuracy(cli->fs, name_or_time,
							 &moment, &accuracy);

	if (err != RFS_ERR_OK)
		return cli_fail(name_or_time, err);
	if (moment.at_ns != 0)
		print_error(&moment, &accuracy);
	raftfs_set_root(cli->fs, moment.root);
	return CLI_OK;
}

int at_open(struct cli *cli, char **paths, int count)
{
	if (cli->at == NULL)
		return cli_open(cli);
	const int status =
		host_paths_convert(cli, paths, count, HOST_PATHS_READ);

	return status == CLI_OK ? at_enter(cli, cli->at) : status;
}
