/* The faults that one node has seen: when each began and ended.
 *
 * One process of a node records verdicts. It keeps two equal files: the one in
 * data_dir outlives a reboot; the one in run_dir is for `raftfs status history`
 * and can be written while the data disk is full. A verdict that changes
 * nothing causes no I/O. The files are not synced; a torn record is dropped.
 *
 * Not thread-safe.
 */
#ifndef RAFTFS_HEALTH_FAULT_HISTORY_H
#define RAFTFS_HEALTH_FAULT_HISTORY_H

#include "common/output/json.h"
#include "health/verdict.h"

#define FAULT_HISTORY_FILE "faults.history"
#define FAULT_HISTORY_MAX  256 /* then the oldest that has ended is dropped */

struct fault_history;

struct fault_episode {
	int64_t began_wall_ns;
	int64_t ended_wall_ns; /* 0: it lasts */
	char code[32]; /* a later version may have written an unknown one */
	char node[CONFIG_NAME_MAX];
	char part[VERDICT_PART_MAX];
	char fault[368]; /* the text when it began */
};

/* For the recorder: open or create the files (mode 0640) and load what they
 * hold. Call it as the daemons' user and before confine_files(); afterwards
 * only pwrite(2) is needed. A file that cannot be used is logged and left out.
 * NULL: out of memory. */
struct fault_history *fault_history_open(const char *run_dir,
					 const char *data_dir);

/* For others: a copy of what is recorded now. NULL: errno says why. */
struct fault_history *fault_history_read(const char *run_dir);

void fault_history_free(struct fault_history *history); /* may be NULL */

/* Begin an episode for each new fault, and end those of faults that are gone.
 */
void fault_history_record(struct fault_history *history,
			  const struct verdict *verdict, int64_t wall_ns);

/* The i-th episode, oldest first; NULL after the last. Valid until the next
 * record. */
const struct fault_episode *
fault_history_at(const struct fault_history *history, size_t i);

/* An array under `key`, oldest first, of objects with code, severity, node,
 * fault, began_ns and ended_ns (null while it lasts). */
void fault_history_json(const struct fault_history *history, struct json *json,
			const char *key, bool hides_paths);

#endif
