/* Adds faults to a verdict, and applies the mutes. */
#include "health/findings.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/output/quote.h"

#include "health/mutes.h"

void findings_say(char *to, size_t bytes, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(to, bytes, format, args);
	va_end(args);
}

struct verdict_fault *findings_add(struct findings *found, enum fault_code code,
				   const char *node)
{
	struct verdict *verdict = found->verdict;
	struct verdict_fault *fault = &found->overflow;

	if (verdict->fault_count < VERDICT_FAULTS_MAX)
		fault = &verdict->faults[verdict->fault_count++];
	else
		verdict->faults_dropped++;
	*fault = (struct verdict_fault){
		.code = code,
		.effect = faults_kind(code)->effect,
		.muted = mutes_cover(found->nodes, code, node),
	};
	SAY(fault->node, "%s", node);
	if (!fault->muted && faults_kind(code)->severity != FAULT_NOTICE)
		found->degraded = true;
	return fault;
}

void findings_name_files(struct verdict_fault *fault, char *const *paths,
			 size_t path_count, uint64_t file_count)
{
	fault->weight = file_count;
	for (size_t i = 0; i < path_count; i++) {
		char *word = quote_name(paths[i]);

		SAY_MORE(fault->files, "%s%s", i > 0 ? " " : "",
			 word ? word : "?");
		free(word);
	}
	if (file_count > path_count)
		SAY_MORE(fault->files, " and %" PRIu64 " more",
			 file_count - path_count);
}

bool findings_is_member(const struct findings *found, const char *node)
{
	const DistributedFs__RaftStatus *newest = found->newest;

	if (newest == NULL || newest->members_index == 0 ||
	    strcmp(newest->node, node) == 0)
		return true;
	for (size_t i = 0; i < newest->n_peers; i++)
		if (strcmp(newest->peers[i]->name, node) == 0)
			return true;
	return false;
}

bool findings_has_failed_disk(const struct findings *found, const char *node)
{
	return verdict_has(found->verdict, FAULT_DISK_FAILED, node);
}

bool findings_is_witness(const struct findings *found, const char *node)
{
	return roles_of(found->nodes, node) == ROLE_WITNESS;
}

bool findings_is_standby(const struct findings *found, const char *node)
{
	return findings_is_witness(found, node) &&
	       !found->verdict->witnesses.are_needed;
}

bool findings_has_no_log(const DistributedFs__RaftStatus *raft)
{
	return strcmp(raft->founding, "waits") == 0 ||
	       strcmp(raft->founding, "lost") == 0;
}
