/* Tells whether this node is busy, which is when busy_bound applies.
 *
 * A node is busy while entries are committed, while its raftd has clients, and
 * while a program holds the clock page with the readers' lock
 * (raftfs-clockpage(5)). Only the rate of polling depends on this.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_DEMAND_H
#define RAFTFS_TIMESYNCD_OUTPUT_DEMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "shm/conspage.h"

/* A node stays busy for this long after the last sign of load. */
#define DEMAND_HOLD_NS (2 * NS_PER_SEC)

/* A zeroed struct has no open page, and is not busy. */
struct demand {
	int page_fd; /* valid only if `open` is set */
	bool open;
	bool busy;
	bool has_readers;
	int64_t readers_looked_ns;
	uint64_t commit_index;
	int64_t until_ns;
};

/* Opens the clock page's file in run_dir, to see whether programs read the
 * clock. A missing file is not an error: no program can then be reading the
 * clock. */
void demand_open(struct demand *demand, const char *run_dir);
void demand_close(struct demand *demand);

/* Call several times a second; page may be NULL. Returns true if demand->busy
 * has changed. */
bool demand_poll(struct demand *demand, const struct conspage *page,
		 int64_t raw_ns);

#endif
