/* raftfs top on a terminal: the whole screen, keys, and job control. */
#ifndef RAFTFS_CLIENT_CLI_STATUS_TOP_SCREEN_H
#define RAFTFS_CLIENT_CLI_STATUS_TOP_SCREEN_H

#include <ev.h>

#include "client/cli/status/top_table.h"

struct top_screen;

/* Takes over the terminal. `tables` and `title` must stay valid until
 * top_screen_close(). The key q, and signals that end a program, break `loop`.
 * Returns NULL if stdin or stdout is not a suitable terminal. */
struct top_screen *top_screen_open(struct ev_loop *loop,
				   struct top_table tables[TOP_KINDS],
				   const char *title);

/* Call after the tables have changed. */
void top_screen_draw(struct top_screen *screen);

/* Restores the terminal's earlier state. `screen` may be NULL. */
void top_screen_close(struct top_screen *screen);

#endif
