/* Says which values of a daemon's status are known. A status has 0 in a field
 * that nobody has measured, and a reader would take that 0 for a perfect value.
 * Tables, metrics and JSON all ask here. */
#ifndef RAFTFS_HEALTH_KNOWN_H
#define RAFTFS_HEALTH_KNOWN_H

#include <stdbool.h>

#include "common/output/json.h"
#include "health/collect.h"

enum known {
	KNOWN_VALUE,
	KNOWN_NOTHING,	 /* not measured; show no number */
	KNOWN_UNBOUNDED, /* an error bound that does not exist: infinite */
};

/* Returns true if clock->bound_ns is the bound to show. With a reference
 * configured, only a bound to UTC counts. A host that has lost UTC agrees with
 * its own time within nanoseconds, however wrong that time is. `clock` may be
 * NULL. */
bool known_bound(const DistributedFs__TimesyncStatus *clock);

/* Returns true if an exchange with the peer has given a delay and a jitter. */
bool known_delay(const DistributedFs__TimesyncPeer *peer);

/* Returns true if the peer's drift is measured or remembered. */
bool known_drift(const DistributedFs__TimesyncPeer *peer);

/* Judges the field with this name, in any message of control.proto. */
enum known known_field(const ProtobufCMessage *message, const char *field);

/* Prints `clock`, which may be NULL, as json_message() does. A bound that does
 * not exist is null, and so are its parts. */
void known_clock_json(struct json *json, const char *key,
		      const DistributedFs__TimesyncStatus *clock);

#endif
