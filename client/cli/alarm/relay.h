/* Decides which message one of the owner's programs has to deliver next.
 *
 * Programs of one name on several hosts count as one. Each host reports the
 * last message about each alarm, and the youngest report holds. The hosts take
 * turns by the names of their nodes: a host delivers a message that is still
 * undelivered when its turn comes. So no host waits for a lost one, and none
 * needs a majority. Hosts that cannot reach each other may both deliver it.
 *
 * The functions do no I/O. All times are of the clock of struct alarms.
 */
#ifndef RAFTFS_CLIENT_CLI_ALARM_RELAY_H
#define RAFTFS_CLIENT_CLI_ALARM_RELAY_H

#include "client/cli/hooks.h"
#include "health/alarms.h"

/* Covers the hosts' difference in noticing a fault, and a program's run. */
#define RELAY_TURN_NS (12 * NS_PER_SEC)
/* Later hosts share the last turn, so that the owner hears within a minute. */
#define RELAY_TURN_LAST 2u
/* The pause after a failure. It doubles with each further one. */
#define RELAY_RETRY_NS	   (10 * NS_PER_SEC)
#define RELAY_RETRY_MAX_NS (300 * NS_PER_SEC)

enum relay_event {
	RELAY_NOTHING,
	RELAY_BEGIN,
	RELAY_END,
	/* The program has failed, and another host has delivered its message.
	 * This one shows whether the program works again. */
	RELAY_TEST,
};

/* What the owner has heard about one alarm through one program. */
struct relay_told {
	uint64_t serial;	/* of the alarm; else the rest is void */
	enum relay_event event; /* of the last message */
	bool is_own;		/* this host has delivered it */
	int64_t told_ns;
	enum relay_event owed; /* the message that is due */
	int64_t owed_since_ns;
	int64_t tried_ns; /* this host's last attempt */
};

struct relay {
	char name[HOOKS_NAME_BYTES];
	/* When the program appeared. It is not told of earlier alarms. */
	int64_t since_ns;
	uint32_t turn; /* 0 is the first */
	/* How the last run has failed, or "". */
	char failure[HOOKS_FAILURE_BYTES];
	int64_t pause_ns; /* after that run */
	int64_t retry_ns; /* when the next run may start */
	bool has_news;	  /* for the other hosts; the caller clears it */
	struct relay_told told[ALARMS_MAX]; /* by the slot of the alarm */
};

struct relay_message {
	enum relay_event event;
	/* The slot and the serial of the alarm, for a beginning or an end. */
	size_t slot;
	uint64_t serial;
};

/* Takes in a program's report, whose ages are as of as_of_ns. Its is_own counts
 * only if is_saved says that this host has made the report. */
void relay_merge(struct relay *relay, struct alarms *alarms,
		 const DistributedFs__AlarmProgram *report, int64_t as_of_ns,
		 bool is_saved);

/* Takes in the reports of the other hosts, and finds this host's turn. The
 * first node is this one. asked_ns is when the nodes were asked. */
void relay_hear(struct relay *relay, struct alarms *alarms,
		const struct collect_nodes *nodes, int64_t asked_ns);

/* Returns the message that the program should deliver now. heard_ns is the
 * asked_ns of the last relay_hear(). */
struct relay_message relay_next(struct relay *relay,
				const struct alarms *alarms, int64_t heard_ns,
				int64_t now_ns);

/* Takes the result of a run. `failure` is "" after a success. */
void relay_note(struct relay *relay, const struct relay_message *message,
		const char *failure, int64_t now_ns);

#endif
