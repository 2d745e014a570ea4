/* The columns of raftfs top, and how their values look. */
#include "client/cli/status/top_table.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/check.h"

#define NUMBER_WIDTH 5 /* at least, so that columns stay in place */

enum unit { TEXT, COUNT, RATE, BYTES, DURATION };

static const struct {
	const char *title;
	const char *key;
	enum unit unit;
} fields[TOP_FIELDS] = {
	[TOP_NODE] = {"NODE", "node", TEXT},
	[TOP_NAME] = {"NAME", "name", TEXT},
	[TOP_STATE] = {"STATE", "state", TEXT},
	[TOP_USER] = {"USER", "user", TEXT},
	[TOP_WORK] = {"WORK", "work", TEXT},
	[TOP_PID] = {"PID", "pid", COUNT},
	[TOP_OPS] = {"OPS/s", "ops_per_sec", RATE},
	[TOP_P50] = {"P50", "p50_ns", DURATION},
	[TOP_P99] = {"P99", "p99_ns", DURATION},
	[TOP_READS] = {"R/s", "reads_per_sec", RATE},
	[TOP_READ_BYTES] = {"RB/s", "read_bytes_per_sec", BYTES},
	[TOP_READ_MEAN] = {"R-AVG", "read_mean_ns", DURATION},
	[TOP_READ_P50] = {"R-P50", "read_p50_ns", DURATION},
	[TOP_READ_P99] = {"R-P99", "read_p99_ns", DURATION},
	[TOP_WRITES] = {"W/s", "writes_per_sec", RATE},
	[TOP_WRITE_BYTES] = {"WB/s", "write_bytes_per_sec", BYTES},
	[TOP_WRITE_MEAN] = {"W-AVG", "write_mean_ns", DURATION},
	[TOP_WRITE_P50] = {"W-P50", "write_p50_ns", DURATION},
	[TOP_WRITE_P99] = {"W-P99", "write_p99_ns", DURATION},
	[TOP_WAITING] = {"WAIT", "waiting", COUNT},
	[TOP_COMMIT_P99] = {"C-P99", "commit_p99_ns", DURATION},
	[TOP_CLOCK_BOUND] = {"CLOCK", "clock_bound_ns", DURATION},
	[TOP_CPU] = {"CPU%", "cpu_percent", RATE},
	[TOP_MEMORY] = {"MEM", "resident_bytes", BYTES},
	[TOP_SENT] = {"TX/s", "sent_bytes_per_sec", BYTES},
	[TOP_RECEIVED] = {"RX/s", "received_bytes_per_sec", BYTES},
	[TOP_RESTARTS] = {"RESTARTS", "restarts", COUNT},
	[TOP_CONNECTIONS] = {"CONNS", "connections", COUNT},
};

/* The least important come last: a narrow terminal leaves them out. */
static const enum top_field node_columns[] = {
	TOP_NODE,	 TOP_STATE,	TOP_READS,   TOP_READ_BYTES,
	TOP_READ_P50,	 TOP_READ_P99,	TOP_WRITES,  TOP_WRITE_BYTES,
	TOP_WRITE_P50,	 TOP_WRITE_P99, TOP_WAITING, TOP_COMMIT_P99,
	TOP_CLOCK_BOUND,
};
static const enum top_field daemon_columns[] = {
	TOP_NODE,     TOP_NAME, TOP_STATE,    TOP_CPU, TOP_MEMORY,
	TOP_WORK,     TOP_OPS,	TOP_P50,      TOP_P99, TOP_SENT,
	TOP_RECEIVED, TOP_PID,	TOP_RESTARTS,
};
static const enum top_field client_columns[] = {
	TOP_NODE,	 TOP_NAME,	  TOP_PID,	  TOP_USER,
	TOP_OPS,	 TOP_READS,	  TOP_READ_BYTES, TOP_READ_MEAN,
	TOP_WRITES,	 TOP_WRITE_BYTES, TOP_WRITE_MEAN, TOP_WAITING,
	TOP_CONNECTIONS,
};

#define COLUMNS(list) list, sizeof(list) / sizeof((list)[0])

static const struct layout {
	const char *name;
	enum top_field sort;
	const enum top_field *columns;
	int count;
} layouts[TOP_KINDS] = {
	[TOP_NODES] = {"nodes", TOP_NODE, COLUMNS(node_columns)},
	[TOP_DAEMONS] = {"daemons", TOP_CPU, COLUMNS(daemon_columns)},
	[TOP_CLIENTS] = {"clients", TOP_OPS, COLUMNS(client_columns)},
};

void top_table_init(struct top_table *table, enum top_kind kind)
{
	*table = (struct top_table){.kind = kind, .sort = layouts[kind].sort};
}

void top_table_fini(struct top_table *table)
{
	free(table->rows);
}

const char *top_table_name(const struct top_table *table)
{
	return layouts[table->kind].name;
}

struct top_row *top_table_add(struct top_table *table, const char *node)
{
	struct top_row *row;

	if (table->count == table->capacity) {
		table->capacity = 2 * table->capacity + 16;
		table->rows = reallocarray(table->rows, table->capacity,
					   sizeof(*row));
		CHECK(table->rows != NULL);
	}
	row = &table->rows[table->count++];
	memset(row->text, 0, sizeof(row->text));
	for (int field = 0; field < TOP_FIELDS; field++)
		row->number[field] = NAN;
	top_row_set(row, TOP_NODE, node);
	return row;
}

void top_row_set(struct top_row *row, enum top_field field, const char *text)
{
	snprintf(row->text[field], TOP_TEXT_BYTES, "%s", text);
	for (char *at = row->text[field]; *at != '\0'; at++)
		if (*at < ' ' || *at > '~')
			*at = '?';
}

/* --- order --- */

/* "cpu" is enough for "CPU%", and "wb" for "WB/s". */
static bool is_named(enum top_field field, const char *name)
{
	const char *title = fields[field].title;
	size_t bytes = strlen(name);

	return strcmp(name, fields[field].key) == 0 ||
	       (bytes >= strcspn(title, "/%") &&
		strncasecmp(name, title, bytes) == 0);
}

bool top_table_choose(struct top_table *table, const char *name)
{
	const struct layout *layout = &layouts[table->kind];

	for (int i = 0; i < layout->count; i++) {
		if (is_named(layout->columns[i], name)) {
			table->sort = layout->columns[i];
			return true;
		}
	}
	return false;
}

void top_table_choose_next(struct top_table *table, int step)
{
	const struct layout *layout = &layouts[table->kind];
	int at = 0;

	while (layout->columns[at] != table->sort)
		at++;
	table->sort =
		layout->columns[(at + step + layout->count) % layout->count];
}

const char *top_table_chosen(const struct top_table *table)
{
	return fields[table->sort].title;
}

static int compare_by(const struct top_row *a, const struct top_row *b,
		      enum top_field field)
{
	/* fmax() turns NAN into -1, which is below all values. */
	double x = fmax(a->number[field], -1);
	double y = fmax(b->number[field], -1);

	if (field < TOP_TEXTS)
		return strverscmp(a->text[field], b->text[field]);
	return (x < y) - (x > y);
}

static int compare_rows(const void *a, const void *b, void *ctx)
{
	const struct top_table *table = ctx;
	int order = compare_by(a, b, table->sort);

	for (enum top_field tie = TOP_NODE; order == 0 && tie <= TOP_PID; tie++)
		order = compare_by(a, b, tie);
	return table->reverse ? -order : order;
}

void top_table_sort(struct top_table *table)
{
	if (table->count > 0)
		qsort_r(table->rows, table->count, sizeof(*table->rows),
			compare_rows, table);
}

/* --- text --- */

/* At most NUMBER_WIDTH characters: "4.2ms", "310us", "18M". */
static void format_scaled(double value, enum unit unit, char *text)
{
	static const char *const suffixes[][4] = {
		[RATE] = {"", "k", "M", "G"},
		[BYTES] = {"", "K", "M", "G"},
		[DURATION] = {"ns", "us", "ms", "s"},
	};
	int scale = 0;

	for (; value >= 999.5 && scale < 3; scale++)
		value /= unit == BYTES ? 1024 : 1000;
	snprintf(text, TOP_TEXT_BYTES, "%.*f%s", value > 0 && value < 9.95,
		 value, suffixes[unit][scale]);
}

static const char *cell_text(const struct top_row *row, enum top_field field,
			     char text[TOP_TEXT_BYTES])
{
	if (field < TOP_TEXTS && row->text[field][0] != '\0')
		return row->text[field];
	if (isnan(row->number[field]))
		return "-";
	if (fields[field].unit == COUNT)
		snprintf(text, TOP_TEXT_BYTES, "%.0f", row->number[field]);
	else
		format_scaled(row->number[field], fields[field].unit, text);
	return text;
}

static size_t column_width(const struct top_table *table, enum top_field field)
{
	size_t width = strlen(fields[field].title);
	char text[TOP_TEXT_BYTES];

	if (fields[field].unit > COUNT && width < NUMBER_WIDTH)
		width = NUMBER_WIDTH;
	for (size_t i = 0; i < table->count; i++) {
		size_t bytes = strlen(cell_text(&table->rows[i], field, text));

		if (bytes > width)
			width = bytes;
	}
	return width;
}

/* Field widths for printf(3), which is negative for texts; 0 after the last
 * column that fits. */
static void fit_columns(const struct top_table *table, size_t room, int *widths)
{
	const struct layout *layout = &layouts[table->kind];
	size_t used = 0;

	for (int i = 0; i < layout->count; i++) {
		size_t width = column_width(table, layout->columns[i]);

		used += width + (i > 0);
		if (used > room)
			break;
		widths[i] = layout->columns[i] < TOP_TEXTS ? -(int)width
							   : (int)width;
	}
}

static void print_titles(const struct top_table *table, const int *widths,
			 bool styled, FILE *out)
{
	for (int i = 0; widths[i] != 0; i++) {
		enum top_field field = layouts[table->kind].columns[i];

		if (styled) /* inverse; the sort column bold and underlined */
			fputs(field == table->sort ? "\033[1;4;7m"
						   : "\033[0;7m",
			      out);
		fprintf(out, i > 0 ? " %*s" : "%*s", widths[i],
			fields[field].title);
	}
	fputs(styled ? "\033[0m\n" : "\n", out);
}

void top_table_print(const struct top_table *table,
		     const struct top_window *window, FILE *out)
{
	const enum top_field *columns = layouts[table->kind].columns;
	int widths[TOP_FIELDS] = {0};
	char text[TOP_TEXT_BYTES];

	fit_columns(table, window->width, widths);
	print_titles(table, widths, window->styled, out);
	for (size_t r = window->first_row;
	     r < table->count && r - window->first_row < window->rows; r++) {
		for (int i = 0; widths[i] != 0; i++)
			fprintf(out, i > 0 ? " %*s" : "%*s", widths[i],
				cell_text(&table->rows[r], columns[i], text));
		fputc('\n', out);
	}
}

/* --- JSON --- */

static void cell_json(const struct top_row *row, enum top_field field,
		      struct json *json)
{
	const char *key = fields[field].key;

	if (field < TOP_TEXTS && row->text[field][0] != '\0')
		json_text(json, key, row->text[field]);
	else
		json_real(json, key, row->number[field],
			  fields[field].unit == RATE ? 3 : 0);
}

void top_table_json(const struct top_table *table, struct json *json)
{
	const struct layout *layout = &layouts[table->kind];

	json_open(json, layout->name, '[');
	for (size_t r = 0; r < table->count; r++) {
		json_open(json, NULL, '{');
		for (int i = 0; i < layout->count; i++)
			cell_json(&table->rows[r], layout->columns[i], json);
		json_close(json, '}');
	}
	json_close(json, ']');
}
