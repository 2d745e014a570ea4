/* Prints a table whose columns are as wide as their texts. Also formats the
 * cells that `raftfs locks` and `raftfs sessions` have in common. */
#ifndef RAFTFS_CLIENT_CLI_WHO_GRID_H
#define RAFTFS_CLIENT_CLI_WHO_GRID_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GRID_COLUMNS_MAX 10u

struct grid {
	char **cells;
	size_t count;
	size_t capacity;
	size_t column_count;
	size_t widths[GRID_COLUMNS_MAX];
};

/* `heads` has the names of the columns, each followed by a tab. */
void grid_init(struct grid *grid, const char *heads);

/* Adds the next cell, row by row. An empty text shows as "-", and a control
 * character as "?". */
void grid_add(struct grid *grid, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void grid_add_host(struct grid *grid, const char *via, const char *host,
		   bool is_remote);
void grid_add_process(struct grid *grid, const char *program, uint32_t pid);

/* Prints the table, and frees it. */
void grid_finish(struct grid *grid);

/* Returns the user's name on this host, or else the uid as text. Valid until
 * the next call. */
const char *grid_user(uint32_t uid);

#endif
