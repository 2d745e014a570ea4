/* Counts the reads and writes of clients, for the node as a whole and for each
 * client.
 *
 * All connections of one process, or of one remote client, share one set of
 * counters, a meter. A meter stays after its last connection has closed, until
 * its slot is needed. So `raftfs top` also sees programs that ran between two
 * of its queries. While METERS_MAX clients are connected, further clients count
 * only in the node's totals.
 *
 * Only meters_new() allocates memory.
 */
#ifndef RAFTFS_STORAGED_REQUEST_METERS_H
#define RAFTFS_STORAGED_REQUEST_METERS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/control.pb-c.h"
#include "proto/files.pb-c.h"

#define METERS_MAX 512u

struct meters;
struct meter;

enum meter_kind { METER_READ, METER_WRITE, METER_NONE };

/* The measurement of one request, from meter_begin() to meter_end(). */
struct metered {
	struct meter *meter;
	enum meter_kind kind;
	int64_t began_raw_ns;
	uint64_t bytes;
};

struct meters *meters_new(void);	 /* Returns NULL if out of memory. */
void meters_free(struct meters *meters); /* may be NULL */

/* The meter of the process behind a unix socket, or of a remote client. Never
 * NULL. Close it when the connection and its requests have ended. */
struct meter *meter_open_local(struct meters *meters, int fd);
struct meter *meter_open_remote(struct meters *meters, const char *name);
void meter_close(struct meter *meter); /* may be NULL */
/* Closes the meter of a connection that must not be listed as a separate
 * client. Returns the shared meter that the connection uses from now on. */
struct meter *meter_withdraw(struct meter *meter);

void meter_begin(struct metered *metered, struct meter *meter,
		 const DistributedFs__FileRequest *request, int64_t raw_ns);
/* Notes the reply to a request in its measurement. If a request gets several
 * replies, the last one counts. */
void meter_reply(struct metered *metered,
		 const DistributedFs__FileReply *reply);
void meter_end(const struct metered *metered, int64_t raw_ns);

/* meters_report() adds the node's totals to *activity, a message from
 * activity_begin(). meters_list() adds the counters of each client. The message
 * then points into `meters`. Only root is told the programs and processes of
 * other users. */
void meters_report(struct meters *meters, DistributedFs__Activity *activity);
void meters_list(struct meters *meters, uint32_t asker_uid,
		 DistributedFs__Activity *activity);

/* Does a read or a change of this client wait for its answer? */
bool meter_is_waiting(const struct meter *meter);

#endif
