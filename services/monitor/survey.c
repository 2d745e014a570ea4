/* Asks, judges, and prints the verdict as series. */
#include "services/monitor/survey.h"

#include <string.h>

#include "health/health.h"
#include "health/metrics.h"
#include "health/metrics_text.h"
#include "common/os/clock.h"

void survey_aim(struct survey *survey, const struct config *config)
{
	collect_nodes_free(&survey->nodes);
	collect_add_config(&survey->nodes, config);
}

static void erase_backup_dir(const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	/* An empty string is not part of the reply, and is read-only. */
	if (storage != NULL && storage->schedules != NULL &&
	    storage->schedules->backup_dir[0] != '\0')
		storage->schedules->backup_dir[0] = '\0';
}

void survey_refresh(struct survey *survey)
{
	survey->raw_ns = clock_raw_ns();
	(void)collect_cluster(&survey->nodes);
	for (size_t i = 0; i < survey->nodes.count; i++)
		erase_backup_dir(&survey->nodes.node[i]);
	health_check(&survey->nodes, "", &survey->verdict);
}

/* Several parts of a node may have one fault; a series must occur only once. */
static bool is_repeated(const struct verdict_fault *faults, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (faults[i].code == faults[at].code &&
		    strcmp(faults[i].node, faults[at].node) == 0)
			return true;
	return false;
}

void survey_print_metrics(const struct survey *survey, FILE *out)
{
	const struct verdict *verdict = &survey->verdict;

	metrics_print(&survey->nodes, out);
	metrics_text_head(out, "healthy",
			  "1: this node finds the cluster healthy.");
	metrics_text_begin(out, "healthy",
			   collect_name(&survey->nodes.node[0]));
	fprintf(out, "} %d\n", verdict->exit == CLI_OK);
	metrics_text_head(out, "fault",
			  "1: a present fault of that node; 0: it is muted.");
	for (size_t i = 0; i < verdict->fault_count; i++) {
		const struct verdict_fault *fault = &verdict->faults[i];

		if (is_repeated(verdict->faults, i))
			continue;
		metrics_text_begin(out, "fault", fault->node);
		metrics_text_label(out, "code", faults_kind(fault->code)->name);
		metrics_text_label(out, "severity",
				   faults_severity_name(fault->code));
		fprintf(out, "} %d\n", !fault->muted);
	}
}
