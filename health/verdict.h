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

/* The schema of all JSON of `status`. New keys do not change it. */
#define VERDICT_JSON_VERSION 1

/* Code, node and part identify a fault; its text may change while it lasts. */
struct verdict_fault {
	enum fault_code code;
	char node[CONFIG_NAME_MAX];  /* "": the cluster; of a link: its far end
				      */
	char part[VERDICT_PART_MAX]; /* "raftd", a link: "n1 raftd"; or "" */
	bool muted;
	char fault[VERDICT_TEXT_MAX];
	char files[2 * VERDICT_TEXT_MAX]; /* as words of a shell; or "" */
	const char *effect;		  /* static */
	char next[2 * VERDICT_TEXT_MAX + CONFIG_PATH_MAX];
};

struct verdict {
	enum cli_exit exit; /* CLI_OK healthy, CLI_FAILED degraded, ... */
	char line[2 * VERDICT_TEXT_MAX]; /* the one line */
	bool knows_tolerance;
	uint32_t failures_tolerated; /* so many more voters may fail */
	int64_t failure_pause_ns;    /* catch_up_pause_ns() */
	bool knows_usage; /* the next four: see also usage_summary.h */
	uint64_t used_bytes;
	uint64_t client_count;
	int64_t backup_age_ns;
	int64_t window_reach_ns;
	bool knows_room;
	char fullest[CONFIG_NAME_MAX]; /* the data node with the least room */
	uint64_t available_bytes;      /* there, or for a remote client */
	struct roles_witnesses witnesses;
	/* An upgrade is under way: which node runs which version. Else "". */
	char versions[RELEASES_TEXT_MAX];
	uint32_t cluster_version;		/* 0: no node tells it */
	char version_awaits[RELEASES_TEXT_MAX]; /* as in StorageStatus */
	struct verdict_fault faults[VERDICT_FAULTS_MAX]; /* causes first */
	size_t fault_count;
	size_t faults_dropped;
};

/* For readers without a login: drop the lists of files, and replace each word
 * that is an absolute path by "...". */
void verdict_hide_files(struct verdict *verdict);
void verdict_hide_paths(char *text);

/* Print the line and the faults that are not muted to stdout. */
void verdict_print(const struct verdict *verdict);

/* No daemon has answered: print the line and the first fault to stderr. */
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
