/* Finding a moment, and saying how exact it is. */
#include "client/cli/at.h"

#include <stdio.h>

#include "client/cli/show.h"
#include "common/units.h"

static void print_error(const struct raftfs_snapshot *moment)
{
	char time[SHOW_TIME_BYTES], span[24];

	fprintf(stderr, "at %s: ", show_time(moment->at_ns, time));
	if (moment->behind_ns == 0)
		fprintf(stderr, "exact");
	else
		fprintf(stderr, "lacks the changes of the last %s",
			units_format_duration(moment->behind_ns, span,
					      sizeof(span)));
	if (moment->clock_error_ns < 0)
		fprintf(stderr, "; the node cannot compare cluster time with "
				"its system clock\n");
	else
		fprintf(stderr,
			"; cluster time is within %s of the node's system "
			"clock\n",
			units_format_duration(moment->clock_error_ns, span,
					      sizeof(span)));
}

int at_enter(struct cli *cli, const char *name_or_time)
{
	struct raftfs_snapshot moment;
	enum rfs_err err = raftfs_snapshot_find(cli->fs, name_or_time, &moment);

	if (err != RFS_ERR_OK)
		return cli_fail(name_or_time, err);
	if (moment.at_ns != 0)
		print_error(&moment);
	raftfs_set_root(cli->fs, moment.root);
	return CLI_OK;
}

int at_open(struct cli *cli)
{
	int status = cli_open(cli);

	return status == CLI_OK && cli->at != NULL ? at_enter(cli, cli->at)
						   : status;
}
