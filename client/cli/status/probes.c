/* probes: show the eBPF probes of this host's nodes, and switch the costly
 * ones. */
#include <errno.h>
#include <limits.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "health/collect.h"
#include "client/cli/cli.h"
#include "client/cli/admin/cluster_process.h"
#include "client/cli/status/probes_draw.h"
#include "client/cli/target.h"
#include "client/lib/control.h"
#include "common/os/clock.h"
#include "proto/sockets.h"

#define LOOK_US 10000

struct target {
	char name[CONFIG_NAME_MAX];
	pid_t supervisor;
	struct pins pins;
	char cgroup[PINS_PATH_MAX];
	char why_off[256]; /* the supervisor's warning, or "" */
};

static int fail(const struct target *target, const char *why)
{
	fprintf(stderr, "raftfs: probes: %s: %s\n", target->name, why);
	return CLI_FAILED;
}

static int find_supervisor(const struct cli *cli, const char *run_dir,
			   struct target *target)
{
	const DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	enum rfs_err err = control_ask(run_dir, SOCKETS_SUPERVISOR, &request,
				       cli->timeout_ns, &reply);
	bool found = err == RFS_ERR_OK && reply->supervisor != NULL;

	if (found) {
		snprintf(target->name, sizeof(target->name), "%s",
			 reply->supervisor->node);
		target->supervisor = reply->supervisor->pid;
		snprintf(target->why_off, sizeof(target->why_off), "%s",
			 reply->supervisor->probes_off);
	} else {
		fprintf(stderr, "raftfs: probes: no supervisor answers in %s\n",
			run_dir);
	}
	collect_free(reply);
	return found ? CLI_OK : CLI_UNREACHABLE;
}

static int find_pins(const char *run_dir, struct target *target)
{
	char link[CONFIG_PATH_MAX + 16];
	char path[sizeof(target->pins.name)] = "";

	snprintf(link, sizeof(link), "%s/" PINS_LINK, run_dir);
	if (readlink(link, path, sizeof(path) - 1) < 0)
		return fail(target,
			    target->why_off[0] != '\0'
				    ? target->why_off
				    : "none are loaded; see "
				      "supervisor.bpf and the node's log");
	snprintf(target->pins.name, sizeof(target->pins.name), "%s",
		 basename(path));
	if (!pins_cgroup(&target->pins, target->cgroup))
		return cli_fail_errno(path);
	return CLI_OK;
}

static int switch_on(struct target *target)
{
	char program[PATH_MAX];
	char pid[16];
	char *const argv[] = {program, "-g", target->cgroup, "-t", pid, NULL};
	pid_t child;
	int status;

	cluster_process_program("raftfs-bpf", program, sizeof(program));
	snprintf(pid, sizeof(pid), "%d", (int)target->supervisor);
	errno = posix_spawnp(&child, program, NULL, NULL, argv, environ);
	if (errno != 0 || waitpid(child, &status, 0) < 0)
		return cli_fail_errno(program);
	return status == 0 ? CLI_OK : fail(target, "not switched on");
}

static int switch_off(const struct cli *cli, const struct target *target)
{
	const int64_t until_ns = clock_raw_ns() + cli->timeout_ns;
	char path[PINS_PATH_MAX];

	pins_path(&target->pins, TRACED_SWITCH, path);
	while (pins_are_traced(&target->pins)) {
		if (unlink(path) != 0 && errno != ENOENT)
			return cli_fail_errno(path);
		if (clock_raw_ns() > until_ns)
			return fail(
				target,
				"still on: raftfs-bpf does not end; kill it");
		usleep(LOOK_US);
	}
	return CLI_OK;
}

static int carry_out(const struct cli *cli, const char *verb,
		     struct target *target, struct json *json)
{
	static struct probes_reading reading;
	int status = CLI_OK;

	if (strcmp(verb, "on") == 0)
		status = switch_on(target);
	else if (strcmp(verb, "off") == 0)
		status = switch_off(cli, target);
	if (!probes_read(&target->pins, &reading))
		status = CLI_FAILED;
	if (cli->json)
		probes_draw_json(json, target->name, &reading);
	else if (strcmp(verb, "show") == 0)
		probes_draw(stdout, target->name, &reading);
	else if (status == CLI_OK)
		printf("%s: raft_phases and sync_cost are %s\n", target->name,
		       verb);
	return status;
}

static int for_each_node(const struct cli *cli, const char *verb,
			 const struct collect_nodes *nodes)
{
	struct json json;
	int worst = CLI_OK;

	json_init(&json, stdout);
	if (cli->json) {
		json_open(&json, NULL, '{');
		json_open(&json, "nodes", '[');
	}
	for (size_t i = 0; i < nodes->count; i++) {
		const char *run_dir = nodes->node[i].run_dir;
		struct target target = {0};
		int status = find_supervisor(cli, run_dir, &target);

		if (i > 0 && !cli->json && strcmp(verb, "show") == 0)
			putchar('\n');
		if (status == CLI_OK)
			status = find_pins(run_dir, &target);
		if (status == CLI_OK)
			status = carry_out(cli, verb, &target, &json);
		worst = cli_worst(worst, status);
	}
	if (cli->json) {
		json_close(&json, ']');
		json_close(&json, '}');
	}
	return worst;
}

int command_probes(struct cli *cli, int argc, char **argv)
{
	struct collect_nodes nodes;
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);
	const char *verb;

	if (status != CLI_OK)
		return status;
	verb = argc > 0 ? argv[0] : "show";
	if (argc > 1 || (strcmp(verb, "show") != 0 && strcmp(verb, "on") != 0 &&
			 strcmp(verb, "off") != 0))
		return cli_usage("probes", "probes: expected show, on or off");
	if (geteuid() != 0) {
		fputs("raftfs: probes: permission denied; run it as root\n",
		      stderr);
		return CLI_FAILED;
	}
	status = target_find(cli, &nodes);
	return status == CLI_OK ? for_each_node(cli, verb, &nodes) : status;
}
