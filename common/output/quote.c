/* The shell-escape style of GNU ls:
 *
 *	plain   'a b'   "it's"   'a'$'\n''b'
 */
#include "common/output/quote.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

/* One character of a name, which may have several bytes. */
struct letter {
	size_t bytes;
	bool printable;
};

static struct letter next_letter(const char *at)
{
	size_t left = strlen(at);
	mbstate_t state = {0};
	wchar_t wide;
	size_t bytes = mbrtowc(&wide, at, left, &state);

	if (bytes == 0 || bytes > left)
		return (struct letter){.bytes = 1, .printable = false};
	return (struct letter){.bytes = bytes, .printable = iswprint(wide)};
}

static bool is_special(const char *name, const char *at)
{
	if (at == name && (*at == '#' || *at == '~'))
		return true;
	return strchr(" !\"$&'()*;<=>?[\\^`|", *at) != NULL;
}

/* ls(1) leaves a{b,c} and a{1..3} alone, but bash makes several words of them.
 */
static bool may_expand(const char *name)
{
	const char *open = strchr(name, '{');

	return open != NULL && strchr(open, '}') != NULL &&
	       (strchr(open, ',') != NULL || strstr(open, "..") != NULL);
}

struct needs {
	bool quotes;
	bool escapes;
	bool only_apostrophes; /* "it's" is enough */
};

static struct needs look_at(const char *name)
{
	struct needs needs = {.quotes = *name == '\0' || may_expand(name) ||
					strcmp(name, "{") == 0 ||
					strcmp(name, "}") == 0};
	bool apostrophe = false, other = false;

	for (const char *at = name; *at != '\0';) {
		struct letter letter = next_letter(at);

		needs.escapes |= !letter.printable;
		needs.quotes |= is_special(name, at);
		apostrophe |= *at == '\'';
		other |= strchr("!\"$\\`", *at) != NULL;
		at += letter.bytes;
	}
	needs.only_apostrophes = apostrophe && !other && !needs.escapes;
	return needs;
}

static void put_escape(FILE *out, unsigned char byte)
{
	static const char known[] = "\a\b\t\n\v\f\r";
	const char *found = byte != '\0' ? strchr(known, byte) : NULL;

	if (found != NULL)
		fprintf(out, "\\%c", "abtnvfr"[found - known]);
	else
		fprintf(out, "\\%03o", byte);
}

static void put_escapes(FILE *out, const char *at, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		put_escape(out, (unsigned char)at[i]);
}

/* 'text', with escapes in $'...' between the pieces. */
static void put_pieces(FILE *out, const char *name)
{
	bool escaping = false;

	fputc('\'', out);
	for (const char *at = name; *at != '\0';) {
		struct letter letter = next_letter(at);

		if (letter.printable && escaping && *at != '\'')
			fputs("''", out);
		else if (!letter.printable && !escaping)
			fputs("'$'", out);
		escaping = !letter.printable;
		if (escaping)
			put_escapes(out, at, letter.bytes);
		else if (*at == '\'')
			fputs("'\\''", out);
		else
			fwrite(at, 1, letter.bytes, out);
		at += letter.bytes;
	}
	fputc('\'', out);
}

char *quote_name(const char *name)
{
	struct needs needs = look_at(name);
	char *text = NULL;
	size_t bytes;

	if (!needs.quotes && !needs.escapes)
		return strdup(name);
	FILE *out = open_memstream(&text, &bytes);

	if (out == NULL)
		return NULL;
	if (needs.only_apostrophes)
		fprintf(out, "\"%s\"", name);
	else
		put_pieces(out, name);
	if (fclose(out) != 0) {
		free(text);
		return NULL;
	}
	return text;
}

static bool is_terminal(FILE *out)
{
	static _Atomic int known[3]; /* by descriptor; 1: yes, 2: no */
	int fd = out == stderr ? STDERR_FILENO : fileno(out);

	if (fd < 0 || fd > 2)
		return isatty(fd);
	if (known[fd] == 0)
		known[fd] = isatty(fd) ? 1 : 2;
	return known[fd] == 1;
}

void quote_print(FILE *out, const char *name)
{
	char *quoted = is_terminal(out) ? quote_name(name) : NULL;

	if (quoted != NULL)
		fputs(quoted, out);
	else
		quote_print_text(out, name);
	free(quoted);
}

/* stderr itself escapes the other control characters (common/os/escape.h). */
static void put_line(FILE *out, const char *text)
{
	while (*text != '\0') {
		const size_t bytes = strcspn(text, "\n\t");

		fwrite(text, 1, bytes, out);
		text += bytes;
		if (*text != '\0')
			fprintf(out, "\\%03o", *text++);
	}
}

void quote_print_text(FILE *out, const char *text)
{
	if (!is_terminal(out)) {
		if (out == stderr)
			put_line(out, text);
		else
			fputs(text, out);
		return;
	}
	while (*text != '\0') {
		struct letter letter = next_letter(text);

		if (letter.printable)
			fwrite(text, 1, letter.bytes, out);
		for (size_t i = 0; i < letter.bytes && !letter.printable; i++)
			fprintf(out, "\\%03o", (unsigned char)text[i]);
		text += letter.bytes;
	}
}
