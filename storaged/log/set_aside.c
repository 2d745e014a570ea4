/* Packs belong to the dropped history. The log gives the ids of their chunks to
 * other data now, which would replace the last copies of the lost writes. */
#include "storaged/log/set_aside.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/os/directory.h"
#include "common/os/log.h"

void set_aside_history(struct rebuild *rebuild)
{
	char from[CONFIG_PATH_MAX + 64], to[sizeof(from)];

	snprintf(from, sizeof(from), "%s/storaged/packs", rebuild->data_dir);
	snprintf(to, sizeof(to), "%s/storaged/wrong.packs.%" PRId64,
		 rebuild->data_dir, clock_wall_ns());
	/* The packs go first: after a crash here, raftd objects again. */
	if (rename(from, to) != 0 || directory_sync_of(to) != 0)
		log_errno("state: moving %s to %s", from, to);
	rebuild_begin(rebuild, "the cluster's log lacks entries that were "
			       "applied here");
}
