/* Finds hosts whose programs for alarms do not work. */
#include "health/checks.h"
#include "common/output/show.h"
#include "proto/alarm_status.h"

void checks_alarms(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__SupervisorStatus *supervisor =
		collect_supervisor(node);
	const DistributedFs__AlarmStatus *status =
		supervisor != NULL ? supervisor->alarms : NULL;
	const char *name = collect_name(node);
	char age[SHOW_SPAN_BYTES];

	for (size_t i = 0; status != NULL && i < status->n_programs; i++) {
		const DistributedFs__AlarmProgram *program =
			status->programs[i];

		if (program->failure[0] == '\0' && alarm_status_is_live(status))
			continue;
		struct verdict_fault *fault =
			findings_add(found, FAULT_ALARM_FAILING, name);

		if (!alarm_status_is_live(status)) {
			SAY(fault->fault,
			    "%s: \"raftfs alarm watch\" has not reported for "
			    "%s",
			    name, show_span(status->age_ns, age));
			SAY(fault->next,
			    "on %s, with systemd: systemctl restart "
			    "raftfs-alarm",
			    name);
			return;
		}
		SAY(fault->part, "%s", program->name);
		SAY(fault->fault, "%s: the alarm program \"%s\" %s", name,
		    program->name, program->failure);
		SAY(fault->next, "on %s: raftfs alarm test", name);
	}
}
