/* The event that the owner's programs get, with a text for people. The fields
 * are those of raftfs-alarm(1). */
#ifndef RAFTFS_CLIENT_CLI_ALARM_ALARM_MESSAGE_H
#define RAFTFS_CLIENT_CLI_ALARM_ALARM_MESSAGE_H

#include "client/cli/alarm/relay.h"
#include "common/output/show.h"

/* The directory of the programs, beside raftfs.conf. */
#define ALARM_DIR "alarm.d"
/* The time that a program has for one message. */
#define ALARM_LIMIT_NS (30 * NS_PER_SEC)

struct alarm_message {
	struct hook_field fields[HOOKS_FIELDS_MAX + 1];
	char id[80];
	char began[SHOW_TIME_BYTES];
	char ended[SHOW_TIME_BYTES];
	char subject[160];
	char text[sizeof(struct alarm) + 4 * VERDICT_TEXT_MAX];
};

/* Fills *message. `alarm` is NULL for RELAY_TEST. `status` is the first line of
 * `raftfs status`. The fields borrow from all arguments. */
void alarm_message_make(const struct config *config, enum relay_event event,
			const struct alarm *alarm, const char *status,
			struct alarm_message *message);

#endif
