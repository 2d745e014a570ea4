/* Targets, failures and options, the same for every command. */
#include "client/cli/cli.h"

#include <errno.h>
#include <getopt.h>
#include <libgen.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/lib/endpoints.h"
#include "client/lib/session.h"
#include "client/tree/handle.h"
#include "client/lib/failure_text.h"
#include "client/lib/session.h"
#include "common/os/clock.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "client/cli/usage.h"
#include "common/check.h"
#include "common/units.h"
#include "common/value.h"
#include "health/collect.h"

#define LONG_OPTIONS_MAX 32
#define OPTION_YES	 0x1000 /* above the values of all commands */

#define RETRY_NS (100 * NS_PER_MS)

void cli_use_json(struct cli *cli)
{
	cli->json = true;
	result_use_json();
}

/* A node that has just started may not listen yet. */
static bool is_starting(const struct raftfs *fs, int64_t limit_ns)
{
	char socket[ENDPOINTS_PATH_MAX];

	for (size_t i = 0; i < raftfs_endpoint_count(fs); i++) {
		snprintf(socket, sizeof(socket), "%s",
			 raftfs_endpoint_at(fs, i));
		if (collect_is_coming(dirname(socket), "storaged", limit_ns))
			return true;
	}
	return false;
}

static enum rfs_err connect_in_time(const struct cli *cli)
{
	const int64_t until_raw_ns = clock_raw_ns() + cli->timeout_ns;
	enum rfs_err err;

	while ((err = raftfs_connect(cli->fs)) == RFS_ERR_CLOSED &&
	       !endpoints_are_remote(cli->where) &&
	       is_starting(cli->fs, until_raw_ns - clock_raw_ns()))
		nanosleep(&(struct timespec){.tv_nsec = RETRY_NS}, NULL);
	return err;
}

static void tell_of_wait(const char *reason)
{
	static atomic_bool has_told;

	if (!atomic_exchange(&has_told, true))
		fprintf(stderr, "raftfs: waiting: %s\n", reason);
}

void cli_set_reading(const struct cli *cli, struct raftfs *fs)
{
	static const DistributedFs__OldState accepted[] = {
		[CLI_ADMINISTERS] = DISTRIBUTED_FS__OLD_STATE__OLD_ALWAYS,
		[CLI_READS_FILES] = DISTRIBUTED_FS__OLD_STATE__OLD_NEVER,
		[CLI_REMOVES] = DISTRIBUTED_FS__OLD_STATE__OLD_IF_FULL,
	};

	fs->accepts_old = accepted[cli->reading];
	fs->shared->reading.still_waits =
		cli->has_timeout ? NULL : tell_of_wait;
}

int cli_open(struct cli *cli)
{
	if (cli->fs != NULL)
		return CLI_OK;
	enum rfs_err err = raftfs_open(cli->where, &cli->fs);

	if (err != RFS_ERR_OK) {
		fprintf(stderr, "raftfs: %s\n",
			raftfs_reason()[0] != '\0' ? raftfs_reason()
						   : rfs_err_text(err));
		return err == RFS_ERR_INVALID ? CLI_FAILED : CLI_UNREACHABLE;
	}
	if (cli->has_timeout)
		raftfs_set_timeout(cli->fs, cli->timeout_ns);
	cli_set_reading(cli, cli->fs);
	if (connect_in_time(cli) == RFS_ERR_OK)
		return CLI_OK;
	fprintf(stderr, "raftfs: %s\n", raftfs_reason());
	raftfs_close(cli->fs);
	cli->fs = NULL;
	return CLI_UNREACHABLE;
}

bool cli_skips(const struct cli *cli, const char *action, const char *name)
{
	if (cli->is_dry)
		result_print("would", "would {action} {name}",
			     result_text("action", action),
			     result_path("name", name));
	return cli->is_dry;
}

static _Atomic bool has_timed_out;

bool cli_has_timed_out(void)
{
	return has_timed_out;
}

/* "raftfs: PATH: text (reason)". One line, also when threads fail together. */
static void print_failure(const char *path, const char *text,
			  const char *reason)
{
	flockfile(stderr);
	fputs("raftfs: ", stderr);
	quote_print(stderr, path);
	fprintf(stderr, ": %s", text);
	if (failure_reason_adds(text, reason)) {
		fputs(" (", stderr);
		quote_print_text(stderr, reason);
		fputc(')', stderr);
	}
	fputc('\n', stderr);
	funlockfile(stderr);
}

int cli_fail(const char *path, enum rfs_err err)
{
	if (err == RFS_ERR_TIMEDOUT || err == RFS_ERR_UNKNOWN)
		has_timed_out = true;
	print_failure(path, failure_text(err, raftfs_reason()),
		      raftfs_reason());
	if (err == RFS_ERR_NO_QUORUM)
		return CLI_NO_QUORUM;
	return err == RFS_ERR_CLOSED ? CLI_UNREACHABLE : CLI_FAILED;
}

int cli_fail_errno(const char *path)
{
	print_failure(path, strerror(errno), "");
	return CLI_FAILED;
}

int cli_usage(const char *command, const char *format, ...)
{
	char text[1024];
	va_list args;

	fprintf(stderr, "raftfs: ");
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	/* An argument may be a file name that the shell has put there. */
	quote_print_text(stderr, text);
	fprintf(stderr, "\n");
	usage_print(command, stderr);
	return CLI_USAGE;
}

bool cli_flag(void *ctx, int letter, const char *value)
{
	(void)letter;
	(void)value;
	*(bool *)ctx = true;
	return true;
}

/* If no shared parser has refused the value, the option's help explains it. */
static int wrong_value(const char *command, int letter,
		       const struct option *option)
{
	char name[64] = {'-', (char)letter};
	char help[256];

	if (option != NULL)
		snprintf(name, sizeof(name), "--%s", option->name);
	if (value_expected()[0] != '\0')
		return cli_usage(command,
				 "%s: %s %s: not a valid value; expected %s",
				 command, name, optarg, value_expected());
	usage_explain(command, name, help, sizeof(help));
	return cli_usage(command, "%s: %s %s: not a valid value%s%s", command,
			 name, optarg, help[0] != '\0' ? "; " : "", help);
}

/* Says what is wrong, then how to call the command. `option` is the long form,
 * if that was typed. */
static int wrong_option(const char *command, const char *word, int letter,
			const struct option *option)
{
	if (letter != '?' && optarg != NULL)
		return wrong_value(command, letter, option);
	/* Within "-zl", getopt has not yet passed the word. */
	if (letter == '?' && optopt > ' ' && optopt < CLI_HELP &&
	    strncmp(word, "--", 2) != 0)
		return cli_usage(command, "%s: cannot use -%c", command,
				 optopt);
	return cli_usage(command, "%s: cannot use %s", command, word);
}

/* -h is help, unless the table gives that letter to another option. */
static bool is_help(int letter, const struct option *longs)
{
	for (; longs->name != NULL; longs++)
		if (longs->val == letter)
			return strcmp(longs->name, "help") == 0;
	return letter == 'h';
}

int cli_long_options(struct cli *cli, const char *command, int *argc,
		     char ***argv, const char *letters,
		     const struct option *own, cli_take *take, void *ctx)
{
	struct option longs[LONG_OPTIONS_MAX + 1] = {
		{"json", no_argument, NULL, 'j'},
		{"yes", no_argument, NULL, OPTION_YES}};
	int letter, index;

	for (size_t count = 2; own->name != NULL; count++) {
		CHECK(count < LONG_OPTIONS_MAX);
		longs[count] = *own++;
	}
	optind = 0;
	opterr = 0;
	while (index = -1, (letter = getopt_long(*argc, *argv, letters, longs,
						 &index)) != -1) {
		if (is_help(letter, longs)) {
			usage_help(command);
			return -1; /* done, and nothing is wrong */
		}
		value_refuse("%s", ""); /* forgets an earlier refusal */
		if (letter == 'j')
			cli_use_json(cli);
		else if (letter == OPTION_YES)
			cli->assumes_yes = true;
		else if (letter == '%')
			cli->is_dry = true;
		else if (letter == '@')
			cli->at = optarg;
		else if (letter == '?' || take == NULL ||
			 !take(ctx, letter, optarg))
			return wrong_option(command, (*argv)[optind - 1],
					    letter,
					    index >= 0 ? &longs[index] : NULL);
	}
	*argc -= optind;
	*argv += optind;
	return CLI_OK;
}

int cli_options(struct cli *cli, int *argc, char ***argv, const char *letters,
		cli_take *take, void *ctx)
{
	static const struct option known[] = {
		{"help", no_argument, NULL, 'h'},
		{"force", no_argument, NULL, 'f'},
		{"parents", no_argument, NULL, 'p'},
		{"recursive", no_argument, NULL, 'r'},
		{"since", required_argument, NULL, 'S'},
		{"into", required_argument, NULL, 'I'},
		{"dry-run", no_argument, NULL, '%'},
		{"at", required_argument, NULL, '@'},
	};
	struct option longs[sizeof(known) / sizeof(known[0]) + 1] = {0};
	char all[64];
	int count = 0;

	snprintf(all, sizeof(all), "h%s%s", letters,
		 strchr(letters, 'r') != NULL ? "R" : "");
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (strchr(all, known[i].val) != NULL)
			longs[count++] = known[i];
	char *dry = strchr(all, '%'); /* it has no short form */

	if (dry != NULL)
		memmove(dry, dry + 1, strlen(dry));
	return cli_long_options(cli, (*argv)[0], argc, argv, all, longs, take,
				ctx);
}

void cli_attr_json(struct json *json, const char *key, const char *name,
		   const struct raftfs_attr *attr)
{
	json_open(json, NULL, '{');
	json_text(json, key, name);
	json_uint(json, "ino", attr->ino);
	json_text(json, "type", show_type(attr->mode));
	json_uint(json, "mode", attr->mode & 07777);
	json_uint(json, "nlink", attr->nlink);
	json_uint(json, "uid", attr->uid);
	json_uint(json, "gid", attr->gid);
	json_uint(json, "size", attr->size);
	json_int(json, "mtime_ns", attr->mtime_ns);
	json_int(json, "ctime_ns", attr->ctime_ns);
	json_int(json, "atime_ns", attr->atime_ns);
	json_uint(json, "version", attr->version);
	json_close(json, '}');
}

int cli_fail_handle(const char *path, enum rfs_err err)
{
	const char *cause = handle_take_cause(err);

	if (cause == NULL)
		return cli_fail(path, err);
	flockfile(stderr);
	fputs("raftfs: ", stderr);
	quote_print(stderr, path);
	fputs(": ", stderr);
	quote_print_text(stderr, cause);
	fputc('\n', stderr);
	funlockfile(stderr);
	return CLI_FAILED;
}

char *cli_word_on_node(struct raftfs *fs, const char *path)
{
	const char *top = session_export_path(fs);
	char *whole;

	CHECK(asprintf(&whole, "%s%s%s", strcmp(top, "/") != 0 ? top : "",
		       path[0] != '/' ? "/" : "", path) >= 0);
	char *word = quote_name(whole);

	CHECK(word != NULL);
	free(whole);
	return word;
}
