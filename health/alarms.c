/* Turns an alarm on when its fault has lasted, and off when it stays away. */
#include "health/alarms.h"

#include <sys/param.h>

#include "health/findings.h"

#define QUIET_MAX_NS (3600 * NS_PER_SEC)
/* A longer gap between two checks says nothing about the time between them. */
#define GAP_MAX_NS (2 * ALARMS_STEP_NS)
/* Absence counts this much less than presence. So a fault that is there for
 * more than a fifth of the time turns its alarm on, however short each is. */
#define ABSENCE_DIVISOR 4

enum fault_code alarms_family(enum fault_code code)
{
	switch (code) {
	case FAULT_NODE_SILENT:
		return FAULT_NODE_DOWN;
	case FAULT_DAEMON_HELD:
	case FAULT_DAEMON_SILENT:
	case FAULT_DAEMON_UNSTABLE:
		return FAULT_DAEMON_DOWN;
	default:
		return code;
	}
}

static bool is_about(const struct alarm *alarm, enum fault_code code,
		     const char *node)
{
	return alarm->serial != 0 &&
	       alarms_family(alarm->code) == alarms_family(code) &&
	       strcmp(alarm->node, node) == 0;
}

struct alarm *alarms_find(struct alarms *alarms, enum fault_code code,
			  const char *node)
{
	for (size_t i = 0; i < ALARMS_MAX; i++)
		if (is_about(&alarms->alarm[i], code, node))
			return &alarms->alarm[i];
	return NULL;
}

static struct alarm *find_room(struct alarms *alarms)
{
	struct alarm *oldest = NULL;

	for (size_t i = 0; i < ALARMS_MAX; i++) {
		struct alarm *alarm = &alarms->alarm[i];

		if (alarm->serial == 0)
			return alarm;
		if (!alarm->is_on && alarm->doubt_ns == 0 &&
		    (oldest == NULL || alarm->ended_ns < oldest->ended_ns))
			oldest = alarm;
	}
	return oldest;
}

struct alarm *alarms_add(struct alarms *alarms, enum fault_code code,
			 const char *node)
{
	struct alarm *alarm = find_room(alarms);

	if (alarm == NULL)
		return NULL;
	*alarm = (struct alarm){.serial = ++alarms->last_serial, .code = code};
	SAY(alarm->node, "%s", node);
	return alarm;
}

static bool is_lost_node(const struct verdict_fault *fault)
{
	return alarms_family(fault->code) == FAULT_NODE_DOWN;
}

/* The alarm about a lost majority names the lost nodes. */
static bool is_news(const struct alarms *alarms, const struct verdict *verdict,
		    const struct verdict_fault *fault)
{
	if (alarms->takes_all)
		return true;
	if (is_lost_node(fault) && verdict->exit == CLI_NO_QUORUM &&
	    !verdict_has(verdict, FAULT_FOUNDER_MISSING, ""))
		return false;
	return !fault->muted && !fault->is_consequence &&
	       fault->code != FAULT_DAEMON_RESTARTED;
}

/* An alarm that is on stays on for any form of its fault. */
static const struct verdict_fault *find_fault(const struct alarms *alarms,
					      const struct alarm *alarm,
					      const struct verdict *verdict)
{
	for (size_t i = 0; i < verdict->fault_count; i++) {
		const struct verdict_fault *fault = &verdict->faults[i];

		if (is_about(alarm, fault->code, fault->node) &&
		    (alarm->is_on || is_news(alarms, verdict, fault)))
			return fault;
	}
	return NULL;
}

/* Would the verdict have the fault, if it were still there? Only a backup
 * proves that a new schedule works. */
static bool is_in_sight(const struct collect_nodes *nodes,
			const struct verdict *verdict,
			const struct alarm *alarm)
{
	const struct collect_node *node = collect_named(nodes, alarm->node);

	if (alarm->code == FAULT_BACKUP_FAILING && verdict->awaits_backup)
		return false;
	return verdict->has_topics && verdict->faults_dropped == 0 &&
	       (node == NULL || (node->supervisor != NULL &&
				 node->raft != NULL && node->storage != NULL));
}

static int64_t quiet_ns(const struct alarm *alarm)
{
	int64_t ns = ALARMS_QUIET_NS;

	for (uint32_t i = 1; i < alarm->episodes && ns < QUIET_MAX_NS; i++)
		ns *= 3;
	return MIN(ns, QUIET_MAX_NS);
}

/* What one check says about one alarm. */
struct sighting {
	const struct verdict_fault *fault; /* NULL: it is absent */
	const struct verdict *verdict;
	bool is_in_sight;
	bool has_left;	 /* its node is no member */
	int64_t step_ns; /* since the previous check */
	int64_t now_ns;
	int64_t wall_ns;
};

static void describe(struct alarm *alarm, const struct sighting *sighting)
{
	const struct verdict_fault *fault = sighting->fault;
	const struct verdict *verdict = sighting->verdict;
	const char *before = "; no answer from ";

	alarm->code = fault->code;
	alarm->is_muted = fault->muted;
	SAY(alarm->fault, "%s", fault->fault);
	SAY(alarm->files, "%s", fault->files);
	SAY(alarm->effect, "%s", fault->effect);
	SAY(alarm->next, "%s", fault->next);
	for (size_t i = 0; i < verdict->fault_count; i++) {
		if (fault->code != FAULT_NO_QUORUM ||
		    !is_lost_node(&verdict->faults[i]))
			continue;
		SAY_MORE(alarm->fault, "%s%s", before, verdict->faults[i].node);
		before = ", ";
	}
}

/* The first contradiction starts the count; it says nothing about the time
 * before it. */
static void add_doubt(struct alarm *alarm, const struct sighting *sighting)
{
	alarm->doubt_ns += alarm->doubt_ns == 0 ? 1 : sighting->step_ns;
}

static void turn(struct alarm *alarm, bool is_on)
{
	alarm->is_on = is_on;
	alarm->has_changed = true;
	alarm->doubt_ns = 0;
}

static void weigh(struct alarm *alarm, const struct sighting *sighting)
{
	if (sighting->fault->weight != alarm->new_weight) {
		alarm->new_weight = sighting->fault->weight;
		alarm->new_weight_ns = sighting->now_ns;
	}
	if (sighting->now_ns - alarm->new_weight_ns <
	    MAX(quiet_ns(alarm), ALARMS_HOLD_NS))
		return;
	if (alarm->new_weight > alarm->weight) {
		alarm->has_changed = alarm->is_worse = true;
		alarm->worse_ns = alarm->new_weight_ns;
		alarm->episodes++;
	}
	alarm->weight = alarm->new_weight;
}

static void check_while_on(struct alarm *alarm, const struct sighting *sighting)
{
	const struct verdict_fault *fault = sighting->fault;

	if (fault != NULL) {
		alarm->confirmed_ns = sighting->now_ns;
		if (fault->code == alarm->code && !fault->is_consequence)
			describe(alarm, sighting);
		if (!fault->muted && !fault->is_consequence)
			weigh(alarm, sighting);
	}
	if (fault != NULL || !sighting->is_in_sight) {
		alarm->doubt_ns = 0;
		return;
	}
	if (alarm->doubt_ns == 0)
		alarm->ended_wall_ns = sighting->wall_ns;
	add_doubt(alarm, sighting);
	if (alarm->doubt_ns < quiet_ns(alarm))
		return;
	turn(alarm, false);
	alarm->ended_ns = sighting->now_ns;
	alarm->has_left = sighting->has_left;
}

static void fade(struct alarm *alarm, const struct sighting *sighting)
{
	alarm->doubt_ns -=
		MIN(alarm->doubt_ns, sighting->step_ns / ABSENCE_DIVISOR);
	if (alarm->doubt_ns == 0 &&
	    (alarm->episodes == 0 ||
	     sighting->now_ns - alarm->ended_ns > ALARMS_MEMORY_NS))
		alarm->serial = 0;
}

static void check_while_off(struct alarm *alarm,
			    const struct sighting *sighting)
{
	if (sighting->fault == NULL) {
		fade(alarm, sighting);
		return;
	}
	if (alarm->doubt_ns == 0)
		alarm->first_seen_wall_ns = sighting->wall_ns;
	add_doubt(alarm, sighting);
	if (alarm->doubt_ns < ALARMS_HOLD_NS)
		return;
	turn(alarm, true);
	describe(alarm, sighting);
	alarm->weight = alarm->new_weight = sighting->fault->weight;
	alarm->is_worse = false;
	alarm->episodes++;
	alarm->began_wall_ns = alarm->first_seen_wall_ns;
	alarm->confirmed_ns = sighting->now_ns;
}

static void check_alarm(struct alarm *alarm, const struct sighting *sighting)
{
	alarm->has_changed = false;
	if (alarm->is_on)
		check_while_on(alarm, sighting);
	else
		check_while_off(alarm, sighting);
}

void alarms_check(struct alarms *alarms, const struct collect_nodes *nodes,
		  const struct verdict *verdict, int64_t now_ns)
{
	struct sighting sighting = {
		.verdict = verdict,
		.step_ns = MIN(now_ns - alarms->checked_ns, GAP_MAX_NS),
		.now_ns = now_ns,
		.wall_ns = nodes->wall_ns,
	};

	alarms->checked_ns = now_ns;
	for (size_t i = 0; i < ALARMS_MAX; i++) {
		struct alarm *alarm = &alarms->alarm[i];

		if (alarm->serial == 0)
			continue;
		sighting.fault = find_fault(alarms, alarm, verdict);
		sighting.is_in_sight = is_in_sight(nodes, verdict, alarm);
		sighting.has_left = alarm->node[0] != '\0' &&
				    collect_named(nodes, alarm->node) == NULL;
		check_alarm(alarm, &sighting);
	}
	for (size_t i = 0; i < verdict->fault_count; i++) {
		const struct verdict_fault *fault = &verdict->faults[i];

		if (!is_news(alarms, verdict, fault) ||
		    alarms_find(alarms, fault->code, fault->node) != NULL)
			continue;
		struct alarm *alarm =
			alarms_add(alarms, fault->code, fault->node);

		sighting.fault = fault;
		if (alarm != NULL)
			check_alarm(alarm, &sighting);
	}
}

static bool is_in_doubt(const struct alarm *alarm)
{
	return alarm->serial != 0 &&
	       (alarm->doubt_ns > 0 ||
		(alarm->is_on && alarm->new_weight != alarm->weight));
}

bool alarms_are_in_doubt(const struct alarms *alarms)
{
	for (size_t i = 0; i < ALARMS_MAX; i++)
		if (is_in_doubt(&alarms->alarm[i]))
			return true;
	return false;
}
