/* Parses lines of the mount table. */
#include "services/volume/core/mount_line.h"

#include <string.h>

static bool is_octal(char c)
{
	return c >= '0' && c <= '7';
}

static const char *take_word(char **rest)
{
	char *word = *rest, *to = *rest, *from = *rest;

	if (*from == '\0')
		return NULL;
	for (; *from != '\0' && *from != ' ' && *from != '\n'; from++, to++) {
		*to = *from;
		if (*from == '\\' && is_octal(from[1]) && is_octal(from[2]) &&
		    is_octal(from[3])) {
			*to = (char)((from[1] - '0') << 6 |
				     (from[2] - '0') << 3 | (from[3] - '0'));
			from += 3;
		}
	}
	*rest = *from != '\0' ? from + 1 : from;
	*to = '\0';
	return word;
}

bool mount_line_parse(char *text, struct mount_line *line)
{
	const char *word;

	take_word(&text);
	take_word(&text);
	line->device = take_word(&text);
	line->root = take_word(&text);
	line->path = take_word(&text);
	line->flags = take_word(&text);
	do
		word = take_word(&text);
	while (word != NULL && strcmp(word, "-") != 0);
	line->type = take_word(&text);
	line->source = take_word(&text);
	line->options = take_word(&text);
	return line->options != NULL;
}
