/* The help of each command explains the options that the command accepts, and
 * the command accepts the options of the examples. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cli/commands.h"
#include "client/cli/usage.h"

enum { PARSED = 100, NOT_EXPLAINED };

static const struct usage_command *current;

/* Whether `option` is a word of a term, the part of a line before its tab. */
static bool is_explained(const char *option)
{
	const size_t length = strlen(option);

	for (const char *at = current->options; *at != '\0'; at++) {
		const size_t word = strcspn(at, " ,=\t");

		if (word == length && strncmp(at, option, length) == 0)
			return true;
		at = at[word] == '\t' ? strchr(at, '\n') : at + word;
	}
	return false;
}

static void must_be_explained(const char *dashes, const char *name, int length)
{
	char option[64];

	snprintf(option, sizeof(option), "%s%.*s", dashes, length, name);
	if (is_explained(option))
		return;
	fprintf(stderr, "the help of %s lacks %s\n", current->name, option);
	_exit(NOT_EXPLAINED);
}

/* cli_options() lists the options that are only long among the letters. */
static bool is_only_long(char letter, const struct option *longs)
{
	for (; longs->name != NULL; longs++)
		if (longs->val == letter && longs->has_arg != no_argument &&
		    strchr("@SI", letter) != NULL)
			return true;
	return false;
}

int __real_getopt_long(int argc, char **argv, const char *letters,
		       const struct option *longs, int *index);
int __wrap_getopt_long(int argc, char **argv, const char *letters,
		       const struct option *longs, int *index);

/* The process ends after the last option, so no command does its work. -h,
 * --help, --json and --yes are accepted everywhere, also without an effect. */
int __wrap_getopt_long(int argc, char **argv, const char *letters,
		       const struct option *longs, int *index)
{
	const int letter =
		__real_getopt_long(argc, argv, letters, longs, index);

	for (const char *at = letters; *at != '\0'; at++)
		if (strchr("+:h", *at) == NULL && !is_only_long(*at, longs))
			must_be_explained("-", at, 1);
	for (; longs->name != NULL; longs++)
		if (strcmp(longs->name, "help") != 0 &&
		    strcmp(longs->name, "json") != 0 &&
		    strcmp(longs->name, "yes") != 0)
			must_be_explained("--", longs->name, -1);
	if (letter == -1)
		_exit(PARSED);
	return letter;
}

/* `words` begins with the command's name, and ends at a newline or a pipe. */
static int exit_code_of(const char *words, FILE *output)
{
	struct cli cli = {.where = "/nonexistent"};
	char line[256], *argv[32];
	int argc = 0, status;

	snprintf(line, sizeof(line), "%.*s", (int)strcspn(words, "|\n"), words);
	for (char *rest = line; rest != NULL && *rest != '\0';)
		argv[argc++] = strsep(&rest, " ");
	argv[argc] = NULL;
	fflush(stdout);
	const pid_t child = fork();

	if (child == 0) {
		dup2(fileno(output), STDOUT_FILENO);
		status = commands_find(current->name)(&cli, argc, argv);
		fflush(stdout);
		_exit(status < 0 ? CLI_OK : status);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	return WEXITSTATUS(status);
}

static void must_print_help(const char *words)
{
	char text[8192] = "", first[64], last[64];
	FILE *output = tmpfile();

	assert_int_equal(exit_code_of(words, output), CLI_OK);
	rewind(output);
	assert_true(fread(text, 1, sizeof(text) - 1, output) > 0);
	fclose(output);
	snprintf(first, sizeof(first), "usage: raftfs [options] %s ",
		 current->name);
	assert_memory_equal(text, first, strlen(first));
	assert_non_null(strstr(text, "\nExamples:\n  "));
	snprintf(last, sizeof(last), "man raftfs-%s\n",
		 strcmp(current->name, "metrics") == 0 ? "status"
						       : current->name);
	assert_non_null(strstr(text, last));
}

/* Subcommands have options of their own; the examples lead to them. */
static void options_are_explained_and_examples_parse(void **state)
{
	char call[64];

	(void)state;
	for (size_t i = 0; (current = usage_at(i)) != NULL; i++) {
		snprintf(call, sizeof(call), "raftfs %s", current->name);
		const char *example = strstr(current->examples, call);

		assert_non_null(example);
		for (; example != NULL; example = strstr(example + 1, call))
			if (exit_code_of(example + strlen("raftfs "), stdout) !=
			    PARSED)
				fail_msg("%s", example);
	}
}

static void help_needs_no_cluster(void **state)
{
	char words[64];

	(void)state;
	for (size_t i = 0; (current = usage_at(i)) != NULL; i++) {
		snprintf(words, sizeof(words), "%s --help", current->name);
		must_print_help(words);
		/* A term in lower case is a subcommand. */
		for (const char *line = current->options; *line != '\0';
		     line = strchr(line, '\n') + 1) {
			if (*line < 'a' || *line > 'z')
				continue;
			snprintf(words, sizeof(words), "%s %.*s --help",
				 current->name, (int)strcspn(line, " ,\t"),
				 line);
			must_print_help(words);
		}
	}
}

static void the_manual_lists_the_commands_with_json(void **state)
{
	char line[256], listed[1024] = "", wanted[1024] = "";
	FILE *page = fopen("man/raftfs.1", "r");

	(void)state;
	assert_non_null(page);
	while (fgets(line, sizeof(line), page) != NULL &&
	       strcmp(line, "machine-readable output of\n") != 0)
		;
	while (fgets(line, sizeof(line), page) != NULL &&
	       strncmp(line, ".Cm ", 4) == 0)
		for (char *word = strtok(line + 4, " ,\n"); word != NULL;
		     word = strtok(NULL, " ,\n"))
			strcat(strcat(listed, word), " ");
	fclose(page);
	for (size_t i = 0; (current = usage_at(i)) != NULL; i++)
		if (usage_has_json(current))
			strcat(strcat(wanted, current->name), " ");
	assert_string_equal(listed, wanted);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_are_explained_and_examples_parse),
		cmocka_unit_test(help_needs_no_cluster),
		cmocka_unit_test(the_manual_lists_the_commands_with_json),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
