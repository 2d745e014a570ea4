/* alarm: lists, enables and tests the programs that tell the owner of faults.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/alarm/alarm_message.h"
#include "client/cli/alarm/alarm_watch.h"
#include "client/cli/target.h"
#include "common/check.h"
#include "common/os/directory.h"
#include "common/output/quote.h"
#include "health/findings.h"
#include "health/health.h"
#include "proto/alarm_status.h"

static const DistributedFs__AlarmStatus *
status_of(const struct collect_node *node)
{
	const DistributedFs__SupervisorStatus *supervisor =
		collect_supervisor(node);

	return supervisor != NULL ? supervisor->alarms : NULL;
}

/* --- the list --- */

static void print_node(const struct collect_node *node)
{
	const DistributedFs__AlarmStatus *status = status_of(node);
	const struct result_field name =
		result_text("node", collect_name(node));

	if (collect_supervisor(node) == NULL) {
		result_print("unknown", "{node}: does not answer", name);
		return;
	}
	if (!alarm_status_is_live(status)) {
		result_print("unwatched",
			     "{node}: \"raftfs alarm watch\" does not run",
			     name);
		return;
	}
	if (status->n_programs == 0)
		result_print("none", "{node}: no program", name);
	for (size_t i = 0; i < status->n_programs; i++) {
		const DistributedFs__AlarmProgram *program =
			status->programs[i];
		const bool fails = program->failure[0] != '\0';

		result_print("program",
			     fails ? "{node}: {program} {failure}"
				   : "{node}: {program}",
			     name, result_text("program", program->name),
			     result_text("failure",
					 fails ? program->failure : NULL));
	}
}

static int list_programs(struct cli *cli)
{
	struct collect_nodes nodes;
	const int status = target_collect_cluster(cli, &nodes);

	if (status != CLI_OK)
		return status;
	for (size_t i = 0; i < nodes.count; i++)
		print_node(&nodes.node[i]);
	collect_nodes_free(&nodes);
	return CLI_OK;
}

/* --- the test --- */

static int test_program(const struct hook *hook,
			const struct alarm_message *message)
{
	struct hook_run run;

	if (!hooks_run(hook, message->fields, ALARM_LIMIT_NS, &run)) {
		fprintf(stderr, "raftfs: alarm test: \"%s\" %s\n", hook->name,
			run.failure);
		return CLI_FAILED;
	}
	result_print("sent", "{program} has taken the test message",
		     result_text("program", hook->name));
	return CLI_OK;
}

/* A test that arrives must not hide that no alarm would. The watcher reports
 * within a step of a change in the directory. */
static int check_watcher(struct cli *cli)
{
	struct collect_nodes nodes;
	bool is_watched = false, is_known = true;

	for (int i = 0; i < 5 && is_known && !is_watched; i++) {
		if (i > 0)
			sleep(ALARMS_STEP_NS / NS_PER_SEC);
		is_known = target_try_cluster(cli, 0, &nodes);
		if (!is_known)
			break;
		is_known = collect_supervisor(nodes.node) != NULL;
		is_watched = alarm_status_is_live(status_of(nodes.node));
		collect_nodes_free(&nodes);
	}
	if (is_watched || !is_known)
		return CLI_OK;
	fprintf(stderr,
		"raftfs: alarm test: this host sends no alarms, because "
		"\"raftfs alarm watch\" does not run; with systemd: "
		"systemctl start raftfs-alarm\n");
	return CLI_FAILED;
}

static int test_programs(struct cli *cli, const struct config *config)
{
	static struct alarm_message message;
	static struct verdict verdict;
	static struct hooks hooks;
	struct collect_nodes nodes;
	int status = target_find(cli, &nodes);

	if (status != CLI_OK)
		return status;
	hooks_find(config, ALARM_DIR, &hooks);
	if (hooks.count == 0) {
		fprintf(stderr,
			"raftfs: alarm test: %s has no executable program; add "
			"one, for example by: raftfs alarm mail root\n",
			hooks.dir);
		return CLI_FAILED;
	}
	(void)collect_cluster(&nodes);
	health_check(&nodes, "", &verdict);
	collect_nodes_free(&nodes);
	alarm_message_make(config, RELAY_TEST, NULL, verdict.line, &message);
	for (size_t i = 0; i < hooks.count; i++)
		status = cli_worst(status,
				   test_program(&hooks.hook[i], &message));
	/* The watcher then tries a program that has failed at once. */
	(void)utimensat(AT_FDCWD, hooks.dir, NULL, 0);
	return cli_worst(status, check_watcher(cli));
}

/* --- the shipped programs --- */

static bool is_word(const char *text)
{
	for (const char *at = text; *at != '\0'; at++)
		if ((unsigned char)*at <= ' ' || *at == 0x7f)
			return false;
	return text[0] != '\0' && text[0] != '-';
}

static bool is_url(const char *text)
{
	return is_word(text) && (strncmp(text, "https://", 8) == 0 ||
				 strncmp(text, "http://", 7) == 0);
}

static const struct shipped {
	const char *name;
	const char *variable; /* in which it takes the operand */
	bool (*is_valid)(const char *operand);
	const char *expected;
} shipped[] = {
	{"mail", "RAFTFS_MAIL_TO", is_word,
	 "addresses, with commas and no spaces between them"},
	{"webhook", "RAFTFS_WEBHOOK_URL", is_url,
	 "a URL without spaces that begins with https:// or http://"},
};

/* Installed, or beside this program in a build's directory. */
static bool find_shipped(const struct shipped *kind, char path[PATH_MAX])
{
	static const char *const places[] = {"../libexec/raftfs/", ""};
	char self[PATH_MAX] = "", guess[PATH_MAX];

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) <= 0)
		return false;
	*strrchr(self, '/') = '\0';
	for (size_t i = 0; i < 2; i++) {
		SAY(guess, "%s/%salarm-%s", self, places[i], kind->name);
		if (realpath(guess, path) != NULL)
			return true;
	}
	return false;
}

/* Unlike quote_name(), it never needs the quotes of bash. */
static void put_word(FILE *out, const char *word)
{
	fputc('\'', out);
	for (const char *at = word; *at != '\0'; at++)
		if (*at == '\'')
			fputs("'\\''", out);
		else
			fputc(*at, out);
	fputc('\'', out);
}

/* Only root may read it, because a URL may be a secret. */
static bool write_program(const char *dir, const struct shipped *kind,
			  const char *operand, const char *program)
{
	char path[PATH_MAX], hidden[PATH_MAX], *text = NULL;
	size_t bytes = 0;
	FILE *out = open_memstream(&text, &bytes);

	CHECK(out != NULL);
	fprintf(out, "#!/bin/sh\n# See raftfs-alarm(1).\nexport %s=",
		kind->variable);
	put_word(out, operand);
	fputs("\nexec ", out);
	put_word(out, program);
	fputc('\n', out);
	CHECK(fclose(out) == 0);
	SAY(path, "%s/%s", dir, kind->name);
	SAY(hidden, "%s/.%s", dir, kind->name);
	const bool is_written =
		(mkdir(dir, 0755) == 0 || errno == EEXIST) &&
		directory_replace_file(hidden, text, bytes) == 0 &&
		chmod(hidden, 0700) == 0 && rename(hidden, path) == 0 &&
		directory_sync_of(path) == 0 && directory_sync_of(dir) == 0;

	free(text);
	return is_written;
}

static int enable(const struct config *config, const struct shipped *kind,
		  const char *operand)
{
	static struct hooks hooks;
	char program[PATH_MAX], path[PATH_MAX];

	if (!kind->is_valid(operand))
		return cli_usage("alarm", "alarm %s: expected %s", kind->name,
				 kind->expected);
	if (!find_shipped(kind, program)) {
		fprintf(stderr,
			"raftfs: alarm: alarm-%s is missing in libexec/raftfs; "
			"install raftfs again\n",
			kind->name);
		return CLI_FAILED;
	}
	hooks_find(config, ALARM_DIR, &hooks);
	SAY(path, "%s/%s", hooks.dir, kind->name);
	if (!write_program(hooks.dir, kind, operand, program))
		return cli_fail_errno(path);
	result_print("enabled", "{path} now sends this host's alarms",
		     result_path("path", path));
	result_advise("do the same on the other nodes, so that one tells when "
		      "this one is lost; then: raftfs alarm test\n");
	return CLI_OK;
}

/* --- the command --- */

static const struct shipped *find_kind(const char *name)
{
	for (size_t i = 0; i < sizeof(shipped) / sizeof(shipped[0]); i++)
		if (strcmp(shipped[i].name, name) == 0)
			return &shipped[i];
	return NULL;
}

int command_alarm(struct cli *cli, int argc, char **argv)
{
	static struct config config;
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);

	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return list_programs(cli);
	const struct shipped *kind = find_kind(argv[0]);
	const bool tests = strcmp(argv[0], "test") == 0;

	if (kind == NULL && !tests && strcmp(argv[0], "watch") != 0)
		return cli_usage("alarm", "alarm: there is no \"%s\"", argv[0]);
	if (argc != (kind != NULL ? 2 : 1))
		return cli_usage("alarm", "alarm %s: needs %s", argv[0],
				 kind ? kind->expected : "no operand");
	status = target_load_config(cli, &config);
	if (status != CLI_OK)
		return status;
	if (kind != NULL)
		return enable(&config, kind, argv[1]);
	return tests ? test_programs(cli, &config) : alarm_watch(cli, &config);
}
