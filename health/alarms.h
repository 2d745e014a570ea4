/* Decides which faults are news, from a series of health checks.
 *
 * An alarm is a fault that has lasted. The log and the owner's programs hear of
 * its beginning and of its end, but not of a blip.
 *
 *   seen --for ALARMS_HOLD_NS--> on --absent for its quiet time--> ended
 *                                 ^------- for ALARMS_HOLD_NS -------'
 *
 * An alarm that is on begins again when its fault has become worse. The quiet
 * time triples with each beginning, so a fault that comes and goes stays on. A
 * fault ends only while its node and a leader answer, because the faults of a
 * node that is away are not known.
 *
 * The functions do no I/O. All times without "wall" are of one steady clock.
 */
#ifndef RAFTFS_HEALTH_ALARMS_H
#define RAFTFS_HEALTH_ALARMS_H

#include "common/units.h"
#include "health/verdict.h"

#define ALARMS_MAX (2 * VERDICT_FAULTS_MAX)
/* Longer than the restart of a node, and short enough that the third host in
 * turn still tells within a minute. */
#define ALARMS_HOLD_NS	(25 * NS_PER_SEC)
#define ALARMS_QUIET_NS (15 * NS_PER_SEC) /* the first quiet time */
/* The time between two health checks while an alarm is about to change. */
#define ALARMS_STEP_NS	 (3 * NS_PER_SEC)
#define ALARMS_MEMORY_NS (7200 * NS_PER_SEC) /* of an alarm that has ended */

struct alarm {
	/* Differs from that of each earlier alarm; 0 if the slot is free. */
	uint64_t serial;
	/* The code stays while the alarm is on; the texts follow the fault. */
	enum fault_code code;
	char node[CONFIG_NAME_MAX];
	char fault[VERDICT_TEXT_MAX];
	char files[sizeof((struct verdict_fault){}.files)];
	char effect[VERDICT_TEXT_MAX];
	char next[sizeof((struct verdict_fault){}.next)];
	bool is_muted;

	bool is_on;
	bool has_changed;  /* it has begun or ended with the last check */
	uint32_t episodes; /* how often it has begun */
	bool has_left;	   /* it has ended, because its node is no member */
	/* The fault's weight that has lasted, the present one, and since when
	 * the fault has that one. */
	uint64_t weight;
	uint64_t new_weight;
	int64_t new_weight_ns;
	/* When the fault last became worse, if that has lasted. */
	bool is_worse;
	int64_t worse_ns;
	/* How long the checks have contradicted `is_on`. */
	int64_t doubt_ns;
	int64_t first_seen_wall_ns; /* when the doubt about "off" began */
	/* These four describe the last episode, if there was one. */
	int64_t began_wall_ns;
	int64_t ended_wall_ns; /* the first check without the fault */
	int64_t confirmed_ns;  /* the last check that saw the fault while on */
	int64_t ended_ns;      /* when it was turned off */
};

/* Empty when zeroed. */
struct alarms {
	/* False: a fault turns no alarm on if it is muted, if another fault
	 * causes it, or if it only says that a blip is over. */
	bool takes_all;
	uint64_t last_serial;
	int64_t checked_ns;
	struct alarm alarm[ALARMS_MAX];
};

/* Takes the result of one health check. */
void alarms_check(struct alarms *alarms, const struct collect_nodes *nodes,
		  const struct verdict *verdict, int64_t now_ns);

/* Returns true if the next check should follow after ALARMS_STEP_NS. */
bool alarms_are_in_doubt(const struct alarms *alarms);

/* Returns the code under which one alarm covers all stages of a failure, such
 * as NODE_DOWN for NODE_SILENT. */
enum fault_code alarms_family(enum fault_code code);

/* Returns the alarm of this fault, or NULL. */
struct alarm *alarms_find(struct alarms *alarms, enum fault_code code,
			  const char *node);

/* Adds an alarm that is off. If the table is full, it replaces the alarm that
 * has ended first. Returns NULL if none has ended. */
struct alarm *alarms_add(struct alarms *alarms, enum fault_code code,
			 const char *node);

#endif
