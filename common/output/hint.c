/* Prints commands that the user is advised to run. */
#include "common/output/hint.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *program = "raftfs";

/* Whether a shell would find the program by its name alone. */
static bool is_in_path(void)
{
	const char *path = getenv("PATH");
	char file[512];

	while (path != NULL && *path != '\0') {
		int length = (int)strcspn(path, ":");

		snprintf(file, sizeof(file), "%.*s/raftfs", length, path);
		if (access(file, X_OK) == 0)
			return true;
		path += length;
		path += *path == ':';
	}
	return false;
}

void hint_set_program(const char *argv0)
{
	if (strchr(argv0, '/') != NULL && !is_in_path())
		program = argv0;
}

const char *hint_program(void)
{
	return program;
}

void hint_print(const char *text)
{
	static const char name[] = "raftfs ";
	bool begins = true; /* a word: no path that ends in "raftfs" */

	while (*text != '\0') {
		if (begins && strncmp(text, name, sizeof(name) - 1) == 0) {
			fputs(program, stdout);
			text += sizeof(name) - 2;
		}
		begins = *text == ' ' || *text == '\n';
		putchar(*text++);
	}
}
