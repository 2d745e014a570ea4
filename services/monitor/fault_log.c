/* The rule for alarms (health/alarms.h) keeps a start or a restart out of the
 * log, and limits the number of lines. */
#include "services/monitor/fault_log.h"

#include "common/os/log.h"
#include "common/output/show.h"
#include "health/alarms.h"

static enum log_level level_of(const struct alarm *alarm)
{
	static const enum log_level levels[] = {
		[FAULT_NOTICE] = LOG_LEVEL_NOTICE,
		[FAULT_WARNING] = LOG_LEVEL_WARN,
		[FAULT_CRITICAL] = LOG_LEVEL_ERROR,
	};

	return alarm->is_muted ? LOG_LEVEL_NOTICE
			       : levels[faults_kind(alarm->code)->severity];
}

static void log_change(const struct alarm *alarm)
{
	const int64_t lasted_ns = alarm->ended_wall_ns - alarm->began_wall_ns;
	char code[80], span[SHOW_SPAN_BYTES];

	snprintf(code, sizeof(code), "%s%s%s", faults_kind(alarm->code)->name,
		 alarm->node[0] != '\0' ? " on " : "", alarm->node);
	if (alarm->is_on)
		log_unlimited(level_of(alarm), "%s has %s%s: %s%s%s", code,
			      alarm->is_worse ? "become worse" : "begun",
			      alarm->is_muted ? ", muted" : "", alarm->fault,
			      alarm->next[0] != '\0' ? "; next: " : "",
			      alarm->next);
	else
		log_unlimited(level_of(alarm), "%s has ended after %s: %s",
			      code,
			      show_span(lasted_ns > 0 ? lasted_ns : 0, span),
			      alarm->fault);
}

bool fault_log_take(const struct survey *survey)
{
	static struct alarms alarms;

	alarms.takes_all = true;
	alarms_check(&alarms, &survey->nodes, &survey->verdict, survey->raw_ns);
	for (size_t i = 0; i < ALARMS_MAX; i++)
		if (alarms.alarm[i].has_changed)
			log_change(&alarms.alarm[i]);
	return alarms_are_in_doubt(&alarms);
}
