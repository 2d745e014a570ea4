/* Collects cells, and prints them in columns. */
#include "client/cli/who/grid.h"

#include <ctype.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/output/quote.h"

void grid_init(struct grid *grid, const char *heads)
{
	*grid = (struct grid){.column_count = GRID_COLUMNS_MAX};
	for (const char *end; (end = strchr(heads, '\t')); heads = end + 1)
		grid_add(grid, "%.*s", (int)(end - heads), heads);
	grid->column_count = grid->count;
}

void grid_add(struct grid *grid, const char *format, ...)
{
	size_t *width = &grid->widths[grid->count % grid->column_count];
	va_list args;
	char *text;

	va_start(args, format);
	const int length = vasprintf(&text, format, args);

	va_end(args);
	CHECK(length >= 0);
	for (int i = 0; i < length; i++)
		if (iscntrl((unsigned char)text[i]))
			text[i] = '?';
	if (grid->count == grid->capacity) {
		grid->capacity = 2 * grid->capacity + 64;
		grid->cells = reallocarray(grid->cells, grid->capacity,
					   sizeof(*grid->cells));
		CHECK(grid->cells != NULL);
	}
	grid->cells[grid->count++] = text;
	*width = MAX(*width, (size_t)length);
}

/* Several hosts can have the key of one remote client. */
void grid_add_host(struct grid *grid, const char *via, const char *host,
		   bool is_remote)
{
	const bool has_both =
		is_remote && host[0] != '\0' && strcmp(host, via) != 0;

	grid_add(grid, "%s%s%s", via, has_both ? "@" : "",
		 has_both ? host : "");
}

void grid_add_process(struct grid *grid, const char *program, uint32_t pid)
{
	if (pid == 0)
		grid_add(grid, "%s", program);
	else
		grid_add(grid, "%s[%u]", program, pid);
}

void grid_finish(struct grid *grid)
{
	for (size_t i = 0; i < grid->count; i++) {
		const size_t column = i % grid->column_count;
		const char *text = grid->cells[i][0] ? grid->cells[i] : "-";

		quote_print_text(stdout, text);
		if (column + 1 == grid->column_count)
			putchar('\n');
		else
			printf("%*s",
			       (int)(grid->widths[column] + 2 - strlen(text)),
			       "");
		free(grid->cells[i]);
	}
	free(grid->cells);
}

const char *grid_user(uint32_t uid)
{
	static char name[64];
	static uint32_t named_uid;

	if (name[0] != '\0' && uid == named_uid)
		return name;
	const struct passwd *user = getpwuid(uid);

	if (user != NULL)
		snprintf(name, sizeof(name), "%s", user->pw_name);
	else
		snprintf(name, sizeof(name), "%u", uid);
	named_uid = uid;
	return name;
}
