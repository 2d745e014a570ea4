/* The date file saves a date that has certainly been reached, for the next
 * boot. It also records what has happened to the host's clock during the boot
 * that wrote the file (core/hostdate.h).
 *
 *	raftfs-date 1
 *	SAVED BOOT WORTH BOOTED SET VOTE FOUND
 *	COUNT HAD_DATE
 *
 * A file of an earlier release lacks the last line.
 *
 * It is one sector of a fixed length, and is overwritten in place. So a power
 * cut leaves the old or the new text, and no answer waits for fsync(2).
 */
#ifndef RAFTFS_TIMESYNCD_DISK_DATEFILE_H
#define RAFTFS_TIMESYNCD_DISK_DATEFILE_H

#include "common/config/config.h"
#include "timesyncd/core/hostdate.h"

struct datefile {
	char path[CONFIG_PATH_MAX + 32];
	struct hostdate_record held; /* as last read or written */
	/* raw time of this process's last write, or 0 */
	int64_t written_ns;
	/* writes are failing, and that was logged */
	bool failing;
};

/* Reads the file of this directory into file->held, which is all zero if there
 * is none, or if it is not a date file (logged). */
void datefile_open(struct datefile *file, const char *dir);

/* Writes the record if it has changed, or if the file is every_ns old. */
void datefile_keep(struct datefile *file, const struct hostdate *date,
		   int64_t every_ns);

#endif
