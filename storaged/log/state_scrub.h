/* Scans the state from time to time while it is in use.
 *
 * Reads are verified as they happen (lmdbkv.h). A scan finds the rest: pages
 * that a lost write left old, and damage that nobody has read yet. It runs on a
 * worker, takes at most a quarter of a processor, and about one percent of the
 * time. When it finds damage the daemon restarts and rebuilds the state.
 */
#ifndef RAFTFS_STORAGED_LOG_STATE_SCRUB_H
#define RAFTFS_STORAGED_LOG_STATE_SCRUB_H

#include <stdint.h>

#include "storaged/storaged.h"

struct verify;

/* The state was scanned when it was opened. NULL: out of memory. */
struct verify *verify_new(struct storaged *s);
void verify_free(struct verify *verify);

/* Once a second: scan if it is time to. */
void verify_tick(struct verify *verify);

/* End a scan that is under way, before the state is replaced or closed. Waits
 * some milliseconds for the worker. NULL is fine. */
void verify_stop(struct verify *verify);

/* Scans that found the state sound, the one at the start included, and how long
 * ago the last of them ended. */
uint64_t verify_count(const struct verify *verify);
int64_t verify_age_ns(const struct verify *verify);

#endif
