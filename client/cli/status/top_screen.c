/* Draws raftfs top with ECMA-48 sequences on the alternate screen. */
#include "client/cli/status/top_screen.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <termios.h>
#include <unistd.h>

/* Alternate screen, no cursor; and back. */
#define ENTER "\033[?1049h\033[?25l"
#define LEAVE "\033[?25h\033[?1049l"

#define HEAD_LINES 2 /* of the screen, and of each table */

static const int signals[] = {SIGINT,  SIGTERM, SIGHUP,	 SIGQUIT,
			      SIGTSTP, SIGCONT, SIGWINCH};
#define SIGNAL_COUNT (sizeof(signals) / sizeof(signals[0]))

struct top_screen {
	struct ev_loop *loop;
	struct top_table *tables;
	const char *title;
	struct top_table *focus; /* keys sort and scroll this one */
	bool alone;		 /* the others are hidden */
	size_t first_row;
	struct termios found;
	ev_io keys;
	ev_signal signals[SIGNAL_COUNT];
};

static void enter(const struct top_screen *screen)
{
	struct termios keywise = screen->found;

	keywise.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
	keywise.c_cc[VMIN] = 1;
	keywise.c_cc[VTIME] = 0;
	tcsetattr(STDIN_FILENO, TCSANOW, &keywise);
	fputs(ENTER, stdout);
}

static void leave(const struct top_screen *screen)
{
	fputs(LEAVE, stdout);
	fflush(stdout);
	tcsetattr(STDIN_FILENO, TCSANOW, &screen->found);
}

/* --- drawing --- */

static bool is_shown(const struct top_screen *screen, int kind)
{
	return !screen->alone || screen->focus == &screen->tables[kind];
}

/* Deal the lines out to the tables in turn, until each has what it needs. */
static void share_lines(const struct top_screen *screen, int lines,
			size_t rows[TOP_KINDS])
{
	int left = lines - HEAD_LINES * (1 + (screen->alone ? 1 : TOP_KINDS));

	for (int turn = 0; turn < lines * TOP_KINDS && left > 0; turn++) {
		int kind = turn % TOP_KINDS;

		if (is_shown(screen, kind) &&
		    rows[kind] < screen->tables[kind].count) {
			rows[kind]++;
			left--;
		}
	}
}

static void print_table(struct top_screen *screen,
			const struct top_table *table, size_t rows, int width,
			FILE *out)
{
	struct top_window window = {0, rows, (size_t)width, true};
	char caption[96];

	if (table == screen->focus) {
		screen->first_row = MIN(screen->first_row, table->count - rows);
		window.first_row = screen->first_row;
	}
	snprintf(caption, sizeof(caption), "%s%s %zu-%zu of %zu, by %s%s",
		 table == screen->focus ? "> " : "", top_table_name(table),
		 window.first_row + (rows > 0), window.first_row + rows,
		 table->count, top_table_chosen(table),
		 table->reverse ? ", reversed" : "");
	fprintf(out, "\033[1m%.*s\033[0m\n", width, caption);
	top_table_print(table, &window, out);
}

static void print_page(struct top_screen *screen, const struct winsize *size,
		       FILE *out)
{
	static const char keys[] = "q quit  Tab next table  z zoom  < > sort  "
				   "r reverse  j k scroll  g group";
	size_t rows[TOP_KINDS] = {0};
	int width = size->ws_col;

	fprintf(out, "%.*s\n%.*s\n", width, screen->title, width, keys);
	share_lines(screen, size->ws_row, rows);
	for (int kind = 0; kind < TOP_KINDS; kind++)
		if (is_shown(screen, kind))
			print_table(screen, &screen->tables[kind], rows[kind],
				    width, out);
}

/* Each line is erased and written in its place: nothing flickers or scrolls. */
void top_screen_draw(struct top_screen *screen)
{
	struct winsize size;
	char *page = NULL, *rest;
	size_t bytes;
	FILE *out = open_memstream(&page, &bytes);

	if (out == NULL)
		return;
	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 ||
	    size.ws_col == 0)
		size = (struct winsize){.ws_row = 24, .ws_col = 80};
	print_page(screen, &size, out);
	fclose(out);
	rest = page;
	for (int line = 1; line <= size.ws_row; line++)
		printf("\033[%dH\033[K%s", line,
		       rest != NULL ? strsep(&rest, "\n") : "");
	fflush(stdout);
	free(page);
}

/* --- events --- */

static void take_key(struct top_screen *screen, char key)
{
	struct top_table *table = screen->focus;

	switch (key) {
	case 'q':
		ev_break(screen->loop, EVBREAK_ALL);
		break;
	case '\t':
		screen->focus = &screen->tables[(table->kind + 1) % TOP_KINDS];
		screen->first_row = 0;
		break;
	case 'z':
		screen->alone = !screen->alone;
		break;
	case '<':
	case 'D': /* arrow keys end in A, B, C and D */
		top_table_choose_next(table, -1);
		break;
	case '>':
	case 'C':
		top_table_choose_next(table, 1);
		break;
	case 'g':
		table = &screen->tables[TOP_LOAD];
		top_table_group_next(table);
		break;
	case 'r':
		table->reverse = !table->reverse;
		break;
	case 'j':
	case 'B':
		screen->first_row++;
		break;
	case 'k':
	case 'A':
		screen->first_row -= screen->first_row > 0;
		break;
	default:
		return;
	}
	top_table_sort(table);
	top_screen_draw(screen);
}

static void on_key(struct ev_loop *loop, ev_io *io, int events)
{
	char key;

	(void)events;
	if (read(io->fd, &key, 1) == 1)
		take_key(io->data, key);
	else
		ev_break(loop, EVBREAK_ALL);
}

static void on_signal(struct ev_loop *loop, ev_signal *watcher, int events)
{
	struct top_screen *screen = watcher->data;

	(void)events;
	switch (watcher->signum) {
	case SIGTSTP:
		leave(screen);
		raise(SIGSTOP);
		break;
	case SIGCONT:
		enter(screen);
		top_screen_draw(screen);
		break;
	case SIGWINCH:
		top_screen_draw(screen);
		break;
	default:
		ev_break(loop, EVBREAK_ALL);
	}
}

struct top_screen *top_screen_open(struct ev_loop *loop,
				   struct top_table tables[TOP_KINDS],
				   const char *title)
{
	static struct top_screen screen;
	const char *type = getenv("TERM");

	screen = (struct top_screen){
		.loop = loop,
		.tables = tables,
		.title = title,
		.focus = &tables[TOP_LOAD],
	};
	if (type == NULL || strcmp(type, "dumb") == 0 ||
	    !isatty(STDOUT_FILENO) ||
	    tcgetattr(STDIN_FILENO, &screen.found) != 0)
		return NULL;
	ev_io_init(&screen.keys, on_key, STDIN_FILENO, EV_READ);
	screen.keys.data = &screen;
	ev_io_start(loop, &screen.keys);
	for (size_t i = 0; i < SIGNAL_COUNT; i++) {
		ev_signal_init(&screen.signals[i], on_signal, signals[i]);
		screen.signals[i].data = &screen;
		/* After a stop, enter the screen before anything is drawn. */
		ev_set_priority(&screen.signals[i], EV_MAXPRI);
		ev_signal_start(loop, &screen.signals[i]);
	}
	enter(&screen);
	top_screen_draw(&screen);
	return &screen;
}

void top_screen_close(struct top_screen *screen)
{
	if (screen == NULL)
		return;
	leave(screen);
	ev_io_stop(screen->loop, &screen->keys);
	for (size_t i = 0; i < SIGNAL_COUNT; i++)
		ev_signal_stop(screen->loop, &screen->signals[i]);
}
