/* The tables of raftfs top: sorted, and printed as text or as JSON. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_TOP_TABLE_H
#define RAFTFS_CLIENT_CLI_STATUS_TOP_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "common/output/json.h"

#define TOP_TEXT_BYTES 256

enum top_kind { TOP_NODES, TOP_LOAD, TOP_CLIENTS, TOP_DAEMONS, TOP_KINDS };

/* The columns of all tables; each table shows some of them. */
enum top_field {
	TOP_NODE,
	TOP_NAME,
	TOP_STATE,
	TOP_USER,
	TOP_WORK,
	TOP_PROGRAM,
	TOP_HOST,
	TOP_PATH,
	TOP_TEXTS, /* number of text columns; the following ones are numeric */
	TOP_PID = TOP_TEXTS,
	TOP_OPS,
	TOP_P50,
	TOP_P99,
	TOP_READS,
	TOP_READ_BYTES,
	TOP_READ_MEAN,
	TOP_READ_P50,
	TOP_READ_P99,
	TOP_WRITES,
	TOP_WRITE_BYTES,
	TOP_WRITE_MEAN,
	TOP_WRITE_P50,
	TOP_WRITE_P99,
	TOP_WAITING,
	TOP_COMMIT_P99,
	TOP_CLOCK_BOUND,
	TOP_CPU,
	TOP_MEMORY,
	TOP_SENT,
	TOP_RECEIVED,
	TOP_RESTARTS,
	TOP_CONNECTIONS,
	TOP_FIELDS,
};

/* An unknown text is "", and an unknown number is NAN. */
struct top_row {
	char text[TOP_TEXTS][TOP_TEXT_BYTES];
	double number[TOP_FIELDS];
};

struct top_table {
	enum top_kind kind;
	/* The column to sort by. Texts sort in ascending order, and numbers in
	 * descending order. */
	enum top_field sort;
	bool reverse;
	struct top_row *rows;
	size_t count;
	size_t capacity;

	/* The next three fields are only for the table TOP_LOAD, whose rows can
	 * be grouped. `details` has the ungrouped rows. Those that differ only
	 * in hidden text columns are summed into one of `rows`. */
	unsigned int hidden; /* a bit for each hidden enum top_field */
	struct top_row *details;
	size_t detail_count;
};

/* The part of a table to print. */
struct top_window {
	size_t first_row;
	size_t rows;
	size_t width; /* columns that do not fit are left out */
	bool styled;  /* with escape sequences for a terminal */
};

void top_table_init(struct top_table *table, enum top_kind kind);
void top_table_fini(struct top_table *table);
const char *top_table_name(const struct top_table *table);

/* Adds a row in which only the node is set. The pointer is valid until the next
 * row is added. */
struct top_row *top_table_add(struct top_table *table, const char *node);
/* Sets a text column of the row. Bytes other than printable ASCII become '?',
 * because clients choose their own names. A path is stored unchanged, and is
 * quoted when it is printed. */
void top_row_set(struct top_row *row, enum top_field field, const char *text);

/* Sums and sorts the rows. Call it after the last row is added. */
void top_table_finish(struct top_table *table);

/* top_table_group_by() shows only the named text columns, such as "user,path",
 * and returns false if one does not exist. top_table_group_next() cycles
 * through each text column alone, and then all of them. Sort the table again
 * afterwards. */
bool top_table_group_by(struct top_table *table, const char *names);
void top_table_group_next(struct top_table *table);

/* Choose the column to sort by. top_table_choose() takes its title or JSON key,
 * and returns false if the table has no such column. top_table_choose_next()
 * goes one column to the left (-1) or right (1). */
bool top_table_choose(struct top_table *table, const char *name);
void top_table_choose_next(struct top_table *table, int step);
const char *top_table_chosen(const struct top_table *table);
void top_table_sort(struct top_table *table);

/* Prints a line of column titles, and then the rows that `window` selects. */
void top_table_print(const struct top_table *table,
		     const struct top_window *window, FILE *out);
void top_table_json(const struct top_table *table, struct json *json);

#endif
