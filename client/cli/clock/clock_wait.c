/* clock wait: waits until the clocks are synchronised, for scripts. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/clock/clock.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "health/known.h"
#include "proto/sockets.h"

#define GAP_NS (100 * NS_PER_MS)
/* A host's clock that is further off is still being slewed. */
#define HOST_NEAR_NS NS_PER_MS
/* So is cluster time itself, with more than this to go. */
#define UNSLEWED_MAX_NS (100 * NS_PER_MS)

/* True, with the reason: the host's clock is not known to be right. */
static bool is_host_off(const DistributedFs__TimesyncStatus *clock,
			char *missing, size_t bytes)
{
	char offset[32];

	if (!clock->steers)
		snprintf(missing, bytes,
			 "time_sync.discipline_system_clock is off");
	else if (clock->steer_fault[0] != '\0')
		snprintf(missing, bytes, "the host's clock is not kept: %s",
			 clock->steer_fault);
	else if (llabs(clock->host_offset_ns) > HOST_NEAR_NS)
		snprintf(missing, bytes, "the host's clock is still off by %s",
			 clock_signed(clock->host_offset_ns, offset));
	else if (clock->part_unslewed_ns > UNSLEWED_MAX_NS)
		snprintf(missing, bytes, "cluster time is still catching up");
	else
		return false;
	return true;
}

/* Ready, or what is missing. */
static bool is_ready(const struct collect_node *node,
		     const struct clock_options *options, bool *answers,
		     char *missing, size_t bytes)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply = NULL;
	const DistributedFs__TimesyncStatus *clock = NULL;
	char is[24], wanted[24];
	bool ready = false;

	if (collect_one(node->run_dir, SOCKETS_TIMESYNCD, &request, &reply) ==
	    RFS_ERR_OK)
		clock = reply->timesync;
	*answers |= clock != NULL;
	if (clock == NULL)
		snprintf(missing, bytes, "timesyncd does not answer");
	else if (options->host && is_host_off(clock, missing, bytes))
		ready = false;
	else if (!options->host && strcmp(clock->quality, "SYNCED") != 0)
		snprintf(missing, bytes, "%s%s%s", clock->quality,
			 clock->why[0] != '\0' ? ": " : "", clock->why);
	else if (options->bound_ns > 0 && !known_bound(clock))
		snprintf(missing, bytes, "the clock has no bound%s",
			 clock->utc_quality[0] != '\0' ? " to UTC" : "");
	else if (options->bound_ns > 0 && clock->bound_ns > options->bound_ns)
		snprintf(missing, bytes, "the bound is %s, not %s",
			 units_format_duration(clock->bound_ns, is, sizeof(is)),
			 units_format_duration(options->bound_ns, wanted,
					       sizeof(wanted)));
	else
		ready = true;
	collect_free(reply);
	return ready;
}

static int wait_for_all(const struct collect_nodes *nodes,
			const struct clock_options *options)
{
	const struct timespec gap = {.tv_nsec = GAP_NS};
	int64_t start_ns = clock_raw_ns();
	char missing[320] = "";
	bool answers = false;
	size_t next = 0;

	while (next < nodes->count) {
		if (is_ready(&nodes->node[next], options, &answers, missing,
			     sizeof(missing))) {
			next++;
			continue;
		}
		if (options->timeout_ns >= 0 &&
		    clock_raw_ns() - start_ns >= options->timeout_ns) {
			fprintf(stderr, "raftfs: clock wait: %s: %s\n",
				collect_name(&nodes->node[next]), missing);
			return answers ? CLI_FAILED : CLI_UNREACHABLE;
		}
		next = 0; /* all at once, not one after the other */
		nanosleep(&gap, NULL);
	}
	return CLI_OK;
}

int clock_wait(const struct cli *cli, struct collect_nodes *nodes,
	       const struct clock_options *options)
{
	int status = wait_for_all(nodes, options);

	if (cli->json) {
		(void)collect_all(nodes);
		clock_print_json(nodes);
		collect_nodes_free(nodes);
	}
	return status;
}
