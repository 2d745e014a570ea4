/* Looks for --help and --version before a program parses its options. */
#include "common/os/about.h"

#include <stdio.h>
#include <string.h>

#include "common/version.h"

static bool is_option(const char *word, const char *letter, const char *name)
{
	return strcmp(word, letter) == 0 || strcmp(word, name) == 0;
}

bool about_print(int argc, char **argv, const char *program, const char *usage)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
		if (is_option(argv[i], "-h", "--help")) {
			fputs(usage, stdout);
			return true;
		}
		if (is_option(argv[i], "-V", "--version")) {
			printf("%s %s\n", program, RAFTFS_VERSION);
			return true;
		}
	}
	return false;
}
