/* The codes of all faults that `raftfs status` reports.
 *
 * Scripts, alert rules and mutes use the names, so a name never changes. The
 * numbers are not stored or sent. Each code has an entry in raftfs(7) and a
 * system test that injects it; `make tidy` checks both.
 */
#ifndef RAFTFS_HEALTH_FAULTS_H
#define RAFTFS_HEALTH_FAULTS_H

#include <stdbool.h>

enum fault_severity {
	FAULT_NOTICE,  /* shown, but the cluster counts as healthy */
	FAULT_WARNING, /* the cluster is degraded */
	/* The node gives no service, or is not known to give any. Such a fault
	 * cannot be muted. */
	FAULT_CRITICAL,
};

enum fault_code {
	FAULT_NO_QUORUM,
	FAULT_NO_DAEMON,
	FAULT_NO_ACCESS,
	FAULT_CLUSTER_UNKNOWN,
	FAULT_NOT_MEMBER,
	FAULT_FOUNDER_MISSING,
	FAULT_LOG_MISSING,
	FAULT_NODE_DOWN,
	FAULT_NODE_SILENT,
	FAULT_DAEMON_DOWN,
	FAULT_DAEMON_HELD,
	FAULT_DAEMON_SILENT,
	FAULT_DAEMON_UNSTABLE,
	FAULT_ADDRESS_MISSING,
	FAULT_LINK_DOWN,
	FAULT_LINK_REFUSED,
	FAULT_NODE_CLONED,
	FAULT_LINK_LOSSY,
	FAULT_LINK_SLOW,
	FAULT_PROTOCOL_MISMATCH,
	FAULT_DISK_FAILED,
	FAULT_DISK_FULL,
	FAULT_DISK_SLOW,
	FAULT_CHUNK_DISK_OUT,
	FAULT_CHECKPOINT_FAILING,
	FAULT_LOG_DAMAGED,
	FAULT_STORAGE_DETACHED,
	FAULT_NODE_BEHIND,
	FAULT_READS_FAILING,
	FAULT_WRITES_LOST,
	FAULT_NODE_WENT_BACK,
	FAULT_STATES_DIFFER,
	FAULT_STATE_UNCOMPARED,
	FAULT_STATE_REBUILDING,
	FAULT_STATE_REBUILT,
	FAULT_DATA_LOST,
	FAULT_COPIES_MISSING,
	FAULT_SCRUB_OVERDUE,
	FAULT_STORE_UNREACHABLE,
	FAULT_UPLOADS_BEHIND,
	FAULT_OBJECTS_DAMAGED,
	FAULT_CHECKPOINT_OLD,
	FAULT_BACKUP_FAILING,
	FAULT_SNAPSHOTS_OVERDUE,
	FAULT_CLOCK_HOLDOVER,
	FAULT_CLOCK_UNSYNCED,
	FAULT_UTC_LOST,
	FAULT_CLOCK_DRIFT,
	FAULT_CLOCK_DEVICE,
	FAULT_FILE_TIME_WRONG,
	FAULT_HOST_CLOCK,
	FAULT_OBJECTS_FORKED,
	FAULT_SERVICE_DOWN,
	FAULT_TIME_LINK_DOWN,
	FAULT_DISK_FILLING,
	FAULT_DISK_ERRORS,
	FAULT_DAEMON_RESTARTED,
	FAULT_CALL_REFUSED,
	FAULT_FILES_STOPPED,
	FAULT_MOUNT_STOPPED,
	FAULT_BACKUP_AT_RISK,
	FAULT_BACKUP_STALLED,
	FAULT_ONE_COPY,
	FAULT_BACKUP_SHRUNK,
	FAULT_DATE_GUESSED,
	FAULT_ALARM_FAILING,
	FAULT_OFFSITE_FAILING,
	FAULT_CODES
};

struct fault_kind {
	const char *name; /* for example "DISK_FULL" */
	enum fault_severity severity;
	/* The default text that tells the user what the fault causes. A check
	 * may replace it by a more exact text. */
	const char *effect;
};

const struct fault_kind *faults_kind(enum fault_code code);

/* Returns the severity of a fault as "notice", "warning" or "critical". */
const char *faults_severity_name(enum fault_code code);

/* Finds a code by its name, in upper or lower case. Returns false if there is
 * no such code. */
bool faults_find(const char *name, enum fault_code *code);

#endif
