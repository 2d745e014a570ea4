/* raftfs sessions: lists the clients of the cluster, and fences one. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "client/cli/who/grid.h"
#include "client/cli/who/roster.h"
#include "common/output/show.h"
#include "common/value.h"

/* A live client answers a roll call within about a second. */
#define PROBE_LOOKS    25u
#define PROBE_PAUSE_US 200000u

struct sessions_options {
	bool all;
	bool force;
};

/* --- the list --- */

static const char *or_null(const char *text)
{
	return text[0] != '\0' ? text : NULL;
}

static void print_json(const DistributedFs__SessionInfo *info,
		       struct json *json)
{
	const DistributedFs__ClientInfo *client = info->client;

	json_open(json, NULL, '{');
	json_uint(json, "session", info->session);
	json_text(json, "state", roster_state(info));
	json_text(json, info->is_remote ? "client" : "node", client->via);
	json_text(json, "host", or_null(client->host));
	json_text(json, "program", or_null(client->program));
	if (client->pid != 0)
		json_uint(json, "pid", client->pid);
	if (info->answers_calls || !info->is_remote)
		json_uint(json, "uid", client->uid);
	json_bool(json, "is_mount", info->is_mount);
	json_text(json, "mount_point", or_null(client->mount_point));
	json_text(json, "options", or_null(client->options));
	json_text(json, "version", or_null(client->release));
	json_int(json, "age_ns", info->age_ns);
	json_int(json, "silent_ns", info->silent_ns);
	json_close(json, '}');
}

static void add_row(const DistributedFs__SessionInfo *info, struct grid *grid)
{
	const DistributedFs__ClientInfo *client = info->client;
	char span[SHOW_SPAN_BYTES];

	grid_add(grid, "%" PRIu64, info->session);
	grid_add_host(grid, client->via, client->host, info->is_remote);
	grid_add_process(grid, client->program, client->pid);
	grid_add(grid, "%s",
		 info->answers_calls || !info->is_remote
			 ? grid_user(client->uid)
			 : "");
	grid_add(grid, "%s", client->release);
	grid_add(grid, "%s", roster_state(info));
	grid_add(grid, "%s ago", show_span(info->silent_ns, span));
	grid_add(grid, "%s",
		 info->is_mount && !info->answers_calls ? "(not known)"
							: client->mount_point);
	grid_add(grid, "%s", client->options);
}

static void print_list(const struct cli *cli,
		       const DistributedFs__SessionList *list, bool all)
{
	size_t expired_count = 0;
	struct json json;
	struct grid grid;

	json_init(&json, stdout);
	if (cli->json)
		json_open(&json, NULL, '[');
	else
		grid_init(&grid,
			  "SESSION\tHOST\tPROCESS\tUSER\tVERSION\tSTATE\t"
			  "CONTACT\tMOUNT POINT\tOPTIONS\t");
	for (size_t i = 0; i < list->n_sessions; i++) {
		const DistributedFs__SessionInfo *info = list->sessions[i];

		if (info->client == NULL)
			continue;
		if (!all && (info->is_expired || info->is_fenced))
			expired_count += info->is_expired;
		else if (cli->json)
			print_json(info, &json);
		else
			add_row(info, &grid);
	}
	if (cli->json)
		json_close(&json, ']');
	else
		grid_finish(&grid);
	if (expired_count > 0)
		result_advise("%zu more expired without an unmount; see "
			      "`raftfs sessions --all`\n",
			      expired_count);
}

/* --- the end of one --- */

static int refuse(uint64_t session, const char *why)
{
	fprintf(stderr, "raftfs: session %" PRIu64 ": %s\n", session, why);
	return CLI_FAILED;
}

static int refuse_live(uint64_t session)
{
	return refuse(session,
		      "its client is alive; unmount it or end its program. "
		      "--force ends the session anyway, and its unsent writes "
		      "are lost");
}

/* Only a mount keeps a connection open, on which a roll call can reach it. */
static int check_dead(struct roster *roster, uint64_t session)
{
	const DistributedFs__SessionInfo *info =
		roster_session(roster, session);
	const int64_t stamp_ns = info->contact_stamp_ns;
	const bool is_conclusive = roster_is_silent(info) ||
				   (info->is_mount && info->answers_calls);
	enum rfs_err err = roster_call(roster, &session, 1);

	for (uint32_t i = 0; !err && i < PROBE_LOOKS; i++) {
		usleep(PROBE_PAUSE_US);
		err = roster_read(roster);
		if (err || (info = roster_session(roster, session)) == NULL)
			break;
		if (info->contact_stamp_ns != stamp_ns)
			return refuse_live(session);
	}
	if (err)
		return cli_fail("sessions", err);
	return is_conclusive
		       ? CLI_OK
		       : refuse(session,
				"its client may be alive, because it has "
				"missed no renewal yet; try again when it "
				"is listed as silent, or use --force");
}

static int fence(struct raftfs *fs, uint64_t session, int64_t stamp_ns)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_FENCE);
	call.request.cookie = session;
	call.request.offset = (uint64_t)stamp_ns;
	const enum rfs_err err = session_run(fs, &call);
	const bool had_dirs = !err && call.reply->value != 0;

	call_fini(&call);
	if (err == RFS_ERR_STALE)
		return refuse_live(session);
	if (err == RFS_ERR_NOENT)
		return refuse(session, "there is no such session; see "
				       "`raftfs sessions --all`");
	if (err && err != RFS_ERR_EXIST)
		return cli_fail("sessions", err);
	result_print("fenced",
		     "session {session} is ended and fenced; its client can "
		     "change nothing until it is mounted or started again",
		     result_uint("session", session));
	if (had_dirs)
		result_advise("The directories that it was changing are free "
			      "within 12 s.\n");
	return CLI_OK;
}

static int end_session(struct roster *roster, uint64_t session, bool force)
{
	const DistributedFs__SessionInfo *info =
		roster_session(roster, session);

	if (force)
		return fence(roster->fs, session, 0);
	/* No open session has this stamp, so the node only says why not. */
	if (info == NULL || info->client == NULL ||
	    session_is_remote(roster->fs))
		return fence(roster->fs, session, -1);
	const int64_t stamp_ns = info->contact_stamp_ns;
	const int status = info->is_expired || info->is_fenced
				   ? CLI_OK
				   : check_dead(roster, session);

	return status != CLI_OK ? status : fence(roster->fs, session, stamp_ns);
}

/* --- the command --- */

static bool take_option(void *ctx, int letter, const char *value)
{
	struct sessions_options *options = ctx;

	(void)value;
	*(letter == 'a' ? &options->all : &options->force) = true;
	return true;
}

/* session: the one to end; 0: list them. */
static int run(struct cli *cli, const struct sessions_options *options,
	       uint64_t session)
{
	struct roster roster = {.fs = cli->fs};
	enum rfs_err err = roster_call(&roster, NULL, 0);
	int status = CLI_OK;

	if (!err)
		err = roster_read(&roster);
	if (err)
		status = cli_fail("sessions", err);
	else if (session != 0)
		status = end_session(&roster, session, options->force);
	else
		print_list(cli, roster.list, options->all);
	roster_fini(&roster);
	return status;
}

int command_sessions(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"all", no_argument, NULL, 'a'},
		{"force", no_argument, NULL, 'f'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct sessions_options options = {.all = false};
	uint64_t session = 0;
	int status = cli_long_options(cli, "sessions", &argc, &argv, "h", longs,
				      take_option, &options);

	if (status != CLI_OK)
		return status;
	const bool ends = argc == 2 && strcmp(argv[0], "end") == 0;
	const bool lists =
		argc == 0 || (argc == 1 && strcmp(argv[0], "list") == 0);

	if (ends ? options.all : !lists || options.force)
		return cli_usage("sessions", "sessions: expected list [--all], "
					     "or end [--force] SESSION");
	if (ends && !value_number(argv[1], 1, UINT64_MAX, &session))
		return cli_usage("sessions",
				 "sessions: %s: expected a number from the "
				 "first column of `raftfs sessions`",
				 argv[1]);
	status = cli_open(cli);
	return status != CLI_OK ? status : run(cli, &options, session);
}
