/* The history of the faults that one node has seen: when each began and ended.
 *
 * One process of the node, the recorder, adds the result of each health check.
 * It keeps two files with the same content. The file in data_dir survives a
 * reboot. The file in run_dir is read by `raftfs status history`, and can be
 * written while the data disk is full.
 *
 * A result that changes nothing causes no I/O. The files are not synced, and a
 * partly written record is dropped. Not thread-safe.
 */
#ifndef RAFTFS_HEALTH_FAULT_HISTORY_H
#define RAFTFS_HEALTH_FAULT_HISTORY_H

#include "common/output/json.h"
#include "health/verdict.h"

#define FAULT_HISTORY_FILE "faults.history"
/* The most episodes that are kept. An episode is one fault from its start to
 * its end. Beyond this number, the oldest ended episode is dropped. */
#define FAULT_HISTORY_MAX 256

struct fault_history;

struct fault_episode {
	int64_t began_wall_ns;
	int64_t ended_wall_ns; /* 0 while the fault lasts */
	/* The fault's code. A later version may have written an unknown
	 * code. */
	char code[32];
	char node[CONFIG_NAME_MAX];
	char part[VERDICT_PART_MAX];
	char fault[368]; /* the fault's text when it began */
};

/* Opens or creates the two history files (mode 0640) and loads them, for the
 * process that records faults. Call it as the daemons' user, and before
 * confine_files() restricts file access. Afterwards only pwrite(2) is needed. A
 * file that cannot be used is logged and left out. Returns NULL if out of
 * memory. */
struct fault_history *fault_history_open(const char *run_dir,
					 const char *data_dir);

/* For processes other than the recorder: returns a copy of the recorded
 * history, or NULL with errno set. */
struct fault_history *fault_history_read(const char *run_dir);

void fault_history_free(struct fault_history *history); /* may be NULL */

/* Records the result of a health check made at wall_ns. Begins an episode for
 * each new fault, and ends the episodes of the faults that are gone. */
void fault_history_record(struct fault_history *history,
			  const struct verdict *verdict, int64_t wall_ns);

/* Returns the i-th episode, oldest first, or NULL after the last. The episode
 * is valid until the next fault_history_record(). */
const struct fault_episode *
fault_history_at(const struct fault_history *history, size_t i);

/* Writes the history as a JSON array under `key`, oldest first. Each object has
 * code, severity, node, fault, began_ns and ended_ns. ended_ns is null while
 * the fault lasts. */
void fault_history_json(const struct fault_history *history, struct json *json,
			const char *key, bool hides_paths);

#endif
