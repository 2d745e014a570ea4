/* A question on the terminal, with "no" as the default. */
#include "client/cli/question.h"

#include <stdarg.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

bool question_is_possible(const struct cli *cli)
{
	const pid_t foreground = tcgetpgrp(STDIN_FILENO);

	return !cli->assumes_yes && !cli->is_dry && isatty(STDIN_FILENO) &&
	       isatty(STDERR_FILENO) &&
	       (foreground < 0 || foreground == getpgrp());
}

/* No buffer: later lines belong to the command, or to the shell. */
static bool reads_yes(void)
{
	char word[8] = "";
	size_t bytes = 0;
	char letter = '\0';

	while (read(STDIN_FILENO, &letter, 1) == 1 && letter != '\n')
		if (letter != ' ' && bytes < sizeof(word) - 1)
			word[bytes++] = letter;
	if (letter != '\n')
		fputc('\n', stderr);
	return letter == '\n' &&
	       (strcasecmp(word, "y") == 0 || strcasecmp(word, "yes") == 0);
}

int question_ask(const struct cli *cli, const char *format, ...)
{
	va_list args;

	if (!question_is_possible(cli))
		return CLI_OK;
	fflush(stdout);
	fputs("raftfs: ", stderr);
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	fputs(" [y/N] ", stderr);
	fflush(stderr);
	if (reads_yes())
		return CLI_OK;
	fputs("raftfs: nothing was changed\n", stderr);
	return CLI_FAILED;
}
