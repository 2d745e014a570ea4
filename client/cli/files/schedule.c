/* Keeps the parts of the schedules in attributes of the root directory. */
#include "client/cli/files/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/target.h"
#include "client/lib/endpoints.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"

#define ASK_AGAIN_NS (200 * NS_PER_MS)

int schedule_survey(struct cli *cli, const char *what, int64_t patience_ns,
		    struct schedule_survey *survey)
{
	const int64_t began_raw_ns = clock_raw_ns();

	if (endpoints_are_remote(cli->where))
		return cli_usage(what, "%s: schedules work only on a node",
				 what);
	for (;;) {
		const int status = target_collect_cluster(cli, &survey->nodes);

		if (status != CLI_OK)
			return status;
		survey->sum = usage_summary_of(&survey->nodes);
		if (survey->sum.schedules != NULL)
			return CLI_OK;
		collect_nodes_free(&survey->nodes);
		if (clock_raw_ns() - began_raw_ns >= patience_ns)
			break;
		nanosleep(&(struct timespec){.tv_nsec = ASK_AGAIN_NS}, NULL);
	}
	fprintf(stderr, "raftfs: %s: no storaged answers; see: raftfs status\n",
		what);
	return CLI_FAILED;
}

DistributedFs__Schedules *schedule_read(struct cli *cli, const char *name)
{
	uint8_t value[SCHEDULES_PART_BYTES] = {0};
	DistributedFs__Schedules *part = NULL;
	size_t bytes = 0;
	enum rfs_err err = raftfs_getxattr(cli->fs, RAFTFS_ROOT_INO, name,
					   value, sizeof(value), &bytes);

	if (err == RFS_ERR_OK || err == RFS_ERR_NODATA) {
		part = distributed_fs__schedules__unpack(NULL, err ? 0 : bytes,
							 value);
		err = RFS_ERR_CORRUPT;
	}
	if (part == NULL)
		cli_fail(name, err);
	return part;
}

void schedule_free(DistributedFs__Schedules *part)
{
	if (part != NULL)
		distributed_fs__schedules__free_unpacked(part, NULL);
}

enum rfs_err schedule_store(struct cli *cli, const char *name,
			    const DistributedFs__Schedules *part)
{
	uint8_t value[SCHEDULES_PART_BYTES];

	if (cli->is_dry)
		return RFS_ERR_OK;
	CHECK(distributed_fs__schedules__get_packed_size(part) <=
	      sizeof(value));
	const size_t bytes = distributed_fs__schedules__pack(part, value);

	return raftfs_setxattr(cli->fs, cli->who, RAFTFS_ROOT_INO, name, value,
			       bytes, 0);
}

int schedule_write(struct cli *cli, const char *name,
		   const DistributedFs__Schedules *part)
{
	const enum rfs_err err = schedule_store(cli, name, part);

	return err == RFS_ERR_OK ? CLI_OK : cli_fail(name, err);
}

bool schedule_parse_count(const char *text, uint32_t *count)
{
	if (text[0] == '\0' || text[strspn(text, "0123456789")] != '\0' ||
	    strtoull(text, NULL, 10) > SCHEDULE_KEEP_MAX)
		return false;
	*count = (uint32_t)strtoull(text, NULL, 10);
	return true;
}

bool schedule_parse_period(const char *text, int64_t *ns)
{
	static const char *const words[][2] = {
		{"hourly", "1h"}, {"daily", "1d"}, {"weekly", "1w"}};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcasecmp(text, words[i][0]) == 0)
			text = words[i][1];
	return units_parse_duration(text, ns) == RFS_ERR_OK && *ns > 0 &&
	       *ns % (3600 * NS_PER_SEC) == 0;
}
