/* The table of fault codes. */
#include "health/faults.h"

#include <strings.h>

#include "common/check.h"

#define KIND(code, severity, effect)                                           \
	[FAULT_##code] = {#code, FAULT_##severity, effect}

static const struct fault_kind kinds[FAULT_CODES] = {
	KIND(NO_QUORUM, CRITICAL,
	     "writes and linearizable reads wait; nothing is lost"),
	KIND(NO_DAEMON, CRITICAL,
	     "nothing is known about the cluster from here"),
	KIND(NO_ACCESS, CRITICAL,
	     "this user cannot see the state of the cluster"),
	KIND(CLUSTER_UNKNOWN, CRITICAL,
	     "this node serves nothing; the other nodes may work"),
	KIND(NOT_MEMBER, CRITICAL, "it serves nothing; what it holds is kept"),
	KIND(FOUNDER_MISSING, WARNING, "no node votes until all founders run"),
	KIND(LOG_MISSING, WARNING,
	     "it does not vote or serve; the cluster survives one failure "
	     "less"),
	KIND(NODE_DOWN, WARNING, "the cluster survives one failure less"),
	KIND(NODE_SILENT, WARNING, "the cluster survives one failure less"),
	KIND(DAEMON_DOWN, WARNING, "this node serves nothing until it is back"),
	KIND(DAEMON_HELD, WARNING,
	     "it failed too often and is not restarted; "
	     "its node serves no files"),
	KIND(DAEMON_SILENT, WARNING,
	     "it may be stopped or hanging; its watchdog will replace it"),
	KIND(DAEMON_UNSTABLE, WARNING,
	     "clients of this node wait at each restart, and the node may "
	     "fail when it is needed"),
	KIND(ADDRESS_MISSING, WARNING,
	     "no other node and no remote client reaches this node"),
	KIND(LINK_DOWN, WARNING,
	     "other connections carry what they can; the cluster survives one "
	     "failure less"),
	KIND(LINK_REFUSED, WARNING, "the cluster survives one failure less"),
	KIND(NODE_CLONED, WARNING,
	     "the copy is refused and serves nothing; at the node's address it "
	     "could lose acknowledged writes"),
	KIND(LINK_LOSSY, WARNING,
	     "clients of this node may wait; all writes wait if a majority "
	     "needs this link"),
	KIND(LINK_SLOW, NOTICE,
	     "clients of this node are slow; all writes are slow if a majority "
	     "needs this link"),
	KIND(PROTOCOL_MISMATCH, WARNING,
	     "the cluster survives one failure less"),
	KIND(DISK_FAILED, WARNING,
	     "this node stores and serves nothing; the cluster survives one "
	     "failure less"),
	KIND(DISK_FULL, WARNING,
	     "reads on this node may wait until it has room; with a majority "
	     "full, writes are refused (no space)"),
	KIND(DISK_SLOW, WARNING,
	     "clients of this node may wait; all writes wait if a majority "
	     "needs this disk"),
	KIND(CHUNK_DISK_OUT, WARNING,
	     "this node votes and serves, but has no copy of large data"),
	KIND(CHECKPOINT_FAILING, WARNING,
	     "this node may free no space, and bring no other node up to date"),
	KIND(LOG_DAMAGED, WARNING,
	     "it does not stand for election, and votes only for nodes that "
	     "have them"),
	KIND(STORAGE_DETACHED, WARNING, "this node serves no files"),
	KIND(NODE_BEHIND, WARNING,
	     "reads on this node wait until it has caught up"),
	KIND(STATES_DIFFER, CRITICAL,
	     "nodes may give different answers; no space is freed"),
	KIND(STATE_UNCOMPARED, WARNING,
	     "a wrong state would not be found; this node frees no space"),
	KIND(STATE_REBUILDING, WARNING,
	     "this node serves no files until it has caught up"),
	KIND(STATE_REBUILT, NOTICE,
	     "its clients may have got wrong answers before that"),
	KIND(READS_FAILING, WARNING,
	     "reads on this node wait, and then fail; other nodes answer"),
	KIND(WRITES_LOST, WARNING,
	     "acknowledged writes since that node's image may be lost; this "
	     "node takes the leader's tree"),
	KIND(NODE_WENT_BACK, NOTICE,
	     "nothing is lost by this: the leader had all entries, and sends "
	     "them again"),
	KIND(DATA_LOST, WARNING, "reads of that data fail (I/O error)"),
	KIND(COPIES_MISSING, WARNING,
	     "these files survive one failure less; this node reads them from "
	     "the others"),
	KIND(ONE_COPY, WARNING,
	     "acknowledged writes may be on only one disk, and are lost with "
	     "it"),
	KIND(SCRUB_OVERDUE, WARNING,
	     "copies on this node may be damaged without anybody knowing"),
	KIND(STORE_UNREACHABLE, WARNING,
	     "this node evicts nothing, and reads the store only through "
	     "others; writes end when the disks are full; nothing is lost"),
	KIND(UPLOADS_BEHIND, WARNING,
	     "writes are slow, and are refused (no space) when the disks are "
	     "full; nothing is lost"),
	KIND(OBJECTS_DAMAGED, WARNING,
	     "data that a node has cached is uploaded again; reads of the rest "
	     "fail (I/O error)"),
	KIND(CHECKPOINT_OLD, WARNING,
	     "a recovery from the bucket would lose all later changes; deleted "
	     "data keeps its space there"),
	KIND(BACKUP_FAILING, WARNING,
	     "a restore would lose all changes since the last good backup"),
	KIND(BACKUP_AT_RISK, NOTICE,
	     "if the newest chain of backups decays, no other may stand in"),
	KIND(BACKUP_SHRUNK, NOTICE,
	     "files that were deleted by mistake are lost when the backups "
	     "that have them expire"),
	KIND(BACKUP_STALLED, NOTICE,
	     "this node keeps the data that was deleted since the backup "
	     "began, until the backup ends or the disk is full"),
	KIND(SNAPSHOTS_OVERDUE, WARNING,
	     "recent versions of files are in no scheduled snapshot"),
	KIND(CLOCK_HOLDOVER, WARNING,
	     "the clock has too few sources, so its error bound grows; "
	     "reads are still correct"),
	KIND(CLOCK_UNSYNCED, WARNING, "reads there need a quorum round"),
	KIND(UTC_LOST, WARNING,
	     "cluster time may drift from UTC; leases and the order of changes "
	     "are not affected"),
	KIND(CLOCK_DRIFT, WARNING,
	     "the drift is corrected; error bounds and leases are safe while "
	     "each clock is within 10 % of the true rate"),
	KIND(CLOCK_DEVICE, WARNING,
	     "the node lacks a source of time, a guard against migrations, or "
	     "the bound for ClockBound's clients"),
	KIND(FILE_TIME_WRONG, WARNING,
	     "programs such as make misjudge the age of files; data and leases "
	     "are not affected"),
	KIND(DATE_GUESSED, WARNING,
	     "files may get a wrong date; no host is set to it, and NTP "
	     "clients get no time"),
	KIND(HOST_CLOCK, WARNING,
	     "programs on that host may read a wrong time"),
	KIND(OBJECTS_FORKED, NOTICE,
	     "these objects are never deleted, so their space is not freed"),
	KIND(SERVICE_DOWN, NOTICE,
	     "gRPC clients get no answer here; files are not affected"),
	KIND(TIME_LINK_DOWN, NOTICE,
	     "the clock of this node has one source less"),
	KIND(DISK_FILLING, NOTICE,
	     "none yet; a full node takes no more copies, and with a majority "
	     "full, writes are refused (no space)"),
	KIND(DISK_ERRORS, NOTICE,
	     "damaged data is replaced from other nodes; the disk may be "
	     "failing"),
	KIND(DAEMON_RESTARTED, NOTICE,
	     "it works again; clients of this node may have waited"),
	KIND(CALL_REFUSED, NOTICE,
	     "the process continues, but the work that needs the call fails"),
	KIND(FILES_STOPPED, NOTICE,
	     "programs that use these files there get errors; synced data is "
	     "safe"),
	KIND(MOUNT_STOPPED, WARNING,
	     "each call on that mount fails with EIO; the cluster lacks its "
	     "unsent changes, and synced data is safe"),
	KIND(ALARM_FAILING, WARNING,
	     "the next fault may be told late, or not at all"),
	KIND(OFFSITE_FAILING, WARNING,
	     "the loss of this site would cost all changes since the last "
	     "copy"),
};

const struct fault_kind *faults_kind(enum fault_code code)
{
	CHECK(code < FAULT_CODES);
	return &kinds[code];
}

const char *faults_severity_name(enum fault_code code)
{
	static const char *const names[] = {
		[FAULT_NOTICE] = "notice",
		[FAULT_WARNING] = "warning",
		[FAULT_CRITICAL] = "critical",
	};

	return names[faults_kind(code)->severity];
}

bool faults_find(const char *name, enum fault_code *code)
{
	for (enum fault_code each = 0; each < FAULT_CODES; each++) {
		if (strcasecmp(kinds[each].name, name) == 0) {
			*code = each;
			return true;
		}
	}
	return false;
}
