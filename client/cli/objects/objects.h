/* The subcommands of `raftfs objects`, which manages the object store. Each
 * returns an exit code. */
#ifndef RAFTFS_CLIENT_CLI_OBJECTS_OBJECTS_H
#define RAFTFS_CLIENT_CLI_OBJECTS_OBJECTS_H

#include "client/cli/cli.h"

struct objects_wish {
	char what[32]; /* such as "objects on", for messages */
	bool waits;
	bool is_forced;
	int64_t limit_ns; /* time limit of the wait; 0 for no limit */
};

typedef int objects_verb(struct cli *cli, const struct objects_wish *wish);

/* Defined in objects_orders.c. */
objects_verb objects_on, objects_off, objects_adopt, objects_checkpoint;

/* Defined in objects_status.c. */
objects_verb objects_status;

/* Defined in objects_damaged.c. */
objects_verb objects_damaged;

#endif
