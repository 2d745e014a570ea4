/* Creates all modules of storaged in the order of their dependencies, and frees
 * them. */
#ifndef RAFTFS_STORAGED_PARTS_H
#define RAFTFS_STORAGED_PARTS_H

#include <stdbool.h>

#include "storaged/storaged.h"

/* Creates all modules in *s. s->rt must be set, and the state and chunk files
 * must be open. Returns false if out of memory, or if a socket could not be
 * made (logged). Call parts_free() after success and after failure. */
bool parts_make(struct storaged *s);

/* Frees the modules, also if only some of them were made. The state and the
 * chunk files stay open. */
void parts_free(struct storaged *s);

#endif
