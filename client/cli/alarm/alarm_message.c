/* Words the message about an alarm. */
#include "client/cli/alarm/alarm_message.h"

#include <time.h>

#include "common/os/escape.h"
#include "health/findings.h"

static void format_time(int64_t wall_ns, char text[SHOW_TIME_BYTES])
{
	const time_t sec = wall_ns / NS_PER_SEC;
	struct tm tm;

	if (localtime_r(&sec, &tm) != NULL)
		strftime(text, SHOW_TIME_BYTES, "%FT%T%z", &tm);
}

/* No text can begin a line of its own, and so pass for a command to run. */
static void add_row(struct alarm_message *message, const char *label,
		    const char *text)
{
	if (text[0] == '\0')
		return;
	SAY_MORE(message->text, "%-8s", label);
	const size_t used = strlen(message->text);

	escape_line(text, message->text + used, sizeof(message->text) - used);
	SAY_MORE(message->text, "\n");
}

static const char *opening_of(const struct alarm *alarm, bool has_ended)
{
	if (!has_ended)
		return alarm->is_worse ? "This fault has become worse.\n\n"
				       : "";
	return alarm->has_left ? "This fault has ended, because its node is no "
				 "longer a member.\n\n"
			       : "This fault has ended.\n\n";
}

static void describe(const struct alarm *alarm, bool has_ended,
		     struct alarm_message *message)
{
	char code[80];

	SAY(message->id, "%s%s%s",
	    faults_kind(alarms_family(alarm->code))->name,
	    alarm->node[0] != '\0' ? "." : "", alarm->node);
	format_time(alarm->began_wall_ns, message->began);
	if (has_ended)
		format_time(alarm->ended_wall_ns, message->ended);
	SAY(code, "%s (%s)", faults_kind(alarm->code)->name,
	    faults_severity_name(alarm->code));
	SAY(message->text, "%s", opening_of(alarm, has_ended));
	add_row(message, "fault:", alarm->fault);
	add_row(message, "files:", alarm->files);
	if (!has_ended) {
		add_row(message, "effect:", alarm->effect);
		add_row(message, "next:", alarm->next);
	}
	add_row(message, "code:", code);
	add_row(message, "began:", message->began);
	add_row(message, "ended:", message->ended);
}

static void make_subject(const struct config *config, enum relay_event event,
			 const struct alarm *alarm,
			 struct alarm_message *message)
{
	char subject[sizeof(message->subject)];

	if (alarm == NULL)
		SAY(subject, "raftfs %s: test from %s", config->cluster_id,
		    config->self);
	else
		SAY(subject, "raftfs %s: %s: %s%s%s", config->cluster_id,
		    event == RELAY_END ? "ended"
				       : faults_severity_name(alarm->code),
		    faults_kind(alarm->code)->name,
		    alarm->node[0] != '\0' ? " on " : "", alarm->node);
	escape_line(subject, message->subject, sizeof(message->subject));
}

void alarm_message_make(const struct config *config, enum relay_event event,
			const struct alarm *alarm, const char *status,
			struct alarm_message *message)
{
	static const char *const names[] = {[RELAY_BEGIN] = "begin",
					    [RELAY_END] = "end",
					    [RELAY_TEST] = "test"};

	*message = (struct alarm_message){
		.fields = {
			{"event", names[event]},
			{"id", message->id},
			{"code", alarm ? faults_kind(alarm->code)->name : ""},
			{"severity",
			 alarm ? faults_severity_name(alarm->code) : ""},
			{"node", alarm ? alarm->node : ""},
			{"fault", alarm ? alarm->fault : ""},
			{"files", alarm ? alarm->files : ""},
			{"effect", alarm ? alarm->effect : ""},
			{"next",
			 alarm && event == RELAY_BEGIN ? alarm->next : ""},
			{"began", message->began},
			{"ended", message->ended},
			{"status", status},
			{"cluster", config->cluster_id},
			{"sender", config->self},
			{"subject", message->subject},
			{"text", message->text},
		}};
	make_subject(config, event, alarm, message);
	SAY(message->text,
	    "This is a test. Alarms arrive in the same way.\n\n");
	if (alarm != NULL)
		describe(alarm, event == RELAY_END, message);
	add_row(message, "status:", status);
	add_row(message, "sender:", config->self);
}
