/* Signs of load, from the consensus page and from locks on the clock page. */
#include "timesyncd/output/demand.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/config/config.h"
#include "shm/clockuse.h"
#include "timesyncd/output/publish.h"

/* A look at the locks is a system call. */
#define READERS_EVERY_NS NS_PER_SEC

void demand_open(struct demand *demand, const char *run_dir)
{
	char path[CONFIG_PATH_MAX + sizeof(PUBLISH_FILE) + 1];

	snprintf(path, sizeof(path), "%s/%s", run_dir, PUBLISH_FILE);
	demand->page_fd = open(path, O_RDONLY | O_CLOEXEC);
	demand->open = demand->page_fd >= 0;
}

void demand_close(struct demand *demand)
{
	if (demand->open)
		close(demand->page_fd);
	demand->open = false;
}

static bool has_load(struct demand *demand, const struct conspage *page)
{
	struct cons_sample sample;
	bool committed;

	if (page == NULL || conspage_read(page, &sample) != RFS_ERR_OK)
		return false;
	committed = sample.commit_index != demand->commit_index;
	demand->commit_index = sample.commit_index;
	return committed || sample.has_clients;
}

bool demand_poll(struct demand *demand, const struct conspage *page,
		 int64_t raw_ns)
{
	bool was = demand->busy;

	if (demand->open &&
	    raw_ns - demand->readers_looked_ns >= READERS_EVERY_NS) {
		demand->readers_looked_ns = raw_ns;
		demand->has_readers = clockuse_is_marked(demand->page_fd);
	}
	if (has_load(demand, page))
		demand->until_ns = raw_ns + DEMAND_HOLD_NS;
	demand->busy = demand->has_readers || raw_ns < demand->until_ns;
	return demand->busy != was;
}
