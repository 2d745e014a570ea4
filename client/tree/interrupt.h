/* Delays the end of the program by SIGINT, SIGTERM or SIGHUP, so that threads
 * can leave their files in order. The signal ends the program when the last
 * delay ends. Any thread; delays may overlap. */
#ifndef RAFTFS_CLIENT_TREE_INTERRUPT_H
#define RAFTFS_CLIENT_TREE_INTERRUPT_H

#include <stdbool.h>

enum interrupt_delay {
	INTERRUPT_TO_CLEAN_UP, /* delays the signal for two seconds at most */
	INTERRUPT_TO_FINISH,   /* delays the signal without a time limit */
};

/* Begins to delay the termination signals. Returns false if a signal has come
 * already. The caller must then neither start its work nor call
 * interrupt_delay_end(). */
bool interrupt_delay_begin(enum interrupt_delay delay);
void interrupt_delay_end(enum interrupt_delay delay);

bool interrupt_is_pending(void);

#endif
