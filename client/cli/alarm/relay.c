/* Compares each alarm with the last message about it. */
#include "client/cli/alarm/relay.h"

#include <sys/param.h>

#include "health/findings.h"
#include "proto/alarm_status.h"

static struct relay_told *told_of(struct relay *relay,
				  const struct alarms *alarms, size_t slot)
{
	struct relay_told *told = &relay->told[slot];

	if (told->serial != alarms->alarm[slot].serial)
		*told = (struct relay_told){.serial =
						    alarms->alarm[slot].serial,
					    .tried_ns = INT64_MIN};
	return told;
}

void relay_merge(struct relay *relay, struct alarms *alarms,
		 const DistributedFs__AlarmProgram *report, int64_t as_of_ns,
		 bool is_saved)
{
	for (size_t i = 0; i < report->n_told; i++) {
		const DistributedFs__AlarmTold *heard = report->told[i];
		const enum relay_event event =
			heard->has_begun ? RELAY_BEGIN : RELAY_END;
		const int64_t told_ns =
			units_add_sat(as_of_ns, -MAX(heard->age_ns, 0));
		const struct alarm *alarm = NULL;
		enum fault_code code;

		if (faults_find(heard->code, &code))
			alarm = alarms_find(alarms, code, heard->node);
		if (alarm == NULL)
			continue;
		struct relay_told *told =
			told_of(relay, alarms, (size_t)(alarm - alarms->alarm));

		/* The same event may be the echo of a known message. */
		if (told->event != RELAY_NOTHING &&
		    told_ns - told->told_ns <=
			    (told->event == event ? ALARMS_HOLD_NS / 2 : 0))
			continue;
		told->event = event;
		told->told_ns = told_ns;
		told->is_own = is_saved && heard->is_own;
		relay->has_news = true;
	}
}

void relay_hear(struct relay *relay, struct alarms *alarms,
		const struct collect_nodes *nodes, int64_t asked_ns)
{
	relay->turn = 0;
	for (size_t n = 1; n < nodes->count; n++) {
		const struct collect_node *node = &nodes->node[n];
		const DistributedFs__SupervisorStatus *supervisor =
			collect_supervisor(node);
		const DistributedFs__AlarmStatus *status =
			supervisor != NULL ? supervisor->alarms : NULL;

		for (size_t i = 0; status && i < status->n_programs; i++) {
			const DistributedFs__AlarmProgram *program =
				status->programs[i];

			if (strcmp(program->name, relay->name) != 0)
				continue;
			relay_merge(relay, alarms, program,
				    asked_ns - MAX(status->age_ns, 0), false);
			relay->turn += alarm_status_is_live(status) &&
				       program->failure[0] == '\0' &&
				       strcmp(collect_name(node),
					      collect_name(nodes->node)) < 0;
		}
	}
	relay->turn = MIN(relay->turn, RELAY_TURN_LAST);
}

/* Hosts may disagree about a fault. A host therefore answers another one's
 * message only with what it has learnt after that message; otherwise the two
 * would answer each other for ever. */
static enum relay_event find_owed(const struct relay *relay,
				  const struct alarm *alarm,
				  const struct relay_told *told)
{
	if (alarm->serial == 0 || alarm->episodes == 0)
		return RELAY_NOTHING;
	if (told->event == RELAY_BEGIN && alarm->is_worse &&
	    told->told_ns < alarm->worse_ns)
		return RELAY_BEGIN;
	if (told->event == RELAY_BEGIN)
		return !alarm->is_on && (told->is_own ||
					 told->told_ns < alarm->ended_ns)
			       ? RELAY_END
			       : RELAY_NOTHING;
	const int64_t since_ns = told->event == RELAY_END
					 ? told->told_ns + ALARMS_HOLD_NS
					 : relay->since_ns;

	return alarm->confirmed_ns >= since_ns ? RELAY_BEGIN : RELAY_NOTHING;
}

/* The message that was tried longest ago goes first, so one that the program
 * refuses holds up no other. */
struct relay_message relay_next(struct relay *relay,
				const struct alarms *alarms, int64_t heard_ns,
				int64_t now_ns)
{
	struct relay_message next = {.event = RELAY_NOTHING};
	bool owes_any = false;

	for (size_t slot = 0; slot < ALARMS_MAX; slot++) {
		struct relay_told *told = told_of(relay, alarms, slot);
		const enum relay_event owed =
			find_owed(relay, &alarms->alarm[slot], told);

		if (owed != told->owed)
			told->owed_since_ns = heard_ns;
		told->owed = owed;
		owes_any |= owed != RELAY_NOTHING;
		if (owed == RELAY_NOTHING ||
		    heard_ns - told->owed_since_ns <
			    relay->turn * RELAY_TURN_NS)
			continue;
		if (next.event == RELAY_NOTHING ||
		    told->tried_ns < relay->told[next.slot].tried_ns)
			next = (struct relay_message){owed, slot, told->serial};
	}
	if (relay->failure[0] == '\0')
		return next;
	if (now_ns < relay->retry_ns)
		next.event = RELAY_NOTHING;
	else if (!owes_any)
		next.event = RELAY_TEST;
	return next;
}

void relay_note(struct relay *relay, const struct relay_message *message,
		const char *failure, int64_t now_ns)
{
	struct relay_told *told = &relay->told[message->slot];
	const bool is_delivered = failure[0] == '\0';

	relay->has_news |= is_delivered || strcmp(relay->failure, failure) != 0;
	SAY(relay->failure, "%s", failure);
	relay->pause_ns =
		is_delivered ? 0
			     : MIN(MAX(2 * relay->pause_ns, RELAY_RETRY_NS),
				   RELAY_RETRY_MAX_NS);
	relay->retry_ns = now_ns + relay->pause_ns;
	if (message->event == RELAY_TEST || told->serial != message->serial)
		return;
	told->tried_ns = now_ns;
	if (!is_delivered)
		return;
	told->event = message->event;
	told->is_own = true;
	told->told_ns = now_ns;
}
