/* Makes the modules of the daemon in order, and ends them. */
#ifndef RAFTFS_STORAGED_PARTS_H
#define RAFTFS_STORAGED_PARTS_H

#include <stdbool.h>

#include "storaged/storaged.h"

/* s->rt is set and the disk is open. False: out of memory, or a socket could
 * not be made (logged). Call parts_free() in both cases. */
bool parts_make(struct storaged *s);

/* Also for a struct whose modules were not all made. The disk stays open. */
void parts_free(struct storaged *s);

#endif
