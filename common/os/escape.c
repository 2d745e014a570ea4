/* Escapes control characters, in a line or in all that goes to stderr. */
#include "common/os/escape.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/journal.h"

/* The length of the UTF-8 sequence at `at`; 1 if there is none. */
static size_t character_bytes(const unsigned char *at, size_t left)
{
	const size_t bytes = *at >= 0xf0 ? 4 : *at >= 0xe0 ? 3 : 2;

	if (*at < 0xc2 || *at > 0xf4 || bytes > left)
		return 1;
	for (size_t i = 1; i < bytes; i++)
		if ((at[i] & 0xc0) != 0x80)
			return 1;
	return bytes;
}

static bool is_control(const unsigned char *at, size_t bytes)
{
	if (bytes == 1)
		return *at < ' ' || (*at >= 0x7f && *at < 0xa0);
	return at[0] == 0xc2 && at[1] < 0xa0;
}

/* Fills `out` with whole characters and a NUL. Returns the bytes taken. */
static size_t escape(const char *text, size_t length, bool keeps_layout,
		     char *out, size_t room)
{
	size_t taken = 0, used = 0;

	while (taken < length) {
		const unsigned char *at = (const unsigned char *)text + taken;
		const size_t bytes = character_bytes(at, length - taken);
		const bool stays =
			!is_control(at, bytes) ||
			(keeps_layout && (*at == '\n' || *at == '\t'));

		if (used + (stays ? bytes : 4 * bytes) >= room)
			break;
		for (size_t i = 0; i < bytes; i++) {
			out[used++] = (char)(stays ? at[i] : '\\');
			for (int shift = 6; shift >= 0 && !stays; shift -= 3)
				out[used++] =
					(char)('0' + (at[i] >> shift & 7));
		}
		taken += bytes;
	}
	out[used] = '\0';
	return taken;
}

size_t escape_line(const char *text, char *line, size_t bytes)
{
	return escape(text, strlen(text), false, line, bytes);
}

static bool write_text(const char *text)
{
	while (*text != '\0') {
		const ssize_t done = write(STDERR_FILENO, text, strlen(text));

		if (done > 0)
			text += done;
		else if (done == 0 || errno != EINTR)
			return false;
	}
	return true;
}

static ssize_t write_escaped(void *cookie, const char *text, size_t length)
{
	char out[PIPE_BUF];

	(void)cookie;
	for (size_t taken = 0; taken < length;) {
		taken += escape(text + taken, length - taken, true, out,
				sizeof(out));
		if (journal_is_stderr())
			journal_message(out);
		else if (!write_text(out))
			return 0;
	}
	return (ssize_t)length;
}

void escape_stderr(void)
{
	FILE *stream = fopencookie(
		NULL, "w", (cookie_io_functions_t){.write = write_escaped});

	journal_detect();
	if (stream == NULL)
		return;
	setvbuf(stream, NULL, _IONBF, 0);
	stderr = stream;
}
