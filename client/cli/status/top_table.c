/* The columns of raftfs top, and how their values look. */
#include "client/cli/status/top_table.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/check.h"
#include "common/output/quote.h"

#define NUMBER_WIDTH 5 /* at least, so that columns stay in place */
#define PATH_WIDTH   8 /* at least; a longer path loses its beginning */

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
	[TOP_PROGRAM] = {"PROGRAM", "program", TEXT},
	[TOP_HOST] = {"HOST", "host", TEXT},
	[TOP_PATH] = {"PATH", "path", TEXT},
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
static const enum top_field load_columns[] = {
	TOP_USER,	TOP_PROGRAM, TOP_HOST,	      TOP_OPS,	TOP_READS,
	TOP_READ_BYTES, TOP_WRITES,  TOP_WRITE_BYTES, TOP_PATH,
};
static const enum top_field groups[] = {TOP_USER, TOP_PROGRAM, TOP_PATH,
					TOP_HOST};
#define GROUPS	  (sizeof(groups) / sizeof(groups[0]))
#define ALL_TEXTS ((1u << TOP_TEXTS) - 1)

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
	[TOP_LOAD] = {"load", TOP_OPS, COLUMNS(load_columns)},
};

static bool is_hidden(const struct top_table *table, enum top_field field)
{
	return field < TOP_TEXTS && (table->hidden >> field & 1);
}

void top_table_init(struct top_table *table, enum top_kind kind)
{
	*table = (struct top_table){.kind = kind, .sort = layouts[kind].sort};
}

void top_table_fini(struct top_table *table)
{
	free(table->rows);
	free(table->details);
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
	for (char *at = row->text[field]; field != TOP_PATH && *at != '\0';
	     at++)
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
	do
		at = (at + step + layout->count) % layout->count;
	while (is_hidden(table, layout->columns[at]));
	table->sort = layout->columns[at];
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

/* --- sums --- */

static int compare_texts(const void *a, const void *b)
{
	int order = 0;

	for (enum top_field field = 0; order == 0 && field < TOP_TEXTS; field++)
		order = compare_by(a, b, field);
	return order;
}

static void sum_details(struct top_table *table)
{
	struct top_row *rows = table->rows, *last = rows;

	if (is_hidden(table, table->sort))
		table->sort = layouts[table->kind].sort;
	if (table->detail_count == 0)
		return;
	for (size_t i = 0; i < table->detail_count; i++) {
		rows[i] = table->details[i];
		for (enum top_field field = 0; field < TOP_TEXTS; field++)
			if (is_hidden(table, field))
				rows[i].text[field][0] = '\0';
	}
	qsort(rows, table->detail_count, sizeof(*rows), compare_texts);
	for (size_t i = 1; i < table->detail_count; i++) {
		if (compare_texts(last, &rows[i]) != 0) {
			memmove(++last, &rows[i], sizeof(*last));
			continue;
		}
		for (int field = TOP_TEXTS; field < TOP_FIELDS; field++)
			last->number[field] += rows[i].number[field];
	}
	table->count = (size_t)(last - rows) + 1;
}

void top_table_finish(struct top_table *table)
{
	if (table->kind == TOP_LOAD) {
		free(table->details);
		table->details = table->rows;
		table->detail_count = table->count;
		table->capacity = table->count + 1;
		table->rows = calloc(table->capacity, sizeof(*table->rows));
		CHECK(table->rows != NULL);
		sum_details(table);
	}
	top_table_sort(table);
}

bool top_table_group_by(struct top_table *table, const char *names)
{
	unsigned int hidden = ALL_TEXTS;

	do {
		const size_t bytes = strcspn(names, ",");
		size_t at = 0;

		while (at < GROUPS &&
		       (strlen(fields[groups[at]].key) != bytes ||
			strncasecmp(fields[groups[at]].key, names, bytes) != 0))
			at++;
		if (at == GROUPS)
			return false;
		hidden &= ~(1u << groups[at]);
		names += bytes;
	} while (*names++ == ',');
	table->hidden = hidden;
	sum_details(table);
	return true;
}

void top_table_group_next(struct top_table *table)
{
	size_t next = 0;

	for (size_t at = 0; at < GROUPS; at++)
		if (table->hidden == (ALL_TEXTS & ~(1u << groups[at])))
			next = at + 1;
	table->hidden = next < GROUPS ? ALL_TEXTS & ~(1u << groups[next]) : 0;
	sum_details(table);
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

/* The columns that fit. */
struct fit {
	int count;
	enum top_field columns[TOP_FIELDS];
	int widths[TOP_FIELDS]; /* for printf(3): negative for texts */
	size_t path_room;	/* a path is last, and is not padded */
};

static struct fit fit_columns(const struct top_table *table, size_t room)
{
	const struct layout *layout = &layouts[table->kind];
	struct fit fit = {.count = 0};
	size_t used = 0;

	for (int i = 0; i < layout->count; i++) {
		const enum top_field field = layout->columns[i];

		if (is_hidden(table, field))
			continue;
		const size_t width =
			field == TOP_PATH ? 0 : column_width(table, field);

		used += width + (fit.count > 0);
		if (used + (field == TOP_PATH ? PATH_WIDTH : 0) > room)
			break;
		fit.path_room = room - used;
		fit.columns[fit.count] = field;
		fit.widths[fit.count++] =
			field < TOP_TEXTS ? -(int)width : (int)width;
	}
	return fit;
}

static void print_titles(const struct top_table *table, const struct fit *fit,
			 bool styled, FILE *out)
{
	for (int i = 0; i < fit->count; i++) {
		enum top_field field = fit->columns[i];

		if (styled) /* inverse; the sort column bold and underlined */
			fputs(field == table->sort ? "\033[1;4;7m"
						   : "\033[0;7m",
			      out);
		fprintf(out, i > 0 ? " %*s" : "%*s", fit->widths[i],
			fields[field].title);
	}
	fputs(styled ? "\033[0m\n" : "\n", out);
}

static void print_path(const char *path, size_t room, FILE *out)
{
	char *quoted = quote_name(path);
	const char *shown = quoted;

	CHECK(quoted != NULL);
	if (strlen(quoted) > room)
		shown += strlen(quoted) - (room - strlen("..."));
	while ((*shown & 0xc0) == 0x80) /* inside a character of UTF-8 */
		shown++;
	fprintf(out, " %s%s", shown > quoted ? "..." : "", shown);
	free(quoted);
}

static void print_row(const struct top_row *row, const struct fit *fit,
		      FILE *out)
{
	char room[TOP_TEXT_BYTES];

	for (int i = 0; i < fit->count; i++) {
		const char *text = cell_text(row, fit->columns[i], room);

		if (fit->columns[i] == TOP_PATH)
			print_path(text, fit->path_room, out);
		else
			fprintf(out, i > 0 ? " %*s" : "%*s", fit->widths[i],
				text);
	}
	fputc('\n', out);
}

void top_table_print(const struct top_table *table,
		     const struct top_window *window, FILE *out)
{
	const struct fit fit = fit_columns(table, window->width);

	print_titles(table, &fit, window->styled, out);
	for (size_t r = window->first_row;
	     r < table->count && r - window->first_row < window->rows; r++)
		print_row(&table->rows[r], &fit, out);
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
			if (!is_hidden(table, layout->columns[i]))
				cell_json(&table->rows[r], layout->columns[i],
					  json);
		json_close(json, '}');
	}
	json_close(json, ']');
}
