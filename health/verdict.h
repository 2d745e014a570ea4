/* The result of a health check, and its two forms of output. */
#ifndef RAFTFS_HEALTH_VERDICT_H
#define RAFTFS_HEALTH_VERDICT_H

#include <stdio.h>

#include "health/collect.h"
#include "health/faults.h"
#include "common/output/exit_code.h"
#include "common/output/json.h"
#include "health/releases.h"
#include "health/roles.h"

#define VERDICT_FAULTS_MAX 32
#define VERDICT_TEXT_MAX   384
#define VERDICT_PART_MAX   48

/* The version of the JSON format that `raftfs status` prints. Adding keys does
 * not change the version. */
#define VERDICT_JSON_VERSION 1

/* One fault that a health check has found. `code`, `node` and `part` identify
 * the fault; its text may change while it lasts. */
struct verdict_fault {
	enum fault_code code;
	/* The node with the fault, or "" for the cluster. For a link, the node
	 * at its far end. */
	char node[CONFIG_NAME_MAX];
	/* The part of the node that has the fault: a daemon such as "raftd".
	 * For a link, the node and daemon that report the fault, such as "n1
	 * raftd". It may be "". */
	char part[VERDICT_PART_MAX];
	bool muted;
	/* True if another fault of the verdict causes this one. Such a fault
	 * has an empty `next`. */
	bool is_consequence;
	/* Rises when the fault gets worse under the same code: the number of
	 * its files, or 1 for a disk that stops the cluster's writes. */
	uint64_t weight;
	char fault[VERDICT_TEXT_MAX];
	/* The affected files, quoted as words for a shell; or "". */
	char files[2 * VERDICT_TEXT_MAX];
	const char *effect; /* what the fault causes, as a static text */
	char next[2 * VERDICT_TEXT_MAX + CONFIG_PATH_MAX];
};

/* A terminal shows the summary by topic, in this order. */
enum verdict_topic {
	VERDICT_HEALTH,
	VERDICT_SPACE,
	VERDICT_COPIES,
	VERDICT_BACKUP,
	VERDICT_CLOCK,
	VERDICT_VERSION,
	VERDICT_TOPICS,
};

struct verdict {
	enum cli_exit exit; /* CLI_OK healthy, CLI_FAILED degraded, ... */
	char line[2 * VERDICT_TEXT_MAX]; /* the summary line of the status */
	/* True if the cluster has a leader; only then is `topics` complete. */
	bool has_topics;
	char topics[VERDICT_TOPICS][2 * VERDICT_TEXT_MAX]; /* for a terminal */
	bool knows_tolerance;
	uint32_t failures_tolerated; /* how many more voters may fail */
	int64_t failure_pause_ns;    /* the result of catch_up_pause_ns() */
	/* True if the next five fields are valid. They are copied from struct
	 * usage_summary, which describes them. */
	bool knows_usage;
	uint64_t used_bytes;
	uint64_t client_count;
	int64_t backup_age_ns;
	int64_t offsite_age_ns;
	int64_t window_reach_ns;
	char window_shortened[VERDICT_TEXT_MAX]; /* "" if it has not been */
	/* The schedule has been set, and has made no backup since. */
	bool awaits_backup;
	bool knows_room;
	char fullest[CONFIG_NAME_MAX]; /* the data node with the least room */
	/* The free bytes on the node `fullest`. On a remote client, the free
	 * bytes that the cluster has reported to that client. */
	uint64_t available_bytes;
	struct roles_witnesses witnesses;
	/* During an upgrade, which node runs which version; otherwise "". */
	char versions[RELEASES_TEXT_MAX];
	/* The version of the log's format that the cluster uses; 0 if no node
	 * reports it. */
	uint32_t cluster_version;
	/* The members that must be upgraded before cluster_version can rise, as
	 * text. */
	char version_awaits[RELEASES_TEXT_MAX];
	/* The faults found. Each cause is followed by its consequences. */
	struct verdict_fault faults[VERDICT_FAULTS_MAX];
	size_t fault_count;
	size_t faults_dropped;
};

bool verdict_has(const struct verdict *verdict, enum fault_code code,
		 const char *node);

/* Returns the cause of one of the verdict's faults, which is that fault itself
 * unless it is a consequence. */
const struct verdict_fault *verdict_cause(const struct verdict *verdict,
					  const struct verdict_fault *fault);

/* These two hide file names from people who read the status without logging in.
 * They drop the lists of files, and replace each word that is an absolute path
 * by "...". */
void verdict_hide_files(struct verdict *verdict);
void verdict_hide_paths(char *text);

/* Prints the summary and the faults that are not muted to stdout. The summary
 * is verdict->line, or verdict->topics if stdout is a terminal. */
void verdict_print(const struct verdict *verdict);

/* For the case that no daemon has answered: prints the summary line and the
 * first fault to stderr. */
void verdict_print_unreachable(const struct verdict *verdict);

/* Write the document of `raftfs status --json`, as one line. */
void verdict_json(FILE *out, const struct verdict *verdict,
		  const struct collect_nodes *nodes);

/* Begin a document with version, state, line and faults. The caller adds its
 * own keys and closes it. */
void verdict_json_open(struct json *json, const struct verdict *verdict);

/* Add the keys about witnesses and copies, if the cluster has a witness. */
void verdict_json_witnesses(struct json *json,
			    const struct roles_witnesses *witnesses);

#endif
