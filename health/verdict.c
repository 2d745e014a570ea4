/* Prints the result of a health check as text or JSON. */
#include "health/verdict.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/output/hint.h"
#include "common/output/json_message.h"
#include "health/known.h"

bool verdict_has(const struct verdict *verdict, enum fault_code code,
		 const char *node)
{
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (verdict->faults[i].code == code &&
		    strcmp(verdict->faults[i].node, node) == 0)
			return true;
	return false;
}

const struct verdict_fault *verdict_cause(const struct verdict *verdict,
					  const struct verdict_fault *fault)
{
	while (fault->is_consequence && fault > verdict->faults)
		fault--;
	return fault;
}

void verdict_hide_paths(char *text)
{
	for (char *at = text; (at = strchr(at, '/')) != NULL; at++) {
		if (at > text && strchr(" \"'(=", at[-1]) == NULL)
			continue;
		size_t bytes = strcspn(at, " ");

		while (strchr("\"'),:;", at[bytes - 1]) != NULL)
			bytes--;
		const size_t dots = bytes < 3 ? bytes : 3;

		memset(at, '.', dots);
		memmove(at + dots, at + bytes, strlen(at + bytes) + 1);
	}
}

void verdict_hide_files(struct verdict *verdict)
{
	verdict_hide_paths(verdict->line);
	for (size_t i = 0; i < verdict->fault_count; i++) {
		verdict->faults[i].files[0] = '\0';
		verdict_hide_paths(verdict->faults[i].fault);
		verdict_hide_paths(verdict->faults[i].next);
	}
}

static bool is_coloured(void)
{
	return isatty(STDOUT_FILENO) && getenv("NO_COLOR") == NULL;
}

void verdict_print_unreachable(const struct verdict *verdict)
{
	const struct verdict_fault *fault = &verdict->faults[0];

	fprintf(stderr, "raftfs: %s\n  next:   %s\n  code:   %s (%s)\n",
		verdict->line, fault->next, faults_kind(fault->code)->name,
		faults_severity_name(fault->code));
}

/* Each "; " in the text begins a new row. */
static void print_topic(const char *label, const char *text)
{
	for (const char *end; (end = strstr(text, "; ")) != NULL; label = "") {
		printf("%-9s%.*s\n", label, (int)(end - text), text);
		text = end + 2;
	}
	if (text[0] != '\0')
		printf("%-9s%s\n", label, text);
}

static void print_fault(const struct verdict *verdict,
			const struct verdict_fault *fault)
{
	const struct verdict_fault *cause = verdict_cause(verdict, fault);

	printf("  fault:  %s\n", fault->fault);
	if (fault->files[0] != '\0')
		printf("  files:  %s\n", fault->files);
	printf("  effect: %s\n", fault->effect);
	if (fault->is_consequence) {
		printf("  cause:  %s%s%s%s", faults_kind(cause->code)->name,
		       cause->node[0] != '\0' ? " of " : "", cause->node,
		       cause->muted ? ", which is muted" : "");
	} else {
		printf("  next:   ");
		hint_print(fault->next);
	}
	printf("\n  code:   %s (%s)\n", faults_kind(fault->code)->name,
	       faults_severity_name(fault->code));
}

void verdict_print(const struct verdict *verdict)
{
	static const char *const labels[VERDICT_TOPICS] = {
		[VERDICT_SPACE] = "space:",	[VERDICT_COPIES] = "copies:",
		[VERDICT_BACKUP] = "backup:",	[VERDICT_CLOCK] = "clock:",
		[VERDICT_VERSION] = "version:",
	};
	const bool by_topic = verdict->has_topics && isatty(STDOUT_FILENO);
	const char *colour = "";
	const char *plain = "";

	if (is_coloured()) {
		colour = verdict->exit == CLI_OK       ? "\033[32m"
			 : verdict->exit == CLI_FAILED ? "\033[33m"
						       : "\033[31m";
		plain = "\033[0m";
	}
	printf("%s%s%s\n", colour,
	       by_topic ? verdict->topics[VERDICT_HEALTH] : verdict->line,
	       plain);
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (!verdict->faults[i].muted)
			print_fault(verdict, &verdict->faults[i]);
	if (verdict->versions[0] != '\0')
		printf("  upgrade: version %s\n", verdict->versions);
	if (verdict->version_awaits[0] != '\0')
		printf("  upgrade: the next cluster version waits for %s\n",
		       verdict->version_awaits);
	if (verdict->faults_dropped > 0)
		printf("  and %zu more\n", verdict->faults_dropped);
	for (int i = VERDICT_SPACE; by_topic && i < VERDICT_TOPICS; i++)
		print_topic(labels[i], verdict->topics[i]);
}

static void node_json(struct json *json, const struct collect_node *node)
{
	json_open(json, NULL, '{');
	json_text(json, "name", collect_name(node));
	json_text(json, "run_dir", node->run_dir);
	json_message(json, "supervisor",
		     (const ProtobufCMessage *)collect_supervisor(node));
	known_clock_json(json, "timesync", collect_clock(node));
	json_message(json, "raft",
		     (const ProtobufCMessage *)collect_raft(node));
	json_message(json, "storage",
		     (const ProtobufCMessage *)collect_storage(node));
	json_close(json, '}');
}

static void reported_json(struct json *json, const struct collect_node *node)
{
	static const char *const daemons[] = {"timesyncd", "raftd", "storaged"};

	json_open(json, NULL, '{');
	json_text(json, "peer", collect_name(node));
	for (size_t i = 0; i < sizeof(daemons) / sizeof(daemons[0]); i++)
		json_bool(json, daemons[i], collect_works(node, daemons[i]));
	json_close(json, '}');
}

static void fault_json(struct json *json, const struct verdict_fault *fault)
{
	json_open(json, NULL, '{');
	json_text(json, "fault", fault->fault);
	if (fault->files[0] != '\0')
		json_text(json, "files", fault->files);
	json_text(json, "effect", fault->effect);
	json_text(json, "next", fault->next);
	json_text(json, "code", faults_kind(fault->code)->name);
	json_text(json, "severity", faults_severity_name(fault->code));
	json_text(json, "node", fault->node);
	json_bool(json, "muted", fault->muted);
	json_bool(json, "consequence", fault->is_consequence);
	json_close(json, '}');
}

void verdict_json_witnesses(struct json *json,
			    const struct roles_witnesses *witnesses)
{
	if (witnesses->count == 0)
		return;
	if (witnesses->knows_room) {
		json_uint(json, "witness_held_bytes", witnesses->held_bytes);
		json_uint(json, "witness_available_bytes",
			  witnesses->available_bytes);
	}
	json_text(json, "one_copy",
		  witnesses->one_copy[0] != '\0' ? witnesses->one_copy : NULL);
	json_text(json, "one_copy_effect", witnesses->one_copy_effect);
	json_text(json, "writes_stopped",
		  witnesses->stopped[0] != '\0' ? witnesses->stopped : NULL);
}

/* A span below 0 is not known. */
static void span_json(struct json *json, const char *key, int64_t span_ns)
{
	if (span_ns >= 0)
		json_int(json, key, span_ns);
	else
		json_text(json, key, NULL);
}

void verdict_json_open(struct json *json, const struct verdict *verdict)
{
	static const char *const states[] = {
		[CLI_OK] = "healthy",
		[CLI_FAILED] = "degraded",
		[CLI_USAGE] = "error",
		[CLI_NO_QUORUM] = "no quorum",
		[CLI_UNREACHABLE] = "unreachable",
	};

	json_open(json, NULL, '{');
	json_int(json, "version", VERDICT_JSON_VERSION);
	json_text(json, "state", states[verdict->exit]);
	json_text(json, "line", verdict->line);
	json_text(json, "upgrade", verdict->versions);
	if (verdict->cluster_version != 0) {
		json_uint(json, "cluster_version", verdict->cluster_version);
		json_text(json, "version_awaits", verdict->version_awaits);
	}
	json_open(json, "faults", '[');
	for (size_t i = 0; i < verdict->fault_count; i++)
		fault_json(json, &verdict->faults[i]);
	json_close(json, ']');
	json_uint(json, "more_faults", verdict->faults_dropped);
	if (verdict->knows_tolerance)
		json_uint(json, "failures_tolerated",
			  verdict->failures_tolerated);
	else
		json_text(json, "failures_tolerated", NULL);
	if (verdict->knows_tolerance && verdict->failure_pause_ns >= 0)
		json_int(json, "failure_pause_ns", verdict->failure_pause_ns);
	else
		json_text(json, "failure_pause_ns", NULL);
	if (verdict->knows_room)
		json_uint(json, "available_bytes", verdict->available_bytes);
	verdict_json_witnesses(json, &verdict->witnesses);
	if (!verdict->knows_usage)
		return;
	json_uint(json, "used_bytes", verdict->used_bytes);
	json_uint(json, "connected_clients", verdict->client_count);
	span_json(json, "backup_age_ns", verdict->backup_age_ns);
	span_json(json, "offsite_age_ns", verdict->offsite_age_ns);
	span_json(json, "window_reach_ns", verdict->window_reach_ns);
	json_text(json, "window_shortened",
		  verdict->window_shortened[0] ? verdict->window_shortened
					       : NULL);
}

void verdict_json(FILE *out, const struct verdict *verdict,
		  const struct collect_nodes *nodes)
{
	struct json json;

	json_init(&json, out);
	verdict_json_open(&json, verdict);
	json_open(&json, "nodes", '[');
	for (size_t i = 0; i < nodes->count; i++)
		if (!nodes->node[i].reported)
			node_json(&json, &nodes->node[i]);
	json_close(&json, ']');
	json_open(&json, "peers_up", '[');
	for (size_t i = 0; i < nodes->count; i++)
		if (nodes->node[i].reported)
			reported_json(&json, &nodes->node[i]);
	json_close(&json, ']');
	json_close(&json, '}');
}
